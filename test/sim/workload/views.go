package workload

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Views is a workload of writes at all isolation levels to tables that incremental materialized views read. In every
// snapshot, each view must equal its query.
type Views struct {
	// SchemaChanges makes the first client truncate, bulk-load and alter the tables, and rebuild and split the views.
	SchemaChanges bool

	sessions    sessions
	operations  atomic.Int64
	writes      atomic.Int64 // those that have committed
	comparisons atomic.Int64 // likewise
	violations  history[string]
	splitKeys   [][]byte
}

// Name implements Workload.
func (*Views) Name() string { return "incremental views" }

// SplitKeys implements Workload.
func (w *Views) SplitKeys() [][]byte { return w.splitKeys }

// viewQueries are the queries of the views view_0, view_1 and so on.
var viewQueries = []string{
	"SELECT shop, price FROM sales WHERE price > 20",
	"SELECT region, price FROM sales JOIN shops ON shops.id = shop",
	"SELECT region, count(*), sum(price), min(price) FROM sales JOIN shops ON shops.id = shop GROUP BY region",
	"SELECT count(*), avg(price), max(price) FROM sales",
	"SELECT a.region, count(*) FROM shops a JOIN shops b ON a.region = b.id GROUP BY a.region",
	"SELECT a.id, price FROM sales JOIN shops b ON b.id = shop JOIN shops a ON a.id = b.region",
	"SELECT id % 3 AS class, count(*), sum(length(body)) FROM receipts GROUP BY 1",
}

const viewShops, viewSales = 8, 40

func createView(n int) string {
	return fmt.Sprintf("CREATE MATERIALIZED VIEW view_%d WITH (incremental) AS %s", n, viewQueries[n])
}

// viewDifferences returns a query for the number of rows by which a view differs from its query.
func viewDifferences(n int) string {
	return fmt.Sprintf(`SELECT count(*) FROM
		((TABLE view_%d EXCEPT ALL %s) UNION ALL (%[2]s EXCEPT ALL TABLE view_%[1]d)) d`, n, viewQueries[n])
}

// Setup implements Workload.
func (w *Views) Setup(ctx context.Context, e *Env) error {
	statements := []string{
		"CREATE TABLE shops (id int PRIMARY KEY, region int)",
		"CREATE TABLE sales (id int PRIMARY KEY, shop int, price numeric, extra int)",
		"CREATE TABLE receipts (id int, body text)",
		"CREATE INDEX sales_by_shop ON sales (shop)",
		"INSERT INTO shops SELECT g, g % 3 FROM generate_series(0, 5) g ON CONFLICT DO NOTHING",
		"INSERT INTO sales SELECT g, g % 8, 3 * g FROM generate_series(0, 19) g ON CONFLICT DO NOTHING",
	}
	for n := range viewQueries {
		statements = append(statements, createView(n))
	}
	err := e.exec(ctx, statements...)
	if err == nil {
		w.splitKeys, err = storedKeys(ctx, e, "SELECT oid::int8 FROM pg_class WHERE relname ~ '^(view_.|shops|sales)$'")
	}
	return err
}

// storedKeys returns some of the keys of the relations whose OIDs a query returns.
func storedKeys(ctx context.Context, e *Env, query string) (found [][]byte, _ error) {
	oids, err := e.numbers(ctx, query)
	if err != nil {
		return nil, err
	}
	err = e.must(ctx, func(ctx context.Context, t *txn.Txn) error {
		found = nil
		for _, oid := range oids {
			rows, err := scan(ctx, t, keys.Table(uint32(oid)))
			if err != nil {
				return err
			}
			for i := 0; i < len(rows); i += 1 + len(rows)/4 {
				found = append(found, rows[i].Key)
			}
		}
		return nil
	})
	return found, err
}

// Operate implements Workload.
func (w *Views) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	w.operations.Add(1)
	begin := []string{
		"", "BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ", "BEGIN ISOLATION LEVEL READ COMMITTED",
	}[random.IntN(4)]
	if id == 0 && w.SchemaChanges {
		time.Sleep(time.Duration(random.Int64N(int64(time.Second))))
		w.change(ctx, e, c, begin)
		return
	}
	// A transaction that compares after it has written must see its own changes in the view.
	writes, compares := random.IntN(3), random.IntN(4) == 0
	view, differences := random.IntN(len(viewQueries)), 0
	outcome, err := w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		for range writes {
			if _, err := conn.Exec(ctx, changeOfShops(random)); err != nil {
				return err
			}
			linger(random)
		}
		if !compares && writes > 0 {
			return nil
		}
		return conn.QueryRow(ctx, viewDifferences(view)).Scan(&differences)
	})
	if w.noteInternalError(e, err); outcome != check.Committed {
		return
	}
	if w.writes.Add(int64(writes)); compares || writes == 0 {
		w.comparisons.Add(1)
	}
	if differences != 0 {
		w.violations.add(e, fmt.Sprintf("client %d found %d differences in view_%d after %q and %d writes",
			id, differences, view, begin, writes))
	}
}

func (w *Views) noteInternalError(e *Env, err error) {
	if strings.HasPrefix(check.SQLState(err), "XX") {
		w.violations.add(e, err.Error())
	}
}

