package host

import (
	"context"
	"io"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/table/largeobject"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// LargeObjects implements types.LargeObjectFunctions.
type LargeObjects struct {
	Scope *scope.Scope
	Tx    *transaction.Transaction
	Guard *privilege.Guard
}

// useLargeObjects prepares the transaction for a function on large objects. function is its name if it changes an
// object, and otherwise empty.
func (lo *LargeObjects) useLargeObjects(ctx context.Context, function string) error {
	if function != "" {
		if err := lo.Tx.CheckWritable(function); err != nil {
			return err
		}
	}
	return lo.Tx.OpenSchema(ctx)
}

// CreateLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) CreateLargeObject(ctx context.Context, wanted types.OID) (types.OID, error) {
	if err := lo.useLargeObjects(ctx, "lo_create()"); err != nil {
		return 0, err
	}
	if lo.Scope.CurrentUser() == catalog.JobRole {
		return 0, scope.NotForJob("create a large object")
	}
	for {
		oid := wanted
		if oid == 0 {
			// A random OID needs no counter, and spreads the writes. Some clients take it for a signed number.
			oid = types.OID(catalog.FirstUserID) + rand.N(math.MaxInt32-types.OID(catalog.FirstUserID))
		}
		existing, err := lo.Tx.Catalog.LargeObject(ctx, catalog.ID(oid), kvpb.LockUpdate)
		if err != nil {
			return 0, err
		}
		if x := lo.Tx.Catalog; existing == nil {
			o := catalog.NewLargeObject(x.CurrentDatabase().ID, catalog.ID(oid), lo.Scope.CurrentUser())
			return oid, x.WriteLargeObject(ctx, o)
		}
		if wanted != 0 {
			const index = "pg_largeobject_metadata_oid_index"
			return 0, pgerror.Newf(pgerror.UniqueViolation, "duplicate key value violates unique constraint %q", index).
				WithDetail("Key (oid)=(%d) already exists.", oid)
		}
	}
}

// UnlinkLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) UnlinkLargeObject(ctx context.Context, oid types.OID) error {
	if err := lo.useLargeObjects(ctx, "lo_unlink()"); err != nil {
		return err
	}
	o, err := lo.Tx.Catalog.LargeObject(ctx, catalog.ID(oid), kvpb.LockUpdate)
	if err != nil {
		return err
	}
	if o == nil {
		return catalog.UndefinedLargeObject(catalog.ID(oid))
	}
	if rights, err := lo.Guard.Rights(ctx); err != nil {
		return err
	} else if !rights.Owns(o) {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of large object %d", oid)
	}
	for i, open := range lo.Tx.LargeObjects {
		if open.Object != nil && open.Object.ID == o.ID {
			lo.Tx.LargeObjects.Set(i, transaction.OpenLargeObject{})
		}
	}
	return lo.Tx.Catalog.DropLargeObject(ctx, o)
}

// OpenLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) OpenLargeObject(ctx context.Context, oid types.OID, writable bool) (int, error) {
	function, lock, needed := "", kvpb.LockNone, []catalog.Privileges{catalog.MaySelect}
	if writable {
		// The lock keeps another transaction from unlinking the object, which would leave the new pages behind.
		function, lock, needed = "lo_open(INV_WRITE)", kvpb.LockKeyShare, append(needed, catalog.MayUpdate)
	}
	if err := lo.useLargeObjects(ctx, function); err != nil {
		return 0, err
	}
	var view *txn.View
	if !writable {
		view = new(lo.Tx.CallerView())
		lo.Tx.KV.PinSnapshot()
	}
	o, err := lo.Tx.Catalog.LargeObjectAt(ctx, catalog.ID(oid), lock, view)
	if err != nil {
		return 0, err
	}
	if o == nil {
		return 0, catalog.UndefinedLargeObject(catalog.ID(oid))
	}
	for _, privilege := range needed {
		if err := lo.Guard.Require(ctx, o, privilege); err != nil {
			return 0, err
		}
	}
	isFree := func(o transaction.OpenLargeObject) bool { return o.Object == nil }
	descriptor := slices.IndexFunc(lo.Tx.LargeObjects, isFree)
	if descriptor < 0 {
		descriptor = len(lo.Tx.LargeObjects)
	}
	if descriptor == transaction.MaxOpenLargeObjects {
		return 0, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"a transaction cannot have more than %d open large objects",
			transaction.MaxOpenLargeObjects).WithHint("Close those that are no longer needed with lo_close.")
	}
	lo.Tx.LargeObjects.Set(descriptor, transaction.OpenLargeObject{Object: o, View: view})
	return descriptor, nil
}

// CloseLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) CloseLargeObject(descriptor int) error {
	_, err := lo.Tx.LargeObjects.Get(descriptor, false)
	if err == nil {
		lo.Tx.LargeObjects.Set(descriptor, transaction.OpenLargeObject{})
	}
	return err
}

// SeekLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) SeekLargeObject(
	ctx context.Context, descriptor int, offset int64, whence int,
) (int64, error) {
	o, err := lo.Tx.LargeObjects.Get(descriptor, false)
	if err != nil {
		return 0, err
	}
	switch whence {
	case io.SeekStart:
		o.Position = 0
	case io.SeekCurrent:
	case io.SeekEnd:
		if o.Position, err = largeobject.Open(lo.Tx.KV, o.View, o.Object).Size(ctx); err != nil {
			return 0, err
		}
	default:
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid whence setting: %d", whence)
	}
	o.Position += offset
	if o.Position < 0 || o.Position > largeobject.MaxBytes {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid large object seek target: %d", o.Position)
	}
	lo.Tx.LargeObjects.Set(descriptor, o)
	return o.Position, nil
}

// ReadLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) ReadLargeObject(ctx *types.Context, descriptor int, limit int64) ([]byte, error) {
	o, err := lo.Tx.LargeObjects.Get(descriptor, false)
	if err != nil {
		return nil, err
	}
	data := largeobject.Open(lo.Tx.KV, o.View, o.Object)
	size, err := data.Size(ctx.Ctx)
	if err != nil {
		return nil, err
	}
	length := max(min(limit, size-o.Position), 0)
	if length > types.MaxValueBytes {
		return nil, pgerror.New(pgerror.ProgramLimitExceeded, "large object read request is too large")
	}
	if err := ctx.Reserve(2 * length); err != nil {
		return nil, err
	}
	buffer := make([]byte, length)
	if err := data.ReadAt(ctx.Ctx, buffer, o.Position); err != nil {
		return nil, err
	}
	o.Position += length
	lo.Tx.LargeObjects.Set(descriptor, o)
	return buffer, nil
}

// WriteLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) WriteLargeObject(ctx context.Context, descriptor int, data string) error {
	o, err := lo.Tx.WritableLargeObject(descriptor, "lowrite()")
	if err != nil {
		return err
	}
	if o.Position+int64(len(data)) > largeobject.MaxBytes {
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid large object write request size: %d", len(data))
	}
	if err := largeobject.Open(lo.Tx.KV, o.View, o.Object).WriteAt(ctx, data, o.Position); err != nil {
		return err
	}
	o.Position += int64(len(data))
	lo.Tx.LargeObjects.Set(descriptor, o)
	return nil
}

// TruncateLargeObject implements types.LargeObjectFunctions.
func (lo *LargeObjects) TruncateLargeObject(ctx context.Context, descriptor int, size int64) error {
	o, err := lo.Tx.WritableLargeObject(descriptor, "lo_truncate()")
	if err != nil {
		return err
	}
	if size < 0 || size > largeobject.MaxBytes {
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid large object truncation target: %d", size)
	}
	return largeobject.Open(lo.Tx.KV, o.View, o.Object).Truncate(ctx, size)
}
