package types

import (
	"github.com/cairndb/cairn/sql/types/json"
)

// hashJSON hashes numbers by value, and everything else by its text.
func hashJSON(h uint64, text string) uint64 {
	for text != "" {
		if c := text[0]; c != '"' && json.Structure[c] || c == ' ' {
			h, text = mixHash(h, uint64(c)), text[1:]
			continue
		}
		rest := json.Skip(text)
		scalar := text[:len(text)-len(rest)]
		if json.IsNumber(scalar) {
			scalar = json.WithoutTrailingZeros(scalar)
		}
		h, text = hashString(h, scalar), rest
	}
	return h
}
