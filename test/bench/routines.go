package main

import (
	"context"
	"strings"
	"time"
)

// routinesSchema creates the functions and triggers that routineQueries use.
var routinesSchema = []string{
	`CREATE TABLE numbers AS SELECT i AS n FROM generate_series(1, 1000000) AS i`,
	`CREATE TABLE lookup (id int PRIMARY KEY, value int)`,
	`INSERT INTO lookup SELECT i, i FROM generate_series(1, 100000) AS i`,
	`CREATE FUNCTION arithmetic(steps int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE total bigint := 0;
BEGIN
    FOR i IN 1..steps LOOP
        total := total + i % 7 * 2;
        IF total > 1000000 THEN total := total / 3; END IF;
    END LOOP;
    RETURN total;
END $$`,
	`CREATE FUNCTION clamp(n int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    IF n > 500000 THEN RETURN 500000; END IF;
    RETURN n + 1;
END $$`,
	`CREATE TABLE plain (id int PRIMARY KEY, name text, changed timestamptz)`,
	`CREATE TABLE stamped (LIKE plain INCLUDING ALL)`,
	`CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN NEW.name := lower(NEW.name); NEW.changed := now(); RETURN NEW; END $$`,
	`CREATE TRIGGER stamp BEFORE INSERT ON stamped FOR EACH ROW EXECUTE FUNCTION stamp()`,
	`CREATE TABLE audited (LIKE plain INCLUDING ALL)`,
	`CREATE TABLE audit (entry bigserial PRIMARY KEY, id int, operation text)`,
	`CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO audit (id, operation) VALUES (NEW.id, TG_OP); RETURN NULL; END $$`,
	`CREATE TRIGGER audit AFTER INSERT ON audited FOR EACH ROW EXECUTE FUNCTION audit()`,
}

// appendRows returns a statement that adds 100,000 rows to a table.
func appendRows(table string) string {
	return "INSERT INTO " + table + " SELECT (SELECT coalesce(max(id), 0) FROM " + table +
		") + i, 'Name ' || i FROM generate_series(1, 100000) AS i"
}

var routineQueries = [][2]string{
	{"arithmetic loop", `SELECT arithmetic(5000000)`},
	{"call per row", `SELECT sum(clamp(n)) FROM numbers`},
	{"query in a loop", `DO $$DECLARE v int; BEGIN FOR i IN 1..100000 LOOP
    SELECT value INTO v FROM lookup WHERE id = i; END LOOP; END $$`},
	{"INSERT, no trigger", appendRows("plain")},
	{"BEFORE trigger", appendRows("stamped")},
	{"audit trigger", appendRows("audited")},
}

// routines returns the family that measures PL/pgSQL functions and triggers.
func routines(limit time.Duration) family {
	f := family{name: "PL/pgSQL", nodes: 1, flags: queryFlags, load: func(ctx context.Context, s *server) error {
		return s.execute(ctx, append(routinesSchema[:len(routinesSchema):len(routinesSchema)], "VACUUM ANALYZE")...)
	}}
	sessions := sessions{}
	for _, q := range routineQueries {
		f.workloads = append(f.workloads, sessions.query(q[0], q[1], limit))
	}
	return f
}

func routinesIntroduction() string {
	var b strings.Builder
	b.WriteString(routinesText + "\n```text\n" + strings.Join(routinesSchema, ";\n") + ";\n\n")
	for _, q := range routineQueries {
		b.WriteString(q[1] + "; -- " + q[0] + "\n")
	}
	return b.String() + "```\n"
}

// tpcbProcedure is the transaction of pgbench's built-in script "tpcb-like" as a procedure, and tpcbCall calls it.
const (
	tpcbProcedure = `CREATE PROCEDURE tpcb(account int, branch int, teller int, amount int, OUT balance int)
LANGUAGE plpgsql AS $$
BEGIN
    UPDATE pgbench_accounts SET abalance = abalance + amount WHERE aid = account;
    SELECT abalance INTO balance FROM pgbench_accounts WHERE aid = account;
    UPDATE pgbench_tellers SET tbalance = tbalance + amount WHERE tid = teller;
    UPDATE pgbench_branches SET bbalance = bbalance + amount WHERE bid = branch;
    INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) VALUES (teller, branch, account, amount, now());
END $$`
	tpcbCall = `\set aid random(1, 100000 * :scale)
\set bid random(1, :scale)
\set tid random(1, 10 * :scale)
\set delta random(-5000, 5000)
CALL tpcb(:aid, :bid, :tid, :delta, NULL);`
)
