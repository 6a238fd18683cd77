package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Branches is a workload that inserts unique numbers into databases, branches these at random times, and drops them.
// It must be the only workload of its scenario.
//
// A branch must begin with the numbers that AS OF SYSTEM TIME finds in its parent. From then on, each database must
// have those, all that were committed to it, and no others. Once all are dropped, none of their data may remain.
type Branches struct {
	next       atomic.Int64 // the last number, or name of a branch
	operations atomic.Int64
	compared   atomic.Int64 // branches
	violations history[string]

	mu        sync.Mutex
	databases []*branchedDatabase // guarded by mu; those in use, which is never none
}

// branchedDatabase is the model of a database.
type branchedDatabase struct {
	name  string
	since time.Time // when it was known to exist
	// It must have the certain numbers, and may have the possible ones. Both are guarded by Branches.mu, and only grow.
	certain, possible []int64
	// ballast is the number of rows that make the database too large to be copied through a transaction.
	ballast int64
}

const (
	maxBranches = 5
	// readBranched returns the numbers through both indexes, and the intact rows of the ballast.
	readBranched = `SELECT ARRAY(SELECT n FROM numbers WHERE pad = '' ORDER BY n + 0),
		ARRAY(SELECT n FROM numbers WHERE n > 0 ORDER BY n), (SELECT count(*) FROM ballast WHERE right(b, 1) = 'x')`
)

// Name implements Workload.
func (*Branches) Name() string { return "branches" }

// SplitKeys implements Workload.
func (*Branches) SplitKeys() [][]byte { return nil }

// inDatabase calls fn with a new session on a random node.
func inDatabase(ctx context.Context, e *Env, name string, fn func(context.Context, *pgx.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	machines := e.Cluster.Machines()
	config, err := machines[e.Cluster.IntN(len(machines))].ClientConfig()
	if err != nil {
		return err
	}
	config.Database, config.DefaultQueryExecMode = name, pgx.QueryExecModeSimpleProtocol
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	return fn(ctx, conn)
}

func execIn(ctx context.Context, e *Env, database, statement string) error {
	return inDatabase(ctx, e, database, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, statement)
		return err
	})
}

// Setup implements Workload.
func (w *Branches) Setup(ctx context.Context, e *Env) error {
	for _, d := range []*branchedDatabase{{name: "branched_small"}, {name: "branched_large", ballast: 24}} {
		if err := e.exec(ctx, "CREATE DATABASE "+d.name); err != nil {
			return err
		}
		err := execIn(ctx, e, d.name, fmt.Sprintf(`
			CREATE TABLE numbers (id bigserial PRIMARY KEY, n int8 UNIQUE, pad text DEFAULT '');
			CREATE TABLE ballast AS SELECT repeat('x', 50000) AS b FROM generate_series(1, %d)`, d.ballast))
		if err != nil {
			return err
		}
		d.since, w.databases = time.Now(), append(w.databases, d)
	}
	return nil
}

// Operate implements Workload.
func (w *Branches) Operate(ctx context.Context, e *Env, _ int, random *rand.Rand) {
	w.mu.Lock()
	i, action := random.IntN(len(w.databases)), random.IntN(10)
	d := w.databases[i]
	drops := action < 3 && len(w.databases) >= maxBranches
	if drops {
		w.databases = slices.Delete(w.databases, i, i+1)
	}
	w.mu.Unlock()
	var err error
	switch {
	case drops:
		err = execIn(ctx, e, "postgres", "DROP DATABASE "+d.name+" WITH (FORCE)")
	case action < 3:
		err = w.branch(ctx, e, d, random)
	case action < 5:
		err = w.verify(ctx, e, d)
	default:
		err = w.insert(ctx, e, d)
	}
	switch check.SQLState(err) {
	case "23505", "XX000", "XX001": // The first means that a sequence has repeated a value.
		w.violations.add(e, fmt.Sprintf("%s: %v", d.name, err))
	}
	if err == nil {
		w.operations.Add(1)
	}
}

func (w *Branches) insert(ctx context.Context, e *Env, d *branchedDatabase) error {
	n := w.next.Add(1)
	note := func(list *[]int64) {
		w.mu.Lock()
		defer w.mu.Unlock()
		*list = append(*list, n)
	}
	note(&d.possible)
	err := execIn(ctx, e, d.name, fmt.Sprintf("INSERT INTO numbers (n) VALUES (%d)", n))
	if err == nil {
		note(&d.certain)
	}
	return err
}

// read returns the numbers of a database in a transaction that starts with begin.
func (w *Branches) read(ctx context.Context, e *Env, d *branchedDatabase, begin string) (numbers []int64, err error) {
	var indexed []int64
	var ballast int64
	err = inDatabase(ctx, e, d.name, func(ctx context.Context, conn *pgx.Conn) error {
		if _, err := conn.Exec(ctx, begin); err != nil {
			return err
		}
		return conn.QueryRow(ctx, readBranched).Scan(&numbers, &indexed, &ballast)
	})
	if err == nil && (!slices.Equal(numbers, indexed) || ballast != d.ballast) {
		w.violations.add(e, fmt.Sprintf("%s has the rows %v, the index entries %v, and %d of %d rows of ballast",
			d.name, numbers, indexed, ballast, d.ballast))
	}
	return numbers, err
}

