/** Explains a path that the shipped unit hides. It looks right to somebody who checks it as the user of the host. */
import { accessSync, constants } from "node:fs";

const IN_HOME = /(?<![\w.-])\/(?:home|root)\//;
const HINT = ". The shipped unit hides /home and /root from the host; docs/install.md says where a program goes";

/** Returns the text, with the explanation if it names such a path. @param home only a test has another one */
export const explainingHidden = (text: string, home = "/home"): string =>
  IN_HOME.test(text) && isClosed(home) ? text + HINT : text;

/** The variables of systemd prove nothing: a desktop sets them in its terminals, too. */
function isClosed(folder: string): boolean {
  try {
    accessSync(folder, constants.X_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES";
  }
}
