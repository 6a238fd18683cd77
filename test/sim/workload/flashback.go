package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// Flashbacks is a workload in which client 0 alters, drops and flashes back two tables with a foreign key and an
// incremental view, while the others write to them. Each flashback must give the rows of AS OF SYSTEM TIME, and no
// snapshot may have an orphan or a wrong view.
type Flashbacks struct {
	sessions   sessions
	began      time.Time
	operations atomic.Int64
	done       history[flashback]
	violations history[string]
}

// flashback has the digest of a table just after it has returned to a time.
type flashback struct {
	Table      string
	To, Digest int64
}

const flashbackInvariants = `SELECT (SELECT count(*) FROM leaves WHERE tree NOT IN (SELECT id + 0 FROM trees)) +
	abs((SELECT coalesce(sum(n), 0) FROM leaf_counts) - (SELECT count(*) FROM leaves))::int8`

func flashbackDigest(table string) string {
	return "SELECT coalesce(sum(hashtext(r::text)), 0) FROM " + table + " r"
}

// Name implements Workload.
func (*Flashbacks) Name() string { return "flashbacks" }

// SplitKeys implements Workload.
func (*Flashbacks) SplitKeys() [][]byte { return nil }

// Operations implements Workload.
func (w *Flashbacks) Operations() int { return int(w.operations.Load()) }

// Setup implements Workload.
func (w *Flashbacks) Setup(ctx context.Context, e *Env) error {
	err := e.exec(ctx, "CREATE TABLE trees (id int PRIMARY KEY, height int, note text)",
		"CREATE TABLE leaves (id serial PRIMARY KEY, tree int NOT NULL REFERENCES trees ON DELETE CASCADE)",
		"CREATE INDEX leaves_by_tree ON leaves (tree)",
		"CREATE MATERIALIZED VIEW leaf_counts WITH (incremental) AS SELECT tree, count(*) n FROM leaves GROUP BY 1",
		"INSERT INTO trees SELECT g, 0 FROM generate_series(0, 9) g ON CONFLICT DO NOTHING")
	w.began = time.Now().Add(time.Second) // The clocks of the nodes may be ahead.
	time.Sleep(2 * time.Second)
	return err
}

// Operate implements Workload.
func (w *Flashbacks) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c, tree := &client{env: e, random: random, id: id}, random.IntN(24)
	w.operations.Add(1)
	begin := "BEGIN ISOLATION LEVEL " + []string{"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}[random.IntN(3)]
	if id == 0 {
		time.Sleep(time.Duration(random.Int64N(int64(time.Second))))
		w.undo(ctx, e, c, begin)
		return
	}
	grow := fmt.Sprintf("INSERT INTO leaves (tree) VALUES (%d)", tree)
	statement := []string{
		grow, grow, fmt.Sprintf("INSERT INTO trees (id) VALUES (%d) ON CONFLICT DO NOTHING", tree),
		fmt.Sprintf("UPDATE trees SET note = repeat(height::text, 3000), height = %d WHERE id = %d", random.IntN(99),
			tree),
		fmt.Sprintf("DELETE FROM trees WHERE id = %d", tree),
	}[random.IntN(5)]
	wrong := 0
	outcome, err := w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		if _, err := conn.Exec(ctx, statement); err != nil || random.IntN(4) > 0 {
			return err
		}
		return conn.QueryRow(ctx, flashbackInvariants).Scan(&wrong)
	})
	w.noteError(e, err)
	if outcome == check.Committed && wrong != 0 {
		w.violations.add(e, fmt.Sprintf("client %d has found orphans or a wrong view after %q", id, begin))
	}
}

// noteError records internal errors, and the duplicate keys of a sequence that has repeated a value.
func (w *Flashbacks) noteError(e *Env, err error) {
	if strings.HasPrefix(check.SQLState(err), "XX") || check.SQLState(err) == "23505" {
		w.violations.add(e, err.Error())
	}
}

// undo makes a mistake, and then flashes back to a random time.
func (w *Flashbacks) undo(ctx context.Context, e *Env, c *client, begin string) {
	mistake := []string{
		"SELECT", "SELECT", "DELETE FROM trees WHERE id < 8", "TRUNCATE leaves RESTART IDENTITY",
		"DROP TABLE leaves CASCADE", "ALTER TABLE trees DROP note", "DROP INDEX leaves_by_tree",
	}[c.random.IntN(7)]
	_, err := w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, mistake)
		return err
	})
	w.noteError(e, err)
	f := flashback{
		Table: []string{"trees", "leaves"}[c.random.IntN(2)],
		To:    w.began.UnixNano() + c.random.Int64N(int64(time.Since(w.began))),
	}
	scope := []string{"'{" + f.Table + "}'", "'{trees,leaves}'", "database => current_database()"}[c.random.IntN(3)]
	outcome, err := w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		if _, err := conn.Exec(ctx, fmt.Sprintf("SELECT * FROM cairn.flashback('%d', %s)", f.To, scope)); err != nil {
			return err
		}
		return conn.QueryRow(ctx, flashbackDigest(f.Table)).Scan(&f.Digest)
	})
	w.noteError(e, err)
	if outcome == check.Committed {
		w.done.add(e, f)
	}
}

// Finish implements Workload. It returns to the beginning, where both tables exist, and makes the comparisons.
func (w *Flashbacks) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	expect := func(want int64, query string) error {
		got, err := e.numbers(ctx, query)
		if err == nil && got[0] != want {
			w.violations.add(e, fmt.Sprintf("%s returns %d instead of %d", query, got[0], want))
		}
		return err
	}
	for _, f := range w.done.all {
		if err := expect(f.Digest, fmt.Sprintf("%s AS OF SYSTEM TIME '%d'", flashbackDigest(f.Table),
			f.To)); err != nil {
			return err
		}
	}
	if err := expect(0, "SELECT count(*) FROM cairn.check()"); err != nil {
		return err
	}
	if err := e.exec(ctx,
		fmt.Sprintf("SELECT * FROM cairn.flashback('%d', database => current_database())",
			w.began.UnixNano())); err != nil {
		return err
	}
	return expect(10, "SELECT (SELECT count(*) FROM trees) + (SELECT count(*) FROM leaves)")
}

// Check implements Workload.
func (w *Flashbacks) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "a flashback has gone wrong", Explanation: w.violations.all}
	}
	return nil
}
