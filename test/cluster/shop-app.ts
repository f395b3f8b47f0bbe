/** A shop whose orders have lines, pictures and a search, and whose jobs must never run again. */
import { jobTables, type App, type SchemaEntry } from "hotspare";

export const schema: readonly SchemaEntry[] = [
  {
    id: "shop",
    // The child comes first by name and by time, so only its reference tells the order.
    sql: `create table line (id integer primary key, item text not null, price real not null, orders integer not null references orders) strict;
      create table orders (id integer primary key, customer text not null unique, picture blob) strict;
      create virtual table search using fts5 (customer, content = orders, content_rowid = id);
      create trigger orders_insert after insert on orders begin insert into search (rowid, customer) values (new.id, new.customer); end;
      create trigger orders_delete after delete on orders begin insert into search (search, rowid, customer) values ('delete', old.id, old.customer); end;
      create trigger orders_update after update on orders begin
        insert into search (search, rowid, customer) values ('delete', old.id, old.customer);
        insert into search (rowid, customer) values (new.id, new.customer);
      end;`,
  },
  {
    id: "bills",
    sql: `create table bill (id text primary key, total integer not null default 0) strict;
      create table part (bill text not null references bill, price integer not null, primary key (bill, price)) strict;
      create trigger part_insert after insert on part begin update bill set total = total + new.price where id = new.bill; end;`,
  },
  jobTables,
];

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app, { pool }) => {
  app.post<{ Body: { customer: string; lines: number } }>("/orders", async (request) => {
    const { customer, lines } = request.body;
    const { value } = await pool.write(request, (db) => {
      const added = db
        .prepare("insert into orders (customer, picture) values (?, ?) returning id")
        .get(customer, new Uint8Array(300).fill(customer.length));
      const line = db.prepare("insert into line (item, price, orders) values (?, ?, ?)");
      for (let index = 0; index < lines; index += 1) line.run(`item ${index}`, index + 0.5, added?.["id"] ?? null);
      return added;
    });
    return value;
  });
  app.post<{ Body: { sql: string } }>("/mistakes", async (request) => {
    const { value } = await pool.write(request, (db) => {
      db.exec(request.body.sql);
      return {};
    });
    return value;
  });
  app.get<{ Querystring: { word: string } }>("/orders", async (request) =>
    pool.read(request, (db) => ({
      orders: db.prepare("select customer, length(picture) as bytes from orders order by id").all(),
      lines: db.prepare("select count(*) as n, sum(price) as total from line").get(),
      found: db.prepare("select customer from search where search match ?").all(request.query.word),
    })),
  );
}) satisfies App;
