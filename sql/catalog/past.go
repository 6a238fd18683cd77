package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Past is the schema of an earlier time, for a statement that reads old rows beside present ones. It resolves names
// like a historical transaction, and the tables that it returns have Table.Past set. Their rows must be read through
// its Txn. It holds no locks and need not be ended. It is not safe for concurrent use, but its Txn is.
type Past struct {
	*Transaction
	At hlc.Timestamp

	// host is the transaction of the statement.
	host   *Transaction
	tables map[ID]*Table
}

// PastAt returns the schema of x's database at a timestamp that is not in the future. It has no relations if the
// database did not exist then. The error is a *kvpb.BatchTimestampBeforeGCError if that schema is no longer retained.
func (x *Transaction) PastAt(ctx context.Context, at hlc.Timestamp) (_ *Past, err error) {
	p := &Past{At: at, host: x, tables: map[ID]*Table{}}
	p.Transaction = &Transaction{
		manager: x.manager, names: x.names, hosted: p,
		txn: x.manager.config.DB.Begin(txn.Options{Name: "history", AsOf: at}),
	}
	if p.past, err = p.readOwnSnapshot(ctx, p.txn); err != nil {
		return nil, err
	}
	p.names = x.namesAt(p.past)
	return p, p.UseHistoricalSchema(ctx)
}

// Bytes returns the estimated memory that p does not share with the node's schema cache.
func (p *Past) Bytes() int64 { return p.copiedBytes }

// adopt returns the form in which p hands out a descriptor. Both p and d may be nil.
func (p *Past) adopt(d Descriptor) Descriptor {
	t, ok := d.(*Table)
	if p == nil || !ok || t.IsVirtual() {
		return d
	}
	if p.tables[t.ID] == nil {
		own := *t
		own.Past, own.Columns = p, slices.Clone(t.Columns)
		for i := range own.Columns {
			// A column that needs no conversion gets its present type at once, so that its indexes remain useful.
			if present, converts := p.PresentType(own.Columns[i].Type); !converts {
				own.Columns[i].Type = present
			}
		}
		p.tables[t.ID] = &own
	}
	return p.tables[t.ID]
}

// HasChanged reports whether the object or row type with an ID is not the same for the statement as it was at p.At. For
// a type, that includes the types of which it is made.
func (p *Past) HasChanged(id ID) bool {
	if relation := RelationOfRowType(types.OID(id)); relation != 0 {
		id = relation
	}
	old, now := p.past.byID.get(id), p.host.peek(id)
	if old == nil {
		return false
	}
	return now == nil || now.Head().Uncommitted || now.Head().Version != old.Head().Version ||
		slices.ContainsFunc(storedTypesOf(old), func(stored StoredType) bool {
			t, err := p.TypeSet().Load(stored)
			return err != nil || p.typeHasChanged(t)
		})
}

func (p *Past) typeHasChanged(t *types.T) bool {
	return p.HasChanged(ID(t.OID)) || p.HasChanged(ID(t.Domain)) || (t.Elem != nil && p.typeHasChanged(t.Elem))
}

// PresentType returns the type that the statement sees for old values of t, and whether those must be converted. It is
// t itself if that has not changed. A changed domain gives way to its base type, because the values may violate its
// constraints. A dropped type becomes text, as does one from which a flashback has removed a label.
func (p *Past) PresentType(t *types.T) (present *types.T, converts bool) {
	if !IsUserDefined(t) || !p.typeHasChanged(t) {
		return t, false
	}
	stored := StoredTypeOf(t)
	stored.Domain, stored.ElementDomain = 0, 0
	present, err := p.host.TypeSet().Load(stored)
	switch {
	case err == nil && !LosesLabels(t, present):
		return present, present.HasNamedRows()
	case t.Elem != nil:
		return types.ArrayTypeOf(types.Text), true
	}
	return types.Text, true
}

// MemberResolver returns the resolver in which the partitions or children of t must be found. That is present, unless t
// belongs to an earlier time.
func (t *Table) MemberResolver(present Resolver) Resolver {
	if t.Past != nil {
		return t.Past.Transaction
	}
	return present
}

// HasRedefinedCode is Image.RedefinesCode for the statement.
func (p *Past) HasRedefinedCode() bool {
	return Image{p.past}.RedefinesCode(p.host.databaseID(), p.host.peek)
}
