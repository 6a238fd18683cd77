//go:build integration

package consistency_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// damager writes key-value pairs of a table through the KV layer, bypassing its indexes and constraints.
type damager struct {
	*testing.T
	node  *sqltest.Node
	table *catalog.Table
}

func newDamager(t *testing.T, s *sqltest.Node, c *pgx.Conn, table string) damager {
	id, err := strconv.Atoi(sqltest.Rows(t, c, "select '"+table+"'::regclass::oid"))
	if err != nil {
		t.Fatal(err)
	}
	return damager{t, s, s.Catalog.Table(catalog.ID(id))}
}

// entry encodes a row as an entry of an index. The values are ints or nil, and include those of index expressions.
func (d damager) entry(index string, values ...any) (key, value []byte) {
	row := slices.Repeat([]types.Datum{types.DNull}, len(d.table.Columns))
	for i, v := range values {
		if n, ok := v.(int); ok {
			row[i] = types.Int(int64(n))
		}
	}
	key, value, err := rowenc.NewLayout(d.table, d.table.IndexNamed(index)).Entry(row)
	if err != nil {
		d.Fatal(err)
	}
	return key, value
}

func (d damager) send(r kvpb.Request) {
	err := d.node.DB.Run(d.Context(), txn.Options{Name: "damage"}, func(ctx context.Context, t *txn.Txn) error {
		_, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{r}})
		return err
	})
	if err != nil {
		d.Fatal(err)
	}
}

func (d damager) put(index string, values ...any) {
	key, value := d.entry(index, values...)
	d.send(kvpb.Request{Kind: kvpb.Put, Key: key, Value: value})
}

func (d damager) remove(index string, values ...any) {
	key, _ := d.entry(index, values...)
	d.send(kvpb.Request{Kind: kvpb.Delete, Key: key})
}

const problems = "select object, kind, key from cairn.check() order by 1, 2, 3"

func TestReindexRepairsWhatCheckFinds(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	sqltest.Script(t, c, `
		create table t(k int primary key, u int unique, v int, w int) -> CREATE TABLE
		create index covering on t(v) include (w) -> CREATE INDEX
		create index doubled on t((v * 2)) -> CREATE INDEX
		create index partial on t(w) where k < 10 -> CREATE INDEX
		insert into t select i, nullif(i, 9), i, i from generate_series(1, 2100) i -> INSERT 0 2100
		`+problems+` -> ()`)
	for _, reindex := range []string{"reindex table t", "reindex table concurrently t", "reindex database postgres"} {
		d := newDamager(t, s, c, "t")
		d.remove("t_u_key", 2090, 2090)
		d.put("t_u_key", 3, 4)         // row 4's key points to row 3
		d.put("t_u_key", 5000, 5000)   // there is no such row
		d.put("covering", 5, 5, 5, 55) // a stale included column
		d.remove("doubled", 6, 6, 6, 6, 12)
		d.put("doubled", 6, 6, 6, 6, 13)
		d.put("partial", 20, 20, 20, 20) // the predicate excludes the row
		d.remove("partial", 7, 7, 7, 7)
		want := "covering,wrong_entry,(k)=(5);doubled,dangling_entry,(k)=(6);doubled,missing_entry,(k)=(6);" +
			"partial,dangling_entry,(k)=(20);partial,missing_entry,(k)=(7);" +
			"t_u_key,dangling_entry,(k)=(3);t_u_key,dangling_entry,(k)=(5000);" +
			"t_u_key,missing_entry,(k)=(2090);t_u_key,missing_entry,(k)=(4)"
		sqltest.Script(t, c, fmt.Sprintf(`
			%[1]s -> (%[2]s)
			begin; reindex table t -> REINDEX
			%[1]s -> ()
			rollback -> ROLLBACK
			%[1]s -> (%[2]s)
			%[3]s -> REINDEX
			%[1]s -> ()
			insert into t values (5000, 5000); delete from t where k = 5000 -> DELETE 1`, problems, want, reindex))
	}
}

func TestCheckContinuesAfterInvalidDefinitions(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	sqltest.Script(t, c, `
		create table t(k int primary key, v int check (v > 0)) -> CREATE TABLE
		create index broken on t((v + 1)); create index doubled on t((v * 2)) -> CREATE INDEX
		insert into t values (1, 1) -> INSERT 0 1`)
	d := newDamager(t, s, c, "t")
	d.remove("doubled", 1, 1, 2, 2)
	damage := func(ctx context.Context, x *catalog.Transaction) error {
		return x.Amend(ctx, d.table.ID, func(n *catalog.Table) error {
			n.ComputedColumns()[0].Computed, n.Checks[0].Expr = "gone + 1", "gone > 0"
			return nil
		})
	}
	if err := s.Catalog.Run(t.Context(), "damage", catalog.ClusterWide(), damage); err != nil {
		t.Fatal(err)
	}
	sqltest.Script(t, c, problems+` -> (broken,unreadable,;doubled,missing_entry,(k)=(1);t_v_check,unreadable,)`)
}

