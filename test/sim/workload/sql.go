package workload

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/sim/check"
)

// sessions keeps one connection for each client.
type sessions struct {
	mu       sync.Mutex
	byClient map[int]*pgx.Conn // guarded by mu
}

// Connect opens a session on a node. Closing it never waits for the network.
func Connect(ctx context.Context, m *cluster.Machine) (*pgx.Conn, error) {
	config, err := m.ClientConfig()
	if err != nil {
		return nil, err
	}
	return pgx.ConnectConfig(ctx, config)
}

// forwards reports whether the client lets its transactions be forwarded. The others test the paths between a gateway
// and a leaseholder, which all transactions take that cannot be forwarded.
func (c *client) forwards() bool { return c.id%2 == 1 }

// session returns a client's connection, and opens one if necessary.
func (s *sessions) session(ctx context.Context, e *Env, c *client) (*pgx.Conn, error) {
	s.mu.Lock()
	if s.byClient == nil {
		s.byClient = map[int]*pgx.Conn{}
	}
	conn := s.byClient[c.id]
	s.mu.Unlock()
	if conn != nil && !conn.IsClosed() {
		return conn, nil
	}
	config, err := c.machine().ClientConfig()
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["forward_transactions"] = strconv.FormatBool(c.forwards())
	conn, err = pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	s.byClient[c.id] = conn
	s.mu.Unlock()
	return conn, nil
}

// drop closes a client's connection.
func (s *sessions) drop(c *client) {
	s.mu.Lock()
	conn := s.byClient[c.id]
	delete(s.byClient, c.id)
	s.mu.Unlock()
	if conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = conn.Close(ctx)
	}
}

// close ends all sessions.
func (s *sessions) close() {
	s.mu.Lock()
	all := s.byClient
	s.byClient = nil
	s.mu.Unlock()
	for _, conn := range all {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		_ = conn.Close(ctx)
		cancel()
	}
}

// run runs fn on a client's connection. If begin is not empty, it wraps fn in that statement and COMMIT. It returns the
// outcome and the last error.
func (s *sessions) run(
	ctx context.Context, e *Env, c *client, begin string, fn func(context.Context, *pgx.Conn) error,
) (check.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	conn, err := s.session(ctx, e, c)
	if err != nil {
		time.Sleep(100 * time.Millisecond)
		return check.Aborted, err
	}
	if begin == "" {
		err = fn(ctx, conn)
		if err != nil && check.SQLState(err) == "" {
			s.drop(c)
		}
		return check.SQLOutcome(err), err
	}
	if _, err = conn.Exec(ctx, begin); err == nil {
		err = fn(ctx, conn)
	}
	if err == nil {
		var tag pgconn.CommandTag
		if tag, err = conn.Exec(ctx, "COMMIT"); err == nil && tag.String() == "ROLLBACK" {
			return check.Aborted, nil
		}
		if outcome := check.SQLOutcome(err); outcome != check.Aborted {
			if err != nil {
				s.drop(c)
			}
			return outcome, err
		}
	}
	// The transaction failed before or at COMMIT, so it is aborted.
	if check.SQLState(err) == "" {
		s.drop(c)
	} else if _, rollback := conn.Exec(ctx, "ROLLBACK"); rollback != nil {
		s.drop(c)
	}
	return check.Aborted, err
}

// exec is run for statements whose results do not matter.
func (s *sessions) exec(ctx context.Context, c *client, begin, statements string) error {
	_, err := s.run(ctx, c.env, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, statements)
		return err
	})
	return err
}

// beginAnyLevel returns a BEGIN with a random isolation level, or with none, which allows replays.
func beginAnyLevel(random *rand.Rand) string {
	const named = "BEGIN ISOLATION LEVEL "
	all := []string{"BEGIN", named + "SERIALIZABLE", named + "REPEATABLE READ", named + "READ COMMITTED"}
	return all[random.IntN(len(all))]
}

// exec runs each statement and retries it until it succeeds. The statements must be idempotent.
func (e *Env) exec(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		for {
			err := e.query(ctx, e.colocate(statement), nil)
			if err == nil {
				break
			}
			if state := check.SQLState(err); ctx.Err() != nil || (strings.HasPrefix(state, "42") && state != "42P07") {
				return fmt.Errorf("%s: %w", statement, err)
			} else if state == "42P07" || state == "42701" {
				break // The object exists, so an earlier attempt has succeeded.
			}
			time.Sleep(200 * time.Millisecond)
		}
	}
	return nil
}

