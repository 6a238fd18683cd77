package catalog

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// OIDMap maps the OIDs of a template database to those of its copy. Unlike in PostgreSQL, they differ, because an OID
// identifies a descriptor in the whole cluster.
type OIDMap map[ID]ID

// Map returns the OID in the copy. An OID that does not belong to the template stays as it is.
func (m OIDMap) Map(oid ID) ID {
	if relation := RelationOfRowType(types.OID(oid)); m[relation] != 0 {
		return oid&^maxID | m[relation]
	}
	if mapped, ok := m[oid]; ok {
		return mapped
	}
	return oid
}

// TableCopy pairs a table of a template with its copy, whose rows the caller of CopyDatabase must copy.
type TableCopy struct{ From, To *Table }

// CopyDatabase creates a database with copies of all objects in a template, except for temporary ones, as the
// transaction reader sees them. It copies the positions of sequences and the statistics, but no rows. own provides the
// name, owner, locale and options of the new database. The error is 3D000 if the template does not exist for reader.
func (x *Transaction) CopyDatabase(
	ctx context.Context, reader *txn.Txn, template, own *Database,
) ([]TableCopy, OIDMap, error) {
	s, err := x.manager.readSnapshot(ctx, reader)
	if err != nil {
		return nil, nil, err
	}
	if !s.byID.has(template.ID) {
		return nil, nil, UndefinedTemplate(template.Name)
	}
	originals := s.permanentContents(template.ID)
	oids := OIDMap{}
	copies, err := Image{s}.RenumberedCopies(originals, oids, func(ID) (ID, error) { return x.NewID(ctx) })
	if err != nil {
		return nil, nil, err
	}
	d := copies[0].(*Database)
	own.ID = d.ID
	d.Header, d.DatabaseOptions, d.Locale = own.Header, own.DatabaseOptions, own.Locale
	if err := x.Create(ctx, d); err != nil {
		return nil, nil, err
	}
	batch := &txn.Batch{}
	var tables []TableCopy
	for i, c := range copies {
		switch c := c.(type) {
		case *Table:
			tables = append(tables, TableCopy{originals[i].(*Table), c})
		case *Sequence:
			if err := x.copyPosition(ctx, batch, originals[i].(*Sequence), c); err != nil {
				return nil, nil, err
			}
		}
	}
	if err := copyStatistics(ctx, reader, batch, tables); err != nil {
		return nil, nil, err
	}
	return tables, oids, x.createAll(ctx, batch, copies[1:])
}

// UndefinedTemplate returns error 3D000 for a template that does not exist.
func UndefinedTemplate(name string) error {
	return pgerror.Newf(pgerror.InvalidCatalogName, "template database %q does not exist", name)
}

// permanentContents returns a database followed by its schemas and their objects, without the temporary ones.
func (s *snapshot) permanentContents(database ID) []Descriptor {
	all := []Descriptor{s.byID.get(database)}
	for _, search := range ContentsOf(database) {
		for d := range s.byID.search(search) {
			schema, ok := d.(*Schema)
			if !ok {
				schema, ok = s.byID.get(parentOf(d)).(*Schema)
			}
			if !ok || !schema.IsTemporary() {
				all = append(all, d)
			}
		}
	}
	return all
}

// RenumberedCopies returns deep copies of descriptors of the image, whose types have yet to be resolved. It replaces
// their OIDs according to oids. For those that oids lacks, it adds the result of newID, in ascending order because the
// order of OIDs stands for the order of creation.
func (im Image) RenumberedCopies(
	originals []Descriptor, oids OIDMap, newID func(old ID) (ID, error),
) (copies []Descriptor, _ error) {
	used := map[ID]bool{}
	for _, original := range originals {
		d, err := deepCopy(original)
		if err != nil {
			return nil, err
		}
		h := d.Head()
		h.Version, h.Fence, h.Guarded = 1, nil, false
		if t, ok := d.(*Table); ok { // No job would finish or remove the copy of an index that is not public.
			t.RemoveIndexes(func(ix *Index) bool { return ix.State != Public })
			t.Reindexing = false
		}
		copies, used[h.ID] = append(copies, d), true
		visitOIDsIn(reflect.ValueOf(d), func(oid ID) ID {
			if _, isRole := im.Get(oid).(*Role); oid >= FirstUserID && oid <= maxID && !isRole {
				used[oid] = true
			}
			return oid
		})
	}
	for _, oid := range slices.Sorted(maps.Keys(used)) {
		if oids[oid] != 0 {
			continue
		}
		id, err := newID(oid)
		if err != nil {
			return nil, err
		}
		oids[oid] = id
	}
	for _, d := range copies {
		oids.renumber(d)
	}
	return copies, nil
}

