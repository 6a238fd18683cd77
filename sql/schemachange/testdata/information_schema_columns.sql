-- Tools generate models from these columns.
CREATE DOMAIN required AS integer NOT NULL;
--> CREATE DOMAIN
CREATE DOMAIN span AS interval year to month;
--> CREATE DOMAIN
CREATE TABLE described (
    a required, b required[], c interval, d interval(2), e interval day to second(2), f span, g interval hour[]
);
--> CREATE TABLE
SELECT column_name, is_nullable, interval_type FROM information_schema.columns
WHERE table_name = 'described' ORDER BY ordinal_position;
--> column_name | is_nullable | interval_type
--> a | NO | NULL
--> b | YES | NULL
--> c | YES | NULL
--> d | YES | NULL
--> e | YES | DAY TO SECOND(2)
--> f | YES | YEAR TO MONTH
--> g | YES | NULL

-- Some copy parts of the views' definitions, with their casts.
SELECT relname::information_schema.sql_identifier, relkind::text::information_schema.character_data,
    '{a}'::information_schema.sql_identifier[] AS list,
    '2020-01-01 00:00:00.126+00'::information_schema.time_stamp AS rounded
FROM pg_class WHERE relname = 'described';
--> relname | relkind | list | rounded
--> described | r | {a} | 2020-01-01 00:00:00.13+00