// query runs one statement at some node and calls scan for each row.
func (e *Env) query(ctx context.Context, statement string, scan func(pgx.Rows) error) error {
	m, ok := e.Cluster.Serving()
	if !ok {
		return cluster.ErrDown
	}
	ctx, cancel := context.WithTimeout(ctx, 2*operationTimeout)
	defer cancel()
	conn, err := Connect(ctx, m)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	rows, err := conn.Query(ctx, statement)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if scan != nil {
			if err := scan(rows); err != nil {
				return err
			}
		}
	}
	return rows.Err()
}

// numbers returns the single column of a query, which it retries until it succeeds.
func (e *Env) numbers(ctx context.Context, statement string) (all []int64, err error) {
	for {
		all = nil
		err = e.query(ctx, statement, func(rows pgx.Rows) error {
			var n int64
			err := rows.Scan(&n)
			all = append(all, n)
			return err
		})
		if err == nil || ctx.Err() != nil || strings.HasPrefix(check.SQLState(err), "42") {
			return all, err
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// TableKeys returns the start of each SQL table, and some keys with small integers in each of its indexes.
func (e *Env) TableKeys(ctx context.Context) (all [][]byte, _ error) {
	descriptors, _, err := e.Cluster.Machines()[0].Node().Catalog().DescriptorsIfChanged(ctx, 0)
	for _, d := range descriptors {
		table, ok := d.(*catalog.Table)
		if !ok {
			continue
		}
		all = append(all, keys.Table(uint32(table.ID)))
		for _, index := range table.AllIndexes() {
			for _, n := range []int64{2, 20} {
				all = append(all, keys.EncodeVarintAscending(slices.Clone(table.IndexPrefix(index)), n))
			}
		}
	}
	slices.SortFunc(all, bytes.Compare)
	return all, err
}

// SQLBank is a workload of SQL transfers between accounts in several tables, at a given isolation level. About half
// of its queries are distributed and use the scan cache.
type SQLBank struct {
	// Level is as in BEGIN ISOLATION LEVEL.
	Level     string
	sessions  sessions
	reads     history[check.BankRead]
	transfers atomic.Int64
}

const (
	bankTables   = 3
	bankAccounts = 4 // per table
)

// Name implements Workload.
func (w *SQLBank) Name() string { return "sql bank, " + strings.ToLower(w.Level) }

// SplitKeys implements Workload.
func (*SQLBank) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (w *SQLBank) Setup(ctx context.Context, e *Env) error {
	for n := range bankTables {
		err := e.exec(ctx,
			fmt.Sprintf("CREATE TABLE bank%d (id INT PRIMARY KEY, balance INT NOT NULL CHECK (balance >= 0))", n),
			fmt.Sprintf("INSERT INTO bank%d SELECT g, %d FROM generate_series(0, %d) g ON CONFLICT DO NOTHING", n,
				startBalance, bankAccounts-1),
			fmt.Sprintf("ALTER TABLE bank%d SPLIT AT VALUES (%d)", n, bankAccounts/2))
		if err != nil {
			return err
		}
	}
	return nil
}

// Operate implements Workload.
func (w *SQLBank) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	begin := "BEGIN ISOLATION LEVEL " + w.Level
	if random.IntN(3) == 0 {
		read := check.BankRead{Client: id}
		// At READ COMMITTED, only a single statement sees a consistent total.
		if w.Level == "READ COMMITTED" || random.IntN(2) == 0 {
			begin = ""
		}
		distributed := []string{"on", "off"}[random.IntN(2)]
		outcome, _ := w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "SET force_parallel_mode = "+distributed)
			if err == nil {
				read.Balances, err = w.balances(ctx, conn, begin == "")
			}
			return err
		})
		if outcome == check.Committed {
			w.reads.add(e, read)
		}
		return
	}
	fromTable, toTable := random.IntN(bankTables), random.IntN(bankTables)
	from, to, amount := random.IntN(bankAccounts), random.IntN(bankAccounts), 1+random.IntN(5)
	withdraw := func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx,
			fmt.Sprintf("UPDATE bank%d SET balance = balance - $1 WHERE id = $2", fromTable), amount, from)
		return err
	}
	if w.Level == "SERIALIZABLE" && random.IntN(2) == 0 {
		// The level is the default. Without its name, only the validation of the read prevents a lost update.
		begin, withdraw = "BEGIN", func(ctx context.Context, conn *pgx.Conn) error {
			var balance int
			err := conn.QueryRow(ctx, fmt.Sprintf("SELECT sum(balance) FROM bank%d WHERE id = $1", fromTable), from).
				Scan(&balance)
			if linger(random); err == nil {
				_, err = conn.Exec(ctx,
					fmt.Sprintf("UPDATE bank%d SET balance = $1 WHERE id = $2", fromTable), balance-amount, from)
			}
			return err
		}
	}
	w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		if err := withdraw(ctx, conn); err != nil {
			return err
		}
		linger(random)
		_, err := conn.Exec(ctx, fmt.Sprintf("UPDATE bank%d SET balance = balance + $1 WHERE id = $2", toTable),
			amount, to)
		return err
	})
	w.transfers.Add(1)
}

