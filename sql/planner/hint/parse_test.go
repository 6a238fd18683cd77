package hint

import (
	"slices"
	"strings"
	"testing"
)

func TestInvalid(t *testing.T) {
	for _, text := range []string{
		"SeqScan", "SeqScan()", "SeqScan(a b)", `SeqScan("a)`, `SeqScan("")`, "SeqScan((a))", ")", "(a)(b)",
		"HashJoin(a)", "HashJoin(a a)", "Leading(a)", "Leading(())", "Leading((a b c))", "Leading((a b) c)",
		"Rows(a b 10)", "Rows(a b #NaN)", "Rows(#1)", "Set(a)", "NoIndexScanRegexp(a)", "IndexScanRegexp(a [)",
		`IndexScanRegexp(a "(?i)x")`,
		"IndexScanRegexp(a x{999})", "Leading" + strings.Repeat("(", 9999), strings.Repeat("SeqScan(a)", MaxBytes),
	} {
		list := Parse(text).List
		if len(list) != 1 || list[0].Kind != Invalid || list[0].Problem == "" {
			t.Errorf("%.40s gives %+v", text, list)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`Leading((a ("b ""c" d))) Rows(a d *2) IndexScanRegexp(a "x.*") Set(a b)`)
	f.Fuzz(func(t *testing.T, text string) {
		for _, h := range Parse(text).List {
			if (h.Kind == Invalid) != (h.Problem != "") {
				t.Errorf("%+v", h)
			}
		}
		if text == "" || len(text) > MaxBytes/4 {
			return
		}
		got := Parse("SeqScan(" + Quote(text) + ")").List[0].Relations
		if !slices.Equal(got, []string{text}) {
			t.Errorf("the name %q is read back as %q", text, got)
		}
	})
}
