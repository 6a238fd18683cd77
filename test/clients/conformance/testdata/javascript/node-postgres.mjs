import { once } from "node:events";
import pg from "pg";
import { equal, ok, poolOptions, read, rejects, survive } from "./steps.mjs";

const pool = new pg.Pool({ ...poolOptions, enableChannelBinding: true });
// Without a listener, the loss of an idle connection ends the process.
pool.on("error", (error) => console.error(error.message));
pool.on("connect", (client) => client.on("error", () => {})); // The pool listens only to idle clients.
await pool.query("SELECT 1");
ok("connect");

await pool.query(read("../up.sql"));
ok("migrate");

const { fields } = await pool.query("SELECT title, tags FROM books");
const named = await pool.query("SELECT attname FROM pg_attribute WHERE attrelid = $1 AND attnum = $2",
  [fields[1].tableID, fields[1].columnID]);
equal([named.rows, fields[1].dataTypeID], [[{ attname: "tags" }], 1009]);
ok("introspect");

const { rows: [{ id }] } = await pool.query("INSERT INTO authors (name) VALUES ($1) RETURNING id", ["Ann"]);
const book = { title: "Stones", tags: ["a", "b c"], details: { lang: "en" }, created_at: new Date(1e12) };
for (const title of ["Stones", "Paths"]) {
  await pool.query({
    name: "add", text: "INSERT INTO books (author_id, title, tags, details, created_at) VALUES ($1, $2, $3, $4, $5)",
    values: [id, title, book.tags, book.details, book.created_at],
  });
}
equal((await pool.query("UPDATE books SET status = $1", ["published"])).rowCount, 2);
await pool.query("DELETE FROM books WHERE title = ANY ($1)", [["Paths"]]);
equal((await pool.query("SELECT title, tags, details, created_at FROM books")).rows, [book]);
ok("crud");

const client = await pool.connect();
await client.query("LISTEN books");
await client.query("BEGIN; DELETE FROM books");
await rejects(client.query("INSERT INTO authors (name) VALUES ('Ann')"), { code: "23505", table: "authors" });
await client.query("ROLLBACK");
const notified = once(client, "notification");
await pool.query("BEGIN; UPDATE books SET price = 3; NOTIFY books, 'priced'; COMMIT");
equal((await notified)[0].payload, "priced");
client.release();
ok("transactions");

equal((await survive(() => pool.query("SELECT price FROM books"))).rows, [{ price: "3.00" }]);
equal((await pool.query("DELETE FROM authors")).rowCount, 1);
ok("reconnect");

await pool.query(read("../down.sql"));
await pool.end();
ok("revert");
