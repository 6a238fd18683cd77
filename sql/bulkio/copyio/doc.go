// Package copyio reads and writes the data of COPY in PostgreSQL's text, CSV and binary formats. Package sql runs the
// statement itself.
//
//	COPY FROM:  CopyData messages → Reader → batches of rows → the executor's insert
//	COPY TO:    the executor's batches → Writer → one CopyData message per row
//
// Incoming messages need not end at row boundaries. Malformed data is error 22P04, and errors carry the line and column
// in their context, as in PostgreSQL. Buffers are charged to the session's memory account. A Reader or Writer is not
// safe for concurrent use.
//
// # Files
//
//   - format.go validates the options of a COPY statement.
//   - reader.go turns the data into batches, using text.go to split text and CSV into lines and fields.
//   - writer.go formats rows.
//   - binary.go implements the binary format in both directions.
package copyio
