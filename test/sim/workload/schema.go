package workload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Schema is a workload of random index and column changes on a table, concurrent with random writes. Many changes are
// meant to fail or are rolled back: unique indexes on duplicate values, statement timeouts and aborted transactions. In
// the end each index must match the table's rows exactly.
type Schema struct {
	sessions   sessions
	next       atomic.Int64
	operations atomic.Int64
	insertions history[check.Insertion]
	final      []int64
	violations []string
}

// Name implements Workload.
func (*Schema) Name() string { return "random schema changes" }

// SplitKeys implements Workload.
func (*Schema) SplitKeys() [][]byte { return nil }

// oldRows is the initial number of rows. It is large enough that indexes are built online instead of in the statement's
// transaction.
const oldRows = 1200

// changePause is the maximum pause before a schema change.
const changePause = 300 * time.Millisecond

// Setup implements Workload. Rows with a positive id are never updated or deleted.
func (*Schema) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx, "CREATE TABLE changing (id INT PRIMARY KEY, a INT, b TEXT, c INT NOT NULL DEFAULT 5)",
		fmt.Sprintf(
			"INSERT INTO changing SELECT -g, g, 'b' || g %% 5, g FROM generate_series(1, %d) g ON CONFLICT DO NOTHING",
			oldRows))
}

// schemaClients is how many clients change the schema, often at the same time.
const schemaClients = 3

// Operate implements Workload. The first clients change the schema, the others write.
func (w *Schema) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	w.operations.Add(1)
	if id < schemaClients {
		time.Sleep(time.Duration(random.Int64N(int64(changePause))))
	}
	switch n := random.IntN(100); {
	case id == 0 && n < 20:
		ctx, cancel := context.WithTimeout(ctx, operationTimeout)
		defer cancel()
		_ = w.compare(ctx, e) // If this fails, a later comparison finds any difference.
	case id < schemaClients:
		w.change(ctx, e, c)
	case n < 30:
		i := check.Insertion{Element: w.next.Add(1), Interval: check.Interval{Begin: e.now()}}
		i.Outcome, _ = w.sessions.run(ctx, e, c, []string{"", "BEGIN"}[random.IntN(2)],
			func(ctx context.Context, conn *pgx.Conn) error {
				_, err := conn.Exec(ctx, "INSERT INTO changing (id, a, b) VALUES ($1, $2, $3)", i.Element,
					-i.Element, "new")
				return err
			})
		i.End = e.now()
		w.insertions.add(e, i)
	default:
		undo := random.IntN(5) == 0
		w.sessions.run(ctx, e, c, []string{"", "BEGIN"}[random.IntN(2)],
			func(ctx context.Context, conn *pgx.Conn) error {
				if _, err := conn.Exec(ctx, write(random)); err != nil {
					return err
				}
				if undo {
					return errUndo
				}
				return nil
			})
	}
}

// write returns a random statement that changes rows.
func write(random *rand.Rand) string {
	row, a := -1-random.IntN(oldRows), random.IntN(1_000_000)
	return []string{
		fmt.Sprintf(
			"INSERT INTO changing (id, a, b) VALUES (%d, %d, 'again') ON CONFLICT (id) DO UPDATE SET a = "+
				"excluded.a, b = NULL",
			row, a,
		),
		fmt.Sprintf("UPDATE changing SET a = %d WHERE id = %d", a, row),
		fmt.Sprintf("UPDATE changing SET a = a + 1, c = c - 1 WHERE id BETWEEN %d AND %d", row-5, row),
		fmt.Sprintf("UPDATE changing SET b = b || 'x', a = NULL WHERE id = %d", row),
		fmt.Sprintf("UPDATE changing SET extra1 = %d, extra2 = 'e' WHERE id = %d", a, row),
		fmt.Sprintf("DELETE FROM changing WHERE id = %d", row),
		fmt.Sprintf("UPDATE changing SET id = %d WHERE id = %d", -1-random.IntN(oldRows), row),
	}[random.IntN(7)]
}

// change runs a random schema change: by itself, with a short timeout, or in a transaction that also writes and may be
// rolled back.
func (w *Schema) change(ctx context.Context, e *Env, c *client) {
	random := c.random
	columns := []string{"a", "b", "c", "a, b", "c DESC, a", "b DESC", "extra1", "extra2, c", "id, a"}[random.IntN(9)]
	index, extra := random.IntN(4), 1+random.IntN(2)
	statement := []string{
		fmt.Sprintf("CREATE INDEX changing_%d ON changing (%s)", index, columns),
		fmt.Sprintf("CREATE INDEX changing_%d ON changing (a) INCLUDE (c)", index),
		fmt.Sprintf("CREATE UNIQUE INDEX changing_%d ON changing (%s)", index, columns),
		fmt.Sprintf("ALTER TABLE changing ADD CONSTRAINT changing_%d UNIQUE (a, id)", index),
		fmt.Sprintf("DROP INDEX changing_%d", index),
		fmt.Sprintf("ALTER TABLE changing DROP CONSTRAINT IF EXISTS changing_%d", index),
		fmt.Sprintf("ALTER TABLE changing ADD COLUMN extra%d %s", extra,
			[]string{"INT DEFAULT 7", "INT", "TEXT NOT NULL DEFAULT 'd'"}[random.IntN(3)]),
		fmt.Sprintf("ALTER TABLE changing DROP COLUMN extra%d", extra),
		fmt.Sprintf("ALTER TABLE changing ALTER COLUMN c TYPE %s", []string{"BIGINT", "INT"}[random.IntN(2)]),
		"ALTER TABLE changing ALTER COLUMN extra1 TYPE TEXT",
		"ALTER TABLE changing " + []string{"SET (colocate_by = id)", "RESET (colocate_by)"}[random.IntN(2)],
		"ALTER TABLE changing ALTER COLUMN b SET NOT NULL",
		"ALTER TABLE changing ALTER COLUMN b DROP NOT NULL",
	}[random.IntN(13)]
	begin, timeout, undo := "", 0, false
	switch random.IntN(6) {
	case 0, 1:
		begin, undo = "BEGIN", random.IntN(2) == 0
	case 2:
		begin, timeout = "BEGIN", 1+random.IntN(100)
	}
	w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		statements := []string{statement}
		if timeout > 0 {
			statements = []string{fmt.Sprintf("SET LOCAL statement_timeout = %d", timeout), statement}
		} else if begin != "" {
			statements = []string{statement, write(random)}
		}
		for _, s := range statements {
			if _, err := conn.Exec(ctx, s); err != nil {
				return err
			}
		}
		if undo {
			return errUndo
		}
		return nil
	})
}

