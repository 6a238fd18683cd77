package postgres

import (
	"strings"
	"testing"
)

func TestNewerSyntaxIsRefusedByName(t *testing.T) {
	for statement, want := range map[string]string{
		"SELECT 'é'; CREATE TABLE t (a int, b int GENERATED ALWAYS AS (abs(a)) VIRTUAL)": "virtual generated",
		"ALTER TABLE t ADD b int GENERATED ALWAYS AS (a)":                                "virtual generated",
		"ALTER TABLE t ADD UNIQUE (a, b WITHOUT OVERLAPS)":                               "WITHOUT OVERLAPS is",
		"ALTER TABLE t ADD FOREIGN KEY (a, PERIOD b) REFERENCES u":                       "with PERIOD",
		"ALTER TABLE t ADD CHECK (a) NOT ENFORCED":                                       "ENFORCED is",
		"CREATE TABLE t (a int, NOT NULL a NO INHERIT)":                                  "NO INHERIT",
		"CREATE TABLE t (a int NOT NULL NO INHERIT)":                                     "INHERIT for",
		"DELETE FROM t RETURNING WITH (OLD AS o) o.a":                                    "RETURNING WITH",
		"VACUUM (ANALYZE) u, ONLY t":                                                     "ONLY in",
		"ALTER DEFAULT PRIVILEGES GRANT SELECT ON LARGE OBJECTS TO r":                    "large objects",
		"ALTER TABLE t ADD b int GENERATED ALWAYS AS (a) STORD":                          "syntax error",
		"CREATE TABLE t (a int, NOT NULL)":                                               "syntax error",
		"VACUUM t; SELECT ONLY":                                                          "syntax error",
	} {
		_, err := Parse(statement)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", statement, err, want)
		}
	}
}
