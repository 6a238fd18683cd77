-- The results must not depend on the time or on OIDs, and the script must leave the data as it was.
\connect shop
SET client_encoding = 'UTF8';
SET timezone = 'UTC';
SHOW work_mem;
SELECT rolconnlimit, rolconfig, a.rolpassword
FROM pg_roles JOIN (SELECT oid, rolpassword FROM pg_authid) a USING (oid) WHERE rolname = 'clerk';
SELECT relname, relkind, reloptions, obj_description(oid, 'pg_class') FROM pg_class
WHERE relnamespace = 'public'::regnamespace ORDER BY 1;
SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY indexname;
SELECT pubname, tablename FROM pg_publication_tables;
SELECT jobname, schedule, lo_get(4242) FROM cron.job;
TABLE ordered ORDER BY mood, n;
TABLE searched ORDER BY n;
TABLE products ORDER BY name;
TABLE expiring;
SELECT * FROM GRAPH_TABLE (graph MATCH (o) COLUMNS (o.id, o.doubled)) ORDER BY id;

SET enable_seqscan = off;
SELECT n FROM ordered WHERE english = 'Ärger 1';
SELECT n FROM ordered WHERE jsonb @> '{"n": 2}';
SELECT n FROM searched WHERE to_tsvector('english', words) @@ 'run & fox & 7';
SELECT n FROM searched WHERE words LIKE '%xes 12%';
SELECT n FROM searched WHERE ST_DWithin(geography, 'POINT(31 10)', 1000);
SELECT n FROM searched ORDER BY geometry <-> ST_Point(3, 1, 4326) LIMIT 1;
SELECT n FROM searched ORDER BY embedding <=> '[3,2,0.1]' LIMIT 1;
SELECT tableoid::regclass FROM parts WHERE k = '4';
RESET enable_seqscan;

BEGIN;
INSERT INTO customers (name) VALUES ('ada'), ('di') ON CONFLICT DO NOTHING RETURNING name, id > 3;
INSERT INTO bookings VALUES ('[4,6)'), ('[7,8)') ON CONFLICT DO NOTHING RETURNING during;
INSERT INTO orders (customer, amount) VALUES (1, 100) RETURNING id > 9, doubled;
DELETE FROM customers WHERE id = 2;
SELECT name, md5(notes), country FROM customers ORDER BY name;
TABLE revenue ORDER BY customer;
SET LOCAL ROLE clerk;
SELECT name FROM customers;
ROLLBACK;

SELECT queryid = cairn.query_id('TABLE bookings'), hints FROM cairn.pinned_plans;
