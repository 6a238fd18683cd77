//go:build integration

package cluster

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// workload generates operations and records their history. Only operate is called concurrently.
type workload interface {
	name() string
	clients() int
	setup(r *run) error
	operate(c *client)
	// finish reads the final state.
	finish(r *run) error
	check() *check.Anomaly
	operations() int
}

// history is a list of recorded operations. It is safe for concurrent use.
type history[T any] struct {
	mu  sync.Mutex
	all []T // guarded by mu
}

func (h *history[T]) add(entry T) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, entry)
}

func (h *history[T]) len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.all)
}

// linger pauses briefly, so that other clients run between the steps of a transaction.
//
// It uses real time to vary the interleaving.
func (c *client) linger() { time.Sleep(time.Duration(c.random.Int64N(int64(4 * time.Millisecond)))) }

// lists is a workload of transactions that read and append to lists at one isolation level.
type lists struct {
	level    check.Level
	elements atomic.Int64
	history  history[check.Transaction]
	final    map[int][]int64
}

const (
	listKeys     = 6   // keys in use at a time
	listElements = 240 // appends after which the workload moves on to new keys
)

func (l *lists) name() string  { return "lists, " + l.level.String() }
func (*lists) clients() int    { return 4 }
func (l *lists) table() string { return "lists_" + strings.ReplaceAll(l.level.String(), " ", "_") }
func (l *lists) setup(r *run) error {
	return r.exec("CREATE TABLE "+l.table()+" (k BIGINT PRIMARY KEY, v TEXT NOT NULL)",
		"ALTER TABLE "+l.table()+" SPLIT AT VALUES (2), (4), (8)")
}

func parseList(text string) (list []int64) {
	for part := range strings.SplitSeq(text, ",") {
		n, _ := strconv.ParseInt(part, 10, 64)
		list = append(list, n)
	}
	return list
}

func (l *lists) operate(c *client) {
	t := check.Transaction{Client: c.id}
	begin := "BEGIN ISOLATION LEVEL " + l.level.String()
	steps := 1 + c.random.IntN(4)
	if steps == 1 && l.level == check.Serializable {
		begin = ""
	}
	first := int(l.elements.Load()/listElements) * listKeys
	t.Outcome = c.transact(begin, func(ctx context.Context, conn *pgx.Conn) error {
		for i := range steps {
			if i > 0 {
				c.linger()
			}
			if err := l.step(ctx, c, conn, &t, first, begin == ""); err != nil {
				return err
			}
		}
		return nil
	})
	l.history.add(t)
}

// step runs one or two statements of a transaction.
func (l *lists) step(
	ctx context.Context, c *client, conn *pgx.Conn, t *check.Transaction, first int, single bool,
) error {
	k := first + c.random.IntN(listKeys)
	kind := c.random.IntN(8)
	switch {
	case kind == 0:
		return l.read(ctx, conn, t, k, k+1+c.random.IntN(3), "")
	case kind < 3:
		return l.read(ctx, conn, t, k, k, "")
	case kind == 3:
		return l.read(ctx, conn, t, k, k, []string{" FOR UPDATE", " FOR SHARE", " FOR NO KEY UPDATE"}[c.random.IntN(3)])
	case kind == 4 && !single && l.level != check.ReadCommitted:
		// This read-modify-write must not lose an update.
		if err := l.read(ctx, conn, t, k, k, ""); err != nil {
			return err
		}
		list := t.Operations[len(t.Operations)-1].List
		element := l.elements.Add(1)
		text := ""
		for _, e := range list {
			text += strconv.FormatInt(e, 10) + ","
		}
		t.Operations = append(t.Operations, check.Operation{Key: k, Append: element})
		text += strconv.FormatInt(element, 10)
		if len(list) == 0 {
			_, err := conn.Exec(ctx, "INSERT INTO "+l.table()+" VALUES ($1, $2)", k, text)
			return err
		}
		_, err := conn.Exec(ctx, "UPDATE "+l.table()+" SET v = $2 WHERE k = $1", k, text)
		return err
	default:
		element := l.elements.Add(1)
		t.Operations = append(t.Operations, check.Operation{Key: k, Append: element})
		_, err := conn.Exec(ctx,
			"INSERT INTO "+l.table()+" AS l VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = l.v || ',' || excluded.v",
			k, strconv.FormatInt(element, 10))
		return err
	}
}

// read reads the lists from one key to another.
func (l *lists) read(ctx context.Context, conn *pgx.Conn, t *check.Transaction, from, to int, lock string) error {
	where := "k = $1"
	arguments := []any{from}
	if from != to {
		where, arguments = "k BETWEEN $1 AND $2", append(arguments, to)
	}
	rows, err := conn.Query(ctx, "SELECT k, v FROM "+l.table()+" WHERE "+where+lock, arguments...)
	if err != nil {
		return err
	}
	found := map[int][]int64{}
	var k int
	var v string
	if _, err := pgx.ForEachRow(rows, []any{&k, &v}, func() error { found[k] = parseList(v); return nil }); err != nil {
		return err
	}
	for k := from; k <= to; k++ {
		t.Operations = append(t.Operations, check.Operation{Key: k, List: found[k]})
	}
	return nil
}

