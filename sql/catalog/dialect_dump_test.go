package catalog

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// dumpedFields says how pg_dump keeps each stored field that exists for MySQL's dialect. TestDumpKeepsAttributes in
// test/sql/mysql checks that it does.
var dumpedFields = map[string]string{
	"Column.Dialect":            "Column.ShownOptions, and View.ShownParameters",
	"Index.Label":               "Index.ShownParameters",
	"Check.SourceExpr":          "Table.ShownParameters",
	"ForeignKey.ChecksOptional": "Table.ShownParameters",
	"Table.OptionalKeys":        "Table.ShownParameters",
	"Table.UnresolvedKeys":      "Table.ShownParameters",
	"Table.Order":               "Table.Attributes",
	"Table.Home":                "nowhere, because a dump has no temporary tables",
	"View.Source":               "View.ShownParameters",
	"View.Orphaned":             "View.ShownParameters, which makes the restore fail",
	"Function.MySQL":            "Function.ShownBody",
}

// TestDialectFieldsAreDumped finds the stored fields whose comments mention a dialect, so that a new one is not
// forgotten.
func TestDialectFieldsAreDumped(t *testing.T) {
	mentions, found := regexp.MustCompile(`MySQL|dialect|foreign_key_checks|a dump has`), map[string]bool{}
	files, _ := filepath.Glob("*.go")
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			spec, _ := node.(*ast.TypeSpec)
			if spec == nil {
				continue
			}
			fields, _ := spec.Type.(*ast.StructType)
			for i := 0; fields != nil && i < len(fields.Fields.List); i++ {
				f := fields.Fields.List[i]
				isStored := f.Tag != nil && len(f.Names) > 0 && !strings.Contains(f.Tag.Value, `"-"`)
				if isStored && mentions.MatchString(f.Doc.Text()+f.Comment.Text()) {
					found[spec.Name.Name+"."+f.Names[0].Name] = true
				}
			}
		}
	}
	for field := range found {
		if dumpedFields[field] == "" {
			t.Errorf("%s belongs to a dialect: make pg_dump keep it (see dialect_dump.go), and list it here", field)
		}
	}
	for field := range dumpedFields {
		if !found[field] {
			t.Errorf("%s is gone, or its comment no longer names its dialect", field)
		}
	}
}
