package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// adminFunction declares a function in the cairn schema that only superusers may call. To add one, call register from
// an init function, and describe it in docs/reference/backups.md.
type adminFunction struct {
	oid  types.OID
	name string
	// parameters lists names and types like cairnView.columns. The first required ones must not be NULL, and the others
	// default to NULL.
	parameters string
	required   int
	// writes is set if the function starts or changes jobs. Its calls are audited, and need a read-write transaction.
	writes bool
	// A scalar function has result and call. A function that returns rows has columns and rows. One that
	// returns an endless set of values has result and stream.
	result  *types.T
	call    func(*Session, context.Context, *namedArguments) (types.Datum, error)
	columns string
	rows    func(*Session, context.Context, *namedArguments) (rowList, error)
	stream  func(*Session, context.Context, *namedArguments) (types.RowSource, error)
}

func (f adminFunction) register() {
	o := &types.Overload{
		OID: f.oid, Name: f.name, Volatility: 'v', OrderedSetArgs: -1, CalledOnNull: true, Return: f.result,
	}
	o.ArgNames, o.Args = parseDeclarations(f.parameters)
	o.Defaults = slices.Repeat([]types.Datum{types.DNull}, len(o.Args)-f.required)
	switch {
	case f.call != nil:
		o.Eval = func(c *types.Context, values []types.Datum) (types.Datum, error) {
			return callAdmin(c, &f, &namedArguments{names: o.ArgNames, values: values}, f.call)
		}
	case f.stream != nil:
		o.Kind = types.SetFunction
		o.Rows = func(c *types.Context, values []types.Datum) (types.RowSource, error) {
			return callAdmin(c, &f, &namedArguments{names: o.ArgNames, values: values}, f.stream)
		}
	default:
		o.Kind, o.Return = types.SetFunction, types.Record
		o.ReturnNames, o.ReturnTypes = parseDeclarations(f.columns)
		o.Rows = func(c *types.Context, values []types.Datum) (types.RowSource, error) {
			rows, err := callAdmin(c, &f, &namedArguments{names: o.ArgNames, values: values}, f.rows)
			return &rows, err
		}
	}
	types.RegisterCairnFunction(o)
}

// callAdmin makes the checks that all adminFunctions share, and then runs the function's body.
func callAdmin[Result any](
	c *types.Context, f *adminFunction, a *namedArguments,
	body func(*Session, context.Context, *namedArguments) (Result, error),
) (result Result, err error) {
	name := "cairn." + f.name + "()"
	s, ok := c.Session().(*sessionFunctions)
	if !ok {
		return result, pgerror.Unsupported(name + " outside a session")
	}
	if f.writes {
		defer func() { s.audit("operation", name, err) }()
	}
	rights, err := s.Rights(c.Ctx)
	if err != nil {
		return result, err
	}
	if !rights.Superuser() {
		return result, pgerror.Newf(pgerror.InsufficientPrivilege, "must be superuser to call %s", name)
	}
	if i := slices.IndexFunc(a.values[:f.required], func(d types.Datum) bool { return d.Null }); i >= 0 {
		return result, pgerror.Newf(pgerror.NullValueNotAllowed, "%s must not be null", a.names[i])
	}
	if f.writes {
		if err := s.tx.checkWritable(name); err != nil {
			return result, err
		}
		s.tx.catalog.OnCommit(func(context.Context) { s.server.config.Jobs.Wake() })
	}
	s.tx.replay.abandon() // The function may change files or other nodes.
	return body(s.Session, c.Ctx, a)
}

// namedArguments converts the arguments of an adminFunction. NULL becomes the zero value.
type namedArguments struct {
	names  []string
	values []types.Datum
	// err is set once a conversion has found an invalid value.
	err error
}

func (a *namedArguments) get(name string) types.Datum {
	if d := a.values[slices.Index(a.names, name)]; !d.Null {
		return d
	}
	return types.DNull
}

func (a *namedArguments) refuse(name, requirement string) {
	a.err = pgerror.Newf(pgerror.InvalidParameterValue, "%s must %s", name, requirement)
}

// text refuses an empty string, which usually comes from an unset variable. It would otherwise silently select the
// default, such as no encryption.
func (a *namedArguments) text(name string) string {
	d := a.get(name)
	if !d.Null && d.S == "" {
		a.refuse(name, "not be empty")
	}
	return d.S
}

func (a *namedArguments) texts(name string) (list []string) {
	if d := a.get(name); !d.Null {
		for _, e := range d.Array().Elems {
			list = append(list, e.S)
		}
		if len(list) == 0 || slices.Contains(list, "") {
			a.refuse(name, "not be empty or have empty elements")
		}
	}
	return list
}

// duration counts a month as 30 days, as PostgreSQL does when it compares intervals.
func (a *namedArguments) duration(name string) time.Duration {
	d := a.get(name)
	if d.Null {
		return 0
	}
	i := d.Interval()
	nanoseconds := (30*float64(i.Months)+float64(i.Days))*float64(24*time.Hour) + 1000*float64(i.Micros)
	if nanoseconds <= 0 || nanoseconds > float64(100*366*24*time.Hour) {
		a.refuse(name, "be positive and at most 100 years")
	}
	return time.Duration(nanoseconds)
}

// rowList is a types.RowSource over a few rows in memory.
type rowList [][]types.Datum

// Next implements types.RowSource.
func (l *rowList) Next() (row []types.Datum, ok bool, _ error) {
	if ok = len(*l) > 0; ok {
		row, *l = (*l)[0], (*l)[1:]
	}
	return row, ok, nil
}
