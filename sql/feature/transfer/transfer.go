// Package transfer implements the jobs that import and export CSV and Parquet files.
//
//	export of a table:  its ranges at one timestamp ─→ tasks on all nodes ─→ files
//	export of a query:  the query at one timestamp ─→ files
//	import, bulk load:  groups of files ─→ tasks on all nodes ─→ new indexes, which one COPY publishes
//	other imports:      files ─→ concurrent decoders ─→ one COPY
//
// The COPY of an import commits together with the job's success.
//
// The package does not check privileges. Only superusers may be allowed to call it.
package transfer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Login has the properties of the session that has started a job.
type Login struct {
	User     string            `json:"user"`
	Database string            `json:"database"`
	Settings map[string]string `json:"settings"`
	// DatabaseID finds the database after a rename. It is 0 in a job of release 0.1.0.
	DatabaseID catalog.ID `json:"databaseID,omitempty"`
}

// run calls fn in a session whose transaction runs once, because the job retries. Unless the timestamp is empty, the
// transaction is a historical one.
func (l Login) run(
	ctx context.Context, n *feature.Node, asOf hlc.Timestamp, fn func(context.Context, feature.JobSession) error,
) error {
	login := feature.Login{
		Database: l.Database, Activity: "import or export", Settings: l.Settings, AsOf: asOf, Once: true,
	}
	err := n.Read(ctx, catalog.Names{}, func(x *catalog.Transaction) error {
		all, err := x.Databases(ctx)
		if err != nil || l.DatabaseID == 0 {
			return err
		}
		i := slices.IndexFunc(all, func(d *catalog.Database) bool { return d.ID == l.DatabaseID })
		if i < 0 {
			return pgerror.Newf(pgerror.InvalidCatalogName, "database %q has been dropped", l.Database)
		}
		login.Database = all[i].Name
		return nil
	})
	if err != nil {
		return err
	}
	return n.InSession(ctx, login, fn)
}

// The formats of files.
const (
	CSV     = "csv"
	Parquet = "parquet"
)

// Request describes an import or an export.
type Request struct {
	Login    Login  `json:"login"`
	Location string `json:"location"` // as for objectstore.Open
	// Format may be empty. An export then writes CSV, and an import goes by the name of its first file.
	Format string `json:"format,omitempty"`
	// Options are those of COPY for CSV.
	Options []parser.Option `json:"options,omitempty"`
	// Table is 0 for the export of a Query.
	Table   catalog.ID `json:"table,omitempty"`
	Query   string     `json:"query,omitempty"`
	Columns []string   `json:"columns,omitempty"` // only for an import
}

// Service starts imports and exports, and runs their jobs on one node. It is safe for concurrent use.
type Service struct{ node *feature.Node }

// The kinds of jobs. The names are stored and must not change.
const (
	Import = "import"
	Export = "export"
)

// newService registers the jobs of this package.
func newService(n *feature.Node) *Service {
	s := &Service{n}
	n.Jobs.RegisterOperation(Import, jobs.Operation{Run: s.runImport, Task: jobs.TaskFunc(s.loadFiles)})
	n.Jobs.RegisterOperation(Export,
		jobs.Operation{Run: s.runExport, Task: jobs.TaskFunc(s.exportFile), Cleanup: s.endExport})
	return s
}

// Submit creates a job of the kind Import or Export in t, and returns its ID. subject names the table or the query for
// users. The error is 0A000 for an unknown format, and 22023 for an option of CSV with Parquet. It also fails if the
// options are invalid or the location cannot be reached.
func (s *Service) Submit(ctx context.Context, t *txn.Txn, kind, subject string, r *Request) (int64, error) {
	store, err := objectstore.Open(r.Location)
	if err != nil {
		return 0, err
	}
	defer store.Close()
	direction := "to"
	if kind == Import {
		direction = "from"
		_, err = r.findFiles(ctx, store)
	} else {
		r.Format = cmp.Or(r.Format, CSV)
		err = requireEmpty(ctx, store, "")
	}
	if err != nil {
		return 0, err
	}
	switch {
	case r.Format != CSV && r.Format != Parquet:
		return 0, pgerror.Unsupported(fmt.Sprintf("the format %q", r.Format)).WithHint("Use csv or parquet.")
	case r.Format == Parquet && len(r.Options) > 0:
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "the option %s applies only to CSV", r.Options[0].Name)
	}
	if _, err := r.csvFormat(kind); err != nil {
		return 0, err
	}
	description := fmt.Sprintf("%s %s %s %s", kind, subject, direction, store)
	return s.node.Jobs.Submit(ctx, t, kind, description, r.Login.User, r)
}

// csvFormat returns the options of a CSV file. It has a header by default, which an import checks, because columns in
// another order would otherwise be loaded without an error.
func (r *Request) csvFormat(kind string) (*copyio.Format, error) {
	options := append([]parser.Option{{Name: "format", Value: CSV, HasValue: true}}, r.Options...)
	if !slices.ContainsFunc(options, func(o parser.Option) bool { return o.Name == "header" }) {
		options = append(options, parser.Option{Name: "header", Value: "match", HasValue: kind == Import})
	}
	return copyio.ParseOptions(&parser.Copy{From: kind == Import, Options: options}, "")
}

// openJob returns the request of a job and its store, which the caller must close.
func openJob(job *jobs.Job) (*Request, objectstore.Store, error) {
	r := &Request{}
	if err := json.Unmarshal(job.Payload, r); err != nil {
		return nil, nil, err
	}
	store, err := objectstore.Open(r.Location)
	return r, store, err
}

// findTable returns a table that a job names by its ID.
func findTable(ctx context.Context, s feature.JobSession, id catalog.ID) (*catalog.Table, error) {
	r, err := s.Transaction().Unlocked().RelationByID(ctx, id)
	if t, ok := r.(*catalog.Table); ok || err != nil {
		return t, err
	}
	return nil, pgerror.New(pgerror.UndefinedTable, "the table of the job has been dropped")
}
