package catalog

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// A role can lock its own descriptor by changing its password, and that of its database by changing its default
// privileges. It could then keep the transaction open, so that no administrator could lock it out. A statement that
// takes access away therefore aborts the transactions in its way. Administrators must not abort each other, so they
// first queue on a key that other roles never lock.

// lockAsAdministrator takes the administrators' lock of a role or a database, and reports whether it has. It does
// nothing for other objects, or unless the user is a superuser, or has CREATEROLE and d is another role.
func (x *Transaction) lockAsAdministrator(ctx context.Context, d Descriptor) (bool, error) {
	if d.Kind() != RoleKind && d.Kind() != DatabaseKind {
		return false, nil
	}
	rights, err := x.Rights(ctx, x.names.User)
	if err != nil {
		return false, err
	}
	if !rights.Superuser() && (d.Kind() != RoleKind || !rights.MayCreateRoles() || d.Head().Name == x.names.User) {
		return false, nil
	}
	key := nameKey{parent: d.Head().ID, space: administratorLocks}.key()
	_, err = x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: kvpb.LockUpdate}}})
	return true, err
}

// Preempt precedes a Write that takes away access to a role or a database. If the user administers the object, it locks
// the descriptor, and aborts the transactions of other users that hold that lock or wait for it. They fail with 40001.
func (x *Transaction) Preempt(ctx context.Context, d Descriptor) error {
	administers, err := x.lockAsAdministrator(ctx, d)
	if err != nil || !administers {
		return err
	}
	return x.txn.Preempting(func() error {
		_, err := x.readLocked(ctx, d.Head().ID)
		return err
	})
}
