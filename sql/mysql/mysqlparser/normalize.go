package mysqlparser

import (
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser/postgres"
)

// Normalize is postgres.Normalizer.Scan for this dialect.
func Normalize(n *postgres.Normalizer, mode mysqltypes.Mode) {
	kinds := [...]postgres.TokenKind{
		word: postgres.Word, number: postgres.Integer, text: postgres.String, quotedName: postgres.QuotedName,
		variable: postgres.QuotedName, symbol: postgres.Symbol,
	}
	s := scanner{text: n.Text, mode: mode}
	for t := s.next(); t.kind != endOfText; t = s.next() {
		n.Add(kinds[t.kind], t.begin, t.end)
	}
}
