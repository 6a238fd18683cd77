import { relations, sql } from "drizzle-orm";
import * as pg from "drizzle-orm/pg-core";

// The second version of the schema changes a type, and adds a column and a label.
const second = process.env.SCHEMA_VERSION !== "1";

export const status = pg.pgEnum("book_status", ["draft", "published", ...(second ? ["retired"] : [])]);
export const authors = pg.pgTable("authors", {
  id: pg.integer().primaryKey().generatedAlwaysAsIdentity(),
  name: pg.varchar({ length: 100 }).notNull().unique(),
});
export const books = pg.pgTable("books", {
  id: pg.uuid().primaryKey().defaultRandom(),
  authorId: pg.integer("author_id").notNull().references(() => authors.id, { onDelete: "cascade" }),
  title: pg.text().notNull(),
  status: status().default("draft"),
  tags: pg.text().array(),
  price: second ? pg.numeric({ precision: 8, scale: 2 }) : pg.integer(),
  created: pg.timestamp({ withTimezone: true }).defaultNow(),
  ...(second && { details: pg.jsonb() }),
}, (table) => [
  pg.index("books_author").on(table.authorId, table.title),
  pg.index("books_tags").using("gin", table.tags),
  pg.check("books_price", sql`${table.price} >= 0`),
]);
export const authorRelations = relations(authors, ({ many }) => ({ books: many(books) }));
export const bookRelations = relations(books, ({ one }) => ({
  author: one(authors, { fields: [books.authorId], references: [authors.id] }),
}));
