package sql

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// Delegate is a session that runs transactions for one on another node. See package forward. It has the same process
// ID, and is visible to other sessions only between Begin and End.
type Delegate struct {
	*Session
	shared sharedState
	// hasPlanned is set once the transaction has begun to run a plan. misplaced is as in forward.End.
	hasPlanned bool
	misplaced  []byte
	// sharesLocks is set while the gateway may still hold table locks for the session.
	sharesLocks atomic.Bool
	// ExpectsCommit must be set to that field of each Input frame.
	ExpectsCommit bool
}

// OpenDelegate opens a session that the caller must close. The gateway has checked the login. It fails if the two nodes
// would not run a statement in the same way.
func (s *Server) OpenDelegate(o *forward.Open, c client.Connection, gateway forward.Gateway) (*Delegate, error) {
	var r client.Request
	if err := json.Unmarshal(o.Request, &r); err != nil {
		return nil, err
	}
	if o.Version != uint64(version.This.Own) || o.AuditsAll != s.config.Audit.Wants(audit.Definition) {
		return nil, errors.New("the gateway has another version or another kind of audit log")
	}
	d := &Delegate{Session: newSession(s, r, c)}
	kept := &d.kept
	d.activity.PID, d.tx.Gateway, d.isDelegate = o.Process, o.Gateway, true
	kept.Advisory.UseGateway(gateway)
	kept.Notifications.Gateway, kept.Temporary.Gateway, d.audit.Gateway = gateway, gateway, gateway
	kept.Temporary.Holder = jobs.Holder{Claimant: o.Claimant, Node: o.Gateway}
	kept.Portals.Route, d.tx.OnTie = d.checkPlace, func() error { return d.checkPlace(nil, nil) }
	d.tx.OnStrongLock = func(ctx context.Context) (err error) { // It would conflict with those of the gateway.
		if d.sharesLocks.Swap(false) {
			_, err = gateway(ctx, &forward.Call{Kind: forward.UnlockTables})
		}
		return err
	}
	d.control.Announce = func(ctx context.Context) (err error) {
		if !d.ExpectsCommit && !faultinject.Broken(faultinject.CommitsAreAnnounced) {
			_, err = gateway(ctx, &forward.Call{Kind: forward.AnnounceCommit})
			d.ExpectsCommit = err == nil
		}
		return err
	}
	ctx, cancel := context.WithTimeout(d.activity.Ctx, connectTimeout)
	defer cancel()
	err := s.read(ctx, kept.Scope.Names(), func(x *catalog.Transaction) error {
		if x.CurrentDatabase() == nil {
			return pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", r.Database)
		}
		d.useDatabase(x.CurrentDatabase())
		return nil
	})
	d.isHidden.Store(true)
	if err == nil {
		err = s.registerDelegate(d.Session)
	}
	if err != nil {
		d.Close()
		return nil, err
	}
	kept.Scope.SetLoginRole(catalog.ID(o.Role))
	d.useBudgetOf(catalog.ID(o.Role))
	kept.Settings.Initial = scope.WithChanges(s.defaults, o.Initial)
	kept.Settings.Init(kept.Settings.Initial)
	kept.Settings.Apply()
	d.shared.settings = kept.Settings.ShareInitial()
	return d, nil
}

// Begin takes over a transaction. After an error the delegate must be closed.
func (d *Delegate) Begin(b *forward.Begin, changes []forward.State) error {
	d.kept.Temporary.Use(b.TemporarySchema)
	for i := range changes {
		if err := d.importState(&d.shared, &changes[i]); err != nil {
			return err
		}
	}
	if len(changes) > 0 && d.server.config.Catalog.Epoch() < changes[len(changes)-1].Horizon.SchemaEpoch {
		return errors.New("this node does not know the session's temporary tables yet")
	}
	d.tx.Modes = transaction.Modes{Isolation: b.Isolation, NamedLevel: b.NamedLevel, ReadOnly: b.ReadOnly}
	d.tx.Pipelined, d.tx.KeepsTime = b.Pipelined, b.KeepsTime
	if !d.tx.HasBlock() && !b.Pipelined { // The first statement begins the transaction.
		d.control.Follow(transaction.Idle)
	}
	if err := d.borrow(b); err != nil {
		return err
	}
	d.activity.BackdateTransaction(d.types.TransactionTime)
	d.hasPlanned, d.misplaced = false, nil
	d.activity.CountSavings(d.tx.Gateway, d.server.config.Node)
	d.resumption = resumption{isSet: true, skip: int(b.Skip)}
	d.activity.SetApplicationName(d.kept.Settings.Current.ApplicationName)
	d.isHidden.Store(false)
	return nil
}

