-- Declarative partitioning: bounds, routing, pruning, row movement and ALTER TABLE.
SET timezone = 'UTC';
CREATE TABLE sale (id int, day date NOT NULL, region text, amount numeric DEFAULT 1 CHECK (amount > 0),
  twice numeric GENERATED ALWAYS AS (amount * 2) STORED, PRIMARY KEY (id, day, region)) PARTITION BY RANGE (day);
CREATE TABLE sale_old PARTITION OF sale FOR VALUES FROM (MINVALUE) TO ('2020-01-01');
CREATE TABLE sale_2020 PARTITION OF sale (amount DEFAULT 5) FOR VALUES FROM ('2020-01-01') TO ('2021-01-01')
  PARTITION BY LIST (region);
CREATE TABLE sale_2020_north PARTITION OF sale_2020 FOR VALUES IN ('north', 'arctic');
CREATE TABLE sale_2020_rest PARTITION OF sale_2020 DEFAULT;
CREATE TABLE sale_2021 (junk int, region text NOT NULL, twice numeric GENERATED ALWAYS AS (amount * 2) STORED,
  amount numeric CONSTRAINT sale_amount_check CHECK (amount > 0), day date NOT NULL, id int NOT NULL);
ALTER TABLE sale_2021 DROP COLUMN junk;
INSERT INTO sale_2021 (id, day, region, amount) VALUES (9, '2022-03-01', 'west', 2);
ALTER TABLE sale ATTACH PARTITION sale_2021 FOR VALUES FROM ('2021-01-01') TO ('2022-01-01');
UPDATE sale_2021 SET day = '2021-03-01';
ALTER TABLE sale ATTACH PARTITION sale_2021 FOR VALUES FROM ('2020-12-01') TO ('2022-01-01');
ALTER TABLE sale ATTACH PARTITION sale_2021 FOR VALUES FROM ('2021-01-01') TO ('2022-01-01');
CREATE TABLE wrong PARTITION OF sale FOR VALUES IN ('2030-01-01');
CREATE TABLE wrong PARTITION OF sale FOR VALUES FROM ('2031-01-01') TO ('2030-01-01');
CREATE UNIQUE INDEX ON sale (id);
CREATE INDEX ON sale (lower(region)) WHERE amount > 1;
\d+ sale
\d+ sale_2020
\d+ sale_2020_rest
\d sale_2021
\d sale_pkey
SELECT * FROM pg_partition_tree('sale');
SELECT * FROM pg_partition_tree('sale_pkey') ORDER BY relid::text;
SELECT pg_partition_root('sale_2020_rest'), array(SELECT pg_partition_ancestors('sale_2020_rest'));

INSERT INTO sale VALUES (1, '2019-05-05', 'north'), (2, '2020-05-05', 'north'), (3, '2021-05-05', 'east'),
  (4, '2020-06-06', 'south') RETURNING tableoid::regclass, *;
INSERT INTO sale VALUES (5, '2025-01-01', 'north');
INSERT INTO sale VALUES (5, '2021-01-01', 'north', -1);
INSERT INTO sale_2020 VALUES (5, '2021-01-01', 'north');
INSERT INTO sale_2020_rest VALUES (5, '2020-01-01', 'arctic');
INSERT INTO sale AS s VALUES (3, '2021-05-05', 'east', 10), (6, '2020-01-01', 'arctic', 3)
  ON CONFLICT (id, day, region) DO UPDATE SET amount = s.amount + excluded.amount RETURNING tableoid::regclass, *;
INSERT INTO sale VALUES (3, '2021-05-05', 'east') ON CONFLICT (id, day, region) DO UPDATE SET day = '2000-01-01';
COPY sale (id, day, region) FROM STDIN;
7	2018-01-01	west
8	2020-02-02	west
\.
UPDATE sale SET day = day + 366, amount = amount + 1 WHERE id < 3 RETURNING tableoid::regclass, *;
UPDATE sale_2020_rest SET region = 'north';
UPDATE sale_2020 SET day = '2021-01-01' WHERE id = 6;
MERGE INTO sale s USING (VALUES (4), (7), (10)) v (id) ON s.id = v.id
  WHEN MATCHED AND v.id = 7 THEN DELETE WHEN MATCHED THEN UPDATE SET region = 'north'
  WHEN NOT MATCHED THEN INSERT (id, day, region) VALUES (v.id, '2021-10-10', 'new');
