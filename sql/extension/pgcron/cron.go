// Package pgcron runs the jobs of the extension pg_cron. Its tables and functions are ordinary objects, which
// install.sql creates.
//
//	one endless job of the cluster → a scheduler for each database, which reads cron.job every second
//	                               → a worker for each job that is due: begin the run → command → record the end
//
// No decision rests on the claim of the endless job, so two nodes may both believe that they hold it. One transaction
// moves a job's position past a scheduled time and creates the run for it. A run whose node has died is repeated only
// if its permit shows that it has committed nothing, and the new attempt takes the permit away from the old one.
//
// Transactions lock a job's position before its permit.
package pgcron

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
)

// The job's kind and ID are persisted.
const (
	jobKind       = "cron"
	jobID         = 2
	extensionName = "pg_cron"
)

// Service runs the schedulers while its node has the job. It is safe for concurrent use.
type Service struct {
	node *feature.Node
	used atomic.Bool // set if a database has the extension
}

func newService(n *feature.Node) *Service {
	s := &Service{node: n}
	n.Jobs.RegisterEndless(jobKind, s.run)
	return s
}

// SetSchema tells the service the descriptors of all databases. They may be outdated.
func (s *Service) SetSchema(descriptors []catalog.Descriptor) {
	s.used.Store(slices.ContainsFunc(descriptors, func(d catalog.Descriptor) bool {
		return d.Kind() == catalog.ExtensionKind && d.Head().Name == extensionName
	}))
}

// Schedule creates the endless job if it is needed. It must be called periodically, because a restore can bring jobs.
func (s *Service) Schedule(ctx context.Context) error {
	if !s.used.Load() {
		return nil
	}
	return s.node.Jobs.Ensure(ctx, jobID, jobKind)
}

// tick waits for the next whole second of the node's clock.
func (s *Service) tick(ctx context.Context) error {
	return hlc.Sleep(ctx, time.Second-time.Duration(s.node.Now().Nanosecond()))
}

// run keeps a scheduler running for each database with the extension, until there is none.
func (s *Service) run(ctx context.Context, _ *jobs.Job) error {
	schedulers := group[string]{node: s.node}
	defer schedulers.close()
	var previous []string
	for ; ctx.Err() == nil; _ = s.tick(ctx) {
		var names []string
		err := s.node.Read(ctx, catalog.Names{}, func(x *catalog.Transaction) error {
			users, err := x.DatabasesByExtension(ctx)
			names = nil
			for _, d := range users[extensionName] {
				names = append(names, d.Name)
			}
			return err
		})
		if err == nil && (names == nil || !slices.Equal(names, previous)) {
			err = s.node.Catalog.Run(ctx, jobKind, catalog.Names{}, deleteOrphans)
		}
		switch {
		case err != nil: // Ending the job would interrupt the commands that are running.
			s.node.Logger.Warn("failed to find the databases with pg_cron", "error", err)
			continue
		case names == nil:
			return nil
		}
		previous = names
		schedulers.retain(func(name string) bool { return slices.Contains(names, name) })
		for _, name := range names {
			schedulers.start(ctx, name, func(ctx context.Context) error { return s.serve(ctx, name) })
		}
	}
	return ctx.Err()
}

// serve is the scheduler of a database.
func (s *Service) serve(ctx context.Context, database string) error {
	workers := group[worker]{node: s.node}
	defer workers.close()
	for logged := ""; ctx.Err() == nil; _ = s.tick(ctx) {
		var a agenda
		err := s.inDatabase(ctx, database, "", a.read)
		if err != nil {
			if ctx.Err() == nil && err.Error() != logged {
				logged = err.Error()
				s.node.Logger.Warn("failed to read cron.job", "database", database, "error", err)
			}
			continue
		}
		logged = ""
		workers.retain(func(w worker) bool { return w.table == a.table && (w.retiring || a.schedules[w.job] != "") })
		for _, job := range a.admit(workers.keys()) {
			w := worker{service: s, database: database, table: a.table, job: job, retiring: a.schedules[job] == ""}
			workers.start(ctx, w, w.attend)
		}
	}
	return ctx.Err()
}

// agenda is the state of a database's jobs at one time.
type agenda struct {
	table      catalog.ID
	maxRunning int
	// schedules has those of the active jobs, and pending the jobs that need a worker, the most urgent first.
	schedules map[int64]string
	pending   []int64
	// owners has those of the active jobs. All other jobs count as those of one more role.
	owners map[int64]owner
}

// owner is the role as which a job runs.
type owner struct {
	name      string
	superuser bool
}

