package statement

import (
	"context"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/session/cache"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/types"
)

// The statement cache and auto-parameterization.
//
// Clients of the simple protocol send the same statements repeatedly with different literals. Such queries have the
// same fingerprint, and share one syntax tree, plan and set of operators:
//
//	UPDATE t SET v = v + 3 WHERE k = 17 ─┐
//	UPDATE t SET v = v + 4 WHERE k = 18 ─┴─ UPDATE t SET v = v + ␀i WHERE k = ␀i → tree, plan, operators
//
// A literal is either open or fixed. An open literal becomes a parameter, so the plan is valid for all its values. A
// literal on which binding or planning may depend is fixed, which means that it is part of the cache key.
//
// Comments often hold a trace ID that differs for each query. The caches therefore see a text whose comments are
// masked, which also keeps one session's comments from the others. A statement then gets its own text back.

// Cache holds the syntax trees of a node, keyed by query string or by fingerprint.
type Cache struct {
	statements cache.Cache[string, *statementEntry]
}

// cachedTreeBytes estimates the memory of a query string with its syntax tree. It need not be exact, so it serves both
// dialects.
func cachedTreeBytes(text string) int64 { return statementBytes + 40*int64(len(text)) }

// statementEntry is the cached result of parsing a query string, or all query strings with one fingerprint. It is
// immutable.
type statementEntry struct {
	key string
	// fixed holds the indexes of the literals that are not auto-parameterized, and whose text is therefore appended to
	// the fingerprint in the cache key. If there are any, a lookup takes two steps: the entry under the bare
	// fingerprint has no list and only supplies these indexes, and the entry under the full key has the statements.
	fixed []int
	list  []parser.Statement
	// parameterized maps each auto-parameterized constant in the tree to its index in sources.
	parameterized map[*parser.Constant]int
	sources       []literalSource
	// before and after are the numbers of bytes around the only statement, if it is auto-parameterized.
	before, after int
}

// literalSource identifies a literal of a query string. negative is set if the parser folded a minus sign into the
// constant.
type literalSource struct {
	index    int
	negative bool
}

// parseFunc parses a query string in some dialect.
type parseFunc func(text string) ([]parser.Statement, error)

// parse returns the statements of a query string, which it caches by its exact text. prefix is the key prefix of its
// dialect.
func (c *Cache) parse(prefix, text string, parse parseFunc) ([]parser.Statement, error) {
	if len(text) > planning.MaxCachedText {
		return parse(text)
	}
	if e := c.statements.Get(prefix + text); e != nil {
		return e.list, nil
	}
	text = strings.Clone(text) // Dynamic SQL can be part of a larger value.
	list, err := parse(text)
	if err != nil {
		return nil, err
	}
	key := prefix + text
	c.statements.Put(key, &statementEntry{key: key, list: list}, cachedTreeBytes(text))
	return list, nil
}

// lookupFingerprint returns the cache entry for a query string, and parses the string to create the entry if necessary.
// The key is the string's fingerprint followed by the text of the literals that are not auto-parameterized. The result
// again is true if the entry already existed.
func (c *Cache) lookupFingerprint(
	text string, l *postgres.Literals, parse parseFunc,
) (e *statementEntry, again bool, err error) {
	if known := c.findFingerprint(text, l); known != nil {
		return known, true, nil
	}
	shape := string(l.Fingerprint)
	list, err := parse(text)
	if err != nil {
		return nil, false, err
	}
	e = &statementEntry{key: shape, list: list}
	e.classifyLiterals(text, l)
	if len(e.fixed) == 0 {
		c.statements.Put(e.key, e, cachedTreeBytes(text))
		return e, false, nil
	}
	e.key = string(appendFixed(l.Fingerprint, text, l, e.fixed))
	c.statements.Put(shape, &statementEntry{key: shape, fixed: e.fixed}, int64(len(shape)+8*len(e.fixed)))
	c.statements.Put(e.key, e, cachedTreeBytes(text))
	return e, false, nil
}

// findFingerprint is lookupFingerprint for an entry that exists. It returns nil if there is none.
func (c *Cache) findFingerprint(text string, l *postgres.Literals) *statementEntry {
	e := c.statements.Get(string(l.Fingerprint))
	if e != nil && e.list == nil {
		return c.statements.Get(string(appendFixed(l.Fingerprint, text, l, e.fixed)))
	}
	return e
}

