package exec

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/txn"
)

// This file reads and locks the conflicts of an upsert. A transaction that changes a row locks only its primary key,
// and needs the entries of other indexes when it commits. An upsert must therefore wait for the row that an entry
// belongs to, and must not hold the entry meanwhile.

// lockFreeKeys reads the conflicts for DO NOTHING, and locks the keys of the rows that have none.
func (u *upsert) lockFreeKeys(ctx context.Context) error {
	if err := u.read(ctx, u.keys, kvpb.LockNone); err != nil {
		return err
	}
	if u.batch.Mode == kvpb.ModeAwaitChanges {
		_, unread, err := u.owners()
		if err == nil && len(unread) > 0 {
			err = u.awaitOwners(ctx, unread)
		}
		if err != nil {
			return err
		}
	}
	var free [][]byte
	for keys := range slices.Chunk(u.keys, max(len(u.arbiters), 1)) {
		if !slices.ContainsFunc(keys, func(key []byte) bool { return u.entries[string(key)].value != nil }) {
			free = append(free, keys...)
		}
	}
	u.prepareRead(free, u.strength)
	for i := range u.batch.Requests {
		u.batch.Requests[i].IfAbsent = true
	}
	return lockError(u.sendRead(ctx), u.table)
}

// awaitOwners waits for the transactions that are changing some rows, and then reads the arbiters' entries again.
func (u *upsert) awaitOwners(ctx context.Context, owners [][]byte) error {
	if err := u.writer.awaitChanges(ctx, owners...); err != nil {
		return err
	}
	return u.read(ctx, u.keys, kvpb.LockNone)
}

// lockConflicting reads and locks the conflicting rows for DO UPDATE, and locks the keys that are free.
func (u *upsert) lockConflicting(ctx context.Context) error {
	if !slices.ContainsFunc(u.arbiters, func(l *rowenc.Layout) bool { return l.Index.ID != u.table.Primary.ID }) {
		return u.read(ctx, u.keys, u.strength)
	}
	for attempt := u.lockEntriesFirst; ; attempt = u.lockRowsFirst {
		var unwanted [][]byte
		err := u.rt.env.Txn.LockTentatively(ctx, func() (_ [][]byte, err error) {
			unwanted, err = attempt(ctx)
			return unwanted, err
		})
		if err != nil || unwanted == nil {
			return err
		}
	}
}

// lockEntriesFirst is the first attempt of lockConflicting. If it would have to wait while it holds an entry, it gives
// up and returns the keys that it may have locked.
func (u *upsert) lockEntriesFirst(ctx context.Context) (unwanted [][]byte, _ error) {
	u.prepareRead(u.keys, u.strength)
	if len(u.keys) > 1 {
		u.batch.Wait = kvpb.WaitError
	}
	err := u.sendRead(ctx)
	if u.wasRefused(err) {
		u.prepareRead(u.keys, kvpb.LockNone)
		u.batch.Mode, u.batch.Untracked = kvpb.ModePlain, true // lockRowsFirst reads the entries again.
		return u.withArbiterKeys(nil), lockError(u.sendRead(ctx), u.table)
	}
	if err != nil {
		return nil, lockError(err, u.table)
	}
	_, unread, err := u.owners()
	if err != nil {
		return nil, err
	}
	u.prepareRead(unread, u.strength)
	u.batch.Wait = kvpb.WaitError
	if err := u.sendRead(ctx); !u.wasRefused(err) {
		return nil, err
	}
	return u.withArbiterKeys(unread), nil
}

// wasRefused reports whether u.batch has failed with err because it was not allowed to wait.
func (u *upsert) wasRefused(err error) bool {
	return err != nil && u.batch.Wait == kvpb.WaitError && errors.As(err, new(*kvpb.LockNotAvailableError))
}

// withArbiterKeys appends the keys that the proposed rows have in the arbiters.
func (u *upsert) withArbiterKeys(keys [][]byte) [][]byte {
	return slices.DeleteFunc(append(keys, u.keys...), func(key []byte) bool { return key == nil })
}

