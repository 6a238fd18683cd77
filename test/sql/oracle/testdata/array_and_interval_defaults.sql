-- Migration tools compare the text of a default with their model, so it must have PostgreSQL's casts.
CREATE DOMAIN hours AS interval hour;
CREATE DOMAIN codes AS varchar(3)[];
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
SELECT column_name, column_default FROM information_schema.columns
WHERE table_name = 'stored_defaults' ORDER BY ordinal_position;
\d stored_defaults
INSERT INTO stored_defaults DEFAULT VALUES;
ALTER TABLE stored_defaults ADD added interval day DEFAULT '2', ADD in_hours hours DEFAULT '1',
    ADD list smallint[] DEFAULT ARRAY[3];
\x
TABLE stored_defaults;
ALTER TABLE stored_defaults ALTER words SET DEFAULT ARRAY['too long'];
INSERT INTO stored_defaults DEFAULT VALUES;