// admit returns the pending jobs that get a worker now. A role other than a superuser gets one only while it has fewer
// than remain free, so its jobs leave about half of them to the other roles, however long they run or wait for locks.
func (a *agenda) admit(running []worker) (admitted []int64) {
	free, held, attended := a.maxRunning-len(running), map[owner]int{}, map[int64]bool{}
	for _, w := range running {
		held[a.owners[w.job]]++
		attended[w.job] = w.table == a.table && w.retiring == (a.schedules[w.job] == "")
	}
	for _, job := range a.pending {
		role := a.owners[job]
		if !attended[job] && free > 0 && (role.superuser || held[role] < free) {
			admitted, free = append(admitted, job), free-1
			held[role]++
		}
	}
	return admitted
}

func (a *agenda) read(ctx context.Context, s session) error {
	*a = agenda{table: s.table, schedules: map[int64]string{}, owners: map[int64]owner{}}
	a.maxRunning, _ = strconv.Atoi(s.setting(ctx, "max_running_jobs"))
	rows, err := s.Query(ctx, `SELECT jobid, schedule, username,
		username IN (SELECT rolname::pg_catalog.text FROM pg_catalog.pg_roles WHERE rolsuper)`+activeJobs)
	if err != nil {
		return err
	}
	positions, err := readPositions(ctx, s.Transaction().Txn(), s.table)
	for _, row := range rows {
		job := row[0].I
		a.schedules[job], a.owners[job] = row[1].S, owner{row[2].S, row[3].Bool()}
		if _, ok := positions[job]; !ok {
			positions[job] = position{}
		}
	}
	now, zone := s.Node().Now(), s.setting(ctx, "timezone")
	maps.DeleteFunc(positions, func(job int64, p position) bool {
		return p.Run == 0 && p.follows(a.schedules[job], now) && p.Zone == zone && !p.isDue(now)
	})
	a.pending = slices.SortedFunc(maps.Keys(positions), func(x, y int64) int {
		return cmp.Or(positions[x].Due.Compare(positions[y].Due), cmp.Compare(x, y))
	})
	return err
}

// activeJobs selects the jobs that should run. A copy of a database has none, because its rows name the original.
const activeJobs = ` FROM cron.job WHERE active AND schedule <> ''
	AND current_setting('cron.launch_active_jobs')::boolean
	AND current_database() IN (SELECT database FROM cron.home)`

// session is a transaction in a database that has the extension.
type session struct {
	feature.JobSession
	table catalog.ID // cron.job
}

func (s session) setting(ctx context.Context, name string) string {
	value, _ := s.Setting(ctx, "cron."+name)
	return value
}

// inDatabase runs a transaction as a role or, if that is empty, as the owner of cron.job. Each has its own session, so
// that DROP DATABASE finds the database vacant in between.
func (s *Service) inDatabase(
	ctx context.Context, database, role string, fn func(context.Context, session) error,
) error {
	login := feature.Login{Database: database, Application: "pg_cron scheduler", Settings: map[string]string{
		"lock_timeout": "2s", "statement_timeout": "30s", "row_security": "on",
	}}
	return s.node.InSession(ctx, login, func(ctx context.Context, own feature.JobSession) error {
		x, name := own.Transaction(), catalog.Name{Schema: "cron", Object: "job"}
		extension, err := catalog.ExtensionNamed(ctx, x, extensionName)
		if err != nil {
			return err
		}
		// A table of that name that the extension does not own would let its creator run commands as any role.
		table, err := x.Relation(ctx, name)
		if table == nil || extension == nil || table.Head().MemberOf != extension.ID {
			return cmp.Or[error](err, catalog.UndefinedTable(name))
		}
		own.WorkFor(cmp.Or(role, table.Head().Owner))
		return fn(ctx, session{own, table.Head().ID})
	})
}

// group runs at most one goroutine for each key. Only one goroutine may call its methods.
type group[Key comparable] struct {
	node *feature.Node
	done sync.WaitGroup

	mu      sync.Mutex
	running map[Key]context.CancelFunc // guarded by mu
}

// start calls work in a goroutine, unless the key has one. An error is logged.
func (g *group[Key]) start(ctx context.Context, key Key, work func(context.Context) error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.running[key] != nil {
		return
	}
	if g.running == nil {
		g.running = map[Key]context.CancelFunc{}
	}
	ctx, cancel := context.WithCancel(ctx)
	g.running[key] = cancel
	g.done.Go(func() {
		defer cancel()
		if err := g.node.Jobs.Work(ctx, work); err != nil && ctx.Err() == nil {
			g.node.Logger.Warn("the scheduler of pg_cron has failed and will try again", "error", err)
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.running, key)
	})
}

// keys returns the keys that have a goroutine.
func (g *group[Key]) keys() []Key {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Keys(g.running))
}

// retain cancels the goroutines that are no longer wanted, without waiting for them.
func (g *group[Key]) retain(wanted func(Key) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for key, cancel := range g.running {
		if !wanted(key) {
			cancel()
		}
	}
}

func (g *group[Key]) close() {
	g.retain(func(Key) bool { return false })
	g.done.Wait()
}
