import { writeFileSync } from "node:fs";
import { arrayContains, isNull, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import * as schema from "./drizzle-schema.mjs";
import { equal, match, ok, poolOptions, read, rejects, survive, tool, url } from "./steps.mjs";

const configure = (schema, out) => writeFileSync("drizzle.config.json",
  JSON.stringify({ dialect: "postgresql", schema, out, dbCredentials: { url } }));
const { authors, books } = schema;
const db = drizzle({ connection: poolOptions, schema });
db.$client.on("error", (error) => console.error(error.message));
db.$client.on("connect", (client) => client.on("error", () => {})); // The pool listens only to idle clients.
await db.execute(sql`SELECT 1`);
ok("connect");

configure("drizzle-schema.mjs", "migrations");
process.env.SCHEMA_VERSION = "1";
tool("drizzle-kit", "generate");
tool("drizzle-kit", "migrate");
process.env.SCHEMA_VERSION = "2";
match(tool("drizzle-kit", "push"), /Changes applied/);
ok("migrate");

match(tool("drizzle-kit", "push"), /No changes detected/);
configure("drizzle-schema.mjs", "pulled");
tool("drizzle-kit", "pull");
for (const part of [/\['draft', 'published', 'retired'\]/, /generatedAlwaysAsIdentity/, /precision: 8, scale: +2/,
  /onDelete\("cascade"\)/, /using\("gin", table.tags.*array_ops/,
  /check\("books_price", sql`price >= \(0\)::numeric`/]) {
  match(read("pulled/schema.ts"), part);
}
ok("introspect");

const [{ id: authorId }] = await db.insert(authors).values({ name: "Ann" }).returning();
await db.insert(books)
  .values([{ authorId, title: "Stones", tags: ["a"], details: { n: 1 } }, { authorId, title: "x" }]);
await db.update(books).set({ price: "12.5" }).where(arrayContains(books.tags, ["a"]));
await db.delete(books).where(isNull(books.price));
equal(await db.query.authors.findMany({ with: { books: { columns: { status: true, details: true } } } }),
  [{ id: 1, name: "Ann", books: [{ status: "draft", details: { n: 1 } }] }]);
ok("crud");

await db.transaction(async (tx) => {
  await rejects(tx.transaction((inner) => inner.insert(authors).values({ name: "Ann" })),
    (error) => error.cause.code === "23505");
  await tx.insert(authors).values({ name: "Cy" }).onConflictDoNothing();
});
ok("transactions");

equal(await survive(() => db.$count(authors)), 2);
equal((await db.delete(authors)).rowCount, 2);
ok("reconnect");

// Drizzle has no down migrations. Pushing an empty schema drops everything.
writeFileSync("empty.mjs", "export {};");
configure("empty.mjs", "migrations");
match(tool("drizzle-kit", "push", "--force"), /Changes applied/);
equal((await db.execute(sql`SELECT FROM pg_tables WHERE schemaname = 'public'`)).rowCount, 0);
await db.$client.end();
ok("revert");
