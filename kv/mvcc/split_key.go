package mvcc

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// splitStepBytes limits what one iterator reads, because it keeps its SSTables from being deleted.
const splitStepBytes = 64 << 20

// SplitKey returns an address that divides some bounds after about half of totalBytes, and is not before notBefore. It
// returns nil if there is none. The address divides a tenant of colocated indexes only if the bounds have no other
// data.
func SplitKey(
	ctx context.Context, from engine.Reader, b kvpb.Bounds, notBefore []byte, totalBytes int64,
) (key []byte, err error) {
	key = b.Start
	missing, end := max(totalBytes/2, 1), keys.Earlier(b.End, keys.ColocatedMin)
	for missing > 0 && key != nil && err == nil && bytes.Compare(key, end) < 0 {
		var step kvpb.RangeStatistics
		step, key, err = measure(from, key, end, notBefore, min(missing, splitStepBytes))
		missing, err = missing-step.KeyBytes-step.ValueBytes, cmp.Or(err, ctx.Err())
	}
	isFound := key != nil && missing <= 0
	if err != nil || isFound || bytes.Equal(end, b.End) {
		return key, err
	}
	key, err = addressAfter(ctx, from, kvpb.Bounds{Start: keys.Later(b.Start, end), End: b.End}, missing)
	if key == nil || err != nil {
		return nil, err
	}
	tenant := keys.TenantOf(key)
	for _, key := range [][]byte{tenant, keys.Address(keys.PrefixEnd(tenant)), key} {
		before, after := kvpb.Bounds{Start: b.Start, End: key}, kvpb.Bounds{Start: key, End: b.End}
		first, firstErr := addressAfter(ctx, from, before, 0)
		second, secondErr := addressAfter(ctx, from, after, 0)
		if err := cmp.Or(firstErr, secondErr); err != nil {
			return nil, err
		}
		if first != nil && second != nil {
			return key, nil
		}
	}
	return nil, nil
}

// addressAfter returns an address with data that follows about skipBytes of the data in some bounds, or nil. It reads
// all indexes side by side, in steps so small that they run ahead by at most a quarter of skipBytes.
func addressAfter(ctx context.Context, from engine.Reader, b kvpb.Bounds, skipBytes int64) ([]byte, error) {
	unread, err := indexSpans(from, b)
	if err != nil {
		return nil, err
	}
	byAddress := func(x, y kvpb.Span) int { return keys.CompareAddresses(x.Key, y.Key) }
	slices.SortFunc(unread, byAddress)
	stepBytes := min(skipBytes/int64(4*len(unread)+1)+1, splitStepBytes)
	for len(unread) > 0 && skipBytes > 0 {
		span := unread[0]
		step, next, err := measure(from, span.Key, span.EndKey, nil, stepBytes)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		skipBytes -= step.KeyBytes + step.ValueBytes
		span.Key, unread = next, unread[1:]
		if next != nil {
			at, _ := slices.BinarySearchFunc(unread, span, byAddress)
			unread = slices.Insert(unread, at, span)
		}
	}
	if len(unread) == 0 {
		return nil, nil
	}
	return keys.Address(unread[0].Key), nil
}

// indexSpans covers the versions in some bounds with spans that each begin at one, and in which the order of keys is
// also that of addresses.
func indexSpans(from engine.Reader, b kvpb.Bounds) (found []kvpb.Span, _ error) {
	spans, err := engine.Spans(from, b)
	if err != nil {
		return nil, err
	}
	iter, err := from.NewIter(nil)
	if err != nil {
		return nil, err
	}
	defer iter.Close()
	for _, rest := range spans {
		iter.SetBounds(engine.AppendKey(nil, rest.Key), engine.AppendKey(nil, rest.EndKey))
		for iter.SeekGE(engine.AppendKey(nil, rest.Key)) {
			key, _, err := engine.DecodeKey(iter.Key())
			if err != nil {
				return nil, err
			}
			end := rest.EndKey
			if index := keys.ColocatedIndexOf(key); index != nil {
				end = keys.Earlier(end, keys.PrefixEnd(index))
			} else if bytes.Compare(key, keys.ColocatedMin) < 0 {
				end = keys.Earlier(end, keys.ColocatedMin)
			}
			found, rest.Key = append(found, kvpb.Span{Key: bytes.Clone(key), EndKey: end}), end
		}
		if err := iter.Error(); err != nil {
			return nil, err
		}
	}
	return found, nil
}