// lockRowsFirst locks the rows and free keys that the cached entries indicate, and then reads the entries again. If
// one has changed meanwhile, it returns the keys that it has locked from there on.
func (u *upsert) lockRowsFirst(ctx context.Context) (unwanted [][]byte, _ error) {
	locked, err := u.keysToLock()
	if err != nil {
		return nil, err
	}
	clear(u.entries)
	u.cached.release()
	if err := u.read(ctx, locked, u.strength); err != nil {
		return nil, err
	}
	u.prepareRead(u.keys, kvpb.LockNone)
	u.batch.Mode = kvpb.ModePlain // Another upsert may hold an entry until it finds the row locked.
	if err := u.sendRead(ctx); err != nil {
		return nil, lockError(err, u.table)
	}
	needed, err := u.keysToLock()
	if err != nil {
		return nil, err
	}
	for i := range locked {
		if !bytes.Equal(locked[i], needed[i]) {
			return locked[i:], nil
		}
	}
	return nil, nil
}

// keysToLock returns, for each arbiter key, the primary key of the row that has it, or the key itself if it is free.
func (u *upsert) keysToLock() (keys [][]byte, _ error) {
	for i, key := range u.keys {
		owner, err := u.owner(u.arbiters[i%len(u.arbiters)], key)
		switch {
		case err != nil:
			return nil, err
		case owner != nil:
			keys = append(keys, owner)
		case key != nil:
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// read reads keys into entries, ignoring nil ones. It sees the statement's own writes, and at READ COMMITTED also rows
// that were committed after the statement's snapshot.
func (u *upsert) read(ctx context.Context, keys [][]byte, lock kvpb.LockStrength) error {
	u.prepareRead(keys, lock)
	return lockError(u.sendRead(ctx), u.table)
}

// prepareRead makes u.batch the request of read.
func (u *upsert) prepareRead(keys [][]byte, lock kvpb.LockStrength) {
	env := u.rt.env
	stable := !env.StableSnapshot.IsEmpty() && (env.Isolation.IsWeak() || lock == kvpb.LockNone)
	u.batch = txn.Batch{Requests: u.batch.Requests[:0], LockTimeout: env.LockTimeout, AllWrites: true,
		Latest: env.Isolation == kvpb.ReadCommitted || stable}
	// DO NOTHING waits for a transaction that is changing the conflicting row, unless it can be ordered before it.
	if u.batch.Latest && lock == kvpb.LockNone {
		u.batch.Mode = kvpb.ModeAwaitChanges
	}
	for _, key := range keys {
		if key != nil {
			u.batch.Requests = append(u.batch.Requests, kvpb.Request{Kind: kvpb.Get, Lock: lock, Key: key})
		}
	}
}

// sendRead sends u.batch and adds the answers to entries.
func (u *upsert) sendRead(ctx context.Context) error {
	env, requests := u.rt.env, u.batch.Requests
	stable := u.batch.Latest && !env.StableSnapshot.IsEmpty()
	var newer [][]byte
	err := u.rt.getEach(ctx, &u.batch, func(i int, r *kvpb.Response) error {
		key := requests[i].Key
		if stable && r.Value != nil && env.StableSnapshot.Less(r.Timestamp) {
			newer = append(newer, key)
		}
		u.entries[string(key)] = conflictEntry{value: r.Value}
		return u.cached.grow(int64(len(key) + len(r.Value) + 64))
	})
	if err != nil || len(newer) == 0 {
		return err
	}
	return u.requireOwn(ctx, newer)
}

// requireOwn returns a serialization failure unless the transaction itself has written the keys, whose values are newer
// than its stable snapshot.
func (u *upsert) requireOwn(ctx context.Context, keys [][]byte) error {
	own, err := u.rt.env.Txn.Modified(ctx, txn.View{}, keys)
	for i := 0; i < len(keys) && err == nil; i++ {
		if own == nil || !own[i] {
			err = &kvpb.TransactionRetryError{Reason: kvpb.RetryUpdated, Key: keys[i]}
		}
	}
	return err
}
