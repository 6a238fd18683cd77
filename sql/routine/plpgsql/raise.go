package plpgsql

import (
	"cmp"
	_ "embed"
	"strings"

	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

// The SQLSTATEs that only PL/pgSQL raises.
const (
	noActiveHandler   = "0Z002"
	caseNotFound      = "20000"
	errorInAssignment = "22005"
	noReturnStatement = "2F005"
	raiseException    = "P0001"
	noDataFound       = "P0002"
	tooManyRows       = "P0003"
	assertFailure     = "P0004"
)

// conditionTable lists each SQLSTATE of an error with the name of its condition, from appendix A of the manual.
//
//go:embed conditions.tsv
var conditionTable string

// conditions maps the name of a condition to its SQLSTATEs. A few names have two.
var conditions = func() map[string][]string {
	codes := map[string][]string{}
	for _, row := range pgdata.Rows(conditionTable) {
		code, name := row[0], row[1]
		codes[name] = append(codes[name], code)
	}
	return codes
}()

func conditionCodes(name string) ([]string, error) {
	if codes := conditions[name]; codes != nil {
		return codes, nil
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "unrecognized exception condition \"%s\"", name)
}

func isSQLState(text string) bool {
	return len(text) == 5 && strings.Trim(text, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

// sqlstate compiles the string that follows SQLSTATE.
func (c *compiler) sqlstate() string {
	at, code := c.peek(), c.stringLiteral()
	if !isSQLState(code) {
		c.failNear(at, "invalid SQLSTATE code")
	}
	return code
}

// raise is RAISE.
type raise struct {
	location
	// again is set for RAISE without arguments, which raises the error that is being handled.
	again    bool
	severity string
	// condition is the name or SQLSTATE that follows the level, or "". code is its SQLSTATE.
	condition, code string
	// format is the message, split at its placeholders. It is nil if there is none.
	format    []string
	arguments []*expression
	options   []raiseOption
}

type raiseOption struct {
	name  string
	value *expression
}

func (c *compiler) raise() statement {
	s := &raise{location: c.at(c.take(), "RAISE"), severity: "ERROR"}
	s.again = c.accept(";")
	if s.again {
		return s
	}
	if t := c.peek(); c.accept("exception", "warning", "notice", "info", "log", "debug") && !t.is("exception") {
		s.severity = strings.ToUpper(t.Text)
	}
	switch t := c.peek(); {
	case t.isEnd():
		c.failNear(t, "unexpected end of function definition")
	case t.Kind == postgres.String:
		s.format = splitFormat(c.stringLiteral())
		if c.accept(",") {
			s.arguments = c.expressionList(";", "using")
		}
	case c.accept("sqlstate"):
		s.code = c.sqlstate()
		s.condition = s.code
	case !t.is("using"):
		if v, _ := c.peekVariable(); v != nil {
			c.failNear(t, "syntax error")
		}
		s.condition = c.name().Text
		codes, err := conditionCodes(s.condition)
		c.check(err)
		s.code = codes[0]
	}
	for more := c.accept("using"); more; more = c.accept(",") {
		s.options = append(s.options, c.raiseOption())
	}
	c.expect(";")
	if placeholders := len(s.format) - 1; s.format != nil && placeholders > len(s.arguments) {
		c.fail(pgerror.New(pgerror.Syntax, "too few parameters specified for RAISE"))
	} else if s.format != nil && placeholders < len(s.arguments) {
		c.fail(pgerror.New(pgerror.Syntax, "too many parameters specified for RAISE"))
	}
	return s
}

func (c *compiler) raiseOption() raiseOption {
	name := c.take()
	if !name.is("errcode", "message", "detail", "hint", "column", "constraint", "datatype", "table", "schema") {
		c.failNear(name, "unrecognized RAISE statement option")
	}
	if t := c.take(); !t.is("=", ":=") {
		c.failNear(t, `syntax error, expected "="`)
	}
	return raiseOption{name.Text, c.expressionUntil(",", ";")}
}

// splitFormat returns the pieces of text around each %, with %% replaced by %.
func splitFormat(format string) (pieces []string) {
	var piece strings.Builder
	for i := 0; i < len(format); i++ {
		switch {
		case format[i] != '%':
			piece.WriteByte(format[i])
		case strings.HasPrefix(format[i:], "%%"):
			piece.WriteByte('%')
			i++
		default:
			pieces = append(pieces, piece.String())
			piece.Reset()
		}
	}
	return append(pieces, piece.String())
}

func (s *raise) run(f *frame) (flow, error) {
	if s.again && f.handling == nil {
		return proceed, pgerror.New(noActiveHandler,
			"RAISE without parameters cannot be used outside an exception handler")
	}
	if s.again {
		return proceed, f.handling
	}
	message, err := s.message(f)
	if err != nil {
		return proceed, err
	}
	e := &pgerror.Error{Code: s.code, Message: message, Origin: pgerror.Raised}
	condition := s.condition
	given := map[string]bool{"errcode": s.code != "", "message": s.format != nil}
	for _, o := range s.options {
		value, ok, err := f.evaluateText(o.value)
		switch {
		case err != nil:
			return proceed, err
		case !ok:
			return proceed, pgerror.New(pgerror.NullValueNotAllowed, "RAISE statement option cannot be null")
		case given[o.name]:
			return proceed, pgerror.Newf(pgerror.Syntax, "RAISE option already specified: %s", strings.ToUpper(o.name))
		}
		given[o.name] = true
		*errorField(e, o.name) = value
		if o.name != "errcode" {
			continue
		}
		condition = value
		if !isSQLState(value) {
			codes, err := conditionCodes(value)
			if err != nil {
				return proceed, err
			}
			e.Code = codes[0]
		}
	}
	if e.Code == "" || e.Code == pgerror.SuccessfulCompletion {
		e.Code = cmp.Or(defaultCodes[s.severity], pgerror.SuccessfulCompletion)
	}
	if !given["message"] {
		e.Message = cmp.Or(condition, e.Code)
	}
	return proceed, report(f.host, s.severity, e)
}

var defaultCodes = map[string]string{"ERROR": raiseException, "WARNING": pgerror.Warning}

// message fills in the placeholders of the format.
func (s *raise) message(f *frame) (string, error) {
	var message strings.Builder
	for i, piece := range s.format {
		if message.WriteString(piece); i == len(s.arguments) {
			break
		}
		text, ok, err := f.evaluateText(s.arguments[i])
		if err == nil {
			err = f.host.Types().Reserve(2 * int64(message.Len()+len(text)))
		}
		if err != nil {
			return "", err
		}
		if !ok {
			text = "<NULL>"
		}
		message.WriteString(text)
	}
	return message.String(), nil
}

// errorField returns the field of an error that an option of RAISE or an item of GET STACKED DIAGNOSTICS names, or nil.
func errorField(e *pgerror.Error, name string) *string {
	switch name {
	case "errcode", "returned_sqlstate":
		return &e.Code
	case "message", "message_text":
		return &e.Message
	case "detail", "pg_exception_detail":
		return &e.Detail
	case "hint", "pg_exception_hint":
		return &e.Hint
	case "pg_exception_context":
		return &e.Where
	case "column", "column_name":
		return &e.Column
	case "constraint", "constraint_name":
		return &e.Constraint
	case "datatype", "pg_datatype_name":
		return &e.DataType
	case "table", "table_name":
		return &e.Table
	case "schema", "schema_name":
		return &e.Schema
	}
	return nil
}

// assert is ASSERT condition [, message].
type assert struct {
	location
	condition, message *expression
}

func (c *compiler) assert() statement {
	s := &assert{location: c.at(c.take(), "ASSERT"), condition: c.expressionUntil(",", ";")}
	if c.accept(",") {
		s.message = c.expressionUntil(";")
	}
	c.take()
	return s
}

func (s *assert) run(f *frame) (flow, error) {
	if f.host.Setting("plpgsql.check_asserts") == "off" {
		return proceed, nil
	}
	if ok, err := f.isTrue(s.condition); ok || err != nil {
		return proceed, err
	}
	if s.message != nil {
		if text, ok, err := f.evaluateText(s.message); err != nil {
			return proceed, err
		} else if ok {
			return proceed, pgerror.New(assertFailure, text)
		}
	}
	return proceed, pgerror.New(assertFailure, "assertion failed")
}

// getDiagnostics is GET [CURRENT | STACKED] DIAGNOSTICS.
type getDiagnostics struct {
	location
	stacked bool
	targets []*target
	items   []string
}

func (c *compiler) getDiagnostics() statement {
	first := c.take()
	s, area, what := &getDiagnostics{stacked: c.accept("stacked")}, "CURRENT", "GET DIAGNOSTICS"
	if s.stacked {
		area, what = "STACKED", "GET STACKED DIAGNOSTICS"
	} else {
		c.accept("current")
	}
	s.location = c.at(first, what)
	c.expect("diagnostics")
	for more := true; more; more = c.accept(",") {
		at, t := c.peek(), c.target()
		if t.isRow() || c.peek().is("[") {
			c.failAt(at, pgerror.Syntax, "\"%s\" is not a scalar variable", t.variable.name)
		}
		c.expect("=", ":=")
		item := c.take()
		ofError := strings.Contains(item.Text, "_") && errorField(&pgerror.Error{}, item.Text) != nil
		switch {
		case !ofError && !item.is("row_count", "pg_context", "pg_routine_oid"):
			c.failNear(item, "unrecognized GET DIAGNOSTICS item")
		case ofError != s.stacked && !item.is("pg_context"):
			c.failAt(first, pgerror.Syntax, "diagnostics item %s is not allowed in GET %s DIAGNOSTICS",
				strings.ToUpper(item.Text), area)
		}
		s.targets, s.items = append(s.targets, t), append(s.items, item.Text)
	}
	c.expect(";")
	return s
}

func (s *getDiagnostics) run(f *frame) (_ flow, err error) {
	if s.stacked && f.handling == nil {
		return proceed, pgerror.New(noActiveHandler,
			"GET STACKED DIAGNOSTICS cannot be used outside an exception handler")
	}
	for i, item := range s.items {
		switch item {
		case "row_count":
			err = f.assign(s.targets[i], types.Int(f.rowCount), types.Int8)
		case "pg_routine_oid":
			err = f.assign(s.targets[i], types.Int(int64(f.routine.OID)), types.OIDType)
		case "pg_context":
			err = f.assign(s.targets[i], types.String(f.host.Backtrace()), types.Text)
		default:
			err = f.assign(s.targets[i], types.String(*errorField(f.handling, item)), types.Text)
		}
		if err != nil {
			return proceed, err
		}
	}
	return proceed, nil
}
