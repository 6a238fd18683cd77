// Package mysql is MySQL's dialect, which a session chooses with SET dialect = mysql. Importing the package links it
// in. No package of the core imports this folder.
//
//	text ─→ mysqlparser ─→ syntax tree ─→ binder ─→ plan, which has only PostgreSQL's types and operators
//	                                         └─ mysqlbind adds conversions and calls of the functions of mysqltypes
//
// The core asks a dialect three kinds of questions, each through an interface of its own:
//
//   - bind.Dialect, about the meaning of values, which package mysqlbind answers;
//   - schemachange.Dialect, about the definitions of columns, which ddl.go answers;
//   - dialect.Hooks, about a session's variables and transactions, which package mysqlsession answers.
//
// Package mysqlcatalog has the results of SHOW. docs/reference/mysql.md describes the dialect, and its tests are in
// test/sql/mysql.
package mysql

import (
	"github.com/cairndb/cairn/sql/host"
	"github.com/cairndb/cairn/sql/mysql/mysqlbind"
	"github.com/cairndb/cairn/sql/mysql/mysqlsession"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/settings"
)

func init() {
	settings.RegisterDialect("mysql")
	bind.RegisterDialect(mysqlbind.Dialect{})
	schemachange.RegisterDialect(ddl{})
	host.RegisterDialect(mysqlsession.Open)
}
