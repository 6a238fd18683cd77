package types

import (
	"encoding/binary"

	"github.com/cairndb/cairn/sql/pgerror"
)

// AppendClientBinary is AppendBinary with the text in the client's encoding. It fails with 22P05 for a character that
// the encoding lacks.
func AppendClientBinary(b []byte, ctx *Context, t *T, d Datum) ([]byte, error) {
	start := len(b)
	b, err := AppendBinary(b, t, d)
	if err != nil || !ctx.ClientEncoding.Converts() {
		return b, err
	}
	value, err := recodeBinary(t, b[start:], ctx.ClientEncoding.Encode)
	return append(b[:start], value...), err
}

// ParseClientBinary is ParseBinary for a value whose text is in the client's encoding.
func ParseClientBinary(ctx *Context, t *T, b []byte) (_ Datum, err error) {
	if ctx.ClientEncoding.Converts() {
		if b, err = recodeBinary(t, b, ctx.ClientEncoding.Decode); err != nil {
			return DNull, err
		}
	}
	return ParseBinary(ctx, t, b)
}

// recodeBinary converts the text within the binary form of a value, for a client whose encoding is not UTF-8. convert
// is the Encode or Decode method of that encoding, and recodeBinary returns its errors. A malformed value is left for
// ParseBinary to report. The result may be the argument b.
func recodeBinary(t *T, b []byte, convert func([]byte) ([]byte, error)) ([]byte, error) {
	r, form := recoder{rest: b, convert: convert}, NoBinary
	if t.Base != nil {
		form = t.Base.Binary
	}
	switch {
	case t.Category == 'S', t.IsEnum(), form == BinaryText:
		return convert(b)
	case t.OID == JSONOID, t.OID == XMLOID, t.OID == UnknownOID, t.OID == CstringOID, t.OID == RefcursorOID:
		return convert(b)
	case t.OID == JSONBOID, t.OID == JSONPathOID, form == BinaryVersionedText:
		return convert(b) // The version byte before the text passes for ASCII.
	case t.OID == TSVectorOID, t.OID == TSQueryOID:
		return nil, pgerror.Unsupported("the binary format of " + t.SQLName + " with a client encoding other than UTF8")
	case form == BinaryTextList:
		r.number()
		r.values(Text)
	case t.Family == ArrayFamily && t.Elem != nil:
		dimensions := r.number()
		r.copy(8 + 8*int(dimensions)) // the flags, the element type, and the length and lower bound of each dimension
		r.values(t.Elem)
	case t.Family == TupleFamily:
		r.fields(t)
	case t.Family == RangeFamily && t.Subtype != nil:
		r.copy(1)
		r.values(t.Subtype)
	case t.Family == MultirangeFamily && t.Subtype != nil:
		r.number()
		r.values(&T{Family: RangeFamily, Subtype: t.Subtype})
	default:
		return b, nil
	}
	if r.malformed {
		return b, nil
	}
	return r.out, r.err
}

// recoder copies a binary value that consists of other values, each preceded by its length.
type recoder struct {
	rest, out []byte
	convert   func([]byte) ([]byte, error)
	malformed bool
	err       error
}

func (r *recoder) more() bool { return len(r.rest) > 0 && !r.malformed && r.err == nil }

// take returns the next n bytes, or nil if there are fewer.
func (r *recoder) take(n int) (taken []byte) {
	r.malformed = r.malformed || n < 0 || n > len(r.rest)
	if !r.malformed {
		taken, r.rest = r.rest[:n], r.rest[n:]
	}
	return taken
}

func (r *recoder) copy(n int) { r.out = append(r.out, r.take(n)...) }

// number copies a four-byte integer and returns it.
func (r *recoder) number() int32 {
	if r.copy(4); r.malformed {
		return 0
	}
	return int32(binary.BigEndian.Uint32(r.out[len(r.out)-4:]))
}

func (r *recoder) value(t *T) {
	length := r.number()
	if length == -1 { // NULL
		return
	}
	if value := r.take(int(length)); !r.malformed {
		value, r.err = recodeBinary(t, value, r.convert)
		r.out = append(binary.BigEndian.AppendUint32(r.out[:len(r.out)-4], uint32(len(value))), value...)
	}
}

func (r *recoder) values(t *T) {
	for r.more() {
		r.value(t)
	}
}

func (r *recoder) fields(t *T) {
	r.number()
	for i := 0; r.more(); i++ {
		field, known := ByOID(OID(r.number()))
		if i < len(t.Fields) {
			field, known = t.Fields[i].Type, true
		}
		if !known {
			r.err = pgerror.Unsupported("the binary format of this record with a client encoding other than UTF8")
			return
		}
		r.value(field)
	}
}
