INSERT INTO shop.products VALUES
    ('boots', 14900, 1000), ('compass', 2500, 1000), ('lantern', 3900, 1000), ('map', 900, 1000),
    ('rope', 4500, 1000), ('socks', 1200, 1000), ('stove', 6900, 1000), ('tent', 24900, 10);

INSERT INTO shop.users (id, email, balance)
SELECT md5('user' || n)::uuid, 'user' || n || '@example.org', 50000 FROM generate_series(1, 100) n;

INSERT INTO shop.orders
SELECT md5('order' || n)::uuid, md5('user' || n % 100 + 1)::uuid, now() - n * interval '1 hour'
FROM generate_series(1, 500) n;

INSERT INTO shop.order_items
SELECT md5('order' || n)::uuid, sku, n % 3 + 1, price
FROM generate_series(1, 500) n JOIN shop.products ON n % length(sku) = 0;
