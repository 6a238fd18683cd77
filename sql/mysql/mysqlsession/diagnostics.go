package mysqlsession

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/mysql/mysqlcatalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/pgerror"
)

// diagnostics is MySQL's diagnostics area: the notes, warnings and error of the last statement. It is safe for
// concurrent use, because the parallel workers of a query can all raise warnings.
type diagnostics struct {
	// strict is set if the running statement treats warnings as errors (plan.Plan.Strict).
	strict atomic.Bool

	mu sync.Mutex // guards the fields below
	// conditions belongs to the last statement, and earlier to the one before it.
	conditions, earlier []condition
}

type condition struct {
	level string // Note, Warning or Error
	*pgerror.Error
	unsent bool
}

// maxConditions is the number of conditions kept per statement, which is MySQL's default.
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

// beginRun discards the warnings from planning and from an earlier attempt of the statement.
func (d *diagnostics) beginRun(strict bool) {
	d.strict.Store(strict)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conditions = slices.DeleteFunc(d.conditions, func(c condition) bool { return c.unsent })
}

// warn implements types.Context.Warn. It records a warning, or returns it as an error in strict mode.
func (d *diagnostics) warn(e *pgerror.Error) error {
	if d.strict.Load() {
		return e
	}
	d.add(condition{"Warning", e, true})
	return nil
}

// list returns the result of SHOW WARNINGS or SHOW ERRORS, for the last statement or the one before it.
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

// maxSentWarnings is the number of a statement's warnings that are sent to the client as notices.
const maxSentWarnings = 10

func (m *session) sendWarnings() {
	d, sent := &m.diagnostics, 0
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.conditions {
		if c := &d.conditions[i]; c.unsent {
			c.unsent, sent = false, sent+1
			if sent <= maxSentWarnings {
				m.Notices.Send("WARNING", mysqltypes.Numbered(c.Error))
			}
		}
	}
	if sent > maxSentWarnings {
		m.Notices.Send("WARNING",
			pgerror.New(pgerror.Warning, "there are more warnings").WithHint("SHOW WARNINGS lists them."))
	}
}

// note tells the client that part of a statement has no effect, unless sql_notes is off.
func (m *session) note(e *pgerror.Error) {
	if m.variables.system["sql_notes"] != "0" {
		m.diagnostics.add(condition{level: "Note", Error: e})
		m.Notices.Send("NOTICE", e)
	}
}
