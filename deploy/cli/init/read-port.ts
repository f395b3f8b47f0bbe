/** Reads the first port of a new cluster from the command line. */
import { PORTS_IN_BLOCK } from "./local-cluster.ts";
import { readCount } from "../terminal/option-values.ts";

const MAX_PORT_COUNT = 65_535;

export const readPort = (text: string): number => readCount(text, MAX_PORT_COUNT - PORTS_IN_BLOCK + 1);
