package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// realTimeReason begins the sentence with which a function's comment explains why it needs the clock, for
// example because it limits the length of a random run.
const realTimeReason = "It uses real time "

var (
	// clockCall matches the calls that sleep, measure a duration or set a time limit.
	clockCall = regexp.MustCompile(`^(time|hlc)\.(Sleep|After|AfterFunc|Since|Until|Tick|NewTicker|NewTimer)\(` +
		`|^time\.Now\(\)\.(After|Before|Sub)\(|^context\.With(Timeout|Deadline)|^[\w.]+Deadline\(time\.Now\(\)\.Add`)

	// hangLimit matches a call that has the common limit as an argument.
	hangLimit = regexp.MustCompile(`[( ]wait\.Limit[,)]`)

	// mayUseClock matches the files that the rule does not cover: measurements, the polling helper, the libraries of
	// the simulation, which run only in virtual time, and the programs of clients.
	mayUseClock = regexp.MustCompile(`^test/(bench|cluster/faults|harness/wait|sim/\w+)/|/testdata/`)
)

// A declaration is a top-level function, method, type, variable or constant of test code.
type declaration struct {
	name, receiver string // The receiver is the name of a method's type, and otherwise empty.
	mentions       map[string]bool
	clockCalls     []*ast.CallExpr
}

// realTime returns one message for each use of the clock that a test can reach outside virtual time. A test runs in
// virtual time if it reaches package synctest. Benchmarks may use the clock, and any code may wait for wait.Limit.
func realTime(root fs.FS) ([]string, error) {
	files := token.NewFileSet()
	directories := map[string][]declaration{}
	err := eachSource(root, func(name string, source []byte) error {
		isTestCode := strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "test/")
		if !isTestCode || path.Ext(name) != ".go" || mayUseClock.MatchString(name) {
			return nil
		}
		file, err := parser.ParseFile(files, name, source, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		directories[path.Dir(name)] = append(directories[path.Dir(name)], declarationsOf(file)...)
		return nil
	})
	findings := map[string]bool{}
	for directory, code := range directories {
		for _, d := range code {
			isTest := strings.HasPrefix(d.name, "Test") || strings.HasPrefix(d.name, "Fuzz")
			isHarness := strings.HasPrefix(directory, "test/harness/") && ast.IsExported(d.name)
			if !isTest && !isHarness {
				continue
			}
			for _, call := range realTimeCalls(d, code) {
				findings[fmt.Sprintf("%s: uses the clock outside virtual time; see test/harness/wait",
					files.Position(call.Pos()))] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(findings)), err
}

func declarationsOf(file *ast.File) (all []declaration) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			d := describe(n.Name, n)
			if n.Recv != nil {
				d.receiver, _, _ = strings.Cut(strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*"), "[")
			}
			if strings.Contains(strings.ReplaceAll(n.Doc.Text(), "\n", " "), realTimeReason) {
				d.clockCalls = nil
			}
			all = append(all, d)
		case *ast.TypeSpec:
			all = append(all, describe(n.Name, n))
		case *ast.ValueSpec:
			for _, name := range n.Names {
				all = append(all, describe(name, n))
			}
		default:
			return true
		}
		return false
	})
	return all
}

func describe(name *ast.Ident, syntax ast.Node) declaration {
	d := declaration{name: name.Name, mentions: map[string]bool{}}
	var locals []ast.Expr
	for n := range ast.Preorder(syntax) {
		if assignment, ok := n.(*ast.AssignStmt); ok && assignment.Tok == token.DEFINE {
			locals = append(locals, assignment.Lhs...)
		}
		if field, ok := n.(*ast.Field); ok {
			for _, name := range field.Names {
				locals = append(locals, name)
			}
		}
		if mention, ok := n.(*ast.Ident); ok {
			d.mentions[mention.Name] = true
		}
		if call, ok := n.(*ast.CallExpr); ok && usesClock(call) {
			d.clockCalls = append(d.clockCalls, call)
		}
	}
	for _, local := range locals {
		delete(d.mentions, types.ExprString(local))
	}
	return d
}

// realTimeCalls returns the uses of the clock that a test reaches in the code of its directory, or none if it runs in
// virtual time. It goes by names alone, because checking types would take as long as compiling.
func realTimeCalls(test declaration, code []declaration) (calls []*ast.CallExpr) {
	mentioned, reached := map[string]bool{test.name: true, test.receiver: true}, make([]bool, len(code))
	for grown := true; grown; {
		grown = false
		for i, d := range code {
			if !reached[i] && mentioned[d.name] && (d.receiver == "" || mentioned[d.receiver]) {
				reached[i], grown = true, true
				maps.Copy(mentioned, d.mentions)
				calls = append(calls, d.clockCalls...)
			}
		}
	}
	if mentioned["synctest"] {
		return nil
	}
	return calls
}

func usesClock(call *ast.CallExpr) bool {
	text := types.ExprString(call)
	return clockCall.MatchString(text) && !hangLimit.MatchString(text)
}
