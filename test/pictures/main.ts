/**
 * Makes pictures of the page in each state of a cluster: light, dark, and on a phone.
 *
 *     node test/pictures/main.ts [folder]
 */
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { startChromium, whyNoBrowser } from "../cluster/chromium.ts";
import { openView, VIEWS, withLongNames } from "./views.ts";

const KINDS = {
  light: { colorScheme: "light", viewport: { width: 1280, height: 800 } },
  dark: { colorScheme: "dark", viewport: { width: 1280, height: 800 } },
  phone: { colorScheme: "light", viewport: { width: 390, height: 800 } },
} as const;

const folder = resolve(process.argv[2] ?? "pictures");
const why = whyNoBrowser();
if (why === null) await take();
else {
  process.stderr.write(`${why}: install Debian's package chromium\n`);
  process.exitCode = 69;
}

async function take(): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const browser = await startChromium();
  for (const view of VIEWS)
    for (const [kind, options] of Object.entries(KINDS)) {
      const page = await browser.newPage(options);
      await openView(page, view, view === "long-names" ? withLongNames : undefined);
      await page.screenshot({ path: join(folder, `${view}-${kind}.png`), fullPage: true });
      await page.close();
    }
  await browser.close();
  process.stdout.write(`${folder} has ${VIEWS.length * Object.keys(KINDS).length} pictures\n`);
}
