package postgres

import (
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	pg "github.com/pganalyze/pg_query_go/v6"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// meaningless lists the fields of PostgreSQL's tree that the conversion may ignore, with the reason for each.
var meaningless = map[string]string{
	"AccessPriv.cols": refusedAnyway, "AlterTableCmd.num": refusedAnyway, "DoStmt.args": refusedAnyway,
	"ReplicaIdentityStmt.identity_type": refusedAnyway, "Constraint.access_method": refusedAnyway,
	"Constraint.exclusions": refusedAnyway, "FunctionParameter.arg_type": refusedAnyway,
	"FunctionParameter.mode": refusedAnyway, "ObjectWithArgs.args_unspecified": refusedAnyway,
	"ObjectWithArgs.objargs": refusedAnyway, "ObjectWithArgs.objfuncargs": refusedAnyway,
	"PartitionBoundSpec.listdatums": refusedAnyway, "PartitionBoundSpec.strategy": refusedAnyway,
	"PartitionElem.name": refusedAnyway, "PartitionSpec.part_params": refusedAnyway,
	"TransactionStmt.gid": refusedAnyway,

	"AlterDomainStmt.behavior": "RESTRICT and CASCADE are the same where nothing can depend",
	"GrantRoleStmt.behavior":   "so they are here", "RenameStmt.behavior": "and here",
	"CreateStmt.access_method": "heap, others are an error", "ColumnDef.is_local": "without inheritance all are",
	"AlterTSConfigurationStmt.kind": "the other fields say it",
	"Constraint.initially_valid":    "skip_validation says it",
	"CreateRoleStmt.stmt_type":      "a GROUP is a ROLE, and a USER's LOGIN is tested elsewhere",
	"IntoClause.on_commit":          "its default", "DefElem.arg_location": "for errors",
	"NotifyStmt.payload_location": "for errors", "DefElem.defaction": "its default",
	"CreateSubscriptionStmt.conninfo_location": "for errors",
	"PublicationObjSpec.pubobjtype":            "the other fields say it",
	"MultiAssignRef.ncolumns":                  "the columns are there themselves",
	"NamedArgExpr.argnumber":                   "always -1 from the parser",
	"TypeName.typemod":                         "always -1 from the parser",
}

const refusedAnyway = "the statement is refused later, by what it does"

// TestNothingIsIgnored removes one field at a time from the trees of many statements. If Cairn's tree never changes
// when a field is removed, the conversion ignores that field, and Cairn would silently accept a clause that it does not
// implement.
func TestNothingIsIgnored(t *testing.T) {
	text, err := os.ReadFile("../../../test/sql/oracle/testdata/compatibility/statements.txt")
	if err != nil {
		t.Fatal(err)
	}
	ignored, matters := map[string]string{}, map[string]bool{}
	for _, line := range strings.Split(string(text), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		line = strings.TrimPrefix(line, "! ")
		tree, err := pg.Parse(line)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		for _, raw := range tree.Stmts {
			want, err := convert(converter{text: line}, raw)
			if err != nil {
				continue
			}
			withoutEach(raw.Stmt.ProtoReflect(), func(part string) {
				if got, err := convertAnything(line, raw); err != nil || !reflect.DeepEqual(got, want.AST) {
					matters[part] = true
				} else {
					ignored[part] = line
				}
			})
		}
	}
	for _, part := range slices.Sorted(maps.Keys(ignored)) {
		if !matters[part] && meaningless[part] == "" {
			t.Errorf("%s makes no difference in\n\t%s", part, ignored[part])
		}
	}
}

// convertAnything converts a tree that the parser could never produce, and recovers if the conversion panics.
func convertAnything(text string, raw *pg.RawStmt) (ast any, err any) {
	defer func() {
		if r := recover(); r != nil {
			err = r
		}
	}()
	s, problem := convert(converter{text: text}, raw)
	if problem != nil {
		return nil, problem
	}
	return s.AST, nil
}

// withoutEach clears each populated field of a tree in turn, calls f, and restores the field.
func withoutEach(m protoreflect.Message, f func(part string)) {
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		name := string(m.Descriptor().Name()) + "." + string(field.Name())
		if field.IsList() {
			items := make([]protoreflect.Value, value.List().Len())
			for i := range items {
				items[i] = value.List().Get(i)
				if field.Message() != nil {
					withoutEach(items[i].Message(), f)
				}
			}
			m.Clear(field)
			f(name)
			for _, item := range items {
				m.Mutable(field).List().Append(item)
			}
			return true
		}
		if field.Message() != nil {
			withoutEach(value.Message(), f)
		}
		if m.Descriptor().Name() != "Node" && field.Name() != "location" {
			m.Clear(field)
			f(name)
			m.Set(field, value)
		}
		return true
	})
}
