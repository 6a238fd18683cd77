// Package keys defines the layout of Cairn's key space and the order-preserving encoding of the values that keys
// consist of. It imports only the standard library, and any package may import it.
//
// Global keys are divided among ranges, and requests are routed by them:
//
//	0x02 meta    /meta/<end key>            → range descriptor (the range directory)
//	0x03 system  /system/...                → node records, ID allocators, settings, jobs
//	0x04 table   /table/<id>/<index>/<...>  → rows and index entries, see sql/table/rowenc
//	             /table/colocated/<database>/<id>/<index>/<...>  → the same for colocated indexes, see colocation.go
//
// The first range starts at Min and is never split below SystemMin, so it holds all meta keys. The authoritative
// descriptor of a range is in the range's own replicated state. The leaseholder publishes it to the directory after
// each change, and an entry is replaced only by one of a higher generation. An entry can therefore be stale, and the
// replica that receives a request may correct it.
//
// Local keys have the prefix 0x01 and are not addressed directly. Each belongs to a replica or to the range that
// contains a global key. Only kv/mvcc, kv/server and raftstore construct them:
//
//	0x01 'i' <range id> <suffix>       replica state, such as the applied index and the lease
//	0x01 'k' <key, escaped> 't' <id>   record of a transaction that is anchored at key
//	0x01 'k' <key, escaped> 'a' <id>   abort span entry of the range that starts at key
//	0x01 'k' <key, escaped> 'p' <id>   lock on key of a transaction that has very many locks or is prepared
//	0x01 'k' <key, escaped> 'm' <id>   the range that started at key subsumed range id
//	0x01 'k' <key, escaped> 'g'        GC threshold of the range that starts at key
//	0x01 'l' <key>                     intent on key
//
// The functions that decode or skip a part of a key fail only if it is truncated or malformed.
package keys

import (
	"bytes"
	"encoding/binary"
)

// The first byte of a key is one of these prefixes.
const (
	LocalPrefix  = 0x01
	MetaPrefix   = 0x02
	SystemPrefix = 0x03
	TablePrefix  = 0x04
)

