package postgres

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// mentionsSplit is a quick test for query strings that may contain SPLIT AT.
var mentionsSplit = regexp.MustCompile(`(?i)\b(UN)?SPLIT\s+AT\b`)

// splitAt matches ALTER TABLE|INDEX name [UN]SPLIT AT query, which PostgreSQL's grammar lacks. The grammar still parses
// the name and the query.
var splitAt = regexp.MustCompile(`(?is)^\s*ALTER\s+(TABLE|INDEX)\s+(\S+)\s+((?:UN)?SPLIT)\s+AT\s+(VALUES\b.*?)\s*$`)

// parseExtension parses a query string that contains Cairn's own statements. It returns false if there are none.
func parseExtension(text string) ([]parser.Statement, bool, error) {
	if !mentionsSplit.MatchString(text) {
		return nil, false, nil
	}
	var splits []parser.Statement
	rest := []byte(text)
	for _, p := range pieces(text) {
		m := splitAt.FindStringSubmatch(p.text[firstToken(p.text):])
		if m == nil {
			continue
		}
		s, err := parseSplitAt(m)
		if err != nil {
			return nil, false, err
		}
		trimmed := strings.TrimLeft(p.text, " \t\r\n\f\v")
		splits = append(splits, parser.Statement{
			AST: s, Text: strings.TrimSpace(trimmed), Offset: p.offset + len(p.text) - len(trimmed),
		})
		copy(rest[p.offset:], strings.Repeat(" ", len(p.text)))
	}
	if len(splits) == 0 {
		return nil, false, nil
	}
	statements, err := parseWith(converter{text: string(rest), written: text})
	if e, ok := errors.AsType[*pgerror.Error](err); ok && e.Position > 0 {
		e.Position = unmaskedPosition(text, rest, e.Position)
	}
	if err != nil {
		return nil, false, err
	}
	statements = append(statements, splits...)
	slices.SortFunc(statements, func(a, b parser.Statement) int { return a.Offset - b.Offset })
	return statements, true, nil
}

// firstToken returns the offset of the first token, after any comments, or 0 if there is no token.
func firstToken(text string) int {
	if s := (scanner{text: text}); s.next() != tokenEnd {
		return s.at
	}
	return 0
}

func parseSplitAt(m []string) (*parser.SplitAt, error) {
	table, err := parseGrammar("TRUNCATE " + m[2])
	if err != nil {
		return nil, withoutPosition(err)
	}
	values, err := parseGrammar(m[4])
	if err != nil {
		return nil, withoutPosition(err)
	}
	truncate, ok := table[0].AST.(*parser.Truncate)
	rows, isValues := values[0].AST.(*parser.Values)
	if !ok || !isValues || len(table) != 1 || len(values) != 1 {
		return nil, pgerror.New(pgerror.Syntax, strings.ToUpper(m[3])+" AT needs VALUES (…), …")
	}
	return &parser.SplitAt{
		Undo: len(m[3]) > len("SPLIT"), Index: strings.EqualFold(m[1], "index"), Table: truncate.Tables[0],
		Rows: rows.Rows,
	}, nil
}

// withoutPosition drops the position of an error about a part of a statement.
func withoutPosition(err error) error {
	if e, ok := errors.AsType[*pgerror.Error](err); ok {
		e.Position = 0
	}
	return err
}

// piece is the text of one statement, and its offset in the query string.
type piece struct {
	text   string
	offset int
}

// pieces splits a query string at the semicolons between its statements.
func pieces(text string) []piece {
	var all []piece
	level, begin := 0, 0
	s := scanner{text: text}
	for {
		switch s.next() {
		case tokenEnd:
			return append(all, piece{text: text[begin:], offset: begin})
		case tokenOpen:
			level++
		case tokenClose:
			level--
		case tokenSeparator:
			if level == 0 && text[s.at] == ';' {
				all = append(all, piece{text: text[begin:s.at], offset: begin})
				begin = s.pos
			}
		}
	}
}
