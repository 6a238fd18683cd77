//go:build integration

package faults

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
)

var soakFor = flag.Duration("soak", 2*time.Hour, "duration of the soak")

const (
	// A shorter soak than minFlatSoak only reports growth, because its caches and logs are still filling.
	minFlatSoak = time.Hour
	// maxGrowth is the factor by which a resource may grow from the second quarter of the soak to the last.
	maxGrowth = 1.15
)

// resource is something that a node could leak. slack is the growth that is allowed on top of maxGrowth.
type resource struct {
	name  string
	slack float64
	// volatile resources are checked only on the first node. On the others they depend on the time of the last restart.
	volatile bool
	measure  func(*drill, *machine) float64
}

var resources = []resource{
	{"Resident memory in MiB", 16, true, func(d *drill, m *machine) float64 {
		return d.metric(m, "process_resident_memory_bytes") / (1 << 20)
	}},
	{"Goroutines", 10, true, func(d *drill, m *machine) float64 { return d.metric(m, "go_goroutines") }},
	{"Disk use in MiB", 32, false, func(_ *drill, m *machine) float64 {
		used, _ := m.disk.space()
		return float64(used) / (1 << 20)
	}},
}

// TestSoak looks for leaks and for rare damage. The first node is never killed, so that restarts cannot hide a leak.
func TestSoak(t *testing.T) {
	d := startDrill(t, "soak", "Clients, schema changes, backups and a changefeed run under random faults, with a "+
		"`gc_ttl` of one minute. Node 1 is never restarted.", 3)
	survivor := d.machines[0]
	must(t, survivor.query("ALTER DATABASE postgres SET gc_ttl = '1min'"))
	feed := d.startFeed()
	l := d.startLoad(*rate, manyAccounts)
	backups := t.TempDir()
	finishSchemaChanges := l.startChore("schema changes", changeSchema)
	finishBackups := l.startChore("verified backups", func(m *machine) error { return backUp(m, backups) })
	usage := d.newUsage()
	for l.now() < soakFor.Seconds() {
		f, victim := faults[rand.IntN(len(faults))], d.machines[rand.IntN(len(d.machines))]
		if !f.possible() || (f.kills && victim == survivor) {
			continue
		}
		l.under(f, victim, func() { d.pass(time.Second + rand.N(avoidedWithin)) })
		d.awaitRecovery()
		d.checkBalance()
		d.pass(window)
		l.sample(usage)
	}
	d.result.Charts = append(usage, l.throughput(math.Ceil(l.now()/240), nil))
	l.stop()

	requests := l.requests.during(always, d.machines...)
	d.found("In %.0f minutes, there were %d faults and %d requests, of which %d failed (through any node).",
		l.now()/60, len(d.result.Faults), len(requests), len(failed(requests)))
	d.forbid("internal errors", internalErrors(requests))
	finishSchemaChanges()
	finishBackups()
	l.checkData()
	feed.awaitAllChanges()
	for i, r := range resources {
		d.checkFlat(r, usage[i])
	}
	if *soakFor < minFlatSoak {
		d.found("The soak was too short to check that these are flat.")
	}
	if t.Failed() {
		for _, profile := range []string{"heap", "goroutine"} {
			content, err := survivor.get("/debug/pprof/"+profile, patience)
			must(t, err)
			d.write(filepath.Join(failureDir, d.result.Name), profile+".pprof", content)
		}
	}
	run(t, cluster.Binary(t), "check", "--url="+survivor.URL())
	d.found("`cairn check` found no problem.")
}

func internalErrors(requests []request) []request {
	return slices.DeleteFunc(failed(requests), func(r request) bool {
		return !strings.HasPrefix(sqlState(r.err), "XX")
	})
}

// newUsage returns an empty chart for each resource.
func (d *drill) newUsage() []Chart {
	usage := make([]Chart, len(resources))
	for i, r := range resources {
		usage[i].Title = r.name
		for _, m := range d.machines {
			usage[i].Lines = append(usage[i].Lines, Line{Name: m.name})
		}
	}
	return usage
}

func (l *load) sample(usage []Chart) {
	var summary []string
	for i, r := range resources {
		usage[i].Times = append(usage[i].Times, math.Round(l.now()))
		var values []float64
		for j, m := range l.drill.machines {
			values = append(values, math.Round(r.measure(l.drill, m)))
			usage[i].Lines[j].Values = append(usage[i].Lines[j].Values, values[j])
		}
		summary = append(summary, fmt.Sprint(r.name, " ", values))
	}
	l.drill.Log(strings.Join(summary, ", "))
}

