-- Declarative partitioning: bounds, routing, pruning, row movement and ALTER TABLE.
SET timezone = 'UTC';
--> SET
CREATE TABLE sale (id int, day date NOT NULL, region text, amount numeric DEFAULT 1 CHECK (amount > 0),
  twice numeric GENERATED ALWAYS AS (amount * 2) STORED, PRIMARY KEY (id, day, region)) PARTITION BY RANGE (day);
--> CREATE TABLE
CREATE TABLE sale_old PARTITION OF sale FOR VALUES FROM (MINVALUE) TO ('2020-01-01');
--> CREATE TABLE
CREATE TABLE sale_2020 PARTITION OF sale (amount DEFAULT 5) FOR VALUES FROM ('2020-01-01') TO ('2021-01-01')
  PARTITION BY LIST (region);
--> CREATE TABLE
CREATE TABLE sale_2020_north PARTITION OF sale_2020 FOR VALUES IN ('north', 'arctic');
--> CREATE TABLE
CREATE TABLE sale_2020_rest PARTITION OF sale_2020 DEFAULT;
--> CREATE TABLE
CREATE TABLE sale_2021 (junk int, region text NOT NULL, twice numeric GENERATED ALWAYS AS (amount * 2) STORED,
  amount numeric CONSTRAINT sale_amount_check CHECK (amount > 0), day date NOT NULL, id int NOT NULL);
--> CREATE TABLE
ALTER TABLE sale_2021 DROP COLUMN junk;
--> ALTER TABLE
INSERT INTO sale_2021 (id, day, region, amount) VALUES (9, '2022-03-01', 'west', 2);
--> INSERT 0 1
ALTER TABLE sale ATTACH PARTITION sale_2021 FOR VALUES FROM ('2021-01-01') TO ('2022-01-01');
--> ERROR 23514: partition constraint of relation "sale_2021" is violated by some row
UPDATE sale_2021 SET day = '2021-03-01';
--> UPDATE 1
ALTER TABLE sale ATTACH PARTITION sale_2021 FOR VALUES FROM ('2020-12-01') TO ('2022-01-01');
--> ERROR 42P17 at 62: partition "sale_2021" would overlap partition "sale_2020"
ALTER TABLE sale ATTACH PARTITION sale_2021 FOR VALUES FROM ('2021-01-01') TO ('2022-01-01');
--> ALTER TABLE
CREATE TABLE wrong PARTITION OF sale FOR VALUES IN ('2030-01-01');
--> ERROR 42P16 at 49: invalid bound specification for a range partition
CREATE TABLE wrong PARTITION OF sale FOR VALUES FROM ('2031-01-01') TO ('2030-01-01');
--> ERROR 42P17 at 55: empty range bound specified for partition "wrong"
--> DETAIL: Specified lower bound ('2031-01-01') is greater than or equal to upper bound ('2030-01-01').
CREATE UNIQUE INDEX ON sale (id);
--> ERROR 0A000: unique constraint on partitioned table must include all partitioning columns
--> DETAIL: UNIQUE constraint on table "sale" lacks column "day" which is part of the partition key.
CREATE INDEX ON sale (lower(region)) WHERE amount > 1;
--> CREATE INDEX
\d+ sale
-->                                                          Partitioned table "public.sale"
-->  Column |  Type   | Collation | Nullable |                     Default                      | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+--------------------------------------------------+----------+-------------+--------------+-------------
-->  id     | integer |           | not null |                                                  | plain    |             |              |
-->  day    | date    |           | not null |                                                  | plain    |             |              |
-->  region | text    |           | not null |                                                  | extended |             |              |
-->  amount | numeric |           |          | 1                                                | main     |             |              |
-->  twice  | numeric |           |          | generated always as (amount * 2::numeric) stored | main     |             |              |
--> Partition key: RANGE (day)
--> Indexes:
-->     "sale_pkey" PRIMARY KEY, btree (id, day, region)
-->     "sale_lower_idx" btree (lower(region)) WHERE amount > 1::numeric
--> Check constraints:
-->     "sale_amount_check" CHECK (amount > 0::numeric)
--> Partitions: sale_2020 FOR VALUES FROM ('2020-01-01') TO ('2021-01-01'), PARTITIONED,
-->             sale_2021 FOR VALUES FROM ('2021-01-01') TO ('2022-01-01'),
-->             sale_old FOR VALUES FROM (MINVALUE) TO ('2020-01-01')
\d+ sale_2020
-->                                                        Partitioned table "public.sale_2020"
-->  Column |  Type   | Collation | Nullable |                     Default                      | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+--------------------------------------------------+----------+-------------+--------------+-------------
-->  id     | integer |           | not null |                                                  | plain    |             |              |
-->  day    | date    |           | not null |                                                  | plain    |             |              |
-->  region | text    |           | not null |                                                  | extended |             |              |
-->  amount | numeric |           |          | 5                                                | main     |             |              |
-->  twice  | numeric |           |          | generated always as (amount * 2::numeric) stored | main     |             |              |
--> Partition of: sale FOR VALUES FROM ('2020-01-01') TO ('2021-01-01')
--> Partition constraint: ((day IS NOT NULL) AND (day >= '2020-01-01'::date) AND (day < '2021-01-01'::date))
--> Partition key: LIST (region)
--> Indexes:
-->     "sale_2020_pkey" PRIMARY KEY, btree (id, day, region)
-->     "sale_2020_lower_idx" btree (lower(region)) WHERE amount > 1::numeric
--> Check constraints:
-->     "sale_amount_check" CHECK (amount > 0::numeric)
--> Partitions: sale_2020_north FOR VALUES IN ('north', 'arctic'),
-->             sale_2020_rest DEFAULT
\d+ sale_2020_rest
-->                                                           Table "public.sale_2020_rest"
-->  Column |  Type   | Collation | Nullable |                     Default                      | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+--------------------------------------------------+----------+-------------+--------------+-------------
-->  id     | integer |           | not null |                                                  | plain    |             |              |
-->  day    | date    |           | not null |                                                  | plain    |             |              |
-->  region | text    |           | not null |                                                  | extended |             |              |
-->  amount | numeric |           |          | 5                                                | main     |             |              |
-->  twice  | numeric |           |          | generated always as (amount * 2::numeric) stored | main     |             |              |
--> Partition of: sale_2020 DEFAULT
--> Partition constraint: ((day IS NOT NULL) AND (day >= '2020-01-01'::date) AND (day < '2021-01-01'::date) AND (NOT ((region IS NOT NULL) AND (region = ANY (ARRAY['arctic'::text, 'north'::text])))))
--> Indexes:
-->     "sale_2020_rest_pkey" PRIMARY KEY, btree (id, day, region)
-->     "sale_2020_rest_lower_idx" btree (lower(region)) WHERE amount > 1::numeric
--> Check constraints:
-->     "sale_amount_check" CHECK (amount > 0::numeric)
--> Access method: heap
\d sale_2021
-->                                   Table "public.sale_2021"
-->  Column |  Type   | Collation | Nullable |                     Default
--> --------+---------+-----------+----------+--------------------------------------------------
-->  region | text    |           | not null |
-->  twice  | numeric |           |          | generated always as (amount * 2::numeric) stored
-->  amount | numeric |           |          |
-->  day    | date    |           | not null |
-->  id     | integer |           | not null |
--> Partition of: sale FOR VALUES FROM ('2021-01-01') TO ('2022-01-01')
--> Indexes:
-->     "sale_2021_pkey" PRIMARY KEY, btree (id, day, region)
-->     "sale_2021_lower_idx" btree (lower(region)) WHERE amount > 1::numeric
--> Check constraints:
-->     "sale_amount_check" CHECK (amount > 0::numeric)
\d sale_pkey
-->  Partitioned index "public.sale_pkey"
-->  Column |  Type   | Key? | Definition
--> --------+---------+------+------------
-->  id     | integer | yes  | id
-->  day    | date    | yes  | day
-->  region | text    | yes  | region
--> primary key, btree, for table "public.sale"
--> Number of partitions: 3 (Use \d+ to list them.)
SELECT * FROM pg_partition_tree('sale');
--> relid | parentrelid | isleaf | level
--> sale | NULL | f | 0
--> sale_old | sale | t | 1
--> sale_2020 | sale | f | 1
--> sale_2021 | sale | t | 1
--> sale_2020_north | sale_2020 | t | 2
--> sale_2020_rest | sale_2020 | t | 2
SELECT * FROM pg_partition_tree('sale_pkey') ORDER BY relid::text;
--> relid | parentrelid | isleaf | level
--> sale_2020_north_pkey | sale_2020_pkey | t | 2
--> sale_2020_pkey | sale_pkey | f | 1
--> sale_2020_rest_pkey | sale_2020_pkey | t | 2
--> sale_2021_pkey | sale_pkey | t | 1
--> sale_old_pkey | sale_pkey | t | 1
--> sale_pkey | NULL | f | 0
SELECT pg_partition_root('sale_2020_rest'), array(SELECT pg_partition_ancestors('sale_2020_rest'));
--> pg_partition_root | array
--> sale | {sale_2020_rest,sale_2020,sale}

