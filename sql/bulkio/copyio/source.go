package copyio

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Source supplies the rows of a COPY FROM. Reader implements it and describes the methods.
type Source interface {
	ReadAhead(context.Context) bool
	Next(context.Context) (*vector.Batch, error)
	ForgetLines()
	Locate(*pgerror.Error) error
	Close()
}

// OpenSource returns the Source for some columns of a table.
type OpenSource func(*catalog.Table, []*catalog.Column) (Source, error)

// Take is Next for the data of a file. The batch stays valid, and the end marker \. is an error, because the rest of
// the file would be lost.
func (in *Reader) Take(ctx context.Context) (*vector.Batch, error) {
	b, err := in.Next(ctx)
	in.batch = nil
	if err == nil && in.closed {
		err = in.at(pgerror.New(pgerror.BadCopyFileFormat, `the value \. must be quoted`), in.line, "", nil)
	}
	return b, err
}
