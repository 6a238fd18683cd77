package certs

import (
	"crypto/tls"
	"runtime"
	"sync"
	"weak"
)

// Connections closes established connections when their peers' certificates are revoked. The zero value is ready for
// use. It is safe for concurrent use.
type Connections struct {
	mu   sync.Mutex
	set  *Set   // the last argument of Enforce; guarded by mu
	also func() // the argument of OnEnforce; guarded by mu
	// open is guarded by mu. The pointers are weak because net/http needs a bare *tls.Conn, whose Close cannot be
	// observed.
	open map[weak.Pointer[tls.Conn]]struct{}
}

// Add watches a connection that has completed its handshake. It fails if the peer's certificate has been revoked during
// the handshake, and the caller must then close the connection.
func (c *Connections) Add(conn *tls.Conn) error {
	chains := conn.ConnectionState().VerifiedChains
	if len(chains) == 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[weak.Pointer[tls.Conn]]struct{}{}
	}
	key := weak.Make(conn)
	c.open[key] = struct{}{}
	runtime.AddCleanup(conn, c.forget, key)
	if c.set == nil {
		return nil
	}
	return c.set.CheckRevocation(chains)
}

func (c *Connections) forget(key weak.Pointer[tls.Conn]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, key)
}

// OnEnforce makes Enforce call fn, for a server that ends its own connections. fn must not use c.
func (c *Connections) OnEnforce(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.also = fn
}

// Enforce closes the connections whose peers the set has revoked.
func (c *Connections) Enforce(set *Set) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.set = set
	if c.also != nil {
		c.also()
	}
	for key := range c.open {
		conn := key.Value()
		if conn != nil && set.CheckRevocation(conn.ConnectionState().VerifiedChains) != nil {
			_ = conn.NetConn().Close() // Closing conn itself would write to the peer, which can block.
		}
	}
}
