import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { dump, errorOf, Replicas, thrownBy, valueOf } from "./replicas.ts";
import { withEntryPlace } from "../../../host/store/schema/entry-place.ts";
import { jobTables } from "../../../host/api/public.ts";
import type { Db, Statement, Row } from "../../../host/store/sqlite/db.ts";

const SCHEMA = [{ id: "t", sql: "create table t (id integer primary key, v)" }];

let replicas: Replicas;
beforeEach(() => {
  replicas = new Replicas(SCHEMA);
  replicas.write((db) => db.exec("insert into t values (1, 'a'), (2, 'b'), (3, 'c')"));
});
afterEach(() => replicas[Symbol.dispose]());

const read = <T>(run: (db: Db) => T): T => replicas.primary.read(run);

describe("an object that a function got from the store is unusable after the function", () => {
  type Kept = { db: Db; statement: Statement; iterator: IterableIterator<Row> };
  const keep = (db: Db): Kept => {
    const statement = db.prepare("select * from t");
    const iterator = statement.iterate();
    iterator.next();
    return { db, statement, iterator };
  };
  const lenders: [string, () => Kept][] = [
    ["read", () => read(keep)],
    [
      "write",
      () => {
        let kept: Kept | null = null;
        replicas.write((db) => void (kept = keep(db)));
        return kept!;
      },
    ],
  ];

  it.each(lenders)("for a %s, whether db, statement or iterator", (_, lend) => {
    const { db, statement, iterator } = lend();
    const uses = [
      () => db.prepare("select 1"),
      () => db.exec("select 1"),
      () => statement.get(),
      () => statement.all(),
      () => statement.run(),
      () => statement.iterate(),
      () => iterator.next(),
    ];
    expect(uses.map((use) => thrownBy(use).code)).toEqual(uses.map(() => "HS_WRITE_MISUSE"));
    expect(iterator.return?.()).toEqual({ done: true, value: undefined });
  });

  it("even within the next function", () => {
    const statement = read((db) => db.prepare("select * from t"));
    expect(thrownBy(() => read(() => statement.all())).code).toBe("HS_WRITE_MISUSE");
  });

  it("and an abandoned loop delays neither the write-ahead log nor the next commit", () => {
    read((db) => {
      for (const _ of db.prepare("select * from t").iterate()) break;
      db.prepare("select * from t").iterate().next();
    });
    replicas.write((db) => db.exec("delete from t"));
    expect(read((db) => db.prepare("select count(*) as n from t").get())).toEqual({ n: 0 });
  });
});

describe("a read of the store", () => {
  it("refuses a promise", () => {
    expect(thrownBy(() => read(async () => 1)).code).toBe("HS_WRITE_ASYNC");
  });

  it("changes nothing, whatever it tries", () => {
    const before = dump(replicas.primary.file);
    const tries = [
      "insert into t values (9, 9)",
      "update t set v = 1",
      "delete from t",
      "create table x (id integer primary key)",
      "pragma query_only = off",
      "attach ':memory:' as other",
      "begin",
      "select * from hs_commit",
    ];
    for (const sql of tries) {
      expect(thrownBy(() => read((db) => db.exec(sql))).code).toBe("HS_WRITE_DENIED");
      expect(thrownBy(() => read((db) => db.prepare(sql).run())).code).toBe("HS_WRITE_DENIED");
    }
    expect(dump(replicas.primary.file)).toEqual(before);
  });

  it("within another read keeps the guard of the outer one", () => {
    read((db) => {
      read((inner) => inner.prepare("select 1").get());
      expect(thrownBy(() => db.exec("select * from hs_meta")).code).toBe("HS_WRITE_DENIED");
    });
  });

  it("sees a batch only after its commit", () => {
    const batch = replicas.primary.begin(replicas.nextLsn, replicas.logTimeMs);
    batch.execute({ key: null, run: (db) => db.exec("delete from t") });
    expect(read((db) => db.prepare("select * from t").all())).toHaveLength(3);
    batch.rollback();
  });
});

