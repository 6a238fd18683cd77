package sql

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/mysql"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// The dialect determines two things. First, it selects the parser; a prepared statement keeps the dialect in which it
// was parsed. Second, the session's current dialect determines where transactions begin and end. In MySQL mode:
//
//   - Each statement outside a transaction block commits by itself, unless autocommit is off.
//   - DDL, BEGIN and LOCK TABLES commit the open block.
//   - A failed statement is rolled back, but its block continues.

// dialect says how SQL text is parsed. The zero value is PostgreSQL's dialect.
type dialect struct {
	mysql bool
	mode  mysqltypes.Mode
}

func (s *Session) dialect() dialect {
	v := s.current
	if !v.mysql {
		return dialect{}
	}
	mode := s.variables.mode
	// Drivers reject a server that reports standard_conforming_strings = off. It is therefore reported only to clients
	// that ask for it, and to psql, which needs it to find the end of a statement.
	if mode&mysqltypes.NoBackslashEscapes == 0 && (v.backslashes || v.applicationName == "psql") {
		mode |= mysqltypes.EscapesKnown
	}
	return dialect{true, mode}
}

// asksForBackslashes reports whether an assignment turns standard_conforming_strings off, which only MySQL mode allows.
func asksForBackslashes(g *setting, text string) bool {
	on, ok := parseBool(text)
	return g.name == "standard_conforming_strings" && ok && !on
}

// keyPrefix returns the prefix of the dialect's keys in the statement cache. No query string or fingerprint begins with
// such a prefix.
func (d dialect) mark() string {
	if !d.mysql {
		return ""
	}
	return string([]byte{0, 'm', byte(d.mode), byte(d.mode >> 8)})
}

// grammar returns the dialect's parser.
func (d dialect) grammar() parser.Grammar {
	if d.mysql {
		return mysql.Grammar(d.mode)
	}
	return postgres.Grammar
}

// parse parses a query string in the session's dialect. The syntax trees of a large one are charged to the session
// until the end of the protocol message.
func (s *Session) parse(text string) ([]parser.Statement, error) {
	d := s.dialect()
	if len(text) <= parser.SmallText {
		if d.mysql {
			return s.mysqlParser.Parse(text, d.mode) // Creating a parser takes longer than running it.
		}
		return postgres.Parse(text)
	}
	list, err := d.grammar().ParseWithin(s.types.Ctx, s.memory, text)
	if err != nil {
		return nil, err
	}
	return list, s.held.Resize(&s.queryBytes, d.grammar().TreeBytes(text)+int64(len(list))*statementBytes)
}

// scan computes the fingerprint of a query string and finds its literals.
func (s *Session) scan(text string) {
	if d := s.dialect(); d.mysql {
		mysql.Scan(&s.literals, d.mark(), text, d.mode)
		return
	}
	s.literals.Scan(text)
}

var settingDialect = regexp.MustCompile(`^(?i)SET\s+(SESSION\s+)?dialect\s*(=|TO)\s*['"]?\w+['"]?\s*;`)

// dialectSwitch returns the length of the SET dialect statement at the start of a query string, if more text follows
// it. Otherwise it returns 0.
func dialectSwitch(text string) int {
	own := strings.TrimLeft(text, " \t\r\n")
	if len(own) < 3 || !strings.EqualFold(own[:3], "SET") {
		return 0
	}
	if n := len(settingDialect.FindString(own)); n > 0 && strings.TrimSpace(own[n:]) != "" {
		return len(text) - len(own) + n
	}
	return 0
}