WITH gone AS (DELETE FROM sale WHERE id = 8 RETURNING *)
  INSERT INTO sale (id, day, region) SELECT id, day + 1, region FROM gone;
SELECT tableoid::regclass, * FROM sale ORDER BY id;
SELECT count(*) FROM ONLY sale;
SELECT id FROM sale ORDER BY id DESC LIMIT 3;
SELECT day FROM sale ORDER BY day DESC LIMIT 3;
SELECT min(id), max(id) FROM sale;
SELECT id FROM sale WHERE day < now() AND region = 'north' ORDER BY id FOR UPDATE;
PREPARE by_days (date[]) AS SELECT id FROM sale WHERE day = ANY ($1) ORDER BY id;
EXECUTE by_days('{2021-05-05,2020-01-01,NULL}');
SELECT v.d, (SELECT count(*) FROM sale WHERE day >= v.d) FROM (VALUES (date '2021-01-01'), (NULL)) v (d);

-- ALTER TABLE reaches all partitions.
ALTER TABLE sale ADD COLUMN note text DEFAULT 'none', ADD CONSTRAINT short CHECK (length(note) < 10);
ALTER TABLE sale RENAME COLUMN note TO remark;
ALTER TABLE sale ALTER COLUMN id TYPE bigint;
ALTER TABLE sale DROP COLUMN day;
ALTER TABLE sale_old DROP COLUMN remark;
ALTER TABLE sale_old DROP CONSTRAINT sale_old_pkey;
DROP INDEX sale_old_lower_idx;
DROP INDEX sale_lower_idx;
ALTER TABLE sale DETACH PARTITION sale_2021;
\d sale_2021
CREATE TABLE sale_rest PARTITION OF sale DEFAULT;
INSERT INTO sale VALUES (11, '2030-01-01', 'far');
CREATE TABLE sale_2030 PARTITION OF sale FOR VALUES FROM ('2030-01-01') TO (MAXVALUE);
\d+ sale_rest
ANALYZE sale;
SELECT relname, relkind, reltuples FROM pg_class WHERE relname IN ('sale', 'sale_2020') ORDER BY 1;
TRUNCATE sale_2020;
SELECT id FROM sale ORDER BY id;
DROP TABLE sale, sale_2021;

-- Rows are hashed as in PostgreSQL.
CREATE TABLE spread (i int, b bigint, t text, n numeric, u uuid, f float8, d date, v interval, a int[], r int4range,
  c char(3), e inet, o bool) PARTITION BY HASH (i, b, t, n, u, f, d, v, a, r, c, e, o);
CREATE TABLE spread_0 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE spread_1 PARTITION OF spread FOR VALUES WITH (MODULUS 4, REMAINDER 1);
CREATE TABLE spread_2 PARTITION OF spread FOR VALUES WITH (MODULUS 3, REMAINDER 2);
CREATE TABLE spread_3 PARTITION OF spread FOR VALUES WITH (MODULUS 4, REMAINDER 3);
INSERT INTO spread (i) SELECT generate_series(-9, 9);
INSERT INTO spread (b) SELECT g * 3000000007 FROM generate_series(-9, 9) g;
INSERT INTO spread (t, c) SELECT repeat('é', g) || g, g FROM generate_series(0, 18) g;
INSERT INTO spread (n) SELECT g * 1234.5 * 10::numeric ^ g FROM generate_series(-9, 9) g;
INSERT INTO spread (u, f) SELECT md5(g::text)::uuid, g / 4.0 FROM generate_series(-9, 9) g;
INSERT INTO spread (d, v, o) SELECT date '2000-01-01' + g, g * interval '1 month 1 hour', g > 0 FROM generate_series(-9, 9) g;
INSERT INTO spread (a) SELECT ARRAY[g, NULL, 2] FROM generate_series(-9, 9) g;
INSERT INTO spread (r) SELECT int4range(nullif(g, 1), 9) FROM generate_series(-9, 9) g;
INSERT INTO spread (e) SELECT inet '10.0.0.99' + g FROM generate_series(-9, 9) g;
SELECT tableoid::regclass, s FROM spread s ORDER BY i, b, length(t), n, u, d, a, r, e;
DROP TABLE spread;

