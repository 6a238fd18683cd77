Sequel.migration do
  up { set_column_type :books, :price, BigDecimal, size: [8, 2] }
  down { set_column_type :books, :price, Integer }
end
