//go:build integration

package conformance

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// scenario is a program of our own that uses a client while a node is killed. The package comment describes how it
// reports its steps.
type scenario struct {
	Suite
	steps []string
	// install installs the client and returns its version.
	install func(t *testing.T) (version string)
	// command returns the command that runs the program in dir, a private copy of the directory testdata. The server
	// is the login of the owner of an empty database.
	command func(t *testing.T, s *Server, dir string) Command
	// balanced is set for a client that accepts only one host. It connects through HAProxy.
	balanced bool
}

// phaseTimeout is the time in which a program must make its next request or end.
const phaseTimeout = 10 * time.Minute

// runScenarios runs the scenarios that the flag -run selects, and records their results. All of them share one server
// and one failure of a node.
func runScenarios(t *testing.T, scenarios []scenario) {
	Require(t)
	var selected, unproven []scenario
	for _, sc := range scenarios {
		t.Run(sc.Name, func(t *testing.T) {
			sc.Version = sc.install(t)
			selected = append(selected, sc)
			if sc.cachedBaseline(t) == nil {
				unproven = append(unproven, sc)
			}
		})
	}
	if len(unproven) > 0 {
		server := startPostgreSQL(t, t.Name())
		for i, outcomes := range play(t, server, unproven) {
			sc := unproven[i]
			if step, detail := sc.firstFailure(outcomes); step != "" {
				t.Errorf("%s fails on PostgreSQL at the step %s:\n%s", sc.Name, step, detail)
				selected = slices.DeleteFunc(selected, func(other scenario) bool { return other.Name == sc.Name })
			} else {
				writeJSON(t, sc.baselinePath(t), baseline{sc.Suite, sc.steps})
			}
		}
	}
	if len(selected) > 0 {
		for i, outcomes := range play(t, startCairn(t, t.Name()), selected) {
			selected[i].record(t, selected[i].steps, outcomes)
		}
	}
}

// firstFailure returns the first step that failed and the end of the program's output, or empty strings.
func (sc scenario) firstFailure(outcomes Outcomes) (step, detail string) {
	for _, step := range sc.steps {
		if !outcomes[step].Passed {
			return step, outcomes[step].Detail
		}
	}
	return "", ""
}

// play runs the scenarios on a server, and returns the outcomes of each. It kills the first node when every program has
// either asked for that or ended.
func play(t *testing.T, s *Server, scenarios []scenario) []Outcomes {
	var balancer int
	if slices.ContainsFunc(scenarios, func(sc scenario) bool { return sc.balanced }) {
		balancer = startBalancer(t, s)
	}
	programs := make([]*program, len(scenarios))
	for i, sc := range scenarios {
		owner := s.NewDatabase(t, strings.ReplaceAll(sc.Name, "-", "_"))
		owner.log = cachePath(t, "logs", sc.Name+"."+s.product()+".log")
		check(t, os.WriteFile(owner.log, nil, 0o644))
		if sc.balanced {
			owner.Ports = []int{balancer}
		}
		programs[i] = startProgram(t, owner, sc)
		programs[i].readUntil("kill")
	}
	// All programs continue while the node is down, so the reconnections compete with the failover.
	s.killFirstNode(t)
	for _, p := range programs {
		p.answer()
	}
	for _, p := range programs {
		p.readUntil("restart")
	}
	s.restartFirstNode(t)
	outcomes := make([]Outcomes, len(programs))
	for i, p := range programs {
		p.answer()
		outcomes[i] = p.finish()
	}
	return outcomes
}

// program is a running scenario.
type program struct {
	command *exec.Cmd
	input   io.Writer
	lines   *bufio.Scanner
	log     *os.File
	steps   []string
	done    map[string]bool
}

func startProgram(t *testing.T, s *Server, sc scenario) *program {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS("testdata")))
	c := sc.command(t, s, dir)
	c.Environment = append(s.failoverEnvironment(), c.Environment...)
	p := &program{command: s.prepare(t.Context(), c), log: s.openLog(t, c), steps: sc.steps, done: map[string]bool{}}
	p.command.Stderr = p.log
	output, err := p.command.StdoutPipe()
	check(t, err)
	p.lines = bufio.NewScanner(output)
	p.input, err = p.command.StdinPipe()
	check(t, err)
	check(t, p.command.Start())
	return p
}

