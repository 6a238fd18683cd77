//go:build integration

// Package security sets up a secure cluster as the documentation describes, and attacks it from outside.
package security

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/wait"
)

// secureCluster is three processes whose files are in dir.
type secureCluster struct {
	dir   string
	nodes []*process
}

type process struct {
	sql, rpc, http string // addresses
	log            string // the path of its output
	command        *exec.Cmd
}

// defaultRules is the initial content of the nodes' --hba-file.
const defaultRules = "hostssl all all all cert-or-password\n"

// startFromGuide runs the commands of docs/how-to/secure-a-cluster.md with free ports. It gives the first node an audit
// log and an authentication file.
func startFromGuide(t *testing.T) *secureCluster {
	c := &secureCluster{dir: t.TempDir()}
	c.write(t, "hba.conf", defaultRules)
	c.write(t, "ident.conf", "")
	_, section, _ := strings.Cut(read(t, "../../../docs/how-to/secure-a-cluster.md"), "\n## On one machine\n")
	section, _, _ = strings.Cut(section, "\n## ")
	free := map[string]string{}
	section = regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllStringFunc(section, func(address string) string {
		if free[address] == "" {
			free[address] = cluster.FreeAddress(t)
		}
		return free[address]
	})
	if join := regexp.MustCompile(`(?m)^J=(\S+)`).FindStringSubmatch(section); join != nil {
		section = strings.ReplaceAll(section, "$J", join[1])
	}
	for _, line := range regexp.MustCompile(`(?m)^bin/cairn (.*)$`).FindAllStringSubmatch(section, -1) {
		arguments := strings.Fields(line[1])
		switch {
		case arguments[0] == "start" && len(c.nodes) == 0:
			c.start(t, append(arguments, "--audit-log=audit.log", "--hba-file=hba.conf", "--ident-file=ident.conf"))
		case arguments[0] == "start":
			c.start(t, arguments)
		default:
			c.cairn(t, arguments...)
		}
	}
	if len(c.nodes) != 3 {
		t.Fatalf("the guide starts %d nodes", len(c.nodes))
	}
	for _, p := range c.nodes {
		p.await(t, `psql '.*'\n`, 1)
	}
	return c
}

func (c *secureCluster) start(t *testing.T, arguments []string) {
	flag := func(name string) string {
		return regexp.MustCompile(name + `=(\S+)`).FindStringSubmatch(strings.Join(arguments, " "))[1]
	}
	p := &process{sql: flag("--listen"), rpc: flag("--rpc"), http: flag("--http"),
		log: filepath.Join(c.dir, flag("--store")+".log"), command: exec.Command(cluster.Binary(t), arguments...)}
	output, err := os.Create(p.log)
	must(t, err)
	defer output.Close()
	p.command.Dir, p.command.Stdout, p.command.Stderr = c.dir, output, output
	must(t, p.command.Start())
	t.Cleanup(func() {
		_ = p.command.Process.Kill()
		_ = p.command.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", p.log, read(t, p.log))
		}
	})
	c.nodes = append(c.nodes, p)
	p.await(t, "waiting", 1)
}

// await returns the last match of a pattern once the process's output has count of them.
func (p *process) await(t *testing.T, pattern string, count int) string {
	t.Helper()
	var found []string
	wait.Until(t, "the node prints "+pattern, func() bool {
		found = regexp.MustCompile(pattern).FindAllString(read(t, p.log), -1)
		return len(found) >= count
	})
	return found[len(found)-1]
}

// reload sends SIGHUP and reports whether the node accepted its files.
func (p *process) reload(t *testing.T) bool {
	const answer = `msg="reload\w+`
	before := len(regexp.MustCompile(answer).FindAllString(read(t, p.log), -1))
	must(t, p.command.Process.Signal(syscall.SIGHUP))
	return strings.HasSuffix(p.await(t, answer, before+1), "reloaded")
}

// run runs a program in the cluster's directory, and returns its output.
func (c *secureCluster) run(t *testing.T, program string, arguments ...string) (string, error) {
	ctx := wait.Context(t)
	command := exec.CommandContext(ctx, program, arguments...)
	command.Dir, command.Env = c.dir, append(os.Environ(), "LC_ALL=C.UTF-8")
	output, err := command.CombinedOutput()
	return strings.TrimSpace(string(output)), err
}

func (c *secureCluster) cairn(t *testing.T, arguments ...string) string {
	t.Helper()
	output, err := c.run(t, cluster.Binary(t), arguments...)
	if err != nil {
		t.Fatalf("cairn %s: %v\n%s", arguments, err, output)
	}
	return output
}

// psql runs statements over one connection to a node, and returns the output and the errors. The parameters override
// the defaults, which verify the server.
func (c *secureCluster) psql(t *testing.T, node int, parameters string, statements ...string) string {
	host, port, _ := strings.Cut(c.nodes[node].sql, ":")
	arguments := []string{
		"-XAtqw",
		"host=" + host + " port=" + port + " dbname=postgres sslmode=verify-full sslrootcert=certs/ca.crt " +
			parameters,
	}
	for _, s := range statements {
		arguments = append(arguments, "-c", s)
	}
	output, _ := c.run(t, postgres.Program("psql"), arguments...) // The output describes any failure.
	return output
}

// withCertificate returns libpq's parameters for a role's certificate.
func withCertificate(role string) string {
	return " sslcert=certs/client." + role + ".crt sslkey=certs/client." + role + ".key"
}

// admin runs statements without output as the superuser.
func (c *secureCluster) admin(t *testing.T, statements ...string) {
	t.Helper()
	if output := c.psql(t, 0, "user=postgres"+withCertificate("postgres"), statements...); output != "" {
		t.Fatal(output)
	}
}

func (c *secureCluster) write(t *testing.T, name, content string) {
	must(t, os.WriteFile(filepath.Join(c.dir, name), []byte(content), 0o600))
}

func read(t *testing.T, path string) string {
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