describe("a statement", () => {
  it("refuses an object that is no list of named values", () => {
    class Visit {
      readonly id = 7;
    }
    const strays: Record<string, unknown> = {
      Date: new Date(0),
      Map: new Map([["id", 7]]),
      Array: [7],
      Set: new Set([7]),
      Visit: new Visit(),
      Promise: Promise.resolve(7),
      Function: () => 7,
      URL: new URL("http://shop.example"),
      "an object": {},
    };
    for (const [name, stray] of Object.entries(strays)) {
      const use = (act: (statement: Statement, value: never) => unknown): Error =>
        errorOf(replicas.write((db) => void act(db.prepare("insert into t (id, v) values (?, ?)"), stray as never)));
      for (const error of [
        use((statement, value) => statement.run(value, "x")),
        use((statement, value) => statement.get(value, "x")),
        use((statement, value) => statement.all(value, "x")),
        use((statement, value) => [...statement.iterate(value, "x")]),
        use((statement, value) => statement.run(value)),
      ]) {
        expect(error).toMatchObject({ name: "TypeError", code: "ERR_INVALID_ARG_TYPE" });
        expect(error.message).toContain(name);
      }
    }
    expect(read((db) => db.prepare("select count(*) as n from t").get())).toEqual({ n: 3 });
  });

  it.each([
    ["select $1", "which are 0. Write ?1 for $1"],
    ["select :id", "Pass the value of :id in an object, as { id }"],
    ["select 'a'", "which are 0. Pass one value for each of them"],
    ["select '%?%'", "A ? between quotes is no place"],
  ])("says what to change if %s has no place for its value", (sql, advice) => {
    const error = errorOf(replicas.write((db) => void db.prepare(sql).get(7)));
    expect(error).toMatchObject({ code: "ERR_SQLITE_ERROR", message: expect.stringContaining(advice) as string });
  });

  it("names a value that SQLite does not accept, and what to pass instead", () => {
    const use = (...values: readonly unknown[]): Error =>
      errorOf(
        replicas.write((db) => void db.prepare("insert into t (id, v) values (?, ?)").run(...(values as never[]))),
      );
    const named = (value: unknown): Error =>
      errorOf(replicas.write((db) => void db.prepare("insert into t values (7, :v)").run({ v: value } as never)));
    const advice: [unknown, string][] = [
      [new Date(0), "of the type Date. Pass date.toISOString() or date.getTime()"],
      [undefined, "undefined. Pass null, or check that the property exists under this name"],
      [Promise.resolve(7), "of the type Promise. Is an `await` missing?"],
      [[7], "of the type Array. Pass JSON.stringify(value), or each of its values"],
      [new Map(), "of the type Map. Pass null, a number"],
    ];
    for (const [value, what] of advice) {
      expect(use(7, value).message).toContain(`Value 2 of an SQL statement is ${what}`);
      expect(use(value, 7).message).toContain(`Value 1 of an SQL statement is ${what}`);
      expect(named(value).message).toContain(`Value \`v\` of an SQL statement is ${what}`);
      expect(named(value)).toMatchObject({ name: "TypeError", code: "ERR_INVALID_ARG_TYPE" });
    }
    expect(valueOf(replicas.write((db) => db.prepare("select ? as v").get(true as never)))).toEqual({ v: 1 });
  });

  it("gives advice for a list after `in` that finds the rows", () => {
    const find = (list: string, value: unknown): Row[] =>
      read((db) => db.prepare(`select v from t where id ${list}`).all(value as never));
    const advised = "in (select value from json_each(?))";
    expect(() => find("in (?)", [1, 2])).toThrow(advised);
    expect(find(advised, JSON.stringify([1, 2]))).toEqual([{ v: "a" }, { v: "b" }]);
  });

  it("gives advice for pragma table_info that lists the columns", () => {
    const columns = (pragma: string): Row[] => read((db) => db.prepare(`pragma ${pragma}(t)`).all());
    expect(() => columns("table_info")).toThrow("PRAGMA table_xinfo lists the columns");
    expect(columns("table_xinfo")).toMatchObject([{ name: "id" }, { name: "v" }]);
    expect(read((db) => db.prepare("select sql from sqlite_schema where name = 't'").all())).toHaveLength(1);
  });

  it("advises JSON for an object that is the only value of a statement without names", () => {
    const only = (sql: string, value: object): ReturnType<typeof replicas.write> =>
      replicas.write((db) => db.prepare(sql).get(value as never));
    const { message } = errorOf(only("select json_extract(?, '$.k') as v", { k: 1 }));
    expect(message).toContain("Value 1 of an SQL statement is an object. Pass JSON.stringify(value)");
    expect(message).toContain("or one of its fields, such as row.id");
    expect(valueOf(only("select ?1 as v", { "?1": 7 }))).toEqual({ v: 7 });
  });

  it("names the commit if a function takes its second argument for a value of its own", () => {
    const run = (db: Db, email?: unknown): unknown => db.prepare("select ?, ?").get(email as never, "n");
    const { message } = errorOf(replicas.write(run));
    expect(message).toContain("Value 1 of an SQL statement is the commit");
  });

  it("refuses an object with numbers as keys before further values, which would move to the places before their own", () => {
    const selected = (...values: readonly unknown[]): ReturnType<typeof replicas.write> =>
      replicas.write((db) => db.prepare("select ?1 as cart, ?2 as name, ?3 as town").get(...(values as never[])));
    for (const cart of [{ 3: 1 }, { 1: 2 }, { 17: 1 }])
      expect(errorOf(selected(cart, "ann", "Ulm")).message).toContain("Value 1 of an SQL statement is an object");
    expect(valueOf(selected({ 1: "a", 2: "b", 3: "c" }))).toEqual({ cart: "a", name: "b", town: "c" });
  });

  it("refuses the memory behind a small Buffer, which has the bytes of other requests, too", () => {
    const stored = replicas.write((db) =>
      db.prepare("insert into t values (9, ?)").run(Buffer.from("a").buffer as never),
    );
    expect(errorOf(stored).message).toContain("Pass the Buffer itself");
  });

  it("accepts named values and bytes of every kind, and stores -0 equally on each host", () => {
    const row = read((db) => db.prepare("select 9 as id, 'z' as v").get()) as unknown as string;
    replicas.write((db) => {
      const named = db.prepare("insert into t values (:id, :v)");
      named.run(row);
      named.run({ id: 10, v: -0 });
      db.prepare("insert into t values (:id, ?)").run({ id: 11 }, "mixed");
      db.prepare("insert into t values (12, ?)").run({}, "after nothing");
      db.prepare("insert into t values (?, ?)").run(13, new ArrayBuffer(2) as never);
      db.prepare("update t set v = ? where id = 1").run(new Float32Array(1) as never);
    });
    const rows = read((db) => db.prepare("select id, typeof(v) as type, v from t where id > 8 order by id").all());
    expect(rows.slice(0, 4).map(({ v }) => v)).toEqual(["z", 0, "mixed", "after nothing"]);
    expect(rows.at(-1)).toMatchObject({ type: "blob" });
    expect(dump(replicas.primary.file)).toEqual(dump(replicas.standby.file));
  });

  it("can run in two loops at once", () => {
    const pairs = read((db) => {
      const found: string[] = [];
      for (const left of db.prepare("select v from t order by id").iterate()) {
        for (const right of db.prepare("select v from t order by id").iterate())
          found.push(`${String(left["v"])}${String(right["v"])}`);
      }
      return found;
    });
    expect(pairs).toEqual(["aa", "ab", "ac", "ba", "bb", "bc", "ca", "cb", "cc"]);
  });

  it("can read rows in a loop that changes them", () => {
    replicas.write((db) => {
      const update = db.prepare("update t set v = v || '!' where id = ?");
      for (const { id } of db.prepare("select id from t order by id").iterate()) update.run(Number(id));
    });
    expect(read((db) => db.prepare("select group_concat(v, '') as all_v from t").get())).toEqual({ all_v: "a!b!c!" });
  });

  it("returns integers as numbers where that is exact, and as bigints beyond", () => {
    const big = 9223372036854775807n;
    const outcome = replicas.write((db) => {
      const rows = db.prepare("insert into t values (?, ?), (5, 5) returning id, v").all(4n, big);
      return rows.map(({ id, v }) => [typeof id, typeof v]);
    });
    expect(valueOf(outcome)).toEqual([
      ["number", "bigint"],
      ["number", "number"],
    ]);
    const expected = [{ v: big }, { v: 5 }];
    const sql = "select v from t where id > 3 order by id";
    expect(read((db) => db.prepare(sql).all())).toEqual(expected);
    expect(read((db) => db.prepare(sql).get())).toEqual(expected[0]);
    expect(read((db) => [...db.prepare(sql).iterate()])).toEqual(expected);
    expect(read((db) => db.prepare("select 1 as v union all select 2").all())).toEqual([{ v: 1 }, { v: 2 }]);
    expect(dump(replicas.primary.file)).toEqual(dump(replicas.standby.file));
  });

  it("refuses a second statement in its text", () => {
    expect(thrownBy(() => read((db) => db.prepare("select 1; select 2"))).code).toBe("HS_WRITE_MISUSE");
    expect(read((db) => db.prepare("select 1 as one; -- that is all").get())).toEqual({ one: 1 });
    expect(errorOf(replicas.write((db) => db.prepare("select 1; delete from t").run())).code).toBe("HS_WRITE_MISUSE");
  });

  it("returns the right columns after the schema has changed", () => {
    const sql = "select * from t where id = 1";
    expect(read((db) => db.prepare(sql).get())).toEqual({ id: 1, v: "a" });
    replicas.migrate([...SCHEMA, { id: "w", sql: "alter table t add column w integer not null default 7" }]);
    expect(read((db) => db.prepare(sql).get())).toEqual({ id: 1, v: "a", w: 7 });
    expect(valueOf(replicas.write((db) => db.prepare(sql).get()))).toEqual({ id: 1, v: "a", w: 7 });
  });

  it("is compiled for the new schema at once, even on a standby", () => {
    replicas.migrate([...SCHEMA, { id: "w", sql: "create table w (id integer primary key, v); drop table t" }]);
    const union = "select id, v from w union all select * from w";
    expect(read((db) => db.prepare(union).all())).toEqual([]);
    expect(replicas.standby.read((db) => db.prepare(union).all())).toEqual([]);
    replicas.migrate([
      ...SCHEMA,
      { id: "w", sql: "create table w (id integer primary key, v); drop table t" },
      { id: "x", sql: "alter table w add column x" },
    ]);
    const wider = "select id, v, null as x from w union all select * from w";
    expect(read((db) => db.prepare(wider).all())).toEqual([]);
    expect(replicas.standby.read((db) => db.prepare(wider).all())).toEqual([]);
    expect(valueOf(replicas.write((db) => db.prepare(wider).all()))).toEqual([]);
  });

  it("works even if there are more texts than the cache holds", () => {
    const sum = read((db) => {
      let total = 0;
      for (let n = 0; n < 600; n += 1) total += Number(db.prepare(`select ${n % 300} as n`).get()?.["n"]);
      return total;
    });
    expect(sum).toBe(2 * ((299 * 300) / 2));
  });
});

