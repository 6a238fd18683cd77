package functions

import (
	"cmp"
	"io"
	"math"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The flags of lo_open.
const (
	openForWriting = 0x20000
	openForReading = 0x40000
)

// defineLargeObjects defines the functions that work with descriptors, which clients call for their own file-like
// interfaces.
func defineLargeObjects(d Definitions) {
	number := func(signature string, f func(*types.Context, types.SessionFunctions, []types.Datum) (int64, error)) {
		d.Session(signature, func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			n, err := f(ctx, s, a)
			return types.Int(n), err
		})
	}
	number("lo_create(oid)", func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (int64, error) {
		oid, err := s.CreateLargeObject(ctx.Ctx, types.OID(a[0].I))
		return int64(oid), err
	})
	number("lo_creat(int4)", func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (int64, error) {
		oid, err := s.CreateLargeObject(ctx.Ctx, 0)
		return int64(oid), err
	})
	number("lo_unlink(oid)", func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (int64, error) {
		return 1, s.UnlinkLargeObject(ctx.Ctx, types.OID(a[0].I))
	})
	number("lo_open(oid,int4)", func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (int64, error) {
		if a[1].I&(openForWriting|openForReading) == 0 {
			return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid flags for opening a large object: %d",
				a[1].I)
		}
		descriptor, err := s.OpenLargeObject(ctx.Ctx, types.OID(a[0].I), a[1].I&openForWriting != 0)
		return int64(descriptor), err
	})
	number("lo_close(int4)", func(_ *types.Context, s types.SessionFunctions, a []types.Datum) (int64, error) {
		return 0, s.CloseLargeObject(int(a[0].I))
	})
	number("lowrite(int4,bytea)", func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (int64, error) {
		return int64(len(a[1].S)), s.WriteLargeObject(ctx.Ctx, int(a[0].I), a[1].S)
	})
	d.Session("loread(int4,int4)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			data, err := s.ReadLargeObject(ctx, int(a[0].I), a[1].I)
			return types.String(string(data)), err
		})
	for _, signature := range []string{"lo_truncate(int4,int4)", "lo_truncate64(int4,int8)"} {
		number(signature, func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (int64, error) {
			return 0, s.TruncateLargeObject(ctx.Ctx, int(a[0].I), a[1].I)
		})
	}
	for _, f := range []struct {
		name, arguments string
		largest         int64
	}{
		{"lo_lseek", "int4,int4,int4", math.MaxInt32}, {"lo_lseek64", "int4,int8,int4", math.MaxInt64},
		{"lo_tell", "int4", math.MaxInt32}, {"lo_tell64", "int4", math.MaxInt64},
	} {
		number(f.name+"("+f.arguments+")",
			func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (int64, error) {
				offset, whence := int64(0), io.SeekCurrent
				if len(a) > 1 {
					offset, whence = a[1].I, int(a[2].I)
				}
				position, err := s.SeekLargeObject(ctx.Ctx, int(a[0].I), offset, whence)
				if position > f.largest {
					err = pgerror.Newf(pgerror.NumericValueOutOfRange,
						"%s result out of range for large-object descriptor %d", f.name, a[0].I)
				}
				return position, err
			})
	}
}

// defineLargeObjectValues defines the functions that read or write a large object in one call.
func defineLargeObjectValues(d Definitions) {
	get := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		offset, length := int64(0), int64(math.MaxInt64)
		if len(a) > 1 {
			offset, length = a[1].I, a[2].I
		}
		if length < 0 {
			return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "requested length cannot be negative")
		}
		var data []byte
		err := withLargeObject(ctx, s, types.OID(a[0].I), false, offset, func(descriptor int) (err error) {
			data, err = s.ReadLargeObject(ctx, descriptor, length)
			return err
		})
		return types.String(string(data)), err
	}
	d.Session("lo_get(oid)", get)
	d.Session("lo_get(oid,int8,int4)", get)
	put := func(ctx *types.Context, s types.SessionFunctions, oid types.OID, offset int64, data string) error {
		return withLargeObject(ctx, s, oid, true, offset, func(descriptor int) error {
			return s.WriteLargeObject(ctx.Ctx, descriptor, data)
		})
	}
	d.Session("lo_put(oid,int8,bytea)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			return types.Datum{}, put(ctx, s, types.OID(a[0].I), a[1].I, a[2].S)
		})
	d.Session("lo_from_bytea(oid,bytea)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			oid, err := s.CreateLargeObject(ctx.Ctx, types.OID(a[0].I))
			if err == nil {
				err = put(ctx, s, oid, 0, a[1].S)
			}
			return types.Int(int64(oid)), err
		})
}

// withLargeObject calls use with a temporary descriptor that is positioned at an offset.
func withLargeObject(
	ctx *types.Context, s types.SessionFunctions, oid types.OID, writable bool, offset int64, use func(int) error,
) error {
	descriptor, err := s.OpenLargeObject(ctx.Ctx, oid, writable)
	if err != nil {
		return err
	}
	if _, err = s.SeekLargeObject(ctx.Ctx, descriptor, offset, io.SeekStart); err == nil {
		err = use(descriptor)
	}
	closeErr := s.CloseLargeObject(descriptor)
	return cmp.Or(err, closeErr)
}
