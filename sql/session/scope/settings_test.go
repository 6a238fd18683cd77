package scope

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

func newSettings() *Settings {
	st := &Settings{
		Account: &limit.Account{}, Types: &types.Context{}, Notices: &client.Notices{}, Activity: &activity.Activity{},
		Initial: settings.Defaults(),
	}
	st.Scope = &Scope{Request: &client.Request{User: "login"}, Types: st.Types, Settings: st}
	st.Init(st.Initial)
	return st
}

func TestSettingsAreTransactional(t *testing.T) {
	st, path := newSettings(), settings.Builtin("search_path")
	expect := func(want string) {
		t.Helper()
		st.Apply()
		if got := st.Value(path.Name); got != want || st.Scope.Binding.SearchPath != want {
			t.Errorf("the path is %q, and %q for binding, want %q", got, st.Scope.Binding.SearchPath, want)
		}
	}
	st.Put(path, "session", false)
	st.Put(path, "local", true)
	savepoint := st.Snapshot()
	st.Put(path, "undone", false)
	expect("undone")
	st.Restore(savepoint)
	expect("local")
	st.Commit()
	expect("session")
}

func TestResetAllKeepsTheRole(t *testing.T) {
	st := newSettings()
	st.Put(settings.Builtin("role"), "other", false)
	st.Put(settings.Builtin("application_name"), "app", false)
	st.ResetAll()
	if user, name := st.Scope.CurrentUser(), st.Value("application_name"); user != "other" || name != "" {
		t.Errorf("the user is %q and the application %q", user, name)
	}
}

func TestCustomNameSurvivesRollbackButNotRetry(t *testing.T) {
	st := newSettings()
	start, size := st.Snapshot(), st.Size()
	st.Put(settings.Custom("app.user"), "alice", false)
	st.Restore(start)
	if g, err := st.Find("App.User"); err != nil || st.Current.Get(g) != "" {
		t.Errorf("after a rollback the name must be defined and empty: %v", err)
	}
	st.Rewind(start)
	if _, err := st.Find("app.user"); pgerror.Code(err) != pgerror.UndefinedObject {
		t.Errorf("got %v after a retry", err)
	}
	if st.Size() != size {
		t.Errorf("the settings have grown from %d to %d bytes", size, st.Size())
	}
}

func TestLimitsOfSettings(t *testing.T) {
	st, long := newSettings(), strings.Repeat("x", maxSettingLength+1)
	err := st.Reserve(t.Context(), settings.Builtin("application_name"), long)
	if pgerror.Code(err) != pgerror.ProgramLimitExceeded {
		t.Errorf("got %v for a long built-in setting", err)
	}
	custom := settings.Custom("app.document")
	if err := st.Reserve(t.Context(), custom, long); err != nil || st.Account.Used() < int64(len(long)) {
		t.Errorf("got %v and a charge of %d bytes for a long custom setting", err, st.Account.Used())
	}
	st.Account.Budget = limit.NewMemory(1, nil)
	if err := st.Reserve(t.Context(), custom, long+long); pgerror.Code(err) != pgerror.OutOfMemory {
		t.Errorf("got %v without memory", err)
	}
}
