package answers

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

var record = flag.Bool("record", false, "record "+sampleFile+" from PostgreSQL")

// sampleFile has a line of JSON for each call: its expression, its arguments and PostgreSQL's result.
const sampleFile = "testdata/sample.jsonl"

// TestSample repeats a recorded call of each immutable function, operator and cast, so it needs no PostgreSQL.
func TestSample(t *testing.T) {
	c := &comparison{t: t}
	c.cairn = c.openDatabase(cluster.StartSingle(t, t.TempDir()).URL(), "sample", locales[0])
	c.rows(c.cairn, setup)
	content, err := os.ReadFile(sampleFile)
	c.must(err)
	for line := range bytes.Lines(content) {
		var fields []string
		c.must(json.Unmarshal(line, &fields))
		last := len(fields) - 1
		got := c.ask(c.cairn, rowsOf(fields[0]), [][]string{fields[1:last]})[0]
		if want := (answer{text: fields[last]}); got != want {
			t.Errorf("%q: %s", fields[:last], contrast(want, got))
		}
		c.calls++
	}
	if c.calls < 1000 {
		t.Errorf("the sample has only %d calls", c.calls)
	}
}

// TestRecordSample chooses a call with a short result for each function that Cairn has. It leaves out the calls that
// have an excuse, because their results can depend on the platform.
func TestRecordSample(t *testing.T) {
	if !*record {
		t.Skip("needs -record")
	}
	var sample bytes.Buffer
	encoder := json.NewEncoder(&sample)
	encoder.SetEscapeHTML(false)
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, call := range c.rows(c.postgres, callsQuery) {
			instances := concrete(call[2])
			if call[4] != "i" || len(instances) == 0 {
				continue
			}
			types := instances[randomFor(call[0]).IntN(len(instances))]
			expression := withParameters(call[0], types)
			query := rowsOf(expression)
			lists := combinations(query, 20, domainsOf(call[1], types))
			slices.Reverse(lists) // The first values of a type are the least telling ones.
			want, got := c.ask(c.postgres, query, lists), c.ask(c.cairn, query, lists)
			for i, list := range lists {
				hasExcuse := func(e excuse) bool { return e.call.MatchString(callText(query, list)) }
				if want[i].code == "" && got[i].code == "" && len(want[i].text) < 80 &&
					!strings.Contains(want[i].text, null) && !slices.ContainsFunc(excuses, hasExcuse) {
					c.must(encoder.Encode(slices.Concat([]string{expression}, list, []string{want[i].text})))
					c.calls++
					break
				}
			}
		}
		c.must(os.WriteFile(sampleFile, sample.Bytes(), 0o666))
	})
}