var (
	// Min is the first global key. Max is greater than all global keys.
	Min = []byte{MetaPrefix}
	Max = []byte{0xff, 0xff}

	MetaMin   = []byte{MetaPrefix}
	MetaMax   = []byte{SystemPrefix}
	SystemMin = []byte{SystemPrefix}
	SystemMax = []byte{TablePrefix}
	TableMin  = []byte{TablePrefix}
	TableMax  = []byte{TablePrefix + 1}

	// NodePrefix + node id (8 bytes, big endian) → node record (kv/cluster).
	NodePrefix = []byte("\x03node/")
	// NodeIDAllocator, StoreIDAllocator and RangeIDAllocator are counters.
	NodeIDAllocator  = []byte("\x03id/node")
	StoreIDAllocator = []byte("\x03id/store")
	RangeIDAllocator = []byte("\x03id/range")
	// DescriptorIDAllocator is the counter for the IDs of databases, schemas, tables and sequences.
	DescriptorIDAllocator = []byte("\x03id/descriptor")
	// TransactionIDAllocator is the counter behind txid_current and xmin.
	TransactionIDAllocator = []byte("\x03id/transaction")
	// ClusterID holds the cluster's 16-byte ID.
	ClusterID = []byte("\x03cluster-id")
	// ClusterState holds the cluster's version, members and settings (kv/cluster.State).
	ClusterState = []byte("\x03cluster-state")
	// EventPrefix holds the events of kv/eventlog.
	EventPrefix = []byte("\x03event/")
	// DescriptorPrefix and NamespacePrefix hold sql/catalog's rows.
	DescriptorPrefix = []byte("\x03desc/")
	NamespacePrefix  = []byte("\x03name/")
	// SchemaLogPrefix holds sql/catalog's log of the descriptors that have changed recently.
	SchemaLogPrefix = []byte("\x03desc-log/")
	// ExtensionPrefix holds sql/catalog's packages of extensions.
	ExtensionPrefix = []byte("\x03extension/")
	// LeasePrefix holds sql/catalog's descriptor leases.
	LeasePrefix = []byte("\x03lease/")
	// SettingPrefix holds cluster settings by name. JobPrefix holds the records of sql/jobs.
	SettingPrefix = []byte("\x03setting/")
	JobPrefix     = []byte("\x03job/")
	// JobStatePrefix holds the checkpoints of running jobs, and JobHistoryPrefix the records of finished ones.
	JobStatePrefix   = []byte("\x03job-state/")
	JobHistoryPrefix = []byte("\x03job-history/")
	// SchedulePrefix holds the schedules of sql/feature/backup by name.
	SchedulePrefix = []byte("\x03schedule/")
	// CoveragePrefix holds, by location, the times that backups cover (sql/catalog.BackupCoverage).
	CoveragePrefix = []byte("\x03backup-coverage/")
	// Timeline and PastTimelines hold the cluster's history (sql/stream/timeline).
	Timeline      = []byte("\x03timeline")
	PastTimelines = []byte("\x03timeline/past")
	// SlotPrefix holds the replication slots of sql/session/replication by name.
	SlotPrefix = []byte("\x03slot/")
	// SubscriptionPrefix holds the positions, tables and conflicts of sql/stream/subscription.
	SubscriptionPrefix = []byte("\x03subscription/")
	// RetentionPrefix holds each table's GC TTL in seconds, as an unsigned varint. For a dropped table, the ID of its
	// database follows. ProtectionPrefix holds protected timestamps. See package kv/retention.
	RetentionPrefix  = []byte("\x03retention/")
	ProtectionPrefix = []byte("\x03protect/")
	// StatisticsPrefix holds the table statistics of sql/catalog.
	StatisticsPrefix = []byte("\x03statistics/")
	// PlanHistoryPrefix holds the history of statements and their plans (sql/session/planhistory).
	PlanHistoryPrefix = []byte("\x03plan-history/")
	// AdvisoryPrefix is the prefix of advisory locks. Its keys have intents but never values. See Advisory.
	AdvisoryPrefix = []byte("\x03advisory/")
	// PreparedPrefix + the name of PREPARE TRANSACTION → the transaction and its owner (package sql).
	PreparedPrefix = []byte("\x03prepared/")
	// ShownTransactionPrefix and TransactionOutcomePrefix hold the records of sql/gateway/outcome by transaction ID.
	ShownTransactionPrefix   = []byte("\x03xid-shown/")
	TransactionOutcomePrefix = []byte("\x03xid-outcome/")
)

// Meta returns the directory key of the range that ends at endKey.
func Meta(endKey []byte) []byte {
	k := make([]byte, 0, 1+len(endKey))
	k = append(k, MetaPrefix)
	return append(k, endKey...)
}

// Table returns the prefix of all keys of a table or sequence, except those of colocated indexes.
func Table(tableID uint32) []byte {
	return EncodeUvarintAscending([]byte{TablePrefix}, uint64(tableID))
}

// NotificationTable is the table ID under which sql/stream/notify keeps its queue. No relation has this ID.
const NotificationTable = 1

var notificationPrefix = Table(NotificationTable)

// IsNotification reports whether a key belongs to the notification queue. Reads of such keys are not recorded in the
// timestamp cache. They therefore never push a writer, and are not repeatable.
func IsNotification(key []byte) bool { return bytes.HasPrefix(key, notificationPrefix) }

// TableLock returns one of the keys that are locked to lock a whole table. These keys sort before the table's rows and
// never have values.
func TableLock(tableID uint32, part byte) []byte {
	return append(Index(tableID, 0), part)
}

// JoinLock returns the key that the writers of an incremental view lock for one of its joins and the hash of a join
// key. It never has a value, and sorts after the keys of TableLock.
func JoinLock(viewID uint32, join int, hash uint64) []byte {
	return binary.BigEndian.AppendUint64(EncodeUvarintAscending(TableLock(viewID, 0xff), uint64(join)), hash)
}

// Retention returns the key that stores a table's GC TTL.
func Retention(tableID uint32) []byte {
	return binary.BigEndian.AppendUint32(bytes.Clone(RetentionPrefix), tableID)
}

// GroupRetention returns the key that stores the GC TTL of a database's colocated indexes.
func GroupRetention(databaseID uint32) []byte { return append(Retention(databaseID), colocatedMarker) }