func (w *SQLBank) balances(ctx context.Context, conn *pgx.Conn, atOnce bool) (all []int64, err error) {
	if atOnce {
		rows, err := conn.Query(ctx, "SELECT sum(a.balance + b.balance + c.balance) "+
			"FROM bank0 a JOIN bank1 b USING (id) JOIN bank2 c USING (id) GROUP BY id % 3")
		if err != nil {
			return nil, err
		}
		return pgx.CollectRows(rows, pgx.RowTo[int64])
	}
	for n := range bankTables {
		order := "1"
		if n == 0 { // A reverse scan bypasses the cache. The total would be right if all tables were equally stale.
			order = "id DESC LIMIT 100"
		}
		rows, err := conn.Query(ctx, fmt.Sprintf("SELECT balance FROM bank%d ORDER BY %s", n, order))
		if err != nil {
			return nil, err
		}
		some, err := pgx.CollectRows(rows, pgx.RowTo[int64])
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// Finish implements Workload.
func (w *SQLBank) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	balances, err := e.numbers(ctx,
		"SELECT balance FROM bank0 UNION ALL SELECT balance FROM bank1 UNION ALL SELECT balance FROM bank2")
	w.reads.add(e, check.BankRead{Balances: balances, Client: -1})
	return err
}

// Check implements Workload.
func (w *SQLBank) Check() *check.Anomaly {
	return check.Bank(w.reads.all, bankTables*bankAccounts*startBalance)
}

// Operations implements Workload.
func (w *SQLBank) Operations() int { return w.reads.len() + int(w.transfers.Load()) }

// Constraints is a workload of concurrent writes to tables with unique columns and foreign keys, while columns and
// indexes are added and dropped.
type Constraints struct {
	sessions   sessions
	next       atomic.Int64
	operations atomic.Int64
	changes    atomic.Int64
	insertions history[check.Insertion]
	final      []int64
	violations []string
}

// Name implements Workload.
func (*Constraints) Name() string { return "unique, foreign keys, schema changes" }

// SplitKeys implements Workload.
func (*Constraints) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (*Constraints) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx,
		"CREATE TABLE parents (id INT PRIMARY KEY, name TEXT NOT NULL)",
		"CREATE TABLE children (id INT PRIMARY KEY, slot INT UNIQUE, parent INT REFERENCES parents (id), note TEXT)",
		"INSERT INTO parents SELECT g, 'p' || g FROM generate_series(1, 10) g ON CONFLICT DO NOTHING")
}

