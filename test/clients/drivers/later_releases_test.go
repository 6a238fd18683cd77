//go:build integration

package drivers

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestFunctionsOfLaterReleases covers functions that cannot be compared with PostgreSQL 15. The two UUIDs are the
// examples of RFC 9562.
func TestFunctionsOfLaterReleases(t *testing.T) {
	sqltest.Script(t, startInProcess(t).Connect(t, ""), `
		SELECT any_value(x) FROM (VALUES (NULL), ('a'), (NULL)) v (x) -> (a)
		SELECT any_value(x) IS NULL FROM generate_series(1, 0) x -> (t)
		SELECT uuid_extract_version(uuidv4()) * 10 + uuid_extract_version(uuidv7()) -> (47)
		CREATE TABLE u AS SELECT g, uuidv7() AS id FROM generate_series(1, 5000) g -> SELECT 5000
		SELECT array_agg(g ORDER BY g) = array_agg(g ORDER BY id) FROM u -> (t)
		SELECT round(extract(epoch FROM uuid_extract_timestamp(uuidv7('-48 hours')) - now()) / 3600) -> (-48)
		SELECT uuidv7('-100 years') -> 22008
		SELECT uuid_extract_timestamp('017F22E2-79B0-7CC3-98C4-DC0C0C07398F') = '2022-02-22 19:22:22+00' -> (t)
		SELECT uuid_extract_timestamp('C232AB00-9414-11EC-B3C8-9F6BDECED846') = '2022-02-22 19:22:22+00' -> (t)
		SELECT uuid_extract_timestamp(uuidv4()) IS NULL -> (t)
	`)
}

// TestSQLJSON expects the results of PostgreSQL 17, except for 0A000. A view is stored as SQL text, so each query of
// one also checks how the constructs are printed.
func TestSQLJSON(t *testing.T) {
	sqltest.Script(t, startInProcess(t).Connect(t, ""), `
		SELECT '[1]' IS JSON ARRAY, '1' IS JSON OBJECT, '{' IS NOT JSON, NULL IS JSON IS NULL -> (t,f,t,t)
		SELECT '[{"a":1,"a":2}]' IS JSON WITH UNIQUE KEYS -> (f)
		SELECT 1 IS JSON -> 42804
		SELECT JSON_OBJECT('a': 1, 'b': NULL, 'c': '[2]' FORMAT JSON ABSENT ON NULL) -> ({"a" : 1, "c" : [2]})
		SELECT JSON_OBJECT('a': 1, 'a': 2 WITH UNIQUE KEYS) -> 22030
		SELECT JSON_OBJECT(NULL: 1) -> 22004
		SELECT JSON_ARRAY(1, NULL, 'x'), pg_typeof(JSON_ARRAY('1'::jsonb)) -> ([1, "x"],jsonb)
		SELECT JSON_ARRAY(1, 2 RETURNING varchar(3)) -> 22001
		SELECT JSON_ARRAY(SELECT * FROM (VALUES (1, 2)) v) -> 42601
		SELECT JSON_SERIALIZE(JSON('{"a": 1}')), JSON_SCALAR('1'::text) -> ({"a": 1},"1")
		SELECT JSON_VALUE('{"a": "x"}', '$.a' RETURNING int DEFAULT 0 ON ERROR) -> (0)
		SELECT JSON_VALUE('{"a": "x"}', '$.a' RETURNING int ERROR ON ERROR) -> 22P02
		SELECT JSON_VALUE('[1, 2]', '$[*]' ERROR ON ERROR) -> 22034
		SELECT JSON_VALUE('{}', '$.a' ERROR ON EMPTY) -> 22035
		SELECT JSON_VALUE('{}', '$a') -> 42704
		SELECT JSON_QUERY('null', '$' RETURNING text), JSON_QUERY('"a"', '$' RETURNING text OMIT QUOTES) -> (null,a)
		SELECT JSON_EXISTS('1', '$d' PASSING current_date AS d) -> (t)
		CREATE TABLE docs (id int PRIMARY KEY, doc jsonb CHECK (doc IS JSON OBJECT)) -> CREATE TABLE
		CREATE UNIQUE INDEX ON docs (JSON_VALUE(doc, '$.n' RETURNING int)) -> CREATE INDEX
		CREATE INDEX ON docs (JSON_VALUE(doc, '$.n' RETURNING timestamptz)) -> 42P17
		INSERT INTO docs VALUES (1, '{"n": 1, "a": [1, 2], "b": ["x"]}'), (2, '{"n": 2}') -> INSERT 0 2
		INSERT INTO docs VALUES (3, '{"n": "2"}') -> 23505
		INSERT INTO docs VALUES (3, '[]') -> 23514
		CREATE VIEW a AS SELECT JSON_QUERY(doc, '$.a[*]' WITH WRAPPER EMPTY OBJECT ON EMPTY) FROM docs -> CREATE VIEW
		SELECT JSON_ARRAYAGG(json_query ORDER BY json_query DESC) FROM a -> ([{}, [1, 2]])
		CREATE VIEW b AS SELECT JSON_EXISTS(doc, '$.a ? (@ > $m)' PASSING id AS m) FROM docs -> CREATE VIEW
		SELECT * FROM b ORDER BY 1 -> (f;t)
		CREATE VIEW c AS SELECT JSON_OBJECTAGG(id: doc['b'] ABSENT ON NULL RETURNING text) FROM docs -> CREATE VIEW
		SELECT * FROM c -> ({ "1" : ["x"] })
		CREATE VIEW d AS SELECT t.* FROM docs, JSON_TABLE(doc, '$' COLUMNS (n int, has bool EXISTS PATH '$.a', `+
		`NESTED '$.a[*]' COLUMNS (i FOR ORDINALITY), NESTED '$.b[*]' COLUMNS (b text PATH '$'))) t -> CREATE VIEW
		SELECT d::text FROM d ORDER BY n, i -> ((1,t,1,);(1,t,2,);(1,t,,x);(2,f,,))
		SELECT JSON_VALUE('1', '$x' PASSING 1 AS x, 2 AS x) -> (1)
		CREATE TYPE mood AS ENUM ('sad') -> CREATE TYPE
		CREATE VIEW e AS SELECT m::text FROM JSON_TABLE('"sad"', '$' COLUMNS (m mood PATH '$')) -> CREATE VIEW
		ALTER TYPE mood RENAME TO temper -> ALTER TYPE
		SELECT * FROM e -> (sad)
		DROP TYPE temper -> 2BP01
		SELECT * FROM JSON_TABLE('{}', 'strict $.a' COLUMNS (a int) ERROR ON ERROR) -> 2203A
		SELECT * FROM JSON_TABLE('{}', '$' COLUMNS (a int, NESTED '$' COLUMNS (a int))) -> 42712
	`)
}

