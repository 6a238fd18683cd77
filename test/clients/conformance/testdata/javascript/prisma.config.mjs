// With a driver adapter, the commands use the WebAssembly engine in the npm package and download nothing.
import { PrismaPg } from "@prisma/adapter-pg";
import pg from "pg";

// That engine selects catalog columns of types that the adapter refuses, on PostgreSQL too. They are read as text.
const readAs = { 18: 25, 19: 25, 1002: 1009, 1003: 1009 };

class Client extends pg.Client {
  constructor(options) {
    super(options);
    this.connection.on("rowDescription", ({ fields }) => {
      for (const field of fields) field.dataTypeID = readAs[field.dataTypeID] ?? field.dataTypeID;
    });
  }
}

export default {
  experimental: { adapter: true },
  engine: "js",
  schema: "schema.prisma",
  adapter: async () => new PrismaPg({ connectionString: process.env.DATABASE_URL, Client }),
};
