-- Functions whose declarations have changed between versions 15 and 17.
CREATE TABLE events (at timestamptz);
--> CREATE TABLE
CREATE INDEX ON events (date_trunc('day', at, 'Europe/Paris'));
--> CREATE INDEX
PREPARE one AS SELECT 1;
--> PREPARE
SELECT name, result_types, from_sql FROM pg_prepared_statement();
--> name | result_types | from_sql
--> one | {integer} | t
SELECT rule_number, file_name, line_number FROM pg_hba_file_rules() WHERE line_number < 0;
--> rule_number | file_name | line_number
SELECT string_agg(delimiter => ',', value => 'a');
--> ERROR 0A000 at 8: aggregates cannot use named arguments
SELECT typlen FROM pg_type WHERE typname = 'aclitem';
--> typlen
--> 16
