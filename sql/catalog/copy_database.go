package catalog

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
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

// Original is a database at one timestamp, as the source of a copy.
type Original struct {
	Database *Database
	At       hlc.Timestamp
	// Objects has the database followed by its schemas and their objects, without the temporary ones.
	Objects []Descriptor
	// past is the schema at At, and present that at the start of the statement. They may be the same.
	past, present Image
}

// presentImage returns the schema at a timestamp that follows all acknowledged commits of all nodes. That is a whole
// microsecond, so that a timestamptz can name it.
func (m *Manager) presentImage(ctx context.Context) (Image, hlc.Timestamp, error) {
	var at hlc.Timestamp
	err := m.config.DB.Run(ctx, txn.Options{Name: "find original", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			err := t.RemoveUncertainty(ctx)
			at.WallTime = t.ReadTimestamp().WallTime/1000*1000 + 1000
			return err
		})
	if err != nil {
		return Image{}, at, err
	}
	if err := m.config.DB.Clock().Update(at); err != nil {
		return Image{}, at, err
	}
	im, err := m.ImageAt(ctx, at)
	return im, at, err
}

// Template returns the present state of a template. The error is 3D000 if it has been dropped.
func (x *Transaction) Template(ctx context.Context, template *Database) (*Original, error) {
	im, at, err := x.manager.presentImage(ctx)
	if err != nil {
		return nil, err
	}
	d, exists := im.Get(template.ID).(*Database)
	if !exists {
		return nil, UndefinedTemplate(template.Name)
	}
	return &Original{Database: d, At: at, Objects: im.Contents(d), past: im, present: im}, nil
}

// isTemporary reports whether d is a temporary schema or lies in one.
func (s *snapshot) isTemporary(d Descriptor) bool {
	schema, ok := d.(*Schema)
	if !ok {
		schema, ok = s.byID.get(parentOf(d)).(*Schema)
	}
	return ok && schema.IsTemporary()
}

// withoutTemporary returns an object without its temporary children. The error is 0A000 if it needs a temporary object.
func (o *Original) withoutTemporary(d Descriptor) (Descriptor, error) {
	isTemporary := func(id ID) bool { return o.past.Get(id) != nil && o.past.s.isTemporary(o.past.Get(id)) }
	if t, ok := d.(*Table); ok && slices.ContainsFunc(t.Children, isTemporary) {
		t = Clone(t)
		t.Children = slices.DeleteFunc(slices.Clone(t.Children), isTemporary)
		d = t
	}
	if slices.ContainsFunc(o.past.Dependencies(d), o.past.s.isTemporary) {
		return nil, pgerror.Unsupported("copying " + Describe(d) + ", which depends on a temporary object,")
	}
	return d, nil
}

// TableCopy pairs a table with its copy.
type TableCopy struct{ From, To *Table }

// DatabaseCopy is a copy of a database that is not stored yet. Its user copies the rows of Tables, and then calls
// CreateCopy.
type DatabaseCopy struct {
	Original *Original
	Database *Database
	// Tables ends with the LargeObjectTable. CreateCopy resolves the types of the copies.
	Tables []TableCopy
	OIDs   OIDMap

	objects    []Descriptor // in the order of Original.Objects
	statistics txn.Batch
}

// PlanCopy gives new OIDs to the objects of a database, and reads their statistics. own provides the name, owner,
// privileges, locale and options of the new database.
func (x *Transaction) PlanCopy(ctx context.Context, o *Original, own *Database) (_ *DatabaseCopy, err error) {
	originals := slices.Clone(o.Objects)
	for i, d := range originals {
		if originals[i], err = o.withoutTemporary(d); err != nil {
			return nil, err
		}
	}
	c := &DatabaseCopy{Original: o, OIDs: OIDMap{}}
	c.objects, err = o.past.RenumberedCopies(originals, c.OIDs, func(ID) (ID, error) { return x.NewID(ctx) })
	if err != nil {
		return nil, err
	}
	for i, d := range c.objects {
		FollowRoles(d, o.past, o.present, DatabaseOwnerRoleName) // See presentRole.
		if t, ok := d.(*Table); ok && own.Branch != nil && t.Expiry() != nil {
			t.Parameters = Settings(t.Parameters).With(TTLJobEnabledParameter, "false")
		}
		if t, ok := d.(*Table); ok && (own.Branch == nil || !o.IsUnbranched(originals[i])) {
			c.Tables = append(c.Tables, TableCopy{originals[i].(*Table), t})
		}
	}
	d := c.objects[0].(*Database)
	own.ID, c.Database = d.ID, d
	d.Header, d.DatabaseOptions, d.Locale = own.Header, own.DatabaseOptions, own.Locale
	err = x.ReadOriginal(ctx, o, func(past *Transaction) error {
		return copyStatistics(ctx, past.txn, &c.statistics, c.Tables)
	})
	c.Tables = append(c.Tables, TableCopy{LargeObjectTable(o.Database.ID), LargeObjectTable(d.ID)})
	return c, err
}

// ReadOriginal calls fn once, with a read-only transaction that sees the schema and the rows of o.
func (x *Transaction) ReadOriginal(ctx context.Context, o *Original, fn func(past *Transaction) error) error {
	reader := x.manager.config.DB.Begin(txn.Options{Name: "read original", ReadOnly: true, AsOf: o.At})
	defer func() { _ = reader.Rollback(context.WithoutCancel(ctx)) }() // It has written nothing.
	return fn(&Transaction{manager: x.manager, txn: reader, names: Names{Database: o.Database.Name}, private: o.past.s})
}

// CreateCopy stores the descriptors of a copy, its statistics and the positions of its sequences. All rows must have
// been read, because until then a transaction could draw a value and still commit before the copy's timestamp.
func (x *Transaction) CreateCopy(ctx context.Context, c *DatabaseCopy) error {
	batch, sequences := &c.statistics, NewSequenceState(x.manager.config.DB)
	for i, d := range c.objects {
		to, ok := d.(*Sequence)
		if !ok {
			continue
		}
		at, err := sequences.positionAt(ctx, c.Original.Objects[i].(*Sequence), c.Original.At)
		if err != nil {
			return err
		}
		to.Base += at.counter
		if at.called {
			batch.Requests = append(batch.Requests,
				kvpb.Request{Kind: kvpb.Put, Key: to.markKey(), Value: alwaysCalled})
		}
	}
	if err := x.keepAuditLevels(ctx, c); err != nil {
		return err
	}
	if err := x.Create(ctx, c.Database); err != nil {
		return err
	}
	return x.createAll(ctx, batch, c.objects[1:])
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
			if !s.isTemporary(d) {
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
			t.RestoredFrom, t.CopyOf = hlc.Timestamp{}, 0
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
