package catalog

import (
	"context"
	"encoding/json"
	"reflect"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// ReserveOIDs tries to reserve the OIDs of an image, so that its objects can be restored without renumbering. That
// succeeds only in a cluster that has never allocated an OID.
func (m *Manager) ReserveOIDs(ctx context.Context, im Image) (bool, error) {
	highest := FirstUserID
	for _, d := range im.All() {
		visitOIDsIn(reflect.ValueOf(d), func(oid ID) ID {
			if oid <= maxID {
				highest = max(highest, oid)
			}
			return oid
		})
	}
	sender, r := m.config.DB.NonTransactional(), kvpb.Request{Kind: kvpb.Increment, Key: keys.DescriptorIDAllocator}
	if before, err := advanceCounter(ctx, sender, r); err != nil || before.Int != 0 {
		return false, err
	}
	r = kvpb.IncrementRequest(r.Key, int64(highest-FirstUserID)+1)
	after, err := advanceCounter(ctx, sender, r)
	return err == nil && after.Int == r.Delta(), err
}

// RaiseTransactionIDs makes the counter of transaction IDs at least as high as least, and returns its value.
func (m *Manager) RaiseTransactionIDs(ctx context.Context, least int64) (int64, error) {
	for r := (kvpb.Request{Kind: kvpb.Increment, Key: keys.TransactionIDAllocator}); ; {
		now, err := advanceCounter(ctx, m.config.DB.NonTransactional(), r)
		if err != nil {
			return 0, err
		}
		if least <= now.Int {
			return now.Int, nil
		}
		r = kvpb.IncrementRequest(r.Key, least-now.Int)
	}
}

// CreateAll stores copies of new descriptors, which may refer to each other in any order, and returns the copies. The
// errors are those of Create, and 42704 if a role or a parent of one of them does not exist.
func (x *Transaction) CreateAll(ctx context.Context, descriptors []Stored) (all []Descriptor, _ error) {
	created := map[ID]bool{}
	for _, stored := range descriptors {
		d, err := deepCopy(stored.Descriptor)
		if err != nil {
			return nil, err
		}
		all, created[d.Head().ID] = append(all, d), true
	}
	for _, d := range all {
		if parent := parentOf(d); created[parent] {
			continue
		} else if parent != 0 && x.peek(parent) == nil {
			return nil, pgerror.Newf(pgerror.UndefinedObject, "the schema or database of %s was dropped", Describe(d))
		}
		if err := x.requireFree(ctx, d, namesOf(d)); err != nil {
			return nil, err
		}
	}
	x.shared = true
	if err := x.createAll(ctx, &txn.Batch{}, all); err != nil {
		return nil, err
	}
	for _, d := range all {
		for _, role := range RolesNamedBy(d) {
			if x.named(nameKey{0, roleNames, role}) == 0 {
				return nil, pgerror.Newf(pgerror.UndefinedObject, "role %q does not exist", role)
			}
		}
	}
	return all, nil
}

// RolesNamedBy returns the stored roles that a descriptor refers to, with repetitions.
func RolesNamedBy(d Descriptor) (roles []string) {
	for _, name := range roleReferences(d) {
		if *name != "" && predefinedRoles[*name] == nil {
			roles = append(roles, *name)
		}
	}
	return roles
}

// MapLargeObjectRoles returns a value of the primary index of LargeObjectTable with the IDs of its roles replaced.
func MapLargeObjectRoles(value []byte, role func(ID) ID) ([]byte, error) {
	var stored storedLargeObject
	if err := json.Unmarshal(value, &stored); err != nil {
		return nil, pgerror.Newf(pgerror.DataCorrupted, "a large object is damaged: %v", err)
	}
	visitOIDsIn(reflect.ValueOf(&stored), role)
	return json.Marshal(stored)
}

// RenumberFields maps the OIDs in the fields of the struct that p points to, including those in stored SQL.
func (m OIDMap) RenumberFields(p any) { visitOIDsIn(reflect.ValueOf(p), m.Map) }
