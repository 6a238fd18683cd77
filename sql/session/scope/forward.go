package scope

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/settings"
)

// SharedSettings are the settings that both ends of a forward.Link know. Each end has a copy.
type SharedSettings struct {
	start, lasting, current *settings.Values
	customNames             int
}

// ShareInitial returns the settings that both ends know after forward.Open.
func (st *Settings) ShareInitial() SharedSettings {
	return SharedSettings{start: st.Initial, lasting: st.Initial, current: st.Initial}
}

// Difference returns the changes that lead from some values to others.
func Difference(from, to *settings.Values) (changes []forward.Setting) {
	if from == to {
		return nil
	}
	for name, value := range to.All() {
		if old, ok := from.Lookup(name); !ok || old != value {
			changes = append(changes, forward.Setting{Name: name, Value: value})
		}
	}
	for name := range from.All() {
		if _, ok := to.Lookup(name); !ok {
			changes = append(changes, forward.Setting{Name: name, Unset: true})
		}
	}
	return changes
}

// WithChanges is the inverse of Difference.
func WithChanges(v *settings.Values, changes []forward.Setting) *settings.Values {
	for _, c := range changes {
		g := settings.Builtin(c.Name)
		if g == nil {
			g = settings.Custom(c.Name)
		}
		if c.Unset {
			v = v.Without(g)
		} else {
			v = v.With(g, c.Value)
		}
	}
	return v
}

// Export returns what differs from the shared settings, or nil, and updates those. start is what a rollback restores.
func (st *Settings) Export(shared *SharedSettings, start SettingsSnapshot) *forward.Settings {
	now := SharedSettings{start.nonLocal, st.nonLocal, st.Current, len(st.custom)}
	if now == *shared {
		return nil
	}
	out := &forward.Settings{
		Start: Difference(shared.start, now.start), Lasting: Difference(now.start, now.lasting),
		Current: Difference(now.lasting, now.current),
	}
	if now.customNames > shared.customNames {
		for name, number := range st.custom {
			if number > shared.customNames {
				out.Custom = append(out.Custom, forward.Setting{Name: name})
			}
		}
	}
	for name, id := range st.Scope.identities.ids {
		out.Roles = append(out.Roles, forward.Role{Name: name, ID: int64(id)})
	}
	*shared = now
	return out
}

// Import applies the result of Export at the other end, which may be nil, and returns its argument start. It returns
// error 53200 if there is no memory.
func (st *Settings) Import(shared *SharedSettings, in *forward.Settings) (start SettingsSnapshot, err error) {
	if in != nil {
		shared.start = WithChanges(shared.start, in.Start)
		shared.lasting = WithChanges(shared.start, in.Lasting)
		shared.current = WithChanges(shared.lasting, in.Current)
		for _, name := range in.Custom {
			st.define(settings.Custom(name.Name))
		}
		shared.customNames = len(st.custom)
		for _, role := range in.Roles {
			st.Scope.identities.set(role.Name, catalog.ID(role.ID))
		}
		st.Current, st.nonLocal = shared.current, shared.lasting
		err = st.Account.Resize(&st.bytes, st.Size())
		st.Apply()
	}
	return SettingsSnapshot{Current: shared.start, nonLocal: shared.start}, err
}
