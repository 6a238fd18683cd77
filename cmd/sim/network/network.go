// Package network is an in-memory network for nodes that run in one process. It provides stream connections between
// named hosts. Each link can be cut in one or both directions, slowed down, or made lossy.
//
//	node ── Host.Dial ──→ conn ── segments, each with its own arrival time ──→ conn ←── Host.Listen ── node
//
// Connections behave like TCP. Data that is written while a link is cut arrives after it is healed. A lost segment is
// retransmitted and delays the segments behind it. The connections of a crashed process are reset. All delays come from
// one seed, and no two deliveries have the same time, so events have a definite order in virtual time
// (testing/synctest).
//
// The package is safe for concurrent use. One mutex guards the whole network and is never held during a wait.
package network

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

// Network connects hosts.
type Network struct {
	mu        sync.Mutex
	random    *rand.Rand           // guarded by mu
	last      time.Time            // guarded by mu; time of the most recently scheduled delivery
	links     map[[2]string]*link  // guarded by mu; by from and to
	listeners map[string]*listener // guarded by mu; by address
	counts    map[string]int       // guarded by mu; injected faults by kind
	halves    map[*half]struct{}   // guarded by mu; all open streams
	healed    chan struct{}        // guarded by mu; closed and replaced when a link is healed
	defaults  Quality              // guarded by mu
}

// Quality describes the delay and loss of a link.
type Quality struct {
	// Latency is the minimum delay. Jitter is the maximum additional delay.
	Latency, Jitter time.Duration
	// LossPercent is the percentage of segments that are lost and retransmitted after 200 to 600 ms.
	LossPercent int
}

// link is one direction between two hosts.
type link struct {
	quality Quality
	cut     bool
}

// New returns a network without faults: delays of 100 to 400 µs.
func New(seed uint64) *Network {
	return &Network{
		random: rand.New(rand.NewPCG(seed, 0x6e6574)), links: map[[2]string]*link{}, listeners: map[string]*listener{},
		counts: map[string]int{}, halves: map[*half]struct{}{}, healed: make(chan struct{}),
		defaults: Quality{Latency: 100 * time.Microsecond, Jitter: 300 * time.Microsecond},
	}
}

// NewImmediate returns a network whose links have no delay. It is for real time, in which timers are too coarse for the
// delays of New.
func NewImmediate() *Network {
	n := New(0)
	n.defaults = Quality{}
	return n
}

// Host is the network endpoint of one process. After a crash, a new Host with the same name replaces it.
type Host struct {
	network *Network
	name    string
	// The remaining fields are guarded by network.mu.
	dead         bool
	tcpListeners []net.Listener
	tcpConns     map[*net.TCPConn]struct{}
}

// Host returns the endpoint for a new process on the named machine.
func (n *Network) Host(name string) *Host {
	return &Host{network: n, name: name, tcpConns: map[*net.TCPConn]struct{}{}}
}

func (n *Network) linkLocked(from, to string) *link {
	key := [2]string{from, to}
	l := n.links[key]
	if l == nil {
		l = &link{quality: n.defaults}
		n.links[key] = l
	}
	return l
}

// instantLocked returns the arrival time of a segment that is sent over a link now.
func (n *Network) instantLocked(l *link) time.Time {
	delay := l.quality.Latency
	if l.quality.Jitter > 0 {
		delay += time.Duration(n.random.Int64N(int64(l.quality.Jitter)))
	}
	if l.quality.LossPercent > 0 && n.random.IntN(100) < l.quality.LossPercent {
		n.counts["segment lost"]++
		delay += 200*time.Millisecond + time.Duration(n.random.Int64N(int64(400*time.Millisecond)))
	}
	return n.uniqueLocked(time.Now().Add(delay))
}

// uniqueLocked adjusts a time slightly, so that it differs from other delivery times.
func (n *Network) uniqueLocked(at time.Time) time.Time {
	at = at.Truncate(time.Microsecond).Add(time.Duration(n.random.Int64N(1000)))
	if !at.After(n.last) && n.last.Sub(at) < time.Microsecond {
		at = n.last.Add(time.Nanosecond)
	}
	n.last = at
	return at
}

// Delay returns a random delay of up to most that does not end at the same time as another event.
func (n *Network) Delay(most time.Duration) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	return max(n.uniqueLocked(now.Add(time.Duration(n.random.Int64N(int64(most)+1)))).Sub(now), 0)
}

// Chance returns true with the given probability in percent.
func (n *Network) Chance(percent int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return percent > 0 && n.random.IntN(100) < percent
}

// Cut blocks all traffic from one host to another until Heal.
func (n *Network) Cut(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.linkLocked(from, to).cut = true
}

// ResetAtOneEnd resets the open connections between two hosts at the first one. The peer notices only when it writes.
func (n *Network) ResetAtOneEnd(host, peer string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for h := range n.halves {
		if h.reader.name == host && h.writer.name == peer {
			h.endLocked(errReset)
		} else if h.reader.name == peer && h.writer.name == host {
			h.link = &link{cut: true}
		}
	}
}

