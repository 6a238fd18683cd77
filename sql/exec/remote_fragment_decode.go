package exec

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// table returns a table that has the columns which the read refers to.
func (p *indexRead) table() (*catalog.Table, error) {
	table := &catalog.Table{Primary: p.Primary, Database: p.Database, Tenant: p.Tenant}
	table.ID = p.Table
	for _, c := range p.Columns {
		t, err := typeOfStored(&c.StoredType)
		if err != nil || c.ID < 1 || c.ID > maxColumnID {
			return nil, errors.Join(err, errMalformedFragment)
		}
		for c.ID > catalog.ColumnID(len(table.Columns)) {
			table.Columns = append(table.Columns, catalog.Column{
				ID: catalog.ColumnID(len(table.Columns) + 1), Dropped: true,
			})
		}
		c.Type = t
		table.Columns[c.ID-1] = c
	}
	for _, id := range p.columnIDs() {
		if id < 1 || int(id) > len(table.Columns) || table.Columns[id-1].Type == nil {
			return nil, errMalformedFragment
		}
	}
	return table, nil
}

// plan converts a fragment back into a plan, whose only node is a scan.
func (p *fragment) plan() (*plan.Plan, error) {
	table, err := p.table()
	if err != nil {
		return nil, err
	}
	filter, err := scalarsOf(p.Filter)
	if err != nil {
		return nil, err
	}
	for _, s := range p.BloomFilters {
		if s.Column < 0 || s.Column >= len(p.Reads) || kindOf(table.Column(p.Reads[s.Column].Column).Type) != intKind ||
			len(s.Words) < 8 {
			return nil, errMalformedFragment
		}
	}
	scan := &plan.Scan{Table: table, Index: &p.Index, Columns: p.Reads, Filter: filter}
	return &plan.Plan{Root: scan, ReadOnly: true}, nil
}

// maxColumnID bounds the memory that a malformed fragment can make a node allocate.
const maxColumnID = 1 << 16

var errMalformedFragment = errors.New("malformed plan fragment")

// columnIDs returns the table columns that the read refers to.
func (p *indexRead) columnIDs() []catalog.ColumnID {
	ids := slices.Concat(p.Primary.Stored, p.Index.Stored)
	for _, c := range slices.Concat(p.Primary.Columns, p.Index.Columns) {
		ids = append(ids, c.Column)
	}
	for _, c := range p.Reads {
		if !c.Column.IsSystem() {
			ids = append(ids, c.Column)
		}
	}
	return ids
}

// readFragment decodes a fragment. It fails if the version is not fragmentVersion.
func readFragment(raw []byte) (*fragment, error) {
	var p fragment
	if err := json.Unmarshal(raw, &p); err != nil {
		return nil, err
	}
	if p.Version != fragmentVersion {
		return nil, fmt.Errorf("unsupported plan fragment version %d", p.Version)
	}
	return &p, nil
}

func typeOfStored(s *catalog.StoredType) (*types.T, error) {
	if s == nil {
		return nil, fmt.Errorf("plan fragment lacks a type")
	}
	var builtIn *catalog.TypeSet
	return builtIn.Load(*s)
}

func scalarsOf(list []*expression) ([]plan.Scalar, error) {
	out := make([]plan.Scalar, len(list))
	for i, x := range list {
		var err error
		if out[i], err = x.scalar(); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (o *overload) bound() (*types.Bound, error) {
	if o == nil {
		return nil, errMalformedFragment
	}
	arguments := make([]*types.T, len(o.Arguments))
	for i := range o.Arguments {
		var err error
		if arguments[i], err = typeOfStored(&o.Arguments[i]); err != nil {
			return nil, err
		}
	}
	result, err := typeOfStored(&o.Result)
	if err != nil {
		return nil, err
	}
	return types.Rebind(o.OID, o.Operator, arguments, result.Collation)
}

// leastArguments is the minimum number of arguments of each form.
var leastArguments = map[form]int{
	castForm: 1, notForm: 1, isNullForm: 1, isTruthForm: 1, distinctForm: 2, caseForm: 2, coalesceForm: 1,
	extremumForm: 1, inListForm: 1, anyAllForm: 2, letForm: 2, nullIfForm: 2,
}

// scalar is the inverse of fragmentBuilder.expression.
func (x *expression) scalar() (plan.Scalar, error) {
	if x == nil || len(x.Arguments) < leastArguments[x.Is] {
		return nil, errMalformedFragment
	}
	arguments, err := scalarsOf(x.Arguments)
	if err != nil {
		return nil, err
	}
	var t *types.T
	var f *types.Bound
	switch x.Is {
	case constantForm, columnForm, castForm, caseForm, coalesceForm, extremumForm:
		t, err = typeOfStored(x.Type)
	case callForm, distinctForm, inListForm, anyAllForm, nullIfForm:
		f, err = x.Function.bound()
	}
	if err != nil {
		return nil, err
	}
	switch x.Is {
	case constantForm:
		d := types.DNull
		if !x.Null {
			d, err = rowenc.DecodeValue(x.Value, t)
		}
		return &plan.Constant{Value: d, T: t}, err
	case columnForm:
		return &plan.Variable{ID: x.Column, T: t}, nil
	case callForm:
		return &plan.Call{Function: f, Arguments: arguments}, nil
	case castForm:
		c, ok := types.FindCast(arguments[0].Type(), t, types.ExplicitCast)
		if !ok {
			return nil, fmt.Errorf("plan fragment has an unknown cast")
		}
		return &plan.Cast{Input: arguments[0], Cast: c}, nil
	case letForm:
		return &plan.Let{ID: x.Column, Value: arguments[0], Body: arguments[1]}, nil
	case nullIfForm:
		return &plan.NullIf{Left: arguments[0], Right: arguments[1], Equal: f}, nil
	case andForm:
		return &plan.And{Arguments: arguments}, nil
	case orForm:
		return &plan.Or{Arguments: arguments}, nil
	case notForm:
		return &plan.Not{Argument: arguments[0]}, nil
	case isNullForm:
		return &plan.IsNull{Argument: arguments[0], Negated: x.Flag}, nil
	case isTruthForm:
		return &plan.IsTruth{Argument: arguments[0], Value: x.Truth, Negated: x.Flag}, nil
	case distinctForm:
		return &plan.Distinct{Left: arguments[0], Right: arguments[1], Equal: f, Negated: x.Flag}, nil
	case caseForm:
		c := &plan.Case{T: t}
		for ; len(arguments) > 1; arguments = arguments[2:] {
			c.Whens = append(c.Whens, plan.When{Condition: arguments[0], Result: arguments[1]})
		}
		if len(arguments) > 0 {
			c.Else = arguments[0]
		}
		return c, nil
	case coalesceForm:
		return &plan.Coalesce{Arguments: arguments, T: t}, nil
	case extremumForm:
		return &plan.Extremum{Arguments: arguments, Least: x.Flag, T: t}, nil
	case inListForm:
		return &plan.InList{Left: arguments[0], Items: arguments[1:], Equal: f, Negated: x.Flag}, nil
	case anyAllForm:
		return &plan.AnyAll{Left: arguments[0], Array: arguments[1], Operator: f, All: x.Flag}, nil
	}
	return nil, fmt.Errorf("plan fragment has an unknown expression form %d", x.Is)
}
