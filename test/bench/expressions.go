package main

import (
	"context"
	"strings"
	"time"
)

const expressionsTable = `CREATE TABLE events (id int PRIMARY KEY, a int, b bigint, f float8, price numeric(12, 2),
	words text, at timestamptz, document jsonb)`

const expressionsRows = `INSERT INTO events SELECT i, i * 7919 % 1000, i * 104729 % 1000003, i % 9973 / 7.0,
	i * 31 % 100000 / 100.0, md5(i::text),
  '2020-01-01'::timestamptz + i * interval '97 s', jsonb_build_object('id', i, 'kind', 'k' || i % 10, 'tags',
  ARRAY[i % 3, i % 7], 'owner', jsonb_build_object('age', i % 90))
  FROM generate_series(1::bigint, 1000000) AS i`

// expressionQueries each return one row, so that sending the result is not measured.
var expressionQueries = [][2]string{
	{"filter", `SELECT count(*) FROM events WHERE a < 500 AND b > 100000`},
	{"arithmetic", `SELECT sum(a * 3 + b / 7 - id % 5), max(f * 1.5 + a) FROM events`},
	{"LIKE", `SELECT count(*) FROM events WHERE words LIKE '%ab%c_d%'`},
	{"ILIKE", `SELECT count(*) FROM events WHERE words ILIKE '%ABC%'`},
	{"regex", `SELECT count(*) FROM events WHERE words ~ '[a-c]{2}[0-9]+(ff|ee)'`},
	{"to_char of a time", `SELECT max(to_char(at, 'YYYY-MM-DD HH24:MI:SS')) FROM events`},
	{"to_char of a number", `SELECT max(to_char(price, '9G999D99')) FROM events`},
	{"jsonb access", `SELECT sum((document -> 'owner' ->> 'age')::int) FROM events WHERE document ->> 'kind' <> 'k3'`},
	{"jsonb containment", `SELECT count(*) FROM events WHERE document @> '{"tags": [5]}'`},
	{"date_trunc", `SELECT max(date_trunc('month', at)) FROM events`},
	{"numeric sum", `SELECT sum(price), sum(price * 1.19) FROM events`},
	{"sort of numbers", `SELECT b FROM events ORDER BY b, a OFFSET 999999`},
	{"sort of texts", `SELECT words FROM events ORDER BY words OFFSET 999999`},
	{"distinct numbers", `SELECT count(DISTINCT b) FROM events`},
	{"distinct texts", `SELECT count(*) FROM (SELECT DISTINCT left(words, 4) FROM events) AS d`},
}

// expressions returns the family that measures per-row costs on a million rows.
func expressions(limit time.Duration) family {
	f := family{name: "A million rows", nodes: 1, flags: queryFlags, load: func(ctx context.Context, s *server) error {
		return s.execute(ctx, expressionsTable, expressionsRows, "VACUUM ANALYZE events")
	}}
	sessions := sessions{}
	for _, q := range expressionQueries {
		f.workloads = append(f.workloads, sessions.query(q[0], q[1], limit))
	}
	return f
}

func expressionsIntroduction() string {
	var b strings.Builder
	b.WriteString(expressionsText + "\n```text\n")
	b.WriteString(expressionsTable + ";\n" + expressionsRows + ";\n\n")
	for _, q := range expressionQueries {
		b.WriteString(q[1] + "; -- " + q[0] + "\n")
	}
	return b.String() + "```\n"
}
