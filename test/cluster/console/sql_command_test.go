//go:build integration

package console

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestSQLCommand(t *testing.T) {
	n := startInsecure(t)
	for _, c := range []struct {
		flag, input, want string
		fails             bool
	}{
		{input: "CREATE TABLE t (k int PRIMARY KEY,\n v text); -- a;\nCREATE DATABASE d", want: "TABLE\nCREATE DATA"},
		{input: "COPY t FROM stdin;\n1\t日本\n10\t\\N\n\\.\nTABLE t;",
			want: "  k | v\n----+------\n  1 | 日本\n 10 |\n(2 rows)\n"},
		{flag: "--command=COPY t FROM STDIN CSV", input: "2,\"\"\n", want: "COPY 1"},
		{flag: "--csv", input: "TABLE t", want: "k,v\n1,日本\n2,\"\"\n10,\n"},
		{flag: "--csv", input: "SELECT $x$a;\n\\q\n$x$ /* ;\n */ AS \";\";", want: ";\n\"a;\n\\q\n\"\n"},
		{input: "CREATE FUNCTION f() RETURNS int BEGIN ATOMIC\nSELECT CASE WHEN true THEN 7 END;\nEND;\n" +
			"\\x\nSELECT f()", want: "f | 7"},
		{input: "SELECT chr(27)", want: `\x1B`},
		{input: "SELECT generate_series(1, 2000)", want: " 2000\n(2000 rows)"},
		{input: "\\l\n\\dn\n\\du\n\\d\n\\dt\n\\dv\n\\di\n\\d t", want: "PRIMARY KEY (k)"},
		{input: "\\c d\nTABLE t", want: "42P01", fails: true},
		{input: "\nSELECT 1/0;\nDROP TABLE t;", want: "line 2: ERROR:  division by zero", fails: true},
		{input: "SELECT 1,\n\t'日本', nothing FROM t", fails: true,
			want: "\nLINE 2:  '日本', nothing FROM t\n                 ^\n"},
		{input: "SELECT '" + strings.Repeat("a", 99) + "' +",
			want: "aaa' +\n" + strings.Repeat(" ", 51) + "^", fails: true},
		{input: "DO 'BEGIN RAISE division_by_zero; END'", want: "CONTEXT:  PL/pgSQL function", fails: true},
		{input: "SELECT 1 AS\nexit\n", want: " exit\n"},
		{input: "TABLE t;\n\\q\nnonsense", want: "(3 rows)"},
		{input: "SELECT 'open", want: "unterminated", fails: true},
		{input: "\\restrict key\n\\i file", want: "not allowed", fails: true},
		{input: "\\gexec", want: "invalid command", fails: true},
	} {
		command := exec.Command(cluster.Binary(t), "sql", "--url="+n.URL())
		if c.flag != "" {
			command.Args = append(command.Args, c.flag)
		}
		command.Stdin = strings.NewReader(c.input)
		if out, err := command.CombinedOutput(); (err != nil) != c.fails || !strings.Contains(string(out), c.want) {
			t.Errorf("%s\nerror: %v\ngot:\n%s\nwant:\n%s", c.input, err, out, c.want)
		}
	}
}
