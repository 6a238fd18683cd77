Sequel.migration do
  change do
    create_enum :book_status, %w[draft published]
    create_table :authors do
      primary_key :id
      String :name, size: 100, null: false, unique: true
    end
    create_table :books do
      primary_key :id, type: :Bignum
      foreign_key :author_id, :authors, on_delete: :cascade, index: true
      book_status :status, default: "draft"
      column :tags, "text[]"
      jsonb :details
      Integer :price
      constraint(:books_price) { price >= 0 }
    end
  end
end
