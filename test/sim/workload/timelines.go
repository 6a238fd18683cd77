package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/test/sim/check"
)

// Timelines is a workload in which an operator renames a database, clones the running cluster, puts the clone's disks
// back and recovers it from a stale node. All of them keep the backup schedule and the changefeed of the original, in
// real directories. Each must restore its own past, and the sink must have the rows of only one.
type Timelines struct {
	directory string
	lastKey   atomic.Int64
	cloned    bool // used only by client 0
	commits   history[int64]
	// ends has the final rows of each history.
	ends       history[timelineEnd]
	violations history[string]
}

type timelineEnd struct {
	timeline string
	keys     []int64
}

// Name implements Workload.
func (*Timelines) Name() string { return "timelines" }

// SplitKeys implements Workload.
func (*Timelines) SplitKeys() [][]byte { return nil }

func (w *Timelines) location() string { return "'" + filepath.Join(w.directory, "backups") + "'" }

// Setup implements Workload.
func (w *Timelines) Setup(ctx context.Context, e *Env) (err error) {
	if w.directory, err = os.MkdirTemp("", "timelines"); err != nil {
		return err
	}
	if err := e.exec(ctx, "CREATE DATABASE depot"); err != nil {
		return err
	}
	for _, statement := range []string{
		"CREATE TABLE crates (k int8 PRIMARY KEY)",
		fmt.Sprintf("SELECT cairn.create_changefeed('%s/feed', '{crates}', checkpoint_interval => '3s')", w.directory),
		fmt.Sprintf("SELECT cairn.create_backup_schedule('s', '@every %ds', %s, 'depot', continuous => true)",
			10+e.Cluster.IntN(40), w.location()),
	} {
		if _, err := inDepot(ctx, e, statement); err != nil {
			return err
		}
	}
	return awaitArchive(ctx, e)
}

func queryText(ctx context.Context, e *Env, query string) (text string, _ error) {
	err := e.query(ctx, query, func(rows pgx.Rows) error { return rows.Scan(&text) })
	return text, err
}

const depotName = "SELECT datname::text FROM pg_database WHERE datname LIKE 'depot%'"

// inDepot runs a statement in the workload's database, whatever its name, and returns its integers.
func inDepot(ctx context.Context, e *Env, statement string) (all []int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	m, ok := e.Cluster.Serving()
	if !ok {
		return nil, cluster.ErrDown
	}
	config, err := m.ClientConfig()
	if err != nil {
		return nil, err
	}
	if config.Database, err = queryText(ctx, e, depotName); err != nil {
		return nil, err
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }()
	rows, _ := conn.Query(ctx, statement)
	values, err := pgx.CollectRows(rows, pgx.RowTo[any])
	for _, value := range values {
		if n, ok := value.(int64); ok {
			all = append(all, n)
		}
	}
	return all, err
}

// Operate implements Workload. Client 0 is also the operator.
func (w *Timelines) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	if id != 0 || w.cloned {
		w.change(ctx, e, random)
		return
	}
	w.cloned = true
	if err := w.useCopies(ctx, e, random); err != nil {
		w.violations.add(e, "a copy has failed: "+err.Error())
	}
}

// change inserts a row that no other history has, or renames the database.
func (w *Timelines) change(ctx context.Context, e *Env, random *rand.Rand) {
	k := w.lastKey.Add(1)
	if random.IntN(12) > 0 {
		if _, err := inDepot(ctx, e, fmt.Sprintf("INSERT INTO crates VALUES (%d)", k)); err == nil {
			w.commits.add(e, k)
		}
		return
	}
	name, err := queryText(ctx, e, depotName)
	if err == nil && e.query(ctx, fmt.Sprintf("ALTER DATABASE %s RENAME TO depot%d", name, k), nil) == nil {
		e.Cluster.Count("renamed database")
	}
}

func (w *Timelines) work(ctx context.Context, e *Env, random *rand.Rand) {
	for range 5 {
		w.change(ctx, e, random)
		e.Cluster.Sleep(2 * time.Second)
	}
}

// useCopies runs a clone beside the original, and then again from an earlier copy of the clone's own disks.
func (w *Timelines) useCopies(ctx context.Context, original *Env, random *rand.Rand) error {
	w.work(ctx, original, random)
	if random.IntN(2) == 0 { // Both will try to finish this job.
		_ = original.query(ctx, "SELECT cairn.backup("+w.location()+", 'depot')", nil)
		original.Cluster.Sleep(40 * time.Millisecond)
	}
	snapshot := original.Cluster.Snapshot()
	original.Cluster.Sleep(5 * time.Second)
	run := func(event string, recovers bool) error {
		original.Cluster.Count(event)
		c, err := snapshot.Start()
		defer c.Close()
		if err != nil {
			return err
		}
		e := &Env{Cluster: c, Began: original.Began, Record: original.Record}
		w.work(ctx, e, random)
		snapshot = c.Snapshot()
		if recovers {
			original.Cluster.Count("recovered cluster")
			if err := w.recover(ctx, e, random); err != nil {
				return err
			}
		}
		w.work(ctx, e, random)
		return w.finishHistory(ctx, e)
	}
	if err := run("cloned cluster", false); err != nil {
		return err
	}
	return run("cluster put back", len(original.Cluster.Machines()) > 1)
}

