package catalog

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Image is a schema that need not belong to this cluster, such as the one in a backup. It is immutable.
type Image struct{ s *snapshot }

// DescriptorSpan returns the keys of all stored descriptors.
func DescriptorSpan() kvpb.Span {
	return kvpb.Span{Key: descriptorKey(1), EndKey: keys.PrefixEnd(keys.DescriptorPrefix)}
}

// Stored is a descriptor that is marshaled as JSON in its stored form. Unmarshaling does not resolve its types.
type Stored struct{ Descriptor }

// MarshalJSON implements json.Marshaler.
func (s Stored) MarshalJSON() ([]byte, error) { return encode(Clone(s.Descriptor)) }

// UnmarshalJSON implements json.Unmarshaler.
func (s *Stored) UnmarshalJSON(value []byte) (err error) {
	s.Descriptor, err = decode(kvpb.KeyValue{Value: value})
	return err
}

// NewImage returns the schema that consists of some pairs of DescriptorSpan.
func (m *Manager) NewImage(rows []kvpb.KeyValue) (Image, error) {
	return newImage(m.emptySnapshot(), rows)
}

// NewDetachedImage is NewImage without a running cluster.
func NewDetachedImage(rows []kvpb.KeyValue) (Image, error) {
	noLateLabel := func(ID, int64) (string, bool) { return "", false }
	return newImage(&snapshot{types: newTypeSet(nil, nil, nil, noLateLabel)}, rows)
}

func newImage(empty *snapshot, rows []kvpb.KeyValue) (Image, error) {
	all := map[ID]Descriptor{}
	for _, row := range rows {
		d, err := decode(row)
		if err != nil {
			return Image{}, err
		}
		all[d.Head().ID] = d
	}
	s, err := empty.with(all, 0, hlc.Timestamp{}, nil)
	return Image{s}, err
}

// Image returns the committed schema at the transaction's timestamp.
func (x *Transaction) Image(ctx context.Context) (Image, error) {
	s, err := x.manager.readSnapshot(ctx, x.txn)
	return Image{s}, err
}

// DescriptorID returns the ID of the descriptor at a key of DescriptorSpan.
func DescriptorID(key []byte) ID {
	return ID(binary.BigEndian.Uint32(key[len(keys.DescriptorPrefix):]))
}

// HistorySpan returns the keys whose history ImageAt and ChangedSince read.
func HistorySpan() kvpb.Span { return kvpb.Span{Key: epochKey, EndKey: DescriptorSpan().EndKey} }

// ImageAt returns the schema at a timestamp.
func (m *Manager) ImageAt(ctx context.Context, at hlc.Timestamp) (Image, error) {
	var s *snapshot
	err := m.config.DB.Run(ctx, txn.Options{Name: "schema image", AsOf: at},
		func(ctx context.Context, t *txn.Txn) (err error) {
			s, err = m.readSnapshot(ctx, t)
			return err
		})
	return Image{s}, err
}

// ChangedSince reports whether a schema change has committed in (since, until]. None can commit at or below until
// afterwards.
func (m *Manager) ChangedSince(ctx context.Context, since, until hlc.Timestamp) (bool, error) {
	response, err := m.config.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{Timestamp: until}, Requests: []kvpb.Request{{Kind: kvpb.Get, Key: epochKey}},
	})
	return err == nil && since.Less(response.Responses[0].Timestamp), err
}

// With returns the image after some changes of DescriptorSpan, in which a nil value drops a descriptor. It also
// returns the changed descriptors, or their last versions if they were dropped.
func (im Image) With(rows []kvpb.KeyValue) (_ Image, changed []Descriptor, err error) {
	changes := map[ID]Descriptor{}
	for _, row := range rows {
		var d Descriptor
		if row.Value != nil {
			if d, err = decode(row); err != nil {
				return im, nil, err
			}
		}
		id := DescriptorID(row.Key)
		changes[id], d = d, cmp.Or(d, im.Get(id))
		if d != nil {
			changed = append(changed, d)
		}
	}
	s, err := im.s.with(changes, im.s.epoch+1, hlc.Timestamp{}, nil)
	return Image{s}, changed, err
}

// UseImage makes a read-only transaction resolve names in an image instead of the cluster's schema.
func (x *Transaction) UseImage(im Image) { x.private, x.path = im.s, nil }

// Get returns the descriptor with an ID, or nil.
func (im Image) Get(id ID) Descriptor { return im.s.byID.get(id) }

// All returns all descriptors in the order of their IDs.
func (im Image) All() (all []Descriptor) {
	for _, d := range im.s.byID.all() {
		all = append(all, d)
	}
	return all
}

// Contents returns a database followed by its schemas and their objects, without the temporary ones.
func (im Image) Contents(d *Database) []Descriptor { return im.s.permanentContents(d.ID) }

func (im Image) named(k nameKey) Descriptor { return im.Get(im.s.names.get(k)) }

// Namesake returns the descriptor that has the name of d in the same namespace, or nil.
func (im Image) Namesake(d Descriptor) Descriptor { return im.named(namesOf(d)[0]) }

// CheckNamesFree returns 42P07 or its equivalent if some new descriptors share a name with each other or the image.
func (im Image) CheckNamesFree(all []Descriptor) error {
	taken := map[nameKey]bool{}
	for _, d := range all {
		for _, n := range namesOf(d) {
			if taken[n] || im.named(n) != nil {
				return nameTaken(n)
			}
			taken[n] = true
		}
	}
	return nil
}

// Database returns the database with a name. The error is 3D000.
func (im Image) Database(name string) (*Database, error) {
	if d, ok := im.named(nameKey{0, databaseNames, name}).(*Database); ok {
		return d, nil
	}
	return nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", name)
}

// Schema returns a schema of a database, or nil if it does not exist or is temporary.
func (im Image) Schema(database ID, name string) *Schema {
	if s, ok := im.named(nameKey{database, schemaNames, name}).(*Schema); ok && !s.IsTemporary() {
		return s
	}
	return nil
}

// Relation returns the table, view or sequence with a qualified name in a database, or nil.
func (im Image) Relation(database ID, name Name) Descriptor {
	if s := im.Schema(database, name.Schema); s != nil {
		if d := im.named(nameKey{s.ID, relationNames, name.Object}); d != nil && d.Head().Name == name.Object {
			return d
		}
	}
	return nil
}

// Dependencies returns the other objects of its database that the definition of d refers to, including its schema.
func (im Image) Dependencies(d Descriptor) []Descriptor {
	database := DatabaseOf(d)
	var found []Descriptor
	for _, oid := range mentionsOf(d) {
		found = append(found, im.Get(RelationOfRowType(types.OID(oid))))
		found = slices.AppendSeq(found, im.s.byID.search(Search{database: database, by: byOID, id: oid}))
		if e := types.OID(oid).Extension(); e != nil {
			extension := &Extension{}
			extension.Name, extension.Database = e.Name, database
			found = append(found, im.Namesake(extension))
		}
	}
	return sortedByID(slices.DeleteFunc(found, func(o Descriptor) bool {
		return o == nil || o.Head().ID == d.Head().ID
	}))
}

// CounterValue decodes the value at Sequence.Key.
func CounterValue(value []byte) int64 { return decodeCounter(value) }

// ExactCounter returns the value that q.Key would have now if it were not stored ahead of the allocated values.
func (m *Manager) ExactCounter(ctx context.Context, q *Sequence) ([]byte, error) {
	at, err := NewSequenceState(m.config.DB).position(ctx, q)
	return encodeCounter(at.counter), err
}
