// Package branches is the SQL interface of branches: cairn.create_branch, cairn.preview_branch and cairn.branches.
// Package catalog decides what a branch contains and who may create it, and package schemachange copies the rows. See
// docs/design/branches.md.
package branches

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// signature is one of the two forms of each function.
type signature struct {
	oid types.OID
	// timeType is the type of as_of. A text has the notations of AS OF SYSTEM TIME.
	timeType string
	required int
}

func init() {
	for _, s := range []signature{{9270, "text", 2}, {9272, "timestamptz", 3}} {
		parameters := "name text, parent text, as_of " + s.timeType
		feature.Function{
			OID: s.oid, Name: "create_branch", Parameters: parameters + ", progress bool", Required: s.required,
			Public: true, Writes: true, RetrySafe: true, Result: types.TimestampTZ, Call: s.create,
		}.Register()
		feature.Function{
			OID: s.oid + 1, Name: "preview_branch", Parameters: parameters, Required: s.required,
			Public: true, RetrySafe: true, Columns: "kind text, object text, action text, bytes int8", Rows: s.preview,
		}.Register()
	}
	feature.View{
		Name: "branches", Columns: "name text, parent text, as_of timestamptz, created timestamptz, owner text",
		Public: true, Rows: branchRows,
	}.Register()
}

// plan checks the arguments and the privileges, and returns the parent and the descriptor of the branch.
func (form signature) plan(
	ctx context.Context, s feature.Session, a *feature.Arguments,
) (_ *catalog.Original, _ *catalog.Database, err error) {
	r := catalog.BranchRequest{Name: a.Text("name"), Parent: a.Text("parent"), Creator: s.CurrentUser()}
	if len(r.Name) > catalog.MaxNameLengthBytes {
		return nil, nil, pgerror.Newf(pgerror.NameTooLong, "the name of a branch must have at most %d bytes",
			catalog.MaxNameLengthBytes)
	}
	at := a.Get("as_of")
	switch {
	case at.Null:
	case form.timeType == "text":
		r.At, err = asof.Parse(s.Evaluation(), at.S)
	default:
		r.At, err = asof.At(s.Node().DB.Clock(), at.I)
	}
	if err != nil {
		return nil, nil, err
	}
	if !at.Null && r.At.IsEmpty() {
		a.Refuse("as_of", "be after 1970")
	}
	if a.Err != nil {
		return nil, nil, a.Err
	}
	parent, branch, err := s.Transaction().PlanBranch(ctx, r)
	return parent, branch, s.Transaction().ExplainLostHistory(ctx, err, r.Parent)
}

// create creates a branch, and returns the time whose state it has.
func (form signature) create(ctx context.Context, s feature.Session, a *feature.Arguments) (at types.Datum, _ error) {
	var progress schemachange.CopyProgress
	if a.Flag("progress", false) {
		progress = func(done, total int64) error {
			return s.ReportProgress(fmt.Sprintf("copied %d of %d bytes", done, total))
		}
	}
	maintenance, end := s.BeginMaintenance()
	defer end()
	err := maintenance.ChangeSchemaAlone(ctx, "cairn.create_branch()",
		func(ctx context.Context, _ *catalog.Transaction, env *schemachange.Env) ([]catalog.RowChanges, error) {
			parent, branch, err := form.plan(ctx, s, a)
			if err != nil {
				return nil, err
			}
			at = s.Node().ShowTime(parent.At.Time())
			return nil, env.CopyDatabase(ctx, parent, branch, progress)
		})
	return at, s.Transaction().ExplainLostHistory(ctx, err, a.Text("parent"))
}

// preview lists the data that a branch would copy, and the ways in which it would differ from its parent.
func (form signature) preview(ctx context.Context, s feature.Session, a *feature.Arguments) (feature.RowList, error) {
	parent, branch, err := form.plan(ctx, s, a)
	if err != nil {
		return nil, err
	}
	if err := schemachange.CheckCopy(ctx, s.Transaction(), parent, branch.Name); err != nil {
		return nil, err
	}
	var rows feature.RowList
	err = s.Transaction().ReadOriginal(ctx, parent, func(past *catalog.Transaction) error {
		for _, t := range catalog.Only[*catalog.Table](parent.Objects) {
			size, err := sizeOf(ctx, s.Node(), past, t)
			if err != nil {
				return err
			}
			if !parent.IsUnbranched(t) {
				rows = append(rows, previewRow(catalog.KindName(t), parent.QualifiedName(t), "copy", types.Int(size)))
			}
		}
		size, err := sizeOf(ctx, s.Node(), past, catalog.LargeObjectTable(parent.Database.ID))
		if size > 0 {
			rows = append(rows, previewRow("large objects", "", "copy", types.Int(size)))
		}
		return err
	})
	return append(rows, differences(parent, branch)...), err
}

func previewRow(kind, object, action string, bytes types.Datum) []types.Datum {
	return []types.Datum{types.String(kind), systemtable.TextOrNull(object), types.String(action), bytes}
}

// sizeOf estimates the bytes of a table with its indexes. The size on disk is a lower bound for a table whose present
// number of rows says nothing, because it has been emptied or dropped since.
func sizeOf(ctx context.Context, n *feature.Node, past *catalog.Transaction, t *catalog.Table) (int64, error) {
	estimate, err := past.EstimateBytes(ctx, t, append([]*catalog.Index{&t.Primary}, t.PublicIndexes()...))
	if err != nil || estimate == 0 {
		return 0, err
	}
	var onDisk int64
	for _, prefix := range t.DataPrefixes() {
		_, size, err := n.DB.Sample(ctx, kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}, 0)
		if err != nil {
			return 0, err
		}
		onDisk += size
	}
	return max(estimate, onDisk), nil
}

// differences returns the rows of a preview that have no size.
func differences(parent *catalog.Original, branch *catalog.Database) (rows feature.RowList) {
	add := func(kind, object, action string) { rows = append(rows, previewRow(kind, object, action, types.DNull)) }
	for _, d := range parent.Objects {
		switch d := d.(type) {
		case *catalog.Table:
			if parent.IsUnbranched(d) {
				add("cron jobs", "", "disable")
			} else if d.Expiry() != nil {
				add("row TTL job", parent.QualifiedName(d), "disable")
			}
		case *catalog.Function:
			if d.SecurityDefiner && parent.HasChanged(d) {
				add("SECURITY DEFINER routine", parent.QualifiedName(d), "bring back")
			}
		}
	}
	for _, setting := range parent.Database.Settings {
		if !slices.Contains(branch.Settings, setting) {
			name, _, _ := strings.Cut(setting, "=")
			add("setting", name, "omit")
		}
	}
	for _, subscription := range parent.Database.Subscriptions {
		add("subscription", subscription.Name, "omit")
	}
	add("changefeeds, slots and backup schedules", "", "omit")
	add("CONNECT of other roles", "", "omit")
	return rows
}

func branchRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	all, err := catalog.Find[*catalog.Database](ctx, s.Transaction(), catalog.Databases())
	for _, d := range all {
		if err == nil && d.Branch != nil {
			err = emit(types.String(d.Name), types.String(d.Branch.Parent), s.Node().ShowTime(d.Branch.At.Time()),
				s.Node().ShowTime(d.Branch.Created), types.String(d.Owner))
		}
	}
	return err
}
