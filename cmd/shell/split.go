package shell

import (
	"strings"

	"github.com/cairndb/cairn/sql/parser/postgres"
)

// statement is a part of the input that is sent by itself.
type statement struct {
	text       string
	readsInput bool // it is COPY FROM STDIN
}

// split returns the statements that end with a semicolon, and the incomplete rest. The rest is empty if it has only
// white space and comments. A semicolon does not count within parentheses or BEGIN ATOMIC … END.
func split(text string) (complete []statement, rest statement) {
	tokens, err := postgres.Tokens(text)
	if err != nil && strings.Contains(err.Error(), "unterminated") {
		return nil, statement{text: text}
	} else if err != nil {
		return []statement{{text: text}}, rest // The server reports the error.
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
			rest.readsInput = true
		case t.Text == "atomic" && follows("begin") && tokens[first].Text == "create":
			blocks++
		case t.Text == "end" && (follows(";") || follows("atomic")):
			blocks = max(blocks-1, 0)
		case t.Text == ";" && blocks == 0:
			rest.text = text[tokens[first].Start:t.End]
			complete, rest, first = append(complete, rest), statement{}, i+1
		}
	}
	if first < len(tokens) {
		rest.text = text[tokens[first].Start:]
	}
	return complete, rest
}

// endsInQuotes reports whether text ends within a string, a quoted name or a comment.
func endsInQuotes(text string) bool {
	_, err := postgres.Tokens(text)
	return err != nil
}
