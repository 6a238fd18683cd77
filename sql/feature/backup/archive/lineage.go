package archive

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/timeline"
)

// Lineage is one history of one cluster. Its backups and segments fit together, and no others fit with them.
type Lineage struct {
	Cluster  string
	History  timeline.History
	Calendar hlc.Calendar
}

// Name returns the name of the lineage's last timeline, by which users choose it.
func (l Lineage) Name() string { return l.History.Last().Timeline }

// Has reports whether a backup or a segment belongs to the lineage.
func (l Lineage) Has(m *Manifest) bool { return l.contains(m.lineage()) }

func (l Lineage) contains(other Lineage) bool {
	return l.Cluster == other.Cluster && l.History.Contains(other.History.Last())
}

func (m *Manifest) lineage() Lineage { return Lineage{m.Cluster, m.History, m.Calendar} }

// Timeline returns the name of the timeline in which m was written, or "" if release 0.1.0 has written it.
func (m *Manifest) Timeline() string { return m.lineage().Name() }

// IsMarked reports whether m has a history, which the files of release 0.1.0 lack.
func (m *Manifest) IsMarked() bool { return len(m.History) > 0 }

// unmarkedName is the name by which users choose only the unmarked files.
const unmarkedName = "0.1.0"

// Lineages returns the histories at the location that no other one continues.
func (v *Inventory) Lineages() (all []Lineage) {
	manifests := v.manifests()
	slices.SortStableFunc(manifests, func(a, b *Manifest) int {
		return cmp.Compare(b.History.Last().Number, a.History.Last().Number)
	})
	for _, m := range manifests {
		if !slices.ContainsFunc(all, func(l Lineage) bool { return l.Has(m) }) {
			all = append(all, m.lineage())
		}
	}
	return all
}

// ExclusiveTo returns a function that reports whether a backup or a segment belongs to one lineage and to no other.
// A cluster may delete only those, because it cannot know whether it is the original or a copy.
func (v *Inventory) ExclusiveTo(own Lineage) func(*Manifest) bool {
	others := slices.DeleteFunc(v.Lineages(), own.contains)
	return func(m *Manifest) bool {
		return own.Has(m) && !slices.ContainsFunc(others, func(l Lineage) bool { return l.Has(m) })
	}
}

// Listing returns the backups and the archive of a lineage. It includes the backups without a readable manifest,
// because they may belong to it.
func (v *Inventory) Listing(of Lineage) Listing {
	var backups Listing
	for _, e := range v.backups {
		if e.Manifest == nil {
			backups = append(backups, e)
		} else if of.Has(e.Manifest) {
			e.Problem = backups.check(e.Manifest)
			backups = append(backups, e)
		}
	}
	return v.addArchives(backups, of)
}

// Segments returns the segments and heads of a lineage that may continue one of its backups. Nothing shows that a
// marked file and an unmarked one are from the same history, so they never continue each other.
func (v *Inventory) Segments(of Lineage, base *Manifest) []Segment {
	return slices.DeleteFunc(slices.Clone(v.segments), func(s Segment) bool {
		fits := of.Has(s.Manifest) && s.Manifest.IsMarked() == base.IsMarked()
		return !fits && !faultinject.Broken(faultinject.RestoresStayInTimeline)
	})
}

// All returns the entries of all lineages, for users to read or verify. A backup appears once, and the archive that
// follows it once for each lineage.
func (v *Inventory) All() Listing {
	all := v.Listing(Lineage{})
	for _, l := range v.Lineages() {
		all = append(all, v.Listing(l)...)
	}
	slices.SortStableFunc(all, func(a, b Entry) int { return strings.Compare(a.ID, b.ID) })
	return slices.CompactFunc(all, func(a, b Entry) bool {
		return a.ID == b.ID && (a.Manifest == nil || !a.Manifest.summarizes)
	})
}

// Choose returns the lineage from which a cluster restores a time of day (see Listing.Resolve), or the newest state if
// that is empty. It is the one with a named timeline, or else the cluster's own, or else the only one that covers the
// time. The error is 22023 for an unknown name, and 55000 if the user must choose.
func (v *Inventory) Choose(own Lineage, name string, at hlc.Timestamp) (Lineage, error) {
	candidates := v.Lineages()
	if name == unmarkedName {
		for _, m := range slices.Backward(v.manifests()) {
			if !m.IsMarked() {
				return m.lineage(), nil
			}
		}
	}
	if name != "" {
		if i := slices.IndexFunc(candidates, func(l Lineage) bool { return l.Name() == name }); i >= 0 {
			return candidates[i], nil
		}
		end := lastMark(candidates, name)
		candidates = slices.DeleteFunc(candidates, func(l Lineage) bool { return !l.History.Contains(end) })
		if len(candidates) == 0 {
			return own, pgerror.Newf(pgerror.InvalidParameterValue, "%s has no timeline %q", v.archive.Store, name).
				WithHint(`"cairn backup list" shows the timelines.`)
		}
		if own.History.Contains(end) { // Any other continuation is that of a copy.
			return own, nil
		}
		return v.chooseAmong(candidates, at)
	}
	hasOwn := slices.ContainsFunc(v.backups, func(e Entry) bool { return e.Manifest != nil && own.Has(e.Manifest) })
	if hasOwn && !at.IsEmpty() && v.covers(own, at) {
		return own, nil
	}
	// A restored cluster may take over the location of its original, so the newest backup decides between clusters.
	cluster := cmp.Or(v.newestCluster(v.covering(candidates, at)), v.newestCluster(candidates))
	if cluster == "" || (hasOwn && cluster == own.Cluster) {
		return own, nil
	}
	return v.chooseAmong(slices.DeleteFunc(candidates, func(l Lineage) bool { return l.Cluster != cluster }), at)
}

