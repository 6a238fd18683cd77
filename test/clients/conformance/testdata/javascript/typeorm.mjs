import { ArrayContains, DataSource, EntitySchema, IsNull } from "typeorm";
import { equal, ok, poolOptions, rejects, survive } from "./steps.mjs";

// entities returns the first or the second version of the model.
const entities = (second) => [
  new EntitySchema({
    name: "author",
    columns: {
      id: { type: "uuid", primary: true, generated: "uuid" },
      name: { type: "varchar", length: 100, unique: true },
    },
    relations: { books: { type: "one-to-many", target: "book", inverseSide: "author", cascade: true } },
  }),
  new EntitySchema({
    name: "book",
    columns: {
      id: { type: "int", primary: true, generated: true },
      title: { type: "text", comment: "As printed" },
      status: { type: "enum", enum: ["draft", "published", ...(second ? ["retired"] : [])], nullable: true },
      tags: { type: "text", array: true, default: [] },
      price: { type: "numeric", precision: second ? 10 : 8, scale: 2, nullable: true },
      created: { type: "timestamptz", createDate: true },
      ...(second && { details: { type: "jsonb", default: {} } }),
    },
    relations: { author: { type: "many-to-one", target: "author", onDelete: "CASCADE" } },
    indices: [{ columns: ["title"], where: "price IS NOT NULL" }],
    checks: [{ expression: "price >= 0" }],
  }),
];
const open = (second, migrations) =>
  new DataSource({ type: "postgres", extra: poolOptions, entities: entities(second), migrations }).initialize();
const difference = (source) => source.driver.createSchemaBuilder().log();

// generate does the work of the command migration:generate.
async function generate(second, name) {
  const source = await open(second);
  const { upQueries, downQueries } = await difference(source);
  await source.destroy();
  const run = async (runner, queries) => {
    for (const { query, parameters } of queries) await runner.query(query, parameters);
  };
  return class {
    name = name;
    up = (runner) => run(runner, upQueries);
    down = (runner) => run(runner, downQueries.toReversed());
  };
}

const migrations = [await generate(false, "Library1700000000000")];
ok("connect");

let db = await open(false, migrations);
await db.runMigrations();
await db.destroy();
migrations.push(await generate(true, "Details1700000000001"));
db = await open(true, migrations);
equal((await db.runMigrations()).length, 1);
ok("migrate");

equal((await difference(db)).upQueries, []);
ok("introspect");

const authors = db.getRepository("author"), books = db.getRepository("book");
await authors.save({ name: "Ann", books: [{ title: "Stones", tags: ["a"], details: { n: 1 } }, { title: "Paths" }] });
equal((await books.update({ tags: ArrayContains(["a"]) }, { price: 12.5 })).affected, 1);
await books.delete({ price: IsNull() });
const [[ann], count] = await authors.findAndCount({ relations: { books: true }, take: 5 });
equal([count, ann.books.map((book) => [book.price, book.details])], [1, [["12.50", { n: 1 }]]]);
ok("crud");

await db.transaction(async (manager) => {
  await manager.findOne("author", { where: { name: "Ann" }, lock: { mode: "pessimistic_write" } });
  await rejects(manager.transaction((inner) => inner.insert("author", { name: "Ann" })), { code: "23505" });
  await manager.upsert("author", { name: "Cy" }, ["name"]);
});
ok("transactions");

equal(await survive(() => authors.count()), 2);
await authors.delete({ name: "Cy" });
ok("reconnect");

await db.undoLastMigration();
await db.undoLastMigration();
equal(await db.query("SELECT tablename FROM pg_tables WHERE schemaname = 'public'"), [{ tablename: "migrations" }]);
await db.destroy();
ok("revert");
