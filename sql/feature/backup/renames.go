package backup

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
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
	scope = identify(scope, before).follow(scope, requested, before)
	for _, at := range slices.SortedFunc(maps.Keys(commits), hlc.Timestamp.Compare) {
		after, _, err := before.With(commits[at])
		if err != nil {
			return scope, err
		}
		scope, before = identify(scope, before).follow(scope, requested, after), after
	}
	return scope, nil
}

// objects has the IDs of the objects that a scope names, and 0 for those that do not exist.
type objects struct {
	// Databases begins with that of Scope.Database, which the displaced ones follow.
	Databases []catalog.ID `json:"databases"`
	Tables    []catalog.ID `json:"tables,omitempty"`
}

func identify(scope archive.Scope, im catalog.Image) *objects {
	o := &objects{make([]catalog.ID, 1+len(scope.Displaced)), make([]catalog.ID, len(scope.Tables))}
	for i, name := range append([]string{scope.Database}, scope.Displaced...) {
		if d, err := im.Database(name); err == nil {
			o.Databases[i] = d.ID
		}
	}
	for i, name := range scope.Tables {
		if d := relationNamed(im, scope.Database, name); d != nil {
			o.Tables[i] = d.Head().ID
		}
	}
	return o
}

// namesIn returns the names that the objects of a scope have in another schema. Those that it lacks keep theirs.
func (o *objects) namesIn(scope archive.Scope, im catalog.Image) archive.Scope {
	renamed := archive.Scope{Database: scope.Database, Tables: slices.Clone(scope.Tables)}
	if d, ok := im.Get(o.Databases[0]).(*catalog.Database); ok {
		renamed.Database = d.Name
	}
	for i, id := range o.Tables {
		if t, ok := im.Get(id).(*catalog.Table); ok {
			schema := im.Get(t.Schema).Head().Name
			renamed.Tables[i] = types.QuoteIdentifier(schema) + "." + types.QuoteIdentifier(t.Name)
		}
	}
	return renamed
}

// follow returns the scope of the objects as it is in a later schema.
func (o *objects) follow(scope, requested archive.Scope, later catalog.Image) archive.Scope {
	next := o.namesIn(scope, later)
	if _, err := later.Database(requested.Database); err == nil {
		next.Database = requested.Database
	}
	for i, name := range requested.Tables {
		if relationNamed(later, next.Database, name) != nil {
			next.Tables[i] = name
		}
	}
	for _, id := range o.Databases {
		if d, ok := later.Get(id).(*catalog.Database); ok && d.Name != next.Database && len(next.Tables) == 0 {
			next.Displaced = append(next.Displaced, d.Name)
		}
	}
	return next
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
