package isn

import "testing"

// FuzzParse checks that each accepted number is printed in a form that yields it again.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"0-393-04002-X", "m23067118?", "1436-4522!", "220356483481", "979100000000?", "?"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, k := range []Kind{EAN13, ISBN, ISMN, ISSN, UPC} {
			n, err := k.Parse(text, func() bool { return true })
			if err != nil {
				continue
			}
			// The short notation of an ISSN lacks the number of the issue.
			for _, printed := range []string{n.Format(false), n.Format(k != EAN13 && k != ISSN)} {
				again, err := k.Parse(printed, func() bool { return false })
				if err != nil || again != n {
					t.Errorf("%s %s: got %d and %v, want %d", k, printed, again, err, n)
				}
			}
		}
	})
}