func deepCopy(d Descriptor) (Descriptor, error) {
	value, err := encode(Clone(d))
	if err != nil {
		return nil, err
	}
	return decode(kvpb.KeyValue{Value: value})
}

// Renumbered returns a deep copy of a descriptor with mapped OIDs. Its types are not resolved.
func (m OIDMap) Renumbered(d Descriptor) (Descriptor, error) {
	d, err := deepCopy(d)
	if err == nil {
		m.renumber(d)
	}
	return d, err
}

// renumber replaces the OIDs in a descriptor, including those in its stored SQL.
func (m OIDMap) renumber(d Descriptor) {
	visitOIDsIn(reflect.ValueOf(d), m.Map)
}

// copyPosition makes the new sequence to continue where from stands. It may add a write to batch.
func (x *Transaction) copyPosition(ctx context.Context, batch *txn.Batch, from, to *Sequence) error {
	db := x.manager.config.DB
	at, err := NewSequenceState(db).position(ctx, from)
	if to.Base += at.counter; at.called {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: to.markKey(), Value: alwaysCalled})
	}
	return err
}

// copyStatistics adds writes of the tables' statistics and row counters to batch. It leaves out the statistics of a
// table with user-defined types, because they hold the OIDs of these.
func copyStatistics(ctx context.Context, reader *txn.Txn, batch *txn.Batch, tables []TableCopy) error {
	for chunk := range slices.Chunk(tables, 256) {
		reads := &txn.Batch{}
		for _, t := range chunk {
			reads.Requests = append(reads.Requests, kvpb.Request{Kind: kvpb.Get, Key: countersKey(t.From.ID)},
				kvpb.Request{Kind: kvpb.Get, Key: contentKey(t.From.ID)})
		}
		responses, err := reader.Send(ctx, reads)
		if err != nil {
			return err
		}
		for i, t := range chunk {
			if responses[2*i].Value == nil {
				continue
			}
			old, err := decodeCounters(responses[2*i].Value)
			if err != nil {
				return err
			}
			counters := RowCounters{Live: old.Live, Modified: old.Live}
			if content := responses[2*i+1].Value; content != nil && t.From.types == nil {
				counters, counters.Job = old, 0
				batch.Requests = append(batch.Requests,
					kvpb.Request{Kind: kvpb.Put, Key: contentKey(t.To.ID), Value: content})
			}
			value, err := json.Marshal(counters)
			if err != nil {
				return err
			}
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: countersKey(t.To.ID),
				Value: value})
		}
	}
	return nil
}

// createAll stores new descriptors, which may refer to each other in any order, and sends batch along with them. It
// neither locks nor checks their names, which is unnecessary in a database that x has created.
func (x *Transaction) createAll(ctx context.Context, batch *txn.Batch, all []Descriptor) error {
	for _, d := range all {
		if err := x.touch(d.Head().ID, 0); err != nil {
			return err
		}
		d.Head().Uncommitted = true
		x.noteStored(d.Head().ID)
		x.setDescriptor(d.Head().ID, d)
	}
	x.types = transactionTypes{}
	set := x.TypeSet()
	for _, d := range all {
		if err := set.attachInPlace(d); err != nil {
			return err
		}
		if err := x.checkCollations(d); err != nil {
			return err
		}
		value, err := encode(d)
		if err != nil {
			return err
		}
		id := d.Head().ID
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: descriptorKey(id), Value: value})
		for _, n := range namesOf(d) {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: n.key(), Value: encodeID(id)})
			x.changes.names.set(n, id)
		}
		batch.Requests = x.appendRetention(batch.Requests, nil, d)
	}
	for requests := range slices.Chunk(batch.Requests, 1024) {
		if _, err := x.txn.Send(ctx, &txn.Batch{Requests: requests}); err != nil {
			return err
		}
	}
	return nil
}
