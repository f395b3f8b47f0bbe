/** `hotspare undo` in a database whose program has given the numbers of deleted rows to new ones. */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import * as fc from "fast-check";
import { describe, expect, onTestFinished, test } from "vitest";
import { putBack } from "../../../deploy/cli/import-export/undo/undo-in-server.ts";
import { undo, type UndoChoices } from "../../../deploy/cli/import-export/undo/undo.ts";
import type { CommandContext } from "../../../deploy/cli/terminal/command.ts";

const ORDERS = `create table orders (id integer primary key, customer, at, status default 'new', currency default 'EUR', country default 'DE', touched);
  create trigger touch after update on orders begin update orders set touched = 1 where id = new.id; end`;
const LINES = {
  "their order and product":
    "create table lines (o references ORDERS (ID) on delete cascade on update cascade, product, primary key (o, product))",
  "numbers of their own": "create table lines (id integer primary key, o references orders on delete cascade, product)",
};

class Shop {
  readonly #folder = mkdtempSync(join(tmpdir(), "hotspare-reused-"));
  readonly db = new DatabaseSync(join(this.#folder, "now.db"));
  printed = "";
  /** Which of the kept states `undo` gets. */
  earlier = "then";
  #count = 0;

  constructor(schema: string) {
    this.db.exec(`pragma synchronous = off; ${schema}`);
    onTestFinished(() => {
      this.db.close();
      rmSync(this.#folder, { recursive: true });
    });
  }

  order(customer: string, ...products: string[]): void {
    const insert = this.db.prepare("insert into orders (customer, at) values (?, ?)");
    const { lastInsertRowid } = insert.run(customer, (this.#count += 1));
    for (const product of products)
      this.db.prepare("insert into lines (o, product) values (?, ?)").run(lastInsertRowid, product);
  }

  /** Keeps the present state as the earlier one. */
  remember(name = "then"): void {
    this.db.prepare("vacuum into ?").run(join(this.#folder, `${name}.db`));
  }

  /** @param meanwhile what the program does while the person reads. */
  async undo(choices: UndoChoices = {}, meanwhile = (): void => undefined): Promise<void> {
    const copy = join(this.#folder, `past-${readdirSync(this.#folder).length}.db`);
    using then = new DatabaseSync(join(this.#folder, `${this.earlier}.db`));
    then.prepare("vacuum into ?").run(copy);
    using db = new DatabaseSync(join(this.#folder, "now.db"));
    db.prepare("attach ? as past").run(copy);
    db.exec("pragma synchronous = off; pragma past.synchronous = off");
    this.printed = "";
    const context = { print: (text: string) => void (this.printed += `${text}\n`) } as CommandContext;
    await undo(
      {
        db,
        leftAlone: [],
        canSkipTriggers: true,
        mayHaveOrphans: true,
        write: async (...all) => (meanwhile(), putBack(db, ...all)),
      },
      { yes: true, ...choices },
      context,
    );
  }

  /** Each order with its products, oldest first. */
  get orders(): readonly string[] {
    const products = "select group_concat(product order by product) from lines where o = orders.id";
    const sql = `select customer || ': ' || coalesce((${products}), '') as text from orders order by at`;
    return this.db
      .prepare(sql)
      .all()
      .map(({ text }) => String(text));
  }
}

function afterMistake(lines: string): Shop {
  const shop = new Shop(`${ORDERS}; ${lines}`);
  shop.order("ann", "piano");
  shop.order("bob", "sofa");
  shop.order("cy", "lamp");
  shop.remember();
  shop.db.exec("delete from orders");
  shop.order("dora", "pen");
  shop.order("emil", "sofa");
  return shop;
}

const ALL = ["ann: piano", "bob: sofa", "cy: lamp", "dora: pen", "emil: sofa"];

test.each(Object.entries(LINES))(
  "undo asks before it touches reused numbers, with lines that have %s as their key",
  async (_, lines) => {
    const shop = afterMistake(lines);
    for (const choices of [{}, { changed: true }, { table: "lines" }] as const)
      await expect(shop.undo(choices)).rejects.toThrow(/nothing was put back.*--renumber [\w,]*orders/);
    expect(shop.printed).toContain("In orders, 2 of the changed rows look like newer rows");
    expect(shop.printed).toContain("id 1: customer was 'ann', now 'dora'");
    expect(shop.orders).toEqual(ALL.slice(3));
  },
);

test.each(Object.entries(LINES))(
  "undo renumbers orders once, also if one changes later, with lines that have %s as their key",
  async (_, lines) => {
    const shop = afterMistake(lines);
    await shop.undo({ renumber: "Orders,lines" });
    expect(shop.orders).toEqual(ALL);
    const numbers = shop.db.prepare("select id, touched from orders order by at").all();
    expect(numbers.map(({ id, touched }) => touched ?? id)).toEqual([10_001, 10_002, 3, 1, 2]);
    shop.db.exec("update orders set status = 'sent' where customer = 'ann'");
    shop.order("fay", "cup");
    for (const choices of [{}, { renumber: "orders,lines" }]) await shop.undo(choices);
    expect(shop.orders).toEqual([...ALL, "fay: cup"]);
  },
);

test("undo follows its new numbers when the lines come back in a second command", async () => {
  const shop = afterMistake(LINES["their order and product"]);
  await shop.undo({ renumber: "orders", table: "orders" });
  await shop.undo({ table: "lines" });
  expect(shop.orders).toEqual(ALL);
});

test("undo looks again if the program takes a number while the person reads", async () => {
  const shop = new Shop(`${ORDERS}; ${LINES["their order and product"]}`);
  shop.order("ann", "piano");
  shop.remember();
  shop.db.exec("delete from orders");
  await expect(shop.undo({}, () => shop.order("dora", "pen"))).rejects.toThrow("--renumber orders");
  expect(shop.orders).toEqual(["dora: pen"]);
});

test("undo asks nothing about orders whose status has changed, or whose numbers are never used again", async () => {
  const careful = new Shop(
    `${ORDERS.replace("primary key", "primary key autoincrement")}; ${LINES["their order and product"]}`,
  );
  const changed = new Shop(`${ORDERS}; ${LINES["their order and product"]}`);
  for (const one of [careful, changed]) {
    one.order("ann", "piano");
    one.order("bob", "sofa");
    one.remember();
  }
  careful.db.exec("delete from lines; update orders set customer = 'x', at = -at, status = 'y', country = 'z'");
  changed.db.exec("delete from lines; update orders set status = 'paid'");
  await careful.undo({ changed: true });
  await changed.undo();
  expect([careful.orders, changed.orders]).toEqual([ALL.slice(0, 2), ALL.slice(0, 2)]);
});

test("undo brings every order back with its own lines, whatever was deleted and ordered", async () => {
  const product = fc.constantFrom("tea", "pen", "cup");
  const orders = (minLength: number) =>
    fc.array(fc.tuple(fc.constantFrom("ann", "bob", "cy"), fc.uniqueArray(product, { maxLength: 3 })), {
      minLength,
      maxLength: 25,
    });
  const history = fc.record({
    lines: fc.constantFrom(...Object.values(LINES)),
    before: orders(1),
    kept: fc.nat(24),
    after: orders(0),
  });
  await fc.assert(
    fc.property(history, async ({ lines, before, kept, after }) => {
      const shop = new Shop(`${ORDERS}; ${lines}`);
      for (const [customer, products] of before) shop.order(customer, ...products);
      shop.remember();
      shop.db.exec(`delete from orders where id > ${kept}`);
      for (const [customer, products] of after) shop.order(customer, ...products);
      await shop.undo({ renumber: "orders,lines" });
      await shop.undo({ renumber: "orders,lines" });
      expect(shop.orders).toEqual(
        [...before, ...after].map(([customer, products]) => `${customer}: ${products.toSorted().join()}`),
      );
    }),
    { seed: 1, numRuns: 150 },
  );
});

/** Each line adds to the total of its order, and takes from the stock. */
function shopWithTriggers(): Shop {
  const shop = new Shop(`create table orders (id integer primary key, customer, at, total default 0);
    ${LINES["numbers of their own"]};
    create table stock (count); insert into stock values (100);
    create virtual table words using fts5(product);
    create trigger found after insert on lines begin insert into words (rowid, product) values (new.id, new.product); end;
    create trigger lost after delete on lines begin delete from words where rowid = old.id; end;
    create trigger sold after insert on lines begin
      update orders set total = total + length(new.product) where id = new.o; update stock set count = count - 1;
    end`);
  shop.order("ann", "piano", "pen");
  shop.order("bob", "sofa");
  shop.remember();
  shop.db.exec("delete from orders");
  return shop;
}

test.each([
  ["skip", 97],
  ["run", 94],
] as const)(
  "undo asks before triggers take rows for new ones, and doubles no total if they %s",
  async (triggers, stock) => {
    const shop = shopWithTriggers();
    const values = (sql: string): unknown[] => shop.db.prepare(sql).all().flatMap(Object.values);
    const schema = values("select sql from sqlite_schema where type = 'trigger'");
    await expect(shop.undo()).rejects.toThrow(/new ones: sold changes orders.total, stock.count\. .*--triggers skip/);
    expect(shop.orders).toEqual([]);
    await shop.undo({ triggers });
    expect(values("select total from orders")).toEqual([8, 4]);
    expect(values("select count from stock")).toEqual([stock]);
    expect(values("select count(*) from words where words match 'sofa'")).toEqual([1]);
    expect(values("select sql from sqlite_schema where type = 'trigger'")).toEqual(schema);
    await shop.undo();
    expect(shop.orders).toEqual(["ann: pen,piano", "bob: sofa"]);
  },
);

test("undo says that --table leaves the lines of the orders out", async () => {
  const shop = afterMistake(LINES["numbers of their own"]);
  await shop.undo({ table: "orders", renumber: "orders" });
  expect(shop.printed).toContain("lines refers to these rows, and lacks 3 of its own");
  expect(shop.printed).not.toContain("In lines");
});

test("undo names the table of the orders if --table has only the lines that a cascade has deleted", async () => {
  const shop = new Shop(`${ORDERS}; ${LINES["numbers of their own"]}`);
  shop.order("ann", "piano", "pen");
  shop.remember();
  shop.db.exec("delete from orders");
  await shop.undo({ table: "lines", dryRun: true });
  expect(shop.printed).toContain("may refer to orders, which lacks 1 of its own. If they do, add orders to --table");
  await expect(shop.undo({ table: "lines" })).rejects.toThrow("Name those tables in --table, too");
  await shop.undo({ table: "lines,orders" });
  expect([shop.orders, shop.printed.includes("may refer")]).toEqual([["ann: pen,piano"], false]);
});

test("a repeated undo knows the orders that are back, after the program has worked on them", async () => {
  const shop = afterMistake(LINES["numbers of their own"]);
  await shop.undo({ renumber: "orders,lines" });
  shop.db.exec("update orders set status = 'sent', currency = 'USD', country = 'US' where id > 10000");
  await shop.undo({ renumber: "orders,lines" });
  expect(shop.orders).toEqual(ALL);
});

const KEYS = [
  "integer primary key",
  "integer primary key autoincrement",
  "text primary key default (hex(randomblob(8)))",
];

test.each(KEYS)("undo gives old orders to customers who have returned, with `id %s`", async (key) => {
  const shop = new Shop(`create table people (id ${key}, mail unique collate nocase, since);
    create table orders (id integer primary key, person references people, what)`);
  let count = 0;
  const order = (mail: string, what: string): void => {
    shop.db.prepare("insert or ignore into people (mail, since) values (?, ?)").run(mail, (count += 1));
    shop.db.prepare("insert into orders (person, what) select id, ? from people where mail = ?").run(what, mail);
  };
  for (const mail of ["ann", "bob", "cy"]) order(mail, "old");
  shop.remember();
  shop.db.exec("delete from orders; delete from people");
  for (const mail of ["BOB", "ann", "dora"]) order(mail, "new");
  const renumber = "people,orders";
  await expect(shop.undo({ renumber })).rejects.toThrow(/people have the same mail as 2 deleted.*--merge people/);
  const all = "select lower(mail) || ' ' || what from orders join people on people.id = person order by 1";
  for (let runs = 0; runs < 2; runs += 1) {
    await shop.undo({ renumber, merge: "people" });
    const found = shop.db.prepare(all).all().flatMap(Object.values);
    expect(found).toEqual(["ann new", "ann old", "bob new", "bob old", "cy old", "dora new"]);
  }
});

test.each(Object.entries(LINES))(
  "undo moves lines that outlived their order, if they have %s as their key",
  async (_, lines) => {
    const shop = new Shop(`${ORDERS}; ${lines}`);
    shop.order("ann", "piano");
    shop.order("bob", "sofa");
    shop.remember();
    shop.db.exec("pragma foreign_keys = off; delete from orders");
    shop.order("dora", "pen");
    await expect(shop.undo({ renumber: "orders" })).rejects.toThrow("never deleted, add --same-rows lines");
    for (let runs = 0; runs < 2; runs += 1) {
      await shop.undo({ renumber: "orders", sameRows: "lines" });
      expect(shop.orders).toEqual(["ann: piano", "bob: sofa", "dora: pen"]);
    }
  },
);

test("undo does not take a newer line for an old one that differs only in its order", async () => {
  const shop = new Shop(`${ORDERS}; ${LINES["numbers of their own"]}`);
  shop.order("ann", "piano");
  shop.order("bob", "sofa");
  shop.remember();
  shop.db.exec("delete from lines");
  shop.order("dora", "piano");
  await shop.undo({ renumber: "lines" });
  expect(shop.orders).toEqual(["ann: piano", "bob: sofa", "dora: piano"]);
});

test("a repeated undo knows rows to which a later undo has given other numbers again", async () => {
  const shop = afterMistake(LINES["numbers of their own"]);
  await shop.undo({ renumber: "orders,lines" });
  shop.db.exec("update lines set id = id + 1000000");
  await shop.undo({ renumber: "orders,lines" });
  expect(shop.orders).toEqual(ALL);
});

test("undo takes a wrong UPDATE back without the payments that came after it", async () => {
  const shop = new Shop("create table orders (id integer primary key, mail unique, total, status default 'new')");
  shop.db.exec("insert into orders (mail, total) values ('a', 3), ('b', 4), ('c', 5)");
  shop.remember();
  shop.db.exec("update orders set total = 0; update orders set status = 'paid' where id = 3");
  const asked = "orders.total in 3 rows, orders.status in 1 rows. Name the columns of the mistake";
  await expect(shop.undo({ changed: true })).rejects.toThrow(asked);
  await expect(shop.undo({ changed: "totl" })).rejects.toThrow("no table has a column totl");
  await shop.undo({ changed: "Orders.total" });
  const found = shop.db.prepare("select total || status from orders").all().flatMap(Object.values);
  expect(found).toEqual(["3new", "4new", "5paid"]);
});

test("undo gives each order its own customer and line, whoever returns, also if it is repeated after payments", async () => {
  const mails = fc.array(fc.constantFrom("ann", "bob", "cy", "di", "ed", "flo"), { maxLength: 12 });
  // Only its neighbours tell whether a row was changed or replaced, so one or two orders are too few.
  const several = mails.filter(({ length }) => length === 0 || length > 2);
  const history = fc.record({ key: fc.constantFrom(...KEYS), before: several, after: mails, cascades: fc.boolean() });
  await fc.assert(
    fc.property(history, async ({ key, before, after, cascades }) => {
      const shop = new Shop(`create table people (id ${key}, mail unique);
        create table orders (id integer primary key, person references people on delete cascade, at, status default 'new');
        ${LINES["numbers of their own"]}`);
      const made: string[] = [];
      const order = (mail: string): void => {
        const at = made.push(`${mail} ${made.length + 1}`);
        shop.db.exec(`insert or ignore into people (mail) values ('${mail}');
          insert into orders (person, at) select id, ${at} from people where mail = '${mail}';
          insert into lines (o, product) values (last_insert_rowid(), ${at})`);
      };
      for (const mail of before) order(mail);
      shop.remember();
      shop.db.exec(`pragma foreign_keys = ${cascades}; delete from people`);
      for (const mail of after) order(mail);
      const answers = cascades ? { renumber: "people,orders,lines" } : { renumber: "people", sameRows: "orders" };
      const all = `select mail || ' ' || product from people join orders on people.id = person join lines on o = orders.id order by at`;
      for (let runs = 0; runs < 2; runs += 1) {
        await shop.undo({ ...answers, merge: "people" });
        expect(shop.db.prepare(all).all().flatMap(Object.values)).toEqual(made);
        shop.db.exec("update orders set status = 'paid'");
      }
    }),
    { seed: 1, numRuns: 100 },
  );
});

test("undo keeps a later value in the column of a wrong UPDATE, and asks nothing about its table", async () => {
  const shop = new Shop("create table orders (id integer primary key, ref, status)");
  shop.db.exec("insert into orders (ref, status) values ('a', 's1'), ('b', 's2'), ('c', 's3')");
  shop.remember();
  shop.db.exec("update orders set status = 'it''s off'; update orders set status = 'paid' where id = 2");
  await shop.undo({ changed: "status" });
  expect(shop.db.prepare("select status from orders").all().flatMap(Object.values)).toEqual(["s1", "paid", "s3"]);
  expect(shop.printed).toContain("1 rows have another value than most");
});

test("a second undo with a later time brings lines back whose new numbers look taken", async () => {
  const shop = new Shop(`${ORDERS}; ${LINES["numbers of their own"]}`);
  for (const name of ["a", "b", "c", "d"]) shop.order(name, name);
  shop.remember();
  for (const name of ["e", "h"]) shop.order(name, name);
  shop.remember("later");
  shop.db.exec("delete from lines");
  for (const name of ["f", "f2", "f3", "f4"]) shop.order(name, "f");
  await shop.undo({ renumber: "lines" });
  shop.order("g", "g");
  shop.order("i", "h");
  shop.earlier = "later";
  await shop.undo({ renumber: "lines" });
  expect(shop.orders.slice(0, 6)).toEqual(["a: a", "b: b", "c: c", "d: d", "e: e", "h: h"]);
});

test("a second undo with a later time moves the orphans that the first one did not know", async () => {
  const shop = new Shop(`${ORDERS}; ${LINES["numbers of their own"]}`);
  for (const name of ["a", "b", "c"]) shop.order(name, name);
  shop.remember();
  shop.db.exec("insert into lines (o, product) values (1, 'a2')");
  shop.remember("later");
  shop.db.exec("pragma foreign_keys = off; delete from orders");
  shop.order("d", "d");
  for (shop.earlier of ["then", "later"]) await shop.undo({ renumber: "orders", sameRows: "lines" });
  expect(shop.orders).toEqual(["a: a,a2", "b: b", "c: c", "d: d"]);
});

test("undo asks about reused numbers also if --changed names a column of a table that has lost rows", async () => {
  const shop = afterMistake(LINES["their order and product"]);
  await expect(shop.undo({ changed: "customer" })).rejects.toThrow("--renumber orders");
  expect(shop.orders).toEqual(ALL.slice(3));
});

test("a dropped table that others refer to comes back with their rows, by the steps that the command names", async () => {
  const shop = new Shop(`${ORDERS}; ${LINES["numbers of their own"]}`);
  shop.order("ann", "pen");
  shop.remember();
  shop.db.exec("drop table orders");
  await expect(shop.undo()).rejects.toThrow("Run this with --table orders first");
  await shop.undo({ table: "orders" });
  await shop.undo();
  expect(shop.orders).toEqual(["ann: pen"]);
  shop.db.exec("drop table lines; drop table orders");
  await shop.undo();
  expect(shop.orders).toEqual(["ann: pen"]);
});

test("the values of a dropped column come back by the steps that the command names", async () => {
  const shop = new Shop(`${ORDERS}; ${LINES["numbers of their own"]}`);
  shop.order("ann", "pen");
  shop.remember();
  shop.db.exec("alter table lines drop column product");
  await shop.undo();
  expect(shop.printed).toContain("add it again, and run this with --changed lines.product.");
  shop.db.exec("alter table lines add column product");
  await shop.undo({ changed: "lines.product" });
  expect(shop.orders).toEqual(["ann: pen"]);
});

test("rows without a key come back once, however often the command runs, also after a VACUUM", async () => {
  const row = fc.record({ value: fc.nat(3), isDeleted: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 12 }), fc.boolean(), async (rows, isVacuumed) => {
      const shop = new Shop("create table tags (a, b default 'the same')");
      for (const { value } of rows) shop.db.prepare("insert into tags (a) values (?)").run(value);
      const values = (): unknown => shop.db.prepare("select a from tags order by a").all();
      const before = values();
      shop.remember();
      for (const [index, { isDeleted }] of rows.entries())
        if (isDeleted) shop.db.prepare("delete from tags where rowid = ?").run(index + 1);
      if (isVacuumed) shop.db.exec("vacuum");
      for (const choices of [{}, {}, { changed: "all" }]) {
        await shop.undo(choices);
        expect(values()).toEqual(before);
      }
    }),
    { seed: 36, numRuns: 25 },
  );
});

test("--changed leaves a newer row alone that has only the number of a deleted one without a key", async () => {
  const shop = new Shop("create table log (at, text); insert into log values (1, 'old')");
  shop.remember();
  shop.db.exec("delete from log; insert into log values (2, 'new')");
  await shop.undo({ changed: "all" });
  expect(shop.db.prepare("select text from log order by at").all()).toEqual([{ text: "old" }, { text: "new" }]);
});

test.each([
  ["alter table guest rename column name to full_name", "guest.name=full_name", "select full_name from guest"],
  ["alter table guest rename column name to Name", "guest.name=Name", "select name from guest"],
  ["alter table guest rename column id to number", "guest.id=number", "select name from guest where number > 0"],
  ["alter table guest rename to person", "guest=person", "select name from person"],
])("after %s undo asks, and the answer that it names brings the values back", async (migration, renamed, select) => {
  const shop =
    new Shop(`create table guest (id integer primary key, name); insert into guest (name) values ('ann'), ('bob');
    create table visit (id integer primary key, guest references guest on delete cascade); insert into visit values (1, 1), (2, 2)`);
  shop.remember();
  shop.db.exec(`delete from guest where id = 1; ${migration}`);
  await expect(shop.undo()).rejects.toThrow(`add --renamed ${renamed}:`);
  await shop.undo({ renamed });
  expect(shop.db.prepare(select).all().flatMap(Object.values)).toEqual(["ann", "bob"]);
  expect(shop.printed).toContain("2 rows are back");
});

test("--renamed refuses what it cannot find, and with none the rows come back without a dropped column", async () => {
  const shop = new Shop("create table t (id integer primary key, a); insert into t values (1, 'x')");
  shop.remember();
  shop.db.exec("delete from t; alter table t drop column a; alter table t add column b");
  await expect(shop.undo({ renamed: "t.a" })).rejects.toThrow("It takes table.old=new");
  await expect(shop.undo({ renamed: "t.a=c" })).rejects.toThrow("t has no column c, only id, b");
  await shop.undo({ renamed: "none" });
  expect(shop.db.prepare("select * from t").all()).toEqual([{ id: 1, b: null }]);
});

describe("a row that comes back is found by its rowid and its words", () => {
  const DOC = "create table doc (id integer primary key, t)";
  const SHOWS = "create virtual table a using fts5(t, content=doc)";
  const fills = (removal: string): string => `
    create trigger added after insert on doc begin insert into a (rowid, t) values (new.rowid, new.t); end;
    create trigger removed after delete on doc begin ${removal}; end`;
  const FORGET = "insert into a (a, rowid, t) values ('delete', old.rowid, old.t)";

  test.each([
    ["the program fills the index", `${DOC}; create virtual table a using fts5(t)`, "delete from a where rowid = 2"],
    [
      "triggers fill it",
      `${DOC}; create virtual table a using fts5(t); ${fills("delete from a where rowid = old.id")}`,
      "",
    ],
    ["it shows the table, with triggers", `${DOC}; ${SHOWS}; ${fills(FORGET)}`, ""],
    ["it shows a table with a text as its key", `create table doc (t primary key); ${SHOWS}; ${fills(FORGET)}`, ""],
    ["it shows a table without a key", `create table doc (t); ${SHOWS}`, "insert into a (a) values ('rebuild')"],
    ["it shows the table, and is dropped", `${DOC}; ${SHOWS}`, "drop table a"],
  ])("if %s", async (_, schema, then) => {
    const shop = new Shop(`${schema}; insert into doc (t) values ('apple'), ('pear'), ('plum')`);
    if (then !== "") shop.db.exec("insert into a (rowid, t) select rowid, t from doc");
    shop.remember();
    shop.db.exec(`delete from doc where rowid = 2; ${then}`);
    await shop.undo();
    expect(shop.printed).not.toContain("are not");
    shop.db.exec("insert into a (a, rank) values ('integrity-check', 1)");
    const found = shop.db.prepare("select doc.rowid as id, doc.t from a('pear') join doc on doc.rowid = a.rowid").all();
    expect(found).toEqual([{ id: 2, t: "pear" }]);
  });
});

test.each([
  ["n, c not null", "NOT NULL constraint failed: e.c"],
  ["n check (n > 1), c", "CHECK constraint failed: n > 1"],
])("undo names the rule of a migration that keeps a row away: %s", async (columns, rule) => {
  const shop = new Shop("create table e (id integer primary key, n); insert into e values (1, 1), (2, 2)");
  shop.remember();
  shop.db.exec(`delete from e where id = 1; create table e2 (id integer primary key, ${columns});
    insert into e2 select *, 'x' from e; drop table e; alter table e2 rename to e`);
  await shop.undo();
  expect(shop.printed).toContain(`1 are not: the present schema refuses rows (${rule})`);
  expect(shop.db.prepare("select id from e").all()).toEqual([{ id: 2 }]);
});

test("undo --merge gives orders to a customer who has returned with other values, where no number is used again", async () => {
  const shop = new Shop(`create table people (id integer primary key autoincrement, mail unique, name, phone, joined);
    create table bought (id integer primary key autoincrement, person references people, item);
    insert into people values (1, 'a@x', 'Ann', '1', 2020), (2, 'b@x', 'Bob', '2', 2021);
    insert into bought values (1, 1, 'pen'), (2, 2, 'sofa'), (3, 2, 'lamp')`);
  shop.remember();
  shop.db.exec(`delete from bought where person = 2; delete from people where id = 2;
    insert into people (mail, name, joined) values ('b@x', 'Robert', 2027)`);
  const bought = shop.db.prepare("select name || ' ' || item as text from bought join people on people.id = person");
  for (let run = 0; run < 2; run += 1) {
    await shop.undo({ merge: "people" });
    expect(bought.all().map(({ text }) => text)).toEqual(["Ann pen", "Robert sofa", "Robert lamp"]);
  }
});

test("undo --changed says that a repeat would take back the later changes that it has kept", async () => {
  const shop = new Shop(`create table people (id integer primary key autoincrement, name, phone);
    insert into people (name, phone) select 'n' || value, value from json_each('[1, 2, 3, 4, 5, 6]')`);
  shop.remember();
  shop.db.exec("update people set phone = 0; update people set phone = 'new' || id where id < 3");
  await shop.undo({ changed: "phone" });
  expect(shop.printed).toContain("A repeat of this command may take them back");
  expect(shop.printed).not.toContain("no value in common");
  await shop.undo({ changed: "phone", dryRun: true });
  expect(shop.printed).toContain("The 2 changed rows of people have no value in common");
});
