// Package inspect has the functions cairn.relation_contents and cairn.row_locks, on which the scripts of the extensions
// pgstattuple and pgrowlocks are built. Both read a relation's keys directly and run no code of its owner.
package inspect

import (
	"context"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

func init() {
	feature.Function{
		OID: 8700, Name: "relation_contents", Parameters: "relation regclass, method text", Required: 1,
		RetrySafe: true, Columns: "entries int8, bytes int8", Rows: relationContents,
	}.Register()
	feature.Function{
		OID: 8701, Name: "row_locks", Parameters: "relation regclass", Required: 1, Public: true, RetrySafe: true,
		Columns: "locked_row tid, locker xid, multi bool, xids _xid, modes _text, pids _int4", Stream: listRowLocks,
	}.Register()
}

// pageBytes limits the size of one read.
const pageBytes = 1 << 20

// storedRelation locks and returns the table that has an OID, or else the index and its table. It returns 42P01 if
// there is no such relation, and the SQLSTATE wrongKind if it stores no rows.
func storedRelation(
	ctx context.Context, x *catalog.Transaction, oid catalog.ID, wrongKind string,
) (*catalog.Table, *catalog.Index, error) {
	owners, err := catalog.Find[*catalog.Table](ctx, x, catalog.WithOID(oid))
	if err != nil {
		return nil, nil, err
	}
	id := oid
	if len(owners) > 0 {
		id = owners[0].ID
	}
	r, err := x.RelationByID(ctx, id)
	switch t, isTable := r.(*catalog.Table); {
	case err != nil:
		return nil, nil, err
	case r == nil:
	case !isTable || t.IsVirtual() || t.IsPartitioned():
		return nil, nil, pgerror.Newf(wrongKind, "relation %q has no stored rows", r.Head().Name)
	case catalog.IsOthersTemporary(ctx, x, t):
		return nil, nil, pgerror.New(pgerror.FeatureNotSupported, "cannot access temporary tables of other sessions")
	case oid == t.ID:
		return t, nil, nil
	case oid == t.Primary.OID:
		return t, &t.Primary, nil
	default:
		for _, ix := range t.PublicIndexes() {
			if ix.OID == oid {
				return t, ix, nil
			}
		}
	}
	return nil, nil, pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", oid)
}

// relationContents counts the visible rows of a table or entries of an index, and the bytes of their keys and values.
// Large values are left out, as TOAST is in PostgreSQL. With a method, it returns 42809 for all but such an index.
// Otherwise the number of entries is NULL for a system catalog, which stores none.
func relationContents(ctx context.Context, s feature.Session, a *feature.Arguments) (feature.RowList, error) {
	method, wrongKind := a.Get("method"), pgerror.WrongObjectType
	if method.Null {
		wrongKind = pgerror.FeatureNotSupported
		r, err := s.Transaction().Unlocked().RelationByID(ctx, catalog.ID(a.Get("relation").I))
		if t, ok := r.(*catalog.Table); err != nil || (ok && t.IsVirtual() && !t.IsSystemView()) {
			return feature.RowList{{types.DNull, types.Int(0)}}, err
		}
	}
	t, ix, err := storedRelation(ctx, s.Transaction(), catalog.ID(a.Get("relation").I), wrongKind)
	switch {
	case err != nil:
		return nil, err
	case ix == nil && !method.Null:
		return nil, pgerror.Newf(wrongKind, "relation %q is not a %s index", t.Name, method.S)
	case ix == nil:
		ix = &t.Primary
	case !method.Null && ix.MethodName() != method.S:
		return nil, pgerror.Newf(wrongKind, "relation %q is not a %s index", ix.Name, method.S)
	}
	if err := s.AuditAccess(t, catalog.ReadAccess); err != nil {
		return nil, err
	}
	var entries, bytes int64
	prefix := rowenc.NewLayout(t, ix).Prefix()
	for rest := (&kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}); rest != nil; {
		found, err := s.Transaction().Txn().Send(ctx, &txn.Batch{
			Requests:    []kvpb.Request{{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey}},
			TargetBytes: pageBytes, Untracked: true,
		})
		if err != nil {
			return nil, err
		}
		for _, e := range found[0].Rows {
			entries, bytes = entries+1, bytes+int64(len(e.Key)+len(e.Value))
		}
		rest = found[0].Resume
	}
	return feature.RowList{{types.Int(entries), types.Int(bytes)}}, nil
}
