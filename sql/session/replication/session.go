package replication

import (
	"cmp"
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// sessionState is what a session keeps for replication.
type sessionState struct {
	// identified is the position that IDENTIFY_SYSTEM has last returned.
	identified LSN
	// temporary holds the claims of the session's temporary slots.
	temporary map[string]*Claim
	// exporting is set while the snapshot of CREATE_REPLICATION_SLOT is valid, which is until the next command.
	exporting bool
}

// Close drops the session's temporary slots.
func (st *sessionState) Close() {
	for _, claim := range st.temporary {
		_ = claim.Release() // The slot ends anyway when the claim expires.
	}
}

// SlotsOf returns the replication slots of a node's cluster.
func SlotsOf(n *feature.Node) Slots { return Slots{Source: n.Changes, Timeline: n.Timeline} }

// MayReplicate reports whether a role may use replication slots.
func MayReplicate(role *catalog.Role) bool {
	return role != nil && (role.Superuser || role.Replication)
}

// checkReplication returns the current database. The error is 42501 unless the user may use replication slots.
func checkReplication(ctx context.Context, s feature.Session, x *catalog.Transaction) (*catalog.Database, error) {
	role, err := x.RoleNamed(ctx, s.CurrentUser())
	switch {
	case err != nil:
		return nil, err
	case !MayReplicate(role):
		return nil,
			pgerror.New(pgerror.InsufficientPrivilege, "permission denied to use replication slots").
				WithDetail("Only roles with the REPLICATION attribute may use replication slots.")
	case x.CurrentDatabase() == nil:
		return nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", s.CurrentDatabase())
	}
	return x.CurrentDatabase(), nil
}

// createSlot creates a slot and returns its position.
func createSlot(
	ctx context.Context, s feature.Session, name, plugin string, temporary bool, database *catalog.Database,
) (LSN, error) {
	claim, err := SlotsOf(s.Node()).Create(ctx,
		Slot{Name: name, Plugin: plugin, Database: database.ID, Temporary: temporary, PID: s.ProcessID()})
	if err != nil {
		return 0, err
	}
	if !temporary {
		return claim.Slot().Confirmed, claim.Release()
	}
	state := feature.StateOf[sessionState](s)
	if old := state.temporary[name]; old != nil {
		_ = old.Release() // Its slot has expired.
	} else if state.temporary == nil {
		state.temporary = map[string]*Claim{}
	}
	state.temporary[name] = claim
	return claim.Slot().Confirmed, nil
}

// slotPause is the time between two attempts of DROP_REPLICATION_SLOT ... WAIT.
const slotPause = 100 * time.Millisecond

func dropSlot(ctx context.Context, s feature.Session, name string, wait bool) error {
	state := feature.StateOf[sessionState](s)
	if claim := state.temporary[name]; claim != nil {
		delete(state.temporary, name)
		return claim.Release()
	}
	for {
		err := SlotsOf(s.Node()).Drop(ctx, name)
		if !wait || err == nil || pgerror.Code(err) != pgerror.ObjectInUse {
			return err
		}
		if err := hlc.Sleep(ctx, slotPause); err != nil {
			return err
		}
	}
}

// withSlot calls fn while the session has claimed a slot, and then stores the slot's position.
func withSlot(
	ctx context.Context, s feature.Session, name string, d *catalog.Database, fn func(*Claim) error,
) (err error) {
	state := feature.StateOf[sessionState](s)
	if claim := state.temporary[name]; claim != nil {
		if err := context.Cause(claim.Lost); err != nil {
			return err
		}
		useErr := fn(claim)
		saveErr := claim.Save(ctx) // What the client has confirmed is saved even after a failure.
		return cmp.Or(useErr, saveErr)
	}
	claim, err := SlotsOf(s.Node()).Claim(ctx, name, d.ID, s.ProcessID())
	if err != nil {
		return err
	}
	defer func() {
		if releaseErr := claim.Release(); err == nil {
			err = releaseErr
		}
	}()
	return fn(claim)
}

// newSessionStream returns a stream of a slot that formats values as the session does.
func newSessionStream(s feature.Session, d Decoder, database *catalog.Database) (*Stream, error) {
	c := s.Evaluation()
	if c.ClientEncoding.Converts() {
		return nil, pgerror.Unsupported("logical decoding with a client encoding other than UTF8")
	}
	d.Types = &types.Context{
		Location: c.Location, DateStyle: c.DateStyle, DateOrder: c.DateOrder, IntervalStyle: c.IntervalStyle,
		ExtraFloatDigits: c.ExtraFloatDigits, ByteaEscape: c.ByteaEscape,
	}
	stream, err := SlotsOf(s.Node()).NewStream(d)
	for i := 0; err == nil && i < len(stream.Publications); i++ {
		if name := stream.Publications[i]; database.PublicationNamed(name) == nil {
			err = pgerror.Newf(pgerror.UndefinedObject, "publication %q does not exist", name)
		}
	}
	return stream, err
}
