package server

import (
	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Locks order commits: a transaction that is granted a lock commits above each earlier holder of a conflicting one,
// even if it has not waited and neither has written the key. Applications rely on that when they lock one row in order
// to append to another table.
//
// The timestamp cache therefore also records the commit timestamps of holders. They are kept apart from the reads,
// because the check of a foreign key would otherwise be pushed by every reader of its referenced row.

// strengthBits are the bits of a tag in timestampCache.holders that hold the lock's strength.
const strengthBits = 7

// addHolder records that a transaction has committed with a lock on a key, or with locks somewhere in a span.
func (c *timestampCache) addHolder(span kvpb.Span, strength kvpb.LockStrength, txn kvpb.TxnMeta) {
	c.add(span, txn.WriteTimestamp, txn.ID) // The lock also counts as a read, because a writer need not lock the key.
	if len(span.EndKey) > 0 {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.unknownHolders = c.unknownHolders.Max(txn.WriteTimestamp)
		return
	}
	set, tag := c.holders.place(span.Key)
	set.add(tag&^strengthBits|uint32(strength), read{at: txn.WriteTimestamp})
}

// latestHolder returns an upper bound for the commit timestamps of the transactions whose locks conflict with one of
// the given ones.
func (c *timestampCache) latestHolder(locks []lockTaken) hlc.Timestamp {
	c.mu.Lock()
	latest := c.unknownHolders
	c.mu.Unlock()
	for _, l := range locks {
		set, tag := c.holders.place(l.key)
		set.mu.Lock()
		latest = latest.Max(set.forgotten.read().at)
		for _, way := range set.ways {
			strength := kvpb.LockStrength(way.tag & strengthBits)
			if way.tag&^strengthBits == tag&^strengthBits && concurrency.Conflicts(strength, l.strength) {
				latest = latest.Max(way.read().at)
			}
		}
		set.mu.Unlock()
	}
	return latest
}
