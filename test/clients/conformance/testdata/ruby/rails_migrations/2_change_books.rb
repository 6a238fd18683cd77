class ChangeBooks < ActiveRecord::Migration[6.1]
  disable_ddl_transaction!

  def change
    rename_column :books, :name, :title
    reversible do |direction|
      direction.up { change_column :books, :price, :decimal, precision: 8, scale: 2 }
      direction.down { change_column :books, :price, :integer }
    end
    add_check_constraint :books, "price >= 0", name: "books_price"
    add_index :books, :title, name: "books_title", where: "price > 0", order: :desc, algorithm: :concurrently
  end
end
