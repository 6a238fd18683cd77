package sql_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestCopyBothWays(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, "create table t(k int primary key, a text, b text)")
	for _, format := range []string{
		"", " with (format csv)", " with (format csv, header match, delimiter ';', quote '''', escape '!', null 'nil')",
	} {
		sqltest.Rows(t, c, "truncate t")
		sqltest.Rows(t, c,
			"insert into t values (1, E'tab\\tnew\\nline\\\\back', null), (2, 'quo\"te', ''), (3, '\\N', 'nil'), (4, "+
				"';''!,', E'\\r\\b')")
		before := sqltest.Rows(t, c, "select * from t order by k")
		var data strings.Builder
		if _, err := c.PgConn().CopyTo(t.Context(), &data,
			"copy t to stdout"+strings.Replace(format, " match", "", 1)); err != nil {
			t.Fatal(err)
		}
		sqltest.Rows(t, c, "truncate t")
		tag, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(data.String()), "copy t from stdin"+format)
		if err != nil || tag.RowsAffected() != 4 {
			t.Fatal(tag, err)
		}
		if after := sqltest.Rows(t, c, "select * from t order by k"); after != before {
			t.Errorf("%s:\n%s\n%s", format, before, after)
		}
	}
	for data, want := range map[string]string{
		"5\tx\ty\nabc\tx\ty\n": `22P02 COPY t, line 2, column k: "abc"`,
		"5\tx\n":               `22P04 COPY t, line 1: "5	x"`,
		"5\tx\ty\tz\n":         `22P04 COPY t, line 1: "5	x	y	z"`,
		"5\t\xff\ty\n":         `22021 COPY t, line 1`,
		"1\tx\ty\n":            `23505 COPY t, line 1`,
	} {
		_, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(data), "copy t from stdin")
		e, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || e.Code+" "+e.Where != want {
			t.Errorf("%q: %v %v", data, err, e)
		}
	}
	sqltest.Script(t, c, `
		copy t from '/etc/passwd' -> 0A000
		copy t to stdout with (format binary) -> COPY 4
		copy t to stdout with (delimiter 'ab') -> 0A000
		copy t to stdout with (nonsense) -> 42601
		copy t(nope) from stdin -> 42703
		copy nope from stdin -> 42P01`)
}
