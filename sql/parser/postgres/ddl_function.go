package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

var parameterModes = map[pg.FunctionParameterMode]parser.ParameterMode{
	pg.FunctionParameterMode_FUNC_PARAM_OUT:      parser.ParameterOut,
	pg.FunctionParameterMode_FUNC_PARAM_INOUT:    parser.ParameterInOut,
	pg.FunctionParameterMode_FUNC_PARAM_VARIADIC: parser.ParameterVariadic,
	pg.FunctionParameterMode_FUNC_PARAM_TABLE:    parser.ParameterTable,
}

func (c *converter) createFunction(s *pg.CreateFunctionStmt) parser.Node {
	out := &parser.CreateFunction{
		Name: c.qualified(names(s.Funcname), -1), Replace: s.Replace, Returns: c.typeName(s.ReturnType),
		Procedure: s.IsProcedure, RoutineOptions: c.routineOptions(s.Options),
	}
	out.Parameters = c.functionParameters(s.Parameters)
	if s.SqlBody != nil {
		out.Standard = c.standardBody(s.SqlBody)
	}
	return out
}

func (c *converter) standardBody(n *pg.Node) *parser.StandardBody {
	// The parameters in the body are those of the routine, and not of the CREATE statement.
	outer := c.parameters
	defer func() { c.parameters = outer }()
	out, statements := &parser.StandardBody{}, []*pg.Node{n}
	if blocks := n.GetList(); blocks != nil {
		out.Atomic, statements = true, nil
		for _, block := range blocks.Items {
			statements = append(statements, block.GetList().GetItems()...)
		}
	}
	for i, s := range statements {
		if r := s.GetReturnStmt(); r != nil {
			out.Returns = append(out.Returns, i)
			s = &pg.Node{Node: &pg.Node_SelectStmt{SelectStmt: &pg.SelectStmt{
				TargetList: []*pg.Node{pg.MakeResTargetNodeWithVal(r.Returnval, -1)},
				Op:         pg.SetOperation_SETOP_NONE, LimitOption: pg.LimitOption_LIMIT_OPTION_DEFAULT,
			}}}
		}
		out.Statements = append(out.Statements, c.statement(s))
	}
	return out
}

func (c *converter) routineOptions(list []*pg.Node) (out parser.RoutineOptions) {
	for _, n := range list {
		d := n.GetDefElem()
		if s := d.GetArg().GetVariableSetStmt(); s != nil {
			out.Settings = append(out.Settings, c.set(s))
		} else {
			out.Options = append(out.Options, c.option(d))
		}
	}
	return out
}

func (c *converter) alterFunction(s *pg.AlterFunctionStmt) parser.Node {
	kind := c.objectKind(s.Objtype)
	function := &pg.Node{Node: &pg.Node_ObjectWithArgs{ObjectWithArgs: s.Func}}
	return &parser.AlterFunction{
		Kind: kind, Name: c.object(nil, function), Parameters: c.parameterTypes(function),
		RoutineOptions: c.routineOptions(s.Actions),
	}
}

func (c *converter) functionParameters(list []*pg.Node) (out []parser.FunctionParameter) {
	for _, n := range list {
		p := n.GetFunctionParameter()
		out = append(out, parser.FunctionParameter{
			Name: p.GetName(), Mode: parameterModes[p.GetMode()], Type: c.typeName(p.GetArgType()),
			Default: c.expression(p.GetDefexpr()),
		})
	}
	return out
}
