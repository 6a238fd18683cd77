package settings

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// readWhenUsed are the settings that take effect without an apply function, because their users look them up.
var readWhenUsed = []string{
	AllowPrepare, AllowRanges, "check_function_bodies", "default_statistics_target", "default_text_search_config",
	"createrole_self_grant", "escape_string_warning", "event_triggers", "pg_trgm.*",
	"hnsw.ef_search", "ivfflat.probes", "isn.weak", "transform_null_equals",
	"plpgsql.*", "role", "row_security", "seed", "session_authorization", "transaction_*", "xmlbinary", "xmloption",
}

// TestNoSettingIsIgnored requires that each setting that a session can change takes effect, refuses the values that
// would need one, or is listed in the documentation as having none.
func TestNoSettingIsIgnored(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/sql.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n### Settings without effect\n")
	section, _, _ = strings.Cut(section, "\n#")
	var documented []string
	for _, m := range regexp.MustCompile(`(?m)^\| ([^|]*)`).FindAllStringSubmatch(section, -1) {
		documented = append(documented, strings.FieldsFunc(m[1],
			func(r rune) bool { return strings.ContainsRune("`, ", r) })...)
	}
	for _, p := range sorted {
		matches := func(pattern string) bool {
			ok, _ := path.Match(pattern, p.Name)
			return ok
		}
		handled := p.apply != nil || p.only != nil || slices.ContainsFunc(readWhenUsed, matches)
		listed := slices.ContainsFunc(documented, matches)
		if p.Settable() == nil && handled == listed {
			t.Errorf("%s: takes effect or is restricted: %t; documented as having no effect: %t", p.Name,
				handled, listed)
		}
	}
}
