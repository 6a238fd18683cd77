package opt

import (
	"os"
	"regexp"
	"testing"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Each kind of expression must be listed here, with a sample that can fail unless no expression of its kind can.
func TestRiskOfEachKindOfExpression(t *testing.T) {
	f := &types.Bound{Overload: &types.Overload{}, Return: types.Boolean}
	failing := map[string]plan.Scalar{
		"Call": &plan.Call{Function: f}, "AnyAll": &plan.AnyAll{Operator: f}, "InList": &plan.InList{Equal: f},
		"Distinct": &plan.Distinct{Equal: f}, "NullIf": &plan.NullIf{Equal: f}, "DomainValue": &plan.DomainValue{},
		"Cast":     &plan.Cast{Cast: types.NewCast(types.Int4, types.Int8, nil)},
		"ArrayOf":  &plan.ArrayOf{Nested: true},
		"Subquery": &plan.Subquery{Kind: plan.Exists, Query: &unknownOperator{}},
	}
	safe := map[string]plan.Scalar{
		"Constant": &plan.Constant{}, "Variable": &plan.Variable{}, "Parameter": &plan.Parameter{}, "And": &plan.And{},
		"Or": &plan.Or{}, "Not": &plan.Not{}, "IsNull": &plan.IsNull{}, "IsTruth": &plan.IsTruth{},
		"Case": &plan.Case{}, "Let": &plan.Let{}, "Coalesce": &plan.Coalesce{}, "Extremum": &plan.Extremum{},
		"RowOf": &plan.RowOf{}, "Field": &plan.Field{}, "Subscript": &plan.Subscript{},
	}
	source, err := os.ReadFile("../plan/scalar.go")
	if err != nil {
		t.Fatal(err)
	}
	kinds := regexp.MustCompile(`\*(\w+)\) scalar\(\)`).FindAllStringSubmatch(string(source), -1)
	if len(kinds) != len(failing)+len(safe) {
		t.Fatalf("there are %d kinds of expressions, but %d samples", len(kinds), len(failing)+len(safe))
	}
	for kind, s := range failing {
		if riskOf(s) != invalidInput {
			t.Errorf("%s is taken for safe", kind)
		}
	}
	for kind, s := range safe {
		if riskOf(s) != noRisk {
			t.Errorf("%s is taken for risky", kind)
		}
	}
}

type unknownOperator struct{ plan.Values }

func TestUnknownOperatorsAreRisky(t *testing.T) {
	n := &plan.Project{Input: &unknownOperator{}}
	if !queryMayFail(n) || !mayFailInSearch(n) || !hasLoop(n, false) {
		t.Error("an unknown operator is taken for safe")
	}
}
