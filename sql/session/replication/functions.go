package replication

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// This file defines PostgreSQL's functions for replication slots and publications.

// function declares a function of pg_catalog. Its other fields are as in feature.Function.
type function struct {
	oid        types.OID
	name       string
	parameters string
	defaults   []types.Datum
	// usesSlots is set if the caller needs the REPLICATION attribute. stable is set unless the function is volatile.
	usesSlots, stable, acceptsNull bool
	// A function has either result or columns. With columns it returns a set if set is true, and otherwise one row.
	result  *types.T
	columns string
	set     bool
	call    func(context.Context, feature.Session, []types.Datum) (feature.RowList, error)
}

func init() {
	no := types.Bool(false)
	all := []function{
		{
			oid: 3786, name: "pg_create_logical_replication_slot", usesSlots: true,
			defaults:   []types.Datum{no, no, no},
			parameters: "slot_name name, plugin name, temporary bool, twophase bool, failover bool",
			columns:    "slot_name name, lsn pg_lsn", call: createLogicalSlot,
		},
		{
			oid: 3780, name: "pg_drop_replication_slot", parameters: "slot_name name", usesSlots: true,
			result: types.Void,
			call: func(ctx context.Context, s feature.Session, a []types.Datum) (feature.RowList, error) {
				return feature.RowList{{{}}}, dropSlot(ctx, s, a[0].S, false)
			},
		},
		{
			oid: 3878, name: "pg_replication_slot_advance", parameters: "slot_name name, upto_lsn pg_lsn",
			usesSlots: true, columns: "slot_name name, end_lsn pg_lsn", call: advanceSlot,
		},
		{
			oid: 6119, name: "pg_get_publication_tables", parameters: "pubname text[]", stable: true, set: true,
			columns: "pubid oid, relid oid, attrs int2vector, qual pg_node_tree", call: publicationTables,
		},
		{
			oid: 6120, name: "pg_get_replica_identity_index", parameters: "relation regclass", stable: true,
			result: types.Regclass, call: replicaIdentityIndex,
		},
		{
			oid: 6121, name: "pg_relation_is_publishable", parameters: "relation regclass", stable: true,
			result: types.Boolean, call: isPublishable,
		},
	}
	for oid, name := range map[types.OID]string{2849: "wal", 2852: "wal_insert", 3330: "wal_flush"} {
		all = append(all, function{
			oid: oid, name: "pg_current_" + name + "_lsn", result: types.PgLSN, call: currentLSN,
		})
	}
	for i, name := range []string{"get", "get_binary", "peek", "peek_binary"} {
		consumes, data := i < 2, [...]string{"text", "bytea"}[i%2]
		f := function{
			oid: types.OID(9170 + i), name: "pg_logical_slot_" + name + "_changes",
			usesSlots: true, set: true, acceptsNull: true,
			parameters: "slot_name name, upto_lsn pg_lsn, upto_nchanges int4",
			columns:    "lsn pg_lsn, xid xid, data " + data,
			call: func(ctx context.Context, s feature.Session, a []types.Datum) (feature.RowList, error) {
				return slotChanges(ctx, s, a, consumes, data == "bytea")
			},
		}
		// In PostgreSQL, the options have a default, which a variadic built-in function cannot have here.
		all = append(all, f)
		f.oid, f.parameters = types.OID(3782+i), f.parameters+", options text[]"
		all = append(all, f)
	}
	slices.SortStableFunc(all, func(a, b function) int { return cmp.Compare(a.oid, b.oid) })
	for _, f := range all {
		types.Register(f.overload())
	}
}

