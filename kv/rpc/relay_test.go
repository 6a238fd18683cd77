package rpc

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

// startRelay starts a node that takes its callers for the given identity, and forwards connections to one member.
func startRelay(t *testing.T, caller Identity, member string) string {
	d, _, _ := startEcho(t)
	server := NewServer(func(net.Conn) Identity { return caller })
	server.HandleTunnels(d, func(address string) bool { return address == member })
	_, address, _ := startServer(t, server)
	return address
}

func TestBrokenLinkIsBypassedAndRestored(t *testing.T) {
	d, target, _ := startEcho(t)
	relays, dial := []string{startRelay(t, Node, target)}, d.dial
	var broken atomic.Bool
	d.dial = func(ctx context.Context, address string) (net.Conn, error) {
		if broken.Load() && address == target {
			return nil, syscall.EHOSTUNREACH
		}
		return dial(ctx, address)
	}
	broken.Store(true)
	for attempt := 0; !d.Reroute(t.Context(), target, relays); attempt++ { // A relay that is slow once is not chosen.
		if attempt == 20 {
			t.Fatal("the relay is not used")
		}
	}
	if _, err := d.Sender(target).Send(t.Context(), &kvpb.BatchRequest{}); err != nil {
		t.Errorf("through the relay: %v", err)
	}
	for i := 1; i <= 2*steadyAnswers; i++ {
		broken.Store(i == steadyAnswers)
		if d.RetryDirect(t.Context(), target) != (i == 2*steadyAnswers) {
			t.Fatalf("after %d pings, the relay is %q", i, d.Relay(target))
		}
	}
}

func TestTunnelsAreOnlyBetweenMembers(t *testing.T) {
	d, target, _ := startEcho(t)
	for _, c := range []struct {
		caller Identity
		member string
		works  bool
	}{{Node, target, true}, {Administrator, target, false}, {Node, "another:1", false}} {
		if d.ping(t.Context(), route{target, startRelay(t, c.caller, c.member)}) != c.works {
			t.Errorf("not as expected: %+v", c)
		}
	}
}
