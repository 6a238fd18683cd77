package catalog

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// lease is a node's catalog lease, which is stored under keys.LeasePrefix.
type lease struct {
	lock.Process
	// Expiration is a wall time in nanoseconds. Transactions that use the lease must commit before it.
	Expiration int64 `json:"expiration"`
	// Epoch is the schema epoch of the node's cache. Using lists the older table versions that the node's running
	// transactions still use.
	Epoch uint64            `json:"epoch"`
	Using []lock.OldVersion `json:"using,omitempty"`
}

func leaseKey(node kvpb.NodeID) []byte {
	return binary.BigEndian.AppendUint64(slices.Clone(keys.LeasePrefix), uint64(node))
}

// renew refreshes the cache and writes the node's lease. Unless force is set, it does nothing if the lease is fresh.
func (m *Manager) renew(ctx context.Context, force bool) error {
	select {
	case m.refreshing <- struct{}{}:
		defer func() { <-m.refreshing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	fresh := m.expiration.Load()-m.now() > int64(m.config.LeaseDuration)*3/4
	if s := m.current.Load(); !force && fresh && s.epoch != 0 {
		return nil // another goroutine renewed the lease while this one waited
	}
	var expiration int64
	var leased uint64
	err := m.config.DB.Run(ctx, txn.Options{Name: "schema lease"}, func(ctx context.Context, t *txn.Txn) error {
		epoch, err := m.refreshForLease(ctx, t)
		if err != nil {
			return err
		}
		if !m.locks.Transfer(ctx) {
			epoch = m.leased.Load() // The next poll tries again.
		}
		// The versions in use are collected after the new schema has been published, because from then on no
		// transaction can start to use an older version.
		using := m.locks.OldVersions()
		if len(using) > 0 && m.config.Stalled != nil && m.config.Stalled() {
			return errors.New("this node's disk is stalled, and a schema change must not wait for its transactions")
		}
		expiration = m.now() + int64(m.config.LeaseDuration)
		leased = epoch
		row, err := json.Marshal(lease{
			Process: m.process, Expiration: expiration, Epoch: epoch, Using: using,
		})
		if err != nil {
			return err
		}
		_, err = t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Put, Key: leaseKey(m.config.Node), Value: row}}, Commit: true,
		})
		return err
	})
	if err != nil {
		return err
	}
	afterGap := m.expiration.Load() <= m.now() || m.wasExcluded
	if m.wasExcluded {
		m.rejoinedIn.Store(m.term.Load() + 1)
		m.wasExcluded = false
	}
	if afterGap {
		m.term.Add(1)
	}
	m.expiration.Store(expiration)
	m.leased.Store(leased)
	if afterGap {
		m.resumePoll()
	}
	return nil
}

// refreshForLease is refreshThrough for the transaction that writes the node's lease.
//
// A node without a lease must commit at a timestamp at which the epoch is still current, because a schema change in
// between would not have waited for it. A node that commits before its lease expires need not, because such a change
// sees one of the two leases and keeps waiting. Requiring it anyway would starve the renewal: the waiting changes push
// it whenever they read the leases, and it would then fail for as long as any other change advances the epoch.
func (m *Manager) refreshForLease(ctx context.Context, t *txn.Txn) (epoch uint64, err error) {
	expiration := hlc.Timestamp{WallTime: m.expiration.Load()}
	if !t.ReadTimestamp().Less(expiration) {
		t.SetDeadline(hlc.Timestamp{}, nil)
		if err := m.endExclusion(ctx, t); err != nil {
			return 0, err
		}
		return m.refreshThrough(ctx, t)
	}
	t.SetDeadline(expiration, nil)
	err = t.WithSnapshotReads(func() error {
		epoch, err = m.refreshThrough(ctx, t)
		return err
	})
	return epoch, err
}

// release gives up the lease of an idle node, so that schema changes on other nodes need not wait for it. It returns
// false if the node has a running transaction, which may rely on the lease.
func (m *Manager) release(ctx context.Context) bool {
	select {
	case m.refreshing <- struct{}{}:
		defer func() { <-m.refreshing }()
	case <-ctx.Done():
		return false
	}
	// A transaction that begins later finds no lease, and acquires one when refreshing is free again.
	unused := m.locks.IfIdle(func() { m.expiration.Store(0) })
	if unused {
		m.deleteLease(ctx)
	}
	return unused
}

