package catalog

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

// Locale is the locale of a database. It never changes.
type Locale struct {
	Provider byte `json:"provider"`
	// Collate and CType are LC_COLLATE and LC_CTYPE. Name is the locale of a provider other than libc.
	Collate string `json:"collate"`
	CType   string `json:"ctype"`
	Name    string `json:"name,omitempty"`
	// Tailored is that of the default collation's definition.
	Tailored bool `json:"tailored,omitempty"`
	// KeyVersion is the sortkey.Version of the database's index keys and partition bounds, under any collation.
	KeyVersion string `json:"keyVersion"`
}

// CLocale is the default locale of the databases of a new cluster.
var CLocale = Locale{Provider: types.LibcProvider, Collate: "C", CType: "C", KeyVersion: sortkey.Version}

// Collation returns the default collation of a database with the locale. The errors are those of
// types.CollationDefinition.Collation.
func (l Locale) Collation() (*types.Collation, error) {
	isC := func(name string) bool { return name == "C" || name == "POSIX" }
	if l.Provider == types.LibcProvider && isC(l.Collate) && isC(l.CType) {
		return nil, nil
	}
	return l.Definition().Collation()
}

// Definition returns the definition of the default collation of a database with the locale.
func (l Locale) Definition() types.CollationDefinition {
	d := types.CollationDefinition{
		OID: types.DefaultCollationOID, Name: "default", Provider: l.Provider, Locale: l.Name, Tailored: l.Tailored,
	}
	if l.Provider == types.LibcProvider {
		d.Locale, d.CType = l.Collate, l.CType
	}
	return d
}

// Collation returns the default collation of the database, which may be nil.
func (d *Database) Collation() *types.Collation {
	if d == nil {
		return nil
	}
	c, _ := d.Locale.Collation() // CREATE DATABASE has checked it.
	return c
}

// checkKeyVersion refuses a database whose indexes this program would search in the wrong order.
func (d *Database) checkKeyVersion() error {
	if d.Locale.KeyVersion == sortkey.Version {
		return nil
	}
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"database %q was created with collation version %q, but this program provides version %q",
		d.Name, d.Locale.KeyVersion, sortkey.Version).
		WithHint("Dump the database with the release of Cairn that created it, and restore the dump.")
}

// checkCollations returns error 42P21 unless the columns of d that have the default collation have that of their
// database. They might not if d is copied from another database.
func (x *Transaction) checkCollations(d Descriptor) error {
	columns := columnsOf(d)
	t, isType := d.(*Type)
	if isType && t.hasBase() {
		columns = []Column{{Type: t.Base}}
	}
	if len(columns) == 0 {
		return nil
	}
	database, ok := x.peek(DatabaseOf(d)).(*Database)
	for _, c := range columns {
		if ok && !c.Dropped && c.Type.CollationOID() == types.DefaultCollationOID &&
			c.Type.Collation != database.Collation() {
			return pgerror.Newf(pgerror.CollationMismatch, "%s was not made for the locale of database %q",
				Describe(d), database.Name).
				WithHint("Use a database with the same locale, or copy the data with pg_dump.")
		}
	}
	return nil
}
