package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"slices"
)

// unplainStatements returns one message for each statement or expression in root that hides what it does.
func unplainStatements(root fs.FS) ([]string, error) {
	positions := token.NewFileSet()
	var files []*ast.File
	err := eachSource(root, func(name string, source []byte) error {
		if path.Ext(name) != ".go" {
			return nil
		}
		file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
		files = append(files, file)
		return err
	})
	if err != nil {
		return nil, err
	}
	steps := stepNames(files)
	var findings []string
	for _, file := range files {
		name := positions.File(file.Pos()).Name()
		for n := range ast.Preorder(file) {
			if advice := adviceOn(n, name, steps); advice != "" {
				findings = append(findings, fmt.Sprintf("%s: %s", positions.Position(n.Pos()), advice))
			}
		}
	}
	return findings, nil
}

// adviceOn says how to rewrite n, which is part of the named file. It returns "" if n breaks no rule.
func adviceOn(n ast.Node, file string, steps map[string]bool) string {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.LOR && (isConjunction(n.X) || isConjunction(n.Y)) {
			return "&& meets || without parentheses; add them, or name the parts of the condition"
		}
	case *ast.IfStmt:
		if hidesAssignment(n) {
			return "the header of the if statement hides an assignment; move it to a line of its own"
		}
	case *ast.CallExpr:
		if sequencesSteps(n, steps) {
			return "cmp.Or runs a step even if an earlier one has failed; check each error in a statement of its own"
		}
		if commitsPebbleBatch(n) {
			return "a batch's own Commit bypasses the row cache and the log's mutex; call State.Commit or Log.Commit"
		}
	case *ast.TypeAssertExpr:
		if assertsArray(n) && file != "sql/types/datum.go" {
			return "the assertion fails for an array that has not been decoded yet; call Datum.Array"
		}
	}
	return ""
}

func isConjunction(e ast.Expr) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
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

// sequencesSteps reports whether call is a cmp.Or that runs a step after its first argument. Go evaluates all
// arguments, so that the step runs although an earlier one has failed.
func sequencesSteps(call *ast.CallExpr, steps map[string]bool) bool {
	if types.ExprString(call.Fun) != "cmp.Or" || len(call.Args) == 0 {
		return false
	}
	return slices.ContainsFunc(call.Args[1:], func(argument ast.Expr) bool {
		step, ok := argument.(*ast.CallExpr)
		return ok && steps[lastName(step.Fun)]
	})
}

// stepNames returns the names of the functions, methods and variables whose only result is an error. It goes by names
// alone, because checking types would take as long as compiling.
func stepNames(files []*ast.File) map[string]bool {
	names := map[string]bool{}
	declare := func(name, typ ast.Expr) {
		f, ok := typ.(*ast.FuncType)
		if ok && f.Results.NumFields() == 1 && lastName(f.Results.List[0].Type) == "error" {
			names[lastName(name)] = true
		}
	}
	for _, file := range files {
		for n := range ast.Preorder(file) {
			switch n := n.(type) {
			case *ast.FuncDecl:
				declare(n.Name, n.Type)
			case *ast.Field:
				for _, name := range n.Names {
					declare(name, n.Type)
				}
			case *ast.AssignStmt:
				if literal, ok := n.Rhs[0].(*ast.FuncLit); ok {
					declare(n.Lhs[0], literal.Type)
				}
			}
		}
	}
	// Err and Interrupted only report an earlier failure, Errorf only describes one, and Close must run after one.
	for _, harmless := range []string{"", "Err", "Interrupted", "Errorf", "Close"} {
		delete(names, harmless)
	}
	return names
}

// commitsPebbleBatch reports whether call has the form b.Commit(o), where o is one of Pebble's write options.
func commitsPebbleBatch(call *ast.CallExpr) bool {
	if lastName(call.Fun) != "Commit" || len(call.Args) != 1 {
		return false
	}
	return slices.Contains([]string{"pebble.Sync", "pebble.NoSync", "nil"}, types.ExprString(call.Args[0]))
}

// assertsArray reports whether a has the form d.Ref.(*types.Array).
func assertsArray(a *ast.TypeAssertExpr) bool {
	pointer, ok := a.Type.(*ast.StarExpr)
	return ok && lastName(a.X) == "Ref" && lastName(pointer.X) == "Array"
}

// lastName returns c for the expressions c and a.b.c, and "" for other kinds of expression.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}
