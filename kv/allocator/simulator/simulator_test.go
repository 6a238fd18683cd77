package simulator

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/test/harness/tier"
)

func uniform(low, high int32) func(*rand.Rand) int32 {
	return func(r *rand.Rand) int32 { return low + r.Int32N(high-low) }
}

// zoned returns count nodes that are distributed over regions × zones localities.
func zoned(t testing.TB, count, regions, zones int, capacity int64) []Node {
	var nodes []Node
	for i := range count {
		n := Node{Capacity: capacity}
		if regions*zones > 0 {
			l, err := allocator.ParseLocality(fmt.Sprintf("region=r%d,zone=z%d", i%regions, i/regions%zones))
			if err != nil {
				t.Fatal(err)
			}
			n.Locality = l
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// TestRandomClustersConverge simulates small clusters with random events. Every action must preserve the invariants,
// and the cluster must settle.
func TestRandomClustersConverge(t *testing.T) {
	tier.Integration(t)
	for _, seed := range tier.Seeds(t, 60) {
		if err := randomCluster(t, seed); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func randomCluster(t *testing.T, seed uint64) error {
	r := rand.New(rand.NewPCG(seed, 1))
	regions, zones := r.IntN(4), 1+r.IntN(3)
	count := 3 + r.IntN(20)
	ranges := 1 + r.IntN(2000)
	s := New(Config{
		Seed: seed, Nodes: zoned(t, count, regions, zones, 1<<40), Ranges: ranges, Bytes: uniform(1<<10, 64<<10),
		Load: Skewed([]float64{0, 1, 20}[r.IntN(3)], 1+r.Float64()), Placed: r.IntN(2) == 0,
		ReplicationFactor: 3 + 2*r.IntN(2),
	})
	dead := map[int]bool{}
	left := func() int { return len(s.nodes) - len(dead) }
	for range 2 + r.IntN(4) {
		if _, err := s.Settle(48*time.Hour, nil); err != nil {
			return err
		}
		if d := s.Danger(); d.NoQuorum > 0 || (d.Leaving > 0 && left() >= 5) ||
			(d.Short > 0 && left() >= s.config.ReplicationFactor) {
			return fmt.Errorf("settled with %+v", d)
		}
		if err := evenAndSpread(s, regions, zones, len(dead) == 0); err != nil {
			return err
		}
		at := r.IntN(len(s.nodes))
		switch what := r.IntN(5); {
		case what == 0:
			s.Join(zoned(t, 1+r.IntN(4), regions, zones, 1<<40)...)
		case what == 1 && !dead[at] && left() > 3:
			dead[at] = true
			s.Kill(at)
		case what == 2 && !dead[at] && left() > 5:
			dead[at] = true
			s.Decommission(at)
		case what == 3:
			s.Fill(0.87+0.1*r.Float64(), at)
		default:
			s.Heat(0, 1+ranges/10, 20)
		}
	}
	return nil
}

// evenAndSpread checks that a settled cluster of identical stores is balanced and diverse.
func evenAndSpread(s *Simulation, regions, zones int, whole bool) error {
	if !whole {
		return nil
	}
	d := s.Danger()
	if regions >= 3 && len(s.nodes) >= 3*3 && s.config.ReplicationFactor == 3 && d.OneRegion > 0 && d.Fullest < 0.5 {
		return fmt.Errorf("%d ranges would not survive the loss of a region", d.OneRegion)
	}
	if regions*zones == 0 && d.Fullest < 0.5 {
		fewest, most, mean := 1<<30, 0, 0
		for i := range s.nodes {
			fewest, most, mean = min(fewest, s.nodes[i].ranges), max(most, s.nodes[i].ranges), mean+s.nodes[i].ranges
		}
		mean /= len(s.nodes)
		if most-fewest > 4+mean/8 {
			return fmt.Errorf("settled with %d to %d replicas a store", fewest, most)
		}
	}
	return nil
}

// TestSameSeedSameRun checks that a run is determined by its seed.
func TestSameSeedSameRun(t *testing.T) {
	run := func() (Figures, Imbalance) {
		s := New(Config{
			Seed: 7, Nodes: zoned(t, 12, 3, 2, 1<<40), Ranges: 3000, Bytes: uniform(1<<10, 64<<10),
			Load: Skewed(10, 1.5), Placed: true,
		})
		s.Kill(3)
		if _, err := s.Settle(24*time.Hour, nil); err != nil {
			t.Fatal(err)
		}
		return s.Figures(), s.Imbalance()
	}
	f1, i1 := run()
	f2, i2 := run()
	if f1 != f2 || i1 != i2 {
		t.Errorf("%+v %+v, then %+v %+v", f1, i1, f2, i2)
	}
}