// IsCut reports whether the link from one host to another is cut.
func (n *Network) IsCut(from, to string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.linkLocked(from, to).cut
}

// Heal undoes Cut. Data that was sent in the meantime arrives after a retransmission delay.
func (n *Network) Heal(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.linkLocked(from, to)
	if !l.cut {
		return
	}
	l.cut = false
	close(n.healed)
	n.healed = make(chan struct{})
	for h := range n.halves {
		if h.link != l {
			continue
		}
		again := time.Now().Add(time.Duration(n.random.Int64N(int64(200 * time.Millisecond))))
		for i := range h.segments {
			if s := &h.segments[i]; s.at.Before(again) {
				s.at = again
			}
		}
		h.changeLocked()
	}
}

// HealAll heals all links and restores their default quality.
func (n *Network) HealAll() {
	n.mu.Lock()
	var cut [][2]string
	for key, l := range n.links {
		l.quality = n.defaults
		if l.cut {
			cut = append(cut, key)
		}
	}
	n.mu.Unlock()
	for _, key := range cut {
		n.Heal(key[0], key[1])
	}
}

// SetQuality sets the quality of the link from one host to another.
func (n *Network) SetQuality(from, to string, q Quality) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.linkLocked(from, to).quality = q
}

// Counts returns the number of injected network faults by kind.
func (n *Network) Counts() map[string]int {
	n.mu.Lock()
	defer n.mu.Unlock()
	counts := make(map[string]int, len(n.counts))
	for k, v := range n.counts {
		counts[k] = v
	}
	return counts
}

// listener accepts connections at an address.
type listener struct {
	host    *Host
	address address
	arrived chan *Conn
	closed  chan struct{}
}

type address string

func (address) Network() string  { return "sim" }
func (a address) String() string { return string(a) }

// Listen listens at an address of the host, "name:port". The address "127.0.0.1:port" opens a real TCP port.
func (h *Host) Listen(at string) (net.Listener, error) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.dead {
		return nil, net.ErrClosed
	}
	if strings.HasPrefix(at, loopback+":") {
		return h.listenTCPLocked(at)
	}
	if _, taken := n.listeners[at]; taken {
		return nil, syscall.EADDRINUSE
	}
	l := &listener{host: h, address: address(at), arrived: make(chan *Conn, 128), closed: make(chan struct{})}
	n.listeners[at] = l
	return l, nil
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.arrived:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *listener) Close() error {
	n := l.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	l.closeLocked()
	return nil
}

// closeLocked closes the listener if it is open. The caller must hold the network's mutex.
func (l *listener) closeLocked() {
	n := l.host.network
	if n.listeners[string(l.address)] == l {
		delete(n.listeners, string(l.address))
		close(l.closed)
	}
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.address }

// Dial connects to an address. It blocks while either direction of the link is cut.
func (h *Host) Dial(ctx context.Context, to string) (net.Conn, error) {
	n := h.network
	name, _, err := net.SplitHostPort(to)
	if err != nil {
		return nil, err
	}
	for {
		n.mu.Lock()
		if h.dead {
			n.mu.Unlock()
			return nil, net.ErrClosed
		}
		there, back := n.linkLocked(h.name, name), n.linkLocked(name, h.name)
		healed := n.healed
		if there.cut || back.cut {
			n.mu.Unlock()
			select {
			case <-healed:
				continue
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		at := n.instantLocked(there)
		n.mu.Unlock()
		if err := hlc.Sleep(ctx, time.Until(at)); err != nil {
			return nil, err
		}
		n.mu.Lock()
		if there.cut || back.cut {
			n.mu.Unlock()
			continue
		}
		l := n.listeners[to]
		if l == nil || h.dead {
			n.mu.Unlock()
			return nil, fmt.Errorf("connect %s: %w", to, syscall.ECONNREFUSED)
		}
		near, far := n.connectLocked(h, l.host, to)
		at = n.instantLocked(back)
		n.mu.Unlock()
		select {
		case l.arrived <- far:
		case <-l.closed:
			near.Close()
			return nil, fmt.Errorf("connect %s: %w", to, syscall.ECONNREFUSED)
		}
		if err := hlc.Sleep(ctx, time.Until(at)); err != nil {
			near.Close()
			return nil, err
		}
		return near, nil
	}
}

// Crash resets the process's connections and closes its listeners. Its remaining goroutines can no longer send
// anything.
func (h *Host) Crash() {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	h.dead = true
	h.crashTCPLocked()
	for _, l := range n.listeners {
		if l.host == h {
			l.closeLocked()
		}
	}
	for half := range n.halves {
		switch {
		case half.writer == h:
			half.endLocked(errReset)
		case half.reader == h:
			half.segments, half.buffered = nil, 0
			half.readerGone = true
			half.changeLocked()
		}
	}
}

var errReset = errors.New("connection reset by peer")