// lastMark returns the last known mark of a timeline. The lineages that contain it continue the timeline, as after a
// restart, whereas the others have branched off from it earlier.
func lastMark(all []Lineage, name string) timeline.Mark {
	end := timeline.Mark{Timeline: name}
	for _, l := range all {
		for _, m := range l.History {
			if m.Timeline == name {
				end.Number = max(end.Number, m.Number)
			}
		}
	}
	return end
}

// covers reports whether a lineage has the state at a time of day, even if that is damaged. Damage must not make a
// restore turn to another history.
func (v *Inventory) covers(l Lineage, at hlc.Timestamp) bool {
	listing := v.Listing(l)
	_, err := listing.Covering(listing.Resolve(at))
	return err == nil || isProblem(err)
}

func (v *Inventory) covering(candidates []Lineage, at hlc.Timestamp) []Lineage {
	return slices.DeleteFunc(slices.Clone(candidates), func(l Lineage) bool { return !v.covers(l, at) })
}

// newestCluster returns the cluster of the lineage whose last backup has the latest time of day, or "" if none has a
// backup. The timestamps and IDs of different clusters cannot be compared, because each has its own lead.
func (v *Inventory) newestCluster(lineages []Lineage) (cluster string) {
	var newest time.Time
	for _, l := range lineages {
		var end time.Time
		for _, e := range v.backups {
			if m := e.Manifest; m != nil && l.Has(m) {
				end = m.Calendar.Time(m.End)
			}
		}
		if end.After(newest) {
			cluster, newest = l.Cluster, end
		}
	}
	return cluster
}

// chooseAmong returns a candidate if all those that cover a time of day agree on the state at that time.
func (v *Inventory) chooseAmong(candidates []Lineage, at hlc.Timestamp) (Lineage, error) {
	covering := v.covering(candidates, at)
	if len(covering) == 1 && at.IsEmpty() {
		if later := v.describeUnmarkedAfter(covering[0]); later != "" {
			return Lineage{}, v.errSeveral(v.describe(covering) + " " + later)
		}
	}
	if len(covering) <= 1 {
		return append(covering, candidates...)[0], nil
	}
	for _, l := range covering {
		listing := v.Listing(l)
		at := listing.Resolve(at)
		m, err := listing.Covering(at)
		if err != nil || at.IsEmpty() {
			continue
		}
		sources, segments := listing.Sources(m, at)
		for _, s := range segments {
			sources = append(sources, s.Manifest)
		}
		if !slices.ContainsFunc(sources, func(m *Manifest) bool {
			return slices.ContainsFunc(covering, func(other Lineage) bool { return !other.Has(m) })
		}) {
			return l, nil
		}
	}
	return Lineage{}, v.errSeveral(v.describe(covering))
}

func (v *Inventory) errSeveral(choices string) error {
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"%s holds several timelines, because a store was copied, put back or recovered", v.archive.Store).
		WithDetail("%s", choices).WithHint("%s", ChoiceHint)
}

// ChoiceHint tells users how to choose a lineage.
const ChoiceHint = `Choose a timeline with "cairn restore --timeline", or with the argument timeline of cairn.restore.`

// Alternatives describes the other lineages of a lineage's cluster for users. It returns "" if there are none.
func (v *Inventory) Alternatives(to Lineage) string {
	others := v.describe(slices.DeleteFunc(v.Lineages(), func(l Lineage) bool {
		return l.Cluster != to.Cluster || to.contains(l)
	}))
	return strings.TrimSpace(others + " " + v.describeUnmarkedAfter(to))
}

// describeUnmarkedAfter returns "" unless release 0.1.0 has archived later changes than a lineage has.
func (v *Inventory) describeUnmarkedAfter(l Lineage) string {
	var end hlc.Timestamp
	for _, s := range v.segments {
		if l.Has(s.Manifest) && !s.Manifest.IsMarked() {
			end = end.Max(s.End)
		}
	}
	if newest := v.Listing(l).Newest().Manifest; newest == nil || end.LessEq(newest.End) {
		return ""
	}
	return fmt.Sprintf("Timeline %s has changes until %s. If they are from a rollback or an unfinished upgrade, "+
		"restore them with that release.", unmarkedName, FormatTime(l.Calendar, end))
}

func (v *Inventory) describe(lineages []Lineage) string {
	var sentences []string
	for _, l := range lineages {
		covered := cmp.Or(v.Listing(l).describeIntervals(), "nothing")
		sentences = append(sentences, fmt.Sprintf("Timeline %s covers %s.", l.Name(), covered))
	}
	return strings.Join(sentences, " ")
}
