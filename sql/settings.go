package sql

import (
	"cmp"
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types/limit"
)

// settingsSnapshot is the transactional part of a session's settings, which a rollback restores.
type settingsSnapshot struct {
	// current holds the values in effect. nonLocal holds the values without SET LOCAL, which a commit makes current.
	current, nonLocal *settings.Values
	// customNames is the size of sessionSettings.custom when the snapshot was taken. Only rewind uses it.
	customNames int
}

// set changes a value in a snapshot that was saved for a rollback.
func (v *settingsSnapshot) set(g *settings.Parameter, value string) {
	v.current, v.nonLocal = v.current.With(g, value), v.nonLocal.With(g, value)
}

// sessionSettings holds a session's run-time parameters. After changing them, the caller must call
// sessionSettings.apply.
type sessionSettings struct {
	locale  catalog.Locale // of the database
	session *Session
	settingsSnapshot
	initial *settings.Values // the values that RESET restores
	// custom holds the names, such as "app.user", that the session has ever set. As in PostgreSQL they stay defined,
	// with an empty value, after a rollback or RESET ALL. They are numbered from 1 in the order of their definition.
	custom map[string]int

	// applied is the value of current at the last call of sessionSettings.apply.
	applied *settings.Values
	// names is the current name resolution context, which cached plans are compared with.
	names planNames
	// reported holds the values that were last sent to the client in ParameterStatus messages. reportedFor is the value
	// that the field current had at that time, so that Changed can return at once if no setting has changed.
	reported    map[string]string
	reportedFor *settings.Values

	account     *limit.Account
	bytes       int64 // the memory charged to account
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

func newSessionSettings(s *Session, defaults *settings.Values) sessionSettings {
	return sessionSettings{
		settingsSnapshot: settingsSnapshot{current: defaults, nonLocal: defaults},
		custom:           map[string]int{}, reported: map[string]string{}, session: s, account: &s.account,
	}
}

func (st *sessionSettings) snapshot() settingsSnapshot {
	return settingsSnapshot{current: st.current, nonLocal: st.nonLocal, customNames: len(st.custom)}
}

func (st *sessionSettings) restore(to settingsSnapshot) { st.settingsSnapshot = to }

// rewind is like restore, but for a retry, which must not see the custom names that the failed attempt has defined.
func (st *sessionSettings) rewind(to settingsSnapshot) {
	st.restore(to)
	for name, number := range st.custom {
		if number > to.customNames {
			delete(st.custom, name)
			st.customBytes -= settings.Size(name, "")
		}
	}
}

// commit discards the values of SET LOCAL.
func (st *sessionSettings) commit() { st.current = st.nonLocal }

// store sets a value that is already in canonical form. local is set for SET LOCAL.
func (st *sessionSettings) store(g *settings.Parameter, value string, local bool) {
	if settings.IsCustom(g.Name) && st.custom[strings.ToLower(g.Name)] == 0 {
		st.custom[strings.ToLower(g.Name)] = len(st.custom) + 1
		st.customBytes += settings.Size(g.Name, "")
	}
	if local {
		st.current = st.current.With(g, value)
	} else if st.current == st.nonLocal {
		st.nonLocal = st.nonLocal.With(g, value)
		st.current = st.nonLocal
	} else {
		st.nonLocal = st.nonLocal.With(g, value)
		st.current = st.current.With(g, value)
	}
}

// resetAll implements RESET ALL, which leaves the session's role unchanged.
func (st *sessionSettings) resetAll() {
	next := st.initial
	for _, name := range []string{"session_authorization", "role", "is_superuser"} {
		g := settings.Builtin(name)
		if v := st.current.Get(g); v != next.Get(g) {
			next = next.With(g, v)
		}
	}
	st.nonLocal, st.current = next, next
}

// find returns the built-in parameter with the given name, or a custom parameter that the session has set.
func (st *sessionSettings) find(name string) (*settings.Parameter, error) {
	g, err := settings.Find(name)
	if err == nil {
		return g, nil
	}
	if _, ok := st.current.Lookup(strings.ToLower(name)); ok || st.custom[strings.ToLower(name)] > 0 {
		return settings.Custom(name), nil
	}
	return nil, err
}

// value returns the current value of a built-in parameter, or "" if there is none with that name.
func (st *sessionSettings) value(name string) string {
	g, err := settings.Find(name)
	if err != nil {
		return ""
	}
	return st.current.Get(g)
}

// showColumns returns the result columns of SHOW.
func (st *sessionSettings) showColumns(name string) ([]plan.ResultColumn, error) {
	if name == "all" {
		return []plan.ResultColumn{textColumn("name"), textColumn("setting"), textColumn("description")}, nil
	}
	g, err := st.find(name)
	if err != nil {
		return nil, err
	}
	return []plan.ResultColumn{textColumn(g.Name)}, nil
}

// size returns the memory used by the current values and by the names of custom settings.
func (st *sessionSettings) size() int64 {
	bytes := st.current.Bytes() + st.customBytes
	if st.nonLocal != st.current {
		bytes += st.nonLocal.Bytes()
	}
	return bytes
}

// reserve charges the memory of a value that is about to be set. sessionSettings.apply releases any excess.
func (st *sessionSettings) reserve(ctx context.Context, g *settings.Parameter, value string) error {
	if len(value) > maxSettingLength && !settings.IsCustom(g.Name) {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "value for parameter \"%s\" is longer than %d bytes", g.Name,
			maxSettingLength)
	}
	if len(st.custom) >= maxCustomSettings && settings.IsCustom(g.Name) && st.custom[strings.ToLower(g.Name)] == 0 {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "a session can have at most %d custom settings",
			maxCustomSettings)
	}
	return cmp.Or(ctx.Err(), st.account.Resize(&st.bytes, st.size()+settings.Size(g.Name, value)))
}

