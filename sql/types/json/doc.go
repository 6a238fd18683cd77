// Package json parses, searches, compares and changes the values of the types json and jsonb. sql/types wraps them in
// datums, and has jsonpath, whose methods need the other types.
//
// A value is stored as text. That of json is the input, which Validate has checked. That of jsonb is the normal form
// that Normalize writes, in which keys are unique and sorted, and each string has one spelling.
//
//	text ──Validate, Normalize──▶ stored text ──Field, Element, Contains, Compare: no tree is built
//	                                  │ ▲
//	               Parse, OpenJSONB   ▼ │  Value.AppendJSONB
//	                                 Value
//
// The functions that take stored text assume that it is valid. A Value is not safe for concurrent use, because it may
// parse its parts when they are first needed.
package json
