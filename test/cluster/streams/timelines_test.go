//go:build integration

package streams

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

// TestStorePutBack restarts a node that has every kind of stream, which they survive, and then puts its store back.
func TestStorePutBack(t *testing.T) {
	t.Parallel()
	store, saved := filepath.Join(t.TempDir(), "store"), filepath.Join(t.TempDir(), "saved")
	node, peer := cluster.StartSingle(t, store), cluster.StartSingle(t, t.TempDir())
	db, other := connect(t, node.URL()), connect(t, peer.URL())
	restart := func(meanwhile func() error) {
		node.Signal(t, syscall.SIGTERM)
		<-node.Exited()
		if err := meanwhile(); err != nil {
			t.Fatal(err)
		}
		node.Start(t)
		node.WaitReady(t)
		db = connect(t, node.URL())
	}
	const tables = "CREATE TABLE sent (k serial PRIMARY KEY); CREATE TABLE received (k serial PRIMARY KEY);"
	db.run(tables + "CREATE PUBLICATION p FOR TABLE sent")
	other.run(tables + "CREATE PUBLICATION p FOR TABLE received")
	db.run("CREATE SUBSCRIPTION s CONNECTION '%s' PUBLICATION p", peer.URL())
	other.run("CREATE SUBSCRIPTION s CONNECTION '%s' PUBLICATION p", node.URL())
	files := t.TempDir()
	for _, sink := range []string{files, "kafka://" + startKafka(t, 1)} {
		db.run("SELECT cairn.create_changefeed('%s', '{sent}', checkpoint_interval => '200 ms')", sink)
	}
	exchange := func() (cursor string) {
		db.run("INSERT INTO sent DEFAULT VALUES")
		other.run("INSERT INTO received DEFAULT VALUES")
		db.awaitEqual(other, "received")
		other.awaitEqual(db, "sent")
		db.await("SELECT count(*) FROM cairn.changefeeds WHERE resolved_timestamp > '"+db.now()+"'", "2")
		resolved := readFiles(t, files, ".resolved")
		return db.run("SELECT '%s'::json ->> 'cursor'", resolved[len(resolved)-1])
	}
	kept := exchange()
	restart(func() error { return os.CopyFS(saved, os.DirFS(store)) })
	lost := exchange()
	other.run("ALTER SUBSCRIPTION s DISABLE")
	restart(func() error { return errors.Join(os.RemoveAll(store), os.Rename(saved, store)) })

	db.await("SELECT count(*) FROM cairn.changefeeds WHERE problem LIKE '%restart_changefeed'", "2")
	db.await("SELECT active FROM pg_replication_slots", "f")
	db.run("SELECT pg_logical_slot_peek_binary_changes('s', NULL, NULL, " +
		"'proto_version', '1', 'publication_names', 'p')")
	other.run("ALTER SUBSCRIPTION s ENABLE")
	other.await("SELECT error LIKE '%not in the timeline of replication slot%' FROM cairn.subscriptions", "t")
	db.await("SELECT error LIKE '%is ahead of its position%' FROM cairn.subscriptions", "t")
	for _, form := range []string{"'%s'", "split_part('%s', '@', 1)"} {
		create := "SELECT cairn.create_changefeed('" + t.TempDir() + "', since => " + form + ")"
		db.refuses(fmt.Sprintf(create, lost), "55000")
		db.run(create, kept)
	}
	db.run("ALTER SUBSCRIPTION s %s", db.run(`SELECT substring(error FROM 'SKIP \(.*\)') FROM cairn.subscriptions`))
	other.run("INSERT INTO received DEFAULT VALUES")
	db.await("TABLE received", "1;3")
	if stale := db.run("SELECT error FROM cairn.subscriptions WHERE error IS NOT NULL"); stale != "" {
		t.Errorf("the subscription has applied a row, but shows the error %q", stale)
	}
}