// readUntil records the program's steps until it prints the request, if there is one, or ends.
//
// It uses real time to detect a hang of a phase, which may take longer than wait.Limit.
func (p *program) readUntil(request string) {
	defer time.AfterFunc(phaseTimeout, func() {
		fmt.Fprintln(p.log, "The program hangs.")
		_ = p.command.Cancel()
	}).Stop()
	for p.lines.Scan() {
		line := p.lines.Text()
		fmt.Fprintln(p.log, line)
		if step, ok := strings.CutPrefix(line, "ok "); ok {
			p.done[step] = true
		} else if request != "" && line == request {
			return
		}
	}
}

// answer tells the program that its request has been carried out. A program that has ended needs no answer.
func (p *program) answer() { _, _ = io.WriteString(p.input, "done\n") }

// finish waits for the program to end. If it fails after all, its last step fails.
func (p *program) finish() Outcomes {
	p.readUntil("")
	if err := p.command.Wait(); err != nil {
		p.done[p.steps[len(p.steps)-1]] = false
	}
	output, _ := os.ReadFile(p.log.Name())
	outcomes := Outcomes{}
	for _, step := range p.steps {
		outcomes[step] = Outcome{Passed: p.done[step], Detail: string(output[max(0, len(output)-3000):])}
	}
	return outcomes
}

// failoverEnvironment returns the variables with which a client tries all nodes in order.
func (s *Server) failoverEnvironment() []string {
	var hosts, ports, addresses []string
	for _, port := range s.Ports {
		hosts, ports = append(hosts, Host), append(ports, strconv.Itoa(port))
		addresses = append(addresses, fmt.Sprintf("%s:%d", Host, port))
	}
	all := strings.Join(addresses, ",")
	return []string{
		"PGHOST=" + strings.Join(hosts, ","), "PGPORT=" + strings.Join(ports, ","), "ADDRESSES=" + all,
		"DATABASE_URL=" + strings.Replace(s.URL(), addresses[0], all, 1),
	}
}

// killFirstNode ends all connections to the first port. PostgreSQL has no other node, so it restarts at once.
func (s *Server) killFirstNode(t *testing.T) {
	if s.Cluster == nil {
		s.postgres.Shutdown()
		check(t, s.postgres.Resume())
		return
	}
	s.Cluster.Nodes[0].Kill(t)
}

func (s *Server) restartFirstNode(t *testing.T) {
	if s.Cluster != nil {
		s.Cluster.Nodes[0].Start(t)
		s.Cluster.Nodes[0].WaitReady(t)
	}
}

func (s *Server) product() string {
	if s.Cluster == nil {
		return "postgresql"
	}
	return "cairn"
}

// balancerConfiguration is the configuration in docs/how-to/connect.md, except that it prefers the first node, which is
// the one that is killed.
const balancerConfiguration = `listen cairn
  bind %s
  mode tcp
  balance first
  retries 3
  option redispatch 1
  timeout connect 5s
  timeout client 1h
  timeout server 1h
  timeout check 10s
  default-server inter 1s fall 2 rise 2
`

// startBalancer starts HAProxy in front of the server's nodes, and returns its port.
func startBalancer(t *testing.T, s *Server) int {
	Debian(t, "haproxy")
	port := freePort(t)
	configuration := fmt.Sprintf(balancerConfiguration, fmt.Sprintf("%s:%d", Host, port))
	if s.Cluster == nil {
		configuration += fmt.Sprintf("  server postgresql %s:%d\n", Host, s.Ports[0])
	} else {
		configuration += "  option httpchk GET /health?ready=1\n"
		for i, n := range s.Cluster.Nodes {
			configuration += fmt.Sprintf("  server n%d %s check port %d check-ssl ca-file %s\n",
				i+1, n.SQL, portOf(t, n.HTTP), s.RootCertificate)
		}
	}
	path := filepath.Join(t.TempDir(), "haproxy.cfg")
	check(t, os.WriteFile(path, []byte(configuration), 0o644))
	s.startDaemon(t, port, Command{Arguments: []string{"/usr/sbin/haproxy", "-db", "-n", "1000", "-f", path}})
	return port
}
