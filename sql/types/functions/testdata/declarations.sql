-- Functions whose declarations have changed between versions 15 and 17.
CREATE TABLE events (at timestamptz);
--> CREATE TABLE
CREATE INDEX ON events (date_trunc('day', at, 'Europe/Paris'));
--> CREATE INDEX
SELECT string_agg(delimiter => ',', value => 'a');
--> ERROR 0A000 at 8: aggregates cannot use named arguments
SELECT typlen FROM pg_type WHERE typname = 'aclitem';
--> typlen
--> 16
