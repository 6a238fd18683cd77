import postgres from "postgres";
import { equal, ok, read, rejects, survive } from "./steps.mjs";

const { ADDRESSES, PGDATABASE } = process.env;
const sql = postgres(`postgres://${ADDRESSES}/${PGDATABASE}`, { ssl: "verify-full" });
await sql`SELECT 1`;
ok("connect");

await sql.unsafe(read("../up.sql"));
ok("migrate");

const { types, columns } = await sql`SELECT title, details FROM books WHERE id = ${1}`.describe();
equal([types, columns.map((column) => column.type)], [[20], [25, 3802]]);
ok("introspect");

const [ann] = await sql`INSERT INTO authors ${sql([{ name: "Ann" }, { name: "Bo" }])} RETURNING id`;
await Promise.all(["a", "b", "c"].map((title) => sql`
  INSERT INTO books (author_id, title, tags, details)
  VALUES (${ann.id}, ${title}, ${[title]}, ${sql.json({ n: 1 })})`));
equal((await sql`UPDATE books SET ${sql({ status: "published" })} WHERE title IN ${sql(["a", "b"])}`).count, 2);
await sql`DELETE FROM books WHERE status = ${"draft"}`;
const books = [];
for await (const [row] of sql`SELECT tags, details FROM books ORDER BY title`.cursor()) books.push(row);
equal(books, [{ tags: ["a"], details: { n: 1 } }, { tags: ["b"], details: { n: 1 } }]);
ok("crud");

await sql.begin(async (sql) => {
  await rejects(sql.savepoint((sql) => sql`UPDATE books SET price = ${-1}`), { constraint_name: "books_price_check" });
  await sql`UPDATE books SET price = ${2}`;
});
ok("transactions");

equal((await survive(() => sql`SELECT sum(price) FROM books`))[0].sum, "4.00");
equal((await sql`DELETE FROM authors`).count, 2);
ok("reconnect");

await sql.unsafe(read("../down.sql"));
await sql.end();
ok("revert");
