/** Recognises the handshake of a WebSocket. */
import type { IncomingHttpHeaders } from "node:http";

export const asksForWebSocket = ({ upgrade }: IncomingHttpHeaders): boolean => upgrade?.toLowerCase() === "websocket";
