package catalog

import "github.com/cairndb/cairn/sql/pgerror"

// UndefinedTable returns error 42P01 for a relation that does not exist.
func UndefinedTable(n Name) *pgerror.Error {
	return pgerror.Newf(pgerror.UndefinedTable, "relation %q does not exist", n.String())
}

// UndefinedSchema returns error 3F000 for a schema that does not exist.
func UndefinedSchema(name string) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidSchemaName, "schema %q does not exist", name)
}

// UndefinedColumn returns error 42703 for a DDL statement that names a column that the table does not have.
func UndefinedColumn(t *Table, column string) *pgerror.Error {
	return pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", column, t.Name)
}
