package cluster

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
)

// links controls the network between nodes.
type links interface {
	// prepare gives a node its addresses, and returns the flags that it needs.
	prepare(t *testing.T, n *Node) []string
	// partial reports whether cut can affect a single direction of one link. Otherwise cut blocks all traffic to its
	// destination.
	partial() bool
	// cut silently drops the traffic from one node to another.
	cut(t *testing.T, from, to *Node)
	// heal restores all links.
	heal(t *testing.T)
}

// newLinks uses network namespaces if the process may create them, and proxies otherwise.
func newLinks(t *testing.T) links {
	l := &namespaces{id: 1 + rand.IntN(60000), nodes: map[*Node]string{}}
	if err := l.create(t); err != nil {
		t.Logf("network namespaces are not allowed here, using proxies to cut links: %v", err)
		return &proxies{byNode: map[*Node]*proxy{}}
	}
	return l
}

// namespaces puts each node in its own network namespace. A bridge connects the nodes and the test's clients.
type namespaces struct {
	id    int // random number that is part of all names and addresses
	nodes map[*Node]string
}

func ip(arguments string) error {
	if out, err := exec.Command("ip", strings.Fields(arguments)...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", arguments, err, out)
	}
	return nil
}

func (l *namespaces) bridge() string { return fmt.Sprintf("cb%d", l.id) }

func (l *namespaces) address(node int) string {
	return fmt.Sprintf("10.%d.%d.%d", 16+l.id>>8&0xdf, l.id&0xff, node)
}

func (l *namespaces) create(t *testing.T) error {
	if _, err := exec.LookPath("ip"); err != nil {
		return err
	}
	if err := ip("link add " + l.bridge() + " type bridge"); err != nil {
		return err
	}
	t.Cleanup(func() { _ = ip("link del " + l.bridge()) })
	for _, command := range []string{
		"addr add " + l.address(254) + "/24 dev " + l.bridge(), "link set " + l.bridge() + " up",
	} {
		if err := ip(command); err != nil {
			return err
		}
	}
	probe := fmt.Sprintf("cn%d-probe", l.id)
	if err := ip("netns add " + probe); err != nil {
		return err
	}
	return ip("netns del " + probe)
}

// prepare implements links.
func (l *namespaces) prepare(t *testing.T, n *Node) []string {
	i := len(l.nodes) + 1
	space, plug := fmt.Sprintf("cn%d-%d", l.id, i), fmt.Sprintf("cv%d-%d", l.id, i)
	t.Cleanup(func() { _ = ip("netns del " + space) })
	for _, command := range []string{
		"netns add " + space,
		"link add " + plug + " type veth peer name eth0 netns " + space,
		"link set " + plug + " master " + l.bridge() + " up",
		"-n " + space + " addr add " + l.address(i) + "/24 dev eth0",
		"-n " + space + " link set eth0 up",
		"-n " + space + " link set lo up",
	} {
		if err := ip(command); err != nil {
			t.Fatal(err)
		}
	}
	l.nodes[n] = space
	n.SQL, n.RPC, n.HTTP = l.address(i)+":26257", l.address(i)+":26357", l.address(i)+":8080"
	n.within = []string{"ip", "netns", "exec", space}
	return []string{"--insecure-on-any-address"}
}

func (*namespaces) partial() bool { return true }

// cut implements links.
func (l *namespaces) cut(t *testing.T, from, to *Node) {
	host, _, _ := strings.Cut(to.RPC, ":")
	if err := ip("-n " + l.nodes[from] + " route replace blackhole " + host + "/32"); err != nil {
		t.Error(err)
	}
}

// heal implements links.
func (l *namespaces) heal(t *testing.T) {
	for _, space := range l.nodes {
		if err := ip("-n " + space + " route flush type blackhole"); err != nil {
			t.Error(err)
		}
	}
}

// proxies puts a proxy in front of each node's RPC address.
type proxies struct{ byNode map[*Node]*proxy }

// prepare implements links.
func (l *proxies) prepare(t *testing.T, n *Node) []string {
	l.byNode[n] = startProxy(t, n.RPC)
	return []string{"--advertise-rpc=" + l.byNode[n].address}
}

func (*proxies) partial() bool { return false }

// cut implements links.
func (l *proxies) cut(_ *testing.T, _, to *Node) { l.byNode[to].cut.Store(true) }

// heal implements links.
func (l *proxies) heal(*testing.T) {
	for _, p := range l.byNode {
		p.cut.Store(false)
	}
}
