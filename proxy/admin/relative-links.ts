/**
 * Makes the links of a page relative, so that the page also works below a path of another site: a reverse proxy there removes the beginning
 * of each path, and the page cannot know it. Pure.
 */
import type { Reply } from "../../shared/wire/transport/node-server.ts";

/** What people typed has no quotation mark in the page, so that no text looks like a link. */
const LINKS = /\b(href|src|action)="\//g;

/** @param path of the page, as this proxy was asked for it */
export function withRelativeLinks(path: string, reply: Reply): Reply {
  if (!reply.type.startsWith("text/html") && reply.status !== 303) return reply;
  const top = "../".repeat(path.split("/").length - 2) || "./";
  const { location, ...others } = reply.headers ?? {};
  return {
    ...reply,
    text: reply.text.replace(LINKS, `$1="${top}`),
    headers:
      location?.startsWith("/") === true
        ? { ...others, location: `${top}${location.slice(1)}` }
        : (reply.headers ?? {}),
  };
}
