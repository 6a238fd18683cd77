//go:build integration

package backup

import (
	"flag"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/cairndb/cairn/test/clients/conformance"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/child"
	"github.com/cairndb/cairn/test/harness/wait"
)

var long = flag.Bool("long", false, "run the long tests, and test S3 against SeaweedFS")

const secretKey = "top+secret/key"

func bucketURL(endpoint string) string {
	return "s3://bucket/a prefix?region=us-east-1&endpoint=" + endpoint +
		"&access_key_id=id&secret_access_key=" + secretKey
}

// gate holds up the transfers of data files, so that a test can act while a job is running.
type gate struct {
	mu      sync.Mutex
	arrived chan struct{}
	opened  chan struct{} // nil until the gate is first used
}

// during closes the gate, calls start, waits for a transfer, calls act and opens the gate.
func (g *gate) during(start, act func()) {
	g.mu.Lock()
	g.arrived, g.opened = make(chan struct{}, 1000), make(chan struct{})
	g.mu.Unlock()
	defer close(g.opened)
	start()
	<-g.arrived
	act()
}

// startFakeS3 starts an S3 server in this process, and returns a location in it.
func startFakeS3(t *testing.T) (string, *gate) {
	backend := s3mem.New()
	must(t, backend.CreateBucket("bucket"))
	return serveGated(t, gofakes3.New(backend).Server())
}

// serveGated puts a gate in front of an S3 server.
func serveGated(t *testing.T, s3 http.Handler) (string, *gate) {
	g := &gate{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g.mu.Lock()
		arrived, opened := g.arrived, g.opened
		g.mu.Unlock()
		if opened != nil && strings.HasSuffix(r.URL.Path, ".data") {
			select {
			case arrived <- struct{}{}:
			default:
			}
			<-opened
		}
		s3.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return bucketURL(server.URL), g
}

// startSeaweedFS starts a real S3-compatible server that checks signatures, and returns a location in it.
func startSeaweedFS(t *testing.T) string {
	dir, address := t.TempDir(), cluster.FreeAddress(t)
	config := filepath.Join(dir, "s3.json")
	must(t, os.WriteFile(config, []byte(`{"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
		"credentials": [{"accessKey": "id", "secretKey": "`+secretKey+`"}]}]}`), 0o600))
	port := func(address string) string {
		_, port, _ := net.SplitHostPort(address)
		return port
	}
	arguments := []string{"server", "-s3", "-ip=127.0.0.1", "-dir=" + dir, "-s3.config=" + config,
		"-s3.port=" + port(address), "-master.volumeSizeLimitMB=64", "-volume.max=32", "-s3.port.iceberg=0"}
	for _, service := range []string{"master", "volume", "filer"} {
		arguments = append(arguments, "-"+service+".port="+port(cluster.FreeAddress(t)))
	}
	weed := filepath.Join(conformance.Conda(t, "seaweedfs"), "bin/weed")
	server := exec.CommandContext(t.Context(), weed, arguments...)
	server.Dir, server.SysProcAttr = dir, child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{})
	must(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() })
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4("id", secretKey, "")})
	must(t, err)
	wait.For(t, func() error { return client.MakeBucket(t.Context(), "bucket", minio.MakeBucketOptions{}) })
	return bucketURL("http://" + address)
}

func TestEncryptedBackupInS3(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.location, _ = startFakeS3(t)
	if *long {
		s.location = startSeaweedFS(t)
		s.job("backup('"+s.location+"wrong')", "42501")
	}
	s.job("backup('"+strings.Replace(s.location, "bucket", "missing", 1)+"')", "58030")
	s.job("restore('@')", "58P01")
	s.rows("CREATE TABLE t AS SELECT i, repeat(md5(i::text), 100) FROM generate_series(1, 1000) i")
	s.job("backup('@', 'postgres', passphrase => 'secret')", "full")
	s.rows("DELETE FROM t WHERE i > 600")
	s.job("backup('@', 'postgres')", "28P01")
	s.job("backup('@', 'postgres', passphrase => 'secret')", "incremental")
	s.job("restore('@', passphrase => 'guess')", "28P01")
	s.job("restore('@', passphrase => 'secret', into_database => 'copy')", "restored")
	s.in("copy").script(`SELECT count(*) FROM t -> (600)
		SELECT status, encrypted FROM cairn.verify_backups('@', 'secret') -> (complete,t;complete,t)
		SELECT count(*) FROM cairn.jobs j WHERE j::text LIKE '%secret%' -> (0)`)
	if strings.Contains(s.node.Log(), "secret") {
		t.Errorf("the log has a secret:\n%s", s.node.Log())
	}
}

func TestJobControl(t *testing.T) {
	t.Parallel()
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	s := newSession(t, c.Nodes[0])
	var g *gate
	s.location, g = startFakeS3(t)
	s.rows("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 4000)")
	s.rows("ALTER TABLE t SPLIT AT VALUES (1000), (2000), (3000)")
	var id string
	start := func(call string) func() { return func() { id = s.rows("SELECT cairn." + call) } }
	control := func(verb string) func() { return func() { s.rows("SELECT cairn." + verb + "_job(" + id + ")") } }

	g.during(start("backup('@', 'postgres')"), control("cancel"))
	s.script("SELECT cairn.await_job(" + id + ") -> 57014\nSELECT * FROM cairn.list_backups('@') -> ()")

	g.during(start("backup('@', 'postgres')"), control("pause"))
	s.script("SELECT status FROM cairn.jobs WHERE id = " + id + " -> (paused)\nTRUNCATE t -> TRUNCATE TABLE")
	g.during(control("resume"), func() {
		address := s.rows("SELECT sql_address FROM cairn.nodes n JOIN cairn.jobs j ON n.id = j.node WHERE j.id = " + id)
		for _, n := range c.Nodes {
			if strings.Contains(n.URL(), address) {
				n.Kill(t)
			} else {
				s.node = n
			}
		}
	})
	s = s.in("postgres")
	s.await("status = 'succeeded' FROM cairn.jobs WHERE id = " + id)
	s.script("SELECT cairn.cancel_job(" + id + ") -> 55000")

	g.during(start("restore('@', into_database => 'copy')"), control("cancel"))
	s.script("SELECT cairn.await_job(" + id + ") -> 57014")
	s.job("restore('@', into_database => 'copy')", "restored")
	s.in("copy").script("SELECT count(*) FROM t -> (4000)")
}
