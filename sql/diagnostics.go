package sql

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/catalog/mysqlcatalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// diagnostics are the notes, the warnings and the error of the last statement in MySQL's dialect. Its methods
// are safe for concurrent use: the parts of a query warn side by side.
type diagnostics struct {
	// strict is plan.Plan.Strict of the statement that runs.
	strict atomic.Bool

	mu sync.Mutex // guards the fields below
	// conditions are those of the last statement, earlier those of the one before it.
	conditions, earlier []condition
}

type condition struct {
	level string // Note, Warning or Error
	*pgerror.Error
	unsent bool
}

// maxConditions is how many are kept of a statement, as by default in MySQL.
const maxConditions = 1024

func (d *diagnostics) add(c condition) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.conditions) < maxConditions || c.level == "Error" {
		d.conditions = append(d.conditions, c)
	}
}

func (d *diagnostics) clear() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conditions, d.earlier = nil, d.conditions
}

// beginRun forgets the warnings of planning and of an attempt before.
func (d *diagnostics) beginRun(strict bool) {
	d.strict.Store(strict)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conditions = slices.DeleteFunc(d.conditions, func(c condition) bool { return c.unsent })
}

// warn is types.Context.Warn.
func (d *diagnostics) warn(e *pgerror.Error) error {
	if d.strict.Load() {
		return e
	}
	d.add(condition{"Warning", e, true})
	return nil
}

// list is SHOW WARNINGS or SHOW ERRORS, of the last statement or the one before.
func (d *diagnostics) list(errorsOnly, earlier bool) *mysqlcatalog.Listing {
	d.mu.Lock()
	defer d.mu.Unlock()
	l, conditions := mysqlcatalog.NewListing("Level", "#Code", "Message"), d.conditions
	if earlier {
		conditions = d.earlier
	}
	for _, c := range conditions {
		if number, _ := mysqltypes.Number(c.Error); !errorsOnly || c.level == "Error" {
			l.Add(c.level, number, c.Message)
		}
	}
	return l
}

// maxSentWarnings is how many the client gets unasked.
const maxSentWarnings = 10

func (s *Session) sendWarnings() {
	d, sent := &s.diagnostics, 0
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.conditions {
		if c := &d.conditions[i]; c.unsent {
			if c.unsent, sent = false, sent+1; sent <= maxSentWarnings {
				s.notice("WARNING", mysqltypes.Numbered(c.Error))
			}
		}
	}
	if sent > maxSentWarnings {
		s.notice("WARNING",
			pgerror.New(pgerror.Warning, "there are more warnings").WithHint("SHOW WARNINGS lists them."))
	}
}

// note says what of a statement has no effect, unless sql_notes is off.
func (s *Session) note(e *pgerror.Error) {
	if s.variables.system["sql_notes"] != "0" {
		s.diagnostics.add(condition{level: "Note", Error: e})
		s.notice("NOTICE", e)
	}
}
