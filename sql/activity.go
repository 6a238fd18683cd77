package sql

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/txn"
)

var _ catalog.SessionState = (*Session)(nil)

// Settings implements catalog.SessionState. It returns the rows of pg_settings.
func (s *Session) Settings() []catalog.Setting {
	list := make([]catalog.Setting, 0, len(settingList))
	for _, g := range settingList {
		if g.hidden {
			continue
		}
		source := "default"
		if v := s.current.get(g); v != g.standard {
			source = "session"
			if s.initial != nil && v == s.initial.get(g) {
				source = "client"
			}
		}
		list = append(list, catalog.Setting{
			Name: g.name, Value: g.plain(s.show(g)), Unit: g.unit, Category: g.category, Description: g.description,
			Context: g.context, VarType: g.kind, Source: source, Default: g.plain(g.standard),
		})
	}
	return list
}

// Cursors implements catalog.SessionState.
func (s *Session) Cursors() []catalog.Cursor {
	var list []catalog.Cursor
	for _, p := range s.portals {
		c := catalog.Cursor{Name: p.name, Statement: p.prepared.text, Created: p.created}
		if p.cursor != nil {
			c.Hold, c.Binary, c.Scrollable = p.cursor.hold, p.cursor.binary, !p.cursor.noScroll
		}
		list = append(list, c)
	}
	slices.SortFunc(list, func(a, b catalog.Cursor) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// PreparedStatements implements catalog.SessionState.
func (s *Session) PreparedStatements() []catalog.PreparedStatement {
	var list []catalog.PreparedStatement
	for name, p := range s.prepared {
		if name == "" {
			continue
		}
		one := catalog.PreparedStatement{Name: name, Statement: p.text, Prepared: p.made, FromSQL: p.fromSQL,
			GenericPlans: p.genericRuns, CustomPlans: p.customRuns}
		for _, t := range p.parameters {
			one.Parameters = append(one.Parameters, t.OID)
		}
		list = append(list, one)
	}
	slices.SortFunc(list, func(a, b catalog.PreparedStatement) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// IsUpdatable implements catalog.SessionState.
func (s *Session) IsUpdatable(ctx context.Context, v *catalog.View) (bool, error) {
	frozen, err := s.tx.catalog.Freeze(ctx) // It takes no locks, so listing views does not wait for schema changes.
	if err != nil {
		return false, err
	}
	return bind.NotUpdatable(s.describingContext(ctx, frozen), v) == "", nil
}

// WithoutUnit converts a value to a number in the parameter's base unit, as pg_settings shows it.
func (g *setting) plain(value string) string {
	if g.unit == "" {
		return value
	}
	n, err := g.readNumber(value)
	if err != nil {
		return value
	}
	if g.kind == "real" {
		return formatReal(n, "")
	}
	return formatUnits(roundToEven(n), "")
}

// Activity implements catalog.SessionState. It returns the rows of pg_stat_activity for all nodes.
func (s *Session) Activity(ctx context.Context) []catalog.Activity {
	sessions := s.server.picture(ctx).sessions
	rights := s.observerRights(ctx)
	for i := range sessions {
		hideActivity(rights, &sessions[i])
	}
	return sessions
}

// hiddenQuery replaces the statements of sessions that the current user may not inspect.
const hiddenQuery = "<insufficient privilege>"

// hideActivity clears all fields of a session except its identity, unless the observer has the privileges of the
// session's role or of pg_read_all_stats.
func hideActivity(rights *catalog.Rights, a *catalog.Activity) {
	if rights != nil && (rights.Has(a.User) || rights.Has(catalog.ReadAllStats)) {
		return
	}
	*a = catalog.Activity{
		PID: a.PID, Database: a.Database, User: a.User, ApplicationName: a.ApplicationName, Query: hiddenQuery,
		Transaction: a.Transaction, Ended: a.Ended,
		BackendStart: noTime, QueryStart: noTime, XactStart: noTime, StateChange: noTime,
	}
}

// observerRights returns the current user's rights, or nil if they cannot be read. It does not use the session's
// transaction, which may have failed.
func (s *Session) observerRights(ctx context.Context) (rights *catalog.Rights) {
	_ = s.server.read(ctx, s.names(), func(x *catalog.Transaction) (err error) {
		rights, err = x.Rights(ctx, s.CurrentUser())
		return err
	})
	return rights
}

// Locks implements catalog.SessionState. It returns the rows of pg_locks for all nodes.
func (s *Session) Locks(ctx context.Context) []catalog.Lock {
	return s.server.picture(ctx).rows()
}

// BlockingPIDs implements types.SessionFunctions.
func (s *Session) BlockingPIDs(ctx context.Context, pid int32) ([]int32, error) {
	return s.server.picture(ctx).blocking(pid), nil
}

// activity is a session as pg_stat_activity shows it. Others may call it.
func (s *Session) activity() catalog.Activity {
	open := s.openTxn.Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	a := catalog.Activity{
		PID: s.pid, Database: s.request.Database, User: s.request.User, ApplicationName: s.shownName, State: s.state,
		Query: s.shownQuery, BackendStart: s.backendStart, QueryStart: s.queryStart, XactStart: s.xactStart,
		StateChange: s.stateChange,
	}
	if s.request.ClientAddress.IsValid() {
		a.ClientAddress, a.ClientPort = s.request.ClientAddress.Addr().String(), int32(s.request.ClientAddress.Port())
	}
	switch {
	case open != nil:
		a.Transaction = open.ID().String()
		if x := s.openCatalog.Load(); x != nil {
			a.Tables, a.Wanted = x.Locks()
		}
	case !s.lastTxn.IsZero():
		a.Transaction, a.Ended = s.lastTxn.String(), true
	}
	if s.advisory.claims != nil {
		if id := s.advisory.claims.Transaction(); !id.IsZero() {
			a.Claims, a.Advisory = id.String(), s.shownAdvisory
		}
	}
	if s.state != "active" {
		a.WaitEventType, a.WaitEvent = "Client", "ClientRead"
	}
	return a
}

// showTransaction notes, for others, which transaction the session has open,
// and which one it had. kv is nil at its end.
func (s *Session) showTransaction(kv *txn.Txn) {
	before := s.openTxn.Swap(kv)
	if kv == nil && before != nil {
		id := before.ID()
		s.mu.Lock()
		s.lastTxn, s.exported = id, nil
		s.mu.Unlock()
	}
}
