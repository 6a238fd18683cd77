-- A stable function is evaluated again after a trigger, a volatile function or the client has changed a setting.
CREATE TABLE visit (tenant int, seen text);
CREATE FUNCTION enter() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN PERFORM set_config('app.tenant', NEW.tenant::text, false); RETURN NEW; END $$;
CREATE TRIGGER a_enter BEFORE INSERT OR UPDATE ON visit FOR EACH ROW EXECUTE FUNCTION enter();
CREATE FUNCTION tenant() RETURNS int STABLE LANGUAGE sql AS $$ SELECT current_setting('app.tenant')::int $$;
CREATE TABLE name (tenant int, name text);
INSERT INTO name VALUES (0, 'zero'), (1, 'one'), (2, 'two'), (3, 'three');
CREATE FUNCTION tenant_name() RETURNS text STABLE LANGUAGE sql AS $$
  WITH mine AS MATERIALIZED (SELECT * FROM name WHERE tenant = tenant()) SELECT (SELECT name FROM mine) $$;
SET app.tenant = 0;
INSERT INTO visit VALUES (1), (2), (3)
RETURNING tenant, current_setting('app.tenant'), tenant(), tenant_name(), tenant IN (7, 8, 9, tenant()),
  tenant = ANY (ARRAY[tenant()]), (SELECT tenant()) AS first_only,
  (SELECT max(name) FROM name n WHERE n.tenant <= tenant() AND n.tenant >= visit.tenant * 0);
INSERT INTO visit SELECT n, current_setting('app.tenant') FROM generate_series(1, 3) n RETURNING *;
INSERT INTO visit VALUES (1, tenant_name()), (2, tenant_name()) RETURNING *;

CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', NEW.tenant; RETURN NEW; END $$;
CREATE TRIGGER b_report BEFORE INSERT ON visit FOR EACH ROW WHEN (current_setting('app.tenant') = '2')
EXECUTE FUNCTION report();
ALTER TABLE visit ADD CHECK (tenant = current_setting('app.tenant')::int) NOT VALID;
INSERT INTO visit VALUES (1), (2), (3);

CREATE TABLE parted (tenant int, seen text) PARTITION BY LIST (tenant);
CREATE TABLE parted_all PARTITION OF parted DEFAULT;
CREATE TRIGGER enter BEFORE INSERT ON parted FOR EACH ROW EXECUTE FUNCTION enter();
INSERT INTO parted SELECT n, current_setting('app.tenant') FROM generate_series(1, 3) n RETURNING *, tenant();

SELECT before, set_config('app.tenant', n::text, false), tenant_name()
FROM (SELECT n, current_setting('app.tenant') AS before FROM generate_series(0, 2) n OFFSET 0) s;

BEGIN;
DECLARE c CURSOR FOR SELECT n, tenant(), tenant_name(), (timestamptz '2020-01-01 00:00Z' + n * interval '1 h')::text
FROM generate_series(1, 3) n;
FETCH c;
SET app.tenant = 1;
SET TimeZone = 'Asia/Tokyo';
FETCH ALL c;
ROLLBACK;

-- A cached plan does not keep a value that was read or printed under other settings or at another time.
CREATE EXTENSION hstore;
CREATE EXTENSION cube;
CREATE TYPE dated AS (day date, instant timestamptz);
SELECT lower('[now,)'::tstzrange) = now(), ('(,n"o"w)'::dated).instant = now();
SELECT lower('[now,)'::tstzrange) = now(), ('(,n"o"w)'::dated).instant = now();
SELECT lower('[now,)'::tstzrange) = now(), ('(,n"o"w)'::dated).instant = now();
SET timezone = 'UTC';
SELECT '(01/02/2020,2020-01-01)'::dated;
SELECT '{[01/02/2020,)}'::datemultirange;
SELECT populate_record(NULL::dated, 'instant=>2020-01-02'), '0.3333333333333333'::cube::text;
SET timezone = 'America/New_York';
SET datestyle = 'iso, dmy';
SET extra_float_digits = -3;
SELECT '(01/02/2020,2020-01-01)'::dated;
SELECT '{[01/02/2020,)}'::datemultirange;
SELECT populate_record(NULL::dated, 'instant=>2020-01-02'), '0.3333333333333333'::cube::text;
RESET ALL;

-- A check that is not immutable applies to an update of any column.
CREATE TABLE tenants (name text CHECK (name = current_setting('app.tenant')), n integer);
SET app.tenant = 'a';
INSERT INTO tenants VALUES ('a', 1);
SET app.tenant = 'b';
UPDATE tenants SET n = 2;
