package regex

import (
	"io"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/limit"
)

// uninterruptedSteps is the largest search, measured as text length times program size, that Go's regexp package may
// run without checking for cancellation. Such a search takes a few hundredths of a second at worst. Larger searches
// read the text through an interruptibleReader, which is slower than searching a string.
const uninterruptedSteps = 1 << 22

// ReaderIfLong returns a reader of the text if searching it with a program of the given size can take long, and else
// nil. The reader ends early if the statement is canceled, so the caller must check that after the search.
func ReaderIfLong(limiter limit.Limiter, text string, programSize int) io.RuneReader {
	if len(text)*programSize <= uninterruptedSteps {
		return nil
	}
	return &interruptibleReader{limiter, text}
}

// interruptibleReader is an io.RuneReader over a string that returns io.EOF early if the statement is canceled.
type interruptibleReader struct {
	limiter limit.Limiter
	rest    string
}

func (r *interruptibleReader) ReadRune() (rune, int, error) {
	if r.rest == "" || r.limiter.Interrupted() != nil {
		return 0, 0, io.EOF
	}
	c, size := utf8.DecodeRuneInString(r.rest)
	r.rest = r.rest[size:]
	return c, size, nil
}
