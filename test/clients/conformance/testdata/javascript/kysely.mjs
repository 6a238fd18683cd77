import { Kysely, Migrator, NO_MIGRATIONS, PostgresDialect, sql } from "kysely";
import { jsonArrayFrom } from "kysely/helpers/postgres";
import pg from "pg";
import { equal, ok, poolOptions, rejects, survive } from "./steps.mjs";

const migrations = {
  "1_library": {
    async up({ schema }) {
      await schema.createType("book_status").asEnum(["draft", "published"]).execute();
      await schema.createTable("authors").addColumn("id", "serial", (c) => c.primaryKey())
        .addColumn("name", "text", (c) => c.notNull().unique()).execute();
      await schema.createTable("books").addColumn("id", "integer", (c) => c.generatedAlwaysAsIdentity().primaryKey())
        .addColumn("author_id", "integer", (c) => c.references("authors.id").onDelete("cascade"))
        .addColumn("status", sql`book_status`, (c) => c.defaultTo("draft"))
        .addColumn("tags", sql`text[]`).addColumn("details", "json").execute();
    },
    async down({ schema }) {
      await schema.dropTable("books").execute();
      await schema.dropTable("authors").execute();
      await schema.dropType("book_status").execute();
    },
  },
  "2_details": {
    async up({ schema }) {
      await schema.alterTable("books").alterColumn("details", (c) => c.setDataType("jsonb")).execute();
      await schema.createIndex("books_details").on("books").using("gin").column("details").execute();
    },
    down: ({ schema }) => schema.dropIndex("books_details").execute(),
  },
};
const pool = new pg.Pool(poolOptions).on("error", (error) => console.error(error.message));
pool.on("connect", (client) => client.on("error", () => {})); // The pool listens only to idle clients.
const db = new Kysely({ dialect: new PostgresDialect({ pool }) });
const migrator = new Migrator({ db, provider: { getMigrations: async () => migrations } });
await sql`SELECT 1`.execute(db);
ok("connect");

equal((await migrator.migrateToLatest()).error, undefined);
ok("migrate");

const tables = await db.introspection.getTables();
equal(tables.map((table) => table.name), ["authors", "books"]);
equal(tables[1].columns.map((c) => [c.dataType, c.isAutoIncrementing]),
  [["int4", true], ["int4", false], ["book_status", false], ["_text", false], ["jsonb", false]]);
ok("introspect");

const { id } = await db.insertInto("authors").values({ name: "Ann" }).returning("id").executeTakeFirstOrThrow();
await db.insertInto("books").values([{ author_id: id, tags: ["a"], details: { n: 1 } }, { author_id: id }]).execute();
await db.updateTable("books").set({ status: "published" }).where("details", "@>", { n: 1 }).execute();
await db.deleteFrom("books").where("status", "=", "draft").execute();
const shelves = await db.selectFrom("authors").select((eb) => ["name",
  jsonArrayFrom(eb.selectFrom("books").select(["status", "tags"]).whereRef("author_id", "=", "authors.id")).as("books"),
]).execute();
equal(shelves, [{ name: "Ann", books: [{ status: "published", tags: ["a"] }] }]);
ok("crud");

await rejects(db.transaction().setIsolationLevel("serializable").execute(async (trx) => {
  await trx.deleteFrom("books").execute();
  await trx.insertInto("authors").values({ name: "Ann" }).execute();
}), { code: "23505" });
ok("transactions");

equal((await survive(() => db.selectFrom("books").selectAll().execute())).length, 1);
equal((await db.deleteFrom("authors").executeTakeFirst()).numDeletedRows, 1n);
ok("reconnect");

equal((await migrator.migrateTo(NO_MIGRATIONS)).error, undefined);
equal(await db.introspection.getTables(), []);
await db.destroy();
ok("revert");