// TestCheckOnAnOlderSnapshot checks that an index which is newer than the snapshot is not reported as damaged.
func TestCheckOnAnOlderSnapshot(t *testing.T) {
	s := sqlscript.StartNode(t)
	c, other := s.Connect(t, ""), s.Connect(t, "")
	sqltest.Script(t, c, `
		create table unrelated(); create table parent(k int primary key, u int unique, v int) -> CREATE TABLE
		create table child(u int references parent(u)) -> CREATE TABLE
		insert into parent values (1, 1, 1); insert into child values (1) -> INSERT 0 1`)
	for _, change := range []string{
		"reindex table parent -> REINDEX", "alter table parent alter v type int using v + 1 -> ALTER TABLE",
	} {
		for _, table := range []string{"parent", "child"} {
			sqltest.Script(t, c, "begin isolation level repeatable read; select count(*) from unrelated -> (0)")
			sqltest.Script(t, other, change)
			sqltest.Script(t, c,
				"select * from cairn.check('"+table+"') -> 40001\nrollback -> ROLLBACK\n"+problems+" -> ()")
		}
	}
}

func TestCheckFindsViolatedConstraints(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	sqltest.Script(t, c, `
		create domain small as int check (value < 100) -> CREATE DOMAIN
		create table parent(k bigint primary key); insert into parent values (1) -> INSERT 0 1
		create table t(k int primary key, n int not null, p int check (p > 0), d small, f int references parent, `+
		`u int unique, later int unique deferrable) -> CREATE TABLE
		insert into t values (1, 1, 1, 50, 1, 1, 1) -> INSERT 0 1
		alter table t add check (k > 1) not valid; alter domain small add check (value < 10) not valid -> ALTER DOMAIN
		`+problems+` -> ()`)
	d := newDamager(t, s, c, "t")
	row := []any{2, nil, 0, 100, 2, 1, 1}
	d.put("t_pkey", row...)
	d.put("t_later_key", row...)
	key, _ := d.entry("t_pkey", 3)
	d.send(kvpb.Request{Kind: kvpb.Put, Key: key, Value: []byte("garbage")})
	sqltest.Script(t, c, fmt.Sprintf(`
		%s -> (d,domain,(k)=(2);n,not_null,(k)=(2);t_f_fkey,foreign_key,(k)=(2);t_later_key,unique,(k)=(2);`+
		`t_p_check,check,(k)=(2);t_pkey,unreadable,%x;t_u_key,unique,(k)=(2))
		select * from cairn.check('parent') -> ()`, problems, key))
	d.send(kvpb.Request{Kind: kvpb.Delete, Key: key})
	sqltest.Script(t, c, `
		reindex index t_u_key -> 23505
		reindex index t_later_key -> 23505
		reindex index concurrently t_u_key -> 23505
		select count(*) from pg_index where indrelid = 't'::regclass -> (3)
		create role guest; grant select on parent to guest; set role guest -> SET
		select * from cairn.check('parent') -> ()
		select * from cairn.check('t') -> 42501
		select * from cairn.check() -> 42501
		select * from cairn.check('pg_class') -> 42809
		select * from cairn.check(null) -> 22004`)
}

func TestReindexWithConcurrentWriters(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	sqltest.Script(t, c, `
		create table t(k int primary key, u int unique, v int); create index on t((v + 1)) where v > 5 -> CREATE INDEX
		create table child(u int references t(u) on delete cascade) -> CREATE TABLE
		insert into t select i, i, i from generate_series(1, 1200) i -> INSERT 0 1200`)
	statements := []string{
		"update t set v = v + 1 where k = %[1]d",
		"delete from t where u = %[1]d",
		"insert into t values (%[1]d, %[1]d, 0) on conflict (k) do nothing",
		"insert into child select u from t where k = %[1]d for key share",
	}
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	for seed := range uint64(2) {
		w, random := s.Connect(t, ""), rand.New(rand.NewPCG(tier.Seed(t), seed))
		writers.Go(func() {
			for ctx.Err() == nil {
				// Each writer has its own rows, so that none of the statements may fail.
				statement := fmt.Sprintf(statements[random.IntN(len(statements))], 2*random.IntN(20)+int(seed))
				if _, err := w.PgConn().Exec(context.Background(), statement).ReadAll(); err != nil {
					t.Errorf("%s: %v", statement, err)
					return
				}
			}
		})
	}
	for range 2 {
		sqltest.Script(t, c, "reindex table concurrently t -> REINDEX\n"+problems+" -> ()")
	}
	stop()
	writers.Wait()
	sqltest.Script(t, c, problems+" -> ()\nselect count(*) from pg_index where indrelid = 't'::regclass -> (3)")
}
