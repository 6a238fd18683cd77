-- A range of ctids selects the same rows as a comparison that the optimizer cannot use.
CREATE TABLE by_bigint (k bigint PRIMARY KEY);
--> CREATE TABLE
INSERT INTO by_bigint SELECT s * (b + d) FROM unnest('{-1,1}'::int[]) s, unnest('{2,65534,35184372088832,9223372036854775806}'::bigint[]) b, generate_series(-1, 1) d UNION SELECT 0;
--> INSERT 0 25
CREATE TABLE by_int (k int PRIMARY KEY);
--> CREATE TABLE
INSERT INTO by_int SELECT k FROM by_bigint WHERE abs(k) < 100000;
--> INSERT 0 13
CREATE TABLE by_text (k text PRIMARY KEY);
--> CREATE TABLE
INSERT INTO by_text SELECT k FROM by_bigint;
--> INSERT 0 25
CREATE TABLE without_key AS SELECT k FROM by_bigint;
--> SELECT 25
CREATE FUNCTION wrong_ranges(t text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE bounds tid[]; low tid; high tid; differs boolean; wrong bigint := 0;
BEGIN
  EXECUTE format('SELECT array_agg(ctid) FROM %I', t) INTO bounds;
  FOREACH low IN ARRAY bounds || '{"(0,0)","(1,0)"}' LOOP
    FOREACH high IN ARRAY bounds[:4] || '{"(1,0)","(4294967295,0)"}' LOOP
      EXECUTE format('SELECT (SELECT count(*) FROM %I WHERE ctid > $1 AND $2 >= ctid) <> count(*) FILTER (WHERE ctid > $1 AND $2 >= ctid)
        OR (SELECT count(*) FROM %1$I WHERE ctid < %L) <> count(*) FILTER (WHERE ctid < $1) FROM %1$I', t, low) INTO differs USING low, high;
      wrong := wrong + differs::int;
    END LOOP;
  END LOOP;
  RETURN wrong;
END $$;
--> CREATE FUNCTION
SELECT t, wrong_ranges(t) FROM unnest('{by_bigint,by_int,by_text,without_key}'::text[]) t;
--> t | wrong_ranges
--> by_bigint | 0
--> by_int | 0
--> by_text | 0
--> without_key | 0
