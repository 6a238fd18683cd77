class CreateLibrary < ActiveRecord::Migration[6.1]
  def change
    enable_extension "pgcrypto"
    create_table :authors do |t|
      t.string :name, limit: 100, null: false, index: { unique: true }
      t.timestamps
    end
    create_table :books, id: :uuid, comment: "The catalog" do |t|
      t.references :author, null: false, foreign_key: { on_delete: :cascade }
      t.string :name
      t.text :tags, array: true, default: []
      t.jsonb :details, default: {}, index: { using: :gin }
      t.integer :price
      t.daterange :sale
      t.integer :lock_version, default: 0
    end
  end
end
