-- The application's statements, grouped by the page that issues them.
SHOW FULL TABLES
SELECT id, displayName, status, flags FROM users WHERE email = 'user7@EXAMPLE.com' AND password_hash = UNHEX(MD5(7)) LIMIT 1
SELECT r.name, r.rights & 4 > 0 AS may_edit FROM roles r INNER JOIN role_user ru ON ru.role_id = r.id WHERE ru.user_id = '7'
SELECT COUNT(*) AS aggregate FROM `users` WHERE `status` = 'active' AND FIND_IN_SET('newsletter', flags)
INSERT INTO users (email, password_hash, created_at) VALUES ('new@example.com', UNHEX(MD5('x')), '2025-01-01 10:00:00')
INSERT INTO addresses SET user_id = LAST_INSERT_ID(), street = 'Pier 1', city = 'Bergen', country = 'NO'
SELECT u.email, a.city, c.name FROM addresses a JOIN users u ON u.id = a.user_id JOIN countries c ON c.code = a.country WHERE a.id = LAST_INSERT_ID()
INSERT INTO users (id, email, password_hash) VALUES (900, 'NEW@example.com', '')
REPLACE INTO sessions (id, user_id, ip, payload, last_activity) VALUES (SHA1(1), 7, INET6_ATON('::1'), 'x', UNIX_TIMESTAMP('2025-01-01 10:00:00'))
DELETE FROM sessions WHERE last_activity <= 1700006000 ORDER BY last_activity LIMIT 5
SELECT INET6_NTOA(ip), LENGTH(payload), FROM_UNIXTIME(last_activity) FROM sessions WHERE user_id = 7
WITH RECURSIVE tree AS (SELECT id, CAST(name AS CHAR(255)) AS path FROM categories WHERE parent_id IS NULL UNION ALL SELECT c.id, CONCAT(t.path, ' > ', c.name) FROM categories c JOIN tree t ON c.parent_id = t.id) SELECT path, (SELECT COUNT(*) FROM category_product WHERE category_id = tree.id) AS products FROM tree ORDER BY path
SELECT p.sku, p.name, b.name AS brand, p.gross FROM products p LEFT JOIN brands b ON b.id = p.brand_id WHERE p.active AND p.name LIKE '«saw ¦ HOSE ¦ %no. 1»%' ORDER BY b.name, p.price DESC LIMIT «0 ¦ 10», 10
SELECT sku FROM products WHERE JSON_UNQUOTE(JSON_EXTRACT(attributes, '$.color')) = 'red' AND JSON_EXTRACT(attributes, '$.kg') > 6
SELECT * FROM «product_ratings ¦ best_products ¦ monthly_sales»
SELECT product_id, SUM(quantity) AS n, GROUP_CONCAT(CONCAT(w.name, '=', quantity) ORDER BY w.name SEPARATOR ', ') AS places FROM stock JOIN warehouses w ON w.id = warehouse_id GROUP BY product_id HAVING n < 5
INSERT INTO cart_items (user_id, product_id, quantity) VALUES (7, «3 ¦ 5 ¦ 3», 2) ON DUPLICATE KEY UPDATE quantity = quantity + VALUES(quantity)
START TRANSACTION
SELECT percent FROM coupons WHERE code = 'Spring' AND (uses_left IS NULL OR uses_left > 0) FOR UPDATE
INSERT INTO orders (user_id, coupon, placed_at) VALUES (7, 'SPRING', '2025-01-01 10:05:00')
SET @order = LAST_INSERT_ID()
INSERT INTO order_items SELECT @order, c.product_id, c.quantity, p.price FROM cart_items c JOIN products p ON p.id = c.product_id WHERE c.user_id = 7
UPDATE stock s JOIN cart_items c ON c.product_id = s.product_id AND c.user_id = 7 SET s.quantity = s.quantity - c.quantity WHERE s.warehouse_id = 2 AND s.quantity >= c.quantity
UPDATE orders o JOIN (SELECT order_id, SUM(quantity * price) AS due FROM order_items GROUP BY order_id) i ON i.order_id = o.id JOIN coupons k ON k.code = o.coupon SET o.total = ROUND(i.due * (100 - k.percent) / 100, 2), k.uses_left = k.uses_left - 1 WHERE o.id = @order
DELETE FROM cart_items WHERE user_id = 7
COMMIT
SELECT state, total, placed_at FROM orders WHERE id = @order
SELECT state, COUNT(*), SUM(total), AVG(total) FROM orders GROUP BY state ORDER BY state
SELECT method, YEAR(paid_at) AS y, SUM(amount) FROM payments GROUP BY method, y
SELECT user_id, SUM(total) AS spent, RANK() OVER (ORDER BY SUM(total) DESC) AS place FROM orders WHERE placed_at BETWEEN '2024-02-01' AND '2024-02-01' + INTERVAL 1 MONTH GROUP BY user_id ORDER BY place, user_id LIMIT 5
SELECT AVG(TIMESTAMPDIFF(SECOND, o.placed_at, p.paid_at)), MAX(DATEDIFF('2025-01-01', o.placed_at)) FROM orders o JOIN payments p ON p.order_id = o.id
INSERT IGNORE INTO reviews (id, product_id, user_id, stars) VALUES (500, 2, 1, 5), (501, 2, 199, 4)
INSERT INTO reviews (id, product_id, user_id, stars) VALUES (502, 3, 199, 6)
UPDATE products SET price = price * 1.05, attributes = JSON_SET(attributes, '$.sale', TRUE) WHERE brand_id = (SELECT id FROM brands WHERE name = 'oko') AND id < 3
SELECT price, gross, JSON_EXTRACT(attributes, '$.sale') FROM products WHERE id = 2
DELETE FROM products WHERE id = 2
SELECT posts.ID, title, published FROM posts WHERE 1=1 AND status = 'publish' AND ((title LIKE '%uber%') OR (content LIKE '%100\%%')) ORDER BY published DESC LIMIT 0, 5
SELECT p.ID, m.meta_value FROM posts p INNER JOIN post_meta m ON (p.ID = m.post_id) WHERE m.meta_key = '_rank' AND CAST(m.meta_value AS SIGNED) > 80 ORDER BY m.meta_value + 0 DESC, p.ID
SELECT YEAR(published) AS `year`, MONTH(published) AS `month`, COUNT(ID) AS posts FROM posts WHERE status = 'publish' GROUP BY YEAR(published), MONTH(published) ORDER BY `year` DESC, `month` DESC
SELECT p.slug, GROUP_CONCAT(t.name ORDER BY t.name), (SELECT COUNT(*) FROM comments c WHERE c.post_id = p.ID AND c.approved = 1) AS n FROM posts p JOIN post_tag pt ON pt.post_id = p.ID JOIN tags t ON t.id = pt.tag_id WHERE p.ID < 13 GROUP BY p.ID, p.slug
UPDATE posts SET views = views + 1 WHERE slug = 'POST-3'
INSERT INTO tags (id, name) VALUES (9, 'cafe') ON DUPLICATE KEY UPDATE id = LAST_INSERT_ID(id), name = 'Cafés'
INSERT INTO post_tag VALUES (1, LAST_INSERT_ID())
DELETE FROM posts WHERE status = 'draft'
DELETE m FROM post_meta m LEFT JOIN posts p ON p.ID = m.post_id WHERE p.ID IS NULL
INSERT INTO `options` (`key`, `value`) VALUES ('siteurl', 'https://example.org') ON DUPLICATE KEY UPDATE `value` = VALUES(`value`)
BEGIN
SELECT id FROM jobs WHERE queue = 'mail' AND reserved_at IS NULL ORDER BY id ASC LIMIT 1 FOR UPDATE SKIP LOCKED
UPDATE jobs SET reserved_at = 1735725600, attempts = attempts + 1 WHERE id = 1
COMMIT
ALTER TABLE orders ADD COLUMN note VARCHAR(255) NOT NULL DEFAULT '' AFTER state, MODIFY state ENUM('new','paid','shipped','cancelled','returned') NOT NULL, ADD INDEX by_state (state)
UPDATE orders SET state = 'returned', note = 'too loud' WHERE state = 'shipped' ORDER BY placed_at DESC LIMIT 2