// checkFlat compares medians, because compactions and garbage collections make single samples vary.
func (d *drill) checkFlat(r resource, chart Chart) {
	var changes []string
	for i, line := range chart.Lines {
		n := len(line.Values)
		early, late := quantile(line.Values[n/4:n/2], 0.5), quantile(line.Values[3*n/4:], 0.5)
		changes = append(changes, fmt.Sprintf("%.0f and %.0f on %s", early, late, line.Name))
		checked := *soakFor >= minFlatSoak && (i == 0 || !r.volatile)
		if checked && late > maxGrowth*early+r.slack {
			d.Errorf("%s: %s has grown from %.0f to %.0f", r.name, line.Name, early, late)
		}
	}
	d.found("%s, as medians of the second and the last quarter: %s.", r.name, strings.Join(changes, ", "))
}

// startChore repeats some work through random nodes until the load stops. It may fail because of a fault, but most
// rounds must succeed, and so must the one that finish runs.
func (l *load) startChore(name string, work func(*machine) error) (finish func()) {
	d := l.drill
	var rounds journal
	l.stops = append(l.stops, every(20*time.Second, func() {
		m := d.machines[rand.IntN(len(d.machines))]
		l.record(&rounds, m, name, func() error { return work(m) })
	}))
	return func() {
		all := rounds.during(always, d.machines...)
		d.found("%d of %d rounds of %s succeeded.", len(all)-len(failed(all)), len(all), name)
		d.forbid("internal errors", internalErrors(all))
		if 2*len(failed(all)) > len(all) {
			d.forbid("failed rounds", failed(all))
		}
		if err := work(d.machines[0]); err != nil {
			d.Errorf("%s without faults: %v", name, err)
		}
	}
}

// changeSchema begins by dropping what the previous round has left. It rebuilds an index of the busy table, so it
// first checks the one that has been through the faults.
func changeSchema(m *machine) error {
	for _, statement := range []string{
		`DO $$ BEGIN IF EXISTS (SELECT FROM cairn.check('items')) THEN
			RAISE data_corrupted USING MESSAGE = 'cairn.check has found a problem'; END IF; END $$`,
		"DROP INDEX IF EXISTS items_by_balance",
		"CREATE INDEX items_by_balance ON items (balance)",
		"DROP TABLE IF EXISTS scratch",
		"CREATE TABLE scratch AS SELECT i, md5(i::text) AS hash FROM generate_series(1, 2000) i",
		"ALTER TABLE scratch ADD COLUMN noise float8 DEFAULT random()",
		"ALTER TABLE scratch ADD UNIQUE (hash)",
	} {
		if err := m.query(statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// backUp takes a full and an incremental backup and verifies them. After an error they stay, as a job may still run.
func backUp(m *machine, dir string) error {
	location := filepath.Join(dir, fmt.Sprint(time.Now().UnixNano()))
	for range 2 {
		var job int64
		err := m.query(fmt.Sprintf("SELECT cairn.backup('%s', database => 'postgres')", location), &job)
		if err != nil {
			return err
		}
		if err := m.query(fmt.Sprintf("SELECT cairn.await_job(%d)", job)); err != nil {
			return err
		}
	}
	if err := m.holds(fmt.Sprintf("SELECT count(*) = 2 FROM cairn.verify_backups('%s')", location)); err != nil {
		return err
	}
	return os.RemoveAll(location)
}

// feed is a webhook that checks that the versions of each row first arrive in order and without gaps.
type feed struct {
	drill    *drill
	mu       sync.Mutex
	versions [parts * rowsPerPart]int64 // guarded by mu
}

func (d *drill) startFeed() *feed {
	listener, err := net.Listen("tcp", d.network.Host()+":0")
	must(d.T, err)
	f := &feed{drill: d}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: f}}
	server.Start()
	d.Cleanup(server.Close)
	must(d.T, d.machines[0].query(fmt.Sprintf("SELECT cairn.create_changefeed('%s', tables => '{items}')", server.URL)))
	return f
}

func (f *feed) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var messages []struct {
		After *struct{ Part, ID, Version int64 }
	}
	if err := json.NewDecoder(r.Body).Decode(&messages); err != nil { // The sender may have been killed.
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range messages {
		if m.After == nil {
			continue
		}
		latest := &f.versions[m.After.Part*rowsPerPart+m.After.ID]
		if m.After.Version > *latest+1 {
			f.drill.Errorf("the changefeed has skipped from version %d to %+v", *latest, *m.After)
		}
		*latest = max(*latest, m.After.Version)
	}
}

func (f *feed) awaitAllChanges() {
	want := f.drill.versions()
	f.drill.await("the changefeed", func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		for row, version := range want {
			if f.versions[row] != version {
				return fmt.Errorf("row %d has version %d, but %d in the feed", row, version, f.versions[row])
			}
		}
		return nil
	})
	var changes int64
	for _, version := range want {
		changes += version
	}
	f.drill.found("The changefeed was checked for gaps in %d changes.", changes)
}