// borrow gives the session the locks and the channels that it has at its gateway.
func (d *Delegate) borrow(b *forward.Begin) error {
	ctx := d.activity.Ctx
	d.sharesLocks.Store(len(b.TableLocks) > 0)
	if len(b.TableLocks) > 0 {
		if err := d.tx.OpenSchema(ctx); err != nil {
			return err
		}
	}
	for _, l := range b.TableLocks {
		use := catalog.TableUse{ID: catalog.ID(l.ID), Mode: lock.Mode(l.Mode)}
		if err := d.tx.Catalog.Relock(ctx, use); err != nil {
			return err
		}
	}
	if err := d.kept.Notifications.Borrow(b); err != nil {
		return err
	}
	// This comes last, because OpenSchema would confirm the locks, and any call tells the gateway to release its own.
	err := d.kept.Advisory.Borrow(ctx, b)
	if d.tx.KV != nil {
		d.kept.Advisory.Protect(d.tx.KV)
	}
	return err
}

// checkPlace is the delegate's counterpart of Forwarder.route.
func (d *Delegate) checkPlace(c *planning.Cached, values []types.Datum) error {
	if d.hasPlanned {
		return nil
	}
	d.hasPlanned = true
	cluster := d.server.links.Cluster
	if node, key := locate(cluster, c, values); node != 0 && node != d.server.config.Node {
		d.misplaced = key
		cluster.DoubtLeaseholder(key) // Either node may be wrong.
	}
	return nil
}

// Changes returns the changes of the session's state since the last call. isLast is set after End.
func (d *Delegate) Changes(isLast bool) forward.State {
	d.activity.SetApplicationName(d.kept.Settings.Current.ApplicationName)
	if !isLast && faultinject.Broken(faultinject.StatePrecedesOutput) {
		return forward.State{Status: uint64(d.tx.State), Began: d.types.TransactionTime}
	}
	out := d.exportState(&d.shared, isLast)
	out.UnnamedEffect, out.HasControlPortal = d.kept.Statements.EffectOf(nil), d.kept.Portals.AnyControl()
	return out
}

// CanEnd reports whether the gateway could go on with the session by itself.
func (d *Delegate) CanEnd() bool {
	return d.tx.State == transaction.Idle && d.kept.Portals.HasOnly(nil) && !d.isStranded()
}

// End returns the session to the gateway, once CanEnd holds. several is set if it has had several requests.
func (d *Delegate) End(several bool) *forward.End {
	d.isHidden.Store(true)
	d.kept.Advisory.Forget()
	d.kept.Notifications.Close()
	d.kept.Temporary.Forget()
	e := &forward.End{
		Misplaced: d.misplaced, Saved: d.activity.Savings(), Overloaded: d.server.config.Admission.IsOverloaded(),
	}
	if several {
		e.Query = d.activity.Query()
	}
	return e
}

// CancelInput cancels the work for the last input, even if that has not begun. ForgetCancel must be called when new
// input arrives. Both are safe for concurrent use.
func (d *Delegate) CancelInput() { d.activity.CancelInput() }

// ForgetCancel is described at CancelInput.
func (d *Delegate) ForgetCancel() { d.activity.ForgetCancel() }

// Close rolls back the transaction. The session's locks and temporary tables stay at the gateway.
func (d *Delegate) Close() {
	d.kept.Temporary.Forget()
	d.Session.Close()
}

// sharedState is the state of a session that both ends of a link know. Each end has a copy.
type sharedState struct {
	settings   scope.SharedSettings
	statements statement.Shared
	sequences  catalog.SharedSequences
	analyses   uint64
}

// isStranded reports whether the session has state that can neither travel nor be kept at the gateway.
func (s *Session) isStranded() bool {
	return s.usedDialect || s.kept.Settings.Current.MySQL || !s.kept.States.IsEmpty()
}

