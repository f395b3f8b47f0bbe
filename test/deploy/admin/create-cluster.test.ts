/** Creating a cluster by a page: the form, the dry run, and what there is afterwards. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { serveCreatePage, type CreatePage } from "../../../deploy/admin/create-cluster.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { SILENT } from "../console.ts";

const pages: CreatePage[] = [];
const folders: string[] = [];
afterEach(async () => {
  for (const page of pages.splice(0)) await page.stop();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

async function open() {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-create-"));
  folders.push(folder);
  const file = join(folder, "hotspare.yaml");
  const page = await serveCreatePage({ file, context: SILENT });
  pages.push(page);
  const get = async (query = ""): Promise<string> => (await fetch(`${page.url}${query}`)).text();
  const post = async (fields: Readonly<Record<string, string>>): Promise<string> =>
    (await fetch(page.url, { method: "POST", body: new URLSearchParams(fields) })).text();
  return { file, get, post, url: page.url };
}

test("the page for a new cluster asks, says what would be created, and creates it only then", async () => {
  const { file, get, post } = await open();
  expect(await get()).toContain("Name of the cluster");
  const plan = await get("?filled=1&cluster=shop");
  expect(plan).toContain("Create cluster shop?");
  expect(plan).toContain("the vault");
  expect(existsSync(file)).toBe(false);
  expect(await post({ cluster: "shop", hosts: "2" })).toContain("hotspare up --folder");
  const config = loadConfig(file, {});
  expect([config.cluster, config.hosts.length, config.proxies.length]).toEqual(["shop", 2, 2]);
  expect(await post({ cluster: "other" })).toContain("exists already");
});

test("the page for a new cluster names a wrong answer, and keeps what was typed as text", async () => {
  const { file, get } = await open();
  const page = await get(`?filled=1&hosts=many&cluster=${encodeURIComponent('"><script>')}`);
  expect(page).toContain("&quot;&gt;&lt;script&gt;");
  expect(page).not.toContain("<script>");
  expect(await get("?filled=1&hosts=many")).toContain("found many, expected a number from 1 to 10");
  expect(existsSync(file)).toBe(false);
});

test("the page for a new cluster answers 404 outside the address that the command prints", async () => {
  const { url } = await open();
  const { origin } = new URL(url);
  expect((await fetch(origin)).status).toBe(404);
  expect(readFileSync(new URL("../../../proxy/admin/page/style.css", import.meta.url), "utf8")).toBe(
    await (await fetch(`${origin}/style.css`)).text(),
  );
});
