-- Hidden row IDs and index expressions leave no gaps in the numbers of columns.
CREATE TABLE log (line text);
CREATE INDEX ON log (lower(line)) WHERE line <> '';
ALTER TABLE log ADD COLUMN gone int, ADD COLUMN n serial UNIQUE CHECK (n > 0), ADD COLUMN next int;
ALTER TABLE log DROP COLUMN gone, ADD FOREIGN KEY (next) REFERENCES log (n);
COMMENT ON COLUMN log.n IS 'counter';
CREATE STATISTICS log_pairs ON n, next FROM log;
SELECT attnum, attname FROM pg_attribute WHERE attrelid = 'log'::regclass AND attnum > 0 ORDER BY 1;
SELECT relnatts FROM pg_class WHERE relname = 'log';
SELECT column_name, ordinal_position FROM information_schema.columns WHERE table_name = 'log' ORDER BY 2;
SELECT indkey FROM pg_index WHERE indrelid = 'log'::regclass ORDER BY indexrelid;
SELECT conname, conkey, confkey FROM pg_constraint WHERE conrelid = 'log'::regclass ORDER BY 1;
SELECT adnum FROM pg_attrdef WHERE adrelid = 'log'::regclass;
SELECT refobjsubid FROM pg_depend WHERE objid = 'log_n_seq'::regclass AND deptype = 'a';
SELECT objsubid, col_description(objoid, objsubid) FROM pg_description WHERE objoid = 'log'::regclass;
SELECT stxkeys FROM pg_statistic_ext;
CREATE VIEW lines AS SELECT line FROM log;
COMMENT ON COLUMN lines.line IS 'text of the line';
SELECT col_description('lines'::regclass, 1);
\d log
