package postgres

import (
	"iter"
	"strings"
	"unicode/utf8"
)

// comments yields the byte offsets at which the comments of a text begin and end.
func comments(text string) iter.Seq2[int, int] {
	return func(yield func(begin, end int) bool) {
		for s := (scanner{text: text}); s.pos < len(text); {
			begin, rest := s.pos, text[s.pos:]
			switch {
			case strings.HasPrefix(rest, "/*"):
				s.comment()
			case strings.HasPrefix(rest, "--"):
				for s.pos < len(text) && text[s.pos] != '\n' && text[s.pos] != '\r' {
					s.pos++
				}
			case rest[0] <= ' ':
				s.pos++
				continue
			default:
				s.next()
				continue
			}
			if !yield(begin, min(s.pos, len(text))) {
				return
			}
		}
	}
}

// MaskComments replaces each byte within the comments of a text by an underscore, so that texts which differ only in
// something like a trace ID become equal. Hints stay as they are. The result has the same tokens at the same offsets.
// masked is false if there was nothing to replace.
func MaskComments(text string) (_ string, masked bool) {
	hasComments := strings.Contains(text, "/*") || strings.Contains(text, "--")
	if !hasComments || !utf8.ValidString(text) || strings.IndexByte(text, 0) >= 0 {
		return text, false
	}
	var result []byte
	for begin, end := range comments(text) {
		if comment := (scanner{text: text[begin:end]}); text[begin] == '/' {
			if strings.HasPrefix(comment.text, "/*+") || !comment.comment() {
				continue
			}
			end -= len("*/")
		}
		if result == nil {
			result = []byte(text)
		}
		for i := begin + len("/*"); i < end; i++ {
			result[i] = '_'
		}
	}
	if result == nil {
		return text, false
	}
	return string(result), true
}

// HintComments returns the contents of the comments of the form /*+ … */ in a statement.
func HintComments(text string) (contents []string) {
	if !strings.Contains(text, "/*+") {
		return nil
	}
	for begin, end := range comments(text) {
		if rest, ok := strings.CutPrefix(text[begin:end], "/*+"); ok {
			contents = append(contents, strings.TrimSuffix(rest, "*/"))
		}
	}
	return contents
}

// Explained returns the text of the statement within a valid EXPLAIN.
func Explained(text string, hasOptions bool) string {
	s := scanner{text: text}
	s.next()
	t := s.next()
	if hasOptions && t == tokenOpen {
		for t != tokenClose && t != tokenEnd {
			t = s.next()
		}
		return text[s.pos:]
	}
	for t != tokenEnd && isOneOf(text[s.at:s.pos], "analyze", "analyse", "verbose") {
		t = s.next()
	}
	return text[s.at:]
}
