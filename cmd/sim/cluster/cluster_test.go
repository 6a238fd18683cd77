//go:build integration

package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
	"github.com/cairndb/cairn/txn"
)

func put(m *Machine, key, value string) error {
	return m.Do(false, func(db *txn.DB) error {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		return db.Run(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
			_, err := t.Send(ctx, &txn.Batch{
				Requests: []kvpb.Request{{Kind: kvpb.Put, Key: []byte(key), Value: []byte(value)}},
			})
			return err
		})
	})
}

func get(m *Machine, key string) (value string, err error) {
	err = m.Do(false, func(db *txn.DB) error {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		return db.Run(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
			r, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte(key)}}})
			if err == nil {
				value = string(r[0].Value)
			}
			return err
		})
	})
	return value, err
}

// TestAClusterLosesAndRegainsNodes kills each node in turn, and all at once.
func TestAClusterLosesAndRegainsNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		c := Start(t, Options{Nodes: 3, Seed: 1, Skewed: true})
		t.Logf("started after %s", time.Since(began))
		machines := c.Machines()
		for i, m := range machines {
			m.Kill()
			other := machines[(i+1)%3]
			// Requests that were in flight to the leaseholder have an unknown outcome.
			for attempt := range 5 {
				if err := put(other, "\x04key", m.Name); err == nil {
					break
				} else if attempt == 4 {
					t.Fatalf("without %s: %v", m.Name, err)
				}
				time.Sleep(time.Second)
			}
			m.Start()
			c.Await(m.Name+" serves again", func(context.Context) bool { return m.Node() != nil })
			if got, err := get(m, "\x04key"); err != nil || got != m.Name {
				t.Errorf("read %q, %v", got, err)
			}
		}
		for _, m := range machines {
			m.Kill()
		}
		for _, m := range machines {
			m.Start()
		}
		c.Await("all serve again", func(context.Context) bool {
			return machines[0].Node() != nil && machines[1].Node() != nil && machines[2].Node() != nil
		})
		if got, err := get(machines[0], "\x04key"); err != nil || got != "n3" {
			t.Errorf("after all died: %q, %v", got, err)
		}
		t.Logf("%s of virtual time", time.Since(began))
		c.Close()
	})
}

// TestDisksThatFail checks that a node stops before acknowledging a write that it cannot sync, rejects only writes when
// its disk is full, and stops when it reads a corrupt block. In each case it must work again once the disk is healthy.
func TestDisksThatFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Start(t, Options{Nodes: 1, Seed: 1})
		m := c.Machines()[0]
		if err := put(m, "\x04key", "1"); err != nil {
			t.Fatal(err)
		}
		serves := func(context.Context) bool { return m.Node() != nil }
		ended := func(context.Context) bool { return !m.IsUp() }

		m.Disk().Fill()
		c.Await("writes are refused", func(context.Context) bool {
			return errors.As(put(m, "\x04key", "1"), new(*kvpb.StoreFullError))
		})
		time.Sleep(time.Minute)
		if got, err := get(m, "\x04key"); err != nil || got != "1" {
			t.Errorf("on a full disk: %q, %v", got, err)
		}
		m.Disk().Heal()
		c.Await("writes are taken", func(context.Context) bool { return put(m, "\x04key", "2") == nil })

		m.Disk().FailSyncs()
		if err := put(m, "\x04key", "3"); !errors.Is(err, ErrCrashed) {
			t.Errorf("a write that could not be synced: %v", err)
		}
		c.Await("the node has ended", ended)
		m.Disk().Heal()
		m.Start()
		c.Await("it serves again", serves)
		if err := put(m, "\x04key", "4"); err != nil {
			t.Error(err)
		}

		// After a restart, most of these values are in blocks that no cache holds. The bit flips only once the node
		// serves, because the verification at the start tolerates one bad read.
		const values = 40
		for i := range values {
			if err := put(m, fmt.Sprint("\x04large", i), strings.Repeat("x", 40<<10)); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		m.Stop()
		m.Start()
		c.Await("it serves again", serves)
		m.Disk().Rot()
		for i := range values {
			if got, err := get(m, fmt.Sprint("\x04large", i)); err == nil && got != strings.Repeat("x", 40<<10) {
				t.Errorf("value %d is corrupt", i)
			}
		}
		c.Await("the node has ended", ended)
		m.Disk().Heal()
		m.Start()
		c.Await("it serves again", serves)
		if got, err := get(m, "\x04key"); err != nil || got != "4" {
			t.Errorf("in the end: %q, %v", got, err)
		}
		c.Close()
	})
}
