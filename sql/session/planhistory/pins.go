package planhistory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// These limit the number of a database's pins and the total length of their hints, because every node caches them.
const maxPins, maxPinBytes = 1000, 512 << 10

func init() {
	feature.Function{
		OID: 9171, Name: "pin_plan", Parameters: "queryid int8, planid int8, hints text, database text", Required: 1,
		Public: true, Writes: true, RetrySafe: true, Result: types.Text, Call: pinPlan,
	}.Register()
	feature.Function{
		OID: 9172, Name: "unpin_plan", Parameters: "queryid int8, database text", Required: 1,
		Public: true, Writes: true, RetrySafe: true, Result: types.Boolean, Call: unpinPlan,
	}.Register()
	feature.Function{
		OID: 9173, Name: "query_id", Parameters: "query text", Required: 1, Public: true, RetrySafe: true,
		Result: types.Int8,
		Call: func(_ context.Context, _ feature.Session, a *feature.Arguments) (types.Datum, error) {
			id := postgres.QueryID(a.Text("query"))
			return types.Int(id), a.Err
		},
	}.Register()
}

// ownedDatabase returns the database that the arguments name. The errors are 3D000 and 42501.
func ownedDatabase(ctx context.Context, s feature.Session, a *feature.Arguments) (*catalog.Database, error) {
	name := cmp.Or(a.Text("database"), s.CurrentDatabase())
	rights, errRights := s.Rights(ctx)
	d, err := s.Transaction().DatabaseNamed(ctx, name)
	switch err := cmp.Or(a.Err, errRights, err); {
	case err != nil:
		return nil, err
	case d == nil:
		return nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", name)
	case !rights.Owns(d):
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of database %s", name)
	}
	return d, nil
}

func pinPlan(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	pin := catalog.Pin{
		QueryID: a.Get("queryid").I, Hints: strings.Clone(strings.TrimSpace(a.Text("hints"))), By: s.CurrentUser(),
		At: datetime.TimestampOf(s.Node().Now()),
	}
	written := !a.Get("hints").Null
	if written && !a.Get("planid").Null {
		a.Refuse("planid", "be null if hints are given")
	}
	if inner, ok := strings.CutPrefix(pin.Hints, "/*+"); ok {
		pin.Hints = strings.TrimSpace(strings.TrimSuffix(inner, "*/"))
	}
	d, err := ownedDatabase(ctx, s, a)
	if err == nil && !written {
		err = takeFromHistory(ctx, s, d, a.Get("planid"), &pin)
	}
	if err != nil {
		return types.DNull, err
	}
	indexes, err := indexNames(ctx, s, d)
	if err != nil {
		return types.DNull, err
	}
	problem := problemOf(pin.Hints, indexes)
	if problem != "" {
		return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "cannot pin the plan: %s", problem)
	}
	return types.String(pin.Hints), replacePin(ctx, s, d, pin.QueryID, pin)
}

// takeFromHistory completes a pin with a plan of its statement, which is the latest if planID is NULL.
func takeFromHistory(
	ctx context.Context, s feature.Session, d *catalog.Database, planID types.Datum, pin *catalog.Pin,
) error {
	r, err := newReader(ctx, s)
	if err != nil {
		return err
	}
	e, err := r.latest(ctx, d, pin.QueryID, func(e entry) bool {
		return r.sees(e.key) && (planID.Null || planID.I == e.ID)
	})
	if err != nil {
		return err
	}
	if e.ID == 0 {
		return pgerror.Newf(pgerror.UndefinedObject, "statement %d has no such plan in database %q", pin.QueryID,
			d.Name).WithHint("See cairn.plan_history.")
	}
	descriptions, err := r.describe(ctx, e)
	if err == nil {
		pin.PlanID, pin.Hints = e.ID, descriptions[0].Hints
	}
	return err
}

func unpinPlan(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	d, err := ownedDatabase(ctx, s, a)
	if err != nil || d.Pin(a.Get("queryid").I) == nil {
		return types.Bool(false), err
	}
	return types.Bool(true), replacePin(ctx, s, d, a.Get("queryid").I)
}

// replacePin removes the pin of a statement, and adds the one that may be given. The error is 54000 at the limits.
func replacePin(ctx context.Context, s feature.Session, d *catalog.Database, query int64, pin ...catalog.Pin) error {
	d = catalog.Clone(d)
	d.Pins = slices.DeleteFunc(slices.Clone(d.Pins), func(p catalog.Pin) bool { return p.QueryID == query })
	d.Pins = append(d.Pins, pin...)
	bytes := 0
	for _, p := range d.Pins {
		bytes += len(p.Hints)
	}
	if len(d.Pins) > maxPins || bytes > maxPinBytes {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "a database can have at most %d pins with %d kB of hints",
			maxPins, maxPinBytes>>10)
	}
	m, end := s.BeginMaintenance()
	defer end()
	return m.WriteDescriptor(ctx, d)
}

// indexNames returns the names of the indexes that the queries in a database can use.
func indexNames(ctx context.Context, s feature.Session, d *catalog.Database) (map[string]bool, error) {
	all, err := s.Transaction().EveryDescriptor(ctx)
	names := map[string]bool{}
	for _, t := range catalog.Only[*catalog.Table](all) {
		if t.Database != d.ID {
			continue
		}
		names[t.Primary.Name] = true
		for _, ix := range t.PublicIndexes() {
			names[ix.Name] = true
		}
	}
	return names, err
}

// problemOf returns the reason why no statement could follow some hints, or "".
func problemOf(hints string, indexes map[string]bool) string {
	if hints == "" {
		return "there are no hints"
	}
	for _, h := range hint.Parse(hints).List {
		if h.Problem != "" {
			return h.Text + ": " + h.Problem
		}
		for _, name := range h.Indexes {
			if !indexes[name] {
				return fmt.Sprintf("%s: index %q does not exist", h.Text, name)
			}
		}
	}
	return ""
}
