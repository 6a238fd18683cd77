// Package dump tests pg_dump, pg_dumpall, pg_restore and psql's catalog commands of PostgreSQL 17 against Cairn.
//
// Each file in testdata is a psql script that fills a database. The tests run it on Cairn and on PostgreSQL, require
// the two dumps to be equal, and restore Cairn's dump into both. A feature that adds a kind of object, or an attribute
// of one, adds a file or extends one. All files run in one cluster, so their roles need different names.
package dump
