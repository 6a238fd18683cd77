package nemesis

import (
	"math"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
)

// These are the faults of clocks beyond the maximum offset.
const (
	WrongClock  Fault = "wrong clock"      // one system clock jumps either way, and its node may restart
	WrongClocks Fault = "all clocks wrong" // they jump one after the other, and the nodes may restart
	Sleep       Fault = "machine asleep"   // like Stop, but the monotonic clock stands still
)

// largestJump is the greatest error of a clock.
const largestJump = 5 * 365 * 24 * time.Hour

// setClocksWrong moves the system clocks of machines by the same amount for a while.
func (n *injection) setClocksWrong(machines ...*cluster.Machine) {
	// Each order of magnitude is equally likely.
	factor := math.Pow(float64(largestJump/cluster.MaxOffset), n.random.Float64())
	jump := time.Duration(factor * float64(cluster.MaxOffset) * float64(1-2*n.random.IntN(2)))
	n.note("by %s", jump)
	n.setClocks(machines, func(c *cluster.Clock) { c.Jump(c.Offset() + jump) })
	n.last()
	n.setClocks(machines, (*cluster.Clock).Settle)
	// The next fault must not find measurements of these clocks, or two of three would seem wrong at once.
	n.wait(3 * time.Second)
}

// setClocks changes the clocks of machines, one time in three while their nodes are down.
func (n *injection) setClocks(machines []*cluster.Machine, change func(*cluster.Clock)) {
	restart := n.random.IntN(3) == 0
	for _, m := range machines {
		if restart {
			m.Kill()
		}
	}
	for _, m := range machines {
		n.sleep(500 * time.Millisecond)
		change(m.Clock())
		if restart && !m.Removed() {
			m.Start()
		}
	}
}

// suspend cuts a machine off and stops its monotonic clock. Clients can still reach its node, as they can at the moment
// at which a real machine wakes up.
func (n *injection) suspend() {
	m := n.victim()
	n.eachLink(func(from, to string) {
		if from == m.Name || to == m.Name {
			n.cluster.Network.Cut(from, to)
		}
	})
	m.Clock().Sleep()
	n.last()
	m.Clock().Settle()
	n.sleep(time.Second)
	n.cluster.Network.HealAll()
}