INSERT INTO sale VALUES (1, '2019-05-05', 'north'), (2, '2020-05-05', 'north'), (3, '2021-05-05', 'east'),
  (4, '2020-06-06', 'south') RETURNING tableoid::regclass, *;
--> tableoid | id | day | region | amount | twice
--> sale_old | 1 | 2019-05-05 | north | 1 | 2
--> sale_2020_north | 2 | 2020-05-05 | north | 1 | 2
--> sale_2021 | 3 | 2021-05-05 | east | 1 | 2
--> sale_2020_rest | 4 | 2020-06-06 | south | 1 | 2
--> INSERT 0 4
INSERT INTO sale VALUES (5, '2025-01-01', 'north');
--> ERROR 23514: no partition of relation "sale" found for row
--> DETAIL: Partition key of the failing row contains (day) = (2025-01-01).
INSERT INTO sale VALUES (5, '2021-01-01', 'north', -1);
--> ERROR 23514: new row for relation "sale_2021" violates check constraint "sale_amount_check"
--> DETAIL: Failing row contains (5, 2021-01-01, north, -1, -2).
INSERT INTO sale_2020 VALUES (5, '2021-01-01', 'north');
--> ERROR 23514: new row for relation "sale_2020" violates partition constraint
--> DETAIL: Failing row contains (5, 2021-01-01, north, 5, null).
INSERT INTO sale_2020_rest VALUES (5, '2020-01-01', 'arctic');
--> ERROR 23514: new row for relation "sale_2020_rest" violates partition constraint
--> DETAIL: Failing row contains (5, 2020-01-01, arctic, 5, 10).
INSERT INTO sale AS s VALUES (3, '2021-05-05', 'east', 10), (6, '2020-01-01', 'arctic', 3)
  ON CONFLICT (id, day, region) DO UPDATE SET amount = s.amount + excluded.amount RETURNING tableoid::regclass, *;
--> tableoid | id | day | region | amount | twice
--> sale_2021 | 3 | 2021-05-05 | east | 11 | 22
--> sale_2020_north | 6 | 2020-01-01 | arctic | 3 | 6
--> INSERT 0 2
INSERT INTO sale VALUES (3, '2021-05-05', 'east') ON CONFLICT (id, day, region) DO UPDATE SET day = '2000-01-01';
--> ERROR 0A000: invalid ON UPDATE specification
--> DETAIL: The result tuple would appear in a different partition than the original tuple.
COPY sale (id, day, region) FROM STDIN;
7	2018-01-01	west
8	2020-02-02	west
\.
--> COPY 2
UPDATE sale SET day = day + 366, amount = amount + 1 WHERE id < 3 RETURNING tableoid::regclass, *;
--> tableoid | id | day | region | amount | twice
--> sale_2020_north | 1 | 2020-05-05 | north | 2 | 4
--> sale_2021 | 2 | 2021-05-06 | north | 2 | 4
--> UPDATE 2
UPDATE sale_2020_rest SET region = 'north';
--> ERROR 23514: new row for relation "sale_2020_rest" violates partition constraint
--> DETAIL: Failing row contains (4, 2020-06-06, north, 1, 2).
UPDATE sale_2020 SET day = '2021-01-01' WHERE id = 6;
--> ERROR 23514: new row for relation "sale_2020" violates partition constraint
--> DETAIL: Failing row contains (6, 2021-01-01, arctic, 3, 6).
MERGE INTO sale s USING (VALUES (4), (7), (10)) v (id) ON s.id = v.id
  WHEN MATCHED AND v.id = 7 THEN DELETE WHEN MATCHED THEN UPDATE SET region = 'north'
  WHEN NOT MATCHED THEN INSERT (id, day, region) VALUES (v.id, '2021-10-10', 'new');
--> MERGE 3
WITH gone AS (DELETE FROM sale WHERE id = 8 RETURNING *)
  INSERT INTO sale (id, day, region) SELECT id, day + 1, region FROM gone;
