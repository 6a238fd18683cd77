// Package retention determines how long MVCC garbage collection must keep old versions. Each table has a GC TTL, which
// its database sets. Protected timestamps keep versions beyond the TTL for operations that need them, such as a backup
// or a long AS OF SYSTEM TIME query.
//
//	ALTER DATABASE … SET gc_ttl ─→ /system/retention/<table> ─┐
//	Protect ─────────────────────→ /system/protect/<owner> ───┴→ Load ─→ Policy.Threshold ─→ garbage collection
//
// # Protected timestamps
//
// Once Protect has succeeded, no version in its spans that is visible at the protected timestamp is collected until the
// protection is released or expires. Protect first writes a record and then sends kvpb.VerifyProtection to every
// affected range at the record's commit timestamp. A range rejects the request if its GC threshold is already above the
// protected timestamp. Otherwise its leaseholder stops using policies that were loaded before the record was written. A
// later leaseholder uses only policies that were loaded after its lease began, which is also after the record was
// written. Every later garbage collection therefore sees the record.
//
// All functions are safe for concurrent use.
package retention

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// MinTTL and MaxTTL limit a table's GC TTL. A shorter TTL would remove versions that running transactions need.
const (
	MinTTL = time.Minute
	MaxTTL = 10 * 365 * 24 * time.Hour
)

// Protection is a protected timestamp record. It keeps the versions in Spans that are visible at Timestamp.
type Protection struct {
	Spans     []kvpb.Span   `json:"spans"`
	Timestamp hlc.Timestamp `json:"timestamp"`
	Owner     string        `json:"owner"` // identifies the protection
	// Expires is when the protection ends if its owner never releases it.
	Expires time.Time `json:"expires"`
}

// Policy holds the GC TTLs and protected timestamps as of ReadAt.
type Policy struct {
	ReadAt      hlc.Timestamp
	Default     time.Duration // TTL of tables without their own, and of system data
	Tables      []TableTTL
	Protections []Protection
	// clock has the calendar, which keeps a jump of the time from ending TTLs and protections.
	clock *hlc.Clock
	// cutoff is the time before which tables keep no history, whatever their TTLs are. It is normally empty.
	cutoff hlc.Timestamp
}

// TableTTL is the GC TTL of a table, or of a group of colocated indexes.
type TableTTL struct {
	Bounds kvpb.Bounds
	TTL    time.Duration
}

// FirstUserKey separates the tables of users from the system's data and the notification queue.
var FirstUserKey = keys.Table(keys.NotificationTable + 1)

// WithCutoff returns a policy that gives up the history before a time, unless it is protected. That applies only to
// spans from FirstUserKey on, because nodes read the system's data at past timestamps.
func (p *Policy) WithCutoff(at hlc.Timestamp) *Policy {
	c := *p
	c.cutoff = at
	return &c
}

func protectionKey(owner string) []byte { return append(bytes.Clone(keys.ProtectionPrefix), owner...) }

// Load reads the current policy. The read prevents any later commit at or below its ReadAt. It fails if the read does,
// or if an entry is malformed.
func Load(ctx context.Context, sender kv.Sender, clock *hlc.Clock, byDefault time.Duration) (*Policy, error) {
	at := clock.Now()
	response, err := sender.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: at}, Requests: []kvpb.Request{
		{Kind: kvpb.Scan, Key: keys.RetentionPrefix, EndKey: keys.PrefixEnd(keys.RetentionPrefix)},
		{Kind: kvpb.Scan, Key: keys.ProtectionPrefix, EndKey: keys.PrefixEnd(keys.ProtectionPrefix)},
	}})
	if err != nil {
		return nil, err
	}
	p := &Policy{ReadAt: at, Default: byDefault, clock: clock}
	for _, row := range response.Responses[0].Rows {
		seconds, n := binary.Uvarint(row.Value)
		prefix := keys.RetainedPrefix(row.Key)
		if prefix == nil || n <= 0 {
			return nil, fmt.Errorf("malformed retention entry %x", row.Key)
		}
		if seconds == 0 {
			continue // The entry of a dropped table exists even if the default applies.
		}
		ttl := time.Duration(min(seconds, uint64(MaxTTL/time.Second))) * time.Second
		p.Tables = append(p.Tables, TableTTL{kvpb.Bounds{Start: prefix, End: keys.PrefixEnd(prefix)}, ttl})
	}
	p.addSchema()
	for _, row := range response.Responses[1].Rows {
		var protection Protection
		if err := json.Unmarshal(row.Value, &protection); err != nil {
			return nil, fmt.Errorf("malformed protection %x: %w", row.Key, err)
		}
		p.Protections = append(p.Protections, protection)
	}
	return p, nil
}

