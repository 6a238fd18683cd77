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
	if s.IsProcedure {
		c.unsupported("CREATE PROCEDURE", -1)
		return nil
	}
	if s.SqlBody != nil {
		c.unsupported("CREATE FUNCTION with a SQL-standard body", -1)
		return nil
	}
	out := &parser.CreateFunction{
		Name: c.qualified(names(s.Funcname), -1), Replace: s.Replace, Returns: c.typeName(s.ReturnType),
	}
	for _, n := range s.Parameters {
		p := n.GetFunctionParameter()
		out.Parameters = append(out.Parameters, parser.FunctionParameter{
			Name: p.GetName(), Mode: parameterModes[p.GetMode()], Type: c.typeName(p.GetArgType()),
			Default: c.expression(p.GetDefexpr()),
		})
	}
	for _, n := range s.Options {
		if d := n.GetDefElem(); d.GetDefname() == "set" {
			c.unsupported("CREATE FUNCTION … SET", d.Location)
		}
	}
	out.Options = c.options(s.Options)
	return out
}
