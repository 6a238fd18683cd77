package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/session/control"
)

// FaultGroup is a group of faults that a user can select by its name.
type FaultGroup string

// These are the groups. docs/how-to/simulate-faults.md describes them.
const (
	Crash     FaultGroup = "crash"
	Partition FaultGroup = "partition"
	Network   FaultGroup = "network"
	Clock     FaultGroup = "clock"
	Disk      FaultGroup = "disk"
	Ranges    FaultGroup = "ranges"
	Commit    FaultGroup = "commit"
)

var faultGroups = []FaultGroup{Crash, Partition, Network, Clock, Disk, Ranges, Commit}

// nemesisFaults lists the faults of each group. Commit is not among them, because takeCommitFault injects it.
var nemesisFaults = map[FaultGroup][]nemesis.Fault{
	Crash:     {nemesis.Kill, nemesis.KillAll},
	Partition: {nemesis.Partition, nemesis.OneWay, nemesis.Stop},
	Network:   {nemesis.SlowLinks, nemesis.BadMessages},
	Clock:     {nemesis.ClockJump},
	Disk:      {nemesis.SlowDisk, nemesis.StalledDisk},
	Ranges:    {nemesis.Split, nemesis.Transfer, nemesis.Merge},
}

// ParseFaults returns the groups with the given names for a cluster of the given size. The name "all" stands for all
// groups that apply to it, and "none" for no group.
func ParseFaults(names []string, nodes int) (groups []FaultGroup, _ error) {
	applies := func(g FaultGroup) bool { return nodes > 1 || (g != Partition && g != Network) }
	for _, name := range names {
		if g := FaultGroup(name); name != "all" && name != "none" && !slices.Contains(faultGroups, g) {
			return nil, fmt.Errorf("%q is not all, none or one of %v", name, faultGroups)
		} else if name == "none" && len(names) > 1 {
			return nil, errors.New("none cannot be combined with other faults")
		} else if !applies(g) {
			return nil, fmt.Errorf("the faults of %q need several nodes", name)
		}
	}
	for _, g := range faultGroups {
		if applies(g) && (slices.Contains(names, "all") || slices.Contains(names, string(g))) {
			groups = append(groups, g)
		}
	}
	return groups, nil
}

func (s *simulation) injects(g FaultGroup) bool { return slices.Contains(s.Faults, g) }

// plan returns the plan of the nemesis. Its faults may outlast a lease, and its pauses leave the clients time to work.
func (s *simulation) plan() (nemesis.Plan, error) {
	p := nemesis.Plan{Pause: 8 * time.Second, Last: 6 * time.Second, Operate: 4 * time.Second}
	for _, g := range s.Faults {
		p.Faults = append(p.Faults, nemesisFaults[g]...)
	}
	p.OnEvent = func(e nemesis.Event) {
		s.statistics.Faults.Add(1)
		switch e.Fault {
		case nemesis.KillAll, nemesis.SlowLinks, nemesis.BadMessages, nemesis.Split, nemesis.Transfer, nemesis.Merge:
			s.timeline.addFault(string(e.Fault)) // The others have a note that names their victim.
		}
	}
	p.OnNote = func(note string) {
		if fault, _, _ := strings.Cut(note, ":"); !slices.Contains(nemesisFaults[Ranges], nemesis.Fault(fault)) {
			s.timeline.addFault(note)
		}
	}
	// Splits between the tables turn the commits of transactions that write to several into distributed ones.
	n := s.cluster.Machines()[0].Node()
	if n == nil {
		return p, s.err() // The cluster has reported why the node stopped.
	}
	descriptors, _, err := n.Catalog().DescriptorsIfChanged(context.Background(), 0)
	if err != nil {
		return p, fmt.Errorf("listing the tables: %w", err)
	}
	for _, d := range descriptors {
		if table, ok := d.(*catalog.Table); ok {
			p.SplitKeys = append(p.SplitKeys, keys.Table(uint32(table.ID)))
		}
	}
	return p, nil
}

// commitFaultOdds is the number of commits for each injected failure of one kind.
const commitFaultOdds = 200

// takeCommitFault implements sql.Config.TakeCommitFault. Because the server asks for UnknownCommitted after each commit
// with writes, it also counts those.
func (s *simulation) takeCommitFault(f control.CommitFault) bool {
	if !s.began.Load() {
		return false
	}
	if f == control.UnknownCommitted {
		s.statistics.Commits.Add(1)
		s.wakeChecker() // The commit may be one within a procedure, which its client does not see.
	}
	if !s.injects(Commit) || s.cluster.IntN(commitFaultOdds) != 0 {
		return false
	}
	s.statistics.Faults.Add(1)
	return true
}
