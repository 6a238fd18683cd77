package postgres

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestAsOfIsNeverIgnored puts a clause at random places of damaged statements. Those that parse must contain it.
func TestAsOfIsNeverIgnored(t *testing.T) {
	statements := []string{
		"WITH w AS ( TABLE a ) INSERT INTO t SELECT * FROM s . b x ( y ) JOIN w ON true ON CONFLICT DO NOTHING",
		"COPY t ( a ) TO STDOUT ; SELECT CASE WHEN a THEN b [ 1 ] END FROM t UNION VALUES ( 1 ) ;",
		"BEGIN READ ONLY ; UPDATE t SET a = 1 FROM u AS v RETURNING a ; ; DROP TABLE t",
	}
	clauses := []string{"AS OF SYSTEM TIME 'then'", "FOR SYSTEM_TIME AS OF 'then'"}
	random, accepted := rand.New(rand.NewPCG(tier.Seed(t), 2)), 0
	for range 3000 {
		words := strings.Fields(statements[random.IntN(len(statements))])
		at := random.IntN(len(words))
		words = slices.Delete(words, at, min(len(words), at+random.IntN(2)*random.IntN(20)))
		text := strings.Join(slices.Insert(words, random.IntN(len(words)+1), clauses[random.IntN(2)]), " ")
		list, err := Parse(text)
		if err != nil {
			continue
		}
		accepted++
		found := false
		walk(reflect.ValueOf(list), func(v reflect.Value) {
			k, ok := reflect.TypeAssert[parser.Constant](v)
			found = found || (ok && k.Position == parser.Position(strings.Index(text, "'then'")))
		})
		if !found {
			t.Fatalf("the clause is lost in %s", text)
		}
	}
	if accepted < 100 {
		t.Errorf("only %d statements were accepted", accepted)
	}
}
