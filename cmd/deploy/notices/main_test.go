//go:build integration

package main

import (
	"bytes"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// ownData matches the embedded files that were written for Cairn.
var ownData = []string{
	"cmd/console/assets/*", "cmd/console/assets/pages/*", "docs/examples/*/*.sql", "sql/system/*/gaps.txt",
}

func TestNoticesAreCurrent(t *testing.T) {
	t.Chdir("../../..")
	packages, err := linkedPackages()
	if err != nil {
		t.Fatal(err)
	}
	want, err := render(packages)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(output); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is out of date (%v); run make generate NAME=notices", output, err)
	}
	described := append(strings.Fields(dataNotices), ownData...)
	for _, p := range packages {
		if p.Module == nil {
			continue
		}
		for _, file := range p.EmbedFiles {
			file = strings.TrimPrefix(path.Join(p.ImportPath, file), "github.com/cairndb/cairn/")
			matches := func(pattern string) bool {
				ok, _ := path.Match(pattern, file)
				return ok
			}
			if !slices.ContainsFunc(described, matches) {
				t.Errorf("the binary embeds %s; name its origin in data.txt, or add it to ownData", file)
			}
		}
	}
}
