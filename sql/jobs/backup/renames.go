package backup

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs/backup/archive"
	"github.com/cairndb/cairn/sql/types"
)

// A scope has names, and the objects that have those names are always backed up. If an object is renamed and none
// takes its name, the scope follows it. A whole database stays in the scope even if another one takes its name. Only a
// backup changes the scope of a location, so a continuous archive starts one when it meets such a rename.

// followRenames returns a scope as it is after the versions of descriptors in a history that are newer than since.
// before is the schema at that time, and requested has the names that the user has given.
func (h *history) followRenames(
	scope, requested archive.Scope, before catalog.Image, since hlc.Timestamp,
) (archive.Scope, error) {
	if scope.Database == "" || faultinject.Broken(faultinject.SchedulesFollowRenames) {
		return scope, nil
	}
	commits := map[hlc.Timestamp][]kvpb.KeyValue{}
	for _, v := range h.in(catalog.DescriptorSpan()) {
		if since.Less(v.Timestamp) {
			commits[v.Timestamp] = append(commits[v.Timestamp], v)
		}
	}
	scope = followCommit(scope, requested, before, before)
	for _, at := range slices.SortedFunc(maps.Keys(commits), hlc.Timestamp.Compare) {
		after, _, err := before.With(commits[at])
		if err != nil {
			return scope, err
		}
		scope, before = followCommit(scope, requested, before, after), after
	}
	return scope, nil
}

// followCommit returns a scope as it is after one schema change. An object that is gone keeps its last name.
func followCommit(scope, requested archive.Scope, before, after catalog.Image) archive.Scope {
	next := archive.Scope{Database: cmp.Or(databaseNameIn(after, before, scope.Database), scope.Database)}
	if _, err := after.Database(requested.Database); err == nil {
		next.Database = requested.Database
	}
	for i, name := range scope.Tables {
		if relationNamed(after, next.Database, requested.Tables[i]) != nil {
			name = requested.Tables[i]
		} else {
			name = cmp.Or(tableNameIn(after, before, scope.Database, name), name)
		}
		next.Tables = append(next.Tables, name)
	}
	if len(scope.Tables) > 0 {
		return next
	}
	for _, old := range append([]string{scope.Database}, scope.Displaced...) {
		if name := databaseNameIn(after, before, old); name != "" && name != next.Database {
			next.Displaced = append(next.Displaced, name)
		}
	}
	return next
}

// translate returns the names in the schema to of the objects that a scope names in the schema from.
func translate(scope archive.Scope, to, from catalog.Image) archive.Scope {
	translated := archive.Scope{Database: cmp.Or(databaseNameIn(to, from, scope.Database), scope.Database)}
	for _, name := range scope.Tables {
		translated.Tables = append(translated.Tables, cmp.Or(tableNameIn(to, from, scope.Database, name), name))
	}
	return translated
}

// databaseNameIn returns the name in the schema to of a database of the schema from, or "" if either lacks it.
func databaseNameIn(to, from catalog.Image, name string) string {
	d, err := from.Database(name)
	if err != nil || to.Get(d.ID) == nil {
		return ""
	}
	return to.Get(d.ID).Head().Name
}

// tableNameIn is like databaseNameIn for the SQL name of a table.
func tableNameIn(to, from catalog.Image, database, name string) string {
	d := relationNamed(from, database, name)
	if d == nil {
		return ""
	}
	t, ok := to.Get(d.Head().ID).(*catalog.Table)
	if !ok {
		return ""
	}
	return types.QuoteIdentifier(to.Get(t.Schema).Head().Name) + "." + types.QuoteIdentifier(t.Name)
}

// relationNamed returns the relation with a SQL name, or nil.
func relationNamed(im catalog.Image, database, text string) catalog.Descriptor {
	d, errDatabase := im.Database(database)
	name, errName := parseName(text)
	if errDatabase != nil || errName != nil {
		return nil
	}
	name.Schema = cmp.Or(name.Schema, catalog.PublicSchemaName)
	return im.Relation(d.ID, name)
}
