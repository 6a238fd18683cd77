package sim

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/cmd/sim/script"
)

// Violation reports that the query of an invariant has returned rows.
type Violation struct {
	query *script.Step
	rows  result
	// held is when the last successful check began, and found is when the query returned.
	held, found time.Duration
	timeline    string
}

func (v *Violation) Error() string { return "the invariant at " + v.query.Position() + " was violated" }

// Report returns several lines with the transactions and faults that led to the violation, the query and its rows.
func (v *Violation) Report() string {
	return fmt.Sprintf("%s\nViolated at %s: %s\n%s", v.timeline, formatTime(v.found), v.query.Position(), v.evidence())
}

func (v *Violation) evidence() string {
	var b strings.Builder
	fmt.Fprintf(&b, "  %s\nreturned\n", v.query.SQL)
	for _, row := range v.rows.first {
		fmt.Fprintf(&b, "  %s\n", v.rows.describeRow(row))
	}
	if more := v.rows.count - len(v.rows.first); more > 0 {
		fmt.Fprintf(&b, "  and %d more rows\n", more)
	}
	return b.String()
}

// checker runs the invariants. Each query is a serializable transaction, so it sees a state that was committed.
type checker struct {
	*simulation
	queries []*script.Step
	session session
	held    time.Duration // when the last successful check began
}

var checkerSettings = map[string]string{
	"default_transaction_isolation": "serializable", "default_transaction_read_only": "on",
}

const (
	// checkTimeout is how long the checker waits for a query before it tries another node.
	checkTimeout = 3 * time.Second
	// recoveryTimeout is how long a cluster without faults may take to answer.
	recoveryTimeout = 5 * time.Minute
)

// newChecker returns a checker that has verified the invariants once.
func (s *simulation) newChecker() (*checker, error) {
	c := &checker{simulation: s}
	for i, file := range s.Invariants {
		for cursor := file.Start(s.variables(0), s.Seed, invariantStream+uint64(i)); ; {
			step, err := cursor.Next()
			if err != nil {
				return nil, err
			} else if step == nil {
				break
			} else if step.SQL == "" || step.Stores() {
				return nil, fmt.Errorf(`%s: an invariant cannot use \sleep, \gset or \aset`, step.Position())
			}
			c.queries = append(c.queries, step)
		}
	}
	if len(c.queries) == 0 {
		return nil, errors.New("there is no invariant to check")
	}
	err := c.insist()
	if v, ok := errors.AsType[*Violation](err); ok {
		err = fmt.Errorf("%s: the invariant does not hold after the setup\n%s"+
			"An invariant must return the rows that violate it, and no rows while it holds",
			v.query.Position(), v.evidence())
	}
	if err != nil {
		c.session.close()
		return nil, err
	}
	return c, nil
}

// run checks the invariants after each commit until the simulation ends. One check covers all the commits that happened
// during the previous one.
func (c *checker) run() {
	for {
		select {
		case <-c.committed:
		case <-c.running.Done():
			return
		}
		done, err := c.check()
		for !done && c.sleep(reconnectPause) {
			done, err = c.check()
		}
		if done && err != nil {
			c.fail(err)
		}
		if !c.sleep(c.CheckInterval) {
			return
		}
	}
}

// insist repeats a check until it is done.
func (c *checker) insist() error {
	for deadline := time.Now().Add(recoveryTimeout); ; time.Sleep(reconnectPause) {
		done, err := c.check()
		if done {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("the invariants could not be checked for %v without any faults: %w", recoveryTimeout, err)
		}
	}
}

// check runs all queries once. If a fault or a conflict prevents that, done is false and err is the reason.
func (c *checker) check() (done bool, err error) {
	if !c.session.ensureConnected(c.cluster, checkerSettings) {
		return false, errors.New("no node accepts connections")
	}
	began := c.timeline.now()
	for _, query := range c.queries {
		r, err := c.session.execute(query.SQL, checkTimeout)
		switch {
		case err != nil:
			return !isFault(err) && !isConflict(err), statementError(query, err)
		case r.count > 0:
			return true, &Violation{query: query, rows: r, held: c.held, found: c.timeline.now()}
		case !strings.HasPrefix(r.tag, "SELECT"):
			return true, fmt.Errorf("%s: an invariant must be a query, not %s", query.Position(), r.tag)
		}
	}
	c.held = began
	c.timeline.forgetBefore(began)
	c.statistics.Checks.Add(1)
	return true, nil
}
