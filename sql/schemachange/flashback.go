package schemachange

import (
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
)

// A flashback returns tables or a database to an earlier time. docs/design/flashback.md explains the design.
//
//	flashback_scope.go, flashback_target.go   which descriptors return, and the schema that results
//	flashback_rights.go                       who may do that
//	flashback_rows.go, flashback_check.go     the differences between the rows; the constraints that they must satisfy
//	flashback_report.go                       the list of changes, where a preview ends
//	flashback_apply.go                        the writes

// FlashbackRequest describes a flashback in the current database.
type FlashbackRequest struct {
	At hlc.Timestamp
	// Tables is nil for the whole database.
	Tables []catalog.Name
	// Cascade includes the views, routines and foreign keys that would otherwise lose something on which they depend.
	Cascade bool
	// Preview makes all checks, but takes no locks and changes nothing.
	Preview bool
	// InUse has the tables of the session's running statements and open cursors.
	InUse []*catalog.Table
	// Progress receives a description of each step.
	Progress func(step string) error
}

// flashback is the plan of a flashback, and the state of its execution.
type flashback struct {
	*FlashbackRequest
	env *Env
	// target is the schema that results. Until the plan is applied, its indexes have the IDs of their source, so each
	// of its tables can be read at the timestamp of sourceOf.
	past, present, target schemaVersion

	// scope has the descriptors that return to their past, which for some means that they are dropped. keepsName has
	// those that the request calls by a name that they have got since.
	scope, keepsName map[catalog.ID]bool
	// regainedKeys has the foreign keys that come back to each table outside the scope, and lostKeys the OIDs of those
	// that such tables lose.
	regainedKeys map[catalog.ID][]catalog.ForeignKey
	lostKeys     map[catalog.ID]bool
	// skipped lists the former dependents of the scope that cannot come back.
	skipped []catalog.Address
	// changes has a clone of each descriptor of target that may differ from the present one, or nil if it is dropped.
	changes map[catalog.ID]catalog.Descriptor
	// advanced has the sequences that get a new position.
	advanced map[catalog.ID]bool
	// rows has the effect on each table of the scope, and on the large objects.
	rows map[catalog.ID]*catalog.RowChanges
}

// schemaVersion is the schema of the database at one timestamp.
type schemaVersion struct {
	catalog.Image
	at       hlc.Timestamp
	database *catalog.Database
	resolver *catalog.Transaction
	graph    *catalog.Graph
	// contents has the database and all its objects, including the temporary ones.
	contents []catalog.Descriptor
}

func (v *schemaVersion) table(id catalog.ID) *catalog.Table {
	t, _ := v.Get(id).(*catalog.Table)
	return t
}

func (env *Env) versionOf(ctx context.Context, im catalog.Image, at hlc.Timestamp) (v schemaVersion, err error) {
	current := env.catalog.CurrentDatabase()
	if current != nil {
		v.database, _ = im.Get(current.ID).(*catalog.Database)
	}
	if v.database == nil {
		return v, pgerror.Newf(pgerror.InvalidCatalogName, "database %q did not exist at that time",
			env.catalog.Names().Database).
			WithHint("To bring back a dropped database of the same name, rename this one first.")
	}
	v.Image, v.at, v.resolver = im, at, env.catalog.Seeing(im, v.database)
	v.graph = v.resolver.Graph(ctx, nil)
	v.contents, err = v.resolver.Find(ctx, catalog.ContentsOf(current.ID)...)
	v.contents = append(v.contents, v.database)
	return v, err
}

func (env *Env) versionAt(ctx context.Context, at hlc.Timestamp) (schemaVersion, error) {
	im, err := env.tx.manager.ImageAt(ctx, at)
	if err != nil {
		return schemaVersion{}, err
	}
	if err := env.catalog.RetainImage(im); err != nil {
		return schemaVersion{}, err
	}
	return env.versionOf(ctx, im, at)
}

// Flashback runs or previews a flashback. The transaction must not have changed anything (25001). The other errors are
// listed in docs/reference/history.md.
func (env *Env) Flashback(ctx context.Context, r *FlashbackRequest) (report *FlashbackReport, err error) {
	if env.tx.kv.HasWrites() || env.catalog.Changed() {
		return nil, pgerror.New(pgerror.ActiveSQLTransaction, "a flashback cannot follow uncommitted changes").
			WithHint("Commit first. To flash back several tables together, name them in one call.")
	}
	env.tx.autoCommit = false // Separate transactions would not see the rows that come back.
	err = env.catalog.RunChange(ctx, func() error {
		f, err := env.planFlashback(ctx, r)
		if err != nil {
			return err
		}
		if err := f.checkFormerOwners(ctx); err != nil {
			return err
		}
		if err := f.auditTables(); err != nil {
			return err
		}
		if err := f.countRows(ctx); err != nil {
			return err
		}
		if err := f.checkConstraints(ctx); err != nil {
			return err
		}
		report = f.report(ctx)
		if r.Preview {
			return nil
		}
		return f.apply(ctx)
	})
	return report, err
}

