package copyio

import (
	"bytes"
	"encoding/binary"
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// COPY's binary format begins with a signature, a flags word and a header extension. Each row is a field count followed
// by length-prefixed values in binary format. A field count of -1 ends the data.

const (
	binarySignature = "PGCOPY\n\xff\r\n\x00"
	// binaryOIDs is the flag of a file with OIDs, which PostgreSQL no longer reads either. binaryCritical covers the
	// flags that a reader must not ignore.
	binaryOIDs     = 1 << 16
	binaryCritical = 0xffff0000
)

// badBinary returns the error for malformed binary data in the current row.
func (in *Reader) badBinary(message string) error {
	return in.at(pgerror.New(pgerror.BadCopyFileFormat, message), in.line, "", nil)
}

func badBinaryHeader(message string) error {
	return pgerror.New(pgerror.BadCopyFileFormat, message)
}

// take returns the next n bytes of the data, or false if the data ends earlier.
func (in *Reader) take(n int) ([]byte, bool, error) {
	for len(in.data) < n && !in.ended {
		if err := in.more(); err != nil {
			return nil, false, in.at(err, in.line, "", nil)
		}
	}
	if len(in.data) < n {
		return nil, false, nil
	}
	b := in.data[:n]
	in.data = in.data[n:]
	return b, true, nil
}

// binaryHeader reads and validates the file header.
func (in *Reader) binaryHeader() error {
	in.started = true
	signature, ok, err := in.take(len(binarySignature))
	if err != nil {
		return err
	}
	if !ok || !bytes.Equal(signature, []byte(binarySignature)) {
		return badBinaryHeader("COPY file signature not recognized")
	}
	flags, ok, err := in.take(4)
	switch {
	case err != nil:
		return err
	case !ok:
		return badBinaryHeader("invalid COPY file header (missing flags)")
	case binary.BigEndian.Uint32(flags)&binaryOIDs != 0:
		return badBinaryHeader("invalid COPY file header (WITH OIDS)")
	case binary.BigEndian.Uint32(flags)&binaryCritical != 0:
		return badBinaryHeader("unrecognized critical flags in COPY file header")
	}
	length, ok, err := in.take(4)
	if err != nil {
		return err
	}
	if !ok || int32(binary.BigEndian.Uint32(length)) < 0 {
		return badBinaryHeader("invalid COPY file header (missing length)")
	}
	_, ok, err = in.take(int(binary.BigEndian.Uint32(length)))
	if err == nil && !ok {
		err = badBinaryHeader("invalid COPY file header (wrong length)")
	}
	return err
}

// binaryRow parses the next row into the batch. It returns false at the end of the data.
func (in *Reader) binaryRow(row int) (bool, error) {
	if !in.started {
		if err := in.binaryHeader(); err != nil {
			return false, err
		}
	}
	if in.closed {
		return false, nil
	}
	in.line++
	head, ok, err := in.take(2)
	if err != nil || !ok {
		in.closed = true
		return false, err
	}
	count := int(int16(binary.BigEndian.Uint16(head)))
	if count == -1 {
		in.closed = true
		if extra, _, err := in.take(1); err != nil || len(extra) > 0 {
			if err == nil {
				err = in.badBinary("received copy data after EOF marker")
			}
			return false, err
		}
		return false, nil
	}
	if count != len(in.columns) {
		return false, in.badBinary(
			"row field count is " + strconv.Itoa(count) + ", expected " + strconv.Itoa(len(in.columns)))
	}
	for i := range in.columns {
		if err := in.binaryField(row, i); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (in *Reader) binaryField(row, i int) error {
	c := in.columns[i]
	head, ok, err := in.take(4)
	if err != nil {
		return err
	}
	length := int32(0)
	if ok {
		length = int32(binary.BigEndian.Uint32(head))
	}
	switch {
	case !ok:
		return in.at(pgerror.New(pgerror.BadCopyFileFormat, "unexpected EOF in COPY data"), in.line, c.Name, nil)
	case length == -1:
		in.setNull(row, i)
		return nil
	case length < 0 || length > maxLineBytes:
		return in.at(pgerror.New(pgerror.BadCopyFileFormat, "invalid field size"), in.line, c.Name, nil)
	}
	value, ok, err := in.take(int(length))
	if err != nil {
		return err
	}
	if !ok {
		return in.at(pgerror.New(pgerror.BadCopyFileFormat, "unexpected EOF in COPY data"), in.line, c.Name, nil)
	}
	d, err := types.ParseClientBinary(in.env.Types, c.Type, value)
	if err == nil && c.Type.Typmod >= 0 {
		d, err = in.coerce(i, d)
	}
	if err == nil {
		err = in.env.Types.ReserveFor(d, &in.rowBytes)
	}
	if err != nil {
		return in.at(err, in.line, c.Name, nil)
	}
	in.batch.Columns[i].Set(row, d)
	return nil
}

// coerce applies the type modifier of column i to a value, as an assignment does. Binary input does not do that by
// itself.
func (in *Reader) coerce(i int, d types.Datum) (types.Datum, error) {
	t := in.columns[i].Type
	cast, ok := types.FindCast(t.WithTypmod(-1), t, types.AssignmentCast)
	if !ok {
		return d, nil
	}
	return cast.Eval(in.env.Types, d)
}

// binaryOutput builds the messages of COPY TO in the binary format.
type binaryOutput struct{ row []byte }

func (o *binaryOutput) header() []byte {
	return append([]byte(binarySignature), 0, 0, 0, 0, 0, 0, 0, 0)
}

func (o *binaryOutput) begin(fields int) {
	o.row = binary.BigEndian.AppendUint16(o.row[:0], uint16(fields))
}

func (o *binaryOutput) null() { o.row = append(o.row, 0xff, 0xff, 0xff, 0xff) }

func (o *binaryOutput) value(ctx *types.Context, t *types.T, d types.Datum) error {
	at := len(o.row)
	row, err := types.AppendClientBinary(append(o.row, 0, 0, 0, 0), ctx, t, d)
	if err != nil {
		return err
	}
	o.row = row
	binary.BigEndian.PutUint32(o.row[at:], uint32(len(o.row)-at-4))
	return nil
}

func (o *binaryOutput) trailer() []byte { return []byte{0xff, 0xff} }
