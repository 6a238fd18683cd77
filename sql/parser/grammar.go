package parser

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Grammar is a dialect's parser together with a way to predict its cost. The generated parsers of both dialects can
// neither be interrupted nor report their allocations, so the limits on time and memory are enforced around them.
type Grammar struct {
	// Parse parses any number of statements. It must be safe for concurrent use.
	Parse func(text string) ([]Statement, error)
	// Nodes estimates the number of nodes in the syntax tree of a query string, without allocating in proportion to it.
	Nodes func(text string) int
}

// SmallText is the length in bytes up to which a query string is parsed without limits. That takes a few milliseconds
// and a few megabytes at most.
const SmallText = 16 << 10

// These constants estimate the memory that a query string needs per node and per byte. Parsing builds several
// intermediate trees and copies of each string, and only the last tree remains. "make drill NAME=statement-limits"
// checks that the estimates are high enough.
const (
	parsingBytesPerNode, parsingBytesPerByte = 600, 5
	treeBytesPerNode, treeBytesPerByte       = 100, 2
)

// TreeBytes estimates the memory that a query string and its statements occupy after parsing.
func (g Grammar) TreeBytes(text string) int64 {
	return int64(g.Nodes(text))*treeBytesPerNode + int64(len(text))*treeBytesPerByte
}

// ParseWithin parses a query string, and charges the parser's working memory to pool, which may be nil. It fails with
// 53200 if the budget is too small.
//
// If ctx ends first, ParseWithin returns ctx's error immediately. The parser cannot be interrupted, so it finishes in
// the background. Its memory stays charged until then, so the budget also limits how many such parsers can run.
func (g Grammar) ParseWithin(ctx context.Context, pool budget.Pool, text string) ([]Statement, error) {
	if len(text) <= SmallText {
		return g.Parse(text)
	}
	memory := limit.Account{Budget: pool}
	if err := memory.Grow(int64(len(text)) * parsingBytesPerByte); err != nil {
		return nil, err
	}
	var statements []Statement
	done := make(chan error, 1)
	go func() {
		err := pgerror.Guard(func() (err error) {
			defer budget.Join(ctx)()
			if err = cmp.Or(memory.Grow(int64(g.Nodes(text))*parsingBytesPerNode), ctx.Err()); err == nil {
				statements, err = g.Parse(text)
			}
			return err
		})
		memory.Clear()
		done <- err
	}()
	select {
	case err := <-done:
		return statements, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