// beforeStatement applies MySQL's implicit commits and autocommit setting. It is called before the first attempt of
// each statement in MySQL mode.
func (s *Session) admit(ctx context.Context, p *prepared) error {
	if !p.statement.Diagnostic {
		s.diagnostics.clear()
	}
	for _, message := range p.statement.Notices {
		s.note(pgerror.New(pgerror.SuccessfulCompletion, message))
	}
	commits, begins := false, p.planned()
	switch n := p.statement.AST.(type) {
	case *parser.Definitions:
		commits = !n.Temporary
	case *parser.Transaction:
		commits, begins = n.Kind == parser.Begin && s.tx.state == inBlock, n.Kind == parser.Savepoint
	case *parser.LockTables:
		commits = len(n.Locks) > 0 || s.tx.lockedTables
	case *parser.Execute, *parser.Copy:
		begins = true
	}
	switch {
	case s.tx.state == failedBlock:
	case commits && (s.tx.state == inBlock || s.tx.statements > 0):
		return s.commitImplicitly(ctx)
	case begins && s.variables.manualCommit && s.tx.state != inBlock:
		if s.tx.state == idle {
			s.tx.prepare(s)
		}
		s.tx.state = inBlock
	}
	return nil
}

// commitImplicitly commits the transaction and begins an implicit one for the current statement.
func (s *Session) commitImplicitly(ctx context.Context) error {
	if _, err := s.runEnd(ctx, &parser.Transaction{Kind: parser.Commit}); err != nil {
		return err
	}
	s.types.TransactionTime = s.types.StatementTime
	s.tx.prepare(s)
	s.tx.state = implicit
	return nil
}

// markStatement creates the implicit savepoint to which a block returns if the next statement fails. It does nothing
// outside MySQL mode.
func (s *Session) markStatement(p *prepared) {
	if !s.current.mysql || s.tx.state != inBlock {
		return
	}
	switch p.statement.AST.(type) {
	case *parser.Transaction, *parser.Set, *parser.Show, *parser.SetVariables, *parser.Use:
	default:
		s.tx.statement, s.tx.marked = s.savepoint(""), true
	}
}

// afterStatement is called after each successful statement in MySQL mode.
func (s *Session) conclude(p *prepared) {
	s.tx.marked = false
	if _, executes := p.statement.AST.(*parser.Execute); !executes && !p.planned() {
		s.inserts.rowCount = 0
	}
	s.sendWarnings()
}

// undoStatement rolls back a failed statement, and reports whether its transaction block can continue. That is only
// possible in MySQL mode.
func (s *Session) survives(e *pgerror.Error) bool {
	marked := s.tx.marked
	s.tx.marked = false
	if !s.current.mysql || s.tx.state != inBlock || slices.Contains([]string{"08", "40", "58", "XX"}, e.Code[:2]) {
		return false
	}
	if !marked {
		return true
	}
	if p := s.portals[""]; p != nil {
		s.closePortal(p)
	}
	s.closePortals(func(p *portal) bool {
		return p.started && !p.done && p.cursor == nil && p.prepared.text == s.query
	})
	return s.returnTo(context.Background(), s.tx.statement) == nil
}

// runLockTables runs LOCK TABLES and UNLOCK TABLES. beforeStatement has already committed the previous transaction.
func (s *Session) runLockTables(ctx context.Context, n *parser.LockTables) (string, error) {
	if len(n.Locks) == 0 {
		return "UNLOCK TABLES", nil
	}
	s.tx.state, s.tx.lockedTables = inBlock, true
	for _, lock := range n.Locks {
		if err := s.runLock(ctx, lock); err != nil {
			s.tx.state = implicit
			return "", err
		}
	}
	return "LOCK TABLES", nil
}

// runUse runs USE, which selects a schema. If no schema has the name but the connection's database does, it restores
// the session's initial search path.
func (s *Session) runUse(ctx context.Context, n *parser.Use) error {
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	g := settingTable["search_path"]
	switch schema, err := s.tx.catalog.SchemaNamed(ctx, n.Schema); {
	case err != nil:
		return err
	case schema != nil:
		s.putForGood(g, types.QuoteIdentifier(n.Schema))
	case n.Schema == s.request.Database:
		s.putForGood(g, s.initial.get(g))
	default:
		return pgerror.Newf(pgerror.InvalidSchemaName, "Unknown database '%s'", n.Schema).
			WithHint(
				"In MySQL mode, a database is a schema of the connected database. Create it with CREATE DATABASE.")
	}
	return nil
}
