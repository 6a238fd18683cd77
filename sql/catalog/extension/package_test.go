package extension

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
)

func TestControlSyntax(t *testing.T) {
	got, err := parseControl("x.control", "# a comment\r\n\ncomment = 'it''s #\\061\\n' # more\r\n"+
		"default_version 1.0\nrequires='A, \"uuid-ossp\"'\n superuser = no", nil)
	want := Control{Comment: "it's #1\n", DefaultVersion: "1.0", Requires: []string{"a", "uuid-ossp"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestMalformedPackages(t *testing.T) {
	for _, c := range [][3]string{
		{"x.control", "comment", "42601"}, {"x.control", "comment = 'a", "42601"}, {"x.control", "color = 1", "42601"},
		{"x.control", "trusted = maybe", "22023"}, {"x.control", "requires = 'a,'", "22023"},
		{"x.control", "schema = s\nrelocatable = on", "42601"}, {"x.control", "default_version = 2", "22023"},
		{"x.control", `comment = '\0'`, "22021"}, {"x--1.control", "default_version = 1", "42601"},
		{"y.control", "", "22023"}, {"y--1.sql", "", "22023"}, {"x--1--2--3.sql", "", "22023"},
		{"x--../1.sql", "", "22023"}, {"x--1.sql", "\xff", "22021"},
		{"x--1.sql", strings.Repeat(" ", maxFileBytes+1), "54000"},
	} {
		files := Files{"x.control": "", "x--1.sql": ""}
		files[c[0]] = c[1]
		if _, err := Parse(files); pgerror.Code(err) != c[2] {
			t.Errorf("%.50q: %v", c, err)
		}
	}
}

func TestShortestPaths(t *testing.T) {
	p := &Package{Scripts: []Script{
		{"", "1"}, {"", "2"}, {"1", "3"}, {"2", "3"}, {"3", "b"}, {"3", "a"}, {"b", "4"}, {"a", "4"}, {"4", "1"},
	}}
	got := fmt.Sprint(p.PathsFrom("")["4"], p.PathsFrom("4")["3"], p.PathsFrom("4")["2"])
	if got != "[{ 2} {2 3} {3 a} {a 4}] [{4 1} {1 3}] []" {
		t.Error(got)
	}
}

func TestReadDirectoryDecodesScripts(t *testing.T) {
	dir := t.TempDir()
	written := Files{"x.control": "", "x--2.control": "encoding = LATIN1", "x--1.sql": "é", "x--1--2.sql": "\xe9"}
	for name, text := range written {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	written["x--1--2.sql"] = "é"
	if files, err := ReadDirectory(dir, "x"); err != nil || !reflect.DeepEqual(files, written) {
		t.Errorf("%q, %v", files, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("default_version = '2'\nrequires = 'a, \"B\"'", "x--1--2.sql")
	f.Fuzz(func(t *testing.T, control, file string) {
		files := Files{"x.control": control, "x--1.sql": "", file: ""}
		p, err := Parse(files)
		for i := 0; err == nil && i < len(p.Scripts); i++ {
			if _, ok := files[p.FileName(p.Scripts[i])]; !ok {
				t.Errorf("script %v has no file", p.Scripts[i])
			}
		}
	})
}
