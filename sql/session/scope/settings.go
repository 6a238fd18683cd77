package scope

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// SettingsSnapshot is the transactional part of a session's settings, which a rollback restores.
type SettingsSnapshot struct {
	// Current holds the values in effect. nonLocal holds the values without SET LOCAL, which a commit makes current.
	Current, nonLocal *settings.Values
	// customNames is the size of Settings.custom when the snapshot was taken. Only Settings.Rewind uses it.
	customNames int
}

// Set changes a value in a snapshot that was saved for a rollback.
func (v *SettingsSnapshot) Set(g *settings.Parameter, value string) {
	v.Current, v.nonLocal = v.Current.With(g, value), v.nonLocal.With(g, value)
}

// Settings holds a session's run-time parameters. After changing them, the caller must call Apply.
type Settings struct {
	Account  *limit.Account
	Types    *types.Context
	Notices  *client.Notices
	Activity *activity.Activity
	Scope    *Scope

	SettingsSnapshot
	Locale  catalog.Locale   // of the database
	Initial *settings.Values // the values that RESET restores
	// custom holds the names, such as "app.user", that the session has ever set. As in PostgreSQL they stay defined,
	// with an empty value, after a rollback or RESET ALL. They are numbered from 1 in the order of their definition.
	custom map[string]int

	// applied is the value of Current at the last call of Apply.
	applied *settings.Values
	// reportedFor is the value of Current at the last call of TakeChange.
	reportedFor *settings.Values

	bytes       int64 // the memory charged to Account
	customBytes int64 // the size of custom
}

const (
	// maxSettingLength limits the value of a built-in setting, because such values are parsed and copied to many
	// places.
	maxSettingLength = 64 << 10
	// maxCustomSettings limits the number of names such as "app.user", because each change copies the map of all
	// settings.
	maxCustomSettings = 10_000
)

// Init sets all parameters to the server's defaults.
func (st *Settings) Init(defaults *settings.Values) {
	st.Restore(SettingsSnapshot{Current: defaults, nonLocal: defaults})
	if st.custom == nil {
		st.custom = map[string]int{}
	}
}

// Snapshot returns the state for Restore and Rewind.
func (st *Settings) Snapshot() SettingsSnapshot {
	return SettingsSnapshot{Current: st.Current, nonLocal: st.nonLocal, customNames: len(st.custom)}
}

// Restore returns to an earlier state, as a rollback does.
func (st *Settings) Restore(to SettingsSnapshot) { st.SettingsSnapshot = to }

// Rewind is like Restore, but for a retry, which must not see the custom names that the failed attempt has defined.
func (st *Settings) Rewind(to SettingsSnapshot) {
	st.Restore(to)
	for name, number := range st.custom {
		if number > to.customNames {
			delete(st.custom, name)
			st.customBytes -= settings.Size(name, "")
		}
	}
}

// Commit discards the values of SET LOCAL.
func (st *Settings) Commit() { st.Current = st.nonLocal }

// define makes the name of a custom parameter known.
func (st *Settings) define(g *settings.Parameter) {
	if st.IsUndefined(g) {
		st.custom[strings.ToLower(g.Name)] = len(st.custom) + 1
		st.customBytes += settings.Size(g.Name, "")
	}
}

// store sets a value that is already in canonical form. local is set for SET LOCAL.
func (st *Settings) store(g *settings.Parameter, value string, local bool) {
	st.define(g)
	if local {
		st.Current = st.Current.With(g, value)
	} else if st.Current == st.nonLocal {
		st.nonLocal = st.nonLocal.With(g, value)
		st.Current = st.nonLocal
	} else {
		st.nonLocal = st.nonLocal.With(g, value)
		st.Current = st.Current.With(g, value)
	}
}

// ResetAll implements RESET ALL, which leaves the session's role unchanged.
func (st *Settings) ResetAll() {
	next := st.Initial
	for _, name := range []string{"session_authorization", "role", "is_superuser"} {
		g := settings.Builtin(name)
		if v := st.Current.Get(g); v != next.Get(g) {
			next = next.With(g, v)
		}
	}
	st.nonLocal, st.Current = next, next
}

// Find returns the built-in parameter with the given name, or a custom parameter that the session has set. It returns
// error 42704 if there is none.
func (st *Settings) Find(name string) (*settings.Parameter, error) {
	g, err := settings.Find(name)
	if err == nil {
		return g, nil
	}
	if _, ok := st.Current.Lookup(strings.ToLower(name)); ok || st.custom[strings.ToLower(name)] > 0 {
		return settings.Custom(name), nil
	}
	return nil, err
}

// Value returns the current value of a built-in parameter, or "" if there is none with that name.
func (st *Settings) Value(name string) string {
	g, err := settings.Find(name)
	if err != nil {
		return ""
	}
	return st.Current.Get(g)
}

// Size returns the memory used by the current values and by the names of custom settings.
func (st *Settings) Size() int64 {
	bytes := st.Current.Bytes() + st.customBytes
	if st.nonLocal != st.Current {
		bytes += st.nonLocal.Bytes()
	}
	return bytes
}

