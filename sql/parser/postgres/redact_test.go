package postgres

import (
	"strings"
	"testing"
)

func TestRedact(t *testing.T) {
	for text, want := range map[string]string{
		`GRANT SELECT (a,b) ON "T" TO app`:                         `GRANT SELECT (a,b) ON "T" TO app`,
		"CREATE ROLE a PASSWORD 'sec''ret' -- secret\n LOGIN":      "CREATE ROLE a PASSWORD '?' LOGIN",
		`ALTER ROLE a /* secret */ PASSWORD E'sec\'ret'`:           "ALTER ROLE a PASSWORD '?'",
		"ALTER ROLE a PASSWORD $x$secret$x$":                       "ALTER ROLE a PASSWORD '?'",
		"ALTER ROLE a PASSWORD 'sec'\n'ret'":                       "ALTER ROLE a PASSWORD '?'",
		"ALTER ROLE a PASSWORD U&'secret' LOGIN":                   "ALTER ROLE a PASSWORD '?' LOGIN",
		"ALTER USER a IN DATABASE d SET app.key TO secret":         "ALTER USER a IN DATABASE d SET app.key TO ?",
		"ALTER DATABASE d SET app.pin=1234":                        "ALTER DATABASE d SET app.pin= ?",
		"ALTER TABLE t SET (fillfactor = 50)":                      "ALTER TABLE t SET (fillfactor = 50)",
		"ALTER ROLE a PASSWORD 'secret":                            "ALTER ROLE a PASSWORD '?'",
		"ALTER ROLE a PASSWORD '" + strings.Repeat("s", 1e4) + "'": "ALTER ROLE a PASSWORD '?'",

		"/*" + strings.Repeat("s", 1e4) + "*/ GRANT a TO b":  "GRANT a TO b",
		"ALTER TABLE t ALTER role SET DEFAULT 1 = 1, DROP a": "ALTER TABLE t ALTER role SET DEFAULT 1 = 1, DROP a",
		`ALTER ROLE a SET b.c = d; GRANT "it's" TO U&"b"`:    `ALTER ROLE a SET b.c = ? ; GRANT "it's" TO U&"b"`,
		`SELECT $1, $x$secret"`:                              "SELECT $1, '?'",
		`SELECT E'a'` + "\n" + `'b\'secret'`:                 "SELECT '?'",
	} {
		r := Redactor{Text: text, MaxBytes: 100}
		(&Normalizer{Text: text, Divert: r.Add}).Scan()
		got := r.String()
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
