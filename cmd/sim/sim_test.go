//go:build integration

package sim

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/script"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

const (
	bankSetup = "CREATE TABLE a (id int PRIMARY KEY, n int CHECK (n >= 0)); INSERT INTO a VALUES (1, 1000), (2, 1000)"
	bankTotal = "SELECT sum(n) FROM a HAVING sum(n) <> 2000"
	withdraw  = "UPDATE a SET n = n - 1 WHERE id = 1;\n"
	deposit   = "UPDATE a SET n = n + 1 WHERE id = 2;\n"
)

// simulate runs a script on the bank, by default briefly on one node without faults.
func simulate(t *testing.T, text, invariant string, adjust func(*Options)) (s *Statistics, err error) {
	t.Helper()
	parse := func(name, text string) *script.Script {
		s, err := script.Parse(name, text)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	o := Options{
		Setup: []*script.Script{parse("setup", bankSetup)}, Scripts: []WeightedScript{{parse("script", text), 1}},
		Invariants: []*script.Script{parse("invariant", invariant)}, Nodes: 1, Clients: 3, Seed: 1, MaxTries: 10,
		Isolation: "serializable", Duration: 200 * time.Millisecond, Think: 10 * time.Millisecond,
	}
	if adjust != nil {
		adjust(&o)
	}
	s = &Statistics{}
	synctest.Test(t, func(*testing.T) { err = Run(o, s) })
	return s, err
}

func TestNoFailureLooksLikeSuccess(t *testing.T) {
	const transfer = "BEGIN;\n" + withdraw + deposit + "COMMIT;"
	for _, c := range []struct{ script, invariant, want string }{
		{"SELECT 1;\nSELEC 2", bankTotal, `script:2: ERROR: syntax error at or near "SELEC"`},
		{"UPDATE a SET n = -1", bankTotal, "(SQLSTATE 23514)"},
		{"SELECT * FROM a \\gset", bankTotal, `script:1: \gset needs one row, but the query returned 2`},
		{"BEGIN;" + withdraw, bankTotal, "script ends within a transaction"},
		{"BEGIN;" + withdraw + "ROLLBACK; SELECT 1", bankTotal, "no transaction committed any writes"},
		{"\\if false\n" + withdraw + "\\endif", bankTotal, "no transaction committed any writes"},
		{transfer + "SELECT pg_terminate_backend(pg_backend_pid())", bankTotal, "never ran to its end"},
		{"SELECT pg_sleep(60);\n" + transfer, bankTotal, "script:1: no answer within 20s without any fault"},
		{"DO $$ BEGIN " + withdraw + "COMMIT; PERFORM pg_sleep(0.05);" + deposit + "END $$", bankTotal, "was violated"},
		{transfer, "SELECT sum(n) = 2000 FROM a", "invariant:1: the invariant does not hold after the setup"},
		{transfer, "SELECT FROM missing", "(SQLSTATE 42P01)"},
		{transfer, "SELECT FROM a WHERE id = 1 AND 1 / (n / 1000) = 7", "(SQLSTATE 22012)"},
		{transfer, "DELETE FROM a", "(SQLSTATE 25006)"},
		{transfer, "SET work_mem = 1024", "an invariant must be a query"},
		{transfer, "\\if false\nSELECT 1;\n\\endif", "there is no invariant"},
	} {
		if _, err := simulate(t, c.script, c.invariant, nil); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q with %q: got %v, want %s", c.script, c.invariant, err, c.want)
		}
	}
}

func TestAllowedErrorsEndOnlyOneRun(t *testing.T) {
	const text = "\\set n random(0, 1) * 5000\nBEGIN; UPDATE a SET n = n - :n; COMMIT"
	s, err := simulate(t, text, bankTotal, func(o *Options) { o.AllowedErrors = []string{"23"} })
	if err != nil || s.Rejected.Load() == 0 || s.Completed.Load() == 0 {
		t.Errorf("%d rejected, %d completed, error %v", s.Rejected.Load(), s.Completed.Load(), err)
	}
}

