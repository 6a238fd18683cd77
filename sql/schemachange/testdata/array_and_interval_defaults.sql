-- Migration tools compare the text of a default with their model, so it must have PostgreSQL's casts.
CREATE DOMAIN hours AS interval hour;
--> CREATE DOMAIN
CREATE DOMAIN codes AS varchar(3)[];
--> CREATE DOMAIN
CREATE TABLE stored_defaults (
    empty_limited varchar(5)[] DEFAULT ARRAY[]::varchar(5)[],
    empty_plain varchar(5)[] DEFAULT ARRAY[]::varchar[],
    empty_other bigint[] DEFAULT ARRAY[]::integer[],
    words varchar(5)[] DEFAULT ARRAY['x'],
    wider bigint[] DEFAULT ARRAY[1, 2],
    rounded numeric(5, 2)[] DEFAULT ARRAY[[1.555], [2]],
    in_domain codes DEFAULT ARRAY['x'],
    empty_in_domain codes DEFAULT ARRAY[]::text[],
    one_hour interval hour DEFAULT '1',
    minutes interval minute to second(1) DEFAULT '1:02.55',
    unset interval hour DEFAULT NULL,
    plain interval DEFAULT '1'
);
--> CREATE TABLE
SELECT column_name, column_default FROM information_schema.columns
WHERE table_name = 'stored_defaults' ORDER BY ordinal_position;
--> column_name | column_default
--> empty_limited | (ARRAY[]::character varying[])::character varying(5)[]
--> empty_plain | ARRAY[]::character varying[]
--> empty_other | ARRAY[]::integer[]
--> words | ARRAY['x'::text]
--> wider | ARRAY[1, 2]
--> rounded | ARRAY[ARRAY[1.555], (ARRAY[2])::numeric[]]
--> in_domain | ARRAY['x'::text]
--> empty_in_domain | ARRAY[]::text[]
--> one_hour | '01:00:00'::interval hour
--> minutes | '00:01:02.6'::interval minute to second(1)
--> unset | NULL
--> plain | '00:00:01'::interval
\d stored_defaults
-->                                                 Table "public.stored_defaults"
-->      Column      |             Type             | Collation | Nullable |                       Default
--> -----------------+------------------------------+-----------+----------+------------------------------------------------------
-->  empty_limited   | character varying(5)[]       |           |          | ARRAY[]::character varying[]::character varying(5)[]
-->  empty_plain     | character varying(5)[]       |           |          | ARRAY[]::character varying[]
-->  empty_other     | bigint[]                     |           |          | ARRAY[]::integer[]
-->  words           | character varying(5)[]       |           |          | ARRAY['x'::text]
-->  wider           | bigint[]                     |           |          | ARRAY[1, 2]
-->  rounded         | numeric(5,2)[]               |           |          | ARRAY[ARRAY[1.555], ARRAY[2]::numeric[]]
-->  in_domain       | codes                        |           |          | ARRAY['x'::text]
-->  empty_in_domain | codes                        |           |          | ARRAY[]::text[]
-->  one_hour        | interval hour                |           |          | '01:00:00'::interval hour
-->  minutes         | interval minute to second(1) |           |          | '00:01:02.6'::interval minute to second(1)
-->  unset           | interval hour                |           |          |
-->  plain           | interval                     |           |          | '00:00:01'::interval
INSERT INTO stored_defaults DEFAULT VALUES;
--> INSERT 0 1
ALTER TABLE stored_defaults ADD added interval day DEFAULT '2', ADD in_hours hours DEFAULT '1',
    ADD list smallint[] DEFAULT ARRAY[3];
--> ALTER TABLE
TABLE stored_defaults;
--> empty_limited | empty_plain | empty_other | words | wider | rounded | in_domain | empty_in_domain | one_hour | minutes | unset | plain | added | in_hours | list
--> {} | {} | {} | {x} | {1,2} | {{1.56},{2.00}} | {x} | {} | 01:00:00 | 00:01:02.6 | NULL | 00:00:01 | 2 days | 01:00:00 | {3}
ALTER TABLE stored_defaults ALTER words SET DEFAULT ARRAY['too long'];
--> ALTER TABLE
INSERT INTO stored_defaults DEFAULT VALUES;
--> ERROR 22001: value too long for type character varying(5)