// Operate implements Workload.
func (w *Constraints) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	w.operations.Add(1)
	switch n := random.IntN(40); {
	case n == 0:
		w.changeSchema(ctx, e, c)
	case n < 6:
		parent := 1 + random.IntN(10)
		w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "DELETE FROM parents WHERE id = $1", parent)
			return err
		})
	case n < 14:
		parent := 1 + random.IntN(10)
		w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "INSERT INTO parents VALUES ($1, 'again') ON CONFLICT DO NOTHING", parent)
			return err
		})
	case n < 20:
		slot, to := random.IntN(30), random.IntN(30)
		w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "UPDATE children SET slot = $2, note = 'moved' WHERE slot = $1", slot, to)
			return err
		})
	case n < 26:
		parent := 1 + random.IntN(10)
		w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "UPDATE children SET slot = NULL, parent = NULL WHERE parent = $1", parent)
			return err
		})
	default:
		i := check.Insertion{Element: w.next.Add(1), Interval: check.Interval{Begin: e.now()}}
		slot, parent := random.IntN(30), 1+random.IntN(10)
		begin := ""
		if random.IntN(2) == 0 {
			begin = "BEGIN"
		}
		i.Outcome, _ = w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "INSERT INTO children (id, slot, parent, note) VALUES ($1, $2, $3, 'new')",
				i.Element, slot, parent)
			return err
		})
		i.End = e.now()
		w.insertions.add(e, i)
	}
}

// changeSchema adds or drops a column or an index.
func (w *Constraints) changeSchema(ctx context.Context, e *Env, c *client) {
	statements := []string{
		"CREATE INDEX IF NOT EXISTS children_parent ON children (parent)",
		"CREATE INDEX IF NOT EXISTS children_note ON children (note, slot)",
		"DROP INDEX IF EXISTS children_parent",
		"DROP INDEX IF EXISTS children_note",
		"ALTER TABLE children ADD COLUMN IF NOT EXISTS extra INT DEFAULT 7",
		"ALTER TABLE children DROP COLUMN IF EXISTS extra",
	}
	statement := statements[c.random.IntN(len(statements))]
	outcome, _ := w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, statement)
		return err
	})
	if outcome == check.Committed {
		w.changes.Add(1)
	}
}

// Finish implements Workload. It creates all indexes and checks them and the constraints against the rows.
func (w *Constraints) Finish(ctx context.Context, e *Env) (err error) {
	w.sessions.close()
	if err := e.exec(ctx, "CREATE INDEX IF NOT EXISTS children_parent ON children (parent)",
		"CREATE INDEX IF NOT EXISTS children_note ON children (note, slot)"); err != nil {
		return err
	}
	if w.final, err = e.numbers(ctx, "SELECT id FROM children ORDER BY id"); err != nil {
		return err
	}
	for what, question := range map[string]string{
		"slots taken twice": "SELECT count(*) FROM (SELECT slot FROM children WHERE slot IS NOT NULL GROUP BY slot " +
			"HAVING count(*) > 1) d",
		"children without their parent": "SELECT count(*) FROM children c WHERE parent IS NOT NULL AND NOT EXISTS " +
			"(SELECT 1 FROM parents p WHERE p.id = c.parent)",
		"rows missing from the index on slot": "SELECT count(*) FROM (SELECT id, slot FROM children) c WHERE slot IS " +
			"NOT NULL AND id NOT IN (SELECT d.id FROM generate_series(0, 29) g JOIN children d ON d.slot = g)",
		"rows missing from the index on parent": "SELECT count(*) FROM (SELECT id, parent FROM children) c WHERE " +
			"parent IS NOT NULL AND id NOT IN (SELECT d.id FROM generate_series(1, 10) g JOIN children d ON " +
			"d.parent = g)",
		"rows missing from the index on note": "SELECT (SELECT count(*) FROM children) - (SELECT count(*) FROM " +
			"children WHERE note = 'new') - (SELECT count(*) FROM children WHERE note = 'moved')",
		"rows that only the index on slot has": "SELECT count(*) FROM (SELECT slot FROM children WHERE slot = 3 OR " +
			"slot = 5 OR slot = 8) i WHERE slot NOT IN (SELECT slot + 0 FROM children WHERE slot IS NOT NULL)",
	} {
		counts, err := e.numbers(ctx, question)
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		if len(counts) != 1 || counts[0] != 0 {
			w.violations = append(w.violations, fmt.Sprintf("%s: %v", what, counts))
		}
	}
	return nil
}

// Check implements Workload.
func (w *Constraints) Check() *check.Anomaly {
	if len(w.violations) > 0 {
		return &check.Anomaly{Name: "constraint violated", Explanation: w.violations}
	}
	return check.Set(w.insertions.all, nil, w.final)
}

// Operations implements Workload.
func (w *Constraints) Operations() int { return int(w.operations.Load()) }
