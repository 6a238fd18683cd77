package sql

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/cairndb/cairn/sql/analyze"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/txn"
)

const (
	// tallyPause is how long changes of rows are gathered before they are stored; tallyHaste
	// where a table may be due for an analysis.
	tallyPause = 30 * time.Second
	tallyHaste = time.Second
	// tallyTimeout bounds the storing.
	tallyTimeout = 10 * time.Second
)

// tallies gathers how many rows the node's sessions have changed, stores it now and then,
// and has tables analyzed that changed much. A node that writes nothing does nothing.
type tallies struct {
	server *Server

	mu      sync.Mutex // guards the fields below
	pending map[catalog.ID]*catalog.Changes
	// left is how many rows of a table may change until it is due, as far as is known.
	left    map[catalog.ID]int64
	timer   *time.Timer // runs store; nil: nothing is pending
	hurried bool        // the timer has the short pause
	closed  bool
	storing sync.WaitGroup
}

// maxTallies bounds of how many tables left is kept.
const maxTallies = 10_000

// add takes in what a transaction has committed.
func (t *tallies) add(changes []catalog.Changes) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return
	}
	due := false
	for i := range changes {
		c := &changes[i]
		known := t.pending[c.Table]
		if known == nil {
			known = &catalog.Changes{Table: c.Table}
			if t.pending == nil {
				t.pending = map[catalog.ID]*catalog.Changes{}
			}
			t.pending[c.Table] = known
		}
		known.Add(c)
		left := max(t.left[c.Table], leastCount)
		// Small transactions make a small table due all the time, and seldom change what it is like.
		due = due || c.Rows() > left || known.Inserted > hastyGrowth*left
	}
	t.schedule(due)
}

// leastCount is how many changes it takes at least for a table to be counted early.
const leastCount = 50

// hastyGrowth is by how many times what makes it due a table must grow to be counted early.
const hastyGrowth = 5

// schedule has what is pending stored after a while.
func (t *tallies) schedule(due bool) {
	switch {
	case t.timer == nil:
		pause := tallyPause
		if due {
			pause = tallyHaste
		}
		t.storing.Add(1)
		t.timer, t.hurried = time.AfterFunc(pause, t.run), due
	case due && !t.hurried && t.timer.Stop():
		t.timer.Reset(tallyHaste)
		t.hurried = true
	}
}

func (t *tallies) run() {
	defer t.storing.Done()
	ctx, cancel := context.WithTimeout(context.Background(), tallyTimeout)
	defer cancel()
	if err := t.store(ctx, 0); err != nil {
		t.server.config.Logger.Warn("counting changed rows failed", "error", err)
	}
}

// store stores what is pending. One table may be about to be analyzed anyway.
func (t *tallies) store(ctx context.Context, analyzed catalog.ID) error {
	t.mu.Lock()
	pending := make([]*catalog.Changes, 0, len(t.pending))
	for _, c := range t.pending {
		pending = append(pending, c)
	}
	t.pending = nil
	if t.timer != nil && t.timer.Stop() {
		t.storing.Done()
	}
	t.timer = nil
	t.mu.Unlock()
	if len(pending) == 0 {
		return nil
	}
	c := t.server.config
	asked := false
	manual := func(id catalog.ID) bool {
		table := c.Catalog.Table(id)
		return table != nil && !table.AnalyzesAutomatically()
	}
	left, err := c.Catalog.CountChanges(ctx, pending,
		func(ctx context.Context, x *txn.Txn, id catalog.ID) (int64, error) {
			if c.Jobs == nil || id == analyzed || manual(id) {
				return 0, nil
			}
			asked = true
			return c.Jobs.Create(ctx, x, analyze.JobKind, analyze.Payload{Table: id})
		})
	if err != nil {
		return err
	}
	if asked {
		c.Jobs.Wake()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.left == nil || len(t.left) > maxTallies {
		t.left = map[catalog.ID]int64{}
	}
	for id, n := range left {
		if t.left[id] = n; manual(id) {
			t.left[id] = math.MaxInt32 // It is never due, so its changes need not be stored early.
		}
	}
	return nil
}

// close stores no more, and waits for what is under way.
func (t *tallies) close() {
	t.mu.Lock()
	t.closed = true
	if t.timer != nil && t.timer.Stop() {
		t.storing.Done()
	}
	t.timer = nil
	t.mu.Unlock()
	t.storing.Wait()
}

// countChanges notes what the transaction did to a table's rows.
func (s *Session) countChanges(c *catalog.Changes) {
	for i := range s.tx.changed {
		if known := &s.tx.changed[i]; known.Table == c.Table {
			known.Add(c)
			return
		}
	}
	s.tx.changed = append(s.tx.changed, *c)
}
