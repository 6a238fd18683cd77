package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestPage(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	statistics := write("s", `{"scenario":"a","seed":1,"virtualSeconds":3600,"realSeconds":60,`+
		`"operations":{"bank":5},"faults":{"kill one":2}}
{"failover":"kill","seed":1,"seconds":2.5}
{"failover":"kill","seed":2,"seconds":3.5}
{"processes":"three processes","seed":1,"realSeconds":90,"operations":{"set":7},"faults":{"kill one":2,"disk full":1}}
{"processFailover":"kill one","seconds":1.5}
{"processFailover":"kill one","seconds":2.5}
{"rule":"a lease ends","seeds":2,"seconds":1.5,"noticed":"not linearizable"}
`)
	out := filepath.Join(dir, "page.md")
	if err := run(statistics, out); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"1.00 virtual hours per minute", "| a | 1 | 60.0 | 60.0 | 5 | 0 |", "| kill one | 2 |",
		"| kill | 2 | 3.50 | 3.50 |", "Runs: 1. Duration: 1.5 minutes. Operations checked: 7. Anomalies: 0.",
		"| set | 7 |", "| kill one | 2 | 2.50 | 2.50 |", "| disk full | 1 | | |",
		"| a lease ends | 2 | 1.5 | not linearizable |",
	} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page has no %q:\n%s", want, page)
		}
	}
	if chart, err := os.ReadFile(filepath.Join(dir, "page.svg")); err != nil ||
		!strings.Contains(string(chart), "kill") {
		t.Errorf("the chart: %v", err)
	}
	if err := run(write("bad", "{"), out); err == nil {
		t.Error("a broken file is no error")
	}
}

func TestDrillsAreUpdatedAlone(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"page.md": {Data: []byte("simulation\n" + drillsHeading + "outdated\n")},
		"data/drills/disk-full.json": {Data: []byte(`{"name":"disk-full","impact":{"requests":9,"failed":2},` +
			`"charts":[{"times":[0,10],"lines":[{"values":[0,50]}]}]}`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := run("", filepath.Join(dir, "page.md")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ file, want string }{
		{"page.md", "simulation\n" + drillsHeading + "\n" + drillsIntroduction},
		{"page.md", "| [Disk full](#disk-full) | 9 | 2 |"},
		{"page.md", "The drill **failed**."},
		{"drills/disk-full.svg", "50.0,180.0 760.0,34.0"},
	} {
		content, err := os.ReadFile(filepath.Join(dir, c.file))
		if err != nil || !strings.Contains(string(content), c.want) {
			t.Errorf("%s has no %q: %v\n%s", c.file, c.want, err, content)
		}
	}
}