func (f function) overload() types.Overload {
	o := types.Overload{OID: f.oid, Name: f.name, Volatility: 'v', Return: f.result, Defaults: f.defaults}
	if f.stable {
		o.Volatility = 's'
	}
	if f.parameters != "" {
		o.ArgNames, o.Args = feature.ParseDeclarations(f.parameters)
	}
	o.Variadic, o.CalledOnNull = strings.HasSuffix(f.parameters, "[]"), f.acceptsNull
	if f.columns != "" {
		o.Return = types.Record
		o.ReturnNames, o.ReturnTypes = feature.ParseDeclarations(f.columns)
	}
	if f.set {
		o.Kind = types.SetFunction
		o.Rows = func(c *types.Context, values []types.Datum) (types.RowSource, error) {
			rows, err := f.run(c, values)
			return &rows, err
		}
		return o
	}
	o.Eval = func(c *types.Context, values []types.Datum) (types.Datum, error) {
		rows, err := f.run(c, values)
		switch {
		case err != nil || len(rows) == 0:
			return types.DNull, err
		case f.columns != "":
			return types.TupleOf(&types.Tuple{Types: o.ReturnTypes, Elems: rows[0]}), nil
		}
		return rows[0][0], nil
	}
	return o
}

func (f *function) run(c *types.Context, values []types.Datum) (rows feature.RowList, err error) {
	s, ok := c.Session().(feature.Host)
	if !ok || s.Transaction() == nil {
		return nil, pgerror.Unsupported(f.name + "() outside a session")
	}
	if !f.usesSlots {
		return f.call(c.Ctx, s, values)
	}
	err = s.AuditOperation(f.name+"()", func() error {
		_, err := checkReplication(c.Ctx, s, s.Transaction())
		if err == nil {
			rows, err = f.call(c.Ctx, s, values)
		}
		return err
	})
	return rows, err
}

func lsnDatum(l LSN) types.Datum { return types.Int(int64(l)) }

func currentLSN(ctx context.Context, s feature.Session, _ []types.Datum) (feature.RowList, error) {
	now, err := s.Node().Changes.Present(ctx)
	return feature.RowList{{lsnDatum(After(now))}}, err
}

// createLogicalSlot has no use for the argument failover, because every slot survives the loss of a node.
func createLogicalSlot(ctx context.Context, s feature.Session, a []types.Datum) (feature.RowList, error) {
	if a[3].Bool() {
		return nil, pgerror.Unsupported("decoding prepared transactions (two_phase)")
	}
	position, err := createSlot(ctx, s, a[0].S, a[1].S, a[2].Bool(), s.Transaction().CurrentDatabase())
	return feature.RowList{{a[0], lsnDatum(position)}}, err
}

func advanceSlot(ctx context.Context, s feature.Session, a []types.Datum) (feature.RowList, error) {
	now, err := s.Node().Changes.Present(ctx)
	if err == nil {
		err = SlotsOf(s.Node()).PushWriters(ctx, s.Transaction().CurrentDatabase().ID, now)
	}
	if err != nil {
		return nil, err
	}
	to := min(LSN(a[1].I), After(now))
	err = withSlot(ctx, s, a[0].S, s.Transaction().CurrentDatabase(), func(claim *Claim) error {
		if least := claim.Slot().Confirmed; to < least {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot advance replication slot to %s, minimum is %s", to, least)
		}
		claim.skipTo(to)
		return nil
	})
	return feature.RowList{{a[0], lsnDatum(to)}}, err
}

// slotChanges implements pg_logical_slot_get_changes and its variants.
func slotChanges(
	ctx context.Context, s feature.Session, a []types.Datum, consumes, binary bool,
) (rows feature.RowList, _ error) {
	options, err := pluginOptions(a)
	if err != nil {
		return nil, err
	}
	until, err := s.Node().Changes.Present(ctx)
	if err != nil {
		return nil, err
	}
	if upTo := LSN(a[1].I); !a[1].Null && upTo != 0 && upTo < After(until) {
		until = upTo.Timestamp()
	}
	var charged int64
	defer s.Memory().Release(&charged)
	database, enough := s.Transaction().CurrentDatabase(), errors.New("enough rows")
	err = withSlot(ctx, s, a[0].S, database, func(claim *Claim) error {
		slot := claim.Slot()
		reached := slot.Confirmed
		stream, err := newSessionStream(s, Decoder{
			Slot: slot, Start: slot.Confirmed, Until: until, Options: options,
			OnProgress: func(position LSN) error {
				reached = position
				return nil
			},
			OnMessage: func(m Message) error {
				const overhead = 160
				if err := s.Memory().Resize(&charged, charged+int64(len(m.Data)+overhead)); err != nil {
					return err
				}
				data := types.String(string(m.Data))
				rows = append(rows, []types.Datum{lsnDatum(m.LSN), types.Int(int64(m.XID)), data})
				if m.Commit && !a[2].Null && a[2].I > 0 && int64(len(rows)) >= a[2].I {
					reached = m.LSN
					return enough
				}
				return nil
			},
		}, database)
		if err == nil && stream.Binary && !binary {
			err = pgerror.Newf(pgerror.FeatureNotSupported,
				"logical decoding output plugin %q produces binary output, but the function expects textual data",
				slot.Plugin)
		}
		if err == nil {
			err = stream.Run(ctx)
		}
		if err != nil && !errors.Is(err, enough) {
			return err
		}
		if consumes {
			claim.Confirm(reached)
		}
		return nil
	})
	return rows, err
}

