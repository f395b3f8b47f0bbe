/** The page in a real browser, with a real cluster behind it: with the mouse, with the keyboard, and from elsewhere. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { DatabaseSync } from "node:sqlite";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { MAIN } from "../program.ts";
import { startChromium, whyNoBrowser } from "./chromium.ts";
import { freePorts } from "./free-ports.ts";
import { Nodes } from "./nodes.ts";
import { formatAddress } from "../../shared/net/address.ts";
import { belowPath, isNginxInstalled, startNginx } from "../proxy/parity/running-nginx.ts";

const runProgram = (words: readonly string[]) => promisify(execFile)(process.execPath, [MAIN, ...words]);

const why = whyNoBrowser();

describe.skipIf(why !== null).each(["mouse", "keyboard"] as const)(
  `the page, with the %s${why === null ? "" : ` (${why})`}`,
  (hand) => {
    let nodes: Nodes;
    let browser: Browser;
    let page: Page;
    let url: string;

    beforeAll(async () => {
      nodes = await Nodes.make({ hosts: 3, proxies: 2 });
      nodes.startAll();
      await nodes.served();
      await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2);
      browser = await startChromium();
      page = await browser.newPage();
      url = `http://127.0.0.1:${nodes.proxies.get("proxy-1")!.control}/`;
    });
    afterAll(async () => {
      await browser.close();
      await nodes.end();
    });

    /** Moves the focus there, as a person without a mouse does. */
    const reach = async (target: Locator): Promise<void> => {
      for (let tabs = 0; tabs < 100; tabs += 1) {
        if (await target.evaluate((element) => element === element.ownerDocument.activeElement)) return;
        await page.keyboard.press("Tab");
      }
      throw new Error(`the keyboard does not reach ${target.toString()}`);
    };
    /** Follows a link, presses a button, or opens a menu. */
    const use = async (target: Locator): Promise<void> => {
      if (hand === "mouse") return await target.click();
      await target.waitFor();
      await reach(target);
      await page.keyboard.press("Enter");
    };
    const put = async (field: Locator, text: string): Promise<void> => {
      if (hand === "mouse") return await field.fill(text);
      await reach(field);
      await page.keyboard.press("Control+A");
      await page.keyboard.type(text);
    };
    const headline = (): Promise<string> => page.locator("h1").innerText();
    const signIn = async (): Promise<void> => {
      await page.goto((await nodes.command("dashboard")).trim());
      expect(page.url()).toBe(`${url}hotspare/`);
    };

    test("says who serves and who would follow, without errors and without a request to elsewhere", async () => {
      const strange: string[] = [];
      page.on("pageerror", (error) => strange.push(error.message));
      page.on("console", (message) => message.type() === "error" && strange.push(message.text()));
      page.on("request", (request) => request.url().startsWith(url) || strange.push(request.url()));
      await page.goto(url);
      // The page follows by itself as soon as the standbys are fit.
      await page.getByRole("heading", { name: `${await nodes.primary()} serves main.` }).waitFor();
      expect(await page.locator("header.say").innerText()).toContain("Nothing for you to do.");
      expect(strange).toEqual([]);
    });

    test.runIf(hand === "mouse")("shows the requests per second of each proxy, also of another one", async () => {
      await page.goto(url);
      const loadOf = async (id: string): Promise<number> =>
        Number(/([\d.]+) requests\/s/.exec(await page.locator(".proxy").filter({ hasText: id }).innerText())?.[1]);
      await until(
        async () => {
          await (await fetch(`${nodes.url("proxy-2")}/spaces/none`)).arrayBuffer();
          return (await loadOf("proxy-2")) > 0 && (await loadOf("proxy-1")) === 0;
        },
        { everyMs: 100 },
      );
    });

    test("asks for a sign-in before it shows an operation", async () => {
      await page.goto(url);
      await use(page.getByRole("link", { name: "Switch over…" }));
      expect(await headline()).toBe("Sign in to operate the cluster.");
    });

    test("switches over after it said what will happen, and records who and why", async () => {
      const before = await nodes.primary();
      await signIn();
      await use(page.getByRole("link", { name: "Switch over…" }));
      expect(await page.locator("main").innerText()).toContain("No request fails.");
      expect(await nodes.primary()).toBe(before);
      await put(page.getByLabel("Reason"), `<b>"new" disks</b>`);
      await use(page.getByRole("button", { name: /^Switch over to host-/ }));
      await page.getByRole("heading", { name: /^host-\w serves pool main in epoch \d+, after host-\w;/ }).waitFor();
      await until(async () => ![null, before].includes(await nodes.primary()));
    });

    const choose = async (name: string): Promise<void> => {
      await page.goto(url);
      await use(page.getByLabel("More for main"));
      await use(page.getByRole("link", { name }));
    };

    test("takes a host offline and brings it back", async () => {
      await signIn();
      await use(page.getByRole("link", { name: "Take offline…" }).first());
      await use(page.getByRole("button", { name: /^Take host-\w offline$/ }).first());
      await page.getByRole("heading", { name: /^host-\w is offline\.$/ }).waitFor();
      await page.goto(url);
      await use(page.getByRole("link", { name: "Bring online…" }).first());
      await use(page.getByRole("button", { name: /^Bring host-\w online$/ }).first());
      await page.getByRole("heading", { name: /^host-\w is back as standby, and has caught up\.$/ }).waitFor();
    });

    test("exports a pool, whose data stays, and attaches it again", async () => {
      await signIn();
      await choose("Export…");
      expect(await page.locator("main").innerText()).toContain("No acknowledged write is lost");
      await use(page.getByRole("button", { name: "Export main" }));
      await page.getByRole("heading", { name: /^pool main is exported/ }).waitFor();
      await page.goto(url);
      await use(page.getByRole("link", { name: "Attach…" }));
      await use(page.getByRole("button", { name: "Attach main" }));
      await page.getByRole("heading", { name: /serves pool main/ }).waitFor();
    });

    test("takes a checkpoint, and lets one host serve a pool alone and the pool fail over again", async () => {
      await signIn();
      await choose("Take a checkpoint…");
      await use(page.getByRole("button", { name: "Take a checkpoint" }));
      await page.getByRole("heading", { name: /^The vault has a checkpoint of main at slot/ }).waitFor();
      await choose("Take out of failover…");
      await use(page.getByRole("button", { name: "Take main out of failover" }));
      await page.getByRole("heading", { name: /^only host-\w serves pool main/ }).waitFor();
      await choose("Let it fail over again…");
      await use(page.getByRole("button", { name: "Add main" }));
      await page.getByRole("heading", { name: /serves pool main/ }).waitFor();
    });

    test("downloads a copy of a pool as it was at a time, which is a whole database", async () => {
      const headers = { "content-type": "application/json" };
      const made = await fetch(`${nodes.url()}/spaces/copied`, { method: "PUT", body: "{}", headers });
      expect(made.ok).toBe(true);
      await signIn();
      await choose("Download a copy…");
      await put(page.getByLabel("The state at this time"), "now");
      await use(page.getByRole("button", { name: "Continue" }));
      await use(page.getByRole("button", { name: "Make the copy" }));
      const download = page.waitForEvent("download");
      await use(page.getByRole("link", { name: "Download" }));
      const file = await download;
      expect(file.suggestedFilename()).toBe("main.db");
      const copy = new DatabaseSync(await file.path(), { readOnly: true });
      expect(copy.prepare("pragma integrity_check").get()).toEqual({ integrity_check: "ok" });
      expect(copy.prepare("select space from spaces").all()).toContainEqual({ space: "copied" });
      copy.close();
    });

    test("reads the time of a copy in the zone of the viewer, and says which moment it is", async () => {
      const far = await browser.newPage({ timezoneId: "Asia/Kolkata" });
      onTestFinished(() => far.close());
      await far.goto((await nodes.command("dashboard")).trim());
      await far.getByLabel("More for main").click();
      await far.getByRole("link", { name: "Download a copy…" }).click();
      await far.waitForLoadState();
      await far.getByLabel("The state at this time").fill("2020-01-02 10:42");
      await far.getByRole("button", { name: "Continue" }).click();
      await far.getByText(/^The copy has the state of 2020-01-02 10:42:00 \(Asia\/(?:Kolkata|Calcutta)\)/).waitFor();
      expect(await far.locator(".cmd code").innerText()).toContain("--at 2020-01-02T05:12:00.000Z");
      await far.getByRole("button", { name: "Make the copy" }).click();
      await far.getByText(/cannot be restored as it was at 2020-01-02/).waitFor();
    });

    test("an open menu follows what others do", async () => {
      await page.goto(url);
      await use(page.getByLabel("More for main"));
      await nodes.command("pool", "remove", "main");
      await page.getByRole("link", { name: "Let it fail over again…" }).waitFor();
      await reach(page.getByLabel("More for main"));
      await nodes.command("pool", "add", "main");
      await page.getByRole("link", { name: "Take out of failover…" }).waitFor();
    });

    test("adds a pool with the form, which keeps what was typed and says what is wrong with it", async () => {
      await signIn();
      await use(page.getByRole("link", { name: "+ Add a pool…" }));
      await put(page.getByLabel("Name of the pool"), "Or ders");
      await put(page.getByLabel("Its requests"), "orders.test");
      await use(page.getByRole("button", { name: "Continue" }));
      expect(await page.getByRole("alert").innerText()).toContain("Or ders");
      expect(await page.getByLabel("Its requests").inputValue()).toBe("orders.test");
      await put(page.getByLabel("Name of the pool"), "orders");
      await use(page.getByRole("button", { name: "Continue" }));
      await use(page.getByRole("button", { name: "Add orders" }));
      await page.getByRole("heading", { name: /^host-\w serves pool orders/ }).waitFor();
      // Both pools on one host are not even.
      const together = async (): Promise<boolean> => {
        const [main, orders] = (await nodes.status()).pools.map(({ primary }) => primary);
        if (main !== orders) await nodes.output("switchover", "--pool", "orders", "--to", main ?? "");
        return main === orders;
      };
      await until(together, { everyMs: 100 });
      await page.goto(url);
      await use(page.getByRole("link", { name: "Spread evenly…" }));
      expect(await headline()).toBe("Spread the pools evenly over the hosts?");
      await use(page.getByRole("button", { name: /^Move \d pools?$/ }));
      await page.getByRole("heading", { name: /^(Moved|All hosts already)/ }).waitFor();
    });

    test("begins a maintenance only with a reason, and ends it", async () => {
      await signIn();
      await use(page.getByRole("link", { name: "Maintenance…" }));
      await use(page.getByRole("button", { name: "Continue" }));
      await put(page.getByLabel("Reason"), "new switches");
      await use(page.getByRole("button", { name: "Begin maintenance" }));
      await page.getByRole("heading", { name: "The maintenance has begun." }).waitFor();
      await until(async () => (await nodes.status()).maintenance?.reason === "new switches");
      await page.goto(url);
      await use(page.getByRole("link", { name: "End maintenance…" }));
      await use(page.getByRole("button", { name: "End maintenance" }));
      await until(async () => (await nodes.status()).maintenance === null);
    });

    test("prints the command with which another machine joins, and shows it when it has joined", async () => {
      const [listen = 0, control = 0] = await freePorts(2);
      await signIn();
      await use(page.getByRole("link", { name: "+ Join a machine…" }));
      await put(page.getByLabel("Name of the new node"), "host-d");
      await put(page.getByLabel("Its address, at which"), `127.0.0.1:${listen}`);
      await put(page.getByLabel("Its address in the network of heartbeats"), `127.0.0.1:${control}`);
      await use(page.getByRole("button", { name: "Continue" }));
      await use(page.getByRole("button", { name: "Create the command" }));
      await page.getByRole("heading", { name: /^Run this on/ }).waitFor();
      const [program, ...words] = (await page.locator(".cmd code").innerText()).trim().split(" ");
      expect(program).toBe("hotspare");
      const place = join(nodes.folder, "new-machine");
      await runProgram([...words, "--config", join(place, "hotspare.yaml"), "--data", join(place, "data")]);
      await until(async () => (await nodes.status()).hosts.some(({ id }) => id === "host-d"));
      await page.goto(url);
      await page.locator("article.host").filter({ hasText: "host-d" }).waitFor();
    });

    test("removes a node that is offline, and asks twice before the last one leaves", async () => {
      await signIn();
      const box = (id: string) => page.locator("article.host").filter({ has: page.getByText(id, { exact: true }) });
      for (const [action, button] of [
        ["Take offline…", "Take host-d offline"],
        ["Remove…", "Remove host-d"],
      ] as const) {
        await page.goto(url);
        await use(box("host-d").getByRole("link", { name: action }));
        await use(page.getByRole("button", { name: button }));
        await page.getByRole("heading", { name: /^host-d is (offline|removed)/ }).waitFor();
      }
      await page.goto(`${url}hotspare/operate/node/offline?node=proxy-1`);
      await use(page.getByRole("button", { name: "Take proxy-1 offline" }));
      await page.getByRole("heading", { name: "proxy-1 is offline." }).waitFor();
      await page.goto(`${url}hotspare/operate/node/offline?node=proxy-2`);
      expect(await headline()).toBe("proxy-2 is the last that can do its work. Take it offline all the same?");
      await page.goto(`${url}hotspare/operate/node/online?node=proxy-1`);
      await use(page.getByRole("button", { name: "Bring proxy-1 online" }));
      await page.getByRole("heading", { name: /^proxy-1 is/ }).waitFor();
    });

    test("offers to force a takeover while no host serves, and a maintenance keeps the others from it", async () => {
      await nodes.command("maintenance", "on", "--reason", "a test");
      await until(async () => (await nodes.status()).maintenance !== null);
      const primary = (await nodes.primary()) ?? "";
      await nodes.signal(primary, "SIGKILL");
      await page.goto(url);
      await use(page.locator("#pool-main").getByRole("link", { name: "Force a takeover…" }));
      await use(page.getByRole("button", { name: /^Let host-\w take over$/ }));
      await page.getByRole("heading", { name: /^host-\w serves pool main in epoch \d+\.$/ }).waitFor();
      nodes.start(primary);
      await nodes.command("maintenance", "off");
      await until(async () => (await nodes.status()).pools.every(({ state }) => state === "serving"));
    });

    test("tells a takeover live, and afterwards as a timeline with its votes", async () => {
      const primary = (await nodes.primary()) ?? "";
      await nodes.signal(primary, "SIGKILL");
      await until(async () => ![null, primary].includes(await nodes.primary()));
      const epoch = (await nodes.status()).pools[0]?.epoch;
      nodes.start(primary);
      await page.goto(url);
      const name = new RegExp(`serves main in epoch ${epoch}, .* after the first sign of trouble$`);
      await use(page.getByRole("link", { name }));
      await page.waitForURL(/takeover/);
      expect(await headline()).toMatch(/^host-\w took \w+ over in \d+ m?s\.$/);
      expect(await page.locator("main").innerText()).toContain("proxy-1");
    });

    describe.runIf(hand === "mouse")("the admin API", () => {
      const ask = async (
        path: string,
        options: { readonly body?: object; readonly key?: string; readonly token?: string },
      ) => {
        const token = options.token ?? (await nodes.command("dashboard", "--token")).trim();
        const headers = {
          authorization: `Bearer ${token}`,
          ...(options.key ? { "idempotency-key": options.key } : {}),
        };
        const body = options.body === undefined ? null : JSON.stringify(options.body);
        const answer = await fetch(`${url}api/v1/${path}`, { method: body === null ? "GET" : "POST", headers, body });
        const found = (await answer.json()) as Readonly<Record<string, unknown>> & { readonly id?: string };
        return { status: answer.status, ...found };
      };

      test("needs a token, and a dry run changes nothing", async () => {
        expect(await ask("switchover", { body: {}, token: "none" })).toMatchObject({ status: 401 });
        const wanted = { body: { pool: "main" } };
        // Before that, no host could take the pool over.
        await until(async () => (await ask("switchover?dryRun=true", wanted)).status === 200);
        const before = await nodes.primary();
        const plan = await ask("switchover?dryRun=true", wanted);
        expect(plan).toMatchObject({
          status: 200,
          command: expect.stringContaining("hotspare switchover --pool main"),
        });
        expect(await nodes.primary()).toBe(before);
      });

      test("does what the page does, once for each key, and names who did it", async () => {
        const asked = { body: { pool: "main", reason: "a test" }, key: "one" };
        const first = await ask("switchover", asked);
        await until(async () => (await ask(`runs/${first.id}`, {})).status !== 202);
        const ended = await ask(`runs/${first.id}`, {});
        expect(ended).toMatchObject({ state: "done", result: expect.stringContaining("serves pool main") });
        const now = await nodes.primary();
        expect(await ask("switchover", asked)).toMatchObject({ id: first.id });
        expect(await nodes.primary()).toBe(now);
        expect(await ask("switchover", { body: { pool: "other" } })).toMatchObject({ status: 400 });
      });
    });

    test.runIf(isNginxInstalled())("works below a path of a site whose nginx passes it on as it comes", async () => {
      const control = Number(new URL(url).port);
      const admin = { host: "127.0.0.1", port: control };
      const nginx = await startNginx(admin, belowPath("/shop/cluster/", admin));
      try {
        const site = `http://${formatAddress(nginx.address)}/shop/cluster/`;
        await page.context().clearCookies();
        await page.goto((await nodes.command("dashboard")).trim().replace(url, site));
        expect(page.url()).toBe(`${site}hotspare/`);
        await page.getByText(/^signed in as/).waitFor();
        await use(page.getByRole("link", { name: "Maintenance…" }));
        await use(page.getByRole("button", { name: "Continue" }));
        await put(page.getByLabel("Reason"), "behind nginx");
        await use(page.getByRole("button", { name: "Begin maintenance" }));
        await page.getByRole("heading", { name: "The maintenance has begun." }).waitFor();
        await use(page.getByRole("link", { name: "Back to the overview" }));
        await page.waitForURL(site);
        await nodes.command("maintenance", "off");
        await use(page.getByRole("link", { name: "sign out" }));
        await use(page.getByRole("link", { name: /aintenance…$/ }));
        expect(await headline()).toBe("Sign in to operate the cluster.");
      } finally {
        await nginx.stop();
      }
    });

    test("finds in all events who has taken a host offline, and why", async () => {
      await nodes.command("node", "offline", "host-b", "--reason", "a new fan");
      await nodes.command("node", "online", "host-b");
      await signIn();
      await use(page.getByRole("link", { name: "search all events" }));
      await put(page.getByLabel("Only with this text"), "new fan");
      await use(page.getByRole("button", { name: "Search" }));
      await page
        .getByText(/host-b.*a new fan/)
        .first()
        .waitFor();
    });

    test.runIf(hand === "mouse")(
      "filters all events, which include those before the start of all proxies",
      async () => {
        for (const proxy of nodes.proxies.keys()) await nodes.signal(proxy, "SIGKILL");
        for (const proxy of nodes.proxies.keys()) nodes.start(proxy);
        await nodes.served();
        await signIn();
        await page.goto(`${url}hotspare/operate/events`);
        const listOf = async (label: string): Promise<string> => {
          await page.getByLabel("Kind").selectOption({ label });
          const source = await page.getByLabel("Kind").inputValue();
          await use(page.getByRole("button", { name: "Search" }));
          await page.waitForURL(({ searchParams }) => searchParams.get("source") === source);
          return await page.locator(".log").innerText();
        };
        const [decided, takeovers] = [await listOf("what people decided"), await listOf("takeovers and large commits")];
        expect(decided).toContain("a new fan");
        expect(decided).not.toContain("takes over pool");
        expect(takeovers).toContain("takes over pool main in epoch 1;");
        expect(takeovers.split("\n").filter((line) => !line.includes("takes over pool"))).toEqual([]);
      },
    );

    test.runIf(hand === "mouse")("keeps a person signed in who signs in and out at another cluster", async () => {
      const other = await Nodes.make({ hosts: 2, proxies: 1 });
      try {
        other.startAll();
        await other.served();
        await signIn();
        await page.goto((await other.command("dashboard")).trim());
        const isSignedIn = async (site: string): Promise<boolean> => {
          await page.goto(`${site}hotspare/operate/events`);
          return (await headline()) === "What has happened";
        };
        const second = new URL("/", page.url()).href;
        expect([await isSignedIn(url), await isSignedIn(second)]).toEqual([true, true]);
        await page.goto(second);
        await use(page.getByRole("link", { name: "sign out" }));
        expect([await isSignedIn(url), await isSignedIn(second)]).toEqual([true, false]);
      } finally {
        await other.end();
      }
    });

    test("takes no order from another website that the signed-in person visits", async () => {
      await signIn();
      const before = await nodes.primary();
      const form = `<form method="post" action="${url}hotspare/operate/switchover"><input name="pool" value="main"><button>win</button></form>`;
      const site = createServer((_, response) => response.setHeader("content-type", "text/html").end(form));
      await new Promise<void>((resolve) => site.listen(0, "127.0.0.1", resolve));
      await page.goto(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
      await use(page.getByRole("button"));
      expect(await headline()).toBe("This was not done.");
      expect(await nodes.primary()).toBe(before);
      site.close();
    });
  },
);
