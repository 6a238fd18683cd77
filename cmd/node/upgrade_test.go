package node

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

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
		config := demoConfig(slog.New(slog.DiscardHandler))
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
	configs := []Config{demoConfig(slog.New(slog.DiscardHandler)), demoConfig(slog.New(slog.DiscardHandler))}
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