// exportState returns what differs from the shared state, and updates that. The unnamed statement changes with most
// statements of some clients, so it is included only with the whole session.
func (s *Session) exportState(shared *sharedState, isWhole bool) forward.State {
	start := s.tx.StartSettings
	if s.tx.State == transaction.Idle {
		start = s.kept.Settings.Snapshot()
	}
	out := forward.State{
		Status: uint64(s.tx.State), Settings: s.kept.Settings.Export(&shared.settings, start),
		Statements: s.kept.Statements.Export(&shared.statements, isWhole), OnCommit: s.kept.Temporary.OnCommit,
		Stranded: s.isStranded(), Began: s.types.TransactionTime, Unnamed: s.kept.Portals.Unnamed,
		Horizon: s.horizon(shared),
	}
	if c := s.kept.Sequences.Export(&shared.sequences); c != nil {
		out.Sequences = &forward.Sequences{Discarded: c.Discarded, Last: int64(c.Last)}
		for _, u := range c.Changed {
			out.Sequences.Changed = append(out.Sequences.Changed, forward.Sequence{
				ID: int64(u.ID), Version: int64(u.Version), Next: u.Next, Left: u.Left, Current: u.Current,
				Defined: u.Defined,
			})
		}
	}
	if s.types.Random != nil {
		out.Random, _ = s.types.Random.MarshalBinary() // It cannot fail.
	}
	return out
}

// importState applies the result of exportState at the other end. It returns error 53200 if there is no memory.
func (s *Session) importState(shared *sharedState, in *forward.State) error {
	s.kept.Portals.Unnamed = in.Unnamed
	s.kept.Temporary.OnCommit = s.kept.Temporary.OnCommit || in.OnCommit
	if q := in.Sequences; q != nil {
		c := &catalog.SequenceChanges{Discarded: q.Discarded, Last: catalog.ID(q.Last)}
		for _, u := range q.Changed {
			c.Changed = append(c.Changed, catalog.SequenceUse{
				ID: catalog.ID(u.ID), Version: catalog.Version(u.Version), Next: u.Next, Left: u.Left,
				Current: u.Current, Defined: u.Defined,
			})
		}
		s.kept.Sequences.Import(&shared.sequences, c)
	}
	start, err := s.kept.Settings.Import(&shared.settings, in.Settings)
	if in.Began != s.types.TransactionTime {
		s.control.Follow(transaction.Idle)
	}
	s.control.Follow(transaction.State(in.Status))
	s.tx.StartSettings, s.types.TransactionTime = start, in.Began
	if len(in.Random) > 0 {
		s.types.Random = new(rand.PCG)
		err = errors.Join(err, s.types.Random.UnmarshalBinary(in.Random))
	}
	err = errors.Join(err, s.advanceTo(shared, &in.Horizon))
	return errors.Join(err, s.kept.Statements.Import(&shared.statements, in.Statements))
}

// horizon and advanceTo keep a session from seeing an older state on one of its nodes than it has seen on the other.
// TestNodeStateIsClassified fails for new state of a node.
func (s *Session) horizon(shared *sharedState) forward.Horizon {
	h := forward.Horizon{
		Time: s.activity.Now(), TransactionNumber: s.tx.HighestXID,
		Analyses: s.server.config.Catalog.ExportAnalyses(&shared.analyses),
	}
	if s.kept.Scope.TemporarySchema != "" {
		h.SchemaEpoch = s.server.config.Catalog.Epoch()
	}
	return h
}

func (s *Session) advanceTo(shared *sharedState, h *forward.Horizon) error {
	s.types.NotBefore = h.Time
	s.tx.HighestXID = max(s.tx.HighestXID, h.TransactionNumber)
	if s.server.config.Catalog.Epoch() < h.SchemaEpoch {
		s.server.awaitSchema(context.Background())
	}
	return s.server.config.Catalog.ImportAnalyses(&shared.analyses, h.Analyses)
}

// resolveType implements statement.Set.ResolveType.
func (s *Session) resolveType(oid types.OID) (*types.T, error) {
	var t *types.T
	ctx, cancel := context.WithTimeout(s.activity.Ctx, connectTimeout)
	defer cancel()
	resolve := func(x *catalog.Transaction) (err error) {
		var ok bool
		if t, ok, err = x.TypeByOID(ctx, oid); err == nil && !ok {
			return pgerror.Newf(pgerror.UndefinedObject, "type with OID %d does not exist", oid)
		}
		return err
	}
	if s.tx.RanDDL && s.tx.Catalog != nil { // It may have created the type.
		err := resolve(s.tx.Catalog)
		return t, err
	}
	err := s.server.read(ctx, s.kept.Scope.Names(), resolve)
	return t, err
}
