package allocator

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/kv/kvpb"
)

// TestScripts runs the files in testdata. "stores" defines a cluster with one store per line. "plan" and "lease" print
// the decisions for one range per line.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var p *ClusterView
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "stores":
				o := Options{}
				d.MaybeScanArgs(t, "factor", &o.ReplicationFactor)
				var stores []Store
				for _, line := range lines(d.Input) {
					stores = append(stores, parseStore(t, line))
				}
				p = NewClusterView(stores, o)
				return fmt.Sprintf("%d stores, %d take replicas, wanted: %d\n",
					len(stores), p.takers, p.Wanted(1, Policy{}))
			case "spare":
				var spare []string
				for i := range p.stores {
					if p.SparesLeases(p.stores[i].ID) {
						spare = append(spare, fmt.Sprint(p.stores[i].ID))
					}
				}
				return "stores with leases to spare: " + strings.Join(spare, " ") + "\n"
			case "plan", "lease":
				var out strings.Builder
				for _, line := range lines(d.Input) {
					r := parseRange(t, line)
					a := p.Plan(r)
					if d.Cmd == "lease" {
						a = p.PlanLease(r)
						if a.Kind == TransferLease && !p.SparesLeases(r.Leaseholder) &&
							r.crowding(r.Leaseholder) == 0 {
							t.Errorf("store %d spares no leases: %s", r.Leaseholder, describe(a))
						}
					}
					out.WriteString(describe(a) + "\n")
				}
				return out.String()
			default:
				d.Fatalf(t, "unknown command")
				return ""
			}
		})
	})
}

func lines(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }

func describe(a Action) string {
	var parts []string
	for _, t := range a.Add {
		parts = append(parts, fmt.Sprintf("add %d", t.Store))
	}
	for _, id := range a.Remove {
		parts = append(parts, fmt.Sprintf("remove %d", id))
	}
	if a.Lease != 0 {
		parts = append(parts, fmt.Sprintf("lease to %d", a.Lease))
	}
	if len(parts) == 0 {
		parts = []string{a.Kind.String()}
	}
	text := strings.Join(parts, ", ")
	if a.Reason != "" {
		text += ": " + a.Reason
	}
	return text
}

// parseStore reads "ID [node=N] [ranges=N] [leases=N] [load=F] [used=P%]
// [locality=…] [STATE]".
func parseStore(t *testing.T, line string) Store {
	t.Helper()
	s := Store{Live: true}
	for i, word := range strings.Fields(line) {
		key, value, _ := strings.Cut(word, "=")
		if i == 0 {
			s.ID = kvpb.StoreID(number(t, word))
			s.Node = kvpb.NodeID(s.ID)
			continue
		}
		switch key {
		case "node":
			s.Node = kvpb.NodeID(number(t, value))
		case "ranges":
			s.Ranges = number(t, value)
		case "leases":
			s.Leases = number(t, value)
		case "load":
			s.Load = float64(number(t, value))
		case "used":
			used := int64(number(t, strings.TrimSuffix(value, "%")))
			s.CapacityBytes, s.AvailableBytes = 100<<30, (100-used)<<30
		case "locality":
			l, err := ParseLocality(value)
			if err != nil {
				t.Fatal(err)
			}
			s.Locality = l
		case "dead":
			s.Live, s.Silent = false, time.Hour
		case "silent":
			s.Live, s.Silent = false, 10*time.Second
		case "unsteady":
			s.Unsteady = true
		case "draining":
			s.Draining = true
		case "decommissioning":
			s.Decommissioning = true
		case "decommissioned":
			s.Decommissioned = true
		default:
			t.Fatalf("%q in %q", word, line)
		}
	}
	return s
}

