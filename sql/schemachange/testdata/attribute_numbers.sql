-- Hidden row IDs and index expressions leave no gaps in the numbers of columns.
CREATE TABLE log (line text);
--> CREATE TABLE
CREATE INDEX ON log (lower(line)) WHERE line <> '';
--> CREATE INDEX
ALTER TABLE log ADD COLUMN gone int, ADD COLUMN n serial UNIQUE CHECK (n > 0), ADD COLUMN next int;
--> ALTER TABLE
ALTER TABLE log DROP COLUMN gone, ADD FOREIGN KEY (next) REFERENCES log (n);
--> ALTER TABLE
COMMENT ON COLUMN log.n IS 'counter';
--> COMMENT
CREATE STATISTICS log_pairs ON n, next FROM log;
--> CREATE STATISTICS
SELECT attnum, attname FROM pg_attribute WHERE attrelid = 'log'::regclass AND attnum > 0 ORDER BY 1;
--> attnum | attname
--> 1 | line
--> 2 | ........pg.dropped.2........
--> 3 | n
--> 4 | next
SELECT relnatts FROM pg_class WHERE relname = 'log';
--> relnatts
--> 4
SELECT column_name, ordinal_position FROM information_schema.columns WHERE table_name = 'log' ORDER BY 2;
--> column_name | ordinal_position
--> line | 1
--> n | 3
--> next | 4
SELECT indkey FROM pg_index WHERE indrelid = 'log'::regclass ORDER BY indexrelid;
--> indkey
--> 0
--> 3
SELECT conname, conkey, confkey FROM pg_constraint WHERE conrelid = 'log'::regclass ORDER BY 1;
--> conname | conkey | confkey
--> log_n_check | {3} | NULL
--> log_n_key | {3} | NULL
--> log_next_fkey | {4} | {3}
SELECT adnum FROM pg_attrdef WHERE adrelid = 'log'::regclass;
--> adnum
--> 3
SELECT refobjsubid FROM pg_depend WHERE objid = 'log_n_seq'::regclass AND deptype = 'a';
--> refobjsubid
--> 3
SELECT objsubid, col_description(objoid, objsubid) FROM pg_description WHERE objoid = 'log'::regclass;
--> objsubid | col_description
--> 3 | counter
SELECT stxkeys FROM pg_statistic_ext;
--> stxkeys
--> 3 4
CREATE VIEW lines AS SELECT line FROM log;
--> CREATE VIEW
COMMENT ON COLUMN lines.line IS 'text of the line';
--> COMMENT
SELECT col_description('lines'::regclass, 1);
--> col_description
--> text of the line
\d log
-->                             Table "public.log"
-->  Column |  Type   | Collation | Nullable |            Default
--> --------+---------+-----------+----------+--------------------------------
-->  line   | text    |           |          |
-->  n      | integer |           | not null | nextval('log_n_seq'::regclass)
-->  next   | integer |           |          |
--> Indexes:
-->     "log_lower_idx" btree (lower(line)) WHERE line <> ''::text
-->     "log_n_key" UNIQUE CONSTRAINT, btree (n)
--> Check constraints:
-->     "log_n_check" CHECK (n > 0)
--> Foreign-key constraints:
-->     "log_next_fkey" FOREIGN KEY (next) REFERENCES log(n)
--> Referenced by:
-->     TABLE "log" CONSTRAINT "log_next_fkey" FOREIGN KEY (next) REFERENCES log(n)
--> Statistics objects:
-->     "public.log_pairs" ON n, next FROM log