it.each([
  ["insert into child (parent) values (1)", /^no such table: main\.itme\. .* but in table child\./],
  ["insert into logged default values", /^no such column: stok\. .* but in trigger counts\./],
  [
    "delete from logged",
    /^table t has 2 columns but 1 values were supplied\. .* but in trigger counts and in trigger logs\./,
  ],
  ["select stok from t", /^no such column: stok$/],
])("the error of `%s` says which part of the schema has the wrong name", (sql, message) => {
  const typos = `create table child (id integer primary key, parent integer references itme (id));
    create table logged (id integer primary key);
    create trigger counts after insert on logged begin update t set stok = 1; end;
    create trigger logs after delete on logged begin insert into t values (1); end`;
  using wrong = new Replicas([...SCHEMA, { id: "typos", sql: typos }]);
  expect(errorOf(wrong.write((db) => db.prepare(sql).run()))).toMatchObject({
    message: expect.stringMatching(message),
  });
});

it("an entry of Hotspare whose table the application has already says whose name must change", () => {
  const schema = [{ id: "old", sql: "create table jobs (id integer primary key)" }, jobTables];
  expect(() => new Replicas(schema)).toThrow(/jobs already exists\. Hotspare needs that name\. Rename yours/);
});

it("a table of the application whose name an earlier entry of Hotspare has taken names that entry", () => {
  const schema = [jobTables, { id: "own", sql: "create table jobs (id integer primary key)" }];
  const open = (): Replicas => {
    try {
      return new Replicas(schema);
    } catch (error) {
      throw withEntryPlace(error, schema);
    }
  };
  expect(open).toThrow(/jobs already exists\. Hotspare's entry hotspare-jobs-1 has that name/);
});