// recover loses some rows that have been archived.
func (w *Timelines) recover(ctx context.Context, e *Env, random *rand.Rand) error {
	e.Cluster.AllowStops()
	if err := e.Cluster.Wait("each node has all ranges", func(ctx context.Context) bool {
		return e.Cluster.IsReplicatedOn(ctx, e.Cluster.Machines()) && e.Cluster.IsCaughtUp(ctx)
	}); err != nil {
		return err
	}
	stale := e.Cluster.Machines()[1]
	stale.Kill()
	w.work(ctx, e, random)
	if err := w.finishHistory(ctx, e); err != nil {
		return err
	}
	return e.Cluster.RecoverFrom(stale)
}

// finishHistory restores the newest state of a cluster, and some times that the location lists for it.
func (w *Timelines) finishHistory(ctx context.Context, e *Env) error {
	final, err := keysOf(ctx, e, "crates")
	if err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	if awaitArchive(waiting, e) != nil {
		state, err := queryText(ctx, e, "SELECT s::text FROM cairn.backup_schedules s")
		return errors.Join(fmt.Errorf("the archive has not caught up: %s", state), err)
	}
	own := " FROM cairn.list_backups(" + w.location() + ") WHERE in_history AND status = 'complete' "
	name, err := queryText(ctx, e, "SELECT timeline"+own+"ORDER BY end_time DESC LIMIT 1")
	if err != nil {
		return err
	}
	w.ends.add(e, timelineEnd{name, final})
	times, err := e.numbers(ctx,
		"SELECT (extract(epoch FROM start_time + random() * (end_time - start_time)) * 1e6)::int8"+own+
			"ORDER BY random() LIMIT 3")
	if err != nil {
		return err
	}
	for _, micros := range times {
		at := timeLiteral(time.UnixMicro(micros))
		want, err := keysOf(ctx, e, "crates AS OF SYSTEM TIME "+at)
		if err != nil {
			return err
		}
		w.expectRestore(ctx, e, ", as_of => "+at, want)
	}
	w.expectRestore(ctx, e, "", final)
	return nil
}

func keysOf(ctx context.Context, e *Env, table string) (all []int64, err error) {
	timeout := e.Cluster.Wait("the rows can be read", func(context.Context) bool {
		all, err = inDepot(ctx, e, "SELECT k FROM "+table+" ORDER BY k")
		return err == nil
	})
	return all, errors.Join(timeout, err)
}

func (w *Timelines) expectRestore(ctx context.Context, e *Env, arguments string, want []int64) {
	table := fmt.Sprint("restored_", w.lastKey.Add(1))
	job, err := queryText(ctx, e, fmt.Sprintf(
		"SELECT cairn.restore(%s, tables => '{crates}', into_database => 'postgres', into_table => '%s'%s)::text",
		w.location(), table, arguments))
	if err == nil {
		_, err = queryText(ctx, e, "SELECT cairn.await_job("+job+")")
	}
	var got []int64
	if err == nil {
		got, err = e.numbers(ctx, "SELECT k FROM "+table+" ORDER BY k")
	}
	if err != nil || !slices.Equal(got, want) {
		w.violations.add(e, fmt.Sprintf("the restore%s has the rows %v, not %v; error: %v", arguments, got, want, err))
	}
}

// Finish implements Workload. The original also restores the other histories by their names.
func (w *Timelines) Finish(ctx context.Context, e *Env) error {
	defer os.RemoveAll(w.directory)
	if err := e.Cluster.Wait("the original has healed", e.Cluster.IsCaughtUp); err != nil {
		return err
	}
	if err := w.finishHistory(ctx, e); err != nil {
		return err
	}
	for _, end := range w.ends.all {
		w.expectRestore(ctx, e, ", timeline => '"+end.timeline+"'", end.keys)
	}
	if err := e.exec(ctx, "SELECT cairn.drop_backup_schedule(name) FROM cairn.backup_schedules",
		"SELECT cairn.cancel_job(job_id) FROM cairn.changefeeds"); err != nil {
		return err
	}
	if err := e.Cluster.Wait("nothing writes to the directory", func(ctx context.Context) bool {
		running, err := e.numbers(ctx, "SELECT id FROM cairn.jobs WHERE finished IS NULL AND kind ~ 'backup|feed'")
		return err == nil && len(running) == 0
	}); err != nil {
		return err
	}
	return w.checkSink(e)
}

var crateKey = regexp.MustCompile(`"key":\{"k":(\d+)`)

func (w *Timelines) checkSink(e *Env) error {
	files, err := filepath.Glob(filepath.Join(w.directory, "feed", "*", "*.ndjson"))
	if err != nil {
		return err
	}
	possible := slices.Clone(w.ends.all)
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		for _, match := range crateKey.FindAllSubmatch(content, -1) {
			k, _ := strconv.ParseInt(string(match[1]), 10, 64)
			possible = slices.DeleteFunc(possible, func(end timelineEnd) bool { return !slices.Contains(end.keys, k) })
		}
	}
	if len(possible) == 0 || len(files) == 0 {
		w.violations.add(e, fmt.Sprintf("no history has all rows in the %d files of the sink", len(files)))
	}
	return nil
}

// Check implements Workload.
func (w *Timelines) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "mixed or lost history", Explanation: w.violations.all}
	}
	return nil
}

// Operations implements Workload.
func (w *Timelines) Operations() int { return w.commits.len() }
