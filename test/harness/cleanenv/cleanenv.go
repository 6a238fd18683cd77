// Package cleanenv removes libpq's variables, such as PGTZ and PGOPTIONS, from the environment when it is imported.
// A user's settings would otherwise change the sessions of tests and the output that is recorded from PostgreSQL.
// Each test binary that links pgconn must import it, directly or not. Package test/lint/layers checks that.
package cleanenv

import (
	"os"
	"strings"
)

func init() {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "PG") {
			_ = os.Unsetenv(name) // It cannot fail on Unix.
		}
	}
}