// pluginOptions checks the arguments of slotChanges that must not be NULL, and returns the options.
func pluginOptions(a []types.Datum) (options []Option, _ error) {
	var list []types.Datum
	if len(a) > 3 && !a[3].Null {
		list = a[3].Array().Elems
	}
	if a[0].Null || slices.ContainsFunc(slices.Concat(a[3:], list), func(d types.Datum) bool { return d.Null }) {
		return nil, pgerror.New(pgerror.NullValueNotAllowed, "slot name and options must not be null")
	}
	if len(list)%2 != 0 {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "array must have even number of elements")
	}
	for pair := range slices.Chunk(list, 2) {
		options = append(options, Option{Name: pair[0].S, Value: pair[1].S})
	}
	return options, nil
}

// publicationTables lists the tables of some publications. It omits a partition if one of them sends its changes as
// those of an ancestor, because a subscriber would copy its rows twice.
func publicationTables(ctx context.Context, s feature.Session, a []types.Datum) (rows feature.RowList, err error) {
	relations, err := s.Transaction().Relations(ctx)
	get, listed := catalog.GetterOf(ctx, s.Transaction(), &err), map[catalog.ID]bool{}
	for _, name := range a[0].Array().Elems {
		p := s.Transaction().CurrentDatabase().PublicationNamed(name.S)
		if p == nil {
			return nil, pgerror.Newf(pgerror.UndefinedObject, "publication %q does not exist", name.S)
		}
		for _, how := range p.Tables(relations, get) {
			columns := types.DNull
			if how.Columns != nil {
				columns = systemtable.Integers(types.Int2Vector, how.As.AttributeNumbers(how.Columns))
			}
			listed[how.As.ID] = true
			rows = append(rows,
				[]types.Datum{systemtable.ID(p.OID), systemtable.ID(how.As.ID), columns, how.Filter.NodeTree()})
		}
	}
	rows = slices.DeleteFunc(rows, func(row []types.Datum) bool {
		t, _ := get(catalog.ID(row[1].I)).(*catalog.Table)
		for t != nil && t.IsPartition() && !listed[t.Parents[0]] {
			t, _ = get(t.Parents[0]).(*catalog.Table)
		}
		return t != nil && t.IsPartition()
	})
	return rows, err
}

func replicaIdentityIndex(ctx context.Context, s feature.Session, a []types.Datum) (_ feature.RowList, err error) {
	if t, ok := catalog.GetterOf(ctx, s.Transaction(), &err)(catalog.ID(a[0].I)).(*catalog.Table); ok {
		if ix := t.ReplicaIndex(); ix != nil {
			return feature.RowList{{systemtable.ID(ix.OID)}}, nil
		}
	}
	return nil, err
}

func isPublishable(ctx context.Context, s feature.Session, a []types.Datum) (_ feature.RowList, err error) {
	get := catalog.GetterOf(ctx, s.Transaction(), &err)
	t, isTable := get(catalog.ID(a[0].I)).(*catalog.Table)
	publishable := isTable && catalog.IsPublishable(t, get)
	return feature.RowList{{types.Bool(publishable)}}, err
}
