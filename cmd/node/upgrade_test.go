package node

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"go.uber.org/goleak"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestVersionsAreRefusedAtJoin checks that a joining node whose binary is too new or too old gets an error with a hint.
func TestVersionsAreRefusedAtJoin(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	d, err := StartDemo(context.Background(), 1, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	own := version.This.Own
	for _, c := range []struct {
		binary version.Binary
		says   string
		hint   string
	}{
		{version.Binary{Own: own + 2, Oldest: own + 1}, "too new", "upgrade all nodes to a binary of version"},
		{version.Binary{Own: version.First - 1, Oldest: 1}, "too old", "the binary that the other nodes run"},
	} {
		config := DemoConfig(slog.New(slog.DiscardHandler))
		config.Join, config.Binary = []string{d.Nodes[0].rpcAddress}, c.binary
		ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
		n, err := Start(ctx, config)
		cancel()
		hinted, ok := errors.AsType[*HintError](err)
		if !ok || !strings.Contains(err.Error(), c.says) || !strings.Contains(hinted.Hint, c.hint) {
			t.Errorf("%+v: %v", c.binary, err)
		}
		if err == nil {
			n.Close()
		}
	}
	if err := d.Stop(context.Background()); err != nil {
		t.Error(err)
	}
}

// TestUpgradeWaitsForAll checks that the cluster version is raised only when the last node runs the new binary and
// hold_version is off, and that the store then rejects the old binary.
func TestUpgradeWaitsForAll(t *testing.T) {
	tier.Integration(t)
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	now := version.This
	next := version.Binary{Own: now.Own + 1, Oldest: now.Own}
	configs := []Config{DemoConfig(slog.New(slog.DiscardHandler)), DemoConfig(slog.New(slog.DiscardHandler))}
	var running []*Node
	start := func(i int, binary version.Binary) *Node {
		t.Helper()
		c := configs[i]
		c.Binary = binary
		if i == 0 {
			c.SingleNode = true
		} else {
			c.Join = []string{running[0].rpcAddress}
		}
		n, err := Start(ctx, c)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	// Fixed addresses let the nodes find each other after a restart.
	configs[0].RPCAddress, configs[1].RPCAddress = cluster.FreeAddress(t), cluster.FreeAddress(t)
	running = append(running, start(0, now))
	running = append(running, start(1, now))
	status := func(i int) *UpgradeStatus {
		t.Helper()
		s, err := Connection{Host: running[i].rpcAddress, Insecure: true}.Upgrade(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	restart := func(i int) {
		t.Helper()
		if err := running[i].Stop(ctx); err != nil {
			t.Fatal(err)
		}
		running[i] = start(i, next)
	}
	restart(1)
	if s := status(1); s.Version != now.Own || !strings.Contains(s.Obstacle, "node 1") {
		t.Errorf("one of two is upgraded: %+v", s)
	}
	if _, err := (Connection{Host: running[1].rpcAddress, Insecure: true}).Settings(ctx, "hold_version",
		"on"); err != nil {
		t.Fatal(err)
	}
	restart(0)
	wait.Until(t, "end of all obstacles", func() bool { return status(0).Obstacle == "" })
	if s := status(0); s.Version != now.Own || !s.Held {
		t.Errorf("held: %+v", s)
	}
	if _, err := (Connection{Host: running[1].rpcAddress, Insecure: true}).Settings(ctx, "hold_version",
		"off"); err != nil {
		t.Fatal(err)
	}
	for i, n := range running {
		wait.Until(t, "end of the upgrade", func() bool { return n.version.Version() == next.Own })
		if s := status(i); s.Version != next.Own {
			t.Errorf("node %d: %+v", i+1, s)
		}
	}
	for _, n := range running {
		if err := n.Stop(ctx); err != nil {
			t.Error(err)
		}
	}
	c := configs[0]
	c.SingleNode, c.Binary = true, now
	if n, err := Start(ctx, c); err == nil || !strings.Contains(err.Error(), "too old") {
		t.Errorf("the store is served by an older binary: %v", err)
		if err == nil {
			n.Close()
		}
	}
}

// TestLtreeKeysAcrossUpgrade checks that the keys of both encodings give the order of labels.
func TestLtreeKeysAcrossUpgrade(t *testing.T) {
	tier.Integration(t)
	config := DemoConfig(slog.New(slog.DiscardHandler))
	config.SingleNode = true
	for _, step := range []struct {
		version version.Version
		sql     string
	}{
		{version.Results - 1, `CREATE EXTENSION ltree; ALTER DATABASE postgres SET enable_seqscan = off;
			CREATE TABLE t (p ltree PRIMARY KEY, a ltree[], g ltree) PARTITION BY RANGE (p);
			CREATE TABLE low PARTITION OF t FOR VALUES FROM (MINVALUE) TO ('a.a');
			CREATE TABLE high PARTITION OF t FOR VALUES FROM ('a.a') TO (MAXVALUE);
			CREATE INDEX ON t (a); CREATE INDEX ON t USING gist (g);
			INSERT INTO t SELECT p, ARRAY[p], p FROM unnest('{a,a.0,a.b,a-b,a0}'::ltree[]) p`},
		{version.This.Own, "REINDEX TABLE low"},
		{version.This.Own, "ALTER TABLE t ADD rewritten float DEFAULT random()"},
	} {
		config.Binary = version.Binary{Own: step.version, Oldest: version.This.Oldest}
		n, err := Start(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		wait.Until(t, "end of the upgrade", func() bool { return n.version.Version() == step.version })
		execute(t, n, step.sql)
		for clauses, want := range map[string]string{
			"ORDER BY p": "a,a.0,a.b,a-b,a0", "WHERE p = 'a-b'": "a-b", "WHERE g <@ 'a-b'": "a-b",
			"WHERE p > 'a.b' ORDER BY p": "a-b,a0", "WHERE a > '{a.b}' ORDER BY a": "a-b,a0",
			"WHERE g > 'a.b' ORDER BY g": "a-b,a0",
		} {
			if query(t, n, "SELECT (ARRAY(SELECT p FROM t "+clauses+") = '{"+want+"}')::int") != 1 {
				t.Errorf("after %.20q, %s does not return %s", step.sql, clauses, want)
			}
		}
		if err := n.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// TestTailoredLocalesWaitForUpgrade checks that no locale is stored whose keys an older node would compute differently.
func TestTailoredLocalesWaitForUpgrade(t *testing.T) {
	tier.Integration(t)
	config := DemoConfig(slog.New(slog.DiscardHandler))
	config.SingleNode = true
	for _, v := range []version.Version{version.Results - 1, version.This.Own} {
		config.Binary = version.Binary{Own: v, Oldest: version.This.Oldest}
		n, err := Start(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		wait.Until(t, "end of the upgrade", func() bool { return n.version.Version() == v })
		conn, err := pgx.Connect(t.Context(), n.URL()+"?sslmode=disable")
		if err != nil {
			t.Fatal(err)
		}
		for _, sql := range []string{
			`CREATE COLLATION norwegian FROM "nb-x-icu"`, "CREATE DATABASE norwegian LOCALE 'nb_NO.UTF-8'",
		} {
			if _, err := conn.Exec(t.Context(), sql); (err == nil) != (v >= version.Results) {
				t.Errorf("at version %d, %s returns %v", v, sql, err)
			}
		}
		if err := errors.Join(conn.Close(t.Context()), n.Stop(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
}
