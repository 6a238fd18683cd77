package cluster

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
)

// Namespaces puts each node in its own network namespace. A bridge connects the nodes and the test's clients.
type Namespaces struct {
	id    int // random number that is part of all names and addresses
	nodes map[*Node]string
}

// NewNamespaces creates the bridge. It fails unless the process may administer the network.
func NewNamespaces(t Owner) (*Namespaces, error) {
	l := &Namespaces{id: 1 + rand.IntN(60000), nodes: map[*Node]string{}}
	return l, l.create(t)
}

// Host returns the IP address at which the nodes reach the test.
func (l *Namespaces) Host() string { return l.address(254) }

func ip(arguments string) error {
	if out, err := exec.Command("ip", strings.Fields(arguments)...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", arguments, err, out)
	}
	return nil
}

func (l *Namespaces) bridge() string { return fmt.Sprintf("cb%d", l.id) }

func (l *Namespaces) address(node int) string {
	return fmt.Sprintf("10.%d.%d.%d", 16+l.id>>8&0xdf, l.id&0xff, node)
}

func (l *Namespaces) create(t Owner) error {
	if _, err := exec.LookPath("ip"); err != nil {
		return err
	}
	if err := ip("link add " + l.bridge() + " type bridge"); err != nil {
		return err
	}
	t.Cleanup(func() { _ = ip("link del " + l.bridge()) })
	for _, command := range []string{
		"addr add " + l.Host() + "/24 dev " + l.bridge(), "link set " + l.bridge() + " up",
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

// prepare gives a node its namespace and its addresses, and returns the flags that it needs.
func (l *Namespaces) prepare(t Owner, n *Node) []string {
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
	// "ip netns exec" would also copy all mounts, which keeps the disks of other nodes from being unmounted.
	n.within = []string{"nsenter", "--net=/var/run/netns/" + space}
	return []string{"--insecure-on-any-address"}
}

// StartCluster starts and initializes a cluster that has a node for each store directory.
func (l *Namespaces) StartCluster(t Owner, stores []string, flags ...string) *Cluster {
	t.Helper()
	c, own := &Cluster{}, map[*Node][]string{}
	for _, store := range stores {
		n := newNode(t, store)
		own[n] = append(l.prepare(t, n), flags...)
		c.Nodes = append(c.Nodes, n)
	}
	c.start(t, func(n *Node) []string { return own[n] })
	return c
}

// Cut silently drops the traffic from one node to another, by sending it to an unused hardware address. A blackhole
// route would be easier to survive, because it makes new connections fail at once.
func (l *Namespaces) Cut(t Owner, from, to *Node) {
	host, _, _ := strings.Cut(to.RPC, ":")
	if err := ip("-n " + l.nodes[from] + " neigh replace " + host + " lladdr 02:00:00:00:00:01 dev eth0"); err != nil {
		t.Errorf("%v", err)
	}
}

// Heal restores all links.
func (l *Namespaces) Heal(t Owner) {
	for _, space := range l.nodes {
		if err := ip("-n " + space + " neigh flush dev eth0 nud permanent"); err != nil {
			t.Errorf("%v", err)
		}
	}
}
