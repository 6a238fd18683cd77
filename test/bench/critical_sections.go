package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
)

// criticalSection is the lines of a source file from the acquisition of a mutex to the end of the enclosing block, or
// the lines from its release. Where several overlap, the last one counts.
type criticalSection struct {
	mutex       string // such as "concurrency.Manager.mu"
	held        bool
	first, last int
}

// criticalSections finds the critical sections in the text of a Go file, in their order. It ignores read locks and
// deferred calls.
func criticalSections(text []byte) (sections []criticalSection, err error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	ast.PreorderStack(file, nil, func(n ast.Node, parents []ast.Node) bool {
		call, isCall := n.(*ast.CallExpr)
		if !isCall || len(call.Args) > 0 {
			return true
		}
		method, isMethod := call.Fun.(*ast.SelectorExpr)
		function, isInFunction := parents[1].(*ast.FuncDecl)
		_, isDeferred := parents[len(parents)-1].(*ast.DeferStmt)
		if !isMethod || !isInFunction || isDeferred {
			return true
		}
		s := criticalSection{
			mutex: file.Name.Name + "." + withReceiverType(function, types.ExprString(method.X)),
			first: positions.Position(n.Pos()).Line, last: positions.Position(blockEnd(parents)).Line,
		}
		switch method.Sel.Name {
		case "Lock", "TryLock":
			s.held = true
			sections = append(sections, s)
		case "Unlock":
			s.first++
			sections = append(sections, s)
		}
		return true
	})
	return sections, nil
}

// blockEnd returns the end of the innermost block among some nested nodes.
func blockEnd(nodes []ast.Node) (end token.Pos) {
	for _, n := range nodes {
		switch n.(type) {
		case *ast.BlockStmt, *ast.CaseClause, *ast.CommClause:
			end = n.End()
		}
	}
	return end
}

// withReceiverType replaces the name of a method's receiver at the start of an expression with that of its type.
func withReceiverType(function *ast.FuncDecl, expression string) string {
	if function.Recv == nil || len(function.Recv.List[0].Names) == 0 {
		return expression
	}
	receiver := function.Recv.List[0]
	rest, found := strings.CutPrefix(expression, receiver.Names[0].Name+".")
	if !found {
		return expression
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(receiver.Type), "*"), "[")
	return name + "." + rest
}
