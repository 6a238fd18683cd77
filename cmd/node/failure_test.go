package node

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// waysToStop names each function that can end a node that serves, and its evidence. What one other node says is no
// evidence, unless the roster has admitted that node and it repeats what the cluster has committed.
var waysToStop = map[string]string{
	"serveRPC":           "the node's own listener",
	"serveSQL":           "the node's own listener",
	"serveHTTP":          "the node's own listener",
	"storeFailed":        "the node's own store",
	"keepRoster":         "the node's own store",
	"saveCalendar":       "the node's own store",
	"handleRecover":      "an administrator's plan that names this cluster and this node",
	"keepState":          "the committed state",
	"adopt":              "the committed state",
	"gossip":             "the committed state, from a member",
	"rejectLocked":       "the committed state, from a member",
	"noteDecommissioned": "that of its callers",
}

var stopCall = regexp.MustCompile(`(^panic|\.(fail|storeFailed|noteDecommissioned|leaveOnce\.Do|Fatalf?|Exit))$`)

// inspectSource visits the syntax of some packages without their tests. function is empty outside of functions.
func inspectSource(t *testing.T, dirs []string, visit func(function string, node ast.Node)) {
	for _, dir := range dirs {
		names, _ := filepath.Glob(filepath.Join(dir, "*.go")) // The pattern is valid.
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, declaration := range file.Decls {
				function := ""
				if f, ok := declaration.(*ast.FuncDecl); ok {
					function = f.Name.Name
				}
				for node := range ast.Preorder(declaration) {
					visit(function, node)
				}
			}
		}
	}
}

func TestWaysToStopAreRegistered(t *testing.T) {
	found := map[string]bool{}
	inspectSource(t, []string{".", "roster", "../../kv/rpc", "../../kv/cluster"}, func(function string, node ast.Node) {
		if call, ok := node.(*ast.CallExpr); ok && stopCall.MatchString(types.ExprString(call.Fun)) {
			found[function] = true
			if waysToStop[function] == "" {
				t.Errorf("%s can stop the node; if no other node can cause that, add it to waysToStop", function)
			}
		}
	})
	for function := range waysToStop {
		if !found[function] {
			t.Errorf("%s no longer stops the node; remove it from waysToStop", function)
		}
	}
}

func TestNoMessageAdvisesDeletingAStore(t *testing.T) {
	advice := regexp.MustCompile(
		`(?i)empty --store|can be deleted|(delete|remove|wipe) (the|its|this) (store|directory)`)
	dirs := []string{
		".", "../cairn", "../../kv/cluster", "../../kv/version", "../../raftstore", "../../raftstore/engine",
	}
	inspectSource(t, dirs, func(_ string, node ast.Node) {
		if text, ok := node.(*ast.BasicLit); ok && advice.MatchString(text.Value) {
			t.Errorf("the store may be the last copy, so advise useNewStore instead of %s", text.Value)
		}
	})
}
