/** Each page in a real browser: its layout, its times and commands, the marks of events, and many pools. */
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { startChromium, whyNoBrowser } from "../../cluster/chromium.ts";
import { openView, VIEWS, withLongNames } from "../../pictures/views.ts";

const why = whyNoBrowser();

/** Finds what sticks out of the window or of its box, and tables that need scrolling. A chip may cut its name. */
const OVERFLOWING = `[...document.querySelectorAll("html, .top, .say, .box, .host, .proxy, .pick li, .scroll, button")]
  .filter((box) => box.scrollWidth > box.clientWidth + 1)
  .map((box) => box.tagName + "." + box.className)`;

describe.skipIf(why !== null)(`the pages${why === null ? "" : ` (${why})`}`, () => {
  let browser: Browser;

  beforeAll(async () => {
    browser = await startChromium();
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
  });
  afterAll(() => browser.close());

  const open = async (
    view: string,
    options: BrowserContextOptions = {},
    edit?: (text: string) => string,
  ): Promise<Page> => {
    const page = await browser.newPage(options);
    await openView(page, view, edit);
    return page;
  };
  const poolsOn = (page: Page): Promise<readonly string[]> => page.locator(".pools tbody th:visible").allInnerTexts();

  test.each(VIEWS)("keep names of 62 letters inside a screen, a tablet and a phone: %s", async (view) => {
    const page = await open(view, {}, withLongNames);
    await page.evaluate("for (const one of document.querySelectorAll('details')) one.open = true");
    await page.evaluate("document.querySelector('#who')?.append('signed in as ' + 'kim'.repeat(21) + ', sign out')");
    for (const width of [1280, 800, 390]) {
      await page.setViewportSize({ width, height: 800 });
      expect(await page.evaluate(OVERFLOWING), `at ${width} pixels`).toEqual([]);
    }
  });

  test.each([
    ["events", "15/01/2026, 21:00:00"],
    ["receipt", "15/01/2026, 18:00:00"],
    ["jobs", "18/05/2026, 11:00:00"],
    ["well", "14/01/2026, 20:59:00"],
  ])("show the times of the viewer: %s", async (view, time) => {
    const page = await open(view, { timezoneId: "Asia/Tokyo", locale: "en-GB" });
    const text = await page.locator("main").innerText();
    expect(text).toContain(time);
    expect(text).not.toContain("UTC");
  });

  test.each(["plan-switchover", "run-joined", "sign-in", "receipt"])(
    "copy their command also over plain HTTP, and send no form with it: %s",
    async (view) => {
      const page = await open(view);
      await page.evaluate(`
        window.seen = [];
        addEventListener("copy", () => seen.push(String(getSelection()).trim()));
        addEventListener("submit", (event) => (event.preventDefault(), seen.push("sent")));
      `);
      await page.getByRole("button", { name: "Copy", exact: true }).click();
      await page.getByText("Copied").waitFor();
      expect(await page.evaluate("seen")).toEqual([await page.locator(".cmd code").innerText()]);
    },
  );

  test("mark events above the graphs at their time, and lead from a mark to what happened", async () => {
    const page = await open("well");
    const marks = page.locator(".events").getByRole("link");
    const [mark, graph] = [await marks.first().boundingBox(), await page.locator(".day svg").last().boundingBox()];
    // The takeover was three hours ago.
    expect((mark!.x + mark!.width / 2 - graph!.x) / graph!.width).toBeCloseTo(21 / 24, 2);
    await marks.last().click();
    expect(await page.locator(":target").innerText()).toContain("host-b");
    await marks.first().click();
    await page.getByRole("heading", { name: "host-a took main over in 68 ms." }).waitFor();
  });

  test("fold many pools but for those that need a look, and stay unfolded while they follow the cluster", async () => {
    let heading = "before";
    const page = await open("sixty-pools", {}, (text) => text.replace("Who serves", heading));
    expect(await poolsOn(page)).toEqual([50, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11].map((at) => `pool-${at}`));
    await page.getByRole("button", { name: "Show 48 more, all well" }).click();
    heading = "after";
    await page.getByRole("heading", { name: "after" }).waitFor();
    expect(await poolsOn(page)).toHaveLength(60);
    await page.getByRole("button", { name: "Show fewer" }).click();
    expect(await poolsOn(page)).toHaveLength(12);
    await page.locator("a.pool").first().click();
    expect(await poolsOn(page)).toHaveLength(60);
  });

  test("find a folded pool, and keep text and cursor of the search while they follow the cluster", async () => {
    let heading = "before";
    const page = await open("sixty-pools", {}, (text) => text.replace("Who serves", heading));
    await page.getByLabel("Find a pool").pressSequentially("L-7");
    await page.keyboard.press("ArrowLeft");
    heading = "after";
    await page.getByRole("heading", { name: "after" }).waitFor();
    expect(await poolsOn(page)).toEqual(["pool-7"]);
    await page.keyboard.type("4");
    expect(await poolsOn(page)).toEqual(["pool-47"]);
    await page.getByLabel("Find a pool").fill("host-c");
    await page.getByText("20 of 60 pools").waitFor();
  });

  test("show all pools without a script", async () => {
    const page = await open("sixty-pools", { javaScriptEnabled: false }, (text) => text.replace("refresh", ""));
    expect(await poolsOn(page)).toHaveLength(60);
    expect(await page.locator("#find:visible, #fold:visible").count()).toBe(0);
  });
});
