package catalog

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// LargeObject is the metadata of a large object. It is a Descriptor so that Rights can judge it, but it
// is stored like a row, because a database may have millions. Its ID is its OID, which is unique only among the large
// objects of its database.
//
// The keys lie in the span of a table with the ID of the database. Package largeobject reads and writes the pages.
//
//	/table/<database>/1/<oid>          storedLargeObject
//	/table/<database>/2/<oid><page>    the data
type LargeObject struct {
	Header
	Database ID
}

// Kind implements Descriptor.
func (*LargeObject) Kind() Kind { return LargeObjectKind }

// NewLargeObject returns a large object that has not been stored.
func NewLargeObject(database, oid ID, owner string) *LargeObject {
	return &LargeObject{Header{ID: oid, Name: strconv.FormatUint(uint64(oid), 10), Owner: owner}, database}
}

// The IDs of the two indexes of LargeObjectTable.
const (
	largeObjectIndex IndexID = 1
	pageIndex        IndexID = 2
)

// largeObjectTableID returns the table ID under which a database's large objects are stored. That is the database's own
// ID, except for template1, whose OID is also keys.NotificationTable.
func largeObjectTableID(database ID) ID {
	if database == keys.NotificationTable {
		return template1SchemaID
	}
	return database
}

// LargeObjectTable describes the storage of a database's large objects as a table without columns, so that its entries
// can be copied like those of any other.
func LargeObjectTable(database ID) *Table {
	return &Table{
		Header: Header{ID: largeObjectTableID(database)}, Primary: Index{ID: largeObjectIndex, State: Public},
		Indexes: []Index{{ID: pageIndex, State: Public}},
	}
}

// LargeObjectPages returns the prefix of the keys of all pages in a database. A page's key continues with the OID and
// the page's number, in four big-endian bytes each.
func LargeObjectPages(database ID) []byte {
	return keys.Index(uint32(largeObjectTableID(database)), uint32(pageIndex))
}

// Pages returns the prefix of the keys of the object's pages.
func (o *LargeObject) Pages() []byte {
	return binary.BigEndian.AppendUint32(LargeObjectPages(o.Database), uint32(o.ID))
}

func largeObjectPrefix(database ID) []byte {
	return keys.Index(uint32(largeObjectTableID(database)), uint32(largeObjectIndex))
}

func largeObjectKey(database, oid ID) []byte {
	return binary.BigEndian.AppendUint32(largeObjectPrefix(database), uint32(oid))
}

// storedLargeObject refers to roles by ID, so that renaming a role need not rewrite its objects. 0 stands for PUBLIC.
type storedLargeObject struct {
	Owner   ID            `json:"owner"`
	Granted bool          `json:"granted,omitempty"`
	Grants  []storedGrant `json:"grants,omitempty"`
	Comment string        `json:"comment,omitempty"`
}

type storedGrant struct {
	Grantee    ID         `json:"grantee,omitempty"`
	Grantor    ID         `json:"grantor"`
	Privileges Privileges `json:"privileges"`
	Grantable  Privileges `json:"grantable,omitempty"`
}

// UndefinedLargeObject returns error 42704.
func UndefinedLargeObject(oid ID) error {
	return pgerror.Newf(pgerror.UndefinedObject, "large object %d does not exist", oid)
}

// LargeObject returns a large object of the current database, or nil if it does not exist. It locks the object with the
// given strength. Like the other methods for large objects, it sees the changes of the running statement.
func (x *Transaction) LargeObject(ctx context.Context, oid ID, lock kvpb.LockStrength) (*LargeObject, error) {
	return x.LargeObjectAt(ctx, oid, lock, nil)
}

// LargeObjectAt is like LargeObject, but reads under a view, unless that is nil.
func (x *Transaction) LargeObjectAt(
	ctx context.Context, oid ID, lock kvpb.LockStrength, view *txn.View,
) (*LargeObject, error) {
	database := x.CurrentDatabase().ID
	found, err := x.txn.Send(ctx, &txn.Batch{
		Requests:  []kvpb.Request{{Kind: kvpb.Get, Key: largeObjectKey(database, oid), Lock: lock}},
		AllWrites: view == nil, View: view,
	})
	if err != nil || found[0].Value == nil {
		return nil, err
	}
	return x.decodeLargeObject(database, oid, found[0].Value)
}

// ReadLargeObject is like LargeObject, but takes no lock.
func (x *Transaction) ReadLargeObject(ctx context.Context, oid ID) (*LargeObject, error) {
	return x.LargeObject(ctx, oid, kvpb.LockNone)
}

