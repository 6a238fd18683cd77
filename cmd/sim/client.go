package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/cmd/sim/script"
)

// statementTimeout is how long a client waits for a statement before it gives up its connection.
const statementTimeout = 20 * time.Second

// client runs one script after the other on one connection. If it loses that, it connects to another node.
type client struct {
	*simulation
	id      int
	session session
	timeout time.Duration // of a statement
	// variables last from one completed run to the next, as in pgbench.
	variables script.Variables
	// stuck describes the statement that has timed out in the last run of a script, and is nil if none has.
	stuck error
}

func (s *simulation) newClient(id int) *client {
	return &client{simulation: s, id: id, timeout: statementTimeout, variables: s.variables(id)}
}

func (c *client) connect() bool {
	return c.session.ensureConnected(c.cluster, map[string]string{"default_transaction_isolation": c.Isolation})
}

// stuckTries is how often a script may time out after the faults have ended.
const stuckTries = 3

// requireProgress runs a script that has timed out again, after the faults have ended. It returns an error if the
// script still times out, for example behind a prepared transaction that nothing will finish.
func (c *client) requireProgress(chosen int) error {
	defer c.session.close()
	for try := range uint64(stuckTries) {
		for deadline := time.Now().Add(recoveryTimeout); !c.connect(); time.Sleep(reconnectPause) {
			if time.Now().After(deadline) {
				return fmt.Errorf("no node has accepted a connection for %v without any faults", recoveryTimeout)
			}
		}
		if err := c.runScript(chosen, rand.New(rand.NewPCG(c.Seed, try))); err != nil || c.stuck == nil {
			return err
		}
	}
	return c.stuck
}

func (c *client) run() {
	defer c.session.close()
	for count := uint64(0); ; count++ {
		// Each run has its own random numbers, so that the retries and faults of one do not change the next.
		random := rand.New(rand.NewPCG(c.Seed, uint64(c.id)<<40|count))
		// The minimum lets virtual time advance even if a run skips all of its statements.
		if !c.sleep(time.Duration(random.Int64N(int64(c.Think)+1)) + 10*time.Microsecond) {
			return
		}
		for !c.connect() {
			if !c.sleep(reconnectPause) {
				return
			}
		}
		if err := c.runScript(c.choose(random), random); err != nil {
			c.fail(err)
			return
		}
	}
}

// migrate runs the migration, which is the last script. As an operator would, it starts again after an interruption.
func (c *client) migrate() {
	defer c.session.close()
	c.timeout = setupTimeout
	last, random := len(c.Scripts)-1, rand.New(rand.NewPCG(c.Seed, uint64(c.id)<<40))
	for pause := c.Duration / 4; c.completed[last].Load() == 0 && c.sleep(pause); pause = reconnectPause {
		if !c.connect() {
			continue
		}
		if err := c.runScript(last, random); err != nil {
			c.fail(err)
		}
	}
}

// choose returns the position of a random script.
func (c *client) choose(random *rand.Rand) int {
	total := int64(0)
	for _, s := range c.Scripts {
		total += int64(s.Weight)
	}
	for i, left := 0, random.Int64N(total); ; i++ {
		left -= int64(c.Scripts[i].Weight)
		if left < 0 {
			return i
		}
	}
}

// runScript runs a script once. It returns only the errors that end the simulation.
//
// A retry resumes after the last transaction that the script has ended. pgbench would restart the script, which repeats
// the transactions that have committed. For the same reason there is no retry after COMMIT AND CHAIN, or of a procedure
// that may have committed.
func (c *client) runScript(chosen int, random *rand.Rand) error {
	s := c.Scripts[chosen].Script
	record := c.timeline.beginRun(c.id, c.session.node, s.Name)
	defer record.end()
	c.stuck = nil
	cursor := s.Start(c.variables, random.Uint64(), random.Uint64())
	resume, tries, commits := cursor.Clone(), 1, 0
	for {
		step, err := cursor.Next()
		switch {
		case err != nil:
			return err
		case step == nil && c.session.inTransaction():
			return errOpenTransaction(s)
		case step == nil:
			c.variables = cursor.Variables
			c.completed[chosen].Add(1)
			c.statistics.Completed.Add(1)
			return nil
		case step.SQL == "":
			time.Sleep(step.Pause)
			continue
		}
		r, err := c.execute(step.SQL, record)
		if err == nil {
			if err := cursor.Store(step, r.columns, r.last, r.count); err != nil {
				return err
			}
			if !c.session.inTransaction() {
				resume, tries, commits = cursor.Clone(), 1, len(record.commits)
			}
			continue
		}
		if c.session.inTransaction() {
			if _, err := c.execute("ROLLBACK", record); err != nil {
				c.session.close()
			}
		}
		if errors.Is(err, errNoAnswer) {
			c.stuck = statementError(step, fmt.Errorf("%w without any fault: is it waiting for a lock?", err))
			c.timedOut[chosen].Store(true)
		}
		switch {
		case c.stuck != nil && len(c.Faults) == 0:
			return c.stuck
		case isFault(err), isConflict(err) && c.session.conn == nil:
			c.statistics.Interrupted.Add(1)
		case isConflict(err) && tries < c.MaxTries && len(record.commits) == commits:
			c.statistics.Retries.Add(1)
			record.forgetFailedTry()
			time.Sleep(time.Duration(random.Int64N(int64(time.Millisecond) << min(tries, 7))))
			cursor, tries = resume.Clone(), tries+1
			continue
		case isConflict(err):
			c.statistics.Exhausted.Add(1)
		case slices.ContainsFunc(c.AllowedErrors, func(e string) bool { return strings.HasPrefix(sqlState(err), e) }):
			c.statistics.Rejected.Add(1)
		default:
			return statementError(step, err)
		}
		return nil
	}
}

// execute runs a statement, records it, and wakes the checker if it may have committed.
func (c *client) execute(statement string, record *run) (result, error) {
	inBlock, sent := c.session.inTransaction(), c.timeline.now()
	r, err := c.session.execute(statement, c.timeout)
	word, _, _ := strings.Cut(strings.ToUpper(statement[:min(len(statement), 10)]), " ")
	autocommits := !inBlock && word != "BEGIN" && word != "START" && word != "ROLLBACK"
	mayHaveSucceeded := err == nil || isFault(err) || word == "CALL" || word == "DO"
	commits := (word == "COMMIT" || word == "END" || autocommits) && mayHaveSucceeded
	var outcome string
	switch {
	case err == nil && r.tag == word:
	case err == nil:
		outcome = r.String()
	case commits && isFault(err):
		outcome = "outcome unknown: " + err.Error()
	default:
		outcome = err.Error()
	}
	record.add(statement, outcome, sent, commits)
	if r.tag == "COMMIT PREPARED" {
		c.statistics.Commits.Add(1) // takeCommitFault counts the others.
	}
	if commits {
		c.wakeChecker()
	}
	return r, err
}