-- Keys with expressions and several columns.
CREATE TABLE grid (x int, y text) PARTITION BY RANGE (abs(x), y);
CREATE TABLE grid_1 PARTITION OF grid FOR VALUES FROM (0, MINVALUE) TO (5, 'm');
CREATE TABLE grid_2 PARTITION OF grid FOR VALUES FROM (5, 'm') TO (5, MAXVALUE);
CREATE TABLE grid_rest PARTITION OF grid DEFAULT;
SELECT pg_get_partkeydef('grid'::regclass);
SELECT pg_get_partition_constraintdef(relid) FROM pg_partition_tree('grid');
INSERT INTO grid VALUES (-5, 'a'), (5, 'z'), (1, NULL), (6, 'a');
SELECT tableoid::regclass, * FROM grid WHERE abs(x) <= 5 ORDER BY x;
DROP TABLE grid;

-- Foreign keys and triggers.
CREATE TABLE account (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE account_low PARTITION OF account FOR VALUES FROM (0) TO (10);
CREATE TABLE entry (account int REFERENCES account ON UPDATE CASCADE, n int) PARTITION BY LIST (account);
CREATE TABLE entry_1 PARTITION OF entry FOR VALUES IN (1, NULL);
CREATE TABLE entry_rest PARTITION OF entry DEFAULT;
CREATE TABLE account_high PARTITION OF account FOR VALUES FROM (10) TO (20);
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '% % on %: % to %', TG_WHEN, TG_OP, TG_TABLE_NAME, OLD, NEW;
  RETURN CASE TG_OP WHEN 'DELETE' THEN OLD ELSE NEW END; END $$;
CREATE FUNCTION summarize() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '% became %', (SELECT array_agg(o) FROM o), (SELECT array_agg(n.*) FROM n); RETURN NULL; END $$;
CREATE TRIGGER early BEFORE INSERT OR UPDATE OR DELETE ON entry FOR EACH ROW EXECUTE FUNCTION report();
CREATE TRIGGER late AFTER INSERT ON entry FOR EACH ROW WHEN (new.n > 1) EXECUTE FUNCTION report();
CREATE TRIGGER whole AFTER UPDATE ON entry REFERENCING OLD TABLE o NEW TABLE n EXECUTE FUNCTION summarize();
\d account
\d account_high
\d entry_1
SELECT conrelid::regclass, conname, confrelid::regclass, conislocal, coninhcount, conparentid <> 0 FROM pg_constraint
  WHERE contype = 'f' AND conname LIKE 'entry%' ORDER BY conrelid::regclass::text, 2;
INSERT INTO account VALUES (1), (2);
INSERT INTO entry VALUES (1, 1), (2, 2);
INSERT INTO entry VALUES (15, 1);
UPDATE account SET id = 11 WHERE id = 1;
DELETE FROM account WHERE id = 2;
ALTER TABLE account DETACH PARTITION account_high;
DROP TABLE account_high;
TRUNCATE account_low;
DROP TRIGGER early ON entry_1;
ALTER TABLE entry DETACH PARTITION entry_1;
\d entry_1
DROP TABLE account CASCADE;
\d entry_rest
DROP TABLE entry, entry_1;
DROP FUNCTION report, summarize;

-- Privileges and policies apply to the table that a statement names.
CREATE ROLE partition_user;
CREATE TABLE secret (k int, owner text) PARTITION BY LIST (k);
CREATE TABLE secret_1 PARTITION OF secret FOR VALUES IN (1);
CREATE TABLE secret_2 PARTITION OF secret FOR VALUES IN (2);
INSERT INTO secret VALUES (1, 'partition_user'), (2, 'other');
GRANT ALL ON secret TO partition_user;
ALTER TABLE secret ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON secret USING (owner = current_user);
SET ROLE partition_user;
SELECT * FROM secret;
SELECT * FROM secret_1;
INSERT INTO secret VALUES (1, 'other');
UPDATE secret SET k = 2, owner = 'other';
UPDATE secret SET k = 2 RETURNING *;
RESET ROLE;
DROP TABLE secret;
DROP ROLE partition_user;

-- REINDEX reaches the partitions, and a variable may be named query.
CREATE TABLE rebuilt (k int, v int) PARTITION BY LIST (k);
CREATE TABLE rebuilt_1 PARTITION OF rebuilt DEFAULT;
CREATE INDEX rebuilt_v ON rebuilt (v);
INSERT INTO rebuilt VALUES (1, 2);
REINDEX INDEX rebuilt_v;
REINDEX TABLE CONCURRENTLY rebuilt;
CREATE FUNCTION rebuilt_values() RETURNS SETOF int LANGUAGE plpgsql AS $$
DECLARE query text := 'SELECT v FROM rebuilt WHERE v = 2';
BEGIN RETURN QUERY EXECUTE query; END$$;
SELECT * FROM rebuilt_values();
ALTER TABLE rebuilt_v ATTACH PARTITION rebuilt_1_v_idx DEFAULT;
CREATE TEMP TABLE fleeting (k int) PARTITION BY LIST (k);
CREATE INDEX fleeting_k ON fleeting (k);
DROP INDEX CONCURRENTLY fleeting_k;

-- A partition two levels below a referenced table is detached concurrently.
CREATE TABLE depots (k int PRIMARY KEY) PARTITION BY RANGE (k);
CREATE TABLE depots_east PARTITION OF depots FOR VALUES FROM (10) TO (30) PARTITION BY RANGE (k);
CREATE TABLE depots_east_1 PARTITION OF depots_east FOR VALUES FROM (10) TO (20);
CREATE TABLE depots_east_2 PARTITION OF depots_east FOR VALUES FROM (20) TO (30);
CREATE TABLE crates (k int REFERENCES depots);
INSERT INTO depots VALUES (11), (21);
INSERT INTO crates VALUES (21);
ALTER TABLE depots_east DETACH PARTITION depots_east_2 CONCURRENTLY;
ALTER TABLE depots_east DETACH PARTITION depots_east_1 CONCURRENTLY;
INSERT INTO crates VALUES (11);
SELECT * FROM depots;
CREATE TABLE chain (k int PRIMARY KEY, next int REFERENCES chain) PARTITION BY LIST (k);
CREATE TABLE chain_1 PARTITION OF chain FOR VALUES IN (1);
ALTER TABLE chain DETACH PARTITION chain_1 CONCURRENTLY;

-- Foreign keys are validated across a whole hierarchy, also where the statement has just rewritten a partition.
INSERT INTO chain_1 VALUES (1, NULL);
CREATE TABLE chain_2 (k int NOT NULL, next int);
INSERT INTO chain_2 VALUES (2, 3);
CREATE INDEX ON chain (next);
ALTER TABLE chain ATTACH PARTITION chain_2 FOR VALUES IN (2, 3);
INSERT INTO chain_2 VALUES (3, 2);
ALTER TABLE chain ATTACH PARTITION chain_2 FOR VALUES IN (2, 3);
SET enable_seqscan = off;
SELECT k FROM chain WHERE next = 2;
RESET enable_seqscan;
ALTER TABLE chain DETACH PARTITION chain_2;
ALTER TABLE chain ALTER next TYPE bigint;
ALTER TABLE chain ALTER next TYPE int USING next + 1;
CREATE TABLE slots (k int, n int, PRIMARY KEY (k, n)) PARTITION BY LIST (k);
CREATE TABLE slots_1 PARTITION OF slots FOR VALUES IN (1);
CREATE TABLE slots_2 PARTITION OF slots FOR VALUES IN (2);
CREATE TABLE parcels (k int, n int, FOREIGN KEY (k, n) REFERENCES slots);
INSERT INTO slots VALUES (1, 1), (2, 1);
INSERT INTO parcels SELECT * FROM slots;
ALTER TABLE parcels ALTER n TYPE bigint;
ALTER TABLE slots ALTER n TYPE bigint;
ALTER TABLE slots ALTER n TYPE int USING n + k - 1;
ALTER TABLE slots ALTER n TYPE text;

-- A table that is too large to be indexed in one step gets its parent's keys when it is attached.
CREATE TABLE slots_3 (k int NOT NULL, n bigint NOT NULL);
INSERT INTO slots_3 SELECT 3, generate_series(1, 1500);
ALTER TABLE slots ATTACH PARTITION slots_3 FOR VALUES IN (3);
SELECT * FROM slots WHERE (k, n) = (3, 1200);
-- A row that a key has never checked does not keep another partition from being detached.
CREATE TABLE strays (k int, n bigint);
INSERT INTO strays VALUES (1, 99);
ALTER TABLE strays ADD FOREIGN KEY (k, n) REFERENCES slots NOT VALID;
ALTER TABLE slots DETACH PARTITION slots_3;
ALTER TABLE slots DETACH PARTITION slots_1;
ALTER TABLE chain ALTER next SET NOT NULL, ALTER next DROP NOT NULL;
CREATE TABLE fleeting (k int) PARTITION BY LIST (k);
ALTER TABLE fleeting SET UNLOGGED;
SELECT relpersistence FROM pg_class WHERE oid = 'fleeting'::regclass;
