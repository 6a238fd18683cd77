package plan

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"testing"
)

var operators = []Node{
	&Aggregate{}, &Append{}, &BidirectionalSearch{}, &CTEScan{}, &Delete{}, &DistinctRows{}, &Fetch{}, &Filter{},
	&FunctionScan{}, &Hedge{},
	&IndexJoin{}, &Input{}, &Insert{}, &Join{}, &JoinGroup{}, &Limit{}, &LockRows{}, &LookupJoin{},
	&Project{}, &ProjectSet{}, &RecursiveUnion{}, &RowTriggers{}, &Scan{}, &SetOperation{}, &Sort{},
	&StatementTriggers{}, &Update{}, &Values{}, &VirtualScan{}, &Window{}, &With{}, &WorkScan{},
}

// undeclared are the fields that their operators hide from the generic passes on purpose.
var undeclared = []string{
	"Append.Members", "Append.Pruning", // These are derived from Filter.
	"Insert.IndexExpressions", "Update.IndexExpressions", "Delete.IndexExpressions", // These have their own scope.
	"Append.Order", "SetOperation.Order", "Aggregate.GroupingSets", "CTE.Action", // These repeat other columns.
	"RecheckStep.Branch", "RecheckStep.Nulls", // The optimizer prunes a recheck step by step.
	"OnConflict.TableOID", // These get their values in the plan of each partition.
	"OnConflict.Old",      // Pruning may remove the pairs that RETURNING does not read.
	"CTEScan.CTE",         // The With declares it.
}

func TestAllOperatorsAreListed(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	method := regexp.MustCompile(`\*(\w+)\) Inputs\(\)`)
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range method.FindAllStringSubmatch(string(source), -1) {
			if !slices.ContainsFunc(operators, func(n Node) bool { return kindOf(n) == match[1] }) {
				t.Errorf("add %s to the list of operators", match[1])
			}
		}
	}
}

// sample is a node with a distinct value in each place that holds an input, an expression or a column.
type sample struct {
	node   Node
	fields map[any]string // the name of the field that holds each value
}

func newSample(operator Node) sample {
	v := reflect.New(reflect.TypeOf(operator).Elem())
	s := sample{node: v.Interface().(Node), fields: map[any]string{}}
	s.fill(v.Elem(), "")
	return s
}

func (s sample) fill(v reflect.Value, field string) {
	if !v.CanSet() || slices.Contains(undeclared, field) || field == "Search.Parts" { // Search is recursive.
		return
	}
	id := ColumnID(len(s.fields) + 1)
	set := func(value any) {
		v.Set(reflect.ValueOf(value))
		s.fields[value] = field
	}
	switch t := v.Type(); {
	case t == reflect.TypeFor[Node]():
		set(&Values{Columns: []ColumnID{id}})
	case t == reflect.TypeFor[Scalar]():
		set(&Variable{ID: id})
	case t == reflect.TypeFor[ColumnID]():
		set(id)
	case t.Kind() == reflect.Pointer && t.Elem().PkgPath() == reflect.TypeFor[Node]().PkgPath():
		v.Set(reflect.New(t.Elem()))
		s.fill(v.Elem(), field)
	case t.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(t, 2, 2))
		fallthrough
	case t.Kind() == reflect.Array:
		for i := range v.Len() {
			s.fill(v.Index(i), field)
		}
	case t.Kind() == reflect.Struct:
		for i := range t.NumField() {
			s.fill(v.Field(i), t.Name()+"."+t.Field(i).Name)
		}
	}
}

// declaredParts returns the inputs, expressions and columns that the generic passes see in n.
func declaredParts(n Node) (parts []any) {
	columns := ColumnSetOf()
	producedHere(n, &columns)
	for i, input := range n.Inputs() {
		parts = append(parts, input)
		columns.Union(n.InputColumns(i))
	}
	VisitNodeScalars(n, func(s Scalar) { parts = append(parts, s) })
	for _, id := range columns.IDs() {
		parts = append(parts, id)
	}
	return parts
}

func TestDeclarations(t *testing.T) {
	for _, operator := range operators {
		s := newSample(operator)
		parts := declaredParts(s.node)
		for value, field := range s.fields {
			if !slices.Contains(parts, value) {
				t.Errorf("%T does not declare %s", operator, field)
			}
		}
		if p := s.node.Properties(); p.Has(Abandonable) && !p.Has(Pure) {
			t.Errorf("%T has side effects, but may be abandoned", operator)
		}
		var mapped []Node
		MapNode(s.node, func(in Node) Node { mapped = append(mapped, in); return in }, keep[Scalar])
		if !slices.Equal(mapped, s.node.Inputs()) {
			t.Errorf("MapNode and Inputs disagree about the inputs of %T", operator)
		}
	}
}

func keep[T any](x T) T { return x }

func replace[T any](old any, with T) func(T) T {
	return func(x T) T {
		if any(x) == old {
			return with
		}
		return x
	}
}

func TestMapNodeCopiesOnWrite(t *testing.T) {
	for _, operator := range operators {
		s := newSample(operator)
		for old, field := range s.fields {
			if _, ok := old.(ColumnID); ok {
				continue
			}
			mapped := MapNode(s.node, replace[Node](old, &Values{}), replace[Scalar](old, &Variable{}))
			parts := declaredParts(mapped)
			for value, other := range s.fields {
				if slices.Contains(parts, value) == (value == old) {
					t.Errorf("%T has a wrong %s after the replacement of %s", operator, other, field)
				}
			}
		}
		if !reflect.DeepEqual(s.node, newSample(operator).node) {
			t.Errorf("MapNode has modified the original %T", operator)
		}
	}
}

func TestVisitingAllocatesNothing(t *testing.T) {
	for _, operator := range operators {
		n := newSample(operator).node
		allocations := testing.AllocsPerRun(10, func() {
			visited := 0
			VisitNodeScalars(n, func(Scalar) { visited++ })
		})
		if allocations > 0 {
			t.Errorf("visiting %T takes %v allocations", operator, allocations)
		}
	}
}