--> INSERT 0 1
SELECT tableoid::regclass, * FROM sale ORDER BY id;
--> tableoid | id | day | region | amount | twice
--> sale_2020_north | 1 | 2020-05-05 | north | 2 | 4
--> sale_2021 | 2 | 2021-05-06 | north | 2 | 4
--> sale_2021 | 3 | 2021-05-05 | east | 11 | 22
--> sale_2020_north | 4 | 2020-06-06 | north | 1 | 2
--> sale_2020_north | 6 | 2020-01-01 | arctic | 3 | 6
--> sale_2020_rest | 8 | 2020-02-03 | west | 1 | 2
--> sale_2021 | 9 | 2021-03-01 | west | 2 | 4
--> sale_2021 | 10 | 2021-10-10 | new | 1 | 2
SELECT count(*) FROM ONLY sale;
--> count
--> 0
SELECT id FROM sale ORDER BY id DESC LIMIT 3;
--> id
--> 10
--> 9
--> 8
SELECT day FROM sale ORDER BY day DESC LIMIT 3;
--> day
--> 2021-10-10
--> 2021-05-06
--> 2021-05-05
SELECT min(id), max(id) FROM sale;
--> min | max
--> 1 | 10
SELECT id FROM sale WHERE day < now() AND region = 'north' ORDER BY id FOR UPDATE;
--> id
--> 1
--> 2
--> 4
PREPARE by_days (date[]) AS SELECT id FROM sale WHERE day = ANY ($1) ORDER BY id;
--> PREPARE
EXECUTE by_days('{2021-05-05,2020-01-01,NULL}');
--> id
--> 3
--> 6
SELECT v.d, (SELECT count(*) FROM sale WHERE day >= v.d) FROM (VALUES (date '2021-01-01'), (NULL)) v (d);
--> d | count
--> 2021-01-01 | 4
--> NULL | 0

-- ALTER TABLE reaches all partitions.
ALTER TABLE sale ADD COLUMN note text DEFAULT 'none', ADD CONSTRAINT short CHECK (length(note) < 10);
--> ALTER TABLE
ALTER TABLE sale RENAME COLUMN note TO remark;
--> ALTER TABLE
ALTER TABLE sale ALTER COLUMN id TYPE bigint;
--> ALTER TABLE
ALTER TABLE sale DROP COLUMN day;
--> ERROR 42P16: cannot drop column "day" because it is part of the partition key of relation "sale"
ALTER TABLE sale_old DROP COLUMN remark;
--> ERROR 42P16: cannot drop inherited column "remark"
ALTER TABLE sale_old DROP CONSTRAINT sale_old_pkey;
--> ERROR 42P16: cannot drop inherited constraint "sale_old_pkey" of relation "sale_old"
DROP INDEX sale_old_lower_idx;
--> ERROR 2BP01: cannot drop index sale_old_lower_idx because index sale_lower_idx requires it
--> HINT: You can drop index sale_lower_idx instead.
DROP INDEX sale_lower_idx;
--> DROP INDEX
ALTER TABLE sale DETACH PARTITION sale_2021;
--> ALTER TABLE
\d sale_2021
-->                                   Table "public.sale_2021"
-->  Column |  Type   | Collation | Nullable |                     Default
--> --------+---------+-----------+----------+--------------------------------------------------
-->  region | text    |           | not null |
-->  twice  | numeric |           |          | generated always as (amount * 2::numeric) stored
-->  amount | numeric |           |          |
-->  day    | date    |           | not null |
-->  id     | bigint  |           | not null |
-->  remark | text    |           |          | 'none'::text
--> Indexes:
-->     "sale_2021_pkey" PRIMARY KEY, btree (id, day, region)
--> Check constraints:
-->     "sale_amount_check" CHECK (amount > 0::numeric)
-->     "short" CHECK (length(remark) < 10)
CREATE TABLE sale_rest PARTITION OF sale DEFAULT;
--> CREATE TABLE
INSERT INTO sale VALUES (11, '2030-01-01', 'far');
--> INSERT 0 1
CREATE TABLE sale_2030 PARTITION OF sale FOR VALUES FROM ('2030-01-01') TO (MAXVALUE);
--> ERROR 23514: updated partition constraint for default partition "sale_rest" would be violated by some row
\d+ sale_rest
-->                                                              Table "public.sale_rest"
-->  Column |  Type   | Collation | Nullable |                     Default                      | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+--------------------------------------------------+----------+-------------+--------------+-------------
-->  id     | bigint  |           | not null |                                                  | plain    |             |              |
-->  day    | date    |           | not null |                                                  | plain    |             |              |
-->  region | text    |           | not null |                                                  | extended |             |              |
-->  amount | numeric |           |          | 1                                                | main     |             |              |
-->  twice  | numeric |           |          | generated always as (amount * 2::numeric) stored | main     |             |              |
-->  remark | text    |           |          | 'none'::text                                     | extended |             |              |
--> Partition of: sale DEFAULT
--> Partition constraint: (NOT ((day IS NOT NULL) AND ((day < '2020-01-01'::date) OR ((day >= '2020-01-01'::date) AND (day < '2021-01-01'::date)))))
--> Indexes:
-->     "sale_rest_pkey" PRIMARY KEY, btree (id, day, region)
--> Check constraints:
-->     "sale_amount_check" CHECK (amount > 0::numeric)
-->     "short" CHECK (length(remark) < 10)
--> Access method: heap
ANALYZE sale;
--> ANALYZE
SELECT relname, relkind, reltuples FROM pg_class WHERE relname IN ('sale', 'sale_2020') ORDER BY 1;
--> relname | relkind | reltuples
--> sale | p | 5
--> sale_2020 | p | 4
TRUNCATE sale_2020;
--> TRUNCATE TABLE
SELECT id FROM sale ORDER BY id;
--> id
--> 11
DROP TABLE sale, sale_2021;
--> DROP TABLE

-- Rows are hashed as in PostgreSQL.
CREATE TABLE spread (i int, b bigint, t text, n numeric, u uuid, f float8, d date, v interval, a int[], r int4range,
  c char(3), e inet, o bool) PARTITION BY HASH (i, b, t, n, u, f, d, v, a, r, c, e, o);