func (w *Branches) certainIn(d *branchedDatabase) []int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return d.certain
}

// requireAll records a violation unless all wanted numbers are among the found ones.
func (w *Branches) requireAll(e *Env, wanted, found []int64, problem string) {
	missing := slices.DeleteFunc(slices.Clone(wanted), func(n int64) bool { return slices.Contains(found, n) })
	if len(missing) > 0 {
		w.violations.add(e, fmt.Sprintf("at %s, %s: %v", e.now(), problem, missing))
	}
}

// verify compares a database with its model.
func (w *Branches) verify(ctx context.Context, e *Env, d *branchedDatabase) error {
	certain := w.certainIn(d)
	found, err := w.read(ctx, e, d, "BEGIN")
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requireAll(e, certain, found, d.name+" lacks numbers")
	w.requireAll(e, found, d.possible, d.name+" has numbers that it has neither inherited nor received")
	return nil
}

// branch creates a branch, and gives it a model from the parent's history. After a failure it stays unused.
func (w *Branches) branch(ctx context.Context, e *Env, parent *branchedDatabase, random *rand.Rand) error {
	d := &branchedDatabase{name: fmt.Sprint("branched_", w.next.Add(1)), ballast: parent.ballast}
	const skew = 200 * time.Millisecond
	asOf, acknowledged, window := "NULL", w.certainIn(parent), time.Since(parent.since)-2*skew
	if window > 0 && random.IntN(3) > 0 {
		past := parent.since.Add(skew + time.Duration(random.Int64N(int64(window)))).Truncate(time.Microsecond)
		asOf, acknowledged = fmt.Sprintf("'%d'", past.UnixNano()), nil
	}
	var at time.Time
	err := inDatabase(ctx, e, "postgres", func(ctx context.Context, conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT cairn.create_branch($1, $2, "+asOf+")", d.name, parent.name).Scan(&at)
	})
	if err != nil {
		return err
	}
	d.since = time.Now()
	time.Sleep(skew) // The time must not lie in the future of any node.
	if d.certain, err = w.read(ctx, e, parent, fmt.Sprintf("BEGIN AS OF SYSTEM TIME '%d'", at.UnixNano())); err != nil {
		return err
	}
	w.requireAll(e, acknowledged, d.certain, d.name+" lacks numbers that were committed before it was asked for")
	d.possible = slices.Clone(d.certain)
	w.mu.Lock()
	w.databases = append(w.databases, d)
	w.mu.Unlock()
	w.compared.Add(1)
	return w.verify(ctx, e, d)
}

// insist repeats a step until it succeeds.
func insist(ctx context.Context, step func() error) error {
	var last error
	for ; ctx.Err() == nil; time.Sleep(2 * time.Second) {
		err := step()
		if err == nil {
			return nil
		} else if ctx.Err() == nil {
			last = err
		}
	}
	return errors.Join(last, ctx.Err())
}

// Finish implements Workload. It verifies each database after the older ones have been dropped.
func (w *Branches) Finish(ctx context.Context, e *Env) error {
	if w.compared.Load() == 0 {
		random := rand.New(rand.NewPCG(e.Cluster.Seed(), 0))
		if err := insist(ctx, func() error { return w.branch(ctx, e, w.databases[0], random) }); err != nil {
			return err
		}
	}
	for _, d := range w.databases {
		if err := insist(ctx, func() error { return w.verify(ctx, e, d) }); err != nil {
			return err
		}
		if err := e.exec(ctx, "DROP DATABASE IF EXISTS "+d.name+" WITH (FORCE)"); err != nil {
			return err
		}
	}
	return insist(ctx, func() error { return freeBranches(ctx, e) })
}

// freeBranches drops the unused databases, and returns an error while a protected timestamp or a version remains.
func freeBranches(ctx context.Context, e *Env) error {
	err := e.query(ctx, "SELECT datname FROM pg_database WHERE datname ^@ 'branched_'", func(rows pgx.Rows) error {
		return e.exec(ctx, fmt.Sprintf("DROP DATABASE IF EXISTS %s WITH (FORCE)", rows.RawValues()[0]))
	})
	if err != nil {
		return err
	}
	if err := e.query(ctx, "SELECT * FROM cairn.free_space()", nil); err != nil {
		return err
	}
	users := kvpb.Bounds{Start: retention.FirstUserKey, End: key("")}
	for _, m := range e.Cluster.Machines() {
		n := m.Node()
		if n == nil || m.Removed() {
			continue
		}
		left, err := mvcc.Statistics(n.Server().Engines.State, users)
		if err != nil {
			return err
		} else if left.VersionCount > 0 {
			return fmt.Errorf("%s keeps %d versions after all databases were dropped", m.Name, left.VersionCount)
		}
	}
	var protections []kvpb.KeyValue
	err = e.must(ctx, func(ctx context.Context, t *txn.Txn) (err error) {
		protections, err = scan(ctx, t, keys.ProtectionPrefix)
		return err
	})
	if err == nil && len(protections) > 0 {
		err = fmt.Errorf("the protected timestamp %q remains", protections[0].Key)
	}
	return err
}

// Check implements Workload.
func (w *Branches) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "a branch or its parent contradicts its history", Explanation: w.violations.all}
	}
	return nil
}

// Operations implements Workload.
func (w *Branches) Operations() int { return int(w.operations.Load()) }
