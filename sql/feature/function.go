package feature

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Function declares a function in the cairn schema.
type Function struct {
	// OID must be unique among the built-in functions.
	OID  types.OID
	Name string
	// Parameters lists names and types like View.Columns. The first Required ones must not be NULL, and the others
	// default to NULL.
	Parameters string
	Required   int
	// Defaults replaces those NULLs, unless it is nil.
	Defaults []types.Datum
	// Public lets every role call the function, which must check privileges itself. Otherwise only superusers may,
	// and their calls are audited.
	Public bool
	// RetrySafe is set if the function has no effect outside the transaction. Otherwise a call keeps the server from
	// retrying its statement.
	RetrySafe bool
	// Writes is set if the function starts or changes jobs. Its calls are audited and need a read-write transaction,
	// which is then not replayed, and whose commit wakes the runner of jobs.
	Writes bool
	// A scalar function has Result and Call. A function that returns rows has Columns and Rows. One whose result
	// may be large or endless has Stream, and either Result or Columns.
	Result  *types.T
	Call    func(context.Context, Session, *Arguments) (types.Datum, error)
	Columns string
	Rows    func(context.Context, Session, *Arguments) (RowList, error)
	Stream  func(context.Context, Session, *Arguments) (types.RowSource, error)
}

// Register adds the function to every database. It may be called only during package initialization.
func (f Function) Register() {
	o := &types.Overload{
		OID: f.OID, Name: f.Name, Volatility: 'v', OrderedSetArgs: -1, CalledOnNull: true, Return: f.Result,
		Defaults: f.Defaults,
	}
	if f.RetrySafe {
		o.Traits = types.RetrySafe
	}
	if f.Parameters != "" {
		o.ArgNames, o.Args = ParseDeclarations(f.Parameters)
	}
	if o.Defaults == nil {
		o.Defaults = slices.Repeat([]types.Datum{types.DNull}, len(o.Args)-f.Required)
	}
	if f.Columns != "" {
		o.Return = types.Record
		o.ReturnNames, o.ReturnTypes = ParseDeclarations(f.Columns)
	}
	switch {
	case f.Call != nil:
		o.Eval = func(c *types.Context, values []types.Datum) (types.Datum, error) {
			return call(c, &f, &Arguments{names: o.ArgNames, values: values}, f.Call)
		}
	case f.Stream != nil:
		o.Kind = types.SetFunction
		o.Rows = func(c *types.Context, values []types.Datum) (types.RowSource, error) {
			return call(c, &f, &Arguments{names: o.ArgNames, values: values}, f.Stream)
		}
	default:
		o.Kind = types.SetFunction
		o.Rows = func(c *types.Context, values []types.Datum) (types.RowSource, error) {
			rows, err := call(c, &f, &Arguments{names: o.ArgNames, values: values}, f.Rows)
			return &rows, err
		}
	}
	types.RegisterCairnFunction(o)
}

// call makes the checks that all Functions share, and then runs the function's body.
func call[Result any](
	c *types.Context, f *Function, a *Arguments,
	body func(context.Context, Session, *Arguments) (Result, error),
) (result Result, err error) {
	name := "cairn." + f.Name + "()"
	s, ok := c.Session().(Host)
	if !ok {
		return result, pgerror.Unsupported(name + " outside a session")
	}
	run := func() (err error) {
		if err = f.begin(c.Ctx, s, name, a); err == nil {
			result, err = body(c.Ctx, s, a)
		}
		return err
	}
	if f.Writes || !f.Public {
		err = s.AuditOperation(name, run)
	} else {
		err = run()
	}
	return result, err
}

func (f *Function) begin(ctx context.Context, s Host, name string, a *Arguments) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	if !f.Public && !rights.Superuser() {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "must be superuser to call %s", name)
	}
	if i := slices.IndexFunc(a.values[:f.Required], func(d types.Datum) bool { return d.Null }); i >= 0 {
		return pgerror.Newf(pgerror.NullValueNotAllowed, "%s must not be null", a.names[i])
	}
	return s.BeginOperation(name, f.Writes)
}

// Arguments converts the arguments of a Function. NULL becomes the zero value.
type Arguments struct {
	names  []string
	values []types.Datum
	// Err is set once a conversion has found an invalid value.
	Err error
}

// Get returns an argument without converting it.
func (a *Arguments) Get(name string) types.Datum {
	if d := a.values[slices.Index(a.names, name)]; !d.Null {
		return d
	}
	return types.DNull
}

// Refuse sets Err to error 22023, which says that the argument must meet a requirement.
func (a *Arguments) Refuse(name, requirement string) {
	a.Err = pgerror.Newf(pgerror.InvalidParameterValue, "%s must %s", name, requirement)
}

// Text refuses an empty string, which usually comes from an unset variable. It would otherwise silently select the
// default, such as no encryption.
func (a *Arguments) Text(name string) string {
	d := a.Get(name)
	if !d.Null && d.S == "" {
		a.Refuse(name, "not be empty")
	}
	return d.S
}

// Texts returns the elements of an array. Like Text, it refuses empty values.
func (a *Arguments) Texts(name string) (list []string) {
	if d := a.Get(name); !d.Null {
		for _, e := range d.Array().Elems {
			list = append(list, e.S)
		}
		if len(list) == 0 || slices.Contains(list, "") {
			a.Refuse(name, "not be empty or have empty elements")
		}
	}
	return list
}

// Flag returns a boolean argument, or byDefault for NULL.
func (a *Arguments) Flag(name string, byDefault bool) bool {
	if d := a.Get(name); !d.Null {
		return d.Bool()
	}
	return byDefault
}

// Duration counts a month as 30 days, as PostgreSQL does when it compares intervals.
func (a *Arguments) Duration(name string) time.Duration {
	d := a.Get(name)
	if d.Null {
		return 0
	}
	i := d.Interval()
	nanoseconds := (30*float64(i.Months)+float64(i.Days))*float64(24*time.Hour) + 1000*float64(i.Micros)
	if nanoseconds <= 0 || nanoseconds > float64(100*366*24*time.Hour) {
		a.Refuse(name, "be positive and at most 100 years")
	}
	return time.Duration(nanoseconds)
}

// RowList is a types.RowSource over a few rows in memory.
type RowList [][]types.Datum

// Next implements types.RowSource.
func (l *RowList) Next() (row []types.Datum, ok bool, _ error) {
	if ok = len(*l) > 0; ok {
		row, *l = (*l)[0], (*l)[1:]
	}
	return row, ok, nil
}