// Finish implements Workload.
func (w *Schema) Finish(ctx context.Context, e *Env) (err error) {
	w.sessions.close()
	if w.final, err = e.numbers(ctx, "SELECT id FROM changing WHERE id > 0 ORDER BY id"); err != nil {
		return err
	}
	for {
		err := w.compare(ctx, e)
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// compare records the differences between the table's indexes and its rows in one snapshot. It is not safe for
// concurrent use.
func (w *Schema) compare(ctx context.Context, e *Env) error {
	m, ok := e.Cluster.Serving()
	if !ok {
		return cluster.ErrDown
	}
	n := m.Node()
	if n == nil {
		return cluster.ErrDown
	}
	var found []string
	err := n.Catalog().Run(ctx, "compare", catalog.Names{Database: "postgres", SearchPath: []string{"public"},
		User: "postgres"}, func(ctx context.Context, x *catalog.Transaction) error {
		relation, err := x.Relation(ctx, catalog.Name{Object: "changing"})
		if err != nil {
			return err
		}
		table, ok := relation.(*catalog.Table)
		if !ok {
			return errors.New("the table is gone")
		}
		found = nil
		rows, err := tableRows(ctx, x.Txn(), table)
		if err != nil {
			return err
		}
		for _, ix := range table.PublicIndexes() {
			differences, err := compareIndex(ctx, x.Txn(), table, ix, rows)
			if err != nil {
				return err
			}
			found = append(found, differences...)
		}
		return nil
	})
	if err == nil {
		w.violations = append(w.violations, found...)
	}
	return err
}

// tableRows returns a table's rows. The column with ID n is at index n-1.
func tableRows(ctx context.Context, t *txn.Txn, table *catalog.Table) ([][]types.Datum, error) {
	layout := rowenc.NewLayout(table, &table.Primary)
	var wanted []catalog.ColumnID
	for _, c := range table.StoredColumns() {
		wanted = append(wanted, c.ID)
	}
	decoder, err := rowenc.NewDecoder(layout, wanted)
	if err != nil {
		return nil, err
	}
	decoder.Chunks = rowenc.ChunksThrough(ctx, t.Send)
	pairs, err := scan(ctx, t, layout.Prefix())
	if err != nil {
		return nil, err
	}
	rows := make([][]types.Datum, len(pairs))
	for i, pair := range pairs {
		out := make([]types.Datum, len(wanted))
		if err := decoder.Decode(pair.Key, pair.Value, out); err != nil {
			return nil, err
		}
		rows[i] = make([]types.Datum, len(table.Columns))
		for j := range rows[i] {
			rows[i][j] = types.DNull
		}
		for j, id := range wanted {
			rows[i][id-1] = out[j]
		}
	}
	return rows, nil
}

// compareIndex returns the differences between an index and the table's rows.
func compareIndex(
	ctx context.Context, t *txn.Txn, table *catalog.Table, ix *catalog.Index, rows [][]types.Datum,
) (differences []string, err error) {
	layout := rowenc.NewLayout(table, ix)
	expected := map[string][]byte{}
	for _, row := range rows {
		key, value, err := layout.Entry(row)
		if err != nil {
			return nil, err
		}
		if _, twice := expected[string(key)]; twice {
			differences = append(differences, fmt.Sprintf("index %s: two rows have the key %x", ix.Name, key))
		}
		expected[string(key)] = value
	}
	pairs, err := scan(ctx, t, table.IndexPrefix(ix))
	if err != nil {
		return nil, err
	}
	for _, pair := range pairs {
		value, there := expected[string(pair.Key)]
		switch {
		case !there:
			differences = append(differences,
				fmt.Sprintf("index %s has an entry without a row: %s", ix.Name, text(pair)))
		case !bytes.Equal(value, pair.Value):
			differences = append(differences, fmt.Sprintf("index %s: %s, the row has %x", ix.Name, text(pair), value))
		}
		delete(expected, string(pair.Key))
	}
	for key := range expected {
		differences = append(differences, fmt.Sprintf("index %s lacks the row with key %x", ix.Name, key))
	}
	return differences, nil
}

func text(pair kvpb.KeyValue) string { return fmt.Sprintf("%x: %x", pair.Key, pair.Value) }

// Check implements Workload.
func (w *Schema) Check() *check.Anomaly {
	if len(w.violations) > 0 {
		return &check.Anomaly{Name: "index and table differ", Explanation: w.violations}
	}
	return check.Set(w.insertions.all, nil, w.final)
}

// Operations implements Workload.
func (w *Schema) Operations() int { return int(w.operations.Load()) }
