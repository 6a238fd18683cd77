// Package fuzzystrmatch implements PostgreSQL's extension of that name: the Levenshtein distance, and the
// phonetic codes Soundex, Metaphone and Double Metaphone. The codes are meant for English and look only at ASCII
// letters. All functions are safe for concurrent use. Errors are *pgerror.Error.
package fuzzystrmatch

import (
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
)

// maxLength is the length of the longest argument of Levenshtein, in characters, and of Metaphone, in bytes.
const maxLength = 255

// Costs are the costs of inserting, deleting and substituting a character.
type Costs struct{ Insert, Delete, Substitute int }

// Levenshtein returns the least cost of changing source into target. The error is 22023 if either is too long.
func Levenshtein(source, target string, c Costs) (int, error) {
	m, n := utf8.RuneCountInString(source), utf8.RuneCountInString(target)
	if m == 0 || n == 0 {
		return n*c.Insert + m*c.Delete, nil
	}
	if m > maxLength || n > maxLength {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue,
			"levenshtein argument exceeds maximum length of %d characters", maxLength)
	}
	// row[i] is the cost of changing the first i characters of source into the part of target that has been read.
	from, row := []rune(source), make([]int, m+1)
	for i := range row {
		row[i] = i * c.Delete
	}
	for _, wanted := range target {
		diagonal := row[0]
		row[0] += c.Insert
		for i, have := range from {
			if have != wanted {
				diagonal += c.Substitute
			}
			diagonal, row[i+1] = row[i+1], min(diagonal, row[i+1]+c.Insert, row[i]+c.Delete)
		}
	}
	return row[m], nil
}
