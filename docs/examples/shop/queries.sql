-- The latest orders of one user, which are adjacent in an index.
SELECT o.id, o.placed_at FROM shop.orders o JOIN shop.users u ON u.id = o.user_id
WHERE u.email = 'user7@example.org' ORDER BY o.placed_at DESC LIMIT 3;

-- A follower read. It sees the data of five seconds ago, when the tables must already have existed.
SELECT sku, sum(quantity) AS units FROM shop.order_items AS OF SYSTEM TIME follower_read_timestamp()
GROUP BY sku ORDER BY units DESC;
