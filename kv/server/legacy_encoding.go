package server

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/wire"
)

// This file holds the positional encoding of a handoverState, which clusters before version.ProtobufRecords use. It
// must not change. It is a sequence of length-delimited values: locks, since, and then each transaction.

func (h *handoverState) encodeLegacy() []byte {
	b := protowire.AppendBytes(nil, h.locks)
	b = protowire.AppendBytes(b, appendTimestamp(nil, h.since))
	for i := range h.txns {
		b = wire.AppendDelimited(b, h.txns[i].Append)
	}
	return b
}

func (h *handoverState) decodeLegacy(b []byte) (err error) {
	r := wire.NewLegacyReader(b)
	h.locks = r.Bytes()
	if h.since, err = decodeTimestamp(r.Bytes()); err != nil {
		return err
	}
	for r.More() {
		var t kvpb.Transaction
		r.Message(&t)
		h.txns = append(h.txns, t)
	}
	return r.Err()
}
