package mysqlsession

import (
	"context"
	"math"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/mysql/mysqlcatalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// variables holds MySQL's user and system variables. Unlike settings, they are not transactional.
type variables struct {
	user  map[string]typedValue
	bytes int64 // the memory charged for user
	// system holds the system variables that have been set, in the form of mysqltypes.Variable.Canonical.
	system map[string]string

	// These are the parsed values of sql_mode, autocommit and foreign_key_checks.
	mode                        mysqltypes.Mode
	manualCommit, skipKeyChecks bool
}

type typedValue struct {
	value types.Datum
	t     *types.T
}

// maxUserVariables limits the number of user variables in a session.
const maxUserVariables = 10_000

func systemVariable(name string) (*mysqltypes.Variable, error) {
	if v := mysqltypes.SystemVariable(name); v != nil {
		return v, nil
	}
	return nil, mysqltypes.Error(1193, pgerror.UndefinedObject, "Unknown system variable '%s'", name).
		WithHint("SHOW VARIABLES lists the available variables.")
}

// systemValue returns the current value of a system variable.
func (m *session) systemValue(v *mysqltypes.Variable) string {
	switch v.Name {
	case "transaction_isolation":
		return strings.ToUpper(strings.ReplaceAll(m.Settings.Current.Isolation, " ", "-"))
	case "transaction_read_only":
		return map[bool]string{false: "0", true: "1"}[m.Settings.Current.ReadOnly]
	case "last_insert_id":
		return strconv.FormatInt(m.inserts.lastID, 10)
	}
	if value, ok := m.variables.system[v.Name]; ok {
		return value
	}
	return v.Default
}

// Variable returns the value and type of a user or system variable, for the binder.
func (m *session) Variable(e *parser.Variable) (types.Datum, *types.T, error) {
	if !e.System {
		if v, ok := m.variables.user[e.Name]; ok {
			return v.value, v.t, nil
		}
		return types.DNull, mysqltypes.Text, nil
	}
	if e.Name == "warning_count" || e.Name == "error_count" {
		return types.Int(int64(len(m.diagnostics.list(e.Name == "error_count", true).Rows))), types.Int8, nil
	}
	v, err := systemVariable(e.Name)
	if err != nil {
		return types.DNull, nil, err
	}
	if v.Kind == mysqltypes.SwitchVariable || v.Kind == mysqltypes.NumberVariable {
		n, err := strconv.ParseInt(m.systemValue(v), 10, 64)
		return types.Int(n), types.Int8, err
	}
	return types.String(m.systemValue(v)), mysqltypes.Text, nil
}

// List returns the columns and rows of one of MySQL's SHOW statements, for the binder.
func (m *session) List(
	ctx context.Context, wanted *parser.Listing,
) (_ []types.Field, _ [][]types.Datum, err error) {
	var l *mysqlcatalog.Listing
	switch wanted.What {
	case "warnings", "errors":
		l = m.diagnostics.list(wanted.What == "errors", false)
	case "variables":
		l = mysqlcatalog.NewListing("Variable_name", "Value")
		for _, v := range mysqltypes.Variables {
			value := m.systemValue(&v)
			if v.Kind == mysqltypes.SwitchVariable {
				value = strings.ToUpper(settings.OnOff(value == "1"))
			}
			l.Add(v.Name, value)
		}
	default:
		if l, err = mysqlcatalog.List(ctx, m.Tx.Catalog, m.Inspector, wanted); err != nil {
			return nil, nil, err
		}
	}
	return l.Fields, l.Rows, nil
}

// runSetVariables runs MySQL's SET, which evaluates all values before it assigns any.
func (m *session) runSetVariables(ctx context.Context, n *parser.SetVariables, run dialect.QueryFunc) error {
	query := &parser.Select{Position: parser.NoPosition, MySQLSemantics: true}
	for _, a := range n.List {
		if _, toDefault := a.Value.(*parser.Default); toDefault {
			a.Value = &parser.Constant{Position: parser.NoPosition, Kind: parser.NullConstant}
		}
		query.Targets = append(query.Targets, parser.Target{Position: parser.NoPosition, Expression: a.Value})
	}
	columns, rows, err := run(query)
	for i := 0; err == nil && i < len(n.List); i++ {
		_, toDefault := n.List[i].Value.(*parser.Default)
		err = m.setVariable(ctx, n.List[i].Variable, typedValue{rows[0][i], columns[i].Type}, toDefault)
	}
	return err
}

func (m *session) setVariable(ctx context.Context, which parser.Variable, to typedValue, toDefault bool) error {
	m.Tx.PreventRetry()
	if m.variables.user == nil {
		m.variables.user, m.variables.system = map[string]typedValue{}, map[string]string{}
	}
	if !which.System {
		if _, known := m.variables.user[which.Name]; !known && len(m.variables.user) == maxUserVariables {
			return pgerror.Newf(pgerror.ProgramLimitExceeded, "a session can have at most %d variables",
				maxUserVariables)
		}
		size := settings.Size(which.Name, "") + to.value.Size()
		if old, known := m.variables.user[which.Name]; known {
			size -= settings.Size(which.Name, "") + old.value.Size()
		}
		if err := m.Account.Resize(&m.variables.bytes, m.variables.bytes+size); err != nil {
			return err
		}
		// Copy the string, because it may be a substring that would keep a much larger string in memory.
		to.value.S = strings.Clone(to.value.S)
		m.variables.user[strings.Clone(which.Name)] = to
		return nil
	}
	v, err := systemVariable(which.Name)
	if err != nil {
		return err
	}
	value := v.Default
	switch {
	case toDefault, to.value.Null && v.Name == "character_set_results":
	case to.value.Null:
		return mysqltypes.WrongValue(v.Name, "NULL")
	default:
		if value, err = v.Canonical(mysqltypes.TextOf(m.Types, to.t, to.value)); err != nil {
			return err
		}
	}
	if err := m.applyVariable(ctx, v, value); err != nil {
		return err
	}
	m.variables.system[v.Name] = value
	return nil
}

// applyVariable makes the new value of a system variable take effect, in most cases by changing the equivalent setting.
func (m *session) applyVariable(ctx context.Context, v *mysqltypes.Variable, value string) error {
	setting := func(name, text string) error {
		g := settings.Builtin(name)
		canonical, err := g.Canonical(text)
		if err != nil {
			return mysqltypes.WrongValue(v.Name, value)
		}
		m.Control.PutPermanently(g, canonical)
		return nil
	}
	switch v.Name {
	case "autocommit":
		was := m.variables.manualCommit
		m.variables.manualCommit = value == "0"
		if was && value == "1" && m.Tx.State == transaction.InBlock {
			return m.commitImplicitly(ctx)
		}
	case "foreign_key_checks":
		m.variables.skipKeyChecks = value == "0"
	case "sql_mode":
		mode, err := mysqltypes.ParseMode(value)
		if err != nil {
			return err
		}
		m.Types.ZeroDates = mode&mysqltypes.ZeroDates != 0
		m.variables.mode = mode
		m.Settings.NoteChange()
		if mode&mysqltypes.Lax != 0 {
			m.note(pgerror.New(pgerror.SuccessfulCompletion,
				"values that do not fit their columns are rejected even without a strict sql_mode; "+
					"values given for generated columns are recomputed"))
		}
	case "time_zone":
		if seconds, isOffset := clockOffset(value); isOffset {
			return setting("timezone", strconv.FormatFloat(float64(seconds)/3600, 'f', -1, 64))
		} else if strings.EqualFold(value, "SYSTEM") {
			return setting("timezone", "UTC")
		}
		return setting("timezone", value)
	case "transaction_isolation":
		return setting("default_transaction_isolation", strings.ReplaceAll(value, "-", " "))
	case "transaction_read_only":
		return setting("default_transaction_read_only", value)
	case "innodb_lock_wait_timeout":
		return setting("lock_timeout", value+"s")
	case "max_execution_time":
		return setting("statement_timeout", value)
	case "last_insert_id":
		m.inserts.lastID, _ = strconv.ParseInt(value, 10, 64)
	}
	if v.Effect == mysqltypes.NoEffect && value != v.Default {
		m.note(pgerror.Newf(pgerror.SuccessfulCompletion, "the variable %s has no effect", v.Name))
	}
	return nil
}

// GroupConcatLimit implements mysqltypes.Session.
func (m *session) GroupConcatLimit() int {
	n, _ := strconv.ParseInt(m.systemValue(mysqltypes.SystemVariable("group_concat_max_len")), 10, 64)
	return int(min(n, math.MaxInt32))
}

// clockOffset parses an offset such as +05:30 and returns it in seconds.
func clockOffset(text string) (int, bool) {
	sign := 1
	switch {
	case strings.HasPrefix(text, "+"):
		text = text[1:]
	case strings.HasPrefix(text, "-"):
		sign, text = -1, text[1:]
	}
	parts := strings.Split(text, ":")
	if len(parts) < 2 || len(parts) > 3 {
		return 0, false
	}
	seconds := 0
	for i, p := range parts {
		n, err := strconv.Atoi(p)
		if err != nil || n < 0 || (i > 0 && n > 59) || n > 167 {
			return 0, false
		}
		seconds = seconds*60 + n
	}
	if len(parts) == 2 {
		seconds *= 60
	}
	return sign * seconds, true
}