// Reserve charges the memory of a value that is about to be set. Apply releases any excess. It returns error 54000 for
// a value that is too long or for too many custom settings, and 53200 if there is no memory.
func (st *Settings) Reserve(ctx context.Context, g *settings.Parameter, value string) error {
	if len(value) > maxSettingLength && !settings.IsCustom(g.Name) {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "value for parameter \"%s\" is longer than %d bytes", g.Name,
			maxSettingLength)
	}
	if len(st.custom) >= maxCustomSettings && st.IsUndefined(g) {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "a session can have at most %d custom settings",
			maxCustomSettings)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return st.Account.Resize(&st.bytes, st.Size()+settings.Size(g.Name, value))
}

// Put stores and applies a value that is already in canonical form.
func (st *Settings) Put(g *settings.Parameter, value string, local bool) {
	st.store(g, value, local)
	st.Apply()
}

// Apply copies the current settings to the evaluation context and to name resolution. It must be called after
// each change of settings.
func (st *Settings) Apply() {
	st.Account.Trim(&st.bytes, st.Size())
	v := st.Current
	if st.applied == v {
		return
	}
	st.applied = v
	st.Activity.LimitTransactions(v.TransactionTimeout)
	st.Notices.MinLevel = v.MinMessages
	st.Scope.ApplyNames()
	t := st.Types
	t.Location, t.DateStyle, t.DateOrder, t.IntervalStyle, t.ExtraFloatDigits, t.ByteaEscape = v.Location, v.DateStyle,
		v.DateOrder, v.IntervalStyle, v.ExtraFloatDigits, v.ByteaEscape
	t.ClientEncoding, t.Version = v.ClientEncoding, v.Version
}

// TakeChange reports whether the values have changed since the previous call.
func (st *Settings) TakeChange() bool {
	changed := st.reportedFor != st.Current
	st.reportedFor = st.Current
	return changed
}

// NoteChange makes TakeChange return true, because a value that SHOW derives from other state has changed.
func (st *Settings) NoteChange() { st.reportedFor = nil }

// IsUndefined reports whether g is a custom parameter that the session has never set.
func (st *Settings) IsUndefined(g *settings.Parameter) bool {
	return settings.IsCustom(g.Name) && st.custom[strings.ToLower(g.Name)] == 0
}

// LeaveRoutine undoes a routine's SET clauses. The settings were before at the call, and entered once the clauses had
// been applied. As in PostgreSQL, a plain SET inside the routine persists even if a clause names the same parameter.
func (st *Settings) LeaveRoutine(clauses catalog.Settings, before, entered SettingsSnapshot) {
	if st.Current == entered.Current && st.nonLocal == entered.nonLocal {
		st.Restore(before)
		return
	}
	for _, clause := range clauses {
		names := []string{clause[:strings.IndexByte(clause, '=')]}
		if names[0] == "role" {
			names = append(names, "is_superuser")
		}
		for _, name := range names {
			if g, err := settings.FindForAssignment(name); err == nil && st.nonLocal.Get(g) == before.nonLocal.Get(g) {
				st.Current = st.Current.With(g, before.Current.Get(g))
			} else if err == nil {
				st.Current = st.Current.With(g, st.nonLocal.Get(g))
			}
		}
	}
}

// backslashEscapes reports whether the session uses PostgreSQL's dialect with standard_conforming_strings off.
func (st *Settings) backslashEscapes() bool {
	return st.Current.BackslashEscapes && !st.Current.MySQL
}

// StandardStrings converts SQL that is written for the session's standard_conforming_strings to standard SQL. It
// returns error 42601 if the text cannot be scanned.
func (st *Settings) StandardStrings(text string) (string, error) {
	if !st.backslashEscapes() {
		return text, nil
	}
	text, warnings, err := postgres.MarkEscapeStrings(text)
	if st.Current.Get(settings.Builtin("escape_string_warning")) == "on" {
		for _, w := range warnings {
			st.Notices.Send("WARNING", w)
		}
	}
	return text, err
}

// CheckBodyStrings returns error 0A000 if the body of a new routine relies on the session's
// standard_conforming_strings = off, which does not apply to it.
func (st *Settings) CheckBodyStrings(f *catalog.Function) error {
	if !st.backslashEscapes() || f.BackslashEscapes() {
		return nil
	}
	if marked, _, err := postgres.MarkEscapeStrings(f.Body); err != nil || marked == f.Body {
		return err
	}
	return pgerror.Unsupported("a routine whose body depends on the session's standard_conforming_strings").
		WithHint("Use the escape string syntax (E'...'), or add SET standard_conforming_strings = off to the routine.")
}

// PrintedSQL adapts a definition to the session's standard_conforming_strings, because a dump is restored with the
// value under which it was taken.
func (st *Settings) PrintedSQL(text string, found bool, err error) (string, bool, error) {
	if st.backslashEscapes() {
		text = postgres.DoubleBackslashes(text)
	}
	return text, found, err
}