// deleteLease removes the node's stored lease. If that fails, the lease expires.
func (m *Manager) deleteLease(ctx context.Context) {
	err := m.config.DB.Run(ctx, txn.Options{Name: "schema lease"}, func(ctx context.Context, t *txn.Txn) error {
		_, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: leaseKey(m.config.Node)}}, Commit: true,
		})
		return err
	})
	if err != nil {
		m.config.Logger.Debug("failed to release the catalog lease; it will expire", "error", err)
	}
}

// WaitForVersion waits until no node can use a version of the table below v, whether through a plan, a running
// transaction or its lease. Version v must have been committed. For a dropped table, pass its last version plus one.
func (m *Manager) WaitForVersion(ctx context.Context, id ID, v Version) error {
	return m.locks.AwaitVersion(ctx, lock.ID(id), lock.Version(v))
}

// waitForEpoch waits until all nodes with a valid lease have seen the given epoch.
func (m *Manager) waitForEpoch(ctx context.Context, epoch uint64) error {
	return m.awaitLeases(ctx, epoch, func(lock.OldVersion) bool { return false })
}

// settledLeases says that all other nodes had seen an epoch, or had no lease after its commit. It lists the old
// versions that they used then. No node can begin to use another version that was old at that epoch.
type settledLeases struct {
	epoch uint64
	using []lock.OldVersion
}

// awaitLeases waits until no other node has a valid lease from before a committed epoch, or uses an old version for
// which blocks returns true.
func (m *Manager) awaitLeases(ctx context.Context, epoch uint64, blocks func(lock.OldVersion) bool) error {
	if s := m.settled.Load(); s != nil && s.epoch >= epoch && !slices.ContainsFunc(s.using, blocks) {
		return nil
	}
	holdsUp := func(l lease) bool { return l.Epoch < epoch || slices.ContainsFunc(l.Using, blocks) }
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		rows, err := m.otherLeases(ctx)
		if err != nil {
			return err
		}
		m.announceSchema(ctx, rows, holdsUp)
		if !slices.ContainsFunc(rows, holdsUp) {
			s := &settledLeases{epoch: epoch}
			for _, l := range rows {
				s.using = append(s.using, l.Using...)
			}
			m.settled.Store(s)
			return nil
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// leases returns the leases that may still be in use, allowing for their nodes' clocks being behind. It omits a lease
// only if that had expired at the timestamp of the read, which keeps the node from extending it (see refreshForLease).
func (m *Manager) leases(ctx context.Context) ([]lease, error) { return m.leasesExcept(ctx, nil) }

// otherLeases is leases without this node's own, which is costly to decode while a migration uses many old versions.
func (m *Manager) otherLeases(ctx context.Context) ([]lease, error) {
	return m.leasesExcept(ctx, leaseKey(m.config.Node))
}

func (m *Manager) leasesExcept(ctx context.Context, omitted []byte) (rows []lease, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "schema leases", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			rows, err = m.readLeases(ctx, t, keys.LeasePrefix, omitted)
			return err
		})
	return rows, err
}

// readLeases is leases for the keys with a prefix, except for one key, which may be nil.
func (m *Manager) readLeases(ctx context.Context, t *txn.Txn, prefix, omitted []byte) (rows []lease, _ error) {
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)}},
	})
	if err != nil {
		return nil, err
	}
	expired := min(m.now(), t.ReadTimestamp().WallTime) - int64(m.config.DB.Clock().MaxOffset())
	for _, kv := range responses[0].Rows {
		if bytes.Equal(kv.Key, omitted) {
			continue
		}
		var l lease
		if err := json.Unmarshal(kv.Value, &l); err != nil {
			return nil, pgerror.Newf(pgerror.DataCorrupted, "the schema lease at %x is damaged: %v", kv.Key, err)
		}
		if l.Expiration > expired {
			rows = append(rows, l)
		}
	}
	return rows, nil
}