func TestRetryRepeatsNoCommittedTransaction(t *testing.T) {
	const text = `\set id random(1, 1e15)
		CREATE TEMPORARY TABLE IF NOT EXISTS seen (id bigint PRIMARY KEY);
		INSERT INTO seen VALUES (:id);
		BEGIN ISOLATION LEVEL SERIALIZABLE;
		SELECT n FROM a WHERE id = 1 \gset
		\sleep 5 ms
		UPDATE a SET n = :n - 1 WHERE id = 1;` + deposit + "COMMIT"
	if s, err := simulate(t, text, bankTotal, nil); err != nil || s.Retries.Load() == 0 {
		t.Errorf("%d retries, error %v", s.Retries.Load(), err)
	}
}

func TestTimelineShowsBothSidesOfALostUpdate(t *testing.T) {
	const text = "BEGIN; SELECT n FROM a WHERE id = 1 \\gset\nUPDATE a SET n = :n - 1 WHERE id = 1;" +
		deposit + "COMMIT"
	_, err := simulate(t, text, bankTotal, func(o *Options) { o.Isolation, o.Duration = "read committed", time.Minute })
	v, ok := errors.AsType[*Violation](err)
	if !ok {
		t.Fatal(err)
	}
	report, reads, twice := v.Report(), map[string]bool{}, false
	for _, read := range regexp.MustCompile(`→ n = \d+`).FindAllString(report, -1) {
		twice, reads[read] = twice || reads[read], true
	}
	if !twice || !regexp.MustCompile(`(?m)^\* .* COMMIT$`).MatchString(report) {
		t.Errorf("the report lacks two reads of one value, or a marked commit:\n%s", report)
	}
}

// TestFaultsFindWhatOnlyTheyBreak runs a script that is correct unless it is interrupted between its transactions.
func TestFaultsFindWhatOnlyTheyBreak(t *testing.T) {
	const text = withdraw + "\\sleep 1 s\n" + deposit
	const invariant = "SELECT sum(n) FROM a HAVING sum(n) < 2000 - 3" // Each client may be in the middle.
	adjust := func(faults ...FaultGroup) func(*Options) {
		return func(o *Options) { o.Faults, o.Duration = faults, 30*time.Second }
	}
	if _, err := simulate(t, text, invariant, adjust()); err != nil {
		t.Errorf("without faults: %v", err)
	}
	_, err := simulate(t, text, invariant, adjust(Crash))
	if v, ok := errors.AsType[*Violation](err); !ok || !strings.Contains(v.Report(), "kill") {
		t.Errorf("with crashes: %v", err)
	}
}

func TestSeedRepeatsFaults(t *testing.T) {
	faults := func(seed uint64) string {
		var history strings.Builder
		s, err := simulate(t, "BEGIN;"+withdraw+deposit+"COMMIT", bankTotal, func(o *Options) {
			o.Nodes, o.Seed, o.History, o.Duration, o.Think = 3, seed, &history, 20*time.Second, time.Second
			o.Faults = []FaultGroup{Crash, Partition, Network, Clock, Disk}
		})
		if err != nil || s.Faults.Load() == 0 {
			t.Fatalf("%d faults, error %v", s.Faults.Load(), err)
		}
		return strings.Join(regexp.MustCompile(`.*s  fault .*\n`).FindAllString(history.String(), -1), "")
	}
	if first, again, other := faults(1), faults(1), faults(2); first != again || first == other {
		t.Errorf("seed 1:\n%s\nagain:\n%s\nseed 2:\n%s", first, again, other)
	}
}

func TestScriptThatStaysStuckAfterTheFaults(t *testing.T) {
	_, err := simulate(t, "BEGIN;\n"+withdraw+deposit+"PREPARE TRANSACTION 'never finished'", "SELECT WHERE false",
		func(o *Options) { o.Faults = []FaultGroup{Clock} })
	if !strings.Contains(fmt.Sprint(err), "script:2: no answer within 20s") {
		t.Error(err)
	}
}
