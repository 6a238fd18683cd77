require "sequel"
require_relative "steps"

Sequel.extension :migration, :pg_json_ops
DB = Sequel.postgres(ENV["PGDATABASE"], extensions: %i[pg_array pg_json pg_enum])
ok "connect"

Sequel::Migrator.run(DB, "sequel_migrations")
ok "migrate"

columns = DB.schema(:books).to_h
equal [columns[:id][:auto_increment], columns[:status][:enum_values], columns[:price][:db_type]],
      [true, %w[draft published], "numeric(8,2)"]
equal DB.foreign_key_list(:books).map { _1.values_at(:columns, :table, :on_delete) },
      [[[:author_id], :authors, :cascade]]
equal DB.indexes(:authors).values.map { _1[:unique] }, [true]
equal DB.check_constraints(:books),
      { books_price: { definition: "CHECK ((price >= (0)::numeric))", columns: [:price] } }
ok "introspect"

class Book < Sequel::Model; end

class Author < Sequel::Model
  one_to_many :books
end

ann = Author.create(name: "Ann")
ann.add_book(tags: ["a"], details: { "lang" => "en" })
ann.add_book({})
equal Book.where(Sequel.pg_jsonb_op(:details).get_text("lang") => "en").update(price: 12.5), 1
equal Book.where(price: nil).delete, 1
equal Author.eager_graph(:books).all[0].books.map { [_1.tags, _1.price] }, [[["a"], 12.5]]
ok "crud"

DB.transaction(retry_on: Sequel::SerializationFailure) do
  ann.lock!
  raises(Sequel::UniqueConstraintViolation) { DB.transaction(savepoint: true) { Author.create(name: "Ann") } }
  DB[:authors].insert_conflict.insert(name: "Cy")
end
ok "transactions"

equal survive(Sequel::DatabaseDisconnectError, Sequel::DatabaseConnectionError) { Author.count }, 2
ann.destroy
ok "reconnect"

Sequel::Migrator.run(DB, "sequel_migrations", target: 0)
equal DB.tables, [:schema_info]
ok "revert"
