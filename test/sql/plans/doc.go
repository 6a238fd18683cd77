// Package plans measures the quality of Cairn's plans. It generates an application's tables and queries, runs the
// queries on Cairn and on PostgreSQL, and compares the numbers of rows that the two servers read.
//
//	data.go    tables with skewed and correlated values, some of whose rows arrive after ANALYZE, and their indexes
//	query.go   queries, and the sequences of constants with which they are executed
//	server.go  the ways to execute a query, and the counters of rows
//	report.go  the distribution of the ratios, as text and as a chart
//
// Each round draws a database. A query is often executed with other constants first, so that a server may keep a plan
// that does not suit the later ones. It then runs five times with the same constants. The rows are counted by the
// statistics views and not by EXPLAIN, which could choose another plan than an execution does.
//
// Every query has only one correct result, and both servers must return it.
//
// "make random NAME=plans" checks the distribution, and "make bench NAME=plans" publishes it.
package plans
