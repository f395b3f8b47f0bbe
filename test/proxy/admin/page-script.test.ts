/** The script of the page in a real browser, with a server that the test controls: what people see between two loads. */
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { answerFile } from "../../../proxy/admin/page/answer-page.ts";
import { startChromium, whyNoBrowser } from "../../cluster/chromium.ts";
import { until } from "../../until.ts";
import { followed } from "../../pictures/screens.ts";
import { pageOf } from "./page-of.ts";
import { statusOf } from "./status-of.ts";

const status = statusOf(followed());
const note = { type: "attention", headline: "A clock differs.", detail: "", isOver: false } as const;
const EVENTS = [{ number: 1, atMs: Date.UTC(2026, 0, 2, 3, 4, 5), event: note }];
const why = whyNoBrowser();

describe.skipIf(why !== null)(`an open page${why === null ? "" : ` (${why})`}`, () => {
  let server: Server;
  let browser: Browser;
  let page: Page;
  /** `null`: the proxy does not answer. */
  let cluster: string | null;
  /** Whether no host serves. */
  let isBad: boolean;

  beforeAll(async () => {
    server = createServer((request, response) => {
      if (cluster === null) return void response.destroy();
      const own = { ...status, cluster };
      void answerFile(request.url ?? "").then((file) => {
        response.writeHead(200, { "content-type": file?.type ?? "text/html; charset=utf-8" });
        response.end(
          file?.text ??
            pageOf(
              {
                ...own,
                pools: own.pools.map((pool) => ({ ...pool, epoch: epochs++, ...(isBad && { state: "waiting" }) })),
              },
              null,
              EVENTS,
            ),
        );
      });
    });
    await new Promise((resolve) => server.listen(0, "127.0.0.1", () => resolve(null)));
    browser = await startChromium();
  });
  afterAll(async () => {
    await browser.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });
  /** Another one in each answer, so that the page always changes. */
  let epochs = 1;
  beforeEach(async () => {
    cluster = "first";
    isBad = false;
    page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  });

  const title = (): Promise<string> => page.title();
  const iconColour = async (): Promise<string | undefined> =>
    /%23(\w{6})/.exec((await page.locator("link[rel=icon]").getAttribute("href")) ?? "")?.[1];

  test("keeps title and icon current while its tab is hidden, and reports when the proxy does not answer", async () => {
    await page.evaluate("Object.defineProperty(document, 'hidden', { get: () => true })");
    cluster = "second";
    await until(async () => (await title()).endsWith("second"), { everyMs: 100 });
    expect(await title()).toMatch(/^✓ /);
    cluster = null;
    await until(async () => (await title()).startsWith("? "), { everyMs: 100 });
    expect(await iconColour()).toBe("85898f");
    cluster = "third";
    await until(async () => (await title()).endsWith("third"), { everyMs: 100 });
    expect(await title()).toMatch(/^✓ /);
    expect(await iconColour()).toBe("14764a");
  });

  test("does not replace text that the user has selected, and says so", async () => {
    await page.evaluate("getSelection().selectAllChildren(document.querySelector('h1'))");
    const selected = (): Promise<unknown> => page.evaluate("String(getSelection())");
    const before = await selected();
    expect(before).toContain("host-a serves main.");
    await page.getByText("not renewed while text is selected").waitFor();
    cluster = "second";
    await until(async () => (await title()).endsWith("second"), { everyMs: 100 });
    expect(await selected()).toBe(before);
    const row = await page.locator("#pool-main").innerText();
    await page.evaluate("getSelection().removeAllRanges()");
    await until(async () => (await page.locator("#pool-main").innerText()) !== row, { everyMs: 100 });
  });

  test("shows the times of the viewer, and copies a command", async () => {
    const context = await browser.newContext({
      timezoneId: "Asia/Tokyo",
      permissions: ["clipboard-read", "clipboard-write"],
    });
    const viewer = await context.newPage();
    isBad = true;
    await viewer.goto(page.url());
    await viewer.getByText("Times are those of Asia/Tokyo.").waitFor();
    expect(await viewer.locator("#h-events ~ * time, time").first().innerText()).toMatch(/12:04:05/);
    const command = await viewer.locator(".cmd code").first().innerText();
    await viewer
      .getByRole("button", { name: `Copy ${command}` })
      .first()
      .click();
    expect(await viewer.evaluate("navigator.clipboard.readText()")).toBe(command);
    await context.close();
  });

  test("sounds an alarm in a hidden tab while requests fail, and stops with them", async () => {
    await page.evaluate(`
      window.tones = 0;
      const { start } = OscillatorNode.prototype;
      OscillatorNode.prototype.start = function (at) { window.tones += 1; return start.call(this, at); };
    `);
    const tones = (): Promise<number> => page.evaluate<number>("tones");
    await page.getByRole("button", { name: "Sound an alarm" }).click();
    expect(await tones()).toBe(1);
    await page.evaluate("Object.defineProperty(document, 'hidden', { get: () => true })");
    isBad = true;
    await until(async () => (await tones()) === 4, { everyMs: 100 });
    expect(await title()).toMatch(/^✕ /);
    expect(await iconColour()).toBe("b3200f");
  });
});
