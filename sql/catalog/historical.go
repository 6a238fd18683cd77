package catalog

import (
	"context"

	"github.com/cairndb/cairn/sql/types"
)

// UseHistoricalSchema makes a historical (AS OF SYSTEM TIME) transaction see the schema at its read timestamp, but with
// the present routines, operators and casts, because a role could otherwise run one that has since been repaired. It
// must be called before each statement.
func (x *Transaction) UseHistoricalSchema(ctx context.Context) (err error) {
	if x.past == nil {
		if x.past, err = x.readOwnSnapshot(ctx, x.txn); err != nil {
			return err
		}
	}
	if _, err := x.manager.ensure(ctx); err != nil {
		return err
	}
	present := x.manager.current.Load()
	if present == x.present {
		return nil
	}
	s, err := x.past.withCodeOf(present, x.pastDatabaseID(present))
	if err == nil {
		x.private, x.present, x.historical, x.path = s, present, true, nil
	}
	return err
}

// pastDatabaseID returns the database of a historical transaction. A session has the present name of its database,
// which may have belonged to another one, whereas a Past has the name at its timestamp. The result is 0 if the database
// did not exist.
func (x *Transaction) pastDatabaseID(present *snapshot) ID {
	name := nameKey{0, databaseNames, x.names.Database}
	if x.hosted != nil {
		return x.past.names.get(name)
	}
	if id := present.names.get(name); x.past.byID.has(id) {
		return id
	}
	return 0
}

// namesAt returns x's Names for another version of the schema, in which its database may have another name or not
// exist, and in which the present name may belong to another database.
func (x *Transaction) namesAt(s *snapshot) Names {
	names, id := x.names, x.databaseID()
	if x.Created(id) {
		return names
	}
	names.Database = ""
	if d := s.byID.get(id); d != nil {
		names.Database = d.Head().Name
	}
	return names
}

// withCodeOf returns s with the routines, operators and casts that a database has in a later schema, except for those
// whose types s lacks. The dropped ones remain, because the old tables may refer to them. See Transaction.WasDropped.
func (s *snapshot) withCodeOf(later *snapshot, database ID) (*snapshot, error) {
	if later.generalEpoch <= s.epoch {
		return s, nil
	}
	changes, functions := map[ID]Descriptor{}, Definitions()
	functions.database = database
	for d := range later.byID.search(functions) {
		if old := s.byID.get(d.Head().ID); !isCode(d) || (old != nil && old.Head().Version == d.Head().Version) {
			continue
		}
		d = Clone(d)
		if s.types.attachInPlace(d) == nil {
			changes[d.Head().ID] = d
		}
	}
	if len(changes) == 0 {
		return s, nil
	}
	return s.with(changes, s.epoch, s.asOf, nil)
}

// isCode reports whether a descriptor is a routine, an operator or a cast.
func isCode(d Descriptor) bool {
	return d.Kind() == FunctionKind || d.Kind() == OperatorKind || d.Kind() == CastKind
}

// WasDropped reports whether x is historical, and d is a routine, an operator or a cast that no longer exists. Such an
// object is not found by its name, and must not be run. That does not apply to the parts of a type or a built-in
// extension, which the old rows may need.
func (x *Transaction) WasDropped(d Descriptor) bool {
	if !x.historical || !isCode(d) || PartOf(d) != 0 || x.present.byID.has(d.Head().ID) {
		return false
	}
	extension, isMember := x.peek(d.Head().MemberOf).(*Extension)
	return !isMember || types.ExtensionNamed(extension.Name) == nil
}

// disowned returns the relations that a role owned at the time of x, but no longer when they were dropped.
func (x *Transaction) disowned(ctx context.Context, r *Rights) (map[ID]bool, error) {
	if r.past.epoch >= r.present.epoch {
		return nil, nil
	}
	lost := map[ID]bool{}
	for id, d := range r.past.byID.all() {
		if _, ok := d.(Relation); !ok || r.present.byID.has(id) || !r.Owns(d) {
			continue
		}
		last, _, err := x.manager.LastOwner(ctx, id, x.txn.ReadTimestamp(), Image{r.past}, Image{r.present})
		if err != nil {
			return nil, err
		}
		lost[id] = last == "" || !r.inherits(last)
	}
	return lost, nil
}
