//go:build integration

package monitoring

import (
	"archive/zip"
	"io/fs"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestDebugZipSurvivesDeadNodesAndHasNoSecrets(t *testing.T) {
	t.Parallel()
	certificates := cluster.Certificates(t)
	c := cluster.StartSecureCluster(t, 3, certificates)
	conn := c.Nodes[0].Connect(t)
	for _, statement := range []string{
		"CREATE ROLE app PASSWORD 'hunter2'", "CREATE TABLE patients (name text PRIMARY KEY)",
		"ALTER TABLE patients SPLIT AT VALUES ('hunter2')", "INSERT INTO patients VALUES ('hunter2')",
	} {
		_, err := conn.Exec(t.Context(), statement)
		check(t, err)
	}
	c.WaitReplicated(t)
	c.Nodes[1].Kill(t)
	c.Nodes[2].Kill(t)

	name := filepath.Join(t.TempDir(), "debug.zip")
	arguments := []string{"debug", "zip", name, "--host=" + c.Nodes[0].RPC}
	if exec.Command(cluster.Binary(t), arguments...).Run() == nil {
		t.Fatal("the command succeeded without a certificate")
	}
	out, err := exec.Command(cluster.Binary(t), append(arguments, "--certs-dir="+certificates)...).CombinedOutput()
	if err != nil || strings.Count(string(out), "missing:") != 2 {
		t.Fatalf("%v\n%s", err, out)
	}
	archive, err := zip.OpenReader(name)
	check(t, err)
	defer archive.Close()
	for file, want := range map[string]string{
		"missing.txt": "nodes/3", "cluster/ranges.json": "(patients)", "nodes/1/metrics.txt": "cairn_leases",
		"nodes/1/sessions.json": "postgres", "nodes/1/goroutines.txt": "raftstore", "nodes/1/status.json": "members",
	} {
		if content, err := fs.ReadFile(archive, file); !strings.Contains(string(content), want) {
			t.Errorf("%s lacks %q (error: %v)", file, want, err)
		}
	}
	// The value as text, in hexadecimal, and in the three alignments of base64.
	secret := regexp.MustCompile(`hunter2|68756e746572|aHVudGVy|dW50ZXIy|h1bnRlcj|SCRAM-SHA|PRIVATE KEY`)
	for _, f := range archive.File {
		content, err := fs.ReadFile(archive, f.Name)
		check(t, err)
		if found := secret.Find(content); found != nil {
			t.Errorf("%s contains %s", f.Name, found)
		}
	}
}
