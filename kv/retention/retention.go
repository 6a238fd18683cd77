// Package retention says how long overwritten versions must be kept: per table,
// as its database asks for, and for those who need a moment of the past longer
// than that (a backup, a long read AS OF SYSTEM TIME).
//
//	ALTER DATABASE … SET gc_ttl ─→ /system/retention/<table> ─┐
//	Protect ─────────────────────→ /system/protect/<id> ──────┴→ Load ─→ Policy.Threshold ─→ garbage collection
//
// # What a protection promises
//
// Once Protect has returned without an error, no version that is visible at the
// record's timestamp, in its spans, is collected until Release or its expiry.
// For that, every range is asked after the record is written
// (kvpb.VerifyProtection at the record's commit timestamp): it refuses if it has
// collected beyond the protected timestamp; otherwise it lets nothing be
// collected from then on by a policy that was loaded before the record. A lease
// that follows knows nothing of that and takes no policy that was loaded before
// it began, which is after the record. So whoever collects has seen the record.
//
// Everything here is safe for concurrent use.
package retention

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// Bounds of a table's TTL. Shorter ones would take versions from under
// transactions that are under way.
const (
	MinTTL = time.Minute
	MaxTTL = 10 * 365 * 24 * time.Hour
)

// ID names a protection.
type ID [16]byte

// Protection keeps what is visible at a timestamp from being collected.
type Protection struct {
	ID        ID            `json:"id"`
	Spans     []kvpb.Span   `json:"spans"`
	Timestamp hlc.Timestamp `json:"timestamp"`
	Owner     string        `json:"owner"` // for people
	// Expires is when it no longer holds, should its owner never release it.
	Expires time.Time `json:"expires"`
}

// Policy is what must be kept, as of ReadAt.
type Policy struct {
	ReadAt      hlc.Timestamp
	Default     time.Duration // of what has no TTL of its own
	Tables      map[uint32]time.Duration
	Protections []Protection
}

func protectionKey(id ID) []byte { return append(bytes.Clone(keys.ProtectionPrefix), id[:]...) }

// Load reads the policy as of a timestamp: all of it that was committed up to
// there, and nothing can be any more.
func Load(ctx context.Context, sender kv.Sender, at hlc.Timestamp, byDefault time.Duration) (*Policy, error) {
	response, err := sender.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: at}, Requests: []kvpb.Request{
		{Kind: kvpb.Scan, Key: keys.RetentionPrefix, EndKey: keys.PrefixEnd(keys.RetentionPrefix)},
		{Kind: kvpb.Scan, Key: keys.ProtectionPrefix, EndKey: keys.PrefixEnd(keys.ProtectionPrefix)},
	}})
	if err != nil {
		return nil, err
	}
	p := &Policy{ReadAt: at, Default: byDefault, Tables: map[uint32]time.Duration{}}
	for _, row := range response.Responses[0].Rows {
		seconds, n := binary.Uvarint(row.Value)
		if len(row.Key) != len(keys.RetentionPrefix)+4 || n <= 0 {
			return nil, fmt.Errorf("malformed retention entry %x", row.Key)
		}
		p.Tables[binary.BigEndian.Uint32(row.Key[len(keys.RetentionPrefix):])] = time.Duration(
			min(seconds, uint64(MaxTTL/time.Second))) * time.Second
	}
	for _, row := range response.Responses[1].Rows {
		var protection Protection
		if err := json.Unmarshal(row.Value, &protection); err != nil {
			return nil, fmt.Errorf("malformed protection %x: %w", row.Key, err)
		}
		p.Protections = append(p.Protections, protection)
	}
	return p, nil
}

// TTL returns how long the versions of a range's span are kept: as long as the
// longest of the tables in it asks for.
func (p *Policy) TTL(span kvpb.Span) time.Duration {
	var longest time.Duration
	for table, ttl := range p.Tables {
		of := tableSpan(table)
		if bytes.Compare(of.Key, span.Key) <= 0 && bytes.Compare(span.EndKey, of.EndKey) <= 0 {
			return ttl
		}
		if overlap(of, span) {
			longest = max(longest, ttl)
		}
	}
	return max(longest, p.Default)
}

func tableSpan(table uint32) kvpb.Span {
	prefix := keys.Table(table)
	return kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}
}

func overlap(a, b kvpb.Span) bool {
	return bytes.Compare(a.Key, b.EndKey) < 0 && bytes.Compare(b.Key, a.EndKey) < 0
}

// Threshold returns up to when a range's versions may be collected; empty: none
// may.
func (p *Policy) Threshold(span kvpb.Span, now hlc.Timestamp) hlc.Timestamp {
	threshold := hlc.Timestamp{WallTime: now.WallTime - int64(p.TTL(span))}
	for i := range p.Protections {
		protection := &p.Protections[i]
		if protection.Expires.UnixNano() <= now.WallTime {
			continue
		}
		for _, s := range protection.Spans {
			if overlap(s, span) {
				threshold = threshold.Min(protection.Timestamp)
			}
		}
	}
	if threshold.WallTime <= 0 {
		return hlc.Timestamp{}
	}
	return threshold
}

// verifyPatience bounds how long Protect takes to take a record back.
const verifyPatience = 10 * time.Second

// Protect keeps what is visible at a timestamp in the spans ([Key, EndKey),
// none empty) from being collected until it is released or expires. It fails
// with *kvpb.BatchTimestampBeforeGCError where something of it is gone already.
func Protect(
	ctx context.Context, sender kv.Sender, spans []kvpb.Span, at hlc.Timestamp, owner string, expires time.Time,
) (ID, error) {
	p := Protection{Spans: spans, Timestamp: at, Owner: owner, Expires: expires}
	for _, s := range spans {
		if bytes.Compare(s.Key, s.EndKey) >= 0 {
			return ID{}, &kvpb.RequestError{Message: "a protection of an empty span"}
		}
	}
	if _, err := rand.Read(p.ID[:]); err != nil {
		return ID{}, err
	}
	value, err := json.Marshal(&p)
	if err != nil {
		return ID{}, err
	}
	response, err := sender.Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Put, Key: protectionKey(p.ID), Value: value}},
	})
	if err == nil {
		err = verify(ctx, sender, spans, at, response.Timestamp)
	}
	if err != nil {
		clean, cancel := context.WithTimeout(context.WithoutCancel(ctx), verifyPatience)
		defer cancel()
		// What stays expires.
		_ = Release(clean, sender, p.ID)
		return ID{}, err
	}
	return p.ID, nil
}

func verify(ctx context.Context, sender kv.Sender, spans []kvpb.Span, at, written hlc.Timestamp) error {
	b := &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: written}}
	for _, s := range spans {
		b.Requests = append(b.Requests, kvpb.Request{
			Kind: kvpb.VerifyProtection, Key: s.Key, EndKey: s.EndKey, RefreshFrom: at,
		})
	}
	_, err := sender.Send(ctx, b)
	return err
}

// Release ends a protection. One that is not there is no error.
func Release(ctx context.Context, sender kv.Sender, id ID) error {
	_, err := sender.Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: protectionKey(id)}},
	})
	return err
}

// String returns the hexadecimal form.
func (id ID) String() string { return hex.EncodeToString(id[:]) }