// classifyLiterals decides which literals of a query string become parameters, and records them in e.parameterized and
// e.sources. It records the others, which become part of the cache key, in e.fixed.
func (e *statementEntry) classifyLiterals(text string, l *postgres.Literals) {
	isOpen := make([]bool, len(l.List))
	// A query string with several statements is not auto-parameterized, because the error positions in its later
	// statements depend on the lengths of the earlier literals.
	if len(e.list) == 1 {
		own := e.list[0].Text
		if at := strings.LastIndex(text, own); at >= 0 {
			e.before, e.after = at, len(text)-at-len(own)
		}
		for _, k := range bind.ParameterizableConstants(e.list[0].AST) {
			index, negative := l.Find(text, k)
			if index < 0 || isOpen[index] {
				continue
			}
			if e.parameterized == nil {
				e.parameterized = make(map[*parser.Constant]int)
			}
			isOpen[index] = true
			e.parameterized[k] = len(e.sources)
			e.sources = append(e.sources, literalSource{index, negative})
		}
	}
	for i, open := range isOpen {
		if !open {
			e.fixed = append(e.fixed, i)
		}
	}
}

// appendFixed appends to a cache key the text of the literals that are not auto-parameterized. The parameter fixed
// holds their indexes in l.
func appendFixed(key []byte, text string, l *postgres.Literals, fixed []int) []byte {
	for _, i := range fixed {
		key = append(append(key, 0, 0), text[l.List[i].Begin:l.List[i].End]...)
	}
	return key
}

// maxCachedQueries limits the number of simple queries for which a session caches statements.
const maxCachedQueries = 256

// maxKeptStatements is the largest number of statements in a query string for which a session caches plans.
const maxKeptStatements = 16

// cachedQuery holds a session's statements for all simple queries with one cache key.
type cachedQuery struct {
	fixed []int // as in statementEntry
	list  []*Prepared
}

// SimpleStatements returns the statements of a simple query. If the session has cached a query with the same key, they
// already have plans and operators. A query is cached in the session once the node has seen its key twice. It returns
// the errors of Parse.
func (ss *Set) SimpleStatements(text string) ([]*Prepared, error) {
	if len(text) <= planning.MaxCachedText && !ss.Settings.Current.DiscardCaches {
		shared, masked := maskComments(ss.Dialect.Syntax(), text)
		list, err := ss.cachedStatements(shared)
		keepsComments := func(p *Prepared) bool { return mayKeepComments(p.Statement) }
		if !masked || (err == nil && !slices.ContainsFunc(list, keepsComments)) {
			for _, p := range list {
				p.setText(text, masked)
			}
			return list, err
		}
	}
	list, err := ss.Parse(text)
	return ss.newPrepared(text, list, nil), err
}

// maskComments is postgres.MaskComments for a text that can be cached. In other dialects a comment may be code.
func maskComments(d dialect.Syntax, text string) (_ string, masked bool) {
	if !d.IsPostgres() || len(text) > planning.MaxCachedText {
		return text, false
	}
	return postgres.MaskComments(text)
}

// mayKeepComments reports whether a statement may store a part of its text, as a definition does.
func mayKeepComments(s parser.Statement) bool {
	_, isControl := s.AST.(*parser.Transaction)
	return s.AST != nil && !isControl && !bind.IsPlanned(s.AST)
}

// setText gives a statement from a cache the comments and the literals of the query string text.
func (p *Prepared) setText(text string, masked bool) {
	switch {
	case p.template != nil: // Its offsets are those of an earlier query, and it is the only statement.
		p.Statement.Text = text[p.template.before : len(text)-p.template.after]
	case masked:
		p.Text, p.Statement.Text = text, text[p.Statement.Offset:][:len(p.Statement.Text)]
	}
}

// cachedStatements is SimpleStatements for a text that can be cached as it is.
func (ss *Set) cachedStatements(text string) ([]*Prepared, error) {
	l := &ss.Literals
	ss.Scan(text)
	if list, ok := ss.findSimple(text, l); ok {
		return list, nil
	}
	e, again, err := ss.Cache.lookupFingerprint(text, l, ss.Parse)
	if err != nil {
		return nil, err
	}
	if !again {
		return ss.newPrepared(text, e.list, nil), nil
	}
	list := ss.newPrepared(text, e.list, e)
	ss.addSimple(text, l, e, list)
	return list, nil
}

// newPrepared wraps parsed statements for execution. e is their cache entry if they may be auto-parameterized, or nil.
func (ss *Set) newPrepared(text string, statements []parser.Statement, e *statementEntry) []*Prepared {
	list := make([]*Prepared, 0, len(statements))
	for _, st := range statements {
		if st.AST == nil {
			continue
		}
		p := &Prepared{Source: planning.Source{Text: text, Statement: st, Syntax: ss.Dialect.Syntax()}}
		p.cacheText = st.Text
		if e != nil && e.parameterized != nil {
			p.template, p.cacheText = e, e.key
		}
		list = append(list, p)
	}
	return list
}

