package statement

import (
	"testing"

	"github.com/cairndb/cairn/sql/parser/postgres"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestQueriesThatShareAnEntry(t *testing.T) {
	for _, c := range []struct {
		first, second string
		parameters    int
		shared        bool
	}{
		{"UPDATE t SET v = v + 3 WHERE k = 17", "UPDATE t SET v = v + 4 WHERE k = 180", 2, true},
		{"SELECT a FROM t WHERE k = 'x'", "SELECT a FROM t WHERE k = 'yz'", 1, true},
		{"SELECT a FROM t WHERE k = 1", "SELECT a FROM t WHERE k = 1.5", 1, false},
		{"SELECT a, b FROM t WHERE k = 1 ORDER BY 1", "SELECT a, b FROM t WHERE k = 2 ORDER BY 1", 1, true},
		{"SELECT a, b FROM t WHERE k = 1 ORDER BY 1", "SELECT a, b FROM t WHERE k = 1 ORDER BY 2", 1, false},
		{"SET work_mem = '1MB'", "SET work_mem = '2MB'", 0, false},
		{"DELETE FROM t WHERE k = 1; COMMIT", "DELETE FROM t WHERE k = 2; COMMIT", 0, false},
	} {
		var trees Cache
		lookUp := func(text string) (*statementEntry, bool) {
			var literals postgres.Literals
			literals.Scan(text)
			e, known, err := trees.lookupFingerprint(text, &literals, postgres.Parse)
			if err != nil {
				t.Fatal(err)
			}
			return e, known
		}
		first, _ := lookUp(c.first)
		if len(first.sources) != c.parameters {
			t.Errorf("%s has %d parameters, want %d", c.first, len(first.sources), c.parameters)
		}
		if second, known := lookUp(c.second); known != c.shared || (second == first) != c.shared {
			t.Errorf("%s and %s: sharing is %t, want %t", c.first, c.second, second == first, c.shared)
		}
		if again, _ := lookUp(c.first); again != first {
			t.Errorf("%s has displaced %s", c.second, c.first)
		}
	}
}
