//go:build integration

package cluster

// links controls the network between nodes.
type links interface {
	// prepare gives a node its addresses, and returns the flags that it needs.
	prepare(t Owner, n *Node) []string
	// partial reports whether Cut can affect a single direction of one link. Otherwise Cut blocks all traffic to its
	// destination.
	partial() bool
	// Cut silently drops the traffic from one node to another.
	Cut(t Owner, from, to *Node)
	// Heal restores all links.
	Heal(t Owner)
}

// newLinks uses network namespaces if the process may create them, and proxies otherwise.
func newLinks(t Owner) links {
	l, err := NewNamespaces(t)
	if err != nil {
		t.Logf("network namespaces are not allowed here, using proxies to cut links: %v", err)
		return &proxies{byNode: map[*Node]*proxy{}}
	}
	return l
}

func (*Namespaces) partial() bool { return true }

// proxies puts a proxy in front of each node's RPC address.
type proxies struct{ byNode map[*Node]*proxy }

// prepare implements links.
func (l *proxies) prepare(t Owner, n *Node) []string {
	l.byNode[n] = startProxy(t, n.RPC)
	return []string{"--advertise-rpc=" + l.byNode[n].address}
}

func (*proxies) partial() bool { return false }

// Cut implements links.
func (l *proxies) Cut(_ Owner, _, to *Node) { l.byNode[to].cut.Store(true) }

// Heal implements links.
func (l *proxies) Heal(Owner) {
	for _, p := range l.byNode {
		p.cut.Store(false)
	}
}
