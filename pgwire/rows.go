package pgwire

import (
	"context"
	"encoding/binary"
	"strconv"

	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// These are the OIDs of the types that have a fast path in writer.value.
const (
	oidInt8    types.OID = 20
	oidInt2    types.OID = 21
	oidInt4    types.OID = 23
	oidName    types.OID = 19
	oidText    types.OID = 25
	oidBPChar  types.OID = 1042
	oidVarchar types.OID = 1043
)

// rows appends a DataRow message for each row. It flushes the output between rows when the buffer is full.
func (w *writer) rows(ctx context.Context, r *client.Rows) error {
	for n := r.Begin; n < r.End; n++ {
		row := r.Batch.Row(n)
		at := w.beginRow(len(r.Columns))
		for i := range r.Columns {
			v := r.Batch.Columns[r.Positions[i]]
			if v.Null(row) {
				w.out = append(w.out, 0xff, 0xff, 0xff, 0xff)
				continue
			}
			err := w.value(r, i, v, row)
			// Check for cancellation, because a row of many large values takes long to format.
			if err == nil && w.charged > 0 {
				err = ctx.Err()
			}
			if err != nil {
				w.dropUnfinished()
				return err
			}
		}
		w.end(at)
		if w.full() {
			if err := r.Release(); err != nil {
				return err
			}
		}
		if err := w.flushIfFull(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) beginRow(columns int) int {
	if w.calling {
		return w.begin('V')
	}
	at := w.begin('D')
	w.out = binary.BigEndian.AppendUint16(w.out, uint16(columns))
	return at
}

func (w *writer) value(r *client.Rows, column int, v *vector.Vector, row int) error {
	t := r.Columns[column].Type
	at := len(w.out)
	w.out = append(w.out, 0, 0, 0, 0)
	switch t.OID {
	case oidInt4, oidInt8, oidInt2:
		w.out = appendInteger(w.out, t, v.Ints[row], r.Format(column))
	case oidText, oidVarchar, oidBPChar, oidName:
		if err := w.charge(len(v.Strings[row])); err != nil {
			return err
		}
		w.out = append(w.out, v.Strings[row]...)
		if err := w.encodeFrom(at+4, r.Types); err != nil {
			return err
		}
	default:
		if r.Format(column) == 0 {
			w.out = types.AppendText(w.out, r.Types, t, v.Datum(row))
			if err := w.encodeFrom(at+4, r.Types); err != nil {
				return err
			}
			break
		}
		out, err := types.AppendClientBinary(w.out, r.Types, t, v.Datum(row))
		if err != nil {
			return err
		}
		w.out = out
	}
	binary.BigEndian.PutUint32(w.out[at:], uint32(len(w.out)-at-4))
	return w.charge(0)
}

// encodeFrom converts the output from an offset on to the client's encoding.
func (w *writer) encodeFrom(offset int, ctx *types.Context) error {
	if !ctx.ClientEncoding.Converts() {
		return nil
	}
	text, err := ctx.ClientEncoding.Encode(w.out[offset:])
	w.out = append(w.out[:offset], text...)
	return err
}

func appendInteger(b []byte, t *types.T, i int64, format int16) []byte {
	switch {
	case format == 0:
		return strconv.AppendInt(b, i, 10)
	case t.OID == oidInt4:
		return binary.BigEndian.AppendUint32(b, uint32(i))
	case t.OID == oidInt2:
		return binary.BigEndian.AppendUint16(b, uint16(i))
	default:
		return binary.BigEndian.AppendUint64(b, uint64(i))
	}
}
