import { mkdirSync, writeFileSync } from "node:fs";
import { PrismaPg } from "@prisma/adapter-pg";
import { equal, match, ok, poolOptions, read, rejects, survive, tool } from "./steps.mjs";

// The commands would otherwise look for a newer release.
process.env.CHECKPOINT_DISABLE = "1";
const schema = read("schema.prisma");
tool("prisma", "generate");
const { PrismaClient } = await import("./generated/index.js");
const db = new PrismaClient({ adapter: new PrismaPg(poolOptions) });
await db.$queryRaw`SELECT 1`;
ok("connect");

writeFileSync("schema.prisma", schema.replace("Decimal? @db.Decimal(8, 2)", "Int?").replace("PUBLISHED", ""));
// "migrate dev" does not work with the driver adapter, which drops its shadow database while it is still connected.
const migration = "prisma/migrations/1_library";
mkdirSync(migration, { recursive: true });
tool("prisma", "migrate", "diff", "--from-empty", "--to-schema-datamodel=schema.prisma", "--script",
  `--output=${migration}/migration.sql`);
tool("prisma", "migrate", "deploy");
writeFileSync("schema.prisma", schema);
tool("prisma", "db", "push", "--skip-generate");
ok("migrate");

match(tool("prisma", "migrate", "status"), /up to date/);
const lines = (text) => text.slice(text.indexOf("model")).replace(/ +/g, " ").split("\n").filter(Boolean).sort();
equal(lines(tool("prisma", "db", "pull", "--print")), lines(schema));
ok("introspect");

await db.author.create({
  data: { name: "Ann", books: { create: [{ title: "Stones", tags: ["a"], details: { lang: "en" } }, { title: "x" }] } },
});
await db.book.updateMany({ where: { details: { path: ["lang"], equals: "en" } }, data: { price: 12.5 } });
equal(await db.book.deleteMany({ where: { tags: { isEmpty: true } } }), { count: 1 });
const ann = await db.author.findUnique({ where: { name: "Ann" }, include: { books: true, _count: true } });
equal([ann._count.books, String(ann.books[0].price), ann.books[0].status], [1, "12.5", "DRAFT"]);
ok("crud");

await rejects(db.$transaction([db.book.deleteMany(), db.author.create({ data: { name: "Ann" } })]), { code: "P2002" });
await db.$transaction((tx) => tx.author.upsert({ where: { name: "Cy" }, create: { name: "Cy" }, update: {} }));
ok("transactions");

equal([await survive(() => db.author.count()), await db.book.count()], [2, 1]);
await db.author.deleteMany();
ok("reconnect");

writeFileSync("schema.prisma", schema.slice(0, schema.indexOf("model")));
tool("prisma", "db", "push", "--skip-generate");
equal(await db.$queryRaw`SELECT 1 FROM pg_tables WHERE schemaname = 'public' AND tablename !~ 'prisma'`, []);
await db.$disconnect();
ok("revert");