// addSchema gives the descriptors the longest TTL of any table, because old rows cannot be read without them. The busy
// system keys that follow get an entry too, so that they are split off once they have garbage.
func (p *Policy) addSchema() {
	longest, end := p.TTL(kvpb.Bounds{Start: keys.Min, End: keys.Max}), keys.PrefixEnd(keys.DescriptorPrefix)
	if longest > p.Default {
		p.Tables = append(p.Tables, TableTTL{kvpb.Bounds{Start: keys.DescriptorPrefix, End: end}, longest},
			TableTTL{kvpb.Bounds{Start: end, End: FirstUserKey}, p.Default})
	}
}

// TTL returns the GC TTL of a range's bounds, which is the longest TTL of the tables in them.
func (p *Policy) TTL(b kvpb.Bounds) time.Duration {
	longest := p.Default
	for _, t := range p.Tables {
		if bytes.Compare(t.Bounds.Start, b.Start) <= 0 && bytes.Compare(b.End, t.Bounds.End) <= 0 {
			return t.TTL
		}
		if b.Overlaps(t.Bounds) {
			longest = max(longest, t.TTL)
		}
	}
	return longest
}

// Overridden returns the parts of a range's bounds that belong to tables whose TTL is shorter than the range's, in
// order. Their TTL applies only once they have ranges of their own.
func (p *Policy) Overridden(b kvpb.Bounds) (parts []kvpb.Bounds) {
	applied := p.TTL(b)
	for _, t := range p.Tables {
		if t.TTL < applied && b.Overlaps(t.Bounds) {
			parts = append(parts, b.Intersect(t.Bounds))
		}
	}
	slices.SortFunc(parts, func(x, y kvpb.Bounds) int { return bytes.Compare(x.Start, y.Start) })
	return parts
}

// HeldBack returns, in order, the parts of a range's user data that have no protection beyond their TTL, but keep
// expired history because other keys of the range have one.
func (p *Policy) HeldBack(b kvpb.Bounds, now hlc.Timestamp) (parts []kvpb.Bounds) {
	threshold := p.expiry(b, now)
	var protected []kvpb.Bounds
	for _, protection := range p.Protecting(b, now) {
		for _, s := range protection.Spans {
			if protection.Timestamp.Less(threshold) && b.Overlaps(s.Bounds()) {
				protected = append(protected, s.Bounds())
			}
		}
	}
	if len(protected) == 0 {
		return nil
	}
	slices.SortFunc(protected, func(x, y kvpb.Bounds) int { return bytes.Compare(x.Start, y.Start) })
	start := keys.Later(b.Start, FirstUserKey)
	for _, next := range append(protected, kvpb.Bounds{Start: b.End}) {
		if bytes.Compare(start, next.Start) < 0 {
			parts = append(parts, kvpb.Bounds{Start: start, End: next.Start})
		}
		start = keys.Later(start, next.End)
	}
	return parts
}

// ShortestTTL returns the shortest GC TTL of the tables in a range's bounds.
func (p *Policy) ShortestTTL(b kvpb.Bounds) time.Duration {
	shortest := p.TTL(b)
	for _, t := range p.Tables {
		if t.TTL < shortest && b.Overlaps(t.Bounds) {
			shortest = t.TTL
		}
	}
	return shortest
}