// ParsePrepared sets the Statement of p from its Text and Syntax, for a Parse message. It returns error 42601 for bad
// syntax or several statements, and 53200 if there is no memory for the syntax tree.
func (ss *Set) ParsePrepared(p *Prepared) error {
	parse := func(text string) ([]parser.Statement, error) { return ss.parseIn(p.Syntax, text) }
	shared, masked := maskComments(p.Syntax, p.Text)
	list, err := ss.Cache.parse(p.Syntax.KeyPrefix(), shared, parse)
	if masked && (err != nil || slices.ContainsFunc(list, mayKeepComments)) {
		list, err = parse(p.Text)
	}
	switch {
	case err != nil || len(list) == 0:
		return err
	case len(list) > 1:
		return pgerror.New(pgerror.Syntax, "cannot insert multiple commands into a prepared statement")
	}
	p.Statement, p.cacheText = list[0], list[0].Text
	p.setText(p.Text, masked)
	return nil
}

// ParseNested parses SQL that the client has not sent, or takes its statements from the node's cache. It has
// PostgreSQL's dialect whatever the session's is. The caller must account for the syntax trees.
func (ss *Set) ParseNested(ctx context.Context, text string) ([]parser.Statement, error) {
	return ss.Cache.parse(dialect.Syntax{}.KeyPrefix(), text, func(text string) ([]parser.Statement, error) {
		return postgres.Grammar.ParseWithin(ctx, ss.Memory, text)
	})
}

// Parse parses a query string in the session's dialect. The syntax trees of a large one are charged to the session
// until the end of the protocol message. It returns error 42601 for bad syntax, and 53200 if there is no memory.
func (ss *Set) Parse(text string) ([]parser.Statement, error) {
	return ss.parseIn(ss.Dialect.Syntax(), text)
}

// parseIn is like Parse for any syntax.
func (ss *Set) parseIn(d dialect.Syntax, text string) ([]parser.Statement, error) {
	if len(text) <= parser.SmallText {
		return ss.Dialect.ParseSmall(text, d)
	}
	list, err := d.Grammar().ParseWithin(ss.Types.Ctx, ss.Memory, text)
	if err != nil {
		return nil, err
	}
	return list, ss.Account.Resize(&ss.QueryBytes, d.Grammar().TreeBytes(text)+int64(len(list))*statementBytes)
}

// Scan computes the fingerprint of a query string and finds its literals.
func (ss *Set) Scan(text string) { ss.Dialect.Syntax().ScanLiterals(&ss.Literals, text) }

// Following returns the statements that come after p in the client's query string. It returns nil if p is not a
// statement of that string, but for example of a routine.
func (ss *Set) Following(p *Prepared) iter.Seq[parser.Node] {
	if len(ss.Remaining) == 0 || ss.Remaining[0] != p {
		return nil
	}
	return func(yield func(parser.Node) bool) {
		for _, next := range ss.Remaining[1:] {
			if !yield(next.Statement.AST) {
				return
			}
		}
	}
}

// readLiterals appends the parameter values of an auto-parameterized statement to values. They come from the literals
// in the running query string that the cached plan has replaced by parameters.
func (ss *Set) readLiterals(p *Prepared, values []types.Datum) ([]types.Datum, error) {
	open := p.Cached.Plan.AutoParameters
	for i := range open {
		d, err := ss.literal(ss.Types, p.template.sources[open[i].Number])
		if err != nil {
			return values, err
		}
		if d, err = open[i].Value(ss.Types, d); err != nil {
			return values, err
		}
		values = append(values, d)
	}
	return values, nil
}

// literal returns the value of a number or string literal of the running query.
func (ss *Set) literal(ctx *types.Context, from literalSource) (types.Datum, error) {
	l := ss.Literals.List[from.index]
	text := l.Text(ss.Query)
	switch l.Kind {
	case postgres.IntegerLiteral, postgres.BigintLiteral:
		n, err := strconv.ParseInt(text, 10, 64)
		if from.negative {
			n = -n
		}
		return types.Int(n), err
	case postgres.DecimalLiteral:
		if from.negative {
			text = "-" + text
		}
		return types.Parse(ctx, types.Numeric, text)
	}
	return types.String(text), nil
}
