package functions

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

// TestNoStubs looks for implementations that do nothing but return a constant or an empty set. Those belong in
// constants.go, with their reasons.
func TestNoStubs(t *testing.T) {
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	files := token.NewFileSet()
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			if isStub(n) {
				t.Errorf("%s: this function ignores its arguments and the session", files.Position(n.Pos()))
			}
		}
	}
	for _, result := range []string{"types.DNull", "types.Bool(false)", "&sliceRows{}", "arrayOf(types.Int4, nil)"} {
		stub, err := parser.ParseExpr("func(*types.Context, []types.Datum) (T, error) { return " + result + ", nil }")
		if err != nil || !isStub(stub) {
			t.Errorf("a function that returns %s is not recognized (error %v)", result, err)
		}
	}
}

// constantResult matches a literal value, or an empty set, as go/types prints it.
var constantResult = regexp.MustCompile(`^(types\.DNull|types\.Datum\{…?\}|&\w+Rows\{\}|arrayOf\([\w.]+, nil\)|` +
	`types\.\w+\((true|false|[-\d.]+|"[^"]*")\))$`)

// isStub reports whether a node is a function of datums whose only statement returns a constant and no error.
func isStub(n ast.Node) bool {
	var signature *ast.FuncType
	var body *ast.BlockStmt
	switch f := n.(type) {
	case *ast.FuncLit:
		signature, body = f.Type, f.Body
	case *ast.FuncDecl:
		signature, body = f.Type, f.Body
	}
	if body == nil || len(body.List) != 1 || !strings.Contains(types.ExprString(signature), "[]types.Datum)") {
		return false
	}
	only, ok := body.List[0].(*ast.ReturnStmt)
	return ok && len(only.Results) == 2 && types.ExprString(only.Results[1]) == "nil" &&
		constantResult.MatchString(types.ExprString(only.Results[0]))
}