func (l *lists) finish(r *run) error {
	return r.eventually(func(ctx context.Context, conn *pgx.Conn) error {
		l.final = map[int][]int64{}
		rows, err := conn.Query(ctx, "SELECT k, v FROM "+l.table())
		if err != nil {
			return err
		}
		var k int
		var v string
		_, err = pgx.ForEachRow(rows, []any{&k, &v}, func() error { l.final[k] = parseList(v); return nil })
		return err
	})
}

func (l *lists) check() *check.Anomaly { return check.Lists(l.history.all, l.final, l.level) }
func (l *lists) operations() int       { return l.history.len() }

// registers is a workload of reads, writes and compare-and-sets of single rows.
type registers struct {
	done, unknown atomic.Int64
	values        atomic.Int64
	history       history[check.RegisterOperation]
}

const (
	registerKeys       = 3   // keys in use at a time
	registerOperations = 300 // operations after which the workload moves on to new keys
	registerUnknown    = 3   // the same limit for unknown outcomes, each of which makes the check much slower
	registerRows       = 20_000
)

func (*registers) name() string { return "registers" }
func (*registers) clients() int { return 5 }
func (*registers) setup(r *run) error {
	return r.exec("CREATE TABLE registers (k BIGINT PRIMARY KEY, v BIGINT NOT NULL)",
		fmt.Sprintf("INSERT INTO registers SELECT g, 0 FROM generate_series(0, %d) g ON CONFLICT DO NOTHING",
			registerRows-1),
		"ALTER TABLE registers SPLIT AT VALUES (1), (2), (5), (9)")
}

func (w *registers) operate(c *client) {
	epoch := w.done.Add(1)/registerOperations + w.unknown.Load()/registerUnknown
	o := check.RegisterOperation{
		Client: c.id, Key: int(epoch)*registerKeys + c.random.IntN(registerKeys),
		Kind: check.RegisterKind(c.random.IntN(3)), Value: w.values.Add(1),
	}
	if o.Key >= registerRows {
		return
	}
	begin, lock := "", ""
	if o.Kind == check.CompareAndSet {
		level := check.Level(c.random.IntN(3))
		if level != check.Serializable || c.random.IntN(2) == 0 {
			lock = " FOR UPDATE"
		}
		begin = "BEGIN ISOLATION LEVEL " + level.String()
		o.Expected = max(o.Value-1-c.random.Int64N(6), 0)
	}
	o.Begin = c.run.now()
	o.Outcome = c.transact(begin, func(ctx context.Context, conn *pgx.Conn) error {
		if o.Kind == check.Write {
			_, err := conn.Exec(ctx, "UPDATE registers SET v = $2 WHERE k = $1", o.Key, o.Value)
			return err
		}
		var value int64
		if err := conn.QueryRow(ctx, "SELECT v FROM registers WHERE k = $1"+lock, o.Key).Scan(&value); err != nil {
			return err
		}
		if o.Kind == check.Read {
			o.Value = value
			return nil
		}
		// Usually expect the current value, so that most comparisons succeed.
		if c.random.IntN(3) > 0 {
			o.Expected = value
		}
		if value != o.Expected {
			o.Value, o.Failed = value, true
			return nil
		}
		_, err := conn.Exec(ctx, "UPDATE registers SET v = $2 WHERE k = $1", o.Key, o.Value)
		return err
	})
	o.End = c.run.now()
	if o.Outcome == check.Unknown {
		if o.Failed { // A failed comparison writes nothing.
			return
		}
		w.unknown.Add(1)
	}
	w.history.add(o)
}

func (*registers) finish(*run) error       { return nil }
func (w *registers) check() *check.Anomaly { return check.Registers(w.history.all) }
func (w *registers) operations() int       { return w.history.len() }

// bank is a workload of transfers between accounts in several tables, at all isolation levels.
type bank struct {
	reads     history[check.BankRead]
	transfers atomic.Int64
}

const (
	bankTables   = 3
	bankAccounts = 4 // per table
	bankBalance  = 20
	bankTotal    = bankTables * bankAccounts * bankBalance
	bankQuery    = "SELECT balance FROM bank0 UNION ALL SELECT balance FROM bank1 UNION ALL SELECT balance FROM bank2"
)

func (*bank) name() string { return "bank" }
func (*bank) clients() int { return 6 }
func (*bank) setup(r *run) error {
	for n := range bankTables {
		if err := r.exec(
			fmt.Sprintf("CREATE TABLE bank%d (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL CHECK (balance >= 0))", n),
			fmt.Sprintf("INSERT INTO bank%d SELECT g, %d FROM generate_series(0, %d) g ON CONFLICT DO NOTHING", n,
				bankBalance, bankAccounts-1),
			fmt.Sprintf("ALTER TABLE bank%d SPLIT AT VALUES (2)", n),
		); err != nil {
			return err
		}
	}
	return nil
}

