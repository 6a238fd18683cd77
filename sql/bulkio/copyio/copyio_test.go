package copyio

import (
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
)

var columnTypes = []*types.T{types.Int4, types.Text}

func asClientError(err error) *pgerror.Error {
	e, _ := errors.AsType[*pgerror.Error](err)
	return e
}

func setUp(t *testing.T, format string) (Env, *Format) {
	options := []parser.Option{{Name: "format", Value: format, HasValue: true, Position: parser.NoPosition}}
	f, err := ParseOptions(&parser.Copy{Options: options}, "")
	if err != nil {
		t.Fatal(err)
	}
	return Env{Types: &types.Context{Ctx: t.Context()}, Account: &limit.Account{}, ClientError: asClientError}, f
}

// read parses data for a table t (k int, v text). It delivers one byte at a time, so that every field is split.
func read(t *testing.T, format, data string) (*vector.Batch, error) {
	env, f := setUp(t, format)
	table := &catalog.Table{Header: catalog.Header{Name: "t"}}
	columns := []*catalog.Column{{Name: "k", Type: columnTypes[0]}, {Name: "v", Type: columnTypes[1]}}
	r := NewReader(env, f, table, columns, func() ([]byte, error) {
		if data == "" {
			return nil, io.EOF
		}
		piece := []byte(data[:1])
		data = data[1:]
		return piece, nil
	})
	b, err := r.Next(t.Context())
	if r.Close(); env.Account.Used() != 0 {
		t.Errorf("%d bytes are still charged", env.Account.Used())
	}
	return b, err
}

func write(t *testing.T, format string, b *vector.Batch) string {
	env, f := setUp(t, format)
	var out []byte
	w := NewWriter(env, f, columnTypes, func(data []byte) error {
		out = append(out, data...)
		return nil
	})
	defer w.Close()
	err := w.Begin([]string{"k", "v"})
	for i := range b.Length {
		err = errors.Join(err, w.Row(b, i, []int{0, 1}))
	}
	if err := errors.Join(err, w.End()); err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestRoundTrip(t *testing.T) {
	const text = "1\t\\N\n2\t\n3\ta,\"b\"\\n\\\\\n"
	rows, err := read(t, "text", text)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := write(t, "csv", rows), "1,\n2,\"\"\n3,\"a,\"\"b\"\"\n\\\"\n"; got != want {
		t.Errorf("CSV: got %q, want %q", got, want)
	}
	for _, format := range []string{"text", "csv", "binary"} {
		again, err := read(t, format, write(t, format, rows))
		if err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		if got := write(t, "text", again); got != text {
			t.Errorf("%s: got %q, want %q", format, got, text)
		}
	}
}

func TestErrorsNameTheLine(t *testing.T) {
	for _, c := range [][4]string{ // format, data, SQLSTATE, context
		{"text", "1\ta\n2\n", "22P04", `COPY t, line 2: "2"`},
		{"text", "x\ta\n", "22P02", `COPY t, line 1, column k: "x"`},
		{"text", "1\t\xff\n", "22021", "COPY t, line 1"},
		{"csv", "1,\"a", "22P04", `COPY t, line 1: "1,"a"`},
		{"binary", "not a signature", "22P04", ""},
	} {
		_, err := read(t, c[0], c[1])
		if e := asClientError(err); e == nil || !slices.Equal([]string{e.Code, e.Where}, c[2:]) {
			t.Errorf("%q: got %#v", c, e)
		}
	}
}
