package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/tier"
)

// texts lists statements with placeholders, and lists of literals to substitute for them. The first list of each
// statement is valid. It produces the cached plan that the later lists are run against.
var texts = []struct {
	text   string
	values [][]string
}{
	{
		"select * from t where k = ?",
		[][]string{
			{"1"}, {"2"}, {"-1"}, {"- 2"}, {"5000000000"}, {"1.0"}, {"1.5"}, {"'3'"}, {"'x'"}, {"''"}, {"null"},
			{"2147483647"}, {"2147483648"}, {"-2147483648"}, {"99999999999999999999"}, {"1e0"}, {"0x1"}, {"007"},
		},
	},
	{
		"select k, small + ?, big * ? from t where k > ? order by k",
		[][]string{{"1", "2", "0"}, {"32767", "4000000000000000000", "0"}, {"1.5", "'2'", "-1"}},
	},
	{
		"select k + ? from t where small = ? or big = ? or k - ? = 0",
		[][]string{{"1", "1", "2", "3"}, {"2", "99999", "3", "-2147483647"}, {"2147483647", "1", "1", "1"}},
	},
	{
		"select name from t where name = ? and v3 >= ?",
		[][]string{{"'one'", "'a'"}, {"'it''s'", "''"}, {"'é'", "'abcd'"}, {"E'one'", "'a'"}, {"5", "'a'"}},
	},
	{
		"select k from t where k between ? and ? order by k limit ? offset ?",
		[][]string{
			{"1", "3", "2", "1"}, {"1", "3", "1", "0"}, {"0", "9", "-1", "0"}, {"0", "9", "2", "'1'"},
			{"0", "'9'", "2", "-1"},
		},
	},
	{
		"select k from t where k in (?, ?, ?) order by k desc",
		[][]string{{"1", "2", "3"}, {"3", "3", "7"}, {"1", "'2'", "3"}, {"1", "null", "'y'"}, {"1.5", "2", "3"}},
	},
	{
		"select k from t where name not in (?, ?) and big in (?, 20)",
		[][]string{{"'one'", "'two'", "30"}, {"''", "'it''s'", "10"}, {"'a'", "5", "30"}},
	},
	{
		"select k from t where d = ? or ts < ?::timestamptz or ts = timestamp ? order by k",
		[][]string{
			{"'2024-01-02'", "'2024-01-01'", "'2024-01-02'"}, {"'2024-01-03'", "'now'", "'2020-01-01 10:00'"},
			{"'2024-02-30'", "'2024-01-01'", "'2024-01-01'"}, {"'x'", "'y'", "'z'"},
		},
	},
	{
		"select n, n * ? from t where n >= ? and n < ?::numeric(5,2) order by k",
		[][]string{
			{"2", "0.5", "9.99"}, {"-0.50", "-1.25", "'7.555'"}, {".5", "1.", "1234567.5"}, {"'1'", "'abc'", "1"},
		},
	},
	{"select count(*), ? from t group by ?", [][]string{{"1", "2"}, {"'a'", "2"}, {"1", "3"}, {"1", "'x'"}}},
	{"select name, k from t where k > ? order by ?", [][]string{{"0", "1"}, {"0", "2"}, {"0", "3"}, {"1", "'a'"}}},
	{"select ?, ? from t where k = ?", [][]string{{"1", "'a'", "1"}, {"5000000000", "'b'", "2"}, {"1.5", "null", "2"}}},
	{
		"select k from t where (k, name) = (?, ?) or name like ?",
		[][]string{{"1", "'one'", "'t%'"}, {"2", "'one'", "'%e'"}, {"2", "3", "'x'"}},
	},
	{"select k from t where a = ? or a[1] = ?", [][]string{{"'{1,2}'", "3"}, {"'{3}'", "'4'"}, {"'{x}'", "1"}}},
	{
		"select k from t where k = ? + ? or name || ? = ?",
		[][]string{{"1", "1", "'x'", "'onex'"}, {"2147483647", "1", "1", "'one1'"}},
	},
	{
		"select k from t where upper(name) = ? or abs(n) < ? or length(name) = ? order by k",
		[][]string{{"'ONE'", "2", "5"}, {"'IT''S'", "2.5", "3"}, {"3", "'2'", "'a'"}},
	},
	{
		"select k from t where k < ? - ? and ? = ? order by k",
		[][]string{
			{"5", "2", "1", "1"}, {"3", "1", "1", "2"}, {"5", "'1'", "1", "1"}, {"'5'", "'1'", "'a'", "'a'"},
			{"-2147483648", "1", "1", "1"},
		},
	},
	{
		"select k from t where ts > timestamptz ? - interval ? order by k",
		[][]string{{"'2024-01-03'", "'1 day'"}, {"'2024-01-04'", "'1 hour'"}, {"'2024-01-04'", "'1 x'"}},
	},
	{
		"select k from t where k in (select u.k + ? from t u where u.big > ? limit ?) order by k",
		[][]string{{"1", "5", "9"}, {"-1", "15", "9"}, {"0", "15", "1"}, {"0", "'a'", "1"}},
	},
	{
		"select * from (select k, ? as c from t where k > ?) s join t u on u.k = s.k and u.name <> ? order by 1",
		[][]string{{"1", "1", "'x'"}, {"1", "0", "'one'"}, {"'a'", "2", "'two'"}},
	},
	{
		"with w as (select k, name from t where k >= ?) select w.k, (select count(*) from w x where x.k > w.k + ?) " +
			"from w where name > ? order by k",
		[][]string{{"1", "0", "'a'"}, {"2", "1", "'p'"}, {"2", "'z'", "'p'"}},
	},
	{
		"insert into t(k, name, big) select k + ?, ?, ? from t where k = ? returning k, name, big",
		[][]string{
			{"10", "'a'", "1", "1"}, {"20", "'b'", "'2'", "2"}, {"1", "'b'", "'2'", "2"}, {"30", "5", "'x'", "2"},
		},
	},
	{
		"select name, k + ? from t where k > ? group by name, k + ? order by 2",
		[][]string{{"1", "1", "1"}, {"2", "0", "2"}, {"2", "0", "3"}},
	},
	{"select k from t where k / ? = ?", [][]string{{"1", "1"}, {"0", "1"}, {"2", "1"}}},
	{
		"select k from t where i > ? and i <> interval ? order by k",
		[][]string{{"'1 hour'", "'1 day'"}, {"'2 days'", "'1 h'"}, {"'bad'", "'1'"}},
	},
	{
		"select k from t where b = ? and oid_ = ?",
		[][]string{{"'t'", "1"}, {"'false'", "'1'"}, {"'maybe'", "1"}, {"1", "1"}},
	},
	{"select relname from pg_class where oid = ?::regclass", [][]string{{"'t'"}, {"'t_pkey'"}, {"'missing'"}}},
	{
		"update t set small = ?, v3 = ? where k = ? returning *",
		[][]string{
			{"1", "'abc'", "1"}, {"99999", "'abc'", "1"}, {"99999", "'abc'", "77"}, {"2", "'abcd'", "1"},
			{"2", "'abcd'", "77"}, {"'3'", "'x  '", "2"}, {"1.5", "7", "2"},
		},
	},
	{
		"update t set big = big + ?, n = n - ?, name = name || ? where k = ?",
		[][]string{{"5", "1.5", "'x'", "1"}, {"-5", "-1", "'y'", "2"}, {"9223372036854775807", "1", "'z'", "3"}},
	},
	{"update t set k = ? where k = ?", [][]string{{"10", "1"}, {"2", "1"}, {"null", "1"}}},
	{"insert into t(k, small, n, v3, d, name) values (?, ?, ?, ?, ?, ?), (?, default, 1, 'a', null, 'q') returning " +
		"k, n, small, d", [][]string{
		{"10", "1", "1.25", "'abc'", "'2024-05-06'", "'a'", "11"},
		{"12", "-1", "-1.255", "'ab'", "'today'", "'b'", "13"}, {"1", "1", "1", "'a'", "'2024-05-06'", "'dup'", "14"},
		{"15", "70000", "1", "'a'", "null", "'b'", "16"}, {"17", "1", "1e3", "'abcd'", "null", "'b'", "18"},
		{"'19'", "'1'", "'1'", "1", "'nope'", "2", "20"}}},
	{
		"insert into t(k, name) values (?, ?) on conflict (k) do update set name = excluded.name || ?, big = t.big + " +
			"? where t.k < ? returning *",
		[][]string{{"1", "'n'", "'m'", "3", "5"}, {"3", "'n'", "'m'", "3", "2"}, {"30", "''", "'m'", "'3'", "2"}},
	},
	{"delete from t where k = ? and name <> ? returning k", [][]string{{"1", "'x'"}, {"2", "'two'"}, {"'a'", "'x'"}}},
	{
		"select t.k from t join t u on u.k = t.k + ? where u.k > ? and t.name < ?",
		[][]string{{"1", "1", "'z'"}, {"-1", "0", "'p'"}},
	},
	{
		"select k from t where k = ? union all select k from t where k = ? order by ?",
		[][]string{{"1", "2", "1"}, {"3", "1", "1"}, {"3", "1", "2"}},
	},
	{
		"select k from t where exists (select 1 from t u where u.k = t.k + ?) and k = ?",
		[][]string{{"1", "1"}, {"2", "1"}},
	},
	{"select k from t where k = ? -- a remark ?", [][]string{{"1", "1"}, {"2", "'"}, {"1", "''"}}},
	{"select k /* ? */ from t where k = ? and \"name\" = ?;", [][]string{{"1", "1", "'one'"}, {"'", "2", "'two'"}}},
	{"select k from t where name = ?\n?", [][]string{{"'one'", "''"}, {"'o'", "'ne'"}, {"''", "'two'"}}},
	{"select k from t where k = $1 and k = ?", [][]string{{"1"}, {"2"}}},
	{"select missing from t where k = ?", [][]string{{"1"}, {"200000"}}},
	{"select k from t where k = ? and missing = ?", [][]string{{"1", "1"}, {"200000", "'long'"}}},
	{"select k frm t where k = ?", [][]string{{"1"}, {"200000"}}},
	{
		"select k from t where k = ?; select name from t where k = ?",
		[][]string{{"1", "2"}, {"3", "1"}, {"200000", "'x'"}},
	},
	{
		"select extract(? from ts), date_trunc(?, ts) from t where k = ?",
		[][]string{{"'year'", "'day'", "1"}, {"'month'", "'hour'", "2"}, {"'no'", "'day'", "1"}},
	},
	{
		"select ?::varchar(?), cast(? as numeric(?,1)) from t where k = ?",
		[][]string{{"'abc'", "2", "12.55", "4", "1"}, {"'abc'", "1", "12.55", "1", "1"}},
	},
	{"select k from t where k / ? > 0 and ? + ? = 3", [][]string{{"1", "1", "2"}, {"0", "1", "1"}, {"0", "1", "2"}}},
	{"select k, 1 from t where k = ?", [][]string{{"'x'"}, {"'1'"}, {"'2'"}}},
	{
		"select k from t where k > ? or k < ? or k between symmetric ? and ? order by k",
		[][]string{{"3", "0", "9", "8"}, {"0", "9", "1", "3"}, {"1", "3", "3", "1"}, {"9", "'1'", "'3'", "2"}},
	},
	{
		"select k from t where small in (?, ?, ?, ?, ?) and k not in (5000000000, ?)",
		[][]string{{"1", "2", "3", "4", "5", "1"}, {"99999", "2", "2", "2", "2", "1"}, {"3", "1", "1", "1", "3", "3"}},
	},
	{
		"select k from t where name::char(5) = ? or name = ?::varchar(2) or n = ? or ? < k",
		[][]string{
			{"'one'", "'one'", "1.5", "9"}, {"'two  '", "'x'", "1.50", "5"},
			{"' one'", "'twoo'", "2.2500000000000000000001", "2"},
		},
	},
	{
		"select k from t where d - ? = ? or ts > now() + ? or ts < ? order by k",
		[][]string{
			{"1", "'2024-01-01'", "'5 minutes'", "'1999-01-01'"}, {"2", "'2024-01-01'", "'-200 years'", "'yesterday'"},
			{"2", "'1'", "'5'", "'03.01.2024'"},
		},
	},
	{
		"select * from (select k + ? as x from t where k > ? group by k + ?) s where x > ? order by x",
		[][]string{{"1", "0", "1", "0"}, {"1", "0", "2", "0"}, {"2", "1", "2", "4"}},
	},
	{
		"with recursive r(n) as (select ? union all select n + ? from r where n < ?) select n from r where n <> ?",
		[][]string{{"1", "1", "5", "2"}, {"1", "1", "3", "9"}, {"1", "2", "9", "'3'"}, {"'1'", "1", "3", "9"}},
	},
	{
		"with w as (update t set small = ? where k = ? returning *) select small from w where k = ?",
		[][]string{{"9", "1", "1"}, {"8", "2", "2"}, {"8", "2", "1"}, {"99999", "2", "1"}},
	},
	{
		"update t set a[?] = ?, (name, v3) = (?, ?), i = ?, d = ? where k = ? returning a, name, v3, i, d",
		[][]string{
			{"1", "5", "'a'", "'b'", "'1 day'", "'2024-02-01'", "1"},
			{"2", "'6'", "'c'", "'b'", "'1 h'", "'today'", "1"}, {"2", "6", "'c'", "'long'", "'1 h'", "'today'", "1"},
		},
	},
	{
		"insert into t(k, d) values (?, ?) order by 2 limit 1 returning k, d",
		[][]string{{"40", "'2024-01-01'"}, {"41", "'2024-01-02'"}, {"41", "'x'"}},
	},
	{
		"insert into t(k, d) values (?, ?), (?, ?) order by 1 returning k, d",
		[][]string{{"40", "null", "41", "null"}, {"40", "'2024-01-01'", "41", "'2024-01-01'"}},
	},
	{
		"select t.k, u.k from t left join t u on u.k = t.k and u.small > ? where t.k > ? order by 1",
		[][]string{{"0", "0"}, {"2", "1"}, {"'2'", "1"}},
	},
	{
		"select k from t where (k > ?) = (small > ?) and b = (k = ?) order by k",
		[][]string{{"0", "0", "1"}, {"1", "2", "2"}, {"1", "'2'", "2"}},
	},
	{
		"select k from t where exists (select from t u where u.k = ?) and (select count(*) from t u where u.k > ?) = " +
			"3 - ? order by k",
		[][]string{{"1", "1", "1"}, {"2", "0", "0"}, {"7", "0", "0"}},
	},
	{
		"select k from t where k not in (select u.k from t u where u.small > ?) and small <> ? order by k for update",
		[][]string{{"2", "9"}, {"1", "1"}, {"'0'", "1"}},
	},
	{
		"select t.k, x.k from t join t w using (k), lateral (select u.k from t u where u.k = t.k + ?) x where t.k = ?",
		[][]string{{"1", "1"}, {"-1", "3"}, {"0", "5000000000"}},
	},
	{"explain select k from t where k = ?", [][]string{{"1"}, {"2"}}},
	{"select x from v where x > ?", [][]string{{"1"}, {"12"}, {"'13'"}}},
	{"insert into u(k, j, raw, id, f, r, c, at, zoned, ts, names, span) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, " +
		"?) returning *", [][]string{
		{
			"1", "'{\"a\": 1}'", "'\\x00ff'", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'", "1.5", "0.1", "'ab'",
			"'10:11:12.6'", "'10:00+02'", "'2024-01-01 10:00:00.7'", "'{a,b}'", "'1 day 2 hours'",
		},
		{
			"2", "'[1, 2.50]'", "'abc'", "'{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a12}'", "2.25", "3.4", "'abcd  '",
			"'23:59:59.9'", "'10:00'", "'03.01.2024 1:00'", "'{\"x y\",null}'", "'-3'",
		},
		{"3", "'[1'", "'abc'", "'a'", "2.25", "3.4", "'abcd'", "'x'", "'10:00'", "'2024-01-01'", "'{}'", "'1'"},
		{"3", "'1'", "'abc'", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a12'", "2.25", "3.4", "'abcde'", "'1:00'", "'10:00'",
			"'2024-01-01'", "'{}'", "'1'"}}},
	{"select k, twice from u where c = ? or f = ? or r = ? or id = ? or raw = ? or j = ? or names = ? or twice = " +
		"? order by k", [][]string{
		{"'x'", "7", "7", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'", "'x'", "'1'", "'{}'", "20"},
		{"'q   '", "8", "8", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a12'", "'x'", "'{\"b\":2}'", "'{z}'", "30"},
		{"' q'", "10", "8", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a13'", "'\\x'", "'{'", "'{z'", "'x'"}}},
	{"select k from t where k = ?::int8 or k = ?::text::int", [][]string{{"1", "'2'"}, {"'2'", "3"}, {"'a'", "'b'"}}},
}

// TestAutoParameterization runs queries that differ only in their literals, so that they share a cached plan, and runs
// each again in a form that bypasses the caches. The rows, column names, types, command tags and errors must be the
// same.
func TestAutoParameterization(t *testing.T) {
	tier.Integration(t)
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	pg := c.PgConn()
	change := func(text string) {
		t.Helper()
		if _, err := pg.Exec(t.Context(), text).ReadAll(); err != nil {
			t.Error(text, err)
		}
	}
	change(
		`create table t(k int primary key, small smallint default 7, big bigint, n numeric(6,2), name text,
			v3 varchar(3), d date, ts timestamptz, i interval, b bool, a int[], oid_ oid, check (big < 1000000))`,
	)
	change(`insert into t values (1, 1, 10, 1.5, 'one', 'a', '2024-01-02', '2024-01-02', '1 day', true, '{1,2}', 1),
		(2, 2, 20, 2.25, 'two', 'b', '2024-01-03', '2024-01-03', '2 days', false, '{3}', 2), (3, 3, 30, 3, 'it''s',
		null, null, null, null, null, null, null)`)
	change("create index on t(name)")
	change("create view v as select k + 10 as x from t where k < 3")
	change(
		`create table u(k int primary key, j jsonb, raw bytea, id uuid, f float8, r real, c char(4), at time(0),
			zoned timetz, ts timestamp(0), names text[], span interval day,
			twice int generated always as (k * 2) stored)`,
	)
	change(
		`insert into u values (10, '{"b": 2}', 'x', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a12', 8, 8, 'q', null, null,
			null, '{z}'), (15, '1', '', null, 7, 7, 'x', null, null, null, '{}')`,
	)
	change("create index on u(c)")
	run := func(text string) string {
		t.Helper()
		if _, err := pg.Exec(t.Context(), "begin").ReadAll(); err != nil {
			t.Fatal(err)
		}
		results, err := pg.Exec(t.Context(), text).ReadAll()
		if _, err := pg.Exec(t.Context(), "rollback").ReadAll(); err != nil {
			t.Fatal(err)
		}
		return outcome(results, err)
	}
	unique := 0
	for _, setting := range []string{
		"set timezone = 'UTC'",
		"set timezone = 'Asia/Tokyo'; set datestyle = 'german'; set default_transaction_isolation = 'read committed'",
		"alter table t add column extra int default 5, alter column small type bigint",
		"create schema other; create table other.t as select * from t where k < 3; set search_path = other, public",
	} {
		change(setting)
		for _, k := range texts {
			for round := range 3 {
				for i, values := range k.values {
					text := k.text
					for _, v := range values {
						text = strings.Replace(text, "?", v, 1)
					}
					got := run(text)
					if round == 0 && i == 0 {
						got = run(text) // The fingerprint is now in the statement cache.
					}
					// A unique comment gives the query a fingerprint of its own.
					unique++
					if want := run(fmt.Sprintf("%s\n--%d", text, unique)); got != want {
						t.Errorf("%s\nwith the cached plan: %s\nuncached: %s", text, got, want)
					}
				}
			}
		}
	}
}

// outcome describes the client-visible result of a single statement. It ignores whether columns were described before
// an error.
func outcome(results []*pgconn.Result, err error) string {
	var b strings.Builder
	if err != nil {
		results = nil
	}
	for _, r := range results {
		for _, f := range r.FieldDescriptions {
			fmt.Fprintf(&b, "%s:%d:%d:%d:%d ", f.Name, f.DataTypeOID, f.TypeModifier, f.TableOID,
				f.TableAttributeNumber)
		}
		fmt.Fprintf(&b, "%q %s\n", r.Rows, r.CommandTag)
	}
	if e, ok := err.(*pgconn.PgError); ok {
		e.Line, e.File, e.Routine = 0, "", ""
		fmt.Fprintf(&b, "%+v", *e)
	} else if err != nil {
		b.WriteString(err.Error())
	}
	return b.String()
}
