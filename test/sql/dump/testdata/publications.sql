CREATE SCHEMA shop;
CREATE TABLE shop.orders (id int PRIMARY KEY, total numeric, note text);
CREATE TABLE events (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE other_events PARTITION OF events DEFAULT;
CREATE PUBLICATION large FOR TABLE shop.orders (id, total) WHERE (id > 100) WITH (publish = 'insert, update');
CREATE PUBLICATION whole FOR TABLES IN SCHEMA shop, TABLE events WITH (publish_via_partition_root);
CREATE PUBLICATION everything FOR ALL TABLES;
COMMENT ON PUBLICATION large IS 'for the warehouse';
