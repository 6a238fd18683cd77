package conformance

import (
	"encoding/xml"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
)

// Outcome is the result of one of a client's tests. A test that was skipped has not passed.
type Outcome struct {
	Passed bool
	Detail string // the error, or the reason for skipping
}

// Outcomes maps the names of tests to their outcomes. A test must have the same name on each server and in each run.
type Outcomes map[string]Outcome

// Add records an outcome. If several tests have the same name, the name passes only if all of them do.
func (o Outcomes) Add(name string, outcome Outcome) {
	if earlier, ok := o[name]; !ok || earlier.Passed {
		o[name] = outcome
	}
}

// passed returns the sorted names of the tests that passed.
func (o Outcomes) passed() []string {
	var names []string
	for name, outcome := range o {
		if outcome.Passed {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// ReadJUnit reads a report in JUnit's XML format, which pytest and many other runners write. The name of a test is its
// class and its own name, joined by a period.
func ReadJUnit(t *testing.T, path string) Outcomes {
	t.Helper()
	file, err := os.Open(path)
	check(t, err)
	defer file.Close()
	outcomes := Outcomes{}
	for decoder := xml.NewDecoder(file); ; {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return outcomes
		}
		check(t, err)
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "testcase" {
			var c junitCase
			check(t, decoder.DecodeElement(&c, &start))
			problems := slices.Concat(c.Failures, c.Errors, c.Skipped)
			outcome := Outcome{Passed: len(problems) == 0}
			for _, p := range problems {
				outcome.Detail += p.Message + "\n" + p.Text
			}
			outcomes.Add(strings.TrimPrefix(c.Class+"."+c.Name, "."), outcome)
		}
	}
}

type junitCase struct {
	Class    string         `xml:"classname,attr"`
	Name     string         `xml:"name,attr"`
	Failures []junitProblem `xml:"failure"`
	Errors   []junitProblem `xml:"error"`
	Skipped  []junitProblem `xml:"skipped"`
}

type junitProblem struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}
