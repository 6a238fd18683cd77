package catalog

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// A role can lock its own descriptor by changing its password, and that of its database by changing its default
// privileges. It could then keep the transaction open, so that no administrator could lock it out. Whoever changes a
// role or a database therefore aborts the transactions of lower rank that are in the way, which fail with 40001, and
// waits for the others. Each rank above the lowest has a key for this. A transaction first queues on the key of its own
// rank, and then takes the keys of the lower ranks and the descriptor by force.

// The ranks of a transaction with respect to a role or a database.
const (
	ordinaryRank  = iota
	managerRank   // has CREATEROLE, or owns the database
	superuserRank // is a superuser
)

// rankOf returns the rank of a user for d, which is a role or a database. A role has one rank less for itself, so that
// its peers can lock it out.
func (x *Transaction) rankOf(ctx context.Context, user string, d Descriptor) (int, error) {
	rights, err := x.Rights(ctx, user)
	if err != nil {
		return 0, err
	}
	isRole, rank := d.Kind() == RoleKind, ordinaryRank
	switch {
	case rights.Superuser():
		rank = superuserRank
	case isRole && rights.MayCreateRoles(), !isRole && rights.Owns(d):
		rank = managerRank
	}
	if isRole && d.Head().Name == user {
		rank = max(rank-1, ordinaryRank)
	}
	return rank, nil
}

// preempt locks the descriptor of a role or a database, unless the transaction has the lowest rank. That is the lower
// of the ranks of the session user and the current user, so neither SET ROLE nor SECURITY DEFINER raises it. preempt
// does nothing for other objects, or in a transaction without a session.
func (x *Transaction) preempt(ctx context.Context, d Descriptor) error {
	if (d.Kind() != RoleKind && d.Kind() != DatabaseKind) || x.limits.SessionUser == nil {
		return nil
	}
	rank := superuserRank
	for _, user := range []string{x.limits.SessionUser(), x.names.User} {
		own, err := x.rankOf(ctx, user, d)
		if err != nil || own == ordinaryRank {
			return err
		}
		rank = min(rank, own)
	}
	lock := func(rank int) error {
		key := descriptorKey(d.Head().ID)
		if rank != ordinaryRank {
			key = nameKey{d.Head().ID, rankLocks, string(rune('0' + rank))}.key()
		}
		_, err := x.txn.Send(ctx,
			&txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: kvpb.LockUpdate}}, Latest: true})
		return err
	}
	err := lock(rank)
	for lower := rank - 1; err == nil && lower >= ordinaryRank; lower-- {
		err = x.txn.Preempting(rank, func() error { return lock(lower) })
	}
	return err
}
