package shell

import (
	"strings"

	"github.com/cairndb/cairn/sql/parser/postgres"
)

// Statement is a part of the input that is sent by itself.
type Statement struct {
	Text       string
	Offset     int  // of Text in the input, in bytes
	ReadsInput bool // it is COPY FROM STDIN
}

// Split returns the statements that end with a semicolon, and the incomplete rest. The rest is empty if it has only
// white space and comments. A semicolon does not count within parentheses or BEGIN ATOMIC … END.
func Split(text string) (complete []Statement, rest Statement) {
	tokens, err := postgres.Tokens(text)
	if err != nil && strings.Contains(err.Error(), "unterminated") {
		return nil, Statement{Text: text}
	} else if err != nil {
		return []Statement{{Text: text}}, rest // The server reports the error.
	}
	first, parentheses, blocks := 0, 0, 0
	for i, t := range tokens {
		follows := func(word string) bool { return i > first && tokens[i-1].Text == word }
		switch {
		case t.Kind != postgres.Word && t.Kind != postgres.Symbol:
		case t.Text == "(":
			parentheses++
		case t.Text == ")":
			parentheses = max(parentheses-1, 0)
		case parentheses > 0:
		case t.Text == "stdin" && follows("from") && tokens[first].Text == "copy":
			rest.ReadsInput = true
		case t.Text == "atomic" && follows("begin") && tokens[first].Text == "create":
			blocks++
		case t.Text == "end" && (follows(";") || follows("atomic")):
			blocks = max(blocks-1, 0)
		case t.Text == ";" && blocks == 0:
			rest.Text, rest.Offset = text[tokens[first].Start:t.End], tokens[first].Start
			complete, rest, first = append(complete, rest), Statement{}, i+1
		}
	}
	if first < len(tokens) {
		rest.Text, rest.Offset = text[tokens[first].Start:], tokens[first].Start
	}
	return complete, rest
}

// endsInQuotes reports whether text ends within a string, a quoted name or a comment.
func endsInQuotes(text string) bool {
	_, err := postgres.Tokens(text)
	return err != nil
}
