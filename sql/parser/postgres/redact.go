package postgres

import (
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"
)

// maxRedactedBytes limits how much of a statement Redact and BeforeQuotes return.
const maxRedactedBytes = 8 << 10

// Redact returns a statement without the parts that can hold secrets: string literals and comments, and the value of a
// role's or a database's default setting, which needs no quotes. The text need not be valid SQL.
func Redact(text string) string {
	if len(text) > maxRedactedBytes {
		return BeforeQuotes(text)
	}
	scanned, err := pg.Scan(text)
	if err != nil {
		return BeforeQuotes(text)
	}
	var b strings.Builder
	var previous pg.Token
	var end int32
	var altersDefaults, inSetting bool
	for _, t := range scanned.Tokens {
		if t.Token == pg.Token_SQL_COMMENT || t.Token == pg.Token_C_COMMENT {
			continue
		}
		if t.Start > end && b.Len() > 0 {
			b.WriteByte(' ')
		}
		switch t.Token {
		case pg.Token_SCONST, pg.Token_USCONST, pg.Token_BCONST, pg.Token_XCONST:
			b.WriteString("'?'")
		case pg.Token_UIDENT:
			b.WriteString(`"?"`) // The scanner does not report where this token ends.
		default:
			b.WriteString(text[t.Start:t.End])
		}
		switch t.Token {
		case pg.Token_ROLE, pg.Token_USER, pg.Token_DATABASE:
			altersDefaults = altersDefaults || previous == pg.Token_ALTER
		case pg.Token_SET:
			inSetting = altersDefaults
		case pg.Token_TO, pg.Token_ASCII_61:
			if inSetting {
				return b.String() + " ?"
			}
		}
		previous, end = t.Token, t.End
	}
	return b.String()
}

// BeforeQuotes returns the beginning of a statement, up to the first character that could begin a string, a comment or
// a value in any dialect.
func BeforeQuotes(text string) string {
	end := min(len(text), maxRedactedBytes)
	if i := strings.IndexAny(text[:end], `'"$#/-=`); i >= 0 {
		end = i
	}
	if end == len(text) {
		return text
	}
	return strings.ToValidUTF8(text[:end], "") + "…"
}
