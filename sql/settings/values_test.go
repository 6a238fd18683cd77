package settings

import (
	"slices"
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
)

func TestCanonical(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{ // want is a value or a SQLSTATE
		{"statement_timeout", "60000", "1min"},
		{"statement_timeout", "1.5s", "1500ms"},
		{"statement_timeout", "-1", "22023"},
		{"statement_timeout", "1kB", "22023"},
		{"results_buffer_size", "1024kB", "1MB"},
		{"enable_seqscan", "f", "off"},
		{"enable_seqscan", "o", "22023"},
		{"client_min_messages", "DEBUG", "debug2"},
		{"datestyle", "german", "German, DMY"},
		{"TimeZone", "5.5", "<+05:30>-05:30"},
		{"search_path", "a,", "22023"},
		{"array_nulls", "off", "0A000"},
	} {
		p, err := Find(c.name)
		if err != nil {
			t.Fatal(err)
		}
		got, err := p.Canonical(c.text)
		if err != nil {
			got = pgerror.Code(err)
		}
		if got != c.want {
			t.Errorf("%s = %s: got %s, want %s", c.name, c.text, got, c.want)
		}
	}
}

func TestWithLeavesTheOriginalUnchanged(t *testing.T) {
	timeout, defaults := Builtin("lock_timeout"), Defaults()
	v := defaults.With(timeout, "2s").With(Builtin("search_path"), `"A", B`)
	if v.LockTimeout != 2*time.Second || v.Get(timeout) != "2s" || !slices.Equal(v.SearchPath, []string{"A", "b"}) {
		t.Errorf("changed values: %+v", v)
	}
	if defaults.LockTimeout != 0 || defaults.Get(timeout) != "0" || defaults.Bytes() != 0 {
		t.Errorf("defaults: %+v", defaults)
	}
}

func TestCustomParameters(t *testing.T) {
	if p, err := FindForAssignment("app.user"); err != nil || p.Settable() != nil {
		t.Errorf("app.user cannot be set: %v", err)
	}
	if _, err := Find("app.user"); pgerror.Code(err) != pgerror.UndefinedObject {
		t.Errorf("app.user is built in: %v", err)
	}
	if _, err := FindForAssignment("app."); pgerror.Code(err) != pgerror.InvalidName {
		t.Errorf("app.: %v", err)
	}
}
