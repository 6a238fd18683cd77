package transaction

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// PREPARE TRANSACTION stores an entry under the transaction's name, in a separate transaction, and then prepares the KV
// transaction (txn/prepare.go). The entry is only a pointer: the transaction's record decides whether it is prepared.
// A crash can therefore leave an entry for a transaction that has finished, and whoever finds one deletes it.

const (
	// MaxPreparedNameBytes is PostgreSQL's limit for the name of a prepared transaction.
	MaxPreparedNameBytes = 199
	// forgetTimeout limits the attempt to delete an entry, which is optional.
	forgetTimeout = time.Second
)

// PreparedEntry is the value of a key under keys.PreparedPrefix.
type PreparedEntry struct {
	catalog.PreparedTransaction
	Txn kvpb.TxnMeta `json:"txn"`
	// Audited counts the transaction's changes that are in the audit log.
	Audited int `json:"audited,omitempty"`

	stored []byte
	state  txn.PreparedState
}

// PreparedKey returns the key of the entry for a prepared transaction.
func PreparedKey(name string) []byte { return append(slices.Clip(keys.PreparedPrefix), name...) }

// ListPrepared returns the prepared transactions of all databases.
func (cl *Cluster) ListPrepared(ctx context.Context) ([]catalog.PreparedTransaction, error) {
	entries, err := cl.preparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix))
	var list []catalog.PreparedTransaction
	for _, e := range entries {
		if e.state == txn.Prepared {
			e.Transaction = e.Txn.ID.String()
			list = append(list, e.PreparedTransaction)
		}
	}
	return list, err
}

// PreparedName returns the name of a transaction if it is prepared.
func (cl *Cluster) PreparedName(ctx context.Context, id kvpb.TxnID) (string, bool) {
	entries, _ := cl.preparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix))
	if i := slices.IndexFunc(entries, func(e *PreparedEntry) bool { return e.Txn.ID == id }); i >= 0 {
		return entries[i].Name, true
	}
	return "", false
}

// readPreparedEntries returns the entries with keys in [from, to) at a timestamp, or now if that is empty.
func (cl *Cluster) readPreparedEntries(
	ctx context.Context, from, to []byte, at hlc.Timestamp,
) (entries []*PreparedEntry, _ error) {
	var rows []kvpb.KeyValue
	err := cl.DB.Run(ctx, txn.Options{Name: "list prepared transactions", ReadOnly: true, AsOf: at},
		func(ctx context.Context, t *txn.Txn) error {
			responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: from,
				EndKey: to}}})
			if err == nil {
				rows = responses[0].Rows
			}
			return err
		})
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		e := &PreparedEntry{stored: row.Value}
		e.Name = string(row.Key[len(keys.PreparedPrefix):])
		if err := json.Unmarshal(row.Value, e); err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// preparedEntries returns the entries with keys in [from, to) whose transactions have not finished.
func (cl *Cluster) preparedEntries(ctx context.Context, from, to []byte) (entries []*PreparedEntry, _ error) {
	all, err := cl.readPreparedEntries(ctx, from, to, hlc.Timestamp{})
	if err != nil {
		return nil, err
	}
	for _, e := range all {
		if e.state, err = cl.DB.PreparedState(ctx, e.Txn); err != nil {
			return nil, err
		}
		if e.state == txn.Finished {
			cl.ForgetPrepared(ctx, e)
		} else {
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// StorePrepared stores a new entry. It returns error 42710 if an unfinished transaction has the same name.
func (cl *Cluster) StorePrepared(ctx context.Context, e *PreparedEntry) (err error) {
	if e.stored, err = json.Marshal(e); err != nil {
		return err
	}
	key := PreparedKey(e.Name)
	for {
		err := cl.swapPrepared(ctx, key, nil, e.stored)
		if !errors.As(err, new(*kvpb.ConditionFailedError)) {
			return err
		}
		if others, err := cl.preparedEntries(ctx, key, keys.Next(key)); err != nil {
			return err
		} else if len(others) > 0 {
			return pgerror.Newf(pgerror.DuplicateObject, "transaction identifier \"%s\" is already in use", e.Name)
		}
	}
}

// ForgetPrepared tries to delete the entry of a transaction that has finished or can no longer be prepared.
func (cl *Cluster) ForgetPrepared(ctx context.Context, e *PreparedEntry) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forgetTimeout)
	defer cancel()
	if err := cl.swapPrepared(ctx, PreparedKey(e.Name), e.stored, nil); err != nil {
		cl.Logger.Debug("failed to delete the entry of a prepared transaction", "name", e.Name, "error", err)
	}
}

// swapPrepared replaces an entry that has the value old. nil stands for no entry.
func (cl *Cluster) swapPrepared(ctx context.Context, key, old, value []byte) error {
	return cl.DB.Run(ctx, txn.Options{Name: "name a prepared transaction"},
		func(ctx context.Context, t *txn.Txn) error {
			_, err := t.Send(ctx, &txn.Batch{Commit: true, Requests: []kvpb.Request{
				{Kind: kvpb.ConditionalPut, Key: key, Expected: old, Value: value}}})
			return err
		})
}

// FindPrepared returns the entry of the prepared transaction with a name, or nil if there is none.
func (cl *Cluster) FindPrepared(ctx context.Context, name string) (*PreparedEntry, error) {
	entries, err := cl.preparedEntries(ctx, PreparedKey(name), keys.Next(PreparedKey(name)))
	if err != nil || len(entries) == 0 || entries[0].state != txn.Prepared {
		return nil, err
	}
	return entries[0], nil
}