// planFlashback finds the target schema. That can change until its tables are locked, so the search is repeated until
// it needs no more locks.
func (env *Env) planFlashback(ctx context.Context, r *FlashbackRequest) (*flashback, error) {
	past, err := env.versionAt(ctx, r.At)
	if err != nil {
		return nil, err
	}
	for held := map[catalog.ID]lock.Mode{}; ; {
		f := &flashback{
			FlashbackRequest: r, env: env, past: past, scope: map[catalog.ID]bool{}, keepsName: map[catalog.ID]bool{},
			regainedKeys: map[catalog.ID][]catalog.ForeignKey{}, lostKeys: map[catalog.ID]bool{},
			advanced: map[catalog.ID]bool{}, rows: map[catalog.ID]*catalog.RowChanges{},
		}
		for _, step := range []func(context.Context) error{
			f.readPresent, f.selectRoots, f.completeScope, f.continueCounters, f.authorize,
		} {
			if err := step(ctx); err != nil {
				return nil, err
			}
		}
		if r.Preview {
			return f, nil
		}
		if more, err := f.lock(ctx, held); err != nil || !more {
			return f, err
		}
	}
}

func (f *flashback) readPresent(ctx context.Context) (err error) {
	env := f.env
	var now hlc.Timestamp
	if f.Preview {
		err = env.tx.db.PassBarrier(ctx)
		now = env.tx.db.Clock().Now()
	} else {
		now, err = env.catalog.Overtake(ctx)
	}
	if err != nil {
		return err
	}
	if now.Less(f.At) {
		return pgerror.New(pgerror.InvalidParameterValue, "the time of a flashback must not be in the future")
	}
	if env.auth.rights, err = env.catalog.Rights(ctx, env.auth.user); err != nil {
		return err
	}
	f.present, err = env.versionAt(ctx, now)
	return err
}

// lockModes returns the locks that the plan needs. A table can still be read if only its rows change.
func (f *flashback) lockModes(ctx context.Context) (map[catalog.ID]lock.Mode, error) {
	modes := map[catalog.ID]lock.Mode{}
	for _, k := range f.crossingKeys() {
		for _, id := range append(f.target.family(k.ReferencedTable), k.Table) {
			modes[id] = lock.ShareRowExclusive
		}
	}
	rebounded, err := f.reboundedPartitions(ctx)
	for id, d := range f.changes {
		t, isTable := d.(*catalog.Table)
		switch now := f.present.Get(id); {
		case now == nil || now.Kind() == catalog.SequenceKind:
			modes[id] = lock.ShareRowExclusive
		case !catalog.HasRowType(now):
		case !isTable || f.redefines(id) || len(f.copiedIndexes(t)) > 0:
			modes[id] = lock.AccessExclusive
		case f.scope[id]:
			modes[id] = lock.Exclusive
		default:
			modes[id] = lock.ShareRowExclusive
		}
	}
	for _, t := range rebounded {
		modes[t.ID] = lock.AccessExclusive
	}
	return modes, err
}

// lock takes the locks of the plan that are not held yet, adds them to held, and reports whether there were any.
func (f *flashback) lock(ctx context.Context, held map[catalog.ID]lock.Mode) (more bool, _ error) {
	modes, err := f.lockModes(ctx)
	if err != nil {
		return false, err
	}
	var dropped []catalog.ID
	wanted := map[lock.Mode][]catalog.Relation{}
	for _, id := range slices.Sorted(maps.Keys(modes)) {
		if held[id] >= modes[id] {
			continue
		}
		more, held[id] = true, modes[id]
		if r, ok := f.present.Get(id).(catalog.Relation); ok {
			wanted[modes[id]] = append(wanted[modes[id]], r)
		} else {
			dropped = append(dropped, id)
		}
	}
	if !more {
		return false, nil
	}
	if err := f.Progress("locking the tables"); err != nil {
		return false, err
	}
	if err := f.env.catalog.LockDropped(ctx, dropped); err != nil {
		return false, err
	}
	for _, mode := range slices.Backward(slices.Sorted(maps.Keys(wanted))) {
		if err := f.env.catalog.LockForSchemaChange(ctx, mode, wanted[mode]...); err != nil {
			return false, err
		}
	}
	return true, nil
}
