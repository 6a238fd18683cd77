//go:build integration

package indexes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/txn"
)

// segmentTable is a table t (id, n, v) with a GIN index on v.
type segmentTable struct {
	t    *testing.T
	node *sqltest.Node
	c    *pgx.Conn
	key  string // computes id from n
}

func newSegmentTable(t *testing.T, keyType, key, parameters string) *segmentTable {
	node := start(t)
	s := &segmentTable{t: t, node: node, c: connect(t, node), key: key}
	run(t, s.c, `CREATE TABLE t (id %s PRIMARY KEY, n int, v int[]) %s; CREATE INDEX t_v ON t USING gin (v);
		SET enable_seqscan = off`, keyType, parameters)
	return s
}

// insert adds the rows with the numbers from first to last. Each has three terms.
func (s *segmentTable) insert(first, last int) {
	run(s.t, s.c, "INSERT INTO t SELECT %s, n, ARRAY[-1, n %% 7, 10 + n %% 100] FROM generate_series(%d, %d) n", s.key,
		first, last)
}

// entries returns the stored entries of the index, and how many single entries they stand for.
func (s *segmentTable) entries() (stored []kvpb.KeyValue, standFor int) {
	table := s.descriptor()
	x := access.NewIndex(table, &table.Indexes[0])
	stored = s.send(kvpb.Request{Kind: kvpb.Scan, Key: x.Prefix(), EndKey: keys.PrefixEnd(x.Prefix())}).Rows
	for _, e := range stored {
		if !access.IsSegment(e.Value) {
			standFor++
		} else if err := x.EachInSegment(e.Key, e.Value, func([]byte) { standFor++ }); err != nil {
			s.t.Fatal(err)
		}
	}
	return stored, standFor
}

func (s *segmentTable) descriptor() *catalog.Table {
	var id uint32
	if err := s.c.QueryRow(s.t.Context(), "SELECT 't'::regclass::oid").Scan(&id); err != nil {
		s.t.Fatal(err)
	}
	return s.node.Catalog.Table(catalog.ID(id))
}

func (s *segmentTable) send(r kvpb.Request) (response kvpb.Response) {
	err := s.node.DB.Run(s.t.Context(), txn.Options{}, func(ctx context.Context, x *txn.Txn) error {
		responses, err := x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{r}})
		if err == nil {
			response = responses[0]
		}
		return err
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return response
}

// compare checks some searches against scans, and the index against the table.
func (s *segmentTable) compare(when string) {
	s.t.Helper()
	for _, condition := range []string{
		"v @> '{-1}'", "v @> '{3}'", "v @> '{-1, 3, 13}'", "v && '{1, 55}'", "v && '{1, 2, 3, 11, 12, 13}'",
		"v @> '{-1, 77}' OR v @> '{2, 12}'",
	} {
		for _, query := range []string{
			"SELECT count(*), sum(n) FROM t WHERE %s", "SELECT n FROM t WHERE %s ORDER BY id LIMIT 40",
		} {
			got := sqltest.Rows(s.t, s.c, fmt.Sprintf(query, condition))
			if want := sqltest.Rows(s.t, s.c, fmt.Sprintf(query, "("+condition+")::int = 1")); got != want {
				s.t.Fatalf("%s, %s:\n got %s\nwant %s", when, fmt.Sprintf(query, condition), got, want)
			}
		}
	}
	if problems := sqltest.Rows(s.t, s.c, "SELECT * FROM cairn.check('t')"); problems != "" {
		s.t.Fatalf("%s: %.1000s", when, problems)
	}
}

// TestSegments follows a GIN index through large inserts, deletions and VACUUM. With random primary keys, the segments
// of different statements overlap.
func TestSegments(t *testing.T) {
	for keyType, key := range map[string]string{"int": "n", "uuid": "md5(n::text)::uuid"} {
		t.Run(keyType, func(t *testing.T) {
			s := newSegmentTable(t, keyType, key, "WITH (autovacuum_enabled = false)")
			for first := 0; first < 6000; first += 2000 {
				s.insert(first, first+1999)
			}
			s.compare("after the inserts")
			if stored, standFor := s.entries(); standFor != 3*6000 || len(stored) > standFor/10 {
				t.Errorf("%d entries stand for %d", len(stored), standFor)
			}

			run(t, s.c, "DELETE FROM t WHERE n < 3000; UPDATE t SET v = ARRAY[-1, 3, 77] WHERE n %% 5 = 0")
			s.insert(0, 999) // The new segments begin with the same rows as old ones.
			run(t, s.c, "DELETE FROM t WHERE n < 500")
			s.compare("with stale rows")
			_, before := s.entries()
			run(t, s.c, "VACUUM (INDEX_CLEANUP off) t")
			if _, after := s.entries(); after != before {
				t.Errorf("VACUUM without INDEX_CLEANUP has left %d of %d entries", after, before)
			}
			run(t, s.c, "VACUUM t")
			s.compare("after VACUUM")
			// The 500 rows that were inserted twice remain in two segments for each term.
			const needed, twice = 3 * 3500, 3 * 500
			if _, after := s.entries(); after > needed+twice+needed/20 {
				t.Errorf("VACUUM has left %d of %d entries, and %d are needed", after, before, needed)
			}

			run(t, s.c, "REINDEX INDEX CONCURRENTLY t_v")
			s.compare("after REINDEX")
			if stored, standFor := s.entries(); standFor != needed || len(stored) > standFor/10 {
				t.Errorf("after REINDEX, %d entries stand for %d", len(stored), standFor)
			}
		})
	}
}

func TestAutomaticVacuum(t *testing.T) {
	s := newSegmentTable(t, "int", "n", "")
	s.insert(1, 3000)
	run(t, s.c, "DELETE FROM t WHERE n > 100")
	wait.Until(t, "the automatic VACUUM", func() bool {
		return sqltest.Rows(t, s.c, "SELECT autovacuum_count FROM pg_stat_user_tables") != "0"
	})
	if _, standFor := s.entries(); standFor > 1000 {
		t.Errorf("%d entries are left for 100 rows", standFor)
	}
	s.compare("after the automatic VACUUM")
}

func TestCheckFindsDamagedSegments(t *testing.T) {
	s := newSegmentTable(t, "int", "n", "")
	s.insert(1, 200)
	stored, _ := s.entries()
	segment := stored[slices.IndexFunc(stored, func(e kvpb.KeyValue) bool { return access.IsSegment(e.Value) })]
	const kinds = "SELECT DISTINCT kind FROM cairn.check('t') ORDER BY 1"

	s.send(kvpb.Request{Kind: kvpb.Delete, Key: segment.Key})
	if got := sqltest.Rows(t, s.c, kinds); got != "missing_entry" {
		t.Errorf("without a segment, the check finds %q", got)
	}
	s.send(kvpb.Request{Kind: kvpb.Put, Key: segment.Key, Value: append(segment.Value, 0, 99)})
	if got := sqltest.Rows(t, s.c, kinds); got != "unreadable" {
		t.Errorf("with a damaged segment, the check finds %q", got)
	}
	if got := sqltest.Run(t, s.c, "SELECT count(*) FROM t WHERE v @> '{-1}'"); !strings.Contains(got, "XX001") {
		t.Errorf("a search of a damaged segment returns %s", got)
	}
}
