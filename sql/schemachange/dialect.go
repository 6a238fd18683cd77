package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// Dialect is what DDL needs to know about a dialect other than PostgreSQL's: its grammar and its types. Its parser
// translates one statement into a parser.DDLBatch of ordinary statements. The files dialect_*.go implement the
// subcommands and options that only such statements have.
type Dialect interface {
	// Grammar returns the parser for declaration.View.Mode. The body of a function has the mode 0.
	Grammar(mode uint16) parser.Grammar

	// HasType reports whether the dialect has an equivalent of a type.
	HasType(*types.T) bool
	// StorageType returns the type in which a declared type is stored, without a collation.
	StorageType(*declaration.Type) *types.T
	// Meaning returns declaration.Read.Meaning for a type.
	Meaning(*types.T) string

	// Collation returns the collation of a column definition that has Declared but names none, and a notice or "". old
	// is the column that the definition replaces, or nil. A nil result keeps its collation.
	Collation(t *catalog.Table, d *parser.ColumnDefinition, old *catalog.Column) (_ []string, notice string, _ error)
	// ImplicitDefault returns the value that existing rows get in a new NOT NULL column, or NULL if there is none.
	ImplicitDefault(*catalog.Column) types.Datum
	// ConvertDefault adds the conversion to a declared type to the expression of a default.
	ConvertDefault(parser.Expression, *declaration.Type) parser.Expression
	// Redefine decides what replacing the definition of a column involves. uses are the table's expressions that use
	// the column. The error is 0A000 if they would become wrong.
	Redefine(old, next *catalog.Column, sameEncoding bool, uses []catalog.StoredSQL) (Redefinition, error)

	// RestoreColumn reads the declaration of a table's column from a dump. Errors are 22023 and 42611.
	RestoreColumn(c *catalog.Column, text string) (*declaration.Column, error)
	// FitsViewColumn reports whether a view's column can have the declared type from a dump. The error is 42611.
	FitsViewColumn(*catalog.Column, *declaration.Type) (bool, error)
}

// Redefinition is the result of Dialect.Redefine.
type Redefinition struct {
	// ChangesType is set if the declared types differ, and ChangesMeaning if their Dialect.Meaning does.
	ChangesType, ChangesMeaning bool
	// Value computes the new value from the old one. It is nil if all stored values remain as they are.
	Value plan.Scalar
}

// registeredDialect is written only during package initialization.
var registeredDialect Dialect

// RegisterDialect links a dialect in. It may be called only once, during package initialization.
func RegisterDialect(d Dialect) { registeredDialect = d }

// dialect returns the registered dialect. Without one, the statement fails, because only an object that another build
// has created can lead here.
func dialect() Dialect {
	if registeredDialect == nil {
		panic(bind.ErrNoDialect)
	}
	return registeredDialect
}

// dialectState is the part of Env for MySQL's dialect.
type dialectState struct {
	// skipForeignKeyChecks is set if foreign_key_checks is 0.
	skipForeignKeyChecks bool
	// orphans are the views that the statement has marked as Orphaned.
	orphans []catalog.ID
}

// ignoresKey reports whether the statement may violate a foreign key, or drop the table that it references.
func (m *dialectState) ignoresKey(f *catalog.ForeignKey) bool {
	return f.ChecksOptional && m.skipForeignKeyChecks
}

// BodyGrammar returns the parser for the dialect in which a function's body was written.
func BodyGrammar(f *catalog.Function) parser.Grammar {
	if f.MySQL {
		return dialect().Grammar(0)
	}
	if f.BackslashEscapes() {
		return postgres.EscapesGrammar
	}
	return postgres.Grammar
}

// checkMySQLFunction fails with 42P13 unless a function is one that MySQL's dialect can declare: a single value that is
// computed from its inputs. A dump creates it with PostgreSQL's syntax, which allows more.
func (env *Env) checkMySQLFunction(ctx context.Context, f *catalog.Function) error {
	o, err := f.Overload()
	if err != nil {
		return err
	}
	statements, err := BodyGrammar(f).ParseWithin(ctx, env.binder.types.Budget, f.Body)
	if err != nil {
		return LocateInLiteral(err, env.report.text, f.Body)
	}
	isForeign := func(t *types.T) bool { return !dialect().HasType(t) }
	isPlain := f.Form != catalog.ProcedureForm && !f.ReturnsSet && len(f.Parameters) == len(o.Args)
	if isPlain && len(statements) == 1 && !isForeign(o.Return) && !slices.ContainsFunc(o.Args, isForeign) {
		if s, ok := statements[0].AST.(*parser.Select); ok && len(s.Targets) == 1 && !isStar(s.Targets[0]) {
			return nil
		}
	}
	return invalidDefinition("a function in MySQL's dialect must return one expression, and use only MySQL's types")
}

// takeDialectParameter removes catalog.DialectParameter from a list of options and returns it, or nil.
func takeDialectParameter(options *[]parser.Option) *parser.Option {
	all := *options
	for i, o := range all {
		if o.Namespace == "" && o.Name == catalog.DialectParameter {
			*options = slices.Concat(all[:i], all[i+1:])
			return &o
		}
	}
	return nil
}
