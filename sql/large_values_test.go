package sql_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestUnreadLargeValuesCostNothing counts the memory that statements allocate for a row with a value of 8 MB.
func TestUnreadLargeValuesCostNothing(t *testing.T) {
	tier.Integration(t)
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (k int PRIMARY KEY, n int, body text); CREATE INDEX ON t (n);
		INSERT INTO t VALUES (1, 1, 'short'), (2, 2, repeat('x', 8000000));
		CREATE TABLE parted (LIKE t) PARTITION BY HASH (k);
		CREATE TABLE part PARTITION OF parted FOR VALUES WITH (MODULUS 1, REMAINDER 0); INSERT INTO parted TABLE t;
		CREATE TABLE stamped AS TABLE t;
		CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n = OLD.n + 1; RETURN NEW; END';
		CREATE TRIGGER stamp BEFORE UPDATE OR DELETE ON stamped FOR EACH ROW WHEN (OLD.k > 0) EXECUTE FUNCTION stamp()`)
	sqltest.Rows(t, c, "ANALYZE")
	for _, statement := range []string{
		"SELECT sum(n) FROM t", "UPDATE t SET n = n + 1", "SELECT * FROM t ORDER BY n + 0 LIMIT 1",
		"SELECT n FROM t FOR UPDATE", "INSERT INTO t VALUES (2, 5) ON CONFLICT (k) DO UPDATE SET n = excluded.n",
		"BEGIN; DELETE FROM t; DELETE FROM parted; DELETE FROM stamped; ROLLBACK", "UPDATE parted SET n = n + 1",
		"UPDATE stamped SET k = k", "SELECT sum(octet_length(body)) FROM t WHERE body IS NOT NULL",
	} {
		// The count includes background work, such as the compactions that follow the setup, so the test repeats the
		// statement until an execution is free of it. One that fetches the value always allocates 8 MB.
		const limit, attempts = 2e6, 1000
		least := math.Inf(1)
		for attempt := 0; attempt < attempts && least > limit; attempt++ {
			_, bytes := allocated(func() { sqltest.Rows(t, c, statement) })
			least = min(least, bytes)
		}
		if least > limit {
			t.Errorf("%s allocates %.0f bytes", statement, least)
		}
	}
}

// TestRandomLargeValues applies random changes to a table that stores large values out of line and to one that does
// not. cairn.check verifies that each chunk belongs to exactly one row.
func TestRandomLargeValues(t *testing.T) {
	tier.Integration(t)
	c := sqlscript.StartNode(t).Connect(t, "")
	both := func(statement string) {
		for _, table := range []string{"outside", "inside"} {
			sqltest.Rows(t, c, strings.ReplaceAll(statement, "@", table))
		}
	}
	both("CREATE TABLE @ (k int PRIMARY KEY, n int, a text, b text); CREATE INDEX ON @ (n)")
	sqltest.Rows(t, c, "ALTER TABLE inside ALTER a SET STORAGE PLAIN, ALTER b SET STORAGE PLAIN")
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for step := range 400 {
		value := fmt.Sprintf("repeat('%d', %s)", step%10, pick("NULL", "1", "600", "1500", "3000", "262144", "600000"))
		k := fmt.Sprint(random.IntN(8))
		set := pick("n = 1 + @.n", "a = "+value, "b = "+value, "a = @.b, b = @.a", "a = @.a", "b = right(@.b, -700)")
		where := " WHERE " + pick("k = ", "k > ", "n % 3 = k - ", "length(a) % 8 = ") + k
		insert := fmt.Sprintf("INSERT INTO @ VALUES (%s, %d, %s, %[3]s)", k, step, value)
		statement := pick(insert+" ON CONFLICT DO NOTHING", insert+" ON CONFLICT (k) DO UPDATE SET "+set,
			"UPDATE @ SET "+set+where, "UPDATE @ SET "+set+where, "DELETE FROM @ WHERE k = "+k,
			"UPDATE @ SET k = k + 8 WHERE k = "+k+"; DELETE FROM @ WHERE k > 7 AND n % 2 = 0 OR k = "+k+" + 8",
			"ANALYZE @")
		if random.IntN(4) == 0 {
			statement = "BEGIN ISOLATION LEVEL " + pick("READ COMMITTED", "SERIALIZABLE") + "; UPDATE @ SET " + set +
				"; SAVEPOINT s; " + statement + pick("; ROLLBACK TO s", "") + pick("; COMMIT", "; ROLLBACK")
		}
		both(statement)
		query := "SELECT k, n, md5(a), md5(b) FROM (SELECT * FROM @ ORDER BY n, k LIMIT 6) x"
		got := sqltest.Rows(t, c, strings.Replace(query, "@", "outside", 1))
		if want := sqltest.Rows(t, c, strings.Replace(query, "@", "inside", 1)); got != want {
			t.Fatalf("after %s, the table has\n%s, want\n%s", statement, got, want)
		}
	}
	sqltest.Script(t, c, "SELECT count(*) FROM cairn.check('outside') -> (0)")
}
