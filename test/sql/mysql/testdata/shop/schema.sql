-- The migrations and seed data of a shop with a blog. TestApplication runs this file on MariaDB
-- only.
CREATE TABLE countries (code CHAR(2) NOT NULL PRIMARY KEY, name VARCHAR(80) NOT NULL, in_eu TINYINT(1) NOT NULL DEFAULT 0) ENGINE=InnoDB
CREATE TABLE users (id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY, email VARCHAR(191) NOT NULL, displayName VARCHAR(100) NOT NULL DEFAULT '', password_hash BINARY(16) NOT NULL, status ENUM('pending','active','banned') NOT NULL DEFAULT 'pending', flags SET('newsletter','beta','staff') NOT NULL DEFAULT '', born YEAR, created_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP, updated_at TIMESTAMP NULL DEFAULT NULL ON UPDATE CURRENT_TIMESTAMP, UNIQUE KEY users_email_unique (email), KEY (status, created_at)) COMMENT='Who may log in'
CREATE TABLE roles (id SMALLINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, name VARCHAR(40) NOT NULL UNIQUE, rights BIT(8) NOT NULL DEFAULT b'1')
CREATE TABLE role_user (role_id SMALLINT UNSIGNED NOT NULL, user_id BIGINT UNSIGNED NOT NULL, PRIMARY KEY (role_id, user_id), FOREIGN KEY (role_id) REFERENCES roles (id) ON DELETE CASCADE, FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE)
CREATE TABLE sessions (id VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin PRIMARY KEY, user_id BIGINT UNSIGNED, ip VARBINARY(16), payload MEDIUMBLOB, last_activity INT UNSIGNED NOT NULL, KEY (user_id), KEY (last_activity))
CREATE TABLE addresses (id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, user_id BIGINT UNSIGNED NOT NULL, street VARCHAR(200) NOT NULL, city VARCHAR(100) NOT NULL, country CHAR(2) NOT NULL, latitude DOUBLE, longitude FLOAT, FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE, FOREIGN KEY (country) REFERENCES countries (code) ON UPDATE CASCADE)
CREATE TABLE categories (id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, parent_id INT UNSIGNED, name VARCHAR(100) NOT NULL, `order` SMALLINT NOT NULL DEFAULT 0, FOREIGN KEY (parent_id) REFERENCES categories (id) ON DELETE SET NULL)
CREATE TABLE brands (id MEDIUMINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, name VARCHAR(100) NOT NULL UNIQUE, logo BLOB)
CREATE TABLE products (id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, sku VARCHAR(32) NOT NULL UNIQUE, brand_id MEDIUMINT UNSIGNED, name VARCHAR(200) NOT NULL, description TEXT, price DECIMAL(10,2) UNSIGNED NOT NULL, tax_percent DECIMAL(4,2) NOT NULL DEFAULT 19.00, gross DECIMAL(12,2) AS (ROUND(price * (1 + tax_percent / 100), 2)) STORED, attributes JSON, active BOOLEAN NOT NULL DEFAULT TRUE, KEY name (name(20)), CONSTRAINT price_sane CHECK (price < 100000), FOREIGN KEY (brand_id) REFERENCES brands (id))
CREATE TABLE category_product (category_id INT UNSIGNED, product_id INT UNSIGNED, PRIMARY KEY (category_id, product_id), FOREIGN KEY (category_id) REFERENCES categories (id) ON DELETE CASCADE, FOREIGN KEY (product_id) REFERENCES products (id) ON DELETE CASCADE)
CREATE TABLE warehouses (id TINYINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, name VARCHAR(50) NOT NULL, opens TIME NOT NULL DEFAULT '08:00:00')
CREATE TABLE stock (warehouse_id TINYINT UNSIGNED NOT NULL, product_id INT UNSIGNED NOT NULL, quantity INT UNSIGNED NOT NULL DEFAULT 0, PRIMARY KEY (warehouse_id, product_id), FOREIGN KEY (warehouse_id) REFERENCES warehouses (id), FOREIGN KEY (product_id) REFERENCES products (id) ON DELETE CASCADE)
CREATE TABLE coupons (code VARCHAR(20) PRIMARY KEY, percent TINYINT UNSIGNED NOT NULL, valid_until DATE, uses_left INT)
CREATE TABLE cart_items (user_id BIGINT UNSIGNED NOT NULL, product_id INT UNSIGNED NOT NULL, quantity SMALLINT UNSIGNED NOT NULL DEFAULT 1, UNIQUE KEY line (user_id, product_id))
CREATE TABLE orders (id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, user_id BIGINT UNSIGNED NOT NULL, coupon VARCHAR(20), state ENUM('new','paid','shipped','cancelled') NOT NULL, total DECIMAL(12,2) NOT NULL DEFAULT 0, placed_at DATETIME NOT NULL, KEY (placed_at), FOREIGN KEY (user_id) REFERENCES users (id), FOREIGN KEY (coupon) REFERENCES coupons (code)) AUTO_INCREMENT=1000
CREATE TABLE order_items (order_id BIGINT UNSIGNED NOT NULL, product_id INT UNSIGNED NOT NULL, quantity SMALLINT UNSIGNED NOT NULL, price DECIMAL(10,2) NOT NULL, PRIMARY KEY (order_id, product_id), FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE, FOREIGN KEY (product_id) REFERENCES products (id))
CREATE TABLE payments (id BIGINT AUTO_INCREMENT PRIMARY KEY, order_id BIGINT UNSIGNED NOT NULL, method ENUM('card','transfer') NOT NULL, amount DECIMAL(12,2) NOT NULL, paid_at DATETIME(3) NOT NULL, FOREIGN KEY (order_id) REFERENCES orders (id))
CREATE TABLE reviews (id INT AUTO_INCREMENT PRIMARY KEY, product_id INT UNSIGNED NOT NULL, user_id BIGINT UNSIGNED NOT NULL, stars TINYINT NOT NULL CHECK (stars BETWEEN 1 AND 5), body TINYTEXT, UNIQUE KEY once (product_id, user_id), FOREIGN KEY (product_id) REFERENCES products (id) ON DELETE CASCADE)
CREATE TABLE posts (ID BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, author BIGINT UNSIGNED NOT NULL, slug VARCHAR(200) NOT NULL, title TEXT NOT NULL, content LONGTEXT NOT NULL, status VARCHAR(20) NOT NULL DEFAULT 'draft', published DATETIME, views INT NOT NULL DEFAULT 0, UNIQUE KEY slug (slug), KEY status_date (status, published, ID), FOREIGN KEY (author) REFERENCES users (id)) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_unicode_520_ci
CREATE TABLE post_meta (id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, post_id BIGINT UNSIGNED NOT NULL DEFAULT 0, meta_key VARCHAR(255), meta_value LONGTEXT, KEY post_id (post_id), KEY meta_key (meta_key(191)))
CREATE TABLE comments (id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, post_id BIGINT UNSIGNED NOT NULL, parent_id BIGINT UNSIGNED, author VARCHAR(100) NOT NULL, body TEXT NOT NULL, approved CHAR(1) NOT NULL DEFAULT '0', KEY post_id (post_id), FOREIGN KEY (post_id) REFERENCES posts (ID) ON DELETE CASCADE)
CREATE TABLE tags (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(50) NOT NULL UNIQUE)
CREATE TABLE post_tag (post_id BIGINT UNSIGNED NOT NULL, tag_id INT NOT NULL, PRIMARY KEY (post_id, tag_id), FOREIGN KEY (post_id) REFERENCES posts (ID) ON DELETE CASCADE, FOREIGN KEY (tag_id) REFERENCES tags (id))
CREATE TABLE options (`key` VARCHAR(191) PRIMARY KEY, `value` LONGTEXT NOT NULL, autoload ENUM('yes','no') NOT NULL DEFAULT 'yes') ROW_FORMAT=DYNAMIC
CREATE TABLE jobs (id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, queue VARCHAR(50) NOT NULL, attempts TINYINT UNSIGNED NOT NULL DEFAULT 0, reserved_at INT UNSIGNED, KEY (queue))
CREATE VIEW product_ratings AS SELECT p.id, p.name, COUNT(r.id) AS reviews, IFNULL(AVG(r.stars), 0) AS stars FROM products p LEFT JOIN reviews r ON r.product_id = p.id GROUP BY p.id, p.name
CREATE VIEW best_products AS SELECT name, stars FROM product_ratings WHERE reviews > 1 AND stars >= 3
CREATE VIEW monthly_sales AS SELECT DATE_FORMAT(placed_at, '%Y-%m') AS month, COUNT(*) AS orders, SUM(total) AS revenue FROM orders WHERE state <> 'cancelled' GROUP BY DATE_FORMAT(placed_at, '%Y-%m')
INSERT INTO countries VALUES ('DE', 'Germany', 1), ('CI', 'Côte d''Ivoire', 0), ('NO', 'Norway', 0)
INSERT INTO users (email, displayName, password_hash, status, flags, born, created_at) SELECT CONCAT('User', seq, '@example.com'), ELT(1 + seq % 4, 'Ann "A" O''Neil', 'Björn', 'C:\\temp', '李 🙂'), UNHEX(MD5(seq)), 1 + seq % 3, seq % 8, 1960 + seq % 40, '2024-01-01' + INTERVAL seq * 7 HOUR FROM seq_1_to_200
INSERT INTO roles (name, rights) VALUES ('admin', 255), ('editor', 39), ('customer', DEFAULT)
INSERT INTO role_user SELECT 1 + seq % 3, seq FROM seq_1_to_60
INSERT INTO sessions SELECT SHA1(seq), NULLIF(seq % 5, 0), INET6_ATON(CONCAT('10.0.0.', seq)), UNHEX(SHA2(seq, 512)), 1700000000 + seq * 600 FROM seq_1_to_50
INSERT INTO addresses (user_id, street, city, country, latitude, longitude) SELECT seq, CONCAT('Main St. ', seq, '\nBack door'), ELT(1 + seq % 3, 'Köln', 'Abidjan', 'Oslo'), ELT(1 + seq % 3, 'DE', 'CI', 'NO'), seq / 7e0, seq / 4 FROM seq_1_to_150
INSERT INTO categories VALUES (1, NULL, 'All', 0), (2, 1, 'Tools', 2), (3, 1, 'Garden', 1), (4, 2, 'Saws', 0), (5, 2, 'Drills', 1)
INSERT INTO brands (name, logo) VALUES ('Acme', 0x89504e470d0a1a0a00275c), ('Öko', NULL), ('Zenith', '')
INSERT INTO products (sku, brand_id, name, description, price, attributes, active) SELECT CONCAT('SKU-', LPAD(seq, 4, '0')), NULLIF(seq % 4, 0), CONCAT(ELT(1 + seq % 3, 'Saw', 'Drill', 'hose'), ' No. ', seq), REPEAT('Good; really -- it is. ', seq % 5), seq * 3.17, JSON_OBJECT('color', ELT(1 + seq % 2, 'red', 'blue'), 'kg', seq % 9), seq % 10 <> 0 FROM seq_1_to_120
INSERT INTO category_product SELECT 3 + seq % 3, seq FROM seq_1_to_120
INSERT INTO warehouses (name, opens) VALUES ('North', DEFAULT), ('South', '06:30:00')
INSERT INTO stock SELECT w.seq, p.seq, (w.seq * p.seq) % 13 FROM seq_1_to_2 w, seq_1_to_120 p
INSERT INTO coupons VALUES ('SPRING', 10, '2024-06-30', 5), ('vip', 25, NULL, NULL)
INSERT INTO orders (user_id, coupon, state, placed_at) SELECT 1 + seq % 90, ELT(seq % 9, 'spring', 'VIP'), 1 + seq % 4, '2024-01-03 09:00:00' + INTERVAL seq * 11 HOUR FROM seq_1_to_400
INSERT INTO order_items SELECT o.id, p.id, 1 + (o.id + p.id) % 3, p.price FROM orders o JOIN products p ON (o.id * 7 + p.id) % 47 = 0
UPDATE orders o SET total = IFNULL((SELECT SUM(quantity * price) FROM order_items WHERE order_id = o.id), 0)
INSERT INTO payments (order_id, method, amount, paid_at) SELECT id, 1 + id % 2, total, placed_at + INTERVAL 90.125 SECOND FROM orders WHERE state IN ('paid', 'shipped') ORDER BY id
INSERT INTO reviews (product_id, user_id, stars, body) SELECT 1 + seq % 40, seq, 1 + (seq * seq) % 5, IF(seq % 3, 'Fine', NULL) FROM seq_1_to_130
INSERT INTO posts (author, slug, title, content, status, published) SELECT 1 + seq % 5, CONCAT('post-', seq), CONCAT('Über tools, part ', seq), CONCAT('<p>It''s "', seq, '"\r\n100% /* true */</p>'), IF(seq % 6, 'publish', 'draft'), IF(seq % 6, '2023-11-01' + INTERVAL seq * 5 DAY, NULL) FROM seq_1_to_48
INSERT INTO post_meta (post_id, meta_key, meta_value) SELECT 1 + seq % 50, ELT(1 + seq % 2, '_rank', '_thumb'), seq * 37 % 101 FROM seq_1_to_100
INSERT INTO comments (post_id, parent_id, author, body, approved) SELECT 1 + seq % 20, IF(seq > 20, seq - 20, NULL), CONCAT('guest', seq % 7), 'Nice', seq % 4 > 0 FROM seq_1_to_90
INSERT INTO tags (name) VALUES ('DIY'), ('news'), ('Café')
INSERT INTO post_tag SELECT p.ID, t.id FROM posts p JOIN tags t ON p.ID % (t.id + 1) = 0
INSERT INTO options VALUES ('siteurl', 'https://example.com', 'yes'), ('widgets', 'a:1:{s:4:"text";s:3:"a\\b";}', 'no')
INSERT INTO jobs (queue) SELECT IF(seq % 2, 'mail', 'thumbnails') FROM seq_1_to_10
