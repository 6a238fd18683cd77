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

// The dialect decides two things: which front end reads a text, which a prepared statement keeps; and
// where transactions begin and end, which is the session's at the time. In MySQL's:
//
//   - each statement of a text outside a block commits by itself, unless autocommit is off;
//   - DDL, BEGIN and LOCK TABLES commit the block that is open;
//   - a statement that fails is undone, and its block goes on.

// dialect is how a text is read; the zero value is PostgreSQL's.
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
	// Drivers refuse a server that says so, but psql must know to find the end of a statement.
	if mode&mysqltypes.NoBackslashEscapes == 0 && (v.backslashes || v.applicationName == "psql") {
		mode |= mysqltypes.EscapesKnown
	}
	return dialect{true, mode}
}

// asksForBackslashes reports whether a setting's value is one that only MySQL's dialect takes.
func asksForBackslashes(g *setting, text string) bool {
	on, ok := parseBool(text)
	return g.name == "standard_conforming_strings" && ok && !on
}

// mark is what the keys of the dialect's texts begin with; neither a text nor a shape does.
func (d dialect) mark() string {
	if !d.mysql {
		return ""
	}
	return string([]byte{0, 'm', byte(d.mode), byte(d.mode >> 8)})
}

// grammar returns the dialect's front end.
func (d dialect) grammar() parser.Grammar {
	if d.mysql {
		return mysql.Grammar(d.mode)
	}
	return postgres.Grammar
}

// parse reads a text in the session's dialect. The trees of a large text are charged until the end of the message.
func (s *Session) parse(text string) ([]parser.Statement, error) {
	d := s.dialect()
	if len(text) <= parser.SmallText {
		if d.mysql {
			return s.mysqlParser.Parse(text, d.mode) // A new parser takes longer to make than to run.
		}
		return postgres.Parse(text)
	}
	list, err := d.grammar().ParseWithin(s.types.Ctx, s.memory, text)
	if err != nil {
		return nil, err
	}
	return list, s.held.Resize(&s.queryBytes, d.grammar().TreeBytes(text)+int64(len(list))*statementBytes)
}

// scan finds the shape and the literals of a text.
func (s *Session) scan(text string) {
	if d := s.dialect(); d.mysql {
		mysql.Scan(&s.literals, d.mark(), text, d.mode)
		return
	}
	s.literals.Scan(text)
}

var settingDialect = regexp.MustCompile(`^(?i)SET\s+(SESSION\s+)?dialect\s*(=|TO)\s*['"]?\w+['"]?\s*;`)

// dialectSwitch returns the length of a SET dialect that a text begins with, if something follows it.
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

// admit begins a statement in MySQL's dialect, before its first attempt.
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

// commitImplicitly commits, and leaves the session as a statement outside a block finds it.
func (s *Session) commitImplicitly(ctx context.Context) error {
	if _, err := s.runEnd(ctx, &parser.Transaction{Kind: parser.Commit}); err != nil {
		return err
	}
	s.types.TransactionTime = s.types.StatementTime
	s.tx.prepare(s)
	s.tx.state = implicit
	return nil
}

// markStatement notes what an error of the statement that begins is to return to.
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

// conclude ends a statement in MySQL's dialect that has succeeded.
func (s *Session) conclude(p *prepared) {
	s.tx.marked = false
	if _, executes := p.statement.AST.(*parser.Execute); !executes && !p.planned() {
		s.inserts.rowCount = 0
	}
	s.sendWarnings()
}

// survives undoes the statement that has failed, and reports whether its block goes on.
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

// runLockTables is LOCK TABLES and UNLOCK TABLES, for which admit has committed.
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

// runUse is USE. The name of the connection's database, where no schema has it, leads back to the search
// path that the session began with.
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
				"A database of MySQL's is a schema of the one that you are connected to: CREATE DATABASE makes it.")
	}
	return nil
}
