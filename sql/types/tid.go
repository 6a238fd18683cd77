package types

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// A tid is a pair of a block number and an offset. It is narrow if it fits PostgreSQL's 32 and 16 bits. Because the
// system column ctid holds a whole primary key (see rowenc.TID), block 0 also has wide values, whose offset is a larger
// number. They are in the offset and not in the block so that a client which reads a table in ranges of blocks finds
// every row.
//
// Datum.S holds the block in 4 bytes, the length of the offset in 3 bytes, and the offset without leading zero bytes.
// All three are big-endian, so the bytes sort as the values do. The exception is (0,65535), which no row has. Clients
// use it for the end of the block, so it is given the largest length and follows the wide values.
const tidHeaderBytes = 7

// maxOffsetDigits bounds the time that parsing takes. It is more than the largest key needs.
const maxOffsetDigits = 200_000

// NarrowTID returns the tid whose block and offset are the upper 32 and the lower 16 bits of a 48-bit number.
func NarrowTID(n int64) Datum {
	offset := []byte{byte(n >> 8), byte(n)}
	return makeTID(uint32(n>>16), offset)
}

// WideTID returns the tid in block 0 whose offset is a big-endian number.
func WideTID(offset []byte) Datum { return makeTID(0, offset) }

func makeTID(block uint32, offset []byte) Datum {
	for len(offset) > 0 && offset[0] == 0 {
		offset = offset[1:]
	}
	var scratch [48]byte
	n := len(offset)
	if block == 0 && string(offset) == "\xff\xff" {
		n = 1<<24 - 1
	}
	b := append(binary.BigEndian.AppendUint32(scratch[:0], block), byte(n>>16), byte(n>>8), byte(n))
	return String(string(append(b, offset...)))
}

// TID returns the argument of NarrowTID for a narrow tid, and the argument of WideTID for a wide one. wide is empty if
// the tid is narrow.
func (d Datum) TID() (narrow int64, wide string) {
	if len(d.S) < tidHeaderBytes {
		return 0, ""
	}
	offset := d.S[tidHeaderBytes:]
	if len(offset) > 2 {
		return 0, offset
	}
	for i := range len(offset) {
		narrow = narrow<<8 | int64(offset[i])
	}
	return int64(binary.BigEndian.Uint32([]byte(d.S[:4])))<<16 | narrow, ""
}

func parseTID(text string) (Datum, error) {
	s, opened := strings.CutPrefix(text, "(")
	s, closed := strings.CutSuffix(s, ")")
	first, second, _ := strings.Cut(s, ",")
	first, second = strings.TrimLeft(first, " "), strings.TrimLeft(second, " ")
	block, err := strconv.ParseInt(first, 10, 64)
	if !opened || !closed || err != nil || block < math.MinInt32 || block > math.MaxUint32 ||
		len(second) > maxOffsetDigits {
		return DNull, invalidInput(Tid, text)
	}
	offset, ok := new(big.Int).SetString(second, 10)
	if !ok || offset.Sign() < 0 || (block != 0 && offset.BitLen() > 16) {
		return DNull, invalidInput(Tid, text)
	}
	return makeTID(uint32(block), offset.Bytes()), nil
}

func appendTID(b []byte, d Datum) []byte {
	narrow, wide := d.TID()
	if wide == "" {
		return fmt.Appendf(b, "(%d,%d)", narrow>>16, narrow&math.MaxUint16)
	}
	return append(new(big.Int).SetBytes([]byte(wide)).Append(append(b, "(0,"...), 10), ')')
}

// appendTIDBinary refuses a wide tid, because some drivers would silently cut a longer encoding to six bytes.
func appendTIDBinary(b []byte, d Datum) ([]byte, error) {
	narrow, wide := d.TID()
	if wide != "" {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "tid value is too large for the binary format").
			WithDetail("The ctid of a row holds its primary key, which may need more than 48 bits.").
			WithHint("Cast the value to text, or request the text format.")
	}
	return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(b, uint32(narrow>>16)), uint16(narrow)), nil
}
