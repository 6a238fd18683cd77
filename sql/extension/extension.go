// Package extension registers the extensions that are built into Cairn. Each is a folder below this one, which calls
// Register from an init function. Only sql/feature/builtin imports those folders, so deleting one and its line there
// removes the extension.
//
//	Definition ─▶ Register ─┬─▶ sql/types         the extension with its types, functions, operators and casts
//	                        ├─▶ sql/table/access  its index methods and operator classes
//	                        └─▶ sql/settings      its settings
//
// The rest of the server never looks at the name of an extension's member, only at what the member declares.
// docs/contributing.md has an example, and docs/design/extensions.md explains the design.
package extension

import (
	"embed"
	"fmt"

	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

// Definition describes an extension. Only its name and a version are required.
type Definition struct {
	types.Extension
	// Tables has the files that test/sql/tables generates for an extension that PostgreSQL has too. They are
	// functions.tsv, operators.tsv, casts.tsv and classes.tsv, and each is optional.
	Tables embed.FS
	// Functions implements the rows of functions.tsv. See functions.Definitions.RegisterMembers.
	Functions func(functions.Definitions)
	// Overloads are functions that are declared here instead of in a table.
	Overloads []types.Overload
	// Indexes implements the rows of classes.tsv.
	Indexes  access.Support
	Settings []settings.OfExtension
}

// Register adds an extension to the server. It must only be called from init functions, and panics if the definition
// is inconsistent.
func Register(d Definition) {
	types.RegisterExtension(&d.Extension)
	implementations := functions.Definitions{}
	if d.Functions != nil {
		d.Functions(implementations)
	}
	implementations.RegisterMembers(d.table("functions.tsv"))
	for _, o := range d.Overloads {
		if o.OID.Extension() != &d.Extension {
			panic(fmt.Sprintf("extension: %s has the OID %d, which is not one of those of %s", o.Name, o.OID, d.Name))
		}
		types.Register(o)
	}
	registerCasts(d.table("casts.tsv"))
	registerOperators(d.table("operators.tsv"))
	access.Register(d.Name, d.table("classes.tsv"), d.Indexes)
	for _, s := range d.Settings {
		settings.Register(s)
	}
}

// table returns the contents of one of the Tables, or "" if there is no such file.
func (d *Definition) table(name string) string {
	text, _ := d.Tables.ReadFile(name)
	return string(text)
}

func registerCasts(table string) {
	contexts := map[string]types.CastContext{
		"i": types.ImplicitCast, "a": types.AssignmentCast, "e": types.ExplicitCast,
	}
	for _, row := range pgdata.Rows(table) {
		context, function := contexts[row[2]], types.MustOID(row[3])
		if function == 0 {
			types.RegisterRelabeling(functions.TypeNamed(row[0]), functions.TypeNamed(row[1]), context)
		} else {
			types.RegisterCast(function, context)
		}
	}
}

func registerOperators(table string) {
	for _, row := range pgdata.Rows(table) {
		o := *types.MemberByOID(types.MustOID(row[2]))
		o.Procedure, o.ProcedureOID, o.OID = o.Name, o.OID, types.MustOID(row[0])
		o.Commutator, o.Negator = types.MustOID(row[3]), types.MustOID(row[4])
		o.Mergeable, o.Hashable, o.Compares = row[5] == "t", row[6] == "t", types.Comparison(row[7])
		types.RegisterOperator(row[1], o)
	}
}
