package parser

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/budget"
)

// joinCounter counts the goroutines that are being charged.
type joinCounter struct {
	budget.Meter
	joined int
}

func (c *joinCounter) Join() (leave func()) {
	c.joined++
	return func() { c.joined-- }
}

func TestLongTextIsChargedToTheRole(t *testing.T) {
	meter, whileParsing := &joinCounter{}, 0
	g := Grammar{
		Nodes: func(string) int { return 1 },
		Parse: func(string) ([]Statement, error) {
			whileParsing = meter.joined
			return nil, nil
		},
	}
	_, err := g.ParseWithin(budget.WithMeter(t.Context(), meter), nil, strings.Repeat(" ", SmallText+1))
	if err != nil || whileParsing != 1 || meter.joined != 0 {
		t.Errorf("%d goroutines were charged during parsing and %d afterwards: %v", whileParsing, meter.joined, err)
	}
}
