// Package textsearch implements PostgreSQL's full text search: the tsvector and tsquery types, the default parser and
// dictionaries, matching, ranking and highlighting.
//
//	text ──Tokenizer──▶ tokens ──Configuration──▶ lexemes ──Document──▶ Vector ─┐
//	text ──ParseQuery──▶ Query ─────────────────────────────────────────────────┴─▶ Matches, Rank, Headline
//
// Datums hold these values in PostgreSQL's binary form, which Encode, DecodeVector and DecodeQuery convert. sql/types
// and sql/types/functions expose the rest as SQL operators and functions. Vectors and queries are immutable and safe
// for concurrent use. Errors are *pgerror.Error.
package textsearch