// changeOfShops returns a random statement that changes rows.
func changeOfShops(random *rand.Rand) string {
	shop, sale, region := random.IntN(viewShops), random.IntN(viewSales), random.IntN(4)
	sell := fmt.Sprintf("INSERT INTO sales VALUES (%d, %d, %d.5) ON CONFLICT (id) DO UPDATE SET shop = excluded.shop",
		sale, shop, random.IntN(50))
	open := fmt.Sprintf("INSERT INTO shops VALUES (%d, nullif(%d, 3)) ON CONFLICT (id) DO UPDATE SET region = %[2]d",
		shop, region)
	statements := []string{
		sell, sell, sell, open, "WITH opened AS (" + open + ") " + sell,
		fmt.Sprintf("UPDATE sales SET price = price + 1 WHERE id BETWEEN %d AND %[1]d + 2", sale),
		fmt.Sprintf("DELETE FROM sales WHERE id = %d", sale),
		fmt.Sprintf("DELETE FROM shops WHERE id = %d", shop),
		fmt.Sprintf("INSERT INTO receipts VALUES (%d, 'paid')", sale),
	}
	return statements[random.IntN(len(statements))]
}

// change runs a random schema change, bulk load or split.
func (w *Views) change(ctx context.Context, e *Env, c *client, begin string) {
	view := c.random.IntN(len(viewQueries))
	statements := []string{
		"TRUNCATE " + []string{"sales", "shops", "receipts"}[c.random.IntN(3)],
		"ALTER TABLE sales ALTER extra TYPE int USING id",
		"ALTER TABLE receipts ADD serial_number serial PRIMARY KEY",
		"ALTER TABLE receipts DROP IF EXISTS serial_number",
		fmt.Sprintf("REFRESH MATERIALIZED VIEW view_%d", view),
		fmt.Sprintf("DROP MATERIALIZED VIEW view_%d; %s", view, createView(view)),
		"CREATE INDEX view_by_region ON view_2 (region)",
		"DROP INDEX IF EXISTS view_by_region",
	}
	n := c.random.IntN(len(statements) + 4)
	if n >= len(statements)+2 {
		ctx, cancel := context.WithTimeout(ctx, operationTimeout)
		defer cancel()
		if found, _ := storedKeys(ctx, e, fmt.Sprintf("SELECT 'view_%d'::regclass::int8", view)); len(found) > 0 {
			_ = e.Cluster.Split(ctx, found[c.random.IntN(len(found))]) // It may fail during a fault.
		}
		return
	}
	_, err := w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		if n < len(statements) {
			_, err := conn.Exec(ctx, statements[n])
			return err
		}
		return loadReceipts(ctx, conn, begin != "", c.random)
	})
	w.noteInternalError(e, err)
}

// loadReceipts replaces the receipts by enough data for a bulk load. The load ingests SSTables only while the table's
// view is not populated, so it is sometimes emptied before and refreshed afterwards, as pg_restore does.
func loadReceipts(ctx context.Context, conn *pgx.Conn, inBlock bool, random *rand.Rand) error {
	before, after := "TRUNCATE receipts", ""
	if inBlock && random.IntN(3) > 0 {
		after = fmt.Sprintf("REFRESH MATERIALIZED VIEW view_%d", len(viewQueries)-1)
		before += ";" + after + " WITH NO DATA"
	}
	if _, err := conn.Exec(ctx, before); err != nil {
		return err
	}
	var data strings.Builder
	for id := range 30 {
		fmt.Fprintf(&data, "%d\t%s\n", id, strings.Repeat("x", 10_000))
	}
	err := CopyFrom(ctx, conn.PgConn(), "COPY receipts (id, body) FROM STDIN", data.String())
	if err == nil && after != "" {
		_, err = conn.Exec(ctx, after)
	}
	return err
}

// CopyFrom runs COPY FROM STDIN. It cannot use PgConn.CopyFrom, which may wait for a mutex while another goroutine
// waits for the network, so that virtual time stands still.
func CopyFrom(ctx context.Context, conn *pgconn.PgConn, statement, data string) (failure error) {
	out := conn.Frontend()
	out.Send(&pgproto3.Query{String: statement})
	out.Send(&pgproto3.CopyData{Data: []byte(data)})
	out.Send(&pgproto3.CopyDone{})
	deadline, _ := ctx.Deadline()
	if err := conn.Conn().SetWriteDeadline(deadline); err != nil {
		return err
	}
	flushErr := out.Flush()
	resetErr := conn.Conn().SetWriteDeadline(time.Time{})
	if err := cmp.Or(flushErr, resetErr); err != nil {
		return err
	}
	for {
		message, err := conn.ReceiveMessage(ctx)
		if err != nil {
			return err
		}
		switch m := message.(type) {
		case *pgproto3.ErrorResponse:
			failure = pgconn.ErrorResponseToPgError(m)
		case *pgproto3.ReadyForQuery:
			return failure
		}
	}
}

// Finish implements Workload.
func (w *Views) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	for n := range viewQueries {
		differences, err := e.numbers(ctx, viewDifferences(n))
		if err != nil {
			return err
		}
		if differences[0] != 0 {
			w.violations.add(e, fmt.Sprintf("%d differences remain in view_%d", differences[0], n))
		}
	}
	return nil
}

// Check implements Workload.
func (w *Views) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "an incremental view differs from its query", Explanation: w.violations.all}
	}
	if w.writes.Load() == 0 || w.comparisons.Load() == 0 {
		return &check.Anomaly{Name: "no write or no comparison has committed"}
	}
	return nil
}

// Operations implements Workload.
func (w *Views) Operations() int { return int(w.operations.Load()) }
