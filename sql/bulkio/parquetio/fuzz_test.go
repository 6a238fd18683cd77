package parquetio

import (
	"bytes"
	"errors"
	"testing"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// FuzzRead checks that a malformed file is refused with a SQLSTATE.
func FuzzRead(f *testing.F) {
	c, ts := &types.Context{Ctx: f.Context()}, []*types.T{types.Int4, types.Text}
	var seed bytes.Buffer
	w, err := NewWriter(c, &seed, []string{"k", "v"}, ts)
	if err != nil {
		f.Fatal(err)
	}
	if err := errors.Join(w.Row(vector.NewBatch(ts), 0, []int{0, 1}), w.End()); err != nil {
		f.Fatal(err)
	}
	if _, err := Open(bytes.NewReader(seed.Bytes()), int64(seed.Len())); err != nil {
		f.Fatal(err)
	}
	f.Add(seed.Bytes())
	f.Add([]byte("PAR1\x29\xfc\xff\xff\xff\xff\x07\x07\x00\x00\x00PAR1")) // a schema of two billion columns
	columns := []*catalog.Column{{Name: "k", Type: ts[0]}, {Name: "v", Type: ts[1]}}
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := Open(bytes.NewReader(data), int64(len(data)))
		if err == nil && len(file.Columns()) > 0 && file.Memory() > 0 {
			err = file.Read(c, columns, func(*vector.Batch) error { return nil })
		}
		if _, ok := errors.AsType[*pgerror.Error](err); err != nil && !ok {
			t.Errorf("the error has no SQLSTATE: %v", err)
		}
	})
}
