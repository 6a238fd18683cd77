// Package examples gives "cairn demo --example" the SQL files of the example applications. Each directory below this
// one is a program that does not depend on this package. It has three files of SQL:
//
//	schema.sql   creates a schema with the name of the directory
//	sample.sql   fills its tables
//	queries.sql  has statements to try
package examples

import (
	"context"
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

//go:embed */*.sql
var files embed.FS

// Example holds the SQL of an example application.
type Example struct {
	Name                    string
	Schema, Sample, Queries string
}

// Names returns the names of the examples in alphabetical order.
func Names() (names []string) {
	entries, _ := files.ReadDir(".") // An embedded directory can always be read.
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// Find returns an example. If there is none of that name, the error lists the names.
func Find(name string) (*Example, error) {
	if !slices.Contains(Names(), name) {
		return nil, fmt.Errorf("there is no example %q: choose one of %s", name, strings.Join(Names(), ", "))
	}
	e := &Example{Name: name}
	for file, text := range map[string]*string{"schema": &e.Schema, "sample": &e.Sample, "queries": &e.Queries} {
		content, err := files.ReadFile(name + "/" + file + ".sql")
		if err != nil {
			return nil, err
		}
		*text = string(content)
	}
	return e, nil
}

// Load creates the example's schema and sample data, and collects their statistics. It fails with SQLSTATE 42P06 if the
// schema exists.
func (e *Example) Load(ctx context.Context, conn *pgx.Conn) error {
	for _, script := range []string{e.Schema, e.Sample, "ANALYZE"} {
		if _, err := conn.Exec(ctx, script); err != nil {
			return fmt.Errorf("loading the example %s: %w", e.Name, err)
		}
	}
	return nil
}