--> CREATE TABLE
CREATE TABLE spread_0 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 0);
--> CREATE TABLE
CREATE TABLE spread_1 PARTITION OF spread FOR VALUES WITH (MODULUS 4, REMAINDER 1);
--> CREATE TABLE
CREATE TABLE spread_2 PARTITION OF spread FOR VALUES WITH (MODULUS 3, REMAINDER 2);
--> ERROR 42P17: every hash partition modulus must be a factor of the next larger modulus
--> DETAIL: The new modulus 3 is not divisible by 2, the modulus of existing partition "spread_0".
CREATE TABLE spread_3 PARTITION OF spread FOR VALUES WITH (MODULUS 4, REMAINDER 3);
--> CREATE TABLE
INSERT INTO spread (i) SELECT generate_series(-9, 9);
--> INSERT 0 19
INSERT INTO spread (b) SELECT g * 3000000007 FROM generate_series(-9, 9) g;
--> INSERT 0 19
INSERT INTO spread (t, c) SELECT repeat('é', g) || g, g FROM generate_series(0, 18) g;
--> INSERT 0 19
INSERT INTO spread (n) SELECT g * 1234.5 * 10::numeric ^ g FROM generate_series(-9, 9) g;
--> INSERT 0 19
INSERT INTO spread (u, f) SELECT md5(g::text)::uuid, g / 4.0 FROM generate_series(-9, 9) g;
--> INSERT 0 19
INSERT INTO spread (d, v, o) SELECT date '2000-01-01' + g, g * interval '1 month 1 hour', g > 0 FROM generate_series(-9, 9) g;
--> INSERT 0 19
INSERT INTO spread (a) SELECT ARRAY[g, NULL, 2] FROM generate_series(-9, 9) g;
--> INSERT 0 19
INSERT INTO spread (r) SELECT int4range(nullif(g, 1), 9) FROM generate_series(-9, 9) g;
--> INSERT 0 19
INSERT INTO spread (e) SELECT inet '10.0.0.99' + g FROM generate_series(-9, 9) g;
--> INSERT 0 19
SELECT tableoid::regclass, s FROM spread s ORDER BY i, b, length(t), n, u, d, a, r, e;
--> tableoid | s
--> spread_3 | (-9,,,,,,,,,,,,)
--> spread_1 | (-8,,,,,,,,,,,,)
--> spread_0 | (-7,,,,,,,,,,,,)
--> spread_0 | (-6,,,,,,,,,,,,)
--> spread_3 | (-5,,,,,,,,,,,,)
--> spread_0 | (-4,,,,,,,,,,,,)
--> spread_0 | (-3,,,,,,,,,,,,)
--> spread_0 | (-2,,,,,,,,,,,,)
--> spread_1 | (-1,,,,,,,,,,,,)
--> spread_0 | (0,,,,,,,,,,,,)
--> spread_0 | (1,,,,,,,,,,,,)
--> spread_0 | (2,,,,,,,,,,,,)
--> spread_1 | (3,,,,,,,,,,,,)
--> spread_3 | (4,,,,,,,,,,,,)
--> spread_1 | (5,,,,,,,,,,,,)
--> spread_3 | (6,,,,,,,,,,,,)
--> spread_3 | (7,,,,,,,,,,,,)
--> spread_1 | (8,,,,,,,,,,,,)
--> spread_1 | (9,,,,,,,,,,,,)
--> spread_3 | (,-27000000063,,,,,,,,,,,)
--> spread_1 | (,-24000000056,,,,,,,,,,,)
--> spread_1 | (,-21000000049,,,,,,,,,,,)
--> spread_1 | (,-18000000042,,,,,,,,,,,)
--> spread_1 | (,-15000000035,,,,,,,,,,,)
--> spread_3 | (,-12000000028,,,,,,,,,,,)
--> spread_0 | (,-9000000021,,,,,,,,,,,)
--> spread_0 | (,-6000000014,,,,,,,,,,,)
--> spread_1 | (,-3000000007,,,,,,,,,,,)
--> spread_0 | (,0,,,,,,,,,,,)
--> spread_0 | (,3000000007,,,,,,,,,,,)
--> spread_0 | (,6000000014,,,,,,,,,,,)
--> spread_1 | (,9000000021,,,,,,,,,,,)
--> spread_3 | (,12000000028,,,,,,,,,,,)
--> spread_0 | (,15000000035,,,,,,,,,,,)
--> spread_3 | (,18000000042,,,,,,,,,,,)
--> spread_3 | (,21000000049,,,,,,,,,,,)
--> spread_0 | (,24000000056,,,,,,,,,,,)
--> spread_1 | (,27000000063,,,,,,,,,,,)
--> spread_0 | (,,0,,,,,,,,"0  ",,)
--> spread_0 | (,,é1,,,,,,,,"1  ",,)
--> spread_0 | (,,éé2,,,,,,,,"2  ",,)
--> spread_3 | (,,ééé3,,,,,,,,"3  ",,)
--> spread_0 | (,,éééé4,,,,,,,,"4  ",,)
--> spread_1 | (,,ééééé5,,,,,,,,"5  ",,)
--> spread_1 | (,,éééééé6,,,,,,,,"6  ",,)
--> spread_0 | (,,ééééééé7,,,,,,,,"7  ",,)
--> spread_1 | (,,éééééééé8,,,,,,,,"8  ",,)
--> spread_0 | (,,ééééééééé9,,,,,,,,"9  ",,)
--> spread_0 | (,,éééééééééé10,,,,,,,,"10 ",,)
--> spread_0 | (,,ééééééééééé11,,,,,,,,"11 ",,)
--> spread_3 | (,,éééééééééééé12,,,,,,,,"12 ",,)
--> spread_3 | (,,ééééééééééééé13,,,,,,,,"13 ",,)
--> spread_0 | (,,éééééééééééééé14,,,,,,,,"14 ",,)
--> spread_0 | (,,ééééééééééééééé15,,,,,,,,"15 ",,)
--> spread_0 | (,,éééééééééééééééé16,,,,,,,,"16 ",,)
--> spread_0 | (,,ééééééééééééééééé17,,,,,,,,"17 ",,)
--> spread_0 | (,,éééééééééééééééééé18,,,,,,,,"18 ",,)
--> spread_0 | (,,,-123.450000000000000000,,,,,,,,,)
--> spread_3 | (,,,-24.6900000000000000000,,,,,,,,,)
--> spread_1 | (,,,-3.70350000000000000000,,,,,,,,,)
--> spread_0 | (,,,-0.493800000000000000000,,,,,,,,,)
--> spread_0 | (,,,-0.0617250000000000000000,,,,,,,,,)
--> spread_3 | (,,,-0.00740700000000000000000,,,,,,,,,)
--> spread_0 | (,,,-0.000864150000000000000000,,,,,,,,,)
--> spread_0 | (,,,-0.0000987600000000000000000,,,,,,,,,)
--> spread_0 | (,,,-0.00001111050000000000000000,,,,,,,,,)
--> spread_3 | (,,,0.00000000000000000,,,,,,,,,)
--> spread_0 | (,,,12345.0000000000000000,,,,,,,,,)
--> spread_0 | (,,,246900.000000000000000,,,,,,,,,)
--> spread_1 | (,,,3703500.00000000000000,,,,,,,,,)
--> spread_0 | (,,,49380000.0000000000000,,,,,,,,,)
--> spread_1 | (,,,617250000.000000000000,,,,,,,,,)
--> spread_0 | (,,,7407000000.00000000000,,,,,,,,,)
--> spread_1 | (,,,86415000000.0000000000,,,,,,,,,)
--> spread_0 | (,,,987600000000.000000000,,,,,,,,,)
--> spread_3 | (,,,11110500000000.00000000,,,,,,,,,)
--> spread_0 | (,,,,0267aaf6-32e8-7a63-288a-08331f22c7c3,-1,,,,,,,)
--> spread_3 | (,,,,1679091c-5a88-0faf-6fb5-e6087eb1b2dc,1.5,,,,,,,)
--> spread_1 | (,,,,252e6914-0678-2824-eec4-3d7eadc3d256,-2.25,,,,,,,)
--> spread_1 | (,,,,45c48cce-2e2d-7fbd-ea1a-fc51c7c6ad26,2.25,,,,,,,)
--> spread_3 | (,,,,47c1b025-fa18-ea96-c33f-bb6718688c0f,-1.25,,,,,,,)
--> spread_0 | (,,,,596a3d04-4818-1633-0f07-e4f97510c28f,-1.5,,,,,,,)
--> spread_0 | (,,,,5d7b9adc-be1c-629e-c722-529dd12e5129,-0.5,,,,,,,)
--> spread_0 | (,,,,6bb61e3b-7bce-0931-da57-4d19d1d82c88,-0.25,,,,,,,)
--> spread_0 | (,,,,74687a12-d391-5d3c-4d83-f1af7b3683d5,-1.75,,,,,,,)
--> spread_0 | (,,,,8f14e45f-ceea-167a-5a36-dedd4bea2543,1.75,,,,,,,)
--> spread_3 | (,,,,a87ff679-a2f3-e71d-9181-a67b7542122c,1,,,,,,,)
--> spread_0 | (,,,,a8d2ec85-eaf9-8407-310b-72eb73dda247,-2,,,,,,,)
--> spread_0 | (,,,,b3149ece-a462-8efd-23d2-f86e5a723472,-0.75,,,,,,,)
--> spread_3 | (,,,,c4ca4238-a0b9-2382-0dcc-509a6f75849b,0.25,,,,,,,)
--> spread_3 | (,,,,c81e728d-9d4c-2f63-6f06-7f89cc14862c,0.5,,,,,,,)
--> spread_3 | (,,,,c9f0f895-fb98-ab91-59f5-1fd0297e236d,2,,,,,,,)
--> spread_3 | (,,,,cfcd2084-95d5-65ef-66e7-dff9f98764da,0,,,,,,,)
--> spread_1 | (,,,,e4da3b7f-bbce-2345-d777-2b0674a318d5,1.25,,,,,,,)
--> spread_3 | (,,,,eccbc87e-4b5c-e2fe-2830-8fd9f2a7baf3,0.75,,,,,,,)
--> spread_3 | (,,,,,,1999-12-23,"-9 mons -09:00:00",,,,,f)
--> spread_0 | (,,,,,,1999-12-24,"-8 mons -08:00:00",,,,,f)
--> spread_3 | (,,,,,,1999-12-25,"-7 mons -07:00:00",,,,,f)
--> spread_0 | (,,,,,,1999-12-26,"-6 mons -06:00:00",,,,,f)
--> spread_0 | (,,,,,,1999-12-27,"-5 mons -05:00:00",,,,,f)
--> spread_3 | (,,,,,,1999-12-28,"-4 mons -04:00:00",,,,,f)
--> spread_0 | (,,,,,,1999-12-29,"-3 mons -03:00:00",,,,,f)
--> spread_1 | (,,,,,,1999-12-30,"-2 mons -02:00:00",,,,,f)
--> spread_0 | (,,,,,,1999-12-31,"-1 mons -01:00:00",,,,,f)
--> spread_1 | (,,,,,,2000-01-01,00:00:00,,,,,f)
--> spread_1 | (,,,,,,2000-01-02,"1 mon 01:00:00",,,,,t)
--> spread_3 | (,,,,,,2000-01-03,"2 mons 02:00:00",,,,,t)
--> spread_0 | (,,,,,,2000-01-04,"3 mons 03:00:00",,,,,t)
--> spread_0 | (,,,,,,2000-01-05,"4 mons 04:00:00",,,,,t)
--> spread_3 | (,,,,,,2000-01-06,"5 mons 05:00:00",,,,,t)
--> spread_0 | (,,,,,,2000-01-07,"6 mons 06:00:00",,,,,t)
--> spread_1 | (,,,,,,2000-01-08,"7 mons 07:00:00",,,,,t)
--> spread_3 | (,,,,,,2000-01-09,"8 mons 08:00:00",,,,,t)
--> spread_0 | (,,,,,,2000-01-10,"9 mons 09:00:00",,,,,t)
--> spread_1 | (,,,,,,,,"{-9,NULL,2}",,,,)
--> spread_3 | (,,,,,,,,"{-8,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{-7,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{-6,NULL,2}",,,,)
--> spread_1 | (,,,,,,,,"{-5,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{-4,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{-3,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{-2,NULL,2}",,,,)
--> spread_3 | (,,,,,,,,"{-1,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{0,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{1,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,"{2,NULL,2}",,,,)
--> spread_3 | (,,,,,,,,"{3,NULL,2}",,,,)
--> spread_1 | (,,,,,,,,"{4,NULL,2}",,,,)
--> spread_3 | (,,,,,,,,"{5,NULL,2}",,,,)
--> spread_1 | (,,,,,,,,"{6,NULL,2}",,,,)
--> spread_1 | (,,,,,,,,"{7,NULL,2}",,,,)
--> spread_3 | (,,,,,,,,"{8,NULL,2}",,,,)
--> spread_3 | (,,,,,,,,"{9,NULL,2}",,,,)
--> spread_0 | (,,,,,,,,,empty,,,)
--> spread_0 | (,,,,,,,,,"(,9)",,,)
--> spread_0 | (,,,,,,,,,"[-9,9)",,,)
--> spread_0 | (,,,,,,,,,"[-8,9)",,,)
--> spread_0 | (,,,,,,,,,"[-7,9)",,,)
--> spread_0 | (,,,,,,,,,"[-6,9)",,,)
--> spread_0 | (,,,,,,,,,"[-5,9)",,,)
--> spread_1 | (,,,,,,,,,"[-4,9)",,,)
--> spread_0 | (,,,,,,,,,"[-3,9)",,,)
--> spread_0 | (,,,,,,,,,"[-2,9)",,,)
--> spread_0 | (,,,,,,,,,"[-1,9)",,,)
--> spread_0 | (,,,,,,,,,"[0,9)",,,)
--> spread_1 | (,,,,,,,,,"[2,9)",,,)
--> spread_0 | (,,,,,,,,,"[3,9)",,,)
--> spread_0 | (,,,,,,,,,"[4,9)",,,)
--> spread_3 | (,,,,,,,,,"[5,9)",,,)
--> spread_0 | (,,,,,,,,,"[6,9)",,,)
--> spread_0 | (,,,,,,,,,"[7,9)",,,)
--> spread_3 | (,,,,,,,,,"[8,9)",,,)
--> spread_1 | (,,,,,,,,,,,10.0.0.90,)
--> spread_3 | (,,,,,,,,,,,10.0.0.91,)
--> spread_3 | (,,,,,,,,,,,10.0.0.92,)
--> spread_1 | (,,,,,,,,,,,10.0.0.93,)
--> spread_3 | (,,,,,,,,,,,10.0.0.94,)
--> spread_0 | (,,,,,,,,,,,10.0.0.95,)
--> spread_0 | (,,,,,,,,,,,10.0.0.96,)
--> spread_0 | (,,,,,,,,,,,10.0.0.97,)
--> spread_3 | (,,,,,,,,,,,10.0.0.98,)
--> spread_0 | (,,,,,,,,,,,10.0.0.99,)
--> spread_0 | (,,,,,,,,,,,10.0.0.100,)
--> spread_3 | (,,,,,,,,,,,10.0.0.101,)
--> spread_1 | (,,,,,,,,,,,10.0.0.102,)
--> spread_3 | (,,,,,,,,,,,10.0.0.103,)
--> spread_0 | (,,,,,,,,,,,10.0.0.104,)
--> spread_3 | (,,,,,,,,,,,10.0.0.105,)
--> spread_0 | (,,,,,,,,,,,10.0.0.106,)
--> spread_0 | (,,,,,,,,,,,10.0.0.107,)
--> spread_0 | (,,,,,,,,,,,10.0.0.108,)
DROP TABLE spread;
--> DROP TABLE

-- Keys with expressions and several columns.
CREATE TABLE grid (x int, y text) PARTITION BY RANGE (abs(x), y);
--> CREATE TABLE
CREATE TABLE grid_1 PARTITION OF grid FOR VALUES FROM (0, MINVALUE) TO (5, 'm');
--> CREATE TABLE
CREATE TABLE grid_2 PARTITION OF grid FOR VALUES FROM (5, 'm') TO (5, MAXVALUE);
--> CREATE TABLE
CREATE TABLE grid_rest PARTITION OF grid DEFAULT;
--> CREATE TABLE
SELECT pg_get_partkeydef('grid'::regclass);
--> pg_get_partkeydef
--> RANGE (abs(x), y)
SELECT pg_get_partition_constraintdef(relid) FROM pg_partition_tree('grid');
--> pg_get_partition_constraintdef
--> NULL
--> ((abs(x) IS NOT NULL) AND (y IS NOT NULL) AND (abs(x) >= 0) AND ((abs(x) < 5) OR ((abs(x) = 5) AND (y < 'm'::text))))
--> ((abs(x) IS NOT NULL) AND (y IS NOT NULL) AND (abs(x) = 5) AND (y >= 'm'::text))
--> (NOT ((abs(x) IS NOT NULL) AND (y IS NOT NULL) AND (((abs(x) >= 0) AND ((abs(x) < 5) OR ((abs(x) = 5) AND (y < 'm'::text)))) OR ((abs(x) = 5) AND (y >= 'm'::text)))))
INSERT INTO grid VALUES (-5, 'a'), (5, 'z'), (1, NULL), (6, 'a');
--> INSERT 0 4
SELECT tableoid::regclass, * FROM grid WHERE abs(x) <= 5 ORDER BY x;
--> tableoid | x | y
--> grid_1 | -5 | a
--> grid_rest | 1 | NULL
--> grid_2 | 5 | z
DROP TABLE grid;
--> DROP TABLE

-- Foreign keys and triggers.
CREATE TABLE account (id int PRIMARY KEY) PARTITION BY RANGE (id);
--> CREATE TABLE
CREATE TABLE account_low PARTITION OF account FOR VALUES FROM (0) TO (10);
--> CREATE TABLE
CREATE TABLE entry (account int REFERENCES account ON UPDATE CASCADE, n int) PARTITION BY LIST (account);
--> CREATE TABLE
CREATE TABLE entry_1 PARTITION OF entry FOR VALUES IN (1, NULL);
--> CREATE TABLE
CREATE TABLE entry_rest PARTITION OF entry DEFAULT;
--> CREATE TABLE
CREATE TABLE account_high PARTITION OF account FOR VALUES FROM (10) TO (20);
--> CREATE TABLE
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '% % on %: % to %', TG_WHEN, TG_OP, TG_TABLE_NAME, OLD, NEW;
  RETURN CASE TG_OP WHEN 'DELETE' THEN OLD ELSE NEW END; END $$;
--> CREATE FUNCTION
CREATE FUNCTION summarize() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '% became %', (SELECT array_agg(o) FROM o), (SELECT array_agg(n.*) FROM n); RETURN NULL; END $$;
--> CREATE FUNCTION
CREATE TRIGGER early BEFORE INSERT OR UPDATE OR DELETE ON entry FOR EACH ROW EXECUTE FUNCTION report();
--> CREATE TRIGGER
CREATE TRIGGER late AFTER INSERT ON entry FOR EACH ROW WHEN (new.n > 1) EXECUTE FUNCTION report();
--> CREATE TRIGGER
CREATE TRIGGER whole AFTER UPDATE ON entry REFERENCING OLD TABLE o NEW TABLE n EXECUTE FUNCTION summarize();
--> CREATE TRIGGER
\d account
-->         Partitioned table "public.account"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
--> Partition key: RANGE (id)
--> Indexes:
-->     "account_pkey" PRIMARY KEY, btree (id)
--> Referenced by:
-->     TABLE "entry" CONSTRAINT "entry_account_fkey" FOREIGN KEY (account) REFERENCES account(id) ON UPDATE CASCADE
--> Number of partitions: 2 (Use \d+ to list them.)
\d account_high
-->             Table "public.account_high"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
--> Partition of: account FOR VALUES FROM (10) TO (20)
--> Indexes:
-->     "account_high_pkey" PRIMARY KEY, btree (id)
--> Referenced by:
-->     TABLE "entry" CONSTRAINT "entry_account_fkey" FOREIGN KEY (account) REFERENCES account(id) ON UPDATE CASCADE
\d entry_1
-->                Table "public.entry_1"
-->  Column  |  Type   | Collation | Nullable | Default
--> ---------+---------+-----------+----------+---------
-->  account | integer |           |          |
-->  n       | integer |           |          |
--> Partition of: entry FOR VALUES IN (1, NULL)
--> Foreign-key constraints:
-->     TABLE "entry" CONSTRAINT "entry_account_fkey" FOREIGN KEY (account) REFERENCES account(id) ON UPDATE CASCADE
--> Triggers:
-->     early BEFORE INSERT OR DELETE OR UPDATE ON entry_1 FOR EACH ROW EXECUTE FUNCTION report(), ON TABLE entry
-->     late AFTER INSERT ON entry_1 FOR EACH ROW WHEN (new.n > 1) EXECUTE FUNCTION report(), ON TABLE entry
SELECT conrelid::regclass, conname, confrelid::regclass, conislocal, coninhcount, conparentid <> 0 FROM pg_constraint
  WHERE contype = 'f' AND conname LIKE 'entry%' ORDER BY conrelid::regclass::text, 2;
--> conrelid | conname | confrelid | conislocal | coninhcount | ?column?
--> entry | entry_account_fkey | account | t | 0 | f
--> entry | entry_account_fkey1 | account_low | f | 1 | t
--> entry | entry_account_fkey2 | account_high | f | 1 | t
--> entry_1 | entry_account_fkey | account | f | 1 | t
--> entry_rest | entry_account_fkey | account | f | 1 | t
INSERT INTO account VALUES (1), (2);
--> INSERT 0 2
INSERT INTO entry VALUES (1, 1), (2, 2);
--> NOTICE: BEFORE INSERT on entry_1: <NULL> to (1,1)
--> NOTICE: BEFORE INSERT on entry_rest: <NULL> to (2,2)
--> NOTICE: AFTER INSERT on entry_rest: <NULL> to (2,2)
--> INSERT 0 2
INSERT INTO entry VALUES (15, 1);
--> NOTICE: BEFORE INSERT on entry_rest: <NULL> to (15,1)
--> ERROR 23503: insert or update on table "entry_rest" violates foreign key constraint "entry_account_fkey"
--> DETAIL: Key (account)=(15) is not present in table "account".
UPDATE account SET id = 11 WHERE id = 1;
--> NOTICE: BEFORE UPDATE on entry_1: (1,1) to (11,1)
--> NOTICE: BEFORE DELETE on entry_1: (1,1) to <NULL>
--> NOTICE: BEFORE INSERT on entry_rest: <NULL> to (11,1)
--> NOTICE: {"(1,1)"} became {"(11,1)"}
--> UPDATE 1
DELETE FROM account WHERE id = 2;
--> ERROR 23503: update or delete on table "account_low" violates foreign key constraint "entry_account_fkey1" on table "entry"
--> DETAIL: Key (id)=(2) is still referenced from table "entry".
ALTER TABLE account DETACH PARTITION account_high;
--> ERROR 23503: removing partition "account_high" violates foreign key constraint "entry_account_fkey2"
--> DETAIL: Key (account)=(11) is still referenced from table "entry".
DROP TABLE account_high;
--> ERROR 2BP01: cannot drop table account_high because other objects depend on it
--> DETAIL: constraint entry_account_fkey on table entry depends on table account_high
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
TRUNCATE account_low;
--> ERROR 0A000: cannot truncate a table referenced in a foreign key constraint
--> DETAIL: Table "entry" references "account_low".
--> HINT: Truncate table "entry" at the same time, or use TRUNCATE ... CASCADE.
DROP TRIGGER early ON entry_1;
--> ERROR 2BP01: cannot drop trigger early on table entry_1 because trigger early on table entry requires it
--> HINT: You can drop trigger early on table entry instead.
ALTER TABLE entry DETACH PARTITION entry_1;
--> ALTER TABLE
\d entry_1
-->                Table "public.entry_1"
-->  Column  |  Type   | Collation | Nullable | Default
--> ---------+---------+-----------+----------+---------
-->  account | integer |           |          |
-->  n       | integer |           |          |
--> Foreign-key constraints:
-->     "entry_account_fkey" FOREIGN KEY (account) REFERENCES account(id) ON UPDATE CASCADE
DROP TABLE account CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to constraint entry_account_fkey on table entry
--> drop cascades to constraint entry_account_fkey on table entry_1
--> DROP TABLE
\d entry_rest
-->              Table "public.entry_rest"
-->  Column  |  Type   | Collation | Nullable | Default
--> ---------+---------+-----------+----------+---------
-->  account | integer |           |          |
-->  n       | integer |           |          |
--> Partition of: entry DEFAULT
--> Triggers:
-->     early BEFORE INSERT OR DELETE OR UPDATE ON entry_rest FOR EACH ROW EXECUTE FUNCTION report(), ON TABLE entry
-->     late AFTER INSERT ON entry_rest FOR EACH ROW WHEN (new.n > 1) EXECUTE FUNCTION report(), ON TABLE entry
DROP TABLE entry, entry_1;
--> DROP TABLE
DROP FUNCTION report, summarize;
--> DROP FUNCTION

-- Privileges and policies apply to the table that a statement names.
CREATE ROLE partition_user;
--> CREATE ROLE
CREATE TABLE secret (k int, owner text) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE secret_1 PARTITION OF secret FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE secret_2 PARTITION OF secret FOR VALUES IN (2);
--> CREATE TABLE
INSERT INTO secret VALUES (1, 'partition_user'), (2, 'other');
--> INSERT 0 2
GRANT ALL ON secret TO partition_user;
--> GRANT
ALTER TABLE secret ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY own ON secret USING (owner = current_user);
--> CREATE POLICY
SET ROLE partition_user;
--> SET
SELECT * FROM secret;
--> k | owner
--> 1 | partition_user
SELECT * FROM secret_1;
--> ERROR 42501: permission denied for table secret_1
INSERT INTO secret VALUES (1, 'other');
--> ERROR 42501: new row violates row-level security policy for table "secret"
UPDATE secret SET k = 2, owner = 'other';
--> ERROR 42501: new row violates row-level security policy for table "secret"
UPDATE secret SET k = 2 RETURNING *;
--> k | owner
--> 2 | partition_user
--> UPDATE 1
RESET ROLE;
--> RESET
DROP TABLE secret;
--> DROP TABLE
DROP ROLE partition_user;
--> DROP ROLE

-- REINDEX reaches the partitions, and a variable may be named query.
CREATE TABLE rebuilt (k int, v int) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE rebuilt_1 PARTITION OF rebuilt DEFAULT;
--> CREATE TABLE
CREATE INDEX rebuilt_v ON rebuilt (v);
--> CREATE INDEX
INSERT INTO rebuilt VALUES (1, 2);
--> INSERT 0 1
REINDEX INDEX rebuilt_v;
--> REINDEX
REINDEX TABLE CONCURRENTLY rebuilt;
--> REINDEX
CREATE FUNCTION rebuilt_values() RETURNS SETOF int LANGUAGE plpgsql AS $$
DECLARE query text := 'SELECT v FROM rebuilt WHERE v = 2';
BEGIN RETURN QUERY EXECUTE query; END$$;
--> CREATE FUNCTION
SELECT * FROM rebuilt_values();
--> rebuilt_values
--> 2
ALTER TABLE rebuilt_v ATTACH PARTITION rebuilt_1_v_idx DEFAULT;
--> ERROR 42P17: "rebuilt_v" is not a partitioned table
CREATE TEMP TABLE fleeting (k int) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE INDEX fleeting_k ON fleeting (k);
--> CREATE INDEX
DROP INDEX CONCURRENTLY fleeting_k;
--> DROP INDEX

-- A partition two levels below a referenced table is detached concurrently.
CREATE TABLE depots (k int PRIMARY KEY) PARTITION BY RANGE (k);
--> CREATE TABLE
CREATE TABLE depots_east PARTITION OF depots FOR VALUES FROM (10) TO (30) PARTITION BY RANGE (k);
--> CREATE TABLE
CREATE TABLE depots_east_1 PARTITION OF depots_east FOR VALUES FROM (10) TO (20);
--> CREATE TABLE
CREATE TABLE depots_east_2 PARTITION OF depots_east FOR VALUES FROM (20) TO (30);
--> CREATE TABLE
CREATE TABLE crates (k int REFERENCES depots);
--> CREATE TABLE
INSERT INTO depots VALUES (11), (21);
--> INSERT 0 2
INSERT INTO crates VALUES (21);
--> INSERT 0 1
ALTER TABLE depots_east DETACH PARTITION depots_east_2 CONCURRENTLY;
--> ERROR 23503: removing partition "depots_east_2" violates foreign key constraint "crates_k_fkey3"
--> DETAIL: Key (k)=(21) is still referenced from table "crates".
ALTER TABLE depots_east DETACH PARTITION depots_east_1 CONCURRENTLY;
--> ALTER TABLE
INSERT INTO crates VALUES (11);
--> ERROR 23503: insert or update on table "crates" violates foreign key constraint "crates_k_fkey"
--> DETAIL: Key (k)=(11) is not present in table "depots".
SELECT * FROM depots;
--> k
--> 21
CREATE TABLE chain (k int PRIMARY KEY, next int REFERENCES chain) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE chain_1 PARTITION OF chain FOR VALUES IN (1);
--> CREATE TABLE
ALTER TABLE chain DETACH PARTITION chain_1 CONCURRENTLY;
--> ALTER TABLE

-- Foreign keys are validated across a whole hierarchy, also where the statement has just rewritten a partition.
INSERT INTO chain_1 VALUES (1, NULL);
--> INSERT 0 1
CREATE TABLE chain_2 (k int NOT NULL, next int);
--> CREATE TABLE
INSERT INTO chain_2 VALUES (2, 3);
--> INSERT 0 1
CREATE INDEX ON chain (next);
--> CREATE INDEX
ALTER TABLE chain ATTACH PARTITION chain_2 FOR VALUES IN (2, 3);
--> ERROR 23503: insert or update on table "chain_2" violates foreign key constraint "chain_next_fkey"
--> DETAIL: Key (next)=(3) is not present in table "chain".
INSERT INTO chain_2 VALUES (3, 2);
--> INSERT 0 1
ALTER TABLE chain ATTACH PARTITION chain_2 FOR VALUES IN (2, 3);
--> ALTER TABLE
SET enable_seqscan = off;
--> SET
SELECT k FROM chain WHERE next = 2;
--> k
--> 3
RESET enable_seqscan;
--> RESET
ALTER TABLE chain DETACH PARTITION chain_2;
--> ERROR 23503: removing partition "chain_2" violates foreign key constraint "chain_next_fkey1"
--> DETAIL: Key (next)=(3) is still referenced from table "chain".
ALTER TABLE chain ALTER next TYPE bigint;
--> ALTER TABLE
ALTER TABLE chain ALTER next TYPE int USING next + 1;
--> ERROR 23503: insert or update on table "chain_2" violates foreign key constraint "chain_next_fkey"
--> DETAIL: Key (next)=(4) is not present in table "chain".
CREATE TABLE slots (k int, n int, PRIMARY KEY (k, n)) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE slots_1 PARTITION OF slots FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE slots_2 PARTITION OF slots FOR VALUES IN (2);
--> CREATE TABLE
CREATE TABLE parcels (k int, n int, FOREIGN KEY (k, n) REFERENCES slots);
--> CREATE TABLE
INSERT INTO slots VALUES (1, 1), (2, 1);
--> INSERT 0 2
INSERT INTO parcels SELECT * FROM slots;
--> INSERT 0 2
ALTER TABLE parcels ALTER n TYPE bigint;
--> ALTER TABLE
ALTER TABLE slots ALTER n TYPE bigint;
--> ALTER TABLE
ALTER TABLE slots ALTER n TYPE int USING n + k - 1;
--> ERROR 23503: insert or update on table "parcels" violates foreign key constraint "parcels_k_n_fkey"
--> DETAIL: Key (k, n)=(2, 1) is not present in table "slots".
ALTER TABLE slots ALTER n TYPE text;
--> ERROR 42804: foreign key constraint "parcels_k_n_fkey" cannot be implemented
--> DETAIL: Key columns "n" and "n" are of incompatible types: bigint and text.

-- A table that is too large to be indexed in one step gets its parent's keys when it is attached.
CREATE TABLE slots_3 (k int NOT NULL, n bigint NOT NULL);
--> CREATE TABLE
INSERT INTO slots_3 SELECT 3, generate_series(1, 1500);
--> INSERT 0 1500
ALTER TABLE slots ATTACH PARTITION slots_3 FOR VALUES IN (3);
--> ALTER TABLE
SELECT * FROM slots WHERE (k, n) = (3, 1200);
--> k | n
--> 3 | 1200
-- A row that a key has never checked does not keep another partition from being detached.
CREATE TABLE strays (k int, n bigint);
--> CREATE TABLE
INSERT INTO strays VALUES (1, 99);
--> INSERT 0 1
ALTER TABLE strays ADD FOREIGN KEY (k, n) REFERENCES slots NOT VALID;
--> ALTER TABLE
ALTER TABLE slots DETACH PARTITION slots_3;
--> ALTER TABLE
ALTER TABLE slots DETACH PARTITION slots_1;
--> ERROR 23503: removing partition "slots_1" violates foreign key constraint "parcels_k_n_fkey1"
--> DETAIL: Key (k, n)=(1, 1) is still referenced from table "parcels".
ALTER TABLE chain ALTER next SET NOT NULL, ALTER next DROP NOT NULL;
--> ALTER TABLE
CREATE TABLE fleeting (k int) PARTITION BY LIST (k);
--> CREATE TABLE
ALTER TABLE fleeting SET UNLOGGED;
--> ERROR 42P16: cannot change logged status of table "fleeting" because it is temporary
SELECT relpersistence FROM pg_class WHERE oid = 'fleeting'::regclass;
--> relpersistence
--> t
