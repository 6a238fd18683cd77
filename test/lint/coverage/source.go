package main

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

const module = "github.com/cairndb/cairn/"

// measured lists the folders whose coverage is reported. It matches COVER in the Makefile.
var measured = []string{"cmd", "kv", "pgwire", "raftstore", "sql", "txn"}

// block is a sequence of statements that run together. Its lines are relative to the first line of its declaration.
type block struct {
	Line, Column, EndLine, EndColumn int
	Statements                       int
	Reached                          bool
}

// declaration is a function, or a declaration of variables that contains functions.
type declaration struct {
	file, name    string
	line, endLine int
	key           string // identifies the declaration in the totals
	generated     bool
	// parsed is the number of statements in the syntax tree. It is used if no measured program had the declaration.
	parsed int
	blocks []block
}

// count returns the number of statements, and how many of them are uncovered.
func (d *declaration) count() (statements, uncovered int) {
	if len(d.blocks) == 0 {
		return d.parsed, d.parsed
	}
	for _, b := range d.blocks {
		statements += b.Statements
		if !b.Reached {
			uncovered += b.Statements
		}
	}
	return statements, uncovered
}

// source holds the declarations of each file, in the order of their lines.
type source map[string][]*declaration

// readSource parses the files below the folders that a measured build compiles.
func readSource(root fs.FS, folders []string) (source, error) {
	target := build.Default
	target.BuildTags = []string{"assertions"}
	target.OpenFile = func(name string) (io.ReadCloser, error) { return root.Open(name) }
	s := source{}
	visit := func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata":
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		if compiled, err := target.MatchFile(path.Split(name)); !compiled {
			return err
		}
		text, err := fs.ReadFile(root, name)
		if err == nil {
			s[name], err = parseFile(name, text)
		}
		return err
	}
	for _, folder := range folders {
		if err := fs.WalkDir(root, folder, visit); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func parseFile(name string, text []byte) ([]*declaration, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var all []*declaration
	for _, node := range file.Decls {
		statements := countStatements(node)
		if statements == 0 {
			continue
		}
		start, end := positions.Position(node.Pos()), positions.Position(node.End())
		all = append(all, &declaration{
			file: name, name: nameOf(node), line: start.Line, endLine: end.Line, parsed: statements,
			key:       fmt.Sprintf("%s %.8x", name, sha256.Sum256(text[start.Offset:end.Offset])),
			generated: ast.IsGenerated(file),
		})
	}
	return all, nil
}

func countStatements(root ast.Node) (count int) {
	for node := range ast.Preorder(root) {
		switch n := node.(type) {
		case *ast.BlockStmt:
			count += len(n.List)
		case *ast.CaseClause:
			count += len(n.Body) - 1 // The enclosing block has counted the clause.
		case *ast.CommClause:
			count += len(n.Body) - 1
		}
	}
	return count
}

// nameOf returns the first name that a declaration introduces. A method has its receiver's type as a prefix.
func nameOf(node ast.Decl) string {
	function, isFunction := node.(*ast.FuncDecl)
	switch {
	case !isFunction:
		return firstName(node)
	case function.Recv != nil:
		return firstName(function.Recv.List[0].Type) + "." + function.Name.Name
	}
	return function.Name.Name
}

func firstName(root ast.Node) string {
	for node := range ast.Preorder(root) {
		if name, ok := node.(*ast.Ident); ok {
			return name.Name
		}
	}
	return ""
}

// declarations returns all declarations, ordered by file and line.
func (s source) declarations() (all []*declaration) {
	for _, file := range slices.Sorted(maps.Keys(s)) {
		all = append(all, s[file]...)
	}
	return all
}

// totals returns the blocks of the declarations by their keys, for restore.
func (s source) totals() map[string][]block {
	totals := map[string][]block{}
	for _, d := range s.declarations() {
		totals[d.key] = d.blocks
	}
	return totals
}

func (s source) restore(totals map[string][]block) {
	for _, d := range s.declarations() {
		d.blocks = totals[d.key]
	}
}

// add merges a text profile of this source into the declarations.
func (s source) add(profile string) error {
	for line := range strings.Lines(profile) {
		name, numbers, _ := strings.Cut(line, ":")
		file, ours := strings.CutPrefix(name, module)
		if !ours {
			continue
		}
		var b block
		var runs int
		_, err := fmt.Sscanf(numbers, "%d.%d,%d.%d %d %d", &b.Line, &b.Column, &b.EndLine, &b.EndColumn, &b.Statements,
			&runs)
		if err != nil {
			return fmt.Errorf("the profile has the invalid line %q: %w", line, err)
		}
		if b.Statements == 0 {
			continue
		}
		at := slices.IndexFunc(s[file], func(d *declaration) bool { return d.line <= b.Line && b.EndLine <= d.endLine })
		if at < 0 {
			return fmt.Errorf("%s has changed since it was measured; run the tests again", file)
		}
		b.Reached = runs > 0
		s[file][at].add(b)
	}
	return nil
}

// add merges a block whose lines are those of the file.
func (d *declaration) add(b block) {
	b.Line -= d.line
	b.EndLine -= d.line
	at, found := slices.BinarySearchFunc(d.blocks, b, func(x, y block) int {
		return slices.Compare([]int{x.Line, x.Column}, []int{y.Line, y.Column})
	})
	if !found {
		d.blocks = slices.Insert(d.blocks, at, b)
	}
	d.blocks[at].Reached = d.blocks[at].Reached || b.Reached
}
