package main

import (
	_ "embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// toleratedAssignments has a line for each directory with hidden assignments that are older than the rule, with their
// number. The numbers may only go down.
//
//go:embed tolerated.txt
var toleratedAssignments string

// hiddenAssignments returns one message for each directory whose number of hidden assignments is not the tolerated one.
func hiddenAssignments(root fs.FS, tolerated string) (findings []string, _ error) {
	limits, places := map[string]int{}, map[string][]string{}
	for line := range strings.Lines(tolerated) {
		var directory string
		var limit int
		if _, err := fmt.Sscan(line, &directory, &limit); err != nil {
			return nil, fmt.Errorf("the line %q of tolerated.txt: %w", line, err)
		}
		limits[directory], places[directory] = limit, nil
	}
	err := eachSource(root, func(name string, source []byte) error {
		if path.Ext(name) != ".go" {
			return nil
		}
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			if s, ok := n.(*ast.IfStmt); ok && hidesAssignment(s) {
				places[path.Dir(name)] = append(places[path.Dir(name)], positions.Position(s.Pos()).String())
			}
		}
		return nil
	})
	for _, directory := range slices.Sorted(maps.Keys(places)) {
		switch count, limit := len(places[directory]), limits[directory]; {
		case count > limit:
			findings = append(findings, fmt.Sprintf(
				"%s has %d assignments in if headers instead of %d; move the new ones to lines of their own:\n\t%s",
				directory, count, limit, strings.Join(places[directory], "\n\t")))
		case count < limit:
			findings = append(findings,
				fmt.Sprintf("lower the number of %s to %d in test/lint/style/tolerated.txt", directory, count))
		}
	}
	return findings, err
}

// hidesAssignment reports whether the header of s changes a variable that outlives it. The usual check of a call's
// outcome, as in "if x, err = f(); err != nil", does not count.
func hidesAssignment(s *ast.IfStmt) bool {
	switch init := s.Init.(type) {
	case *ast.IncDecStmt:
		return true
	case *ast.AssignStmt:
		last, _ := init.Lhs[len(init.Lhs)-1].(*ast.Ident)
		checksOutcome := len(init.Rhs) == 1 && last != nil && (last.Name == "err" || last.Name == "ok")
		return init.Tok != token.DEFINE && !checksOutcome
	}
	return false
}
