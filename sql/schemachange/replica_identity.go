package schemachange

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// setReplicaIdentity implements REPLICA IDENTITY.
func (a *alteration) setReplicaIdentity(c *parser.AlterCommand) error {
	t := a.table
	if c.Name != "" {
		if err := a.checkIdentityIndex(c.Name); err != nil {
			return err
		}
	}
	t.ReplicaIdentity = c.Value[0]
	if t.ReplicaIdentity == 'd' {
		t.ReplicaIdentity = 0
	}
	for _, ix := range t.Keys() {
		ix.ReplicaIdentity = ix.Name == c.Name
	}
	return nil
}

// checkIdentityIndex returns an error unless the named index identifies every row of the table.
func (a *alteration) checkIdentityIndex(name string) error {
	t := a.table
	ix := t.IndexNamed(name)
	refuse := func(code, kind string) error {
		return pgerror.Newf(code, "cannot use %s index %q as replica identity", kind, name)
	}
	switch {
	case ix == nil && a.env.catalog.NameTaken(t.Schema, name):
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not an index for table %q", name, t.Name)
	case ix == nil:
		return pgerror.Newf(pgerror.UndefinedObject, "index %q for table %q does not exist", name, t.Name)
	case !ix.Unique && !ix.Deferrable:
		return refuse(pgerror.WrongObjectType, "non-unique")
	case ix.Deferrable:
		return refuse(pgerror.FeatureNotSupported, "non-immediate")
	case slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool { return t.Column(k.Column).Computed != "" }):
		return refuse(pgerror.FeatureNotSupported, "expression")
	case ix.Predicate != 0:
		return refuse(pgerror.FeatureNotSupported, "partial")
	}
	for _, k := range ix.Columns {
		if c := t.Column(k.Column); !c.NotNull {
			return pgerror.Newf(pgerror.WrongObjectType,
				"index %q cannot be used as replica identity because column %q is nullable", name, c.Name)
		}
	}
	return nil
}
