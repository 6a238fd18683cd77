package sql

import (
	"context"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/table/largeobject"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// openLargeObjects holds the large object descriptors of a transaction, by their numbers. A free number has a nil
// object. The slice is copied for each change, so a retry or a savepoint can keep an earlier state.
type openLargeObjects []openLargeObject

type openLargeObject struct {
	object *catalog.LargeObject
	// view is nil if the descriptor is writable. Otherwise it is that of the statement that opened it.
	view     *txn.View
	position int64
}

// maxOpenLargeObjects limits the descriptors of a transaction.
const maxOpenLargeObjects = 4096

// openedBefore returns l without the descriptors that were not open in an earlier state. As in PostgreSQL, ROLLBACK TO
// closes those, and leaves the positions of the others alone.
func (l openLargeObjects) openedBefore(earlier openLargeObjects) openLargeObjects {
	kept := slices.Clone(l[:min(len(l), len(earlier))])
	for i := range kept {
		if kept[i].object != earlier[i].object {
			kept[i] = openLargeObject{}
		}
	}
	return kept
}

// with returns a copy of l in which a descriptor is replaced or appended.
func (l openLargeObjects) with(descriptor int, o openLargeObject) openLargeObjects {
	return slices.Concat(l[:descriptor], openLargeObjects{o}, l[min(descriptor+1, len(l)):])
}

func (l openLargeObjects) get(descriptor int, forWriting bool) (openLargeObject, error) {
	if descriptor < 0 || descriptor >= len(l) || l[descriptor].object == nil {
		return openLargeObject{}, pgerror.Newf(pgerror.UndefinedObject, "invalid large-object descriptor: %d",
			descriptor)
	}
	if forWriting && l[descriptor].view != nil {
		return openLargeObject{}, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"large object descriptor %d was not opened for writing", descriptor)
	}
	return l[descriptor], nil
}

// useLargeObjects prepares the transaction for a function on large objects. function is its name if it changes an
// object, and otherwise empty.
func (s *Session) useLargeObjects(ctx context.Context, function string) error {
	if function != "" {
		if err := s.tx.checkWritable(function); err != nil {
			return err
		}
	}
	return s.openSchema(ctx)
}

// CreateLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) CreateLargeObject(ctx context.Context, wanted types.OID) (types.OID, error) {
	if err := s.useLargeObjects(ctx, "lo_create()"); err != nil {
		return 0, err
	}
	if s.CurrentUser() == catalog.JobRole {
		return 0, errNotForJob("create a large object")
	}
	for {
		oid := wanted
		if oid == 0 {
			// A random OID needs no counter, and spreads the writes. Some clients take it for a signed number.
			oid = types.OID(catalog.FirstUserID) + rand.N(math.MaxInt32-types.OID(catalog.FirstUserID))
		}
		existing, err := s.tx.catalog.LargeObject(ctx, catalog.ID(oid), kvpb.LockUpdate)
		if err != nil {
			return 0, err
		}
		if x := s.tx.catalog; existing == nil {
			o := catalog.NewLargeObject(x.CurrentDatabase().ID, catalog.ID(oid), s.CurrentUser())
			return oid, x.WriteLargeObject(ctx, o)
		}
		if wanted != 0 {
			const index = "pg_largeobject_metadata_oid_index"
			return 0, pgerror.Newf(pgerror.UniqueViolation, "duplicate key value violates unique constraint %q", index).
				WithDetail("Key (oid)=(%d) already exists.", oid)
		}
	}
}

// UnlinkLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) UnlinkLargeObject(ctx context.Context, oid types.OID) error {
	if err := s.useLargeObjects(ctx, "lo_unlink()"); err != nil {
		return err
	}
	o, err := s.tx.catalog.LargeObject(ctx, catalog.ID(oid), kvpb.LockUpdate)
	if err != nil {
		return err
	}
	if o == nil {
		return catalog.UndefinedLargeObject(catalog.ID(oid))
	}
	if rights, err := s.Rights(ctx); err != nil {
		return err
	} else if !rights.Owns(o) {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of large object %d", oid)
	}
	for i, open := range s.tx.largeObjects {
		if open.object != nil && open.object.ID == o.ID {
			s.tx.largeObjects = s.tx.largeObjects.with(i, openLargeObject{})
		}
	}
	return s.tx.catalog.DropLargeObject(ctx, o)
}

// OpenLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) OpenLargeObject(ctx context.Context, oid types.OID, writable bool) (int, error) {
	function, lock, needed := "", kvpb.LockNone, []catalog.Privileges{catalog.MaySelect}
	if writable {
		// The lock keeps another transaction from unlinking the object, which would leave the new pages behind.
		function, lock, needed = "lo_open(INV_WRITE)", kvpb.LockKeyShare, append(needed, catalog.MayUpdate)
	}
	if err := s.useLargeObjects(ctx, function); err != nil {
		return 0, err
	}
	var view *txn.View
	if !writable {
		view = new(s.calls.viewOfCaller(s.calls.depth, s.callers.Len()))
		s.tx.kv.PinSnapshot()
	}
	o, err := s.tx.catalog.LargeObjectAt(ctx, catalog.ID(oid), lock, view)
	if err != nil {
		return 0, err
	}
	if o == nil {
		return 0, catalog.UndefinedLargeObject(catalog.ID(oid))
	}
	for _, privilege := range needed {
		if err := s.require(ctx, o, privilege); err != nil {
			return 0, err
		}
	}
	descriptor := slices.IndexFunc(s.tx.largeObjects, func(o openLargeObject) bool { return o.object == nil })
	if descriptor < 0 {
		descriptor = len(s.tx.largeObjects)
	}
	if descriptor == maxOpenLargeObjects {
		return 0, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"a transaction cannot have more than %d open large objects",
			maxOpenLargeObjects).WithHint("Close those that are no longer needed with lo_close.")
	}
	s.tx.largeObjects = s.tx.largeObjects.with(descriptor, openLargeObject{object: o, view: view})
	return descriptor, nil
}

// CloseLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) CloseLargeObject(descriptor int) error {
	_, err := s.tx.largeObjects.get(descriptor, false)
	if err == nil {
		s.tx.largeObjects = s.tx.largeObjects.with(descriptor, openLargeObject{})
	}
	return err
}

// SeekLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) SeekLargeObject(ctx context.Context, descriptor int, offset int64, whence int) (int64,
	error) {
	o, err := s.tx.largeObjects.get(descriptor, false)
	if err != nil {
		return 0, err
	}
	switch whence {
	case io.SeekStart:
		o.position = 0
	case io.SeekCurrent:
	case io.SeekEnd:
		if o.position, err = largeobject.Open(s.tx.kv, o.view, o.object).Size(ctx); err != nil {
			return 0, err
		}
	default:
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid whence setting: %d", whence)
	}
	if o.position += offset; o.position < 0 || o.position > largeobject.MaxBytes {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid large object seek target: %d", o.position)
	}
	s.tx.largeObjects = s.tx.largeObjects.with(descriptor, o)
	return o.position, nil
}

// ReadLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) ReadLargeObject(ctx *types.Context, descriptor int, limit int64) ([]byte, error) {
	o, err := s.tx.largeObjects.get(descriptor, false)
	if err != nil {
		return nil, err
	}
	data := largeobject.Open(s.tx.kv, o.view, o.object)
	size, err := data.Size(ctx.Ctx)
	if err != nil {
		return nil, err
	}
	length := max(min(limit, size-o.position), 0)
	if length > types.MaxValueBytes {
		return nil, pgerror.New(pgerror.ProgramLimitExceeded, "large object read request is too large")
	}
	if err := ctx.Reserve(2 * length); err != nil {
		return nil, err
	}
	buffer := make([]byte, length)
	if err := data.ReadAt(ctx.Ctx, buffer, o.position); err != nil {
		return nil, err
	}
	o.position += length
	s.tx.largeObjects = s.tx.largeObjects.with(descriptor, o)
	return buffer, nil
}

// WriteLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) WriteLargeObject(ctx context.Context, descriptor int, data string) error {
	o, err := s.tx.writableLargeObject(descriptor, "lowrite()")
	if err != nil {
		return err
	}
	if o.position+int64(len(data)) > largeobject.MaxBytes {
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid large object write request size: %d", len(data))
	}
	if err := largeobject.Open(s.tx.kv, o.view, o.object).WriteAt(ctx, data, o.position); err != nil {
		return err
	}
	o.position += int64(len(data))
	s.tx.largeObjects = s.tx.largeObjects.with(descriptor, o)
	return nil
}

// TruncateLargeObject implements types.SessionFunctions.
func (s *sessionFunctions) TruncateLargeObject(ctx context.Context, descriptor int, size int64) error {
	o, err := s.tx.writableLargeObject(descriptor, "lo_truncate()")
	if err != nil {
		return err
	}
	if size < 0 || size > largeobject.MaxBytes {
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid large object truncation target: %d", size)
	}
	return largeobject.Open(s.tx.kv, o.view, o.object).Truncate(ctx, size)
}

func (tx *transaction) writableLargeObject(descriptor int, function string) (openLargeObject, error) {
	if err := tx.checkWritable(function); err != nil {
		return openLargeObject{}, err
	}
	return tx.largeObjects.get(descriptor, true)
}

// EachLargeObject implements catalog.SessionState.
func (s *sessionFunctions) EachLargeObject(ctx context.Context, visit func(*catalog.LargeObject) error) error {
	return s.tx.catalog.EachLargeObject(ctx, s.tx.catalog.CurrentDatabase().ID, false, visit)
}

// EachLargeObjectPage implements catalog.SessionState.
func (s *sessionFunctions) EachLargeObjectPage(
	ctx context.Context, visit func(oid catalog.ID, page int64, data []byte) error,
) error {
	return largeobject.EachPage(ctx, s.tx.kv, s.tx.catalog.CurrentDatabase().ID, visit)
}

// largeObjectManager is the body of the trigger function lo_manage. It removes the large object that a row has ceased
// to refer to. The trigger's argument is the name of the column that holds the OID.
type largeObjectManager struct{ session *Session }

// Call implements routineBody.
func (m largeObjectManager) Call(ctx context.Context, in *plpgsql.Invocation) (types.Datum, error) {
	s, e := m.session, in.Trigger
	switch {
	case !e.ForEachRow:
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: must be fired for row", e.Name)
	case len(e.Arguments) == 0:
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: no column name provided in the trigger definition",
			e.Name)
	}
	column := fieldIndex(e, e.Arguments[0])
	if column < 0 {
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: column %q does not exist", e.Name, e.Arguments[0])
	}
	reference := func(row types.Datum) string {
		if row.Null || row.Tuple().Elems[column].Null {
			return ""
		}
		return e.RowType.Fields[column].Type.Text(&s.types, row.Tuple().Elems[column])
	}
	result := e.New
	if result.Null {
		result = e.Old
	}
	old := reference(e.Old)
	if old == "" || old == reference(e.New) {
		return result, nil
	}
	oid, _ := strconv.ParseUint(old, 10, 32) // Other text stands for 0, which no large object has.
	if err := s.calls.useTransaction(ctx); err != nil {
		return types.DNull, err
	}
	return result, s.functions.UnlinkLargeObject(ctx, types.OID(oid))
}
