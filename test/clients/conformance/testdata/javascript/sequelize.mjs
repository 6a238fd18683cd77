import { DataTypes, Op, Sequelize, UniqueConstraintError } from "sequelize";
import { equal, ok, rejects, survive, url } from "./steps.mjs";

const db = new Sequelize(url, { logging: false, pool: { min: 1 } });
const Author = db.define("author", { name: { type: DataTypes.STRING(100), allowNull: false, unique: true } });
const Book = db.define("book", {
  title: { type: DataTypes.TEXT, comment: "As printed" },
  status: { type: DataTypes.ENUM("draft", "published"), defaultValue: "draft" },
  tags: DataTypes.ARRAY(DataTypes.TEXT),
  details: DataTypes.JSONB,
  price: DataTypes.DECIMAL(8, 2),
  sale: DataTypes.RANGE(DataTypes.DATE),
}, { indexes: [{ fields: ["details"], using: "gin", operator: "jsonb_path_ops" }], paranoid: true });
Author.hasMany(Book, { onDelete: "CASCADE" });
await db.authenticate();
ok("connect");

const schema = db.getQueryInterface();
await db.sync();
await schema.removeColumn("books", "tags");
await schema.changeColumn("books", "price", DataTypes.INTEGER);
await db.sync({ alter: true });
ok("migrate");

const columns = await schema.describeTable("books");
equal([columns.status.special, columns.title.comment, columns.price.type, columns.id.primaryKey],
  [["draft", "published"], "As printed", "NUMERIC", true]);
equal((await schema.showIndex("books")).map((index) => index.name), ["books_details", "books_pkey"]);
equal((await schema.getForeignKeyReferencesForTable("books")).map((key) => key.referencedTableName), ["authors"]);
ok("introspect");

await Author.create({
  name: "Ann",
  books: [{ title: "Stones", tags: ["a"], details: { lang: "en" }, sale: [new Date(0), new Date(2000)] }, {}],
}, { include: Book });
// findOrCreate defines a temporary PL/pgSQL function that catches the violation of a unique constraint.
equal((await Author.findOrCreate({ where: { name: "Bo" } }))[1], true);
await Author.upsert({ name: "Bo" });
const where = { "details.lang": "en", sale: { [Op.contains]: new Date(9) } };
equal(await Book.update({ price: 12.5 }, { where }), [1]);
equal(await Book.destroy({ where: { price: null } }), 1);
const { count, rows } = await Author.findAndCountAll({
  include: { model: Book, where: { tags: { [Op.overlap]: ["a"] } } }, limit: 5,
});
equal([count, rows[0].books[0].price], [1, "12.50"]);
ok("crud");

await db.transaction(async (transaction) => {
  await Author.findOne({ transaction, lock: true });
  await rejects(db.transaction({ transaction }, (inner) => Author.create({ name: "Ann" }, { transaction: inner })),
    UniqueConstraintError);
  await Author.create({ name: "Cy" }, { transaction });
});
ok("transactions");

equal(await survive(() => Author.count()), 3);
await Author.truncate({ cascade: true, restartIdentity: true });
ok("reconnect");

await schema.dropAllTables();
await schema.dropAllEnums();
equal(await schema.showAllTables(), []);
await db.close();
ok("revert");
