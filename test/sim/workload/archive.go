package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// Archive is a workload of writes and schema changes under a continuous backup schedule. A restore to any time must
// equal the history, and its sequence must be ahead of its rows. The archive is in a real directory.
type Archive struct {
	sessions   sessions
	location   string
	commits    history[time.Time]
	violations history[string]
}

var archivedChanges = append(slices.Repeat([]string{
	"INSERT INTO archived (v) SELECT generate_series(1, 10)",
	"UPDATE archived SET v = v + 1 WHERE k % 7 = (SELECT max(k) % 7 FROM archived)",
	"DELETE FROM archived WHERE k = (SELECT min(k) FROM archived)",
}, 12),
	"CREATE INDEX IF NOT EXISTS archived_v ON archived (v)", "DROP INDEX IF EXISTS archived_v",
	"ALTER TABLE archived ALTER v TYPE int USING v + 1",
	"SELECT * FROM cairn.flashback('-3 s', '{archived}')",
)

// Name implements Workload.
func (*Archive) Name() string { return "archive" }

// SplitKeys implements Workload.
func (*Archive) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (w *Archive) Setup(ctx context.Context, e *Env) (err error) {
	if w.location, err = os.MkdirTemp("", "archive"); err != nil {
		return err
	}
	if err := e.exec(ctx, "CREATE TABLE archived (k serial PRIMARY KEY, v int)",
		"SELECT cairn.create_backup_schedule('s', '@every 1h', '"+w.location+"', continuous => true)"); err != nil {
		return err
	}
	return awaitArchive(ctx, e)
}

func timeLiteral(at time.Time) string { return at.UTC().Format("'2006-01-02 15:04:05.999999Z'") }

// awaitArchive waits until the archive has reached the present.
func awaitArchive(ctx context.Context, e *Env) error {
	query := "SELECT 1 FROM cairn.backup_schedules WHERE archived_until > " + timeLiteral(time.Now())
	for ; ; time.Sleep(time.Second) {
		if found, err := e.numbers(ctx, query); err != nil || len(found) > 0 {
			return err
		}
	}
}

// Operate implements Workload.
func (w *Archive) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	outcome, _ := w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, archivedChanges[random.IntN(len(archivedChanges))])
		return err
	})
	if outcome == check.Committed {
		w.commits.add(e, time.Now())
	}
}

// Finish implements Workload. It restores the times of the last commit and of some others.
func (w *Archive) Finish(ctx context.Context, e *Env) error {
	defer os.RemoveAll(w.location)
	w.sessions.close()
	if err := awaitArchive(ctx, e); err != nil {
		return fmt.Errorf("waiting for the archive: %w", err)
	}
	err := e.exec(ctx, "SELECT cairn.drop_backup_schedule(name) FROM cairn.backup_schedules")
	for i := w.commits.len() - 1; i >= 0 && err == nil; i -= 1 + w.commits.len()/4 {
		err = w.compare(ctx, e, fmt.Sprint("restored_", i), timeLiteral(w.commits.all[i]))
	}
	return err
}

func (w *Archive) compare(ctx context.Context, e *Env, table, at string) error {
	job, err := e.numbers(ctx, fmt.Sprintf(
		"SELECT cairn.restore('%s', 'postgres', '{archived}', as_of => %s, into_table => '%s')", w.location, at, table))
	if err == nil {
		err = e.exec(ctx, fmt.Sprintf("SELECT cairn.await_job(%d)", job[0]))
	}
	if err != nil {
		return err
	}
	const rows = "SELECT k * 1000000::int8 + v FROM "
	want, errWant := e.numbers(ctx, rows+"archived AS OF SYSTEM TIME "+at+" ORDER BY 1")
	got, errGot := e.numbers(ctx, rows+table+" ORDER BY 1")
	wrong, errWrong := e.numbers(ctx, fmt.Sprintf(`SELECT k FROM %[1]s WHERE k >= (SELECT nextval('%[1]s_k_seq'))
		UNION ALL SELECT 0 FROM cairn.check('%[1]s')`, table))
	if err := errors.Join(errWant, errGot, errWrong); err != nil {
		return err
	}
	if !slices.Equal(got, want) || len(wrong) > 0 {
		w.violations.add(e, fmt.Sprintf("as of %s, the rows are %v, not %v; wrong keys: %v", at, got, want, wrong))
	}
	return nil
}

// Check implements Workload.
func (w *Archive) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "restore that differs from the history", Explanation: w.violations.all}
	}
	return nil
}

// Operations implements Workload.
func (w *Archive) Operations() int { return w.commits.len() }
