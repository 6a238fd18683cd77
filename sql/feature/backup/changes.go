package backup

import (
	"bytes"
	"context"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// This file finds the indexes that have changed, without a request for each index. A probe is a history scan that ends
// at its first version. One probe covers all indexes of a range. If it finds a change, two more cover the halves of the
// indexes after that one, so no key is scanned twice and the number of round trips is logarithmic.

// probesPerBatch bounds the size of a response, which has a value for each probe.
const probesPerBatch = 128

// probe looks for changes under some sorted prefixes, within the span of one range.
type probe struct {
	prefixes [][]byte
	span     kvpb.Span
	node     kvpb.NodeID // the leaseholder
}

// change is the read that returns the changes under a prefix in one range.
type change struct {
	prefix []byte
	read   txn.Export
	node   kvpb.NodeID
}

// extentOf returns the smallest span that has all keys with some sorted prefixes.
func extentOf(prefixes [][]byte) kvpb.Span {
	return kvpb.Span{Key: prefixes[0], EndKey: keys.PrefixEnd(prefixes[len(prefixes)-1])}
}

// prefixesFrom leaves out those of some sorted prefixes whose keys all precede a key.
func prefixesFrom(prefixes [][]byte, key []byte) [][]byte {
	return prefixes[sort.Search(len(prefixes), func(i int) bool {
		return bytes.HasPrefix(key, prefixes[i]) || bytes.Compare(key, prefixes[i]) < 0
	}):]
}

// narrowed returns the probe for a part of the prefixes, or none if that is empty.
func (p probe) narrowed(prefixes [][]byte) []probe {
	if len(prefixes) == 0 {
		return nil
	}
	extent := extentOf(prefixes)
	span := kvpb.Span{Key: keys.Later(p.span.Key, extent.Key), EndKey: keys.Earlier(p.span.EndKey, extent.EndKey)}
	return []probe{{prefixes, span, p.node}}
}

// findChanges returns, in key order, the reads for all versions in (since, until] under some sorted prefixes. It also
// reads the keys between them, so until should be a closed timestamp.
func (s *Service) findChanges(ctx context.Context, prefixes [][]byte, since, until hlc.Timestamp) ([]change, error) {
	var probes []probe
	for len(prefixes) > 0 {
		n := sort.Search(len(prefixes), func(i int) bool { return !keys.MayShareSpan(prefixes[0], prefixes[i]) })
		for _, r := range s.node.RangeSpans(ctx, extentOf(prefixes[:n])) {
			inside := prefixesFrom(prefixes[:n], r.Span.Key)
			end, _ := slices.BinarySearchFunc(inside, r.Span.EndKey, bytes.Compare)
			probes = append(probes, probe{span: r.Span, node: r.Node}.narrowed(inside[:end])...)
		}
		prefixes = prefixes[n:]
	}
	return s.runProbes(ctx, probes, since, until)
}

func (s *Service) runProbes(ctx context.Context, probes []probe, since, until hlc.Timestamp) (all []change, _ error) {
	for len(probes) > 0 {
		sent := probes[:min(len(probes), probesPerBatch)]
		batch := &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: until, Gateway: s.node.ID}}
		for _, p := range sent {
			scan := kvpb.LimitedScanRequest(p.span, false, 1)
			scan.RefreshFrom = since
			batch.Requests = append(batch.Requests, scan)
		}
		response, err := s.node.DB.NonTransactional().Send(ctx, batch)
		if err != nil {
			return nil, explainCollected(err)
		}
		probes = probes[len(sent):]
		for i, p := range sent {
			found := &response.Responses[i]
			if len(found.Rows) == 0 {
				if found.Resume != nil { // The range has been split.
					p.span = *found.Resume
					probes = append(probes, p.narrowed(prefixesFrom(p.prefixes, p.span.Key))...)
				}
				continue
			}
			p.span.Key = bytes.Clone(found.Rows[0].Key)
			rest := prefixesFrom(p.prefixes, p.span.Key)
			if bytes.HasPrefix(p.span.Key, rest[0]) {
				read := txn.Export{Span: p.narrowed(rest[:1])[0].span, Since: since, Until: until}
				all, rest = append(all, change{rest[0], read, p.node}), rest[1:]
			}
			probes = append(append(probes, p.narrowed(rest[:len(rest)/2])...), p.narrowed(rest[len(rest)/2:])...)
		}
	}
	slices.SortFunc(all, func(a, b change) int { return bytes.Compare(a.read.Span.Key, b.read.Span.Key) })
	return all, nil
}

// partsByNode returns one part for each leaseholder of some sorted changes.
func partsByNode(changes []change) (parts []exportPart) {
	for _, c := range changes {
		i := slices.IndexFunc(parts, func(p exportPart) bool { return p.Node == c.node })
		if i < 0 {
			i, parts = len(parts), append(parts, exportPart{Node: c.node})
		}
		parts[i].Reads = append(parts[i].Reads, c.read)
	}
	return parts
}
