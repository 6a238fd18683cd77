package transfer

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/bulkio/parquetio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// inputFiles are the files of an import, in one directory.
type inputFiles struct {
	store objectstore.Store
	files []objectstore.Entry
	// inParent is set if store is the parent of the import's location, which is then a file or a pattern.
	inParent bool
	// memory is charged for the rows that have been decoded ahead.
	memory budget.Pool
}

// findFiles lists the files at a location, which is a file, a pattern for files, or a directory. It sets r.Format if
// that is empty.
func (r *Request) findFiles(ctx context.Context, location objectstore.Store) (*inputFiles, error) {
	store, pattern := location.Parent()
	in := &inputFiles{store: store, inParent: true}
	entries, err := store.List(ctx, "")
	isLocation := func(e objectstore.Entry) bool { return e.IsDirectory && e.Name == pattern }
	// The credentials may be limited to the directory itself.
	if pattern == "" || slices.ContainsFunc(entries, isLocation) ||
		(err != nil && pgerror.Code(err) == pgerror.InsufficientPrivilege) {
		in, pattern = &inputFiles{store: location}, "[^._]*"
		entries, err = location.List(ctx, "")
	}
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		switch matches, _ := path.Match(pattern, e.Name); {
		case strings.HasPrefix(e.Name, startedPrefix):
			return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s holds an unfinished export", in.store)
		case matches && e.IsDirectory:
			return nil, pgerror.Unsupported("importing the subdirectory " + e.Name).
				WithHint("Select the files with a pattern such as *.csv.")
		case matches || e.Name == pattern:
			in.files = append(in.files, e)
		}
	}
	if len(in.files) == 0 {
		return nil, pgerror.Newf(pgerror.UndefinedFile, "there are no files at %s", location)
	}
	if r.Format == "" {
		r.Format = CSV
		if strings.HasSuffix(in.files[0].Name, "."+Parquet) {
			r.Format = Parquet
		}
	}
	return in, nil
}

func (s *Service) runImport(ctx context.Context, job *jobs.Job) error {
	r, store, err := openJob(job)
	if err != nil {
		return err
	}
	defer store.Close()
	in, err := r.findFiles(ctx, store)
	if err != nil {
		return err
	}
	in.memory = jobs.Memory(ctx)
	statement := &parser.Copy{From: true, Columns: r.Columns}
	if r.Format == Parquet && r.Columns == nil {
		first, err := parquetio.Open(&fileReader{ctx: ctx, store: in.store, file: in.files[0]}, in.files[0].Size)
		if err != nil {
			return inFile(err, in.files[0].Name)
		}
		statement.Columns = first.Columns()
	}
	return r.Login.run(ctx, s.node, hlc.Timestamp{},
		func(ctx context.Context, session feature.JobSession) error {
			t, err := findTable(ctx, session, r.Table)
			if err != nil {
				return err
			}
			schema, err := session.Transaction().SchemaByID(ctx, t.Schema)
			if err != nil {
				return err
			}
			session.WorkFor(t.Owner) // The owner has chosen the triggers, defaults and constraints.
			statement.Table = &parser.TableName{Schema: schema.Name, Name: t.Name}
			open := func(t *catalog.Table, columns []*catalog.Column) (copyio.Source, error) {
				source := s.newFileSource(ctx, r, in, t, columns)
				source.job = job
				job.Expect(source.bytes)
				return source, nil
			}
			rows, err := session.CopyFrom(ctx, statement, open)
			if err != nil {
				return err
			}
			return job.Succeed(ctx, session.Transaction().Txn(), fmt.Sprintf("imported %d rows into %s", rows, t.Name))
		})
}
