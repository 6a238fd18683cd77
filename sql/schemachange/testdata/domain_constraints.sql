-- Every way to make a value of a domain, or of a type that contains one, checks the domain's constraints exactly where
-- PostgreSQL does. Each case runs for a NOT NULL constraint and for a CHECK constraint, and is rolled back.
--
-- In a case, # is an integer that violates the constraint and @ is the same as an untyped literal. %a, %r, %j and %x
-- are its text within an array, a row, JSON and XML. The table old already has such values, and t is empty.
CREATE EXTENSION hstore;
--> CREATE EXTENSION
CREATE EXTENSION tablefunc;
--> CREATE EXTENSION
CREATE DOMAIN two AS int[] CHECK (cardinality(VALUE) IS NOT DISTINCT FROM 2);
--> CREATE DOMAIN
CREATE DOMAIN object AS jsonb CHECK (jsonb_typeof(VALUE) = 'object');
--> CREATE DOMAIN
CREATE DOMAIN word AS varchar(5) CHECK (VALUE = lower(VALUE));
--> CREATE DOMAIN
CREATE DOMAIN filled AS int4range CHECK (NOT isempty(VALUE));
--> CREATE DOMAIN
CREATE TABLE cases (n serial PRIMARY KEY, text text);
--> CREATE TABLE
COPY cases (text) FROM STDIN;
SELECT #::d
SELECT @::d
SELECT @::d::d2
SELECT #::d2
SELECT (#::int8)::d
SELECT (#::text)::d
SELECT d(#)
SELECT x::d FROM old
SELECT x::d2 FROM old
SELECT x::int::d FROM old
SELECT x::d FROM (SELECT x FROM old OFFSET 0) s
SELECT x::d FROM (SELECT x FROM old UNION SELECT x FROM old) s
SELECT xs::d[] FROM old
SELECT xs::da FROM old
SELECT xs::d2[] FROM old
SELECT xr::r FROM old
SELECT xr::dr FROM old
SELECT xr::text::r FROM old
SELECT (SELECT x FROM old)::d
SELECT (SELECT x FROM t)::d
SELECT t.x::d FROM old LEFT JOIN t ON false
SELECT t.x::d2 FROM old LEFT JOIN t ON false
SELECT t.x, t.x IS NULL FROM old LEFT JOIN t ON false
SELECT t::t FROM old LEFT JOIN t ON false
SELECT x IS NULL, x > 0, (SELECT count(x) FROM old) FROM old
SELECT count(*) FROM old WHERE x IS NULL OR x < 0
SELECT count(*) FROM (SELECT #::d) s
SELECT #::d WHERE false
SELECT CASE WHEN k = 0 THEN #::d END FROM old
SELECT (#::d) IS NULL
SELECT ARRAY[#]::d[]
SELECT ARRAY[ARRAY[#]]::d[]
SELECT ARRAY[x]::d[] FROM old
SELECT ARRAY[x] FROM old
SELECT ARRAY[x, #] FROM old
SELECT ARRAY[1::d, @]
SELECT ARRAY(SELECT x FROM old)::d[]
SELECT '{%a}'::d[]
SELECT '{%a}'::da
SELECT '{%a}'::int[]::d[]
SELECT '{%a}'::text::d[]
SELECT NULL::d[]
SELECT NULL::da
SELECT '{}'::d[]
SELECT string_to_array('%a', ',', 'NULL')::d[]
SELECT array_append(ARRAY[1::d], @)
SELECT array_append(ARRAY[1::d], #)
SELECT array_append(ARRAY[1::d], x) FROM old
SELECT array_prepend(@, ARRAY[1::d])
SELECT ARRAY[1::d] || '{%a}'
SELECT ARRAY[1::d] || ARRAY[#]
SELECT array_cat(ARRAY[1::d], '{%a}')
SELECT array_replace(ARRAY[1::d], 1::d, @)
SELECT array_remove(ARRAY[1::d], @)
SELECT array_position(ARRAY[1::d], @)
SELECT array_fill(x, ARRAY[2]) FROM old
SELECT array_fill(#, ARRAY[2])::d[]
SELECT ARRAY[1::d] = '{%a}'
SELECT ARRAY[1::d] @> '{%a}'
SELECT 1::d = @
SELECT 1::d IN (@, 2)
SELECT 1::d = ANY ('{%a}')
SELECT (ARRAY[1::d])[5]
SELECT (ARRAY[1::d])[5]::d
SELECT array_agg(x) FROM old
SELECT unnest(xs) FROM old
SELECT u FROM old, unnest(xs) u
SELECT u.* FROM old, unnest(ARRAY[xr]) u
SELECT u.* FROM unnest(ARRAY[NULL::r]) u
SELECT lag(1::d) OVER ()
SELECT lag(1::d, 1, @) OVER ()
SELECT lag(1::d, 1, #) OVER ()
SELECT ROW(#, 1)::r
SELECT ROW(@, 1)::r
SELECT ROW(x, 1)::r FROM old
SELECT ROW(x, 1)::dr FROM old
SELECT ROW(ROW(#, 1))::rr
SELECT ROW(xr)::rr FROM old
SELECT ROW(NULL)::rr
SELECT s::r FROM (SELECT #, 1) s
SELECT s::r FROM (SELECT x, 1 FROM old) s
SELECT '(%r,1)'::r
SELECT '(%r,1)'::dr
SELECT '("(%r,1)")'::rr
SELECT '{"(%r,1)"}'::r[]
SELECT '(%r,1)'::text::r
SELECT ARRAY[ROW(#, 1)]::r[]
SELECT ARRAY[ROW(1, 1)::r, ROW(#, 1)]
SELECT ARRAY[ROW(1, 1)::r, '(%r,1)']
SELECT ROW(1, 1)::r = '(%r,1)'::r
SELECT NULL::r
SELECT (NULL::r).a
SELECT (NULL::r).*
SELECT NULL::dr
SELECT coalesce(x, @) FROM old
SELECT coalesce(x, x), pg_typeof(coalesce(x, x)) FROM old
SELECT coalesce(NULL::d[], '{%a}')
SELECT coalesce(NULL::r, '(%r,1)')
SELECT coalesce(NULL::r, ROW(#, 1))
SELECT CASE WHEN k = 0 THEN 1::d END FROM old
SELECT CASE WHEN k = 0 THEN 1::d ELSE @ END FROM old
SELECT CASE WHEN k = 0 THEN xs ELSE '{%a}' END FROM old
SELECT nullif(1::d, 1), greatest(1::d, @), least(1::d, @)
SELECT 1::d UNION ALL SELECT @
SELECT ARRAY[1::d] UNION ALL SELECT '{%a}'
SELECT ROW(1, 1)::r UNION ALL SELECT '(%r,1)'
VALUES (1::d), (@)
VALUES (ARRAY[1::d]), ('{%a}')
SELECT x FROM old GROUP BY ROLLUP (x) ORDER BY 1
SELECT max(x), min(x) FROM t
SELECT x FROM old FULL JOIN t USING (x)
SELECT json_populate_record(NULL::r, '{"a": %j}')
SELECT json_populate_record(NULL::r, '{"b": 1}')
SELECT json_populate_record(NULL::r, '{}')
SELECT json_populate_record(NULL::r, NULL)
SELECT json_populate_record(NULL::dr, '{"a": %j}')
SELECT json_populate_record(NULL::rr, '{"r": {"a": %j}}')
SELECT json_populate_record(NULL::rr, '{"r": "(%r,1)"}')
SELECT json_populate_record(NULL::rr, '{"r": null}')
SELECT jsonb_populate_record(NULL::ra, '{"xs": [%j]}')
SELECT * FROM jsonb_populate_record(NULL::r, '{"a": %j}')
SELECT b FROM jsonb_populate_record(NULL::r, '{"a": %j}')
SELECT * FROM jsonb_populate_record(NULL::r, NULL)
SELECT * FROM jsonb_populate_recordset(NULL::r, '[{"a": %j}]')
SELECT json_populate_recordset(NULL::r, '[{"a": %j}]')
SELECT populate_record(NULL::r, 'a=>%a'::hstore)
SELECT populate_record(NULL::r, 'b=>1'::hstore)
SELECT ROW(1, 1)::r #= 'a=>%a'::hstore
SELECT takes(#), 1
SELECT takes(@)
SELECT takes(x) FROM old
SELECT takes_sql(#)
SELECT takes_sql(@)
SELECT takes_sql(x) FROM old
SELECT takes_strict(#)
SELECT takes_array('{%a}')
SELECT takes_array(ARRAY[#])
SELECT takes_array(xs) FROM old
SELECT takes_row(ROW(#, 1))
SELECT takes_row('(%r,1)')
SELECT takes_row(xr) FROM old
SELECT takes_many(1, #)
SELECT takes_many(1, @)
SELECT takes_many(VARIADIC '{%a}')
SELECT takes_any(1::d, @)
SELECT takes_compatible(1::d, @)
SELECT * FROM takes_set(#)
SELECT * FROM takes_set(@)
SELECT 1 <+> #
SELECT 1 <+> ANY (ARRAY[#])
SELECT 1 <+> ANY ('{%a}')
SELECT 1 <+> ANY (SELECT #)
SELECT total(#)
SELECT total(@)
SELECT total(@) OVER ()
SELECT total(x) FROM old
SELECT total(x) FROM t
CALL proc(#)
CALL proc(@)
CALL proc_out(NULL)
sql (a d DEFAULT #) RETURNS int: SELECT 1
sql () RETURNS d: SELECT #
sql () RETURNS d: SELECT @
sql () RETURNS d: SELECT x FROM old
sql () RETURNS d: SELECT 1 WHERE false
sql () RETURNS d: SELECT x FROM t
sql () RETURNS d: SELECT 1; SELECT #
sql () RETURNS d[]: SELECT ARRAY[#]
sql () RETURNS d[]: SELECT 1; SELECT ARRAY[#]
sql () RETURNS d[]: SELECT xs FROM old
sql () RETURNS SETOF d: SELECT #
sql () RETURNS SETOF d: SELECT x FROM old
sql () RETURNS r: SELECT #, 1
sql () RETURNS r: SELECT x, 1 FROM old
sql () RETURNS r: SELECT ROW(#, 1)::r
sql () RETURNS r: SELECT xr FROM old
sql () RETURNS r: SELECT 1, 1 WHERE false
sql () RETURNS SETOF r: SELECT #, 1
sql () RETURNS SETOF old: SELECT * FROM old
sql () RETURNS TABLE (a d, b int): SELECT #, 1
sql (OUT a d, OUT b int): SELECT #, 1
sql (OUT a d, OUT b int): SELECT 1, 1 WHERE false
plpgsql () RETURNS d: BEGIN RETURN #; END
plpgsql () RETURNS d: BEGIN RETURN @; END
plpgsql () RETURNS d: BEGIN RETURN (SELECT x FROM old); END
plpgsql () RETURNS d: BEGIN RETURN (SELECT x FROM t); END
plpgsql () RETURNS d[]: BEGIN RETURN ARRAY[#]; END
plpgsql () RETURNS d[]: BEGIN RETURN '{%a}'; END
plpgsql () RETURNS d[]: BEGIN RETURN (SELECT xs FROM old); END
plpgsql () RETURNS r: BEGIN RETURN (SELECT ROW(x, 1) FROM old); END
plpgsql () RETURNS r: BEGIN RETURN (SELECT xr FROM old); END
plpgsql () RETURNS r: BEGIN RETURN NULL; END
plpgsql () RETURNS dr: BEGIN RETURN (SELECT xr FROM old); END
plpgsql (OUT a d): BEGIN END
plpgsql (OUT a d, OUT b int): BEGIN END
plpgsql (OUT a d, OUT b int): BEGIN a := #; END
plpgsql () RETURNS SETOF d: BEGIN RETURN NEXT #; END
plpgsql () RETURNS SETOF d: BEGIN RETURN NEXT (SELECT x FROM old); END
plpgsql () RETURNS SETOF d: BEGIN RETURN QUERY SELECT x FROM old; END
plpgsql () RETURNS SETOF r: BEGIN RETURN NEXT NULL; END
plpgsql () RETURNS SETOF r: DECLARE v r; BEGIN RETURN NEXT v; END
plpgsql () RETURNS SETOF r: BEGIN RETURN QUERY SELECT x, 1 FROM old; END
plpgsql () RETURNS SETOF old: BEGIN RETURN QUERY EXECUTE 'TABLE old'; END
plpgsql () RETURNS TABLE (a d, b int): BEGIN RETURN NEXT; END
block v d: NULL
block v d := #: NULL
block v d := 1: v := #
block v d := 1: v := @
block v d := 1: v := (SELECT x FROM old)
block v d := 1: v := x FROM t
block v d := 1: SELECT # INTO v
block v d := 1: SELECT x INTO v FROM old
block v d := 1: SELECT x INTO v FROM t
block v d := 1: SELECT 1 INTO v WHERE false
block v d := 1: EXECUTE 'SELECT x FROM old' INTO v
block v d := 1: EXECUTE 'SELECT #' INTO v
block v d := 1: FOR v IN SELECT # LOOP END LOOP
block v d := 1: FOR v IN SELECT x FROM old LOOP END LOOP
block v d := 1: FOR v IN SELECT x FROM t LOOP END LOOP
block v d := 1: FOREACH v IN ARRAY ARRAY[#] LOOP END LOOP
block v d := 1: FOREACH v IN ARRAY (SELECT xs FROM old) LOOP END LOOP
block v d := 1; w int: SELECT 1 INTO w, v
block v d := 1; w record: SELECT * INTO w FROM old; v := w.x
block v old.x%TYPE: NULL
block v d2 := 1: v := (SELECT x FROM old)
block v d[]: v := ARRAY[#]
block v d[]: v := '{%a}'
block v d[]: v := xs FROM old
block v d[]: SELECT xs INTO v FROM old
block v d[]: v[1] := #
block v d[]: v[1] := x FROM old
block v d[] := '{1}': v[3] := 1
block v d[] := '{1}': v[1:1] := ARRAY[#]
block v d[] := '{1}': v := v || @
block v d[]: SELECT xs INTO v FROM old; v[2] := 1
block v da := '{1}': v[1] := #
block v da := '{1}': v[3] := 1
block v r: NULL
block v r: v := NULL
block v r: v.a := #
block v r: v.b := 1
block v r: v := ROW(#, 1)
block v r: v := '(%r,1)'
block v r: v := xr FROM old
block v r: v := ROW(x, 1) FROM old
block v r: SELECT #, 1 INTO v
block v r: SELECT x, 1 INTO v FROM old
block v r: SELECT x, 1 INTO v FROM t
block v r: SELECT 1, 1 INTO v WHERE false
block v r: SELECT INTO v FROM old
block v r: SELECT # INTO v.a
block v r: SELECT x INTO v.a FROM t
block v r: FOR v IN SELECT #, 1 LOOP END LOOP
block v r: FOR v IN SELECT 1, 1 WHERE false LOOP END LOOP
block v r: FOREACH v IN ARRAY ARRAY[NULL::r] LOOP END LOOP
block v old: SELECT * INTO v FROM old
block v old: SELECT * INTO v FROM old; v.k := 2
block v t: UPDATE t SET k = 1 RETURNING * INTO v
block v t: EXECUTE 'TABLE t' INTO v
block v t; c CURSOR FOR TABLE t: OPEN c; FETCH c INTO v
block v dr: v.b := 1
block v dr: SELECT 1, 1 INTO v WHERE false
block v dr: SELECT x, 1 INTO v FROM old
block v rr: v.r.a := #
block v rr: v.r.b := 1
block v r[]: v[1].a := #
block v r[]: v[1].b := 1
block v record: SELECT 1::d AS a INTO v; v.a := #
block v record: SELECT x INTO v FROM t
block v int; c CURSOR (p d) FOR SELECT 1: OPEN c(#)
block v d := 1: CALL proc_out(v)
block v d := 1: GET DIAGNOSTICS v = ROW_COUNT
INSERT INTO t (x) VALUES (#) RETURNING x
INSERT INTO t (x) VALUES (@) RETURNING x
INSERT INTO t (x) VALUES (1), (@) RETURNING x
INSERT INTO t (k) VALUES (1) RETURNING x
INSERT INTO t (k, x) VALUES (1, DEFAULT), (2, 1) RETURNING x
INSERT INTO t DEFAULT VALUES RETURNING x
INSERT INTO t (k) SELECT 1 WHERE false RETURNING x
INSERT INTO t (x) SELECT # RETURNING x
INSERT INTO t (x) SELECT @ RETURNING x
INSERT INTO t (x) SELECT x FROM old RETURNING x
INSERT INTO t (x) SELECT x FROM old GROUP BY x RETURNING x
INSERT INTO t (x) SELECT x FROM old UNION SELECT x FROM old RETURNING x
INSERT INTO t (x) VALUES ((SELECT x FROM t)) RETURNING x
INSERT INTO t (x) SELECT t.x FROM old LEFT JOIN t ON false RETURNING x
INSERT INTO t (x) SELECT 1::d UNION ALL SELECT @ RETURNING x
INSERT INTO t (x) SELECT CASE WHEN k = 0 THEN 1::d ELSE @ END FROM old RETURNING x
INSERT INTO t (x) SELECT coalesce(x, x) FROM old RETURNING x
INSERT INTO t (x) SELECT nullif(1::d, 1) RETURNING x
INSERT INTO t (x) SELECT lag(1::d, 1, @) OVER () RETURNING x
INSERT INTO t (x) SELECT -(1::d) RETURNING x
INSERT INTO t (x) SELECT abs(x) - 2 FROM old RETURNING x
INSERT INTO t (x) SELECT max(x) FROM old RETURNING x
INSERT INTO t (x) SELECT xs[1] FROM old RETURNING x
INSERT INTO t (x) SELECT (xr).a FROM old RETURNING x
INSERT INTO t (x) SELECT unnest(ARRAY[1::d] || @) RETURNING x
INSERT INTO old SELECT * FROM old RETURNING x
INSERT INTO parts (xs) VALUES ('{%a}') RETURNING xs
INSERT INTO parts (xs) VALUES (ARRAY[#]) RETURNING xs
INSERT INTO parts (xs) VALUES (ARRAY[1::d] || #) RETURNING xs
INSERT INTO parts (xs) VALUES (array_append(ARRAY[1::d], @)) RETURNING xs
INSERT INTO parts (xs) SELECT array_agg(x) FROM old RETURNING xs
INSERT INTO parts (xs[1]) VALUES (#) RETURNING xs
INSERT INTO parts (xs[1], xs[3]) VALUES (1, 1) RETURNING xs
INSERT INTO parts (xr) VALUES (ROW(#, 1)) RETURNING xr
INSERT INTO parts (xr) VALUES ('(%r,1)') RETURNING xr
INSERT INTO parts (xr.a) VALUES (#) RETURNING xr
INSERT INTO parts (xr.b) VALUES (1) RETURNING xr
INSERT INTO parts DEFAULT VALUES RETURNING xr
UPDATE old SET k = 2 RETURNING x
UPDATE old SET x = x RETURNING x
UPDATE old SET x = # RETURNING x
UPDATE old SET x = @ RETURNING x
UPDATE old SET x = DEFAULT RETURNING x
UPDATE old SET (k, x) = (SELECT 1, #) RETURNING x
UPDATE old SET (k, x) = (SELECT 1, 1 WHERE false) RETURNING x
UPDATE old SET (k, x) = (SELECT k, x FROM t) RETURNING x
UPDATE old SET xs[2] = 1 RETURNING xs
UPDATE old SET xs[1] = # RETURNING xs
UPDATE old SET xs[1:1] = '{%a}' RETURNING xs
UPDATE old SET xs = xs || 1::d RETURNING xs
UPDATE old SET xr.b = 2 RETURNING xr
UPDATE old SET xr.a = # RETURNING xr
UPDATE t SET x = # WHERE false RETURNING x
DELETE FROM old RETURNING x
INSERT INTO keyed VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET x = # RETURNING x
INSERT INTO keyed VALUES (1, #) ON CONFLICT DO NOTHING RETURNING x
INSERT INTO keyed VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET x = (SELECT x FROM old) RETURNING x
MERGE INTO keyed USING old ON true WHEN MATCHED THEN UPDATE SET x = #; SELECT x FROM keyed
MERGE INTO keyed USING old ON true WHEN MATCHED THEN UPDATE SET x = old.x; SELECT x FROM keyed
MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (x) VALUES (#); SELECT x FROM t
MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (k) VALUES (1); SELECT x FROM t
MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (x) VALUES (old.x); SELECT x FROM t
CREATE VIEW v AS TABLE t; INSERT INTO v (x) VALUES (#) RETURNING x
CREATE VIEW v AS TABLE t; INSERT INTO v (k) VALUES (1) RETURNING x
CREATE VIEW v AS SELECT k FROM t; INSERT INTO v VALUES (1) RETURNING k
CREATE VIEW v AS TABLE t; ALTER VIEW v ALTER x SET DEFAULT #; INSERT INTO v (k) VALUES (1) RETURNING x
CREATE VIEW v AS SELECT #::d; TABLE v
CREATE VIEW v AS SELECT x::d FROM old; TABLE v
CREATE VIEW v AS SELECT json_populate_record(NULL::r, '{"a": %j}'); TABLE v
CREATE VIEW v AS SELECT ROW(#, 1)::r; TABLE v
CREATE VIEW v AS SELECT DISTINCT * FROM t; CREATE TRIGGER g INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION keep(); INSERT INTO v (k) VALUES (1) RETURNING x
CREATE VIEW v AS SELECT DISTINCT * FROM t; CREATE TRIGGER g INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION keep(); INSERT INTO v (x) VALUES (#) RETURNING x
CREATE RULE u AS ON INSERT TO parts DO INSTEAD INSERT INTO t (x) VALUES (#); INSERT INTO parts DEFAULT VALUES; TABLE t
CREATE RULE u AS ON INSERT TO t DO INSTEAD INSERT INTO parts (xs) VALUES (ARRAY[new.x]); INSERT INTO t (k) VALUES (1); TABLE parts
CREATE RULE u AS ON INSERT TO t DO INSTEAD INSERT INTO parts DEFAULT VALUES; INSERT INTO t (x) VALUES (#); TABLE parts
CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION spoil(); INSERT INTO t VALUES (1, 1) RETURNING x
CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION mend(); INSERT INTO t (k) VALUES (1) RETURNING x
CREATE TRIGGER g BEFORE UPDATE ON old FOR EACH ROW EXECUTE FUNCTION keep(); UPDATE old SET k = 2 RETURNING x
CREATE TRIGGER g BEFORE DELETE ON old FOR EACH ROW EXECUTE FUNCTION keep(); DELETE FROM old RETURNING x
CREATE TABLE n (k int, x d DEFAULT #); INSERT INTO n (k) VALUES (1) RETURNING x
CREATE TABLE n (k int, x d DEFAULT @); SELECT 1
CREATE TABLE n (k int, x d[] DEFAULT '{%a}'); INSERT INTO n (k) VALUES (1) RETURNING x
CREATE TABLE n (k int, x r DEFAULT ROW(#, 1)); INSERT INTO n (k) VALUES (1) RETURNING x
CREATE TABLE n (k int, x r DEFAULT json_populate_record(NULL::r, '{"a": %j}')); INSERT INTO n (k) VALUES (1) RETURNING x
CREATE DOMAIN e AS d DEFAULT #; CREATE TABLE n (k int, x e); INSERT INTO n (k) VALUES (1) RETURNING x
CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (#) RETURNING x
CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (1) RETURNING x
CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (1); UPDATE n SET k = # RETURNING x
CREATE TABLE n (k int CHECK (k::d IS NULL OR true)); INSERT INTO n VALUES (1) RETURNING k
CREATE TABLE n (k int); CREATE INDEX ON n ((k::d)); INSERT INTO n VALUES (#) RETURNING k
CREATE TABLE n (k int, x d); ALTER TABLE n DROP x; INSERT INTO n VALUES (1) RETURNING k
CREATE TABLE n AS TABLE old; SELECT x FROM n
CREATE TABLE n AS SELECT t.x FROM old LEFT JOIN t ON false; TABLE n
CREATE MATERIALIZED VIEW n AS SELECT t.x FROM old LEFT JOIN t ON false; REFRESH MATERIALIZED VIEW n; TABLE n
ALTER TABLE keyed ADD y d; TABLE keyed
ALTER TABLE t ADD y d; TABLE t
ALTER TABLE t ADD y d DEFAULT #; TABLE t
ALTER TABLE keyed ADD y d DEFAULT #; TABLE keyed
ALTER TABLE keyed ADD y d[] DEFAULT ARRAY[#]; TABLE keyed
ALTER TABLE keyed ADD y r; TABLE keyed
ALTER TABLE keyed ADD y d GENERATED ALWAYS AS (#) STORED; TABLE keyed
ALTER TABLE keyed ALTER x TYPE d USING #; TABLE keyed
ALTER TABLE keyed ALTER x TYPE d[] USING ARRAY[#]; TABLE keyed
ALTER TABLE old ALTER x TYPE d; SELECT x FROM old
ALTER TABLE old ALTER x TYPE d2; SELECT x FROM old
ALTER TABLE old ALTER k TYPE int8; SELECT x FROM old
CREATE TABLE n AS SELECT # AS x; ALTER TABLE n ALTER x TYPE d; TABLE n
CREATE TABLE n AS SELECT ARRAY[#] AS x; ALTER TABLE n ALTER x TYPE d[]; TABLE n
CREATE TYPE e AS (k int); CREATE TABLE n AS SELECT ROW(1)::e AS x; ALTER TYPE e ADD ATTRIBUTE a d; TABLE n
CREATE TABLE n (x d) PARTITION BY LIST (x); CREATE TABLE n1 PARTITION OF n FOR VALUES IN (#); SELECT 1
CREATE TABLE n (x d) PARTITION BY LIST (x); CREATE TABLE n1 PARTITION OF n FOR VALUES IN (@); SELECT 1
CREATE TABLE n (x d) PARTITION BY RANGE (x); CREATE TABLE n1 PARTITION OF n FOR VALUES FROM (-1) TO (5); SELECT 1
CREATE TABLE n (k int, x d) PARTITION BY LIST (k); CREATE TABLE n1 PARTITION OF n DEFAULT; INSERT INTO n (k) VALUES (1) RETURNING x
CREATE TABLE n (x d REFERENCES keyed ON DELETE SET NULL); INSERT INTO n VALUES (1); DELETE FROM keyed; TABLE n
CREATE TABLE n (x d DEFAULT # REFERENCES keyed ON DELETE SET DEFAULT); INSERT INTO n VALUES (1); DELETE FROM keyed; TABLE n
CREATE TABLE n (x d REFERENCES keyed ON UPDATE CASCADE); INSERT INTO n VALUES (1); UPDATE keyed SET k = -1; TABLE n
DEALLOCATE ALL; PREPARE p (d) AS SELECT 1; EXECUTE p(#)
DEALLOCATE ALL; PREPARE p (d) AS SELECT $1; EXECUTE p(@)
DEALLOCATE ALL; PREPARE p (d[]) AS SELECT $1; EXECUTE p('{%a}')
DEALLOCATE ALL; PREPARE p (r) AS SELECT $1; EXECUTE p(ROW(#, 1))
DEALLOCATE ALL; PREPARE p AS INSERT INTO t (x) VALUES ($1) RETURNING x; EXECUTE p(#)
DEALLOCATE ALL; PREPARE p AS SELECT $1::d; EXECUTE p(#)
DEALLOCATE ALL; PREPARE p AS SELECT 1::d = $1; EXECUTE p(#)
DEALLOCATE ALL; PREPARE p AS SELECT coalesce($1, 1::d); EXECUTE p(#)
DEALLOCATE ALL; PREPARE p AS SELECT array_append(ARRAY[1::d], $1); EXECUTE p(#)
CREATE AGGREGATE a(int) (sfunc = keep_state, stype = d); SELECT a(1)
CREATE AGGREGATE a(int) (sfunc = keep_state, stype = d, initcond = '-1'); SELECT a(1)
SELECT @ IN (SELECT x FROM old)
SELECT x IN (@, 1), x BETWEEN @ AND 1, x IS DISTINCT FROM @ FROM old
SELECT rank(@) WITHIN GROUP (ORDER BY x) FROM old
SELECT CASE x WHEN @ THEN 1 END FROM old
SELECT (x, 1) = (@, 1) FROM old
SELECT count(*) OVER (ORDER BY x RANGE 0 PRECEDING) FROM old
SELECT coalesce(NULL::d[], ARRAY[#])
INSERT INTO t (x) SELECT CASE WHEN k = 0 THEN 1::d END FROM old RETURNING x
INSERT INTO t (x) SELECT lag(1::d) OVER () RETURNING x
INSERT INTO t (x) SELECT x FROM keyed FULL JOIN (SELECT # AS x) s USING (x) WHERE k IS NULL RETURNING x
WITH RECURSIVE n (x, k) AS (SELECT 1::d, 1 UNION ALL SELECT #, 2 FROM n WHERE k = 1) SELECT x::d FROM n
SELECT ('{1,2}'::two)[1:1]::two
SELECT ('{1,2}'::two || 3)::two
SELECT array_remove('{1,2}'::two, 1)::two
SELECT trim_array('{1,2}'::two, 1)::two
SELECT ARRAY[1]::two
SELECT max(v)::two FROM (SELECT '{1,2}'::two WHERE false) s(v)
block v two := '{1,2}': v[3] := 1
block v two := '{1,2}': v[1:1] := '{5}'
block v two := '{1,2}': v := ARRAY[1]
CREATE TYPE e AS (v two); CREATE TABLE n AS SELECT ROW('{1,2}')::e AS x; UPDATE n SET x.v[3] = 1 RETURNING x
SELECT (('{"a": 1}'::object)['a'])::object
SELECT ('{"a": 1}'::object -> 'a')::object
SELECT upper('a'::word)::word
SELECT ('a'::word || 'B')::word
SELECT ('a'::word COLLATE "C")::word
SELECT ('[1,2)'::filled * '[5,6)')::filled
SELECT range_merge('[1,2)'::filled, 'empty')::filled
SELECT 0::information_schema.cardinal_number, 'NO'::information_schema.yes_or_no
SELECT (#)::information_schema.cardinal_number
SELECT k::text::information_schema.yes_or_no FROM old
\.
--> COPY 430

CREATE FUNCTION expand(text text, bad int) RETURNS text LANGUAGE plpgsql AS $f$
BEGIN
  text := replace(replace(text, ' @> ', ' %c '), ' #= ', ' %h ');
  text := replace(text, '#', coalesce('(' || bad || ')', 'NULL::int'));
  text := replace(text, '@', quote_nullable(bad));
  text := replace(text, '%a', coalesce(bad::text, 'NULL'));
  text := replace(text, '%r', coalesce(bad::text, ''));
  text := replace(text, '%j', coalesce(bad::text, 'null'));
  text := replace(text, '%x', coalesce('<a>' || bad || '</a>', ''));
  RETURN replace(replace(text, '%c', '@>'), '%h', '#=');
END $f$;
--> CREATE FUNCTION

-- A case is a list of statements, "sql" or "plpgsql" with a signature and a body, or "block" with the declaration of a
-- variable v and statements. outcome returns the rows of the last statement, or the SQLSTATE.
CREATE FUNCTION outcome(text text) RETURNS text LANGUAGE plpgsql AS $f$
DECLARE
  kind text := split_part(text, ' ', 1);
  head text := substr(split_part(text, ': ', 1), length(kind) + 2);
  body text := substr(text, strpos(text, ': ') + 2);
  steps text[] := string_to_array(text, '; ');
  result text := '';
  found_row record;
BEGIN
  IF kind = 'block' THEN
    body := format('DECLARE %s; BEGIN %s; RETURN v; END', head, body);
    kind := 'plpgsql';
    head := '() RETURNS text';
  END IF;
  IF kind IN ('sql', 'plpgsql') THEN
    steps := ARRAY[format('CREATE FUNCTION f %s LANGUAGE %s AS %L', head, kind, body), 'SELECT * FROM f()'];
  END IF;
  FOR i IN 1 .. cardinality(steps) - 1 LOOP
    EXECUTE steps[i];
  END LOOP;
  IF kind = 'CALL' THEN
    EXECUTE text;
  ELSIF kind = 'DEALLOCATE' THEN
    EXECUTE steps[cardinality(steps)] INTO found_row;
    result := found_row;
  ELSE
    FOR found_row IN EXECUTE steps[cardinality(steps)] LOOP
      result := result || found_row::text;
    END LOOP;
  END IF;
  RAISE SQLSTATE 'P0099';
EXCEPTION
  WHEN SQLSTATE 'P0099' THEN RETURN result;
  WHEN OTHERS THEN RETURN SQLSTATE;
END $f$;
--> CREATE FUNCTION

CREATE PROCEDURE define(bad int, restriction text) LANGUAGE plpgsql AS $f$
BEGIN
  EXECUTE $$
    CREATE DOMAIN d AS int;
    CREATE DOMAIN d2 AS d;
    CREATE DOMAIN da AS d[];
    CREATE TYPE r AS (a d, b int);
    CREATE DOMAIN dr AS r;
    CREATE TYPE rr AS (r r);
    CREATE TYPE ra AS (xs d[]);
    CREATE TABLE t (k int, x d);
    $$;
  EXECUTE restriction;
  EXECUTE expand($$
    CREATE TABLE parts (xs d[], xr r);
    CREATE TABLE keyed (k int PRIMARY KEY, x d);
    INSERT INTO keyed VALUES (1, 1);
    CREATE FUNCTION takes(a d) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
    CREATE FUNCTION takes_sql(a d) RETURNS int LANGUAGE sql AS 'SELECT a';
    CREATE FUNCTION takes_strict(a d) RETURNS int STRICT LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
    CREATE FUNCTION takes_array(a d[]) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
    CREATE FUNCTION takes_row(a r) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
    CREATE FUNCTION takes_many(VARIADIC a d[]) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
    CREATE FUNCTION takes_any(a anyelement, b anyelement) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
    CREATE FUNCTION takes_compatible(a anycompatible, b anycompatible) RETURNS int LANGUAGE plpgsql
      AS 'BEGIN RETURN 1; END';
    CREATE FUNCTION takes_set(a d) RETURNS SETOF int LANGUAGE plpgsql AS 'BEGIN RETURN NEXT 1; END';
    CREATE FUNCTION takes_two(a int, b d) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
    CREATE OPERATOR <+> (leftarg = int, rightarg = d, function = takes_two);
    CREATE FUNCTION step(a int, b d) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
    CREATE AGGREGATE total(d) (sfunc = step, stype = int);
    CREATE FUNCTION keep_state(a d, b int) RETURNS d LANGUAGE plpgsql AS 'BEGIN RETURN a; END';
    CREATE PROCEDURE proc(a d) LANGUAGE plpgsql AS 'BEGIN END';
    CREATE PROCEDURE proc_out(OUT a d) LANGUAGE plpgsql AS 'BEGIN END';
    CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN coalesce(NEW, OLD); END';
    CREATE FUNCTION spoil() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.x := #; RETURN NEW; END';
    CREATE FUNCTION mend() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.x := 1; RETURN NEW; END';
    $$, bad);
END $f$;
--> CREATE PROCEDURE

CREATE SCHEMA checked;
--> CREATE SCHEMA
SET search_path = checked, public;
--> SET
CALL define(-1, $$
  CREATE TABLE old (k int, x d, xs d[], xr r);
  INSERT INTO old VALUES (1, -1, '{-1}', '(-1,1)');
  ALTER DOMAIN d ADD CHECK (VALUE > 0) NOT VALID$$);
--> CALL
SELECT 'check: ' || text || ' -> ' || outcome(expand(text, -1)) FROM cases ORDER BY n;
--> ?column?
--> check: SELECT #::d -> 23514
--> check: SELECT @::d -> 23514
--> check: SELECT @::d::d2 -> 23514
--> check: SELECT #::d2 -> 23514
--> check: SELECT (#::int8)::d -> 23514
--> check: SELECT (#::text)::d -> 23514
--> check: SELECT d(#) -> 23514
--> check: SELECT x::d FROM old -> (-1)
--> check: SELECT x::d2 FROM old -> 23514
--> check: SELECT x::int::d FROM old -> 23514
--> check: SELECT x::d FROM (SELECT x FROM old OFFSET 0) s -> (-1)
--> check: SELECT x::d FROM (SELECT x FROM old UNION SELECT x FROM old) s -> (-1)
--> check: SELECT xs::d[] FROM old -> ({-1})
--> check: SELECT xs::da FROM old -> ({-1})
--> check: SELECT xs::d2[] FROM old -> 23514
--> check: SELECT xr::r FROM old -> ("(-1,1)")
--> check: SELECT xr::dr FROM old -> ("(-1,1)")
--> check: SELECT xr::text::r FROM old -> 23514
--> check: SELECT (SELECT x FROM old)::d -> (-1)
--> check: SELECT (SELECT x FROM t)::d -> ()
--> check: SELECT t.x::d FROM old LEFT JOIN t ON false -> ()
--> check: SELECT t.x::d2 FROM old LEFT JOIN t ON false -> ()
--> check: SELECT t.x, t.x IS NULL FROM old LEFT JOIN t ON false -> (,t)
--> check: SELECT t::t FROM old LEFT JOIN t ON false -> ()
--> check: SELECT x IS NULL, x > 0, (SELECT count(x) FROM old) FROM old -> (f,f,1)
--> check: SELECT count(*) FROM old WHERE x IS NULL OR x < 0 -> (1)
--> check: SELECT count(*) FROM (SELECT #::d) s -> (1)
--> "check: SELECT #::d WHERE false -> "
--> check: SELECT CASE WHEN k = 0 THEN #::d END FROM old -> ()
--> check: SELECT (#::d) IS NULL -> 23514
--> check: SELECT ARRAY[#]::d[] -> 23514
--> check: SELECT ARRAY[ARRAY[#]]::d[] -> 23514
--> check: SELECT ARRAY[x]::d[] FROM old -> ({-1})
--> check: SELECT ARRAY[x] FROM old -> ({-1})
--> check: SELECT ARRAY[x, #] FROM old -> ("{-1,-1}")
--> check: SELECT ARRAY[1::d, @] -> ("{1,-1}")
--> check: SELECT ARRAY(SELECT x FROM old)::d[] -> ({-1})
--> check: SELECT '{%a}'::d[] -> 23514
--> check: SELECT '{%a}'::da -> 23514
--> check: SELECT '{%a}'::int[]::d[] -> 23514
--> check: SELECT '{%a}'::text::d[] -> 23514
--> check: SELECT NULL::d[] -> ()
--> check: SELECT NULL::da -> ()
--> check: SELECT '{}'::d[] -> ({})
--> check: SELECT string_to_array('%a', ',', 'NULL')::d[] -> 23514
--> check: SELECT array_append(ARRAY[1::d], @) -> 23514
--> check: SELECT array_append(ARRAY[1::d], #) -> ("{1,-1}")
--> check: SELECT array_append(ARRAY[1::d], x) FROM old -> ("{1,-1}")
--> check: SELECT array_prepend(@, ARRAY[1::d]) -> 23514
--> check: SELECT ARRAY[1::d] || '{%a}' -> 23514
--> check: SELECT ARRAY[1::d] || ARRAY[#] -> ("{1,-1}")
--> check: SELECT array_cat(ARRAY[1::d], '{%a}') -> 23514
--> check: SELECT array_replace(ARRAY[1::d], 1::d, @) -> 23514
--> check: SELECT array_remove(ARRAY[1::d], @) -> 23514
--> check: SELECT array_position(ARRAY[1::d], @) -> 23514
--> check: SELECT array_fill(x, ARRAY[2]) FROM old -> ("{-1,-1}")
--> check: SELECT array_fill(#, ARRAY[2])::d[] -> 23514
--> check: SELECT ARRAY[1::d] = '{%a}' -> 23514
--> check: SELECT ARRAY[1::d] @> '{%a}' -> 23514
--> check: SELECT 1::d = @ -> (f)
--> check: SELECT 1::d IN (@, 2) -> (f)
--> check: SELECT 1::d = ANY ('{%a}') -> (f)
--> check: SELECT (ARRAY[1::d])[5] -> ()
--> check: SELECT (ARRAY[1::d])[5]::d -> ()
--> check: SELECT array_agg(x) FROM old -> ({-1})
--> check: SELECT unnest(xs) FROM old -> (-1)
--> check: SELECT u FROM old, unnest(xs) u -> (-1)
--> check: SELECT u.* FROM old, unnest(ARRAY[xr]) u -> (-1,1)
--> check: SELECT u.* FROM unnest(ARRAY[NULL::r]) u -> (,)
--> check: SELECT lag(1::d) OVER () -> ()
--> check: SELECT lag(1::d, 1, @) OVER () -> 23514
--> check: SELECT lag(1::d, 1, #) OVER () -> (-1)
--> check: SELECT ROW(#, 1)::r -> 23514
--> check: SELECT ROW(@, 1)::r -> 23514
--> check: SELECT ROW(x, 1)::r FROM old -> ("(-1,1)")
--> check: SELECT ROW(x, 1)::dr FROM old -> ("(-1,1)")
--> check: SELECT ROW(ROW(#, 1))::rr -> 23514
--> check: SELECT ROW(xr)::rr FROM old -> ("(""(-1,1)"")")
--> check: SELECT ROW(NULL)::rr -> ("()")
--> check: SELECT s::r FROM (SELECT #, 1) s -> 23514
--> check: SELECT s::r FROM (SELECT x, 1 FROM old) s -> ("(-1,1)")
--> check: SELECT '(%r,1)'::r -> 23514
--> check: SELECT '(%r,1)'::dr -> 23514
--> check: SELECT '("(%r,1)")'::rr -> 23514
--> check: SELECT '{"(%r,1)"}'::r[] -> 23514
--> check: SELECT '(%r,1)'::text::r -> 23514
--> check: SELECT ARRAY[ROW(#, 1)]::r[] -> 23514
--> check: SELECT ARRAY[ROW(1, 1)::r, ROW(#, 1)] -> 42804
--> check: SELECT ARRAY[ROW(1, 1)::r, '(%r,1)'] -> 23514
--> check: SELECT ROW(1, 1)::r = '(%r,1)'::r -> 23514
--> check: SELECT NULL::r -> ()
--> check: SELECT (NULL::r).a -> ()
--> check: SELECT (NULL::r).* -> (,)
--> check: SELECT NULL::dr -> ()
--> check: SELECT coalesce(x, @) FROM old -> (-1)
--> check: SELECT coalesce(x, x), pg_typeof(coalesce(x, x)) FROM old -> (-1,d)
--> check: SELECT coalesce(NULL::d[], '{%a}') -> 23514
--> check: SELECT coalesce(NULL::r, '(%r,1)') -> 23514
--> check: SELECT coalesce(NULL::r, ROW(#, 1)) -> 42804
--> check: SELECT CASE WHEN k = 0 THEN 1::d END FROM old -> ()
--> check: SELECT CASE WHEN k = 0 THEN 1::d ELSE @ END FROM old -> (-1)
--> check: SELECT CASE WHEN k = 0 THEN xs ELSE '{%a}' END FROM old -> 23514
--> check: SELECT nullif(1::d, 1), greatest(1::d, @), least(1::d, @) -> (,1,-1)
--> check: SELECT 1::d UNION ALL SELECT @ -> (1)(-1)
--> check: SELECT ARRAY[1::d] UNION ALL SELECT '{%a}' -> 23514
--> check: SELECT ROW(1, 1)::r UNION ALL SELECT '(%r,1)' -> 23514
--> check: VALUES (1::d), (@) -> (1)(-1)
--> check: VALUES (ARRAY[1::d]), ('{%a}') -> 23514
--> check: SELECT x FROM old GROUP BY ROLLUP (x) ORDER BY 1 -> (-1)()
--> check: SELECT max(x), min(x) FROM t -> (,)
--> check: SELECT x FROM old FULL JOIN t USING (x) -> (-1)
--> check: SELECT json_populate_record(NULL::r, '{"a": %j}') -> 23514
--> check: SELECT json_populate_record(NULL::r, '{"b": 1}') -> ("(,1)")
--> check: SELECT json_populate_record(NULL::r, '{}') -> ("(,)")
--> check: SELECT json_populate_record(NULL::r, NULL) -> ()
--> check: SELECT json_populate_record(NULL::dr, '{"a": %j}') -> 23514
--> check: SELECT json_populate_record(NULL::rr, '{"r": {"a": %j}}') -> 23514
--> check: SELECT json_populate_record(NULL::rr, '{"r": "(%r,1)"}') -> 23514
--> check: SELECT json_populate_record(NULL::rr, '{"r": null}') -> ("()")
--> check: SELECT jsonb_populate_record(NULL::ra, '{"xs": [%j]}') -> 23514
--> check: SELECT * FROM jsonb_populate_record(NULL::r, '{"a": %j}') -> 23514
--> check: SELECT b FROM jsonb_populate_record(NULL::r, '{"a": %j}') -> 23514
--> check: SELECT * FROM jsonb_populate_record(NULL::r, NULL) -> (,)
--> check: SELECT * FROM jsonb_populate_recordset(NULL::r, '[{"a": %j}]') -> 23514
--> check: SELECT json_populate_recordset(NULL::r, '[{"a": %j}]') -> 23514
--> check: SELECT populate_record(NULL::r, 'a=>%a'::hstore) -> 23514
--> check: SELECT populate_record(NULL::r, 'b=>1'::hstore) -> ("(,1)")
--> check: SELECT ROW(1, 1)::r #= 'a=>%a'::hstore -> 23514
--> check: SELECT takes(#), 1 -> 23514
--> check: SELECT takes(@) -> 23514
--> check: SELECT takes(x) FROM old -> (1)
--> check: SELECT takes_sql(#) -> 23514
--> check: SELECT takes_sql(@) -> 23514
--> check: SELECT takes_sql(x) FROM old -> (-1)
--> check: SELECT takes_strict(#) -> 23514
--> check: SELECT takes_array('{%a}') -> 23514
--> check: SELECT takes_array(ARRAY[#]) -> 23514
--> check: SELECT takes_array(xs) FROM old -> (1)
--> check: SELECT takes_row(ROW(#, 1)) -> 23514
--> check: SELECT takes_row('(%r,1)') -> 23514
--> check: SELECT takes_row(xr) FROM old -> (1)
--> check: SELECT takes_many(1, #) -> 23514
--> check: SELECT takes_many(1, @) -> 23514
--> check: SELECT takes_many(VARIADIC '{%a}') -> 23514
--> check: SELECT takes_any(1::d, @) -> 23514
--> check: SELECT takes_compatible(1::d, @) -> 23514
--> check: SELECT * FROM takes_set(#) -> 23514
--> check: SELECT * FROM takes_set(@) -> 23514
--> check: SELECT 1 <+> # -> 23514
--> check: SELECT 1 <+> ANY (ARRAY[#]) -> 23514
--> check: SELECT 1 <+> ANY ('{%a}') -> 23514
--> check: SELECT 1 <+> ANY (SELECT #) -> 23514
--> check: SELECT total(#) -> 23514
--> check: SELECT total(@) -> 23514
--> check: SELECT total(@) OVER () -> 23514
--> check: SELECT total(x) FROM old -> (1)
--> check: SELECT total(x) FROM t -> ()
--> check: CALL proc(#) -> 23514
--> check: CALL proc(@) -> 23514
--> "check: CALL proc_out(NULL) -> "
--> check: sql (a d DEFAULT #) RETURNS int: SELECT 1 -> (1)
--> check: sql () RETURNS d: SELECT # -> 23514
--> check: sql () RETURNS d: SELECT @ -> 42P13
--> check: sql () RETURNS d: SELECT x FROM old -> (-1)
--> check: sql () RETURNS d: SELECT 1 WHERE false -> ()
--> check: sql () RETURNS d: SELECT x FROM t -> ()
--> check: sql () RETURNS d: SELECT 1; SELECT # -> 23514
--> check: sql () RETURNS d[]: SELECT ARRAY[#] -> 23514
--> check: sql () RETURNS d[]: SELECT 1; SELECT ARRAY[#] -> 23514
--> check: sql () RETURNS d[]: SELECT xs FROM old -> ({-1})
--> check: sql () RETURNS SETOF d: SELECT # -> 23514
--> check: sql () RETURNS SETOF d: SELECT x FROM old -> (-1)
--> check: sql () RETURNS r: SELECT #, 1 -> 23514
--> check: sql () RETURNS r: SELECT x, 1 FROM old -> (-1,1)
--> check: sql () RETURNS r: SELECT ROW(#, 1)::r -> 23514
--> check: sql () RETURNS r: SELECT xr FROM old -> (-1,1)
--> check: sql () RETURNS r: SELECT 1, 1 WHERE false -> (,)
--> check: sql () RETURNS SETOF r: SELECT #, 1 -> 23514
--> check: sql () RETURNS SETOF old: SELECT * FROM old -> (1,-1,{-1},"(-1,1)")
--> check: sql () RETURNS TABLE (a d, b int): SELECT #, 1 -> 23514
--> check: sql (OUT a d, OUT b int): SELECT #, 1 -> 23514
--> check: sql (OUT a d, OUT b int): SELECT 1, 1 WHERE false -> (,)
--> check: plpgsql () RETURNS d: BEGIN RETURN #; END -> 23514
--> check: plpgsql () RETURNS d: BEGIN RETURN @; END -> 23514
--> check: plpgsql () RETURNS d: BEGIN RETURN (SELECT x FROM old); END -> (-1)
--> check: plpgsql () RETURNS d: BEGIN RETURN (SELECT x FROM t); END -> ()
--> check: plpgsql () RETURNS d[]: BEGIN RETURN ARRAY[#]; END -> 23514
--> check: plpgsql () RETURNS d[]: BEGIN RETURN '{%a}'; END -> 23514
--> check: plpgsql () RETURNS d[]: BEGIN RETURN (SELECT xs FROM old); END -> ({-1})
--> check: plpgsql () RETURNS r: BEGIN RETURN (SELECT ROW(x, 1) FROM old); END -> (-1,1)
--> check: plpgsql () RETURNS r: BEGIN RETURN (SELECT xr FROM old); END -> (-1,1)
--> check: plpgsql () RETURNS r: BEGIN RETURN NULL; END -> (,)
--> check: plpgsql () RETURNS dr: BEGIN RETURN (SELECT xr FROM old); END -> (-1,1)
--> check: plpgsql (OUT a d): BEGIN END -> ()
--> check: plpgsql (OUT a d, OUT b int): BEGIN END -> (,)
--> check: plpgsql (OUT a d, OUT b int): BEGIN a := #; END -> 23514
--> check: plpgsql () RETURNS SETOF d: BEGIN RETURN NEXT #; END -> 23514
--> check: plpgsql () RETURNS SETOF d: BEGIN RETURN NEXT (SELECT x FROM old); END -> (-1)
--> check: plpgsql () RETURNS SETOF d: BEGIN RETURN QUERY SELECT x FROM old; END -> (-1)
--> check: plpgsql () RETURNS SETOF r: BEGIN RETURN NEXT NULL; END -> (,)
--> check: plpgsql () RETURNS SETOF r: DECLARE v r; BEGIN RETURN NEXT v; END -> (,)
--> check: plpgsql () RETURNS SETOF r: BEGIN RETURN QUERY SELECT x, 1 FROM old; END -> (-1,1)
--> check: plpgsql () RETURNS SETOF old: BEGIN RETURN QUERY EXECUTE 'TABLE old'; END -> (1,-1,{-1},"(-1,1)")
--> check: plpgsql () RETURNS TABLE (a d, b int): BEGIN RETURN NEXT; END -> (,)
--> check: block v d: NULL -> ()
--> check: block v d := #: NULL -> 23514
--> check: block v d := 1: v := # -> 23514
--> check: block v d := 1: v := @ -> 23514
--> check: block v d := 1: v := (SELECT x FROM old) -> (-1)
--> check: block v d := 1: v := x FROM t -> ()
--> check: block v d := 1: SELECT # INTO v -> 23514
--> check: block v d := 1: SELECT x INTO v FROM old -> (-1)
--> check: block v d := 1: SELECT x INTO v FROM t -> ()
--> check: block v d := 1: SELECT 1 INTO v WHERE false -> ()
--> check: block v d := 1: EXECUTE 'SELECT x FROM old' INTO v -> (-1)
--> check: block v d := 1: EXECUTE 'SELECT #' INTO v -> 23514
--> check: block v d := 1: FOR v IN SELECT # LOOP END LOOP -> 23514
--> check: block v d := 1: FOR v IN SELECT x FROM old LOOP END LOOP -> (-1)
--> check: block v d := 1: FOR v IN SELECT x FROM t LOOP END LOOP -> ()
--> check: block v d := 1: FOREACH v IN ARRAY ARRAY[#] LOOP END LOOP -> 23514
--> check: block v d := 1: FOREACH v IN ARRAY (SELECT xs FROM old) LOOP END LOOP -> (-1)
--> check: block v d := 1; w int: SELECT 1 INTO w, v -> ()
--> check: block v d := 1; w record: SELECT * INTO w FROM old; v := w.x -> (-1)
--> check: block v old.x%TYPE: NULL -> ()
--> check: block v d2 := 1: v := (SELECT x FROM old) -> 23514
--> check: block v d[]: v := ARRAY[#] -> 23514
--> check: block v d[]: v := '{%a}' -> 23514
--> check: block v d[]: v := xs FROM old -> ({-1})
--> check: block v d[]: SELECT xs INTO v FROM old -> ({-1})
--> check: block v d[]: v[1] := # -> 23514
--> check: block v d[]: v[1] := x FROM old -> ({-1})
--> check: block v d[] := '{1}': v[3] := 1 -> ("{1,NULL,1}")
--> check: block v d[] := '{1}': v[1:1] := ARRAY[#] -> 23514
--> check: block v d[] := '{1}': v := v || @ -> 22P02
--> check: block v d[]: SELECT xs INTO v FROM old; v[2] := 1 -> ("{-1,1}")
--> check: block v da := '{1}': v[1] := # -> 23514
--> check: block v da := '{1}': v[3] := 1 -> ("{1,NULL,1}")
--> check: block v r: NULL -> ()
--> check: block v r: v := NULL -> ()
--> check: block v r: v.a := # -> 23514
--> check: block v r: v.b := 1 -> ("(,1)")
--> check: block v r: v := ROW(#, 1) -> 23514
--> check: block v r: v := '(%r,1)' -> 23514
--> check: block v r: v := xr FROM old -> ("(-1,1)")
--> check: block v r: v := ROW(x, 1) FROM old -> ("(-1,1)")
--> check: block v r: SELECT #, 1 INTO v -> 23514
--> check: block v r: SELECT x, 1 INTO v FROM old -> ("(-1,1)")
--> check: block v r: SELECT x, 1 INTO v FROM t -> ("(,)")
--> check: block v r: SELECT 1, 1 INTO v WHERE false -> ("(,)")
--> check: block v r: SELECT INTO v FROM old -> ("(,)")
--> check: block v r: SELECT # INTO v.a -> 23514
--> check: block v r: SELECT x INTO v.a FROM t -> ("(,)")
--> check: block v r: FOR v IN SELECT #, 1 LOOP END LOOP -> 23514
--> check: block v r: FOR v IN SELECT 1, 1 WHERE false LOOP END LOOP -> ("(,)")
--> check: block v r: FOREACH v IN ARRAY ARRAY[NULL::r] LOOP END LOOP -> ()
--> check: block v old: SELECT * INTO v FROM old -> ("(1,-1,{-1},""(-1,1)"")")
--> check: block v old: SELECT * INTO v FROM old; v.k := 2 -> ("(2,-1,{-1},""(-1,1)"")")
--> check: block v t: UPDATE t SET k = 1 RETURNING * INTO v -> ("(,)")
--> check: block v t: EXECUTE 'TABLE t' INTO v -> ("(,)")
--> check: block v t; c CURSOR FOR TABLE t: OPEN c; FETCH c INTO v -> ("(,)")
--> check: block v dr: v.b := 1 -> ("(,1)")
--> check: block v dr: SELECT 1, 1 INTO v WHERE false -> ("(,)")
--> check: block v dr: SELECT x, 1 INTO v FROM old -> ("(-1,1)")
--> check: block v rr: v.r.a := # -> 23514
--> check: block v rr: v.r.b := 1 -> ("(""(,1)"")")
--> check: block v r[]: v[1].a := # -> 23514
--> check: block v r[]: v[1].b := 1 -> ("{""(,1)""}")
--> check: block v record: SELECT 1::d AS a INTO v; v.a := # -> 23514
--> check: block v record: SELECT x INTO v FROM t -> ("()")
--> check: block v int; c CURSOR (p d) FOR SELECT 1: OPEN c(#) -> 23514
--> check: block v d := 1: CALL proc_out(v) -> ()
--> check: block v d := 1: GET DIAGNOSTICS v = ROW_COUNT -> 23514
--> check: INSERT INTO t (x) VALUES (#) RETURNING x -> 23514
--> check: INSERT INTO t (x) VALUES (@) RETURNING x -> 23514
--> check: INSERT INTO t (x) VALUES (1), (@) RETURNING x -> 23514
--> check: INSERT INTO t (k) VALUES (1) RETURNING x -> ()
--> check: INSERT INTO t (k, x) VALUES (1, DEFAULT), (2, 1) RETURNING x -> ()(1)
--> check: INSERT INTO t DEFAULT VALUES RETURNING x -> ()
--> "check: INSERT INTO t (k) SELECT 1 WHERE false RETURNING x -> "
--> check: INSERT INTO t (x) SELECT # RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT @ RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT x FROM old RETURNING x -> (-1)
--> check: INSERT INTO t (x) SELECT x FROM old GROUP BY x RETURNING x -> (-1)
--> check: INSERT INTO t (x) SELECT x FROM old UNION SELECT x FROM old RETURNING x -> (-1)
--> check: INSERT INTO t (x) VALUES ((SELECT x FROM t)) RETURNING x -> ()
--> check: INSERT INTO t (x) SELECT t.x FROM old LEFT JOIN t ON false RETURNING x -> ()
--> check: INSERT INTO t (x) SELECT 1::d UNION ALL SELECT @ RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT CASE WHEN k = 0 THEN 1::d ELSE @ END FROM old RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT coalesce(x, x) FROM old RETURNING x -> (-1)
--> check: INSERT INTO t (x) SELECT nullif(1::d, 1) RETURNING x -> ()
--> check: INSERT INTO t (x) SELECT lag(1::d, 1, @) OVER () RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT -(1::d) RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT abs(x) - 2 FROM old RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT max(x) FROM old RETURNING x -> 23514
--> check: INSERT INTO t (x) SELECT xs[1] FROM old RETURNING x -> (-1)
--> check: INSERT INTO t (x) SELECT (xr).a FROM old RETURNING x -> (-1)
--> check: INSERT INTO t (x) SELECT unnest(ARRAY[1::d] || @) RETURNING x -> 22P02
--> check: INSERT INTO old SELECT * FROM old RETURNING x -> (-1)
--> check: INSERT INTO parts (xs) VALUES ('{%a}') RETURNING xs -> 23514
--> check: INSERT INTO parts (xs) VALUES (ARRAY[#]) RETURNING xs -> 23514
--> check: INSERT INTO parts (xs) VALUES (ARRAY[1::d] || #) RETURNING xs -> 23514
--> check: INSERT INTO parts (xs) VALUES (array_append(ARRAY[1::d], @)) RETURNING xs -> 23514
--> check: INSERT INTO parts (xs) SELECT array_agg(x) FROM old RETURNING xs -> ({-1})
--> check: INSERT INTO parts (xs[1]) VALUES (#) RETURNING xs -> 23514
--> check: INSERT INTO parts (xs[1], xs[3]) VALUES (1, 1) RETURNING xs -> ("{1,NULL,1}")
--> check: INSERT INTO parts (xr) VALUES (ROW(#, 1)) RETURNING xr -> 23514
--> check: INSERT INTO parts (xr) VALUES ('(%r,1)') RETURNING xr -> 23514
--> check: INSERT INTO parts (xr.a) VALUES (#) RETURNING xr -> 23514
--> check: INSERT INTO parts (xr.b) VALUES (1) RETURNING xr -> ("(,1)")
--> check: INSERT INTO parts DEFAULT VALUES RETURNING xr -> ()
--> check: UPDATE old SET k = 2 RETURNING x -> (-1)
--> check: UPDATE old SET x = x RETURNING x -> (-1)
--> check: UPDATE old SET x = # RETURNING x -> 23514
--> check: UPDATE old SET x = @ RETURNING x -> 23514
--> check: UPDATE old SET x = DEFAULT RETURNING x -> ()
--> check: UPDATE old SET (k, x) = (SELECT 1, #) RETURNING x -> 23514
--> check: UPDATE old SET (k, x) = (SELECT 1, 1 WHERE false) RETURNING x -> ()
--> check: UPDATE old SET (k, x) = (SELECT k, x FROM t) RETURNING x -> ()
--> check: UPDATE old SET xs[2] = 1 RETURNING xs -> ("{-1,1}")
--> check: UPDATE old SET xs[1] = # RETURNING xs -> 23514
--> check: UPDATE old SET xs[1:1] = '{%a}' RETURNING xs -> 23514
--> check: UPDATE old SET xs = xs || 1::d RETURNING xs -> ("{-1,1}")
--> check: UPDATE old SET xr.b = 2 RETURNING xr -> ("(-1,2)")
--> check: UPDATE old SET xr.a = # RETURNING xr -> 23514
--> "check: UPDATE t SET x = # WHERE false RETURNING x -> "
--> check: DELETE FROM old RETURNING x -> (-1)
--> check: INSERT INTO keyed VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET x = # RETURNING x -> 23514
--> check: INSERT INTO keyed VALUES (1, #) ON CONFLICT DO NOTHING RETURNING x -> 23514
--> check: INSERT INTO keyed VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET x = (SELECT x FROM old) RETURNING x -> (-1)
--> check: MERGE INTO keyed USING old ON true WHEN MATCHED THEN UPDATE SET x = #; SELECT x FROM keyed -> 23514
--> check: MERGE INTO keyed USING old ON true WHEN MATCHED THEN UPDATE SET x = old.x; SELECT x FROM keyed -> (-1)
--> check: MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (x) VALUES (#); SELECT x FROM t -> 23514
--> check: MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (k) VALUES (1); SELECT x FROM t -> ()
--> check: MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (x) VALUES (old.x); SELECT x FROM t -> (-1)
--> check: CREATE VIEW v AS TABLE t; INSERT INTO v (x) VALUES (#) RETURNING x -> 23514
--> check: CREATE VIEW v AS TABLE t; INSERT INTO v (k) VALUES (1) RETURNING x -> ()
--> check: CREATE VIEW v AS SELECT k FROM t; INSERT INTO v VALUES (1) RETURNING k -> (1)
--> check: CREATE VIEW v AS TABLE t; ALTER VIEW v ALTER x SET DEFAULT #; INSERT INTO v (k) VALUES (1) RETURNING x -> 23514
--> check: CREATE VIEW v AS SELECT #::d; TABLE v -> 23514
--> check: CREATE VIEW v AS SELECT x::d FROM old; TABLE v -> (-1)
--> check: CREATE VIEW v AS SELECT json_populate_record(NULL::r, '{"a": %j}'); TABLE v -> 23514
--> check: CREATE VIEW v AS SELECT ROW(#, 1)::r; TABLE v -> 23514
--> check: CREATE VIEW v AS SELECT DISTINCT * FROM t; CREATE TRIGGER g INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION keep(); INSERT INTO v (k) VALUES (1) RETURNING x -> ()
--> check: CREATE VIEW v AS SELECT DISTINCT * FROM t; CREATE TRIGGER g INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION keep(); INSERT INTO v (x) VALUES (#) RETURNING x -> 23514
--> check: CREATE RULE u AS ON INSERT TO parts DO INSTEAD INSERT INTO t (x) VALUES (#); INSERT INTO parts DEFAULT VALUES; TABLE t -> 23514
--> check: CREATE RULE u AS ON INSERT TO t DO INSTEAD INSERT INTO parts (xs) VALUES (ARRAY[new.x]); INSERT INTO t (k) VALUES (1); TABLE parts -> ({NULL},)
--> check: CREATE RULE u AS ON INSERT TO t DO INSTEAD INSERT INTO parts DEFAULT VALUES; INSERT INTO t (x) VALUES (#); TABLE parts -> (,)
--> check: CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION spoil(); INSERT INTO t VALUES (1, 1) RETURNING x -> 23514
--> check: CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION mend(); INSERT INTO t (k) VALUES (1) RETURNING x -> (1)
--> check: CREATE TRIGGER g BEFORE UPDATE ON old FOR EACH ROW EXECUTE FUNCTION keep(); UPDATE old SET k = 2 RETURNING x -> (-1)
--> check: CREATE TRIGGER g BEFORE DELETE ON old FOR EACH ROW EXECUTE FUNCTION keep(); DELETE FROM old RETURNING x -> (-1)
--> check: CREATE TABLE n (k int, x d DEFAULT #); INSERT INTO n (k) VALUES (1) RETURNING x -> 23514
--> check: CREATE TABLE n (k int, x d DEFAULT @); SELECT 1 -> (1)
--> check: CREATE TABLE n (k int, x d[] DEFAULT '{%a}'); INSERT INTO n (k) VALUES (1) RETURNING x -> 23514
--> check: CREATE TABLE n (k int, x r DEFAULT ROW(#, 1)); INSERT INTO n (k) VALUES (1) RETURNING x -> 23514
--> check: CREATE TABLE n (k int, x r DEFAULT json_populate_record(NULL::r, '{"a": %j}')); INSERT INTO n (k) VALUES (1) RETURNING x -> 23514
--> check: CREATE DOMAIN e AS d DEFAULT #; CREATE TABLE n (k int, x e); INSERT INTO n (k) VALUES (1) RETURNING x -> 23514
--> check: CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (#) RETURNING x -> 23514
--> check: CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (1) RETURNING x -> (1)
--> check: CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (1); UPDATE n SET k = # RETURNING x -> 23514
--> check: CREATE TABLE n (k int CHECK (k::d IS NULL OR true)); INSERT INTO n VALUES (1) RETURNING k -> (1)
--> check: CREATE TABLE n (k int); CREATE INDEX ON n ((k::d)); INSERT INTO n VALUES (#) RETURNING k -> 23514
--> check: CREATE TABLE n (k int, x d); ALTER TABLE n DROP x; INSERT INTO n VALUES (1) RETURNING k -> (1)
--> check: CREATE TABLE n AS TABLE old; SELECT x FROM n -> (-1)
--> check: CREATE TABLE n AS SELECT t.x FROM old LEFT JOIN t ON false; TABLE n -> ()
--> check: CREATE MATERIALIZED VIEW n AS SELECT t.x FROM old LEFT JOIN t ON false; REFRESH MATERIALIZED VIEW n; TABLE n -> ()
--> check: ALTER TABLE keyed ADD y d; TABLE keyed -> (1,1,)
--> "check: ALTER TABLE t ADD y d; TABLE t -> "
--> "check: ALTER TABLE t ADD y d DEFAULT #; TABLE t -> "
--> check: ALTER TABLE keyed ADD y d DEFAULT #; TABLE keyed -> 23514
--> check: ALTER TABLE keyed ADD y d[] DEFAULT ARRAY[#]; TABLE keyed -> 23514
--> check: ALTER TABLE keyed ADD y r; TABLE keyed -> (1,1,)
--> check: ALTER TABLE keyed ADD y d GENERATED ALWAYS AS (#) STORED; TABLE keyed -> 23514
--> check: ALTER TABLE keyed ALTER x TYPE d USING #; TABLE keyed -> 23514
--> check: ALTER TABLE keyed ALTER x TYPE d[] USING ARRAY[#]; TABLE keyed -> 23514
--> check: ALTER TABLE old ALTER x TYPE d; SELECT x FROM old -> (-1)
--> check: ALTER TABLE old ALTER x TYPE d2; SELECT x FROM old -> 23514
--> check: ALTER TABLE old ALTER k TYPE int8; SELECT x FROM old -> (-1)
--> check: CREATE TABLE n AS SELECT # AS x; ALTER TABLE n ALTER x TYPE d; TABLE n -> 23514
--> check: CREATE TABLE n AS SELECT ARRAY[#] AS x; ALTER TABLE n ALTER x TYPE d[]; TABLE n -> 23514
--> check: CREATE TYPE e AS (k int); CREATE TABLE n AS SELECT ROW(1)::e AS x; ALTER TYPE e ADD ATTRIBUTE a d; TABLE n -> ("(1,)")
--> check: CREATE TABLE n (x d) PARTITION BY LIST (x); CREATE TABLE n1 PARTITION OF n FOR VALUES IN (#); SELECT 1 -> 23514
--> check: CREATE TABLE n (x d) PARTITION BY LIST (x); CREATE TABLE n1 PARTITION OF n FOR VALUES IN (@); SELECT 1 -> 23514
--> check: CREATE TABLE n (x d) PARTITION BY RANGE (x); CREATE TABLE n1 PARTITION OF n FOR VALUES FROM (-1) TO (5); SELECT 1 -> 23514
--> check: CREATE TABLE n (k int, x d) PARTITION BY LIST (k); CREATE TABLE n1 PARTITION OF n DEFAULT; INSERT INTO n (k) VALUES (1) RETURNING x -> ()
--> check: CREATE TABLE n (x d REFERENCES keyed ON DELETE SET NULL); INSERT INTO n VALUES (1); DELETE FROM keyed; TABLE n -> ()
--> check: CREATE TABLE n (x d DEFAULT # REFERENCES keyed ON DELETE SET DEFAULT); INSERT INTO n VALUES (1); DELETE FROM keyed; TABLE n -> 23514
--> check: CREATE TABLE n (x d REFERENCES keyed ON UPDATE CASCADE); INSERT INTO n VALUES (1); UPDATE keyed SET k = -1; TABLE n -> 23514
--> check: DEALLOCATE ALL; PREPARE p (d) AS SELECT 1; EXECUTE p(#) -> 23514
--> check: DEALLOCATE ALL; PREPARE p (d) AS SELECT $1; EXECUTE p(@) -> 23514
--> check: DEALLOCATE ALL; PREPARE p (d[]) AS SELECT $1; EXECUTE p('{%a}') -> 23514
--> check: DEALLOCATE ALL; PREPARE p (r) AS SELECT $1; EXECUTE p(ROW(#, 1)) -> 23514
--> check: DEALLOCATE ALL; PREPARE p AS INSERT INTO t (x) VALUES ($1) RETURNING x; EXECUTE p(#) -> 23514
--> check: DEALLOCATE ALL; PREPARE p AS SELECT $1::d; EXECUTE p(#) -> 23514
--> check: DEALLOCATE ALL; PREPARE p AS SELECT 1::d = $1; EXECUTE p(#) -> (f)
--> check: DEALLOCATE ALL; PREPARE p AS SELECT coalesce($1, 1::d); EXECUTE p(#) -> (-1)
--> check: DEALLOCATE ALL; PREPARE p AS SELECT array_append(ARRAY[1::d], $1); EXECUTE p(#) -> 23514
--> check: CREATE AGGREGATE a(int) (sfunc = keep_state, stype = d); SELECT a(1) -> ()
--> check: CREATE AGGREGATE a(int) (sfunc = keep_state, stype = d, initcond = '-1'); SELECT a(1) -> 23514
--> check: SELECT @ IN (SELECT x FROM old) -> (t)
--> check: SELECT x IN (@, 1), x BETWEEN @ AND 1, x IS DISTINCT FROM @ FROM old -> (t,t,f)
--> check: SELECT rank(@) WITHIN GROUP (ORDER BY x) FROM old -> (1)
--> check: SELECT CASE x WHEN @ THEN 1 END FROM old -> (1)
--> check: SELECT (x, 1) = (@, 1) FROM old -> (t)
--> check: SELECT count(*) OVER (ORDER BY x RANGE 0 PRECEDING) FROM old -> (1)
--> check: SELECT coalesce(NULL::d[], ARRAY[#]) -> 23514
--> check: INSERT INTO t (x) SELECT CASE WHEN k = 0 THEN 1::d END FROM old RETURNING x -> ()
--> check: INSERT INTO t (x) SELECT lag(1::d) OVER () RETURNING x -> ()
--> check: INSERT INTO t (x) SELECT x FROM keyed FULL JOIN (SELECT # AS x) s USING (x) WHERE k IS NULL RETURNING x -> 23514
--> check: WITH RECURSIVE n (x, k) AS (SELECT 1::d, 1 UNION ALL SELECT #, 2 FROM n WHERE k = 1) SELECT x::d FROM n -> 42804
--> check: SELECT ('{1,2}'::two)[1:1]::two -> 23514
--> check: SELECT ('{1,2}'::two || 3)::two -> 23514
--> check: SELECT array_remove('{1,2}'::two, 1)::two -> 23514
--> check: SELECT trim_array('{1,2}'::two, 1)::two -> 23514
--> check: SELECT ARRAY[1]::two -> 23514
--> check: SELECT max(v)::two FROM (SELECT '{1,2}'::two WHERE false) s(v) -> 23514
--> check: block v two := '{1,2}': v[3] := 1 -> 23514
--> check: block v two := '{1,2}': v[1:1] := '{5}' -> ("{5,2}")
--> check: block v two := '{1,2}': v := ARRAY[1] -> 23514
--> check: CREATE TYPE e AS (v two); CREATE TABLE n AS SELECT ROW('{1,2}')::e AS x; UPDATE n SET x.v[3] = 1 RETURNING x -> 23514
--> check: SELECT (('{"a": 1}'::object)['a'])::object -> 23514
--> check: SELECT ('{"a": 1}'::object -> 'a')::object -> 23514
--> check: SELECT upper('a'::word)::word -> 23514
--> check: SELECT ('a'::word || 'B')::word -> 23514
--> check: SELECT ('a'::word COLLATE "C")::word -> (a)
--> check: SELECT ('[1,2)'::filled * '[5,6)')::filled -> 23514
--> check: SELECT range_merge('[1,2)'::filled, 'empty')::filled -> ("[1,2)")
--> check: SELECT 0::information_schema.cardinal_number, 'NO'::information_schema.yes_or_no -> (0,NO)
--> check: SELECT (#)::information_schema.cardinal_number -> 23514
--> check: SELECT k::text::information_schema.yes_or_no FROM old -> 23514

CREATE SCHEMA required;
--> CREATE SCHEMA
SET search_path = required, public;
--> SET
CALL define(NULL, $$
  ALTER DOMAIN d SET NOT NULL;
  CREATE TABLE old AS
    SELECT 1 AS k, x, ARRAY[x] AS xs, (SELECT s FROM jsonb_populate_record(NULL::r, '{"a": 1}') s) AS xr
    FROM (SELECT (SELECT x FROM t)) s(x);
  DO $b$ DECLARE v r; BEGIN v.b := 1; UPDATE old SET xr = v; END $b$ $$);
--> CALL
SELECT 'not null: ' || text || ' -> ' || outcome(expand(text, NULL)) FROM cases ORDER BY n;
--> ?column?
--> not null: SELECT #::d -> 23502
--> not null: SELECT @::d -> 23502
--> not null: SELECT @::d::d2 -> 23502
--> not null: SELECT #::d2 -> 23502
--> not null: SELECT (#::int8)::d -> 23502
--> not null: SELECT (#::text)::d -> 23502
--> not null: SELECT d(#) -> 23502
--> not null: SELECT x::d FROM old -> ()
--> not null: SELECT x::d2 FROM old -> 23502
--> not null: SELECT x::int::d FROM old -> 23502
--> not null: SELECT x::d FROM (SELECT x FROM old OFFSET 0) s -> ()
--> not null: SELECT x::d FROM (SELECT x FROM old UNION SELECT x FROM old) s -> ()
--> not null: SELECT xs::d[] FROM old -> ({NULL})
--> not null: SELECT xs::da FROM old -> ({NULL})
--> not null: SELECT xs::d2[] FROM old -> 23502
--> not null: SELECT xr::r FROM old -> ("(,1)")
--> not null: SELECT xr::dr FROM old -> ("(,1)")
--> not null: SELECT xr::text::r FROM old -> 23502
--> not null: SELECT (SELECT x FROM old)::d -> ()
--> not null: SELECT (SELECT x FROM t)::d -> ()
--> not null: SELECT t.x::d FROM old LEFT JOIN t ON false -> ()
--> not null: SELECT t.x::d2 FROM old LEFT JOIN t ON false -> 23502
--> not null: SELECT t.x, t.x IS NULL FROM old LEFT JOIN t ON false -> (,t)
--> not null: SELECT t::t FROM old LEFT JOIN t ON false -> ()
--> not null: SELECT x IS NULL, x > 0, (SELECT count(x) FROM old) FROM old -> (t,,0)
--> not null: SELECT count(*) FROM old WHERE x IS NULL OR x < 0 -> (1)
--> not null: SELECT count(*) FROM (SELECT #::d) s -> (1)
--> "not null: SELECT #::d WHERE false -> "
--> not null: SELECT CASE WHEN k = 0 THEN #::d END FROM old -> ()
--> not null: SELECT (#::d) IS NULL -> 23502
--> not null: SELECT ARRAY[#]::d[] -> 23502
--> not null: SELECT ARRAY[ARRAY[#]]::d[] -> 23502
--> not null: SELECT ARRAY[x]::d[] FROM old -> ({NULL})
--> not null: SELECT ARRAY[x] FROM old -> ({NULL})
--> not null: SELECT ARRAY[x, #] FROM old -> ("{NULL,NULL}")
--> not null: SELECT ARRAY[1::d, @] -> ("{1,NULL}")
--> not null: SELECT ARRAY(SELECT x FROM old)::d[] -> ({NULL})
--> not null: SELECT '{%a}'::d[] -> 23502
--> not null: SELECT '{%a}'::da -> 23502
--> not null: SELECT '{%a}'::int[]::d[] -> 23502
--> not null: SELECT '{%a}'::text::d[] -> 23502
--> not null: SELECT NULL::d[] -> ()
--> not null: SELECT NULL::da -> ()
--> not null: SELECT '{}'::d[] -> ({})
--> not null: SELECT string_to_array('%a', ',', 'NULL')::d[] -> 23502
--> not null: SELECT array_append(ARRAY[1::d], @) -> 23502
--> not null: SELECT array_append(ARRAY[1::d], #) -> ("{1,NULL}")
--> not null: SELECT array_append(ARRAY[1::d], x) FROM old -> ("{1,NULL}")
--> not null: SELECT array_prepend(@, ARRAY[1::d]) -> 23502
--> not null: SELECT ARRAY[1::d] || '{%a}' -> 23502
--> not null: SELECT ARRAY[1::d] || ARRAY[#] -> ("{1,NULL}")
--> not null: SELECT array_cat(ARRAY[1::d], '{%a}') -> 23502
--> not null: SELECT array_replace(ARRAY[1::d], 1::d, @) -> 23502
--> not null: SELECT array_remove(ARRAY[1::d], @) -> 23502
--> not null: SELECT array_position(ARRAY[1::d], @) -> 23502
--> not null: SELECT array_fill(x, ARRAY[2]) FROM old -> ("{NULL,NULL}")
--> not null: SELECT array_fill(#, ARRAY[2])::d[] -> 23502
--> not null: SELECT ARRAY[1::d] = '{%a}' -> 23502
--> not null: SELECT ARRAY[1::d] @> '{%a}' -> 23502
--> not null: SELECT 1::d = @ -> ()
--> not null: SELECT 1::d IN (@, 2) -> ()
--> not null: SELECT 1::d = ANY ('{%a}') -> ()
--> not null: SELECT (ARRAY[1::d])[5] -> ()
--> not null: SELECT (ARRAY[1::d])[5]::d -> ()
--> not null: SELECT array_agg(x) FROM old -> ({NULL})
--> not null: SELECT unnest(xs) FROM old -> ()
--> not null: SELECT u FROM old, unnest(xs) u -> ()
--> not null: SELECT u.* FROM old, unnest(ARRAY[xr]) u -> (,1)
--> not null: SELECT u.* FROM unnest(ARRAY[NULL::r]) u -> (,)
--> not null: SELECT lag(1::d) OVER () -> ()
--> not null: SELECT lag(1::d, 1, @) OVER () -> 23502
--> not null: SELECT lag(1::d, 1, #) OVER () -> ()
--> not null: SELECT ROW(#, 1)::r -> 23502
--> not null: SELECT ROW(@, 1)::r -> 23502
--> not null: SELECT ROW(x, 1)::r FROM old -> ("(,1)")
--> not null: SELECT ROW(x, 1)::dr FROM old -> ("(,1)")
--> not null: SELECT ROW(ROW(#, 1))::rr -> 23502
--> not null: SELECT ROW(xr)::rr FROM old -> ("(""(,1)"")")
--> not null: SELECT ROW(NULL)::rr -> ("()")
--> not null: SELECT s::r FROM (SELECT #, 1) s -> 23502
--> not null: SELECT s::r FROM (SELECT x, 1 FROM old) s -> ("(,1)")
--> not null: SELECT '(%r,1)'::r -> 23502
--> not null: SELECT '(%r,1)'::dr -> 23502
--> not null: SELECT '("(%r,1)")'::rr -> 23502
--> not null: SELECT '{"(%r,1)"}'::r[] -> 23502
--> not null: SELECT '(%r,1)'::text::r -> 23502
--> not null: SELECT ARRAY[ROW(#, 1)]::r[] -> 23502
--> not null: SELECT ARRAY[ROW(1, 1)::r, ROW(#, 1)] -> 42804
--> not null: SELECT ARRAY[ROW(1, 1)::r, '(%r,1)'] -> 23502
--> not null: SELECT ROW(1, 1)::r = '(%r,1)'::r -> 23502
--> not null: SELECT NULL::r -> ()
--> not null: SELECT (NULL::r).a -> ()
--> not null: SELECT (NULL::r).* -> (,)
--> not null: SELECT NULL::dr -> ()
--> not null: SELECT coalesce(x, @) FROM old -> ()
--> not null: SELECT coalesce(x, x), pg_typeof(coalesce(x, x)) FROM old -> (,d)
--> not null: SELECT coalesce(NULL::d[], '{%a}') -> 23502
--> not null: SELECT coalesce(NULL::r, '(%r,1)') -> 23502
--> not null: SELECT coalesce(NULL::r, ROW(#, 1)) -> 42804
--> not null: SELECT CASE WHEN k = 0 THEN 1::d END FROM old -> ()
--> not null: SELECT CASE WHEN k = 0 THEN 1::d ELSE @ END FROM old -> ()
--> not null: SELECT CASE WHEN k = 0 THEN xs ELSE '{%a}' END FROM old -> 23502
--> not null: SELECT nullif(1::d, 1), greatest(1::d, @), least(1::d, @) -> (,1,1)
--> not null: SELECT 1::d UNION ALL SELECT @ -> (1)()
--> not null: SELECT ARRAY[1::d] UNION ALL SELECT '{%a}' -> 23502
--> not null: SELECT ROW(1, 1)::r UNION ALL SELECT '(%r,1)' -> 23502
--> not null: VALUES (1::d), (@) -> (1)()
--> not null: VALUES (ARRAY[1::d]), ('{%a}') -> 23502
--> not null: SELECT x FROM old GROUP BY ROLLUP (x) ORDER BY 1 -> ()()
--> not null: SELECT max(x), min(x) FROM t -> (,)
--> not null: SELECT x FROM old FULL JOIN t USING (x) -> ()
--> not null: SELECT json_populate_record(NULL::r, '{"a": %j}') -> 23502
--> not null: SELECT json_populate_record(NULL::r, '{"b": 1}') -> 23502
--> not null: SELECT json_populate_record(NULL::r, '{}') -> 23502
--> not null: SELECT json_populate_record(NULL::r, NULL) -> ()
--> not null: SELECT json_populate_record(NULL::dr, '{"a": %j}') -> 23502
--> not null: SELECT json_populate_record(NULL::rr, '{"r": {"a": %j}}') -> 23502
--> not null: SELECT json_populate_record(NULL::rr, '{"r": "(%r,1)"}') -> 23502
--> not null: SELECT json_populate_record(NULL::rr, '{"r": null}') -> ("()")
--> not null: SELECT jsonb_populate_record(NULL::ra, '{"xs": [%j]}') -> 23502
--> not null: SELECT * FROM jsonb_populate_record(NULL::r, '{"a": %j}') -> 23502
--> not null: SELECT b FROM jsonb_populate_record(NULL::r, '{"a": %j}') -> 23502
--> not null: SELECT * FROM jsonb_populate_record(NULL::r, NULL) -> (,)
--> not null: SELECT * FROM jsonb_populate_recordset(NULL::r, '[{"a": %j}]') -> 23502
--> not null: SELECT json_populate_recordset(NULL::r, '[{"a": %j}]') -> 23502
--> not null: SELECT populate_record(NULL::r, 'a=>%a'::hstore) -> 23502
--> not null: SELECT populate_record(NULL::r, 'b=>1'::hstore) -> 23502
--> not null: SELECT ROW(1, 1)::r #= 'a=>%a'::hstore -> 23502
--> not null: SELECT takes(#), 1 -> 23502
--> not null: SELECT takes(@) -> 23502
--> not null: SELECT takes(x) FROM old -> (1)
--> not null: SELECT takes_sql(#) -> 23502
--> not null: SELECT takes_sql(@) -> 23502
--> not null: SELECT takes_sql(x) FROM old -> ()
--> not null: SELECT takes_strict(#) -> 23502
--> not null: SELECT takes_array('{%a}') -> 23502
--> not null: SELECT takes_array(ARRAY[#]) -> 23502
--> not null: SELECT takes_array(xs) FROM old -> (1)
--> not null: SELECT takes_row(ROW(#, 1)) -> 23502
--> not null: SELECT takes_row('(%r,1)') -> 23502
--> not null: SELECT takes_row(xr) FROM old -> (1)
--> not null: SELECT takes_many(1, #) -> 23502
--> not null: SELECT takes_many(1, @) -> 23502
--> not null: SELECT takes_many(VARIADIC '{%a}') -> 23502
--> not null: SELECT takes_any(1::d, @) -> 23502
--> not null: SELECT takes_compatible(1::d, @) -> 23502
--> not null: SELECT * FROM takes_set(#) -> 23502
--> not null: SELECT * FROM takes_set(@) -> 23502
--> not null: SELECT 1 <+> # -> 23502
--> not null: SELECT 1 <+> ANY (ARRAY[#]) -> 23502
--> not null: SELECT 1 <+> ANY ('{%a}') -> 23502
--> not null: SELECT 1 <+> ANY (SELECT #) -> 23502
--> not null: SELECT total(#) -> 23502
--> not null: SELECT total(@) -> 23502
--> not null: SELECT total(@) OVER () -> 23502
--> not null: SELECT total(x) FROM old -> (1)
--> not null: SELECT total(x) FROM t -> ()
--> not null: CALL proc(#) -> 23502
--> not null: CALL proc(@) -> 23502
--> "not null: CALL proc_out(NULL) -> "
--> not null: sql (a d DEFAULT #) RETURNS int: SELECT 1 -> (1)
--> not null: sql () RETURNS d: SELECT # -> 23502
--> not null: sql () RETURNS d: SELECT @ -> 42P13
--> not null: sql () RETURNS d: SELECT x FROM old -> ()
--> not null: sql () RETURNS d: SELECT 1 WHERE false -> ()
--> not null: sql () RETURNS d: SELECT x FROM t -> ()
--> not null: sql () RETURNS d: SELECT 1; SELECT # -> 23502
--> not null: sql () RETURNS d[]: SELECT ARRAY[#] -> 23502
--> not null: sql () RETURNS d[]: SELECT 1; SELECT ARRAY[#] -> 23502
--> not null: sql () RETURNS d[]: SELECT xs FROM old -> ({NULL})
--> not null: sql () RETURNS SETOF d: SELECT # -> 23502
--> not null: sql () RETURNS SETOF d: SELECT x FROM old -> ()
--> not null: sql () RETURNS r: SELECT #, 1 -> 23502
--> not null: sql () RETURNS r: SELECT x, 1 FROM old -> (,1)
--> not null: sql () RETURNS r: SELECT ROW(#, 1)::r -> 23502
--> not null: sql () RETURNS r: SELECT xr FROM old -> (,1)
--> not null: sql () RETURNS r: SELECT 1, 1 WHERE false -> (,)
--> not null: sql () RETURNS SETOF r: SELECT #, 1 -> 23502
--> not null: sql () RETURNS SETOF old: SELECT * FROM old -> (1,,{NULL},"(,1)")
--> not null: sql () RETURNS TABLE (a d, b int): SELECT #, 1 -> 23502
--> not null: sql (OUT a d, OUT b int): SELECT #, 1 -> 23502
--> not null: sql (OUT a d, OUT b int): SELECT 1, 1 WHERE false -> (,)
--> not null: plpgsql () RETURNS d: BEGIN RETURN #; END -> 23502
--> not null: plpgsql () RETURNS d: BEGIN RETURN @; END -> 23502
--> not null: plpgsql () RETURNS d: BEGIN RETURN (SELECT x FROM old); END -> ()
--> not null: plpgsql () RETURNS d: BEGIN RETURN (SELECT x FROM t); END -> ()
--> not null: plpgsql () RETURNS d[]: BEGIN RETURN ARRAY[#]; END -> 23502
--> not null: plpgsql () RETURNS d[]: BEGIN RETURN '{%a}'; END -> 23502
--> not null: plpgsql () RETURNS d[]: BEGIN RETURN (SELECT xs FROM old); END -> ({NULL})
--> not null: plpgsql () RETURNS r: BEGIN RETURN (SELECT ROW(x, 1) FROM old); END -> (,1)
--> not null: plpgsql () RETURNS r: BEGIN RETURN (SELECT xr FROM old); END -> (,1)
--> not null: plpgsql () RETURNS r: BEGIN RETURN NULL; END -> (,)
--> not null: plpgsql () RETURNS dr: BEGIN RETURN (SELECT xr FROM old); END -> (,1)
--> not null: plpgsql (OUT a d): BEGIN END -> ()
--> not null: plpgsql (OUT a d, OUT b int): BEGIN END -> (,)
--> not null: plpgsql (OUT a d, OUT b int): BEGIN a := #; END -> 23502
--> not null: plpgsql () RETURNS SETOF d: BEGIN RETURN NEXT #; END -> 23502
--> not null: plpgsql () RETURNS SETOF d: BEGIN RETURN NEXT (SELECT x FROM old); END -> ()
--> not null: plpgsql () RETURNS SETOF d: BEGIN RETURN QUERY SELECT x FROM old; END -> ()
--> not null: plpgsql () RETURNS SETOF r: BEGIN RETURN NEXT NULL; END -> (,)
--> not null: plpgsql () RETURNS SETOF r: DECLARE v r; BEGIN RETURN NEXT v; END -> (,)
--> not null: plpgsql () RETURNS SETOF r: BEGIN RETURN QUERY SELECT x, 1 FROM old; END -> (,1)
--> not null: plpgsql () RETURNS SETOF old: BEGIN RETURN QUERY EXECUTE 'TABLE old'; END -> (1,,{NULL},"(,1)")
--> not null: plpgsql () RETURNS TABLE (a d, b int): BEGIN RETURN NEXT; END -> (,)
--> not null: block v d: NULL -> 23502
--> not null: block v d := #: NULL -> 23502
--> not null: block v d := 1: v := # -> 23502
--> not null: block v d := 1: v := @ -> 23502
--> not null: block v d := 1: v := (SELECT x FROM old) -> ()
--> not null: block v d := 1: v := x FROM t -> ()
--> not null: block v d := 1: SELECT # INTO v -> 23502
--> not null: block v d := 1: SELECT x INTO v FROM old -> ()
--> not null: block v d := 1: SELECT x INTO v FROM t -> 23502
--> not null: block v d := 1: SELECT 1 INTO v WHERE false -> 23502
--> not null: block v d := 1: EXECUTE 'SELECT x FROM old' INTO v -> ()
--> not null: block v d := 1: EXECUTE 'SELECT #' INTO v -> 23502
--> not null: block v d := 1: FOR v IN SELECT # LOOP END LOOP -> 23502
--> not null: block v d := 1: FOR v IN SELECT x FROM old LOOP END LOOP -> ()
--> not null: block v d := 1: FOR v IN SELECT x FROM t LOOP END LOOP -> 23502
--> not null: block v d := 1: FOREACH v IN ARRAY ARRAY[#] LOOP END LOOP -> 23502
--> not null: block v d := 1: FOREACH v IN ARRAY (SELECT xs FROM old) LOOP END LOOP -> ()
--> not null: block v d := 1; w int: SELECT 1 INTO w, v -> 23502
--> not null: block v d := 1; w record: SELECT * INTO w FROM old; v := w.x -> ()
--> not null: block v old.x%TYPE: NULL -> 23502
--> not null: block v d2 := 1: v := (SELECT x FROM old) -> 23502
--> not null: block v d[]: v := ARRAY[#] -> 23502
--> not null: block v d[]: v := '{%a}' -> 23502
--> not null: block v d[]: v := xs FROM old -> ({NULL})
--> not null: block v d[]: SELECT xs INTO v FROM old -> ({NULL})
--> not null: block v d[]: v[1] := # -> 23502
--> not null: block v d[]: v[1] := x FROM old -> ({NULL})
--> not null: block v d[] := '{1}': v[3] := 1 -> ("{1,NULL,1}")
--> not null: block v d[] := '{1}': v[1:1] := ARRAY[#] -> 23502
--> not null: block v d[] := '{1}': v := v || @ -> ({1})
--> not null: block v d[]: SELECT xs INTO v FROM old; v[2] := 1 -> ("{NULL,1}")
--> not null: block v da := '{1}': v[1] := # -> 23502
--> not null: block v da := '{1}': v[3] := 1 -> ("{1,NULL,1}")
--> not null: block v r: NULL -> ()
--> not null: block v r: v := NULL -> ()
--> not null: block v r: v.a := # -> 23502
--> not null: block v r: v.b := 1 -> ("(,1)")
--> not null: block v r: v := ROW(#, 1) -> 23502
--> not null: block v r: v := '(%r,1)' -> 23502
--> not null: block v r: v := xr FROM old -> ("(,1)")
--> not null: block v r: v := ROW(x, 1) FROM old -> ("(,1)")
--> not null: block v r: SELECT #, 1 INTO v -> 23502
--> not null: block v r: SELECT x, 1 INTO v FROM old -> ("(,1)")
--> not null: block v r: SELECT x, 1 INTO v FROM t -> ("(,)")
--> not null: block v r: SELECT 1, 1 INTO v WHERE false -> ("(,)")
--> not null: block v r: SELECT INTO v FROM old -> 23502
--> not null: block v r: SELECT # INTO v.a -> 23502
--> not null: block v r: SELECT x INTO v.a FROM t -> 23502
--> not null: block v r: FOR v IN SELECT #, 1 LOOP END LOOP -> 23502
--> not null: block v r: FOR v IN SELECT 1, 1 WHERE false LOOP END LOOP -> ("(,)")
--> not null: block v r: FOREACH v IN ARRAY ARRAY[NULL::r] LOOP END LOOP -> ()
--> not null: block v old: SELECT * INTO v FROM old -> ("(1,,{NULL},""(,1)"")")
--> not null: block v old: SELECT * INTO v FROM old; v.k := 2 -> ("(2,,{NULL},""(,1)"")")
--> not null: block v t: UPDATE t SET k = 1 RETURNING * INTO v -> ("(,)")
--> not null: block v t: EXECUTE 'TABLE t' INTO v -> ("(,)")
--> not null: block v t; c CURSOR FOR TABLE t: OPEN c; FETCH c INTO v -> ("(,)")
--> not null: block v dr: v.b := 1 -> ("(,1)")
--> not null: block v dr: SELECT 1, 1 INTO v WHERE false -> ("(,)")
--> not null: block v dr: SELECT x, 1 INTO v FROM old -> ("(,1)")
--> not null: block v rr: v.r.a := # -> 23502
--> not null: block v rr: v.r.b := 1 -> ("(""(,1)"")")
--> not null: block v r[]: v[1].a := # -> 23502
--> not null: block v r[]: v[1].b := 1 -> ("{""(,1)""}")
--> not null: block v record: SELECT 1::d AS a INTO v; v.a := # -> 23502
--> not null: block v record: SELECT x INTO v FROM t -> ("()")
--> not null: block v int; c CURSOR (p d) FOR SELECT 1: OPEN c(#) -> 23502
--> not null: block v d := 1: CALL proc_out(v) -> ()
--> not null: block v d := 1: GET DIAGNOSTICS v = ROW_COUNT -> (0)
--> not null: INSERT INTO t (x) VALUES (#) RETURNING x -> 23502
--> not null: INSERT INTO t (x) VALUES (@) RETURNING x -> 23502
--> not null: INSERT INTO t (x) VALUES (1), (@) RETURNING x -> 23502
--> not null: INSERT INTO t (k) VALUES (1) RETURNING x -> 23502
--> not null: INSERT INTO t (k, x) VALUES (1, DEFAULT), (2, 1) RETURNING x -> 23502
--> not null: INSERT INTO t DEFAULT VALUES RETURNING x -> 23502
--> "not null: INSERT INTO t (k) SELECT 1 WHERE false RETURNING x -> "
--> not null: INSERT INTO t (x) SELECT # RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT @ RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT x FROM old RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT x FROM old GROUP BY x RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT x FROM old UNION SELECT x FROM old RETURNING x -> ()
--> not null: INSERT INTO t (x) VALUES ((SELECT x FROM t)) RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT t.x FROM old LEFT JOIN t ON false RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT 1::d UNION ALL SELECT @ RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT CASE WHEN k = 0 THEN 1::d ELSE @ END FROM old RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT coalesce(x, x) FROM old RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT nullif(1::d, 1) RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT lag(1::d, 1, @) OVER () RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT -(1::d) RETURNING x -> (-1)
--> not null: INSERT INTO t (x) SELECT abs(x) - 2 FROM old RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT max(x) FROM old RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT xs[1] FROM old RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT (xr).a FROM old RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT unnest(ARRAY[1::d] || @) RETURNING x -> (1)
--> not null: INSERT INTO old SELECT * FROM old RETURNING x -> ()
--> not null: INSERT INTO parts (xs) VALUES ('{%a}') RETURNING xs -> 23502
--> not null: INSERT INTO parts (xs) VALUES (ARRAY[#]) RETURNING xs -> 23502
--> not null: INSERT INTO parts (xs) VALUES (ARRAY[1::d] || #) RETURNING xs -> 23502
--> not null: INSERT INTO parts (xs) VALUES (array_append(ARRAY[1::d], @)) RETURNING xs -> 23502
--> not null: INSERT INTO parts (xs) SELECT array_agg(x) FROM old RETURNING xs -> ({NULL})
--> not null: INSERT INTO parts (xs[1]) VALUES (#) RETURNING xs -> 23502
--> not null: INSERT INTO parts (xs[1], xs[3]) VALUES (1, 1) RETURNING xs -> ("{1,NULL,1}")
--> not null: INSERT INTO parts (xr) VALUES (ROW(#, 1)) RETURNING xr -> 23502
--> not null: INSERT INTO parts (xr) VALUES ('(%r,1)') RETURNING xr -> 23502
--> not null: INSERT INTO parts (xr.a) VALUES (#) RETURNING xr -> 23502
--> not null: INSERT INTO parts (xr.b) VALUES (1) RETURNING xr -> ("(,1)")
--> not null: INSERT INTO parts DEFAULT VALUES RETURNING xr -> ()
--> not null: UPDATE old SET k = 2 RETURNING x -> ()
--> not null: UPDATE old SET x = x RETURNING x -> ()
--> not null: UPDATE old SET x = # RETURNING x -> 23502
--> not null: UPDATE old SET x = @ RETURNING x -> 23502
--> not null: UPDATE old SET x = DEFAULT RETURNING x -> 23502
--> not null: UPDATE old SET (k, x) = (SELECT 1, #) RETURNING x -> 23502
--> not null: UPDATE old SET (k, x) = (SELECT 1, 1 WHERE false) RETURNING x -> 23502
--> not null: UPDATE old SET (k, x) = (SELECT k, x FROM t) RETURNING x -> ()
--> not null: UPDATE old SET xs[2] = 1 RETURNING xs -> ("{NULL,1}")
--> not null: UPDATE old SET xs[1] = # RETURNING xs -> 23502
--> not null: UPDATE old SET xs[1:1] = '{%a}' RETURNING xs -> 23502
--> not null: UPDATE old SET xs = xs || 1::d RETURNING xs -> ("{NULL,1}")
--> not null: UPDATE old SET xr.b = 2 RETURNING xr -> ("(,2)")
--> not null: UPDATE old SET xr.a = # RETURNING xr -> 23502
--> "not null: UPDATE t SET x = # WHERE false RETURNING x -> "
--> not null: DELETE FROM old RETURNING x -> ()
--> not null: INSERT INTO keyed VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET x = # RETURNING x -> 23502
--> not null: INSERT INTO keyed VALUES (1, #) ON CONFLICT DO NOTHING RETURNING x -> 23502
--> not null: INSERT INTO keyed VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET x = (SELECT x FROM old) RETURNING x -> ()
--> not null: MERGE INTO keyed USING old ON true WHEN MATCHED THEN UPDATE SET x = #; SELECT x FROM keyed -> 23502
--> not null: MERGE INTO keyed USING old ON true WHEN MATCHED THEN UPDATE SET x = old.x; SELECT x FROM keyed -> ()
--> not null: MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (x) VALUES (#); SELECT x FROM t -> 23502
--> not null: MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (k) VALUES (1); SELECT x FROM t -> 23502
--> not null: MERGE INTO t USING old ON true WHEN NOT MATCHED THEN INSERT (x) VALUES (old.x); SELECT x FROM t -> ()
--> not null: CREATE VIEW v AS TABLE t; INSERT INTO v (x) VALUES (#) RETURNING x -> 23502
--> not null: CREATE VIEW v AS TABLE t; INSERT INTO v (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE VIEW v AS SELECT k FROM t; INSERT INTO v VALUES (1) RETURNING k -> 23502
--> not null: CREATE VIEW v AS TABLE t; ALTER VIEW v ALTER x SET DEFAULT #; INSERT INTO v (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE VIEW v AS SELECT #::d; TABLE v -> 23502
--> not null: CREATE VIEW v AS SELECT x::d FROM old; TABLE v -> ()
--> not null: CREATE VIEW v AS SELECT json_populate_record(NULL::r, '{"a": %j}'); TABLE v -> 23502
--> not null: CREATE VIEW v AS SELECT ROW(#, 1)::r; TABLE v -> 23502
--> not null: CREATE VIEW v AS SELECT DISTINCT * FROM t; CREATE TRIGGER g INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION keep(); INSERT INTO v (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE VIEW v AS SELECT DISTINCT * FROM t; CREATE TRIGGER g INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION keep(); INSERT INTO v (x) VALUES (#) RETURNING x -> 23502
--> not null: CREATE RULE u AS ON INSERT TO parts DO INSTEAD INSERT INTO t (x) VALUES (#); INSERT INTO parts DEFAULT VALUES; TABLE t -> 23502
--> not null: CREATE RULE u AS ON INSERT TO t DO INSTEAD INSERT INTO parts (xs) VALUES (ARRAY[new.x]); INSERT INTO t (k) VALUES (1); TABLE parts -> 23502
--> not null: CREATE RULE u AS ON INSERT TO t DO INSTEAD INSERT INTO parts DEFAULT VALUES; INSERT INTO t (x) VALUES (#); TABLE parts -> (,)
--> not null: CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION spoil(); INSERT INTO t VALUES (1, 1) RETURNING x -> 23502
--> not null: CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION mend(); INSERT INTO t (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE TRIGGER g BEFORE UPDATE ON old FOR EACH ROW EXECUTE FUNCTION keep(); UPDATE old SET k = 2 RETURNING x -> ()
--> not null: CREATE TRIGGER g BEFORE DELETE ON old FOR EACH ROW EXECUTE FUNCTION keep(); DELETE FROM old RETURNING x -> ()
--> not null: CREATE TABLE n (k int, x d DEFAULT #); INSERT INTO n (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE TABLE n (k int, x d DEFAULT @); SELECT 1 -> (1)
--> not null: CREATE TABLE n (k int, x d[] DEFAULT '{%a}'); INSERT INTO n (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE TABLE n (k int, x r DEFAULT ROW(#, 1)); INSERT INTO n (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE TABLE n (k int, x r DEFAULT json_populate_record(NULL::r, '{"a": %j}')); INSERT INTO n (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE DOMAIN e AS d DEFAULT #; CREATE TABLE n (k int, x e); INSERT INTO n (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (#) RETURNING x -> 23502
--> not null: CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (1) RETURNING x -> (1)
--> not null: CREATE TABLE n (k int, x d GENERATED ALWAYS AS (k) STORED); INSERT INTO n VALUES (1); UPDATE n SET k = # RETURNING x -> 23502
--> not null: CREATE TABLE n (k int CHECK (k::d IS NULL OR true)); INSERT INTO n VALUES (1) RETURNING k -> (1)
--> not null: CREATE TABLE n (k int); CREATE INDEX ON n ((k::d)); INSERT INTO n VALUES (#) RETURNING k -> 23502
--> not null: CREATE TABLE n (k int, x d); ALTER TABLE n DROP x; INSERT INTO n VALUES (1) RETURNING k -> (1)
--> not null: CREATE TABLE n AS TABLE old; SELECT x FROM n -> ()
--> not null: CREATE TABLE n AS SELECT t.x FROM old LEFT JOIN t ON false; TABLE n -> ()
--> not null: CREATE MATERIALIZED VIEW n AS SELECT t.x FROM old LEFT JOIN t ON false; REFRESH MATERIALIZED VIEW n; TABLE n -> ()
--> not null: ALTER TABLE keyed ADD y d; TABLE keyed -> 23502
--> "not null: ALTER TABLE t ADD y d; TABLE t -> "
--> "not null: ALTER TABLE t ADD y d DEFAULT #; TABLE t -> "
--> not null: ALTER TABLE keyed ADD y d DEFAULT #; TABLE keyed -> 23502
--> not null: ALTER TABLE keyed ADD y d[] DEFAULT ARRAY[#]; TABLE keyed -> 23502
--> not null: ALTER TABLE keyed ADD y r; TABLE keyed -> (1,1,)
--> not null: ALTER TABLE keyed ADD y d GENERATED ALWAYS AS (#) STORED; TABLE keyed -> 23502
--> not null: ALTER TABLE keyed ALTER x TYPE d USING #; TABLE keyed -> 23502
--> not null: ALTER TABLE keyed ALTER x TYPE d[] USING ARRAY[#]; TABLE keyed -> 23502
--> not null: ALTER TABLE old ALTER x TYPE d; SELECT x FROM old -> ()
--> not null: ALTER TABLE old ALTER x TYPE d2; SELECT x FROM old -> 23502
--> not null: ALTER TABLE old ALTER k TYPE int8; SELECT x FROM old -> ()
--> not null: CREATE TABLE n AS SELECT # AS x; ALTER TABLE n ALTER x TYPE d; TABLE n -> 23502
--> not null: CREATE TABLE n AS SELECT ARRAY[#] AS x; ALTER TABLE n ALTER x TYPE d[]; TABLE n -> 23502
--> not null: CREATE TYPE e AS (k int); CREATE TABLE n AS SELECT ROW(1)::e AS x; ALTER TYPE e ADD ATTRIBUTE a d; TABLE n -> ("(1,)")
--> not null: CREATE TABLE n (x d) PARTITION BY LIST (x); CREATE TABLE n1 PARTITION OF n FOR VALUES IN (#); SELECT 1 -> 23502
--> not null: CREATE TABLE n (x d) PARTITION BY LIST (x); CREATE TABLE n1 PARTITION OF n FOR VALUES IN (@); SELECT 1 -> 23502
--> not null: CREATE TABLE n (x d) PARTITION BY RANGE (x); CREATE TABLE n1 PARTITION OF n FOR VALUES FROM (-1) TO (5); SELECT 1 -> (1)
--> not null: CREATE TABLE n (k int, x d) PARTITION BY LIST (k); CREATE TABLE n1 PARTITION OF n DEFAULT; INSERT INTO n (k) VALUES (1) RETURNING x -> 23502
--> not null: CREATE TABLE n (x d REFERENCES keyed ON DELETE SET NULL); INSERT INTO n VALUES (1); DELETE FROM keyed; TABLE n -> 23502
--> not null: CREATE TABLE n (x d DEFAULT # REFERENCES keyed ON DELETE SET DEFAULT); INSERT INTO n VALUES (1); DELETE FROM keyed; TABLE n -> 23502
--> not null: CREATE TABLE n (x d REFERENCES keyed ON UPDATE CASCADE); INSERT INTO n VALUES (1); UPDATE keyed SET k = -1; TABLE n -> (-1)
--> not null: DEALLOCATE ALL; PREPARE p (d) AS SELECT 1; EXECUTE p(#) -> 23502
--> not null: DEALLOCATE ALL; PREPARE p (d) AS SELECT $1; EXECUTE p(@) -> 23502
--> not null: DEALLOCATE ALL; PREPARE p (d[]) AS SELECT $1; EXECUTE p('{%a}') -> 23502
--> not null: DEALLOCATE ALL; PREPARE p (r) AS SELECT $1; EXECUTE p(ROW(#, 1)) -> 23502
--> not null: DEALLOCATE ALL; PREPARE p AS INSERT INTO t (x) VALUES ($1) RETURNING x; EXECUTE p(#) -> 23502
--> not null: DEALLOCATE ALL; PREPARE p AS SELECT $1::d; EXECUTE p(#) -> 23502
--> not null: DEALLOCATE ALL; PREPARE p AS SELECT 1::d = $1; EXECUTE p(#) -> ()
--> not null: DEALLOCATE ALL; PREPARE p AS SELECT coalesce($1, 1::d); EXECUTE p(#) -> (1)
--> not null: DEALLOCATE ALL; PREPARE p AS SELECT array_append(ARRAY[1::d], $1); EXECUTE p(#) -> 23502
--> not null: CREATE AGGREGATE a(int) (sfunc = keep_state, stype = d); SELECT a(1) -> ()
--> not null: CREATE AGGREGATE a(int) (sfunc = keep_state, stype = d, initcond = '-1'); SELECT a(1) -> (-1)
--> not null: SELECT @ IN (SELECT x FROM old) -> ()
--> not null: SELECT x IN (@, 1), x BETWEEN @ AND 1, x IS DISTINCT FROM @ FROM old -> (,,f)
--> not null: SELECT rank(@) WITHIN GROUP (ORDER BY x) FROM old -> (1)
--> not null: SELECT CASE x WHEN @ THEN 1 END FROM old -> ()
--> not null: SELECT (x, 1) = (@, 1) FROM old -> ()
--> not null: SELECT count(*) OVER (ORDER BY x RANGE 0 PRECEDING) FROM old -> (1)
--> not null: SELECT coalesce(NULL::d[], ARRAY[#]) -> 23502
--> not null: INSERT INTO t (x) SELECT CASE WHEN k = 0 THEN 1::d END FROM old RETURNING x -> 23502
--> not null: INSERT INTO t (x) SELECT lag(1::d) OVER () RETURNING x -> ()
--> not null: INSERT INTO t (x) SELECT x FROM keyed FULL JOIN (SELECT # AS x) s USING (x) WHERE k IS NULL RETURNING x -> 23502
--> not null: WITH RECURSIVE n (x, k) AS (SELECT 1::d, 1 UNION ALL SELECT #, 2 FROM n WHERE k = 1) SELECT x::d FROM n -> 42804
--> not null: SELECT ('{1,2}'::two)[1:1]::two -> 23514
--> not null: SELECT ('{1,2}'::two || 3)::two -> 23514
--> not null: SELECT array_remove('{1,2}'::two, 1)::two -> 23514
--> not null: SELECT trim_array('{1,2}'::two, 1)::two -> 23514
--> not null: SELECT ARRAY[1]::two -> 23514
--> not null: SELECT max(v)::two FROM (SELECT '{1,2}'::two WHERE false) s(v) -> 23514
--> not null: block v two := '{1,2}': v[3] := 1 -> 23514
--> not null: block v two := '{1,2}': v[1:1] := '{5}' -> ("{5,2}")
--> not null: block v two := '{1,2}': v := ARRAY[1] -> 23514
--> not null: CREATE TYPE e AS (v two); CREATE TABLE n AS SELECT ROW('{1,2}')::e AS x; UPDATE n SET x.v[3] = 1 RETURNING x -> 23514
--> not null: SELECT (('{"a": 1}'::object)['a'])::object -> 23514
--> not null: SELECT ('{"a": 1}'::object -> 'a')::object -> 23514
--> not null: SELECT upper('a'::word)::word -> 23514
--> not null: SELECT ('a'::word || 'B')::word -> 23514
--> not null: SELECT ('a'::word COLLATE "C")::word -> (a)
--> not null: SELECT ('[1,2)'::filled * '[5,6)')::filled -> 23514
--> not null: SELECT range_merge('[1,2)'::filled, 'empty')::filled -> ("[1,2)")
--> not null: SELECT 0::information_schema.cardinal_number, 'NO'::information_schema.yes_or_no -> (0,NO)
--> not null: SELECT (#)::information_schema.cardinal_number -> ()
--> not null: SELECT k::text::information_schema.yes_or_no FROM old -> 23514

-- COPY checks the values that it reads and the defaults that it adds.
\set VERBOSITY sqlstate
COPY t FROM STDIN;
1	\N
\.
--> ERROR 23502
COPY t (k) FROM STDIN;
1
\.
--> COPY 1
COPY parts (xs) FROM STDIN;
{NULL}
\.
--> ERROR 23502
COPY parts (xr) FROM STDIN;
(,1)
\.
--> ERROR 23502
COPY checked.parts (xr) FROM STDIN;
(-1,5)
\.
--> ERROR 23514