func (w *bank) operate(c *client) {
	level := check.Level(c.random.IntN(3))
	begin := "BEGIN ISOLATION LEVEL " + level.String()
	if c.random.IntN(3) == 0 {
		w.read(c, level, begin)
		return
	}
	from, to := c.random.IntN(bankTables), c.random.IntN(bankTables)
	amount := 1 + c.random.IntN(5)
	c.transact(begin, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, fmt.Sprintf("UPDATE bank%d SET balance = balance - $1 WHERE id = $2", from), amount,
			c.random.IntN(bankAccounts))
		if err != nil {
			return err
		}
		c.linger()
		_, err = conn.Exec(ctx, fmt.Sprintf("UPDATE bank%d SET balance = balance + $1 WHERE id = $2", to), amount,
			c.random.IntN(bankAccounts))
		return err
	})
	w.transfers.Add(1)
}

// read reads all accounts with one statement, possibly AS OF SYSTEM TIME. Above READ COMMITTED it may also use one
// statement per table.
func (w *bank) read(c *client, level check.Level, begin string) {
	query := bankQuery
	byTable := level != check.ReadCommitted && c.random.IntN(2) == 0
	if !byTable {
		begin = ""
		if c.random.IntN(3) == 0 {
			most := min(time.Second, c.run.now()) // The tables did not exist before the run began.
			query += fmt.Sprintf(" AS OF SYSTEM TIME '-%dms'", 1+c.random.Int64N(1+most.Milliseconds()))
		}
	}
	read := check.BankRead{Client: c.id}
	outcome := c.transact(begin, func(ctx context.Context, conn *pgx.Conn) error {
		queries := []string{query}
		if byTable {
			queries = strings.Split(bankQuery, " UNION ALL ")
		}
		for _, query := range queries {
			rows, err := conn.Query(ctx, query)
			if err != nil {
				return err
			}
			some, err := pgx.CollectRows(rows, pgx.RowTo[int64])
			if err != nil {
				return err
			}
			read.Balances = append(read.Balances, some...)
		}
		return nil
	})
	if outcome == check.Committed {
		w.reads.add(read)
	}
}

func (w *bank) finish(r *run) error {
	balances, err := r.numbers(bankQuery)
	w.reads.add(check.BankRead{Balances: balances, Client: -1})
	return err
}

func (w *bank) check() *check.Anomaly { return check.Bank(w.reads.all, bankTotal) }
func (w *bank) operations() int       { return w.reads.len() + int(w.transfers.Load()) }

// set is a workload that inserts elements, sometimes several per transaction, while the table's indexes and columns
// change.
type set struct {
	next       atomic.Int64
	insertions history[check.Insertion]
	reads      history[check.SetRead]
	final      []int64
	byIndex    []int64
}

func (*set) name() string { return "set" }
func (*set) clients() int { return 3 }
func (*set) setup(r *run) error {
	return r.exec("CREATE TABLE elements (e BIGINT PRIMARY KEY, half BIGINT UNIQUE, note TEXT)")
}

func (w *set) operate(c *client) {
	c.linger()
	if c.random.IntN(30) == 0 {
		read := check.SetRead{Interval: check.Interval{Begin: c.run.now()}}
		outcome := c.transact("", func(ctx context.Context, conn *pgx.Conn) error {
			rows, err := conn.Query(ctx, "SELECT e FROM elements")
			if err != nil {
				return err
			}
			read.Elements, err = pgx.CollectRows(rows, pgx.RowTo[int64])
			return err
		})
		read.End = c.run.now()
		if outcome == check.Committed {
			w.reads.add(read)
		}
		return
	}
	count := 1
	begin := ""
	if c.random.IntN(3) == 0 {
		count, begin = 2+c.random.IntN(3), "BEGIN"
	}
	var all []check.Insertion
	started := c.run.now()
	for range count {
		// Map consecutive numbers to different ranges.
		n := w.next.Add(1)
		all = append(all, check.Insertion{Element: n%7*1_000_000 + n})
	}
	outcome := c.transact(begin, func(ctx context.Context, conn *pgx.Conn) error {
		for _, i := range all {
			if _, err := conn.Exec(
				ctx, "INSERT INTO elements (e, half, note) VALUES ($1, $2, 'x')", i.Element, -i.Element,
			); err != nil {
				return err
			}
		}
		return nil
	})
	for _, i := range all {
		i.Outcome, i.Interval = outcome, check.Interval{Begin: started, End: c.run.now()}
		w.insertions.add(i)
	}
}

// finish reads the elements from the table and from its index.
func (w *set) finish(r *run) (err error) {
	if w.final, err = r.numbers("SELECT e FROM elements ORDER BY e"); err != nil {
		return err
	}
	w.byIndex, err = r.numbers("SELECT -half FROM elements WHERE half <= 0 ORDER BY half DESC")
	return err
}

func (w *set) check() *check.Anomaly {
	if a := check.Set(w.insertions.all, w.reads.all, w.final); a != nil {
		return a
	}
	return check.Set(w.insertions.all, nil, w.byIndex)
}

func (w *set) operations() int { return w.insertions.len() + w.reads.len() }