// EachLargeObject calls visit for the large objects of a database, in the order of their OIDs. If latest is set, it
// also sees those that were committed after the transaction's snapshot.
func (x *Transaction) EachLargeObject(
	ctx context.Context, database ID, latest bool, visit func(*LargeObject) error,
) error {
	const batchObjects = 1000
	prefix := largeObjectPrefix(database)
	for start := prefix; ; {
		found, err := x.txn.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: start, EndKey: keys.PrefixEnd(prefix)}},
			MaxKeys:  batchObjects, AllWrites: true, Latest: latest, Untracked: latest,
		})
		if err != nil {
			return err
		}
		for _, row := range found[0].Rows {
			o, err := x.decodeLargeObject(database, ID(binary.BigEndian.Uint32(row.Key[len(prefix):])), row.Value)
			if err == nil {
				err = visit(o)
			}
			if err != nil {
				return err
			}
		}
		if found[0].Resume == nil {
			return nil
		}
		start = found[0].Resume.Key
	}
}

func (x *Transaction) decodeLargeObject(database, oid ID, value []byte) (*LargeObject, error) {
	var stored storedLargeObject
	if err := json.Unmarshal(value, &stored); err != nil {
		return nil, pgerror.Newf(pgerror.DataCorrupted, "large object %d is damaged: %v", oid, err)
	}
	name := func(role ID) string {
		if r, ok := x.peek(role).(*Role); ok {
			return r.Name
		} else if role == 0 {
			return ""
		}
		// A snapshot may show an object whose role has since been dropped. No other role can have a name that begins
		// with "pg_".
		return fmt.Sprint("pg_dropped_role_", role)
	}
	o := NewLargeObject(database, oid, name(stored.Owner))
	o.Granted, o.Comment = stored.Granted, stored.Comment
	for _, g := range stored.Grants {
		o.Grants = append(o.Grants, Grant{name(g.Grantee), name(g.Grantor), g.Privileges, g.Grantable})
	}
	return o, nil
}

// WriteLargeObject stores a new or changed large object. The caller must have locked its OID with
// Transaction.LargeObject, or read it at SERIALIZABLE.
func (x *Transaction) WriteLargeObject(ctx context.Context, o *LargeObject) error {
	roles := map[string]ID{}
	id := func(role string) ID {
		if role != "" {
			roles[role] = x.named(nameKey{0, roleNames, role})
		}
		return roles[role]
	}
	stored := storedLargeObject{Owner: id(o.Owner), Granted: o.Granted, Comment: o.Comment}
	for _, g := range o.Grants {
		stored.Grants = append(stored.Grants, storedGrant{id(g.Grantee), id(g.Grantor), g.Privileges, g.Grantable})
	}
	for _, name := range slices.Sorted(maps.Keys(roles)) {
		if err := x.LockRole(ctx, name, kvpb.LockKeyShare); err != nil {
			return err
		}
	}
	value, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	_, err = x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{
			{Kind: kvpb.Put, Key: largeObjectKey(o.Database, o.ID), Value: value, Lock: kvpb.LockNoKeyUpdate},
		},
	})
	return err
}

// LockRole locks a role until the transaction ends, or fails with 42704 if it has been dropped. WriteLargeObject takes
// LockKeyShare on the roles that it records, and DROP ROLE takes LockUpdate before it looks for their large objects.
// The lock is on the role's name, so that it does not delay ALTER ROLE.
func (x *Transaction) LockRole(ctx context.Context, name string, lock kvpb.LockStrength) error {
	key := nameKey{0, roleNames, name}
	id := x.named(key)
	if id != 0 && id < FirstUserID {
		return nil // A built-in role cannot be dropped.
	}
	found, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key.key(), Lock: lock}}, AllWrites: true, Latest: true,
	})
	if err == nil && !slices.Equal(found[0].Value, encodeID(id)) {
		err = pgerror.Newf(pgerror.UndefinedObject, "role %q was concurrently dropped", name)
	}
	return err
}

// DropLargeObject deletes a large object and its data.
func (x *Transaction) DropLargeObject(ctx context.Context, o *LargeObject) error {
	_, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: largeObjectKey(o.Database, o.ID)}},
	})
	if err != nil {
		return err
	}
	return DeleteSpan(ctx, x.txn, o.Pages(), keys.PrefixEnd(o.Pages()))
}

// DeleteSpan locks and deletes the keys in [start, end), including those that the running statement has written.
func DeleteSpan(ctx context.Context, t *txn.Txn, start, end []byte) error {
	const batchKeys = 512
	for {
		found, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: start, EndKey: end, Lock: kvpb.LockUpdate}},
			MaxKeys:  batchKeys, AllWrites: true,
		})
		if err != nil {
			return err
		}
		deletions := &txn.Batch{}
		for _, row := range found[0].Rows {
			deletions.Requests = append(deletions.Requests, kvpb.Request{Kind: kvpb.Delete, Key: row.Key})
		}
		if len(deletions.Requests) > 0 {
			_, err = t.Send(ctx, deletions)
		}
		if err != nil || found[0].Resume == nil {
			return err
		}
		start = found[0].Resume.Key
	}
}