// TestMergeReturning expects the results of PostgreSQL 17, in the order of the actions.
func TestMergeReturning(t *testing.T) {
	const merge = `MERGE INTO t USING (VALUES (2, 0), (1, 5), (4, 0), (3, 7)) s (k, d) ON t.k = s.k ` +
		`WHEN MATCHED AND d = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET v = v + d ` +
		`WHEN NOT MATCHED THEN INSERT (k) VALUES (s.k) RETURNING merge_action(), *`
	sqltest.Script(t, startInProcess(t).Connect(t, ""), `
		CREATE TABLE t (k int PRIMARY KEY, v int DEFAULT 9) -> CREATE TABLE
		INSERT INTO t VALUES (1, 10), (2, 20), (4, 40) -> INSERT 0 3
		BEGIN -> BEGIN
		`+merge+` -> (DELETE,2,0,2,20;DELETE,4,0,4,40;UPDATE,1,5,1,15;INSERT,3,7,3,9)
		ROLLBACK -> ROLLBACK
		CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v := -1; RETURN NEW; END' -> CREATE FUNCTION
		CREATE TRIGGER f BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f() -> CREATE TRIGGER
		`+merge+` -> (DELETE,2,0,2,20;DELETE,4,0,4,40;UPDATE,1,5,1,-1;INSERT,3,7,3,-1)
		SELECT merge_action() -> 42601
		CREATE ROLE writer -> CREATE ROLE
		GRANT INSERT, SELECT (k) ON t TO writer -> GRANT
		ALTER TABLE t ENABLE ROW LEVEL SECURITY -> ALTER TABLE
		CREATE POLICY writing ON t FOR INSERT WITH CHECK (true) -> CREATE POLICY
		CREATE POLICY reading ON t FOR SELECT USING (k < 50) -> CREATE POLICY
		SET ROLE writer -> SET
		MERGE INTO t USING (SELECT) s ON false WHEN NOT MATCHED THEN INSERT VALUES (7) RETURNING v -> 42501
		MERGE INTO t USING (SELECT) s ON false WHEN NOT MATCHED THEN INSERT VALUES (7) RETURNING k -> (7)
		MERGE INTO t USING (SELECT) s ON false WHEN NOT MATCHED THEN INSERT VALUES (60) RETURNING k -> 42501
		MERGE INTO t USING (SELECT) s ON false WHEN NOT MATCHED THEN INSERT VALUES (60) -> MERGE 1
	`)
}
