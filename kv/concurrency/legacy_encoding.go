package concurrency

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/wire"
)

// This file holds the positional encoding of a lockHandover, which clusters before version.ProtobufRecords use. It must
// not change. The layout is:
//
//	format, count, transactions…, then for each lock: key, count, {transaction, {first, last} for each strength}…

func (h *lockHandover) encodeLegacy() []byte {
	b := protowire.AppendVarint([]byte{wire.LegacyFormat}, uint64(len(h.txns)))
	for i := range h.txns {
		b = wire.AppendDelimited(b, h.txns[i].Append)
	}
	for _, l := range h.locks {
		b = protowire.AppendVarint(protowire.AppendBytes(b, l.key), uint64(len(l.holders)))
		for _, holder := range l.holders {
			var byStrength [kvpb.LockUpdate]handedAcquisition
			for _, a := range holder.acquisitions {
				byStrength[a.strength-1] = a
			}
			b = protowire.AppendVarint(b, holder.txn)
			for _, a := range byStrength {
				b = protowire.AppendVarint(protowire.AppendVarint(b, uint64(a.first)), uint64(a.last))
			}
		}
	}
	return b
}

func (h *lockHandover) decodeLegacy(b []byte) error {
	r := wire.NewLegacyReader(b)
	r.Format()
	for n := r.Uint(); n > 0 && r.Err() == nil; n-- {
		var t kvpb.TxnMeta
		r.Message(&t)
		h.txns = append(h.txns, t)
	}
	for r.More() {
		l := handedLock{key: r.Bytes()}
		for n := r.Uint(); n > 0 && r.Err() == nil; n-- {
			holder := handedHolder{txn: r.Uint()}
			for strength := kvpb.LockKeyShare; strength <= kvpb.LockUpdate; strength++ {
				if first, last := int32(r.Uint()), int32(r.Uint()); first != 0 || last != 0 {
					holder.acquisitions = append(holder.acquisitions, handedAcquisition{strength, first, last})
				}
			}
			l.holders = append(l.holders, holder)
		}
		h.locks = append(h.locks, l)
	}
	return r.Err()
}
