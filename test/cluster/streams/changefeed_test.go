//go:build integration

package streams

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sim/check"
)

// changeEverything changes the table t in every way that a feed must report.
func changeEverything(t *testing.T, db database) {
	db.run("INSERT INTO t VALUES (3, 'c'), (4, NULL); UPDATE t SET v = 'B' WHERE id = 2")
	db.run("BEGIN; INSERT INTO t VALUES (5); DELETE FROM t WHERE id IN (1, 5); SAVEPOINT s; DELETE FROM t;" +
		"ROLLBACK TO s; COMMIT")
	db.run("UPDATE t SET id = 10 WHERE id = 3")
	db.run("ALTER TABLE t ADD n numeric DEFAULT 1.5")
	db.run("ALTER TABLE t RENAME v TO w; UPDATE t SET n = 2 WHERE id = 2")
	rows := ""
	for id := 100; id < 164; id++ {
		rows += fmt.Sprintf("%*d\tloaded\t0\n", 64<<10, id) // The input is large enough for a bulk load.
	}
	file := "SELECT relfilenode FROM pg_class WHERE oid = 't'::regclass"
	before := db.run(file)
	if _, err := db.CopyFrom(t.Context(), strings.NewReader(rows), "COPY t FROM STDIN"); err != nil {
		t.Fatal(err)
	} else if db.run(file) == before {
		t.Fatal("COPY did not replace the primary index")
	}
	db.run("ALTER TABLE t ALTER n TYPE int USING n * 2")
	db.run("ALTER TABLE t ALTER id TYPE int8")
	db.run("TRUNCATE t; INSERT INTO t VALUES (7, 'after', 7)")
	db.run("ALTER TABLE t ALTER n TYPE text, ALTER id TYPE numeric")
	db.run("UPDATE t SET id = 7.0")
	db.run("CREATE TYPE mood AS ENUM ('sad'); ALTER TABLE t ADD m mood")
	db.run("UPDATE t SET m = 'sad'")
	db.run("ALTER TYPE mood RENAME VALUE 'sad' TO 'calm'")
}

// webhook records the messages that it receives, unless it is down.
type webhook struct {
	mu       sync.Mutex
	down     bool
	messages []check.FeedMessage
}

func (w *webhook) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var messages []check.FeedMessage
	if _, password, _ := request.BasicAuth(); w.down || password != "secret" ||
		json.NewDecoder(request.Body).Decode(&messages) != nil {
		response.WriteHeader(http.StatusBadGateway)
		return
	}
	w.messages = append(w.messages, messages...)
}

func (w *webhook) setDown(down bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.down = down
}

func (w *webhook) read() []check.FeedMessage {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.messages
}