// put stores and applies a value that is already in canonical form.
func (st *sessionSettings) put(g *settings.Parameter, value string, local bool) {
	st.store(g, value, local)
	st.apply()
}

// apply copies the current settings to the evaluation context and to name resolution. It must be called after
// each change of settings.
func (st *sessionSettings) apply() {
	st.account.Trim(&st.bytes, st.size())
	v := st.current
	if st.applied == v {
		return
	}
	st.applied = v
	st.session.timeTransaction(st.session.tx.state != idle)
	st.applyNames()
	t := &st.session.types
	t.Location, t.DateStyle, t.DateOrder, t.IntervalStyle, t.ExtraFloatDigits, t.ByteaEscape = v.Location, v.DateStyle,
		v.DateOrder, v.IntervalStyle, v.ExtraFloatDigits, v.ByteaEscape
	t.ClientEncoding, t.Version = v.ClientEncoding, v.Version
}

// applyNames passes the current search path, user and temporary schema to the transaction's catalog.
func (st *sessionSettings) applyNames() {
	s := st.session
	st.names = st.planNames()
	s.types.SettingsVersion++
	if s.tx.catalog != nil {
		names := s.names()
		names.Database = s.tx.catalog.Names().Database // A schema change may be working in another database.
		s.tx.catalog.SetNames(names)
	}
}

// names returns the context in which the catalog resolves the names of this session.
func (s *Session) names() catalog.Names {
	return catalog.Names{
		Database: s.request.Database, SearchPath: s.settings.current.SearchPath, User: s.CurrentUser(),
		Temporary: s.visibleTemporary(), Version: s.settings.current.Version,
		Sponsor: s.frame.sponsor(), Seal: s.frame.seal,
	}
}

// Changed calls report for each ParameterStatus setting whose value has changed since the previous call.
func (s *Session) Changed(report func(name, value string)) {
	if s.settings.reportedFor == s.settings.current {
		return
	}
	s.settings.reportedFor = s.settings.current
	for _, name := range settings.Reported {
		g := settings.Builtin(strings.ToLower(name))
		value := s.settings.show(g)
		if old, ok := s.settings.reported[name]; !ok || old != value {
			s.settings.reported[name] = value
			report(name, value)
		}
	}
	s.activity.setApplicationName(s.settings.current.ApplicationName)
}

// ResultsBuffer returns the value of results_buffer_size in bytes, which is how much output the connection should
// buffer before it sends any.
func (s *Session) ResultsBuffer() int { return s.settings.current.ResultsBuffer }
