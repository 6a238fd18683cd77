import knex from "knex";
import { equal, ok, rejects, survive, url } from "./steps.mjs";

const migrations = {
  "1_library": {
    up: ({ schema }) => schema.createTable("authors", (table) => {
      table.increments();
      table.string("name", 100).notNullable().unique();
    }).createTable("books", (table) => {
      table.uuid("id").primary().defaultTo(db.fn.uuid());
      table.integer("author_id").references("authors.id").onDelete("CASCADE").index();
      table.enu("status", ["draft", "published"], { useNative: true, enumName: "book_status" }).defaultTo("draft");
      table.string("name").comment("As printed");
      table.specificType("tags", "text[]");
      table.jsonb("details").index("books_details", "gin");
      table.integer("price").checkPositive();
      table.timestamps(true, true);
    }),
    down: ({ schema }) => schema.dropTable("books").dropTable("authors").raw("DROP TYPE book_status"),
  },
  "2_prices": {
    up: ({ schema }) => schema.alterTable("books", (table) => {
      table.decimal("price", 8, 2).notNullable().defaultTo(1).alter();
      table.renameColumn("name", "title");
    }),
    down: ({ schema }) => schema.alterTable("books", (table) => {
      table.integer("price").alter();
      table.renameColumn("title", "name");
    }),
  },
};
const migrationSource = {
  getMigrations: async () => Object.keys(migrations),
  getMigrationName: (name) => name,
  getMigration: async (name) => migrations[name],
};
const db = knex({ client: "pg", connection: { connectionString: url }, migrations: { migrationSource } });
await db.raw("SELECT 1");
ok("connect");

equal(await db.migrate.latest(), [1, Object.keys(migrations)]);
ok("migrate");

equal(await db.migrate.status(), 0);
equal(await db.schema.hasColumn("books", "title"), true);
const columns = await db("books").columnInfo();
equal(columns.status, { type: "USER-DEFINED", maxLength: null, nullable: true, defaultValue: "'draft'::book_status" });
equal(columns.price, { type: "numeric", maxLength: null, nullable: false, defaultValue: "'1'::numeric" });
ok("introspect");

const [{ id }] = await db("authors").insert({ name: "Ann" }).onConflict("name").merge().returning("id");
await db("books").insert([{ author_id: id, title: "Stones", tags: ["a"], details: { pages: 7 } }, { title: "Paths" }]);
equal(await db("books").whereJsonPath("details", "$.pages", ">", 5).increment("price", 2), 1);
equal(await db("books").whereILike("title", "pa%").delete(), 1);
equal(await db("books").join("authors", "authors.id", "author_id").select("name", "tags", "price"),
  [{ name: "Ann", tags: ["a"], price: "3.00" }]);
ok("crud");

await db.transaction(async (trx) => {
  await trx("books").forUpdate().skipLocked().first();
  await rejects(trx.transaction((inner) => inner("authors").insert({ name: "Ann" })), { code: "23505" });
  await trx("authors").insert({ name: "Cy" });
});
ok("transactions");

equal(await survive(() => db("authors").orderBy("name").pluck("name")), ["Ann", "Cy"]);
equal(await db("authors").where({ name: "Cy" }).delete(), 1);
ok("reconnect");

await db.migrate.rollback(undefined, true);
equal(await db.schema.hasTable("books"), false);
await db.destroy();
ok("revert");