// readFiles returns the content of the files below a directory that have some suffixes, in the order of their names.
func readFiles(t *testing.T, directory string, suffixes ...string) (files []string) {
	names, err := filepath.Glob(directory + "/*/*")
	for _, name := range names {
		if slices.Contains(suffixes, filepath.Ext(name)) {
			content, readErr := os.ReadFile(name)
			files, err = append(files, string(content)), errors.Join(err, readErr)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestSinks(t *testing.T) {
	t.Parallel()
	node := cluster.StartSingle(t, t.TempDir())
	db, hook, files, broker := connect(t, node.URL()), &webhook{}, t.TempDir(), startKafka(t, 1)
	server := httptest.NewServer(hook)
	defer server.Close()
	db.run("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'), (2, 'b')")
	create := func(sink string) string {
		return db.run(`SELECT cairn.create_changefeed('%s', '{t}', initial_scan => true, before => true,
			checkpoint_interval => '500 ms')`, sink)
	}
	hooked, paused := create(strings.Replace(server.URL, "//", "//user:secret@", 1)), create(files)
	create("kafka://" + broker + "?topic_prefix=shop.")
	db.await("SELECT count(resolved) FROM cairn.changefeeds", "3")
	hook.setDown(true)
	db.run("SELECT cairn.pause_job(%s)", paused)
	changeEverything(t, db)
	db.await("SELECT problem LIKE '%502 Bad Gateway' FROM cairn.changefeeds WHERE job_id = "+hooked, "t")
	db.expect("SELECT count(*) FROM cairn.jobs j WHERE j::text LIKE '%secret%'", "0")
	hook.setDown(false)
	db.run("SELECT cairn.resume_job(%s)", paused)

	db.awaitReplay("t", hook.read)
	db.awaitReplay("t", func() []check.FeedMessage {
		// A resolved timestamp covers only the files that are listed after it has been seen.
		resolved := parseMessages(t, strings.Join(readFiles(t, files, ".resolved"), ""))
		return slices.DeleteFunc(parseMessages(t, strings.Join(readFiles(t, files, ".ndjson", ".resolved"), "")),
			func(m check.FeedMessage) bool {
				return m.Op == "resolved" && m.Timestamp > resolved[len(resolved)-1].Timestamp
			})
	})
	db.awaitReplay("t", func() []check.FeedMessage {
		return parseMessages(t, readTopic(t, broker, "shop.public.t", "%s"))
	})
	db.await("SELECT count(problem) FROM cairn.changefeeds", "0")
	db.run("DROP TABLE t")
	db.await("SELECT status, count(*) FROM cairn.jobs WHERE kind = 'changefeed' GROUP BY 1", "failed|3")
	if last := hook.read(); !slices.ContainsFunc(last, func(m check.FeedMessage) bool { return m.Op == "drop" }) {
		t.Error("the webhook was not told that the table was dropped")
	}
}

func TestFormats(t *testing.T) {
	t.Parallel()
	node := cluster.StartSingle(t, t.TempDir())
	db, files, broker := connect(t, node.URL()), t.TempDir(), startKafka(t, 3)
	db.run("CREATE TABLE t (id int PRIMARY KEY, n int, secret text); INSERT INTO t VALUES (1, 1), (2, 20)")
	start := db.now()
	mustRun(t, cluster.Binary(t), "changefeed", "create", "kafka://"+broker, "--envelope=debezium", "--url", node.URL())
	mustRun(t, cluster.Binary(t), "changefeed", "create", files, "--format=parquet", "--checkpoint-interval=200ms",
		"--url", node.URL())
	db.run("UPDATE t SET n = 21 - n")
	db.run("DELETE FROM t WHERE id = 1")

	t.Run("tail", func(t *testing.T) {
		out := mustRun(t, cluster.Binary(t), "changefeed", "tail", "--url", node.URL(), "--table=t", "--columns=n",
			"--filter=n > 10", "--since", start, "--initial-scan", "--limit=5")
		var got []string
		for _, m := range parseMessages(t, out)[1:] {
			got = append(got, fmt.Sprint(m.Op, " ", string(m.Key), " ", m.After))
		}
		want := []string{
			`read {"id":2} {"n":20}`, `insert {"id":1} {"n":20}`, `delete {"id":2} null`, `delete {"id":1} null`,
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
	t.Run("tail with a full pipe", func(t *testing.T) {
		db.run("CREATE DATABASE wide")
		url := strings.Replace(node.URL(), "/postgres?", "/wide?", 1)
		connect(t, url).run("CREATE TABLE t AS SELECT repeat('x', 1 << 20) FROM generate_series(1, 16)")
		ctx := wait.Context(t)
		tail := exec.CommandContext(ctx, cluster.Binary(t), "changefeed", "tail", "--url", url, "--initial-scan")
		out, err := tail.StdoutPipe()
		if err == nil {
			err = tail.Start()
		}
		if err == nil { // The command has then begun to print a row that is much larger than the pipe.
			_, err = io.CopyN(io.Discard, out, 16<<10)
		}
		if err == nil {
			err = errors.Join(tail.Process.Signal(os.Interrupt), tail.Wait())
		}
		if err != nil {
			t.Error(err)
		}
	})
	t.Run("Debezium", func(t *testing.T) {
		want := `{"id":1} {"before":{"id":1,"n":1,"secret":null},"after":{"id":1,"n":20,"secret":null},"op":"u"}
{"id":1} {"before":{"id":1,"n":20,"secret":null},"after":null,"op":"d"}
{"id":1} NULL
`
		varying := regexp.MustCompile(`"source":{"connector":"cairn".*"table":"t".*?},|,"ts_ms":\d+|(?m:^{"id":2}.*\n)`)
		wait.For(t, func() error {
			if got := varying.ReplaceAllString(readTopic(t, broker, "public.t", "%k %s"), ""); got != want {
				return fmt.Errorf("got %s, want %s", got, want)
			}
			return nil
		})
	})
	t.Run("Parquet", func(t *testing.T) {
		type row struct {
			Op string `parquet:"_op,optional"`
			ID int32  `parquet:"id,optional"`
			N  int32  `parquet:"n,optional"`
		}
		wait.For(t, func() error {
			var got []row
			for _, file := range readFiles(t, files, ".parquet") {
				rows, err := parquet.Read[row](strings.NewReader(file), int64(len(file)))
				got = append(got, rows...)
				if err != nil {
					return err
				}
			}
			if want := []row{{"update", 1, 20}, {"update", 2, 1}, {"delete", 1, 20}}; !slices.Equal(got, want) {
				return fmt.Errorf("got %v, want %v", got, want)
			}
			return nil
		})
	})
	t.Run("refusals", func(t *testing.T) {
		db := connect(t, node.URL())
		db.run("CREATE VIEW v AS SELECT 1; CREATE ROLE reader")
		for arguments, code := range map[string]string{
			"'ftp://host/x'": "0A000", "'kafka://host?topic=x'": "22023", "'http://h', format => 'parquet'": "0A000",
			"'http://h', '{v}'": "42809", "'http://h', '{missing}'": "42P01", "'" + files + "'": "55000",
			"'http://h', '{t}', '{x}'": "42703", "'http://h', '{t}', filter => 'random() > 0'": "0A000",
			"'http://h', filter => 'true'": "22023", "'http://h', since => '2200-01-01'": "22023",
		} {
			db.refuses("SELECT cairn.create_changefeed("+arguments+")", code)
		}
		db.refuses("SET statement_timeout = 200; SELECT cairn.changes()", "57014")
		db.refuses("SET ROLE reader; SELECT cairn.changes()", "42501")
	})
}