// parseRange reads "ID on=STORE,… [learners=STORE,…] [bytes=MiB] [load=F] [before=STORE,…] [after=STORE,…]". The
// first store holds the lease. The node of a store is its own number unless written STORE/NODE.
func parseRange(t *testing.T, line string) *Range {
	t.Helper()
	r := &Range{Bytes: 32 << 20}
	add := func(list string, kind kvpb.ReplicaType) {
		for _, word := range strings.Split(list, ",") {
			id, node, found := strings.Cut(word, "/")
			m := kvpb.ReplicaDescriptor{
				Store: kvpb.StoreID(number(t, id)), Replica: kvpb.ReplicaID(len(r.Replicas) + 1), Type: kind,
			}
			m.Node = kvpb.NodeID(m.Store)
			if found {
				m.Node = kvpb.NodeID(number(t, node))
			}
			r.Replicas = append(r.Replicas, m)
		}
	}
	stores := func(list string) (ids []kvpb.StoreID) {
		for word := range strings.SplitSeq(list, ",") {
			ids = append(ids, kvpb.StoreID(number(t, word)))
		}
		return ids
	}
	for i, word := range strings.Fields(line) {
		key, value, _ := strings.Cut(word, "=")
		switch {
		case i == 0:
			r.ID = kvpb.RangeID(number(t, word))
		case key == "on":
			add(value, kvpb.Voter)
			r.Leaseholder = r.Replicas[0].Store
		case key == "learners":
			add(value, kvpb.Learner)
		case key == "bytes":
			r.Bytes = int64(number(t, value)) << 20
		case key == "load":
			r.Load = float64(number(t, value))
		case key == "before":
			r.Before = stores(value)
		case key == "after":
			r.After = stores(value)
		default:
			t.Fatalf("%q in %q", word, line)
		}
	}
	return r
}

func number(t *testing.T, text string) int {
	t.Helper()
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestLocalities(t *testing.T) {
	for _, bad := range []string{"eu", "region=", "=eu", "region=eu,", "region=eu,region=us", "region=e u", "a=b=c"} {
		if l, err := ParseLocality(bad); err == nil {
			t.Errorf("%q is read as %v", bad, l)
		}
	}
	parse := func(text string) Locality {
		l, err := ParseLocality(text)
		if err != nil || l.String() != text {
			t.Fatalf("%q: %v, %v", text, l, err)
		}
		return l
	}
	for _, c := range []struct {
		a, b string
		want float64
	}{
		{"", "", 0}, {"region=eu", "region=eu", 0}, {"region=eu", "region=us", 1}, {"region=eu", "", 1},
		{"region=eu,zone=a", "region=eu,zone=b", 0.5}, {"region=eu,zone=a", "region=us,zone=a", 1},
		{"region=eu,zone=a", "region=eu", 0.5},
	} {
		if got := Diversity(parse(c.a), parse(c.b)); got != c.want {
			t.Errorf("diversity of %q and %q is %v, want %v", c.a, c.b, got, c.want)
		}
		if Diversity(parse(c.a), parse(c.b)) != Diversity(parse(c.b), parse(c.a)) {
			t.Errorf("%q and %q: not symmetric", c.a, c.b)
		}
	}
}

// BenchmarkPlan plans one range in a balanced cluster of 1,000 nodes.
func BenchmarkPlan(b *testing.B) {
	p, ranges := benchmarkView()
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		r := &ranges[i%len(ranges)]
		p.Plan(r)
		p.PlanLease(r)
	}
}

func benchmarkView() (*ClusterView, []Range) {
	var stores []Store
	for i := range 1000 {
		l, _ := ParseLocality(fmt.Sprintf("region=%d,zone=%d", i%3, i/3%3))
		stores = append(stores, Store{
			ID: kvpb.StoreID(i + 1), Node: kvpb.NodeID(i + 1), Locality: l, CapacityBytes: 1 << 40,
			AvailableBytes: 1 << 39, Ranges: 3000 + i%100, Leases: 1000 + i%50, Load: 1000 + float64(i%100), Live: true,
		})
	}
	ranges := make([]Range, 1000)
	for i := range ranges {
		r := &ranges[i]
		*r = Range{ID: kvpb.RangeID(i + 1), Bytes: 32 << 20, Load: 1}
		for j := range 3 {
			id := kvpb.StoreID((i*3+j)%999 + 1)
			r.Replicas = append(r.Replicas, kvpb.ReplicaDescriptor{
				Node: kvpb.NodeID(id), Store: id, Replica: kvpb.ReplicaID(j + 1),
			})
		}
		r.Leaseholder = r.Replicas[0].Store
	}
	return NewClusterView(stores, Options{}), ranges
}