// expiry returns the GC threshold that some bounds would have without protections.
func (p *Policy) expiry(b kvpb.Bounds, now hlc.Timestamp) hlc.Timestamp {
	threshold := p.clock.Calendar().Before(now, p.TTL(b))
	if bytes.Compare(b.Start, FirstUserKey) >= 0 {
		threshold = threshold.Max(p.cutoff)
	}
	return threshold
}

// Threshold returns the GC threshold for a range's bounds. An empty timestamp means that nothing may be collected.
func (p *Policy) Threshold(b kvpb.Bounds, now hlc.Timestamp) hlc.Timestamp {
	threshold := p.expiry(b, now)
	for _, protection := range p.Protecting(b, now) {
		threshold = threshold.Min(protection.Timestamp)
	}
	if threshold.WallTime <= 0 {
		return hlc.Timestamp{}
	}
	return threshold
}

// Protecting returns the unexpired protections that overlap some bounds.
func (p *Policy) Protecting(b kvpb.Bounds, now hlc.Timestamp) (found []Protection) {
	overlaps := func(s kvpb.Span) bool { return b.Overlaps(s.Bounds()) }
	for _, protection := range p.Protections {
		expired := p.clock.Calendar().HasPassed(protection.Timestamp, protection.Expires, now)
		if !expired && slices.ContainsFunc(protection.Spans, overlaps) {
			found = append(found, protection)
		}
	}
	return found
}

// Protect prevents garbage collection of the versions in spans that are visible at or after the timestamp at, until the
// protection is released or expires. It replaces any earlier protection of the same owner. No span may be empty.
// Protect returns a *kvpb.BatchTimestampBeforeGCError if some of these versions have already been collected. The record
// may exist even after an error, so the caller must then retry or release it.
func Protect(
	ctx context.Context, sender kv.Sender, spans []kvpb.Span, at hlc.Timestamp, owner string, expires time.Time,
) error {
	for _, s := range spans {
		if bytes.Compare(s.Key, s.EndKey) >= 0 {
			return &kvpb.RequestError{Message: "cannot protect an empty span"}
		}
	}
	value, err := json.Marshal(&Protection{Spans: spans, Timestamp: at, Owner: owner, Expires: expires})
	if err != nil {
		return err
	}
	response, err := sender.Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Put, Key: protectionKey(owner), Value: value}},
	})
	if err != nil {
		return err
	}
	return verify(ctx, sender, spans, at, response.Timestamp)
}

func verify(ctx context.Context, sender kv.Sender, spans []kvpb.Span, at, written hlc.Timestamp) error {
	b := &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: written}}
	for _, s := range spans {
		bounds := s.Bounds()
		b.Requests = append(b.Requests, kvpb.Request{
			Kind: kvpb.VerifyProtection, Key: bounds.Start, EndKey: bounds.End, RefreshFrom: at,
		})
	}
	_, err := sender.Send(ctx, b)
	return err
}

// AdvanceRequest returns a request that moves an existing protection to a later timestamp, for use in a transaction.
// The ranges need no verification if the old protection has not expired and covers the new spans.
func AdvanceRequest(p *Protection) (kvpb.Request, error) {
	value, err := json.Marshal(p)
	return kvpb.Request{Kind: kvpb.Put, Key: protectionKey(p.Owner), Value: value}, err
}

// Release removes a protection. It is not an error if the protection does not exist.
func Release(ctx context.Context, sender kv.Sender, owner string) error {
	_, err := sender.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{ReleaseRequest(owner)}})
	return err
}

// ReleaseRequest returns the request of Release, for use in a transaction.
func ReleaseRequest(owner string) kvpb.Request {
	return kvpb.Request{Kind: kvpb.Delete, Key: protectionKey(owner)}
}
