package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/cairndb/cairn/test/sim/check"
)

// ForeignKeys is a SQL workload that checks foreign keys at every isolation level, while the indexes on both of their
// sides are built and dropped online. Each author always has books, so the clients know which writes must fail.
type ForeignKeys struct {
	sessions   sessions
	operations atomic.Int64
	violations history[string]
}

var foreignKeyIndexChanges = []string{
	"CREATE INDEX CONCURRENTLY IF NOT EXISTS books_author ON books (author)",
	"CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS books_author ON books (author, id)",
	"DROP INDEX CONCURRENTLY IF EXISTS books_author",
	"REINDEX INDEX CONCURRENTLY books_author",
	"REINDEX INDEX CONCURRENTLY books_editor",
	"REINDEX INDEX CONCURRENTLY authors_code_key",
}

// foreignKeyWrites has statements that take the ID of an author.
var foreignKeyWrites = []struct {
	statement string
	violates  bool
}{
	{"DELETE FROM authors WHERE id = %d", true},
	{"UPDATE authors SET id = -id WHERE id = %d", true},
	{"UPDATE books SET editor = 0 WHERE id = 100 + %d", true},
	{"UPDATE authors SET code = -code WHERE id = %d", false}, // This cascades.
	{"UPDATE books SET id = -id WHERE id IN (%d, -%[1]d)", false},
	{"UPDATE books SET editor = editor %% 100 + 101 WHERE id = 100 + %d", false},
}

// Name implements Workload.
func (*ForeignKeys) Name() string { return "foreign keys" }

// SplitKeys implements Workload.
func (*ForeignKeys) SplitKeys() [][]byte { return nil }

// Setup implements Workload. The tables are large enough for their indexes to be built online.
func (*ForeignKeys) Setup(ctx context.Context, e *Env) error {
	rows := fmt.Sprintf(" FROM generate_series(1, %d) g ON CONFLICT DO NOTHING", oldRows)
	return e.exec(ctx, "CREATE TABLE authors (id int PRIMARY KEY, code int UNIQUE)",
		`CREATE TABLE books (id int PRIMARY KEY, author int REFERENCES authors DEFERRABLE,
			editor int REFERENCES authors (code) ON UPDATE CASCADE ON DELETE SET NULL DEFERRABLE)`,
		"CREATE INDEX books_author ON books (author)", "CREATE INDEX books_editor ON books (editor)",
		"INSERT INTO authors SELECT g, g"+rows, "INSERT INTO books SELECT g, g, g"+rows)
}

// Operate implements Workload. The first client changes the indexes.
func (w *ForeignKeys) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	if id == 0 {
		_ = w.sessions.exec(ctx, c, "", foreignKeyIndexChanges[random.IntN(len(foreignKeyIndexChanges))])
		return
	}
	// An index can be published during the pause, which lies between the snapshot and the check.
	write, begin := foreignKeyWrites[random.IntN(len(foreignKeyWrites))], beginAnyLevel(random)
	script := fmt.Sprintf([]string{
		"SET CONSTRAINTS ALL DEFERRED; %s; SELECT pg_sleep(%f)",
		"SELECT pg_sleep(%[2]f) FROM authors WHERE id = 99; %[1]s",
	}[random.IntN(2)], fmt.Sprintf(write.statement, 1+random.IntN(20)), random.Float64())
	err := w.sessions.exec(ctx, c, begin, script)
	refused := check.SQLState(err) == "23503" || check.SQLState(err) == "23505"
	if err != nil && !refused {
		return
	}
	w.operations.Add(1)
	if refused != write.violates {
		w.violations.add(e, fmt.Sprintf("client %d got the error %v from %s; %s", id, err, begin, script))
	}
}

// Finish implements Workload. cairn.check finds both orphans and indexes that differ from their tables.
func (w *ForeignKeys) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	problems, err := e.numbers(ctx, "SELECT 1 FROM cairn.check('authors') UNION ALL SELECT 1 FROM cairn.check('books')")
	if len(problems) > 0 {
		w.violations.add(e, fmt.Sprintf("cairn.check has found %d problems", len(problems)))
	}
	return err
}

// Check implements Workload.
func (w *ForeignKeys) Check() *check.Anomaly {
	switch {
	case w.violations.len() > 0:
		return &check.Anomaly{Name: "a foreign key was checked wrongly", Explanation: w.violations.all}
	case w.operations.Load() == 0:
		return &check.Anomaly{Name: "no write was checked"}
	}
	return nil
}

// Operations implements Workload.
func (w *ForeignKeys) Operations() int { return int(w.operations.Load()) }
