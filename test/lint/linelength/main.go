// Command linelength reports the lines of Go and protobuf source files that are longer than 120 columns, and exits with
// status 1 if there are any. `make lint` runs it.
//
// Usage:
//
//	linelength DIRECTORY
//
// A tab advances to the next multiple of four columns, and every other character takes one column. Generated files are
// skipped.
package main

import (
	"fmt"
	"io/fs"
	"log"
	"os"
	"path"
	"regexp"
	"strings"
)

const (
	maxColumns = 120
	tabWidth   = 4
)

// generated matches the marker of a generated file; see "go help generate".
var generated = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: linelength DIRECTORY")
	}
	findings, err := longLines(os.DirFS(os.Args[1]))
	if err != nil {
		log.Fatal(err)
	}
	if len(findings) > 0 {
		log.Fatal(strings.Join(findings, "\n"))
	}
}

// longLines returns one message for each line in root that is too long. It ignores hidden directories and bin, which
// hold no source code of this project.
func longLines(root fs.FS) (findings []string, err error) {
	err = fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && name != "." && (name == "bin" || strings.HasPrefix(entry.Name(), ".")) {
			return fs.SkipDir
		}
		if extension := path.Ext(name); extension != ".go" && extension != ".proto" {
			return nil
		}
		source, err := fs.ReadFile(root, name)
		if err != nil || generated.Match(source) {
			return err
		}
		for i, line := range strings.Split(string(source), "\n") {
			if n := columns(line); n > maxColumns {
				findings = append(findings,
					fmt.Sprintf("%s:%d: line has %d columns; the limit is %d", name, i+1, n, maxColumns))
			}
		}
		return nil
	})
	return findings, err
}

func columns(line string) (n int) {
	for _, r := range line {
		if r == '\t' {
			n += tabWidth - n%tabWidth
		} else {
			n++
		}
	}
	return n
}