// RetainedPrefix returns the prefix of the addresses whose GC TTL a key stores, or nil if the key is malformed.
func RetainedPrefix(key []byte) []byte {
	switch id := bytes.TrimPrefix(key, RetentionPrefix); {
	case len(id) == 4:
		return Table(binary.BigEndian.Uint32(id))
	case len(id) == 5 && id[4] == colocatedMarker:
		return Group(binary.BigEndian.Uint32(id))
	}
	return nil
}

// Index returns the prefix of all keys of an index of a table, unless it is colocated.
func Index(tableID, indexID uint32) []byte {
	return EncodeUvarintAscending(Table(tableID), uint64(indexID))
}

// LargeValues returns the prefix of the values that the rows of a primary index store out of line. It sorts after all
// indexes of the table.
func LargeValues(tableID, indexID uint32) []byte {
	return EncodeUvarintAscending(Table(tableID), 1<<32|uint64(indexID))
}

// DecodeIndex splits an index key into the table ID, the index ID and the rest, which sql/table/rowenc decodes. ok is
// false if k is not in an index of a table.
func DecodeIndex(k []byte) (tableID, indexID uint32, rest []byte, ok bool) {
	if len(k) == 0 || k[0] != TablePrefix {
		return 0, 0, nil, false
	}
	if len(k) >= colocatedLength && k[1] == colocatedMarker {
		ids := k[groupLength:]
		return binary.BigEndian.Uint32(ids), binary.BigEndian.Uint32(ids[4:]), k[colocatedLength:], true
	}
	rest, table, err := DecodeUvarintAscending(k[1:])
	if err != nil || table > 1<<32-1 {
		return 0, 0, nil, false
	}
	rest, index, err := DecodeUvarintAscending(rest)
	if err != nil || index > 1<<32-1 {
		return uint32(table), 0, nil, false
	}
	return uint32(table), uint32(index), rest, true
}

// TableOf returns the ID of the table that key belongs to.
func TableOf(key []byte) (tableID uint32, ok bool) {
	if len(key) == 0 || key[0] != TablePrefix {
		return 0, false
	}
	if GroupOf(key) != nil {
		tableID, _, _, _ = DecodeIndex(key)
		return tableID, tableID != 0
	}
	_, id, err := DecodeUvarintAscending(key[1:])
	return uint32(id), err == nil && id <= 1<<32-1
}

// Earlier returns the one of two keys that sorts first.
func Earlier(a, b []byte) []byte {
	if bytes.Compare(a, b) < 0 {
		return a
	}
	return b
}

// Later returns the one of two keys that sorts last.
func Later(a, b []byte) []byte {
	if bytes.Compare(a, b) < 0 {
		return b
	}
	return a
}

// Next returns the smallest key after k.
func Next(k []byte) []byte {
	n := make([]byte, len(k)+1)
	copy(n, k)
	return n
}

// PrefixEnd returns the smallest key after all keys that begin with prefix.
func PrefixEnd(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
	return bytes.Clone(Max)
}

// Advisory returns the key of an advisory lock. form is 1 if the client passed one 64-bit number, and 2 if it passed
// two 32-bit numbers.
func Advisory(database uint32, form byte, number int64) []byte {
	k := append(make([]byte, 0, advisoryLength), AdvisoryPrefix...)
	k = append(binary.BigEndian.AppendUint32(k, database), form)
	return binary.BigEndian.AppendUint64(k, uint64(number))
}

var advisoryLength = len(AdvisoryPrefix) + 4 + 1 + 8

// DecodeAdvisory decodes the key of an advisory lock. It ignores any suffix.
func DecodeAdvisory(k []byte) (database uint32, form byte, number int64, ok bool) {
	if len(k) < advisoryLength || !bytes.HasPrefix(k, AdvisoryPrefix) {
		return 0, 0, 0, false
	}
	rest := k[len(AdvisoryPrefix):]
	return binary.BigEndian.Uint32(rest), rest[4], int64(binary.BigEndian.Uint64(rest[5:])), true
}

// SplitPoint returns the last address at or before that of k at which a range may be split. The keys of one advisory
// lock must stay in one range.
func SplitPoint(k []byte) []byte {
	if bytes.HasPrefix(k, AdvisoryPrefix) && len(k) > advisoryLength {
		return k[:advisoryLength]
	}
	return Address(k)
}
