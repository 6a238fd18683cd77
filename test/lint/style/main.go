// Command style checks rules that gofmt and go vet do not, and exits with status 1 if one is broken. `make lint`
// runs it.
//
// Usage:
//
//	style DIRECTORY
//
// The rules are these. Generated files are skipped.
//
//   - No line of a Go or protobuf file is longer than 120 columns. A tab advances to the next multiple of four columns,
//     and every other character takes one.
//   - A condition has parentheses where && meets ||.
//   - The header of an if statement hides no assignment.
//   - cmp.Or does not put steps that can fail in sequence, because it evaluates all its arguments.
//   - Only Datum.Array asserts that a datum holds a decoded array.
//   - A Pebble batch is committed through its engine, and not with its own Commit.
//   - No test sleeps, measures a duration or sets a time limit of its own outside virtual time.
package main

import (
	"fmt"
	"io/fs"
	"log"
	"os"
	"path"
	"regexp"
	"slices"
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
		log.Fatal("usage: style DIRECTORY")
	}
	root := os.DirFS(os.Args[1])
	long, err := longLines(root)
	if err != nil {
		log.Fatal(err)
	}
	unplain, err := unplainStatements(root)
	if err != nil {
		log.Fatal(err)
	}
	timed, err := realTime(root)
	if err != nil {
		log.Fatal(err)
	}
	findings := slices.Concat(long, unplain, timed)
	if len(findings) > 0 {
		log.Fatal(strings.Join(findings, "\n"))
	}
}

// eachSource visits the Go and protobuf files in root. It ignores hidden directories and bin, which hold no source code
// of this project.
func eachSource(root fs.FS, visit func(name string, source []byte) error) error {
	return fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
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
		return visit(name, source)
	})
}

// longLines returns one message for each line in root that is too long.
func longLines(root fs.FS) (findings []string, err error) {
	err = eachSource(root, func(name string, source []byte) error {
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
