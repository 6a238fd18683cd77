require "active_record"
require_relative "steps"

# Active Record cannot parse a URL with several hosts, so libpq reads them from PGHOST.
ENV.delete("DATABASE_URL")

class Author < ActiveRecord::Base
  has_many :books
end

class Book < ActiveRecord::Base
  belongs_to :author
end

def migrations = ActiveRecord::MigrationContext.new("rails_migrations", ActiveRecord::SchemaMigration)

def dump = ActiveRecord::SchemaDumper.dump(Book.connection, StringIO.new).string

ActiveRecord::Base.establish_connection(adapter: "postgresql", database: ENV["PGDATABASE"])
equal Book.connection.active?, true
ok "connect"

migrations.migrate
ok "migrate"

schema = dump
['t.decimal "price", precision: 8, scale: 2', 't.text "tags", default: [], array: true', "using: :gin",
 't.index ["title"], name: "books_title", order: :desc, where: "(price > (0)::numeric)"', 'comment: "The catalog"',
 'add_foreign_key "books", "authors", on_delete: :cascade', 't.check_constraint "price >= (0)::numeric"'].each do |part|
  raise "#{part} is missing from #{schema}" unless schema.include?(part)
end
File.write("schema.rb", schema)
load "./schema.rb"
equal dump, schema
ok "introspect"

sale = Date.new(2020, 1, 1)...Date.new(2020, 2, 1)
ann = Author.create!(name: "Ann", books: [Book.new(title: "Stones", tags: ["a"], details: { n: 1 }, sale:), Book.new])
Book.find_by!("details @> ?", { n: 1 }.to_json).update!(price: 12.5)
equal Book.where(price: nil).delete_all, 1
equal Author.eager_load(:books).first.books.map { [_1.tags, _1.price, _1.sale] }, [[["a"], 12.5, sale]]
ok "crud"

ann.with_lock do
  raises(ActiveRecord::RecordNotUnique) { Author.transaction(requires_new: true) { Author.create!(name: "Ann") } }
  Author.create_or_find_by!(name: "Cy")
end
stale = Book.first
Book.first.update!(price: 3)
raises(ActiveRecord::StaleObjectError) { stale.update!(price: 4) }
ok "transactions"

names = survive(ActiveRecord::StatementInvalid, ActiveRecord::ConnectionNotEstablished) do
  Author.order(:name).pluck(:name)
ensure
  ActiveRecord::Base.clear_active_connections! # Rails does this at the end of each request.
end
equal names, %w[Ann Cy]
ann.destroy!
ok "reconnect"

migrations.migrate(0)
equal Book.connection.tables.sort, %w[ar_internal_metadata schema_migrations]
ok "revert"
