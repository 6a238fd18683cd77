// Package explain prints plans for EXPLAIN, with PostgreSQL's node names and layout so that existing tools can read
// them. For example, a lookup join is shown as a nested loop over an index scan, and an index union as a bitmap scan.
//
// Print works in three steps. It finds the name or expression behind each column ID (names.go), describes each node
// independently of the output format (node.go), and renders the descriptions as text (text.go) or as JSON, YAML or XML
// (structured.go). It uses the deparser of sql/planner/bind to print expressions. For EXPLAIN ANALYZE, the caller runs
// the plan first and supplies the measurements.
package explain
