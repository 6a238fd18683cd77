package archive

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/pgerror"
)

const idLayout = "20060102T150405.000000Z"

// NewID returns the ID for the backup that a job makes up to a timestamp.
func NewID(end hlc.Timestamp, job int64) string {
	return fmt.Sprintf("%s-%04x", end.Time().Format(idLayout), uint16(job))
}

func isID(name string) bool {
	end, _, _ := strings.Cut(name, "-")
	_, err := time.Parse(idLayout, end)
	return err == nil
}

// FormatTime prints the time of day of a timestamp as PostgreSQL does.
func FormatTime(c hlc.Calendar, t hlc.Timestamp) string {
	return c.Time(t).Format("2006-01-02 15:04:05.999999-07")
}

// Entry is a backup that Survey has found, or the part of a continuous archive that follows one.
type Entry struct {
	ID string
	// Manifest is nil if the backup is incomplete, or if Problem says why the manifest cannot be read.
	Manifest *Manifest
	// Problem is set if the backup is known to be unusable.
	Problem error
	// Segments cover the time of an archive's entry.
	Segments []Segment
}

// IsUsableBackup reports whether e is a complete backup without a known problem, and not a part of an archive.
func (e Entry) IsUsableBackup() bool {
	return e.Manifest != nil && e.Problem == nil && !e.Manifest.summarizes
}

// Interval is the time [From, To].
type Interval struct {
	From hlc.Timestamp `json:"from"`
	To   hlc.Timestamp `json:"to"`
}

// Status returns "complete", "incomplete", "damaged" or "incompatible".
func (e Entry) Status() string {
	switch {
	case e.Problem != nil && pgerror.Code(e.Problem) == pgerror.FeatureNotSupported:
		return "incompatible"
	case e.Problem != nil:
		return "damaged"
	case e.Manifest == nil:
		return "incomplete"
	}
	return "complete"
}

// Listing has the backups of a Lineage, oldest first.
type Listing []Entry

// Intervals returns the gapless times that can be restored, in order.
func (l Listing) Intervals() (all []Interval) {
	for _, e := range l {
		if e.Manifest == nil || e.Problem != nil {
			continue
		}
		next := Interval{e.Manifest.Start, e.Manifest.End}
		for ; len(all) > 0 && next.From.LessEq(all[len(all)-1].To); all = all[:len(all)-1] {
			next = Interval{next.From.Min(all[len(all)-1].From), next.To.Max(all[len(all)-1].To)}
		}
		all = append(all, next)
	}
	return all
}

// Sources returns the backups and then the segments that restore a timestamp, for which Covering has returned m.
func (l Listing) Sources(m *Manifest, at hlc.Timestamp) ([]*Manifest, []Segment) {
	if !m.summarizes {
		return l.Chain(m), nil
	}
	segments, _ := Cover(l.find(m.ID).Segments, m.Start, at)
	return l.Chain(l.find(m.Parent).Manifest), segments
}

// isProblem reports whether an error is a property of a backup, rather than a failure to access it.
func isProblem(err error) bool {
	return err != nil &&
		slices.Contains([]string{pgerror.DataCorrupted, pgerror.FeatureNotSupported}, pgerror.Code(err))
}

func (l Listing) find(id string) Entry {
	if i, found := slices.BinarySearchFunc(l, id, func(e Entry, id string) int {
		return strings.Compare(e.ID, id)
	}); found {
		return l[i]
	}
	return Entry{}
}

// check returns the reason why a backup is unusable, or nil.
func (l Listing) check(m *Manifest) error {
	if err := m.CheckVersion(version.This.Own); err != nil {
		return err
	}
	parent := l.find(m.Parent)
	if m.Parent == "" || (parent.IsUsableBackup() && m.continues(parent.Manifest)) {
		return nil
	}
	return pgerror.Newf(pgerror.DataCorrupted, "backup %s depends on backup %s, which is missing or damaged",
		m.ID, m.Parent)
}

// continues reports whether m begins where another backup of its history ends. An unmarked backup takes no data
// from a marked parent; see Seal.
func (m *Manifest) continues(parent *Manifest) bool {
	return parent.End == m.Start && (!m.IsMarked() || m.lineage().Has(parent))
}

// NewestChain returns the chain of the newest usable backup, or nil if there is none.
func (l Listing) NewestChain() []*Manifest {
	for _, e := range slices.Backward(l) {
		if e.IsUsableBackup() {
			return l.Chain(e.Manifest)
		}
	}
	return nil
}

// Chain returns the ancestors of a backup without a Problem, starting with the full backup and ending with m itself.
func (l Listing) Chain(m *Manifest) []*Manifest {
	if m.Parent == "" {
		return []*Manifest{m}
	}
	return append(l.Chain(l.find(m.Parent).Manifest), m)
}

// Newest returns the last backup that is not incomplete, or the zero Entry.
func (l Listing) Newest() Entry {
	for _, e := range slices.Backward(l) {
		if e.Manifest != nil || e.Problem != nil {
			return e
		}
	}
	return Entry{}
}

func (l Listing) requireComplete() error {
	switch {
	case len(l) == 0:
		return pgerror.New(pgerror.UndefinedFile, "there is no backup at this location")
	case l.Newest().ID == "":
		return pgerror.Newf(pgerror.UndefinedFile, "backup %s is incomplete", l[len(l)-1].ID).
			WithDetail("It has no manifest, because it has not finished or was not copied completely.")
	}
	return nil
}

// Calendar returns the calendar of the lineage to which the backups belong.
func (l Listing) Calendar() (c hlc.Calendar) {
	for _, e := range l {
		if e.Manifest != nil {
			c = c.Merge(e.Manifest.Calendar)
		}
	}
	return c
}

// Resolve converts a time of day, which has the form of a timestamp and may be empty, by the calendar of the backups.
func (l Listing) Resolve(timeOfDay hlc.Timestamp) hlc.Timestamp {
	calendar, newest := l.Calendar(), l.Newest().Manifest
	if timeOfDay.IsEmpty() || len(calendar) == 0 || newest == nil {
		return timeOfDay
	}
	return calendar.Timestamp(timeOfDay.WallTime, newest.End)
}

// CheckResolved fails with 22023 if the result of Resolve is doubtful. The backups know of a jump of the clock, but not
// of its later correction, after which the clock has shown their times again. own is the lineage of the cluster that
// restores, and now is its present.
func (l Listing) CheckResolved(timeOfDay hlc.Timestamp, own Lineage, now hlc.Timestamp) error {
	newest := l.Newest().Manifest
	if timeOfDay.IsEmpty() || newest == nil {
		return nil
	}
	calendar, at := l.Calendar(), l.Resolve(timeOfDay)
	isShownAgain := own.Has(newest) && newest.End.Less(own.Calendar.Timestamp(timeOfDay.WallTime, now))
	lead := calendar.Time(newest.End).Sub(own.Calendar.Time(now)) - clockDifference
	wasSkipped := !calendar.Time(at).Equal(timeOfDay.Time())
	// The clock may have been right at a time if the jumps after it explain the lead.
	wasAhead := lead > 0 && len(calendar) > 0 && (wasSkipped || jumpsAfter(calendar, at) < lead)
	if at.LessEq(newest.End) && (isShownAgain || wasAhead) {
		return pgerror.Newf(pgerror.InvalidParameterValue, "no backup covers the time %s", FormatTime(nil, timeOfDay)).
			WithDetail("The clock was ahead at the newest backup, and showed %s.", FormatTime(calendar, newest.End)).
			WithHint("Take another backup, restore a time before the clock's jump, or restore without a time.")
	}
	return nil
}

// clockDifference is how much the right clocks of two clusters may differ.
const clockDifference = 2 * time.Second

// jumpsAfter returns the sum of the steps that the time of day has taken after a timestamp.
func jumpsAfter(calendar hlc.Calendar, at hlc.Timestamp) (sum time.Duration) {
	for i, c := range calendar {
		if at.WallTime < c.From {
			sum += time.Duration(c.To-c.From) - (c.Lead - calendar[:i].Last().Lead)
		}
	}
	return sum
}

// Covering returns the oldest backup that can restore the state at a timestamp. For an empty timestamp it returns the
// newest backup, and never falls back to an older one if that is damaged. The error is 58P01 if there is no complete
// backup, and 22023 if none covers the timestamp.
func (l Listing) Covering(at hlc.Timestamp) (*Manifest, error) {
	if err := l.requireComplete(); err != nil {
		return nil, err
	}
	if at.IsEmpty() {
		return l.Newest().Manifest, l.Newest().Problem
	}
	var problem error
	for _, e := range l {
		m := e.Manifest
		covers := m != nil && m.Start.LessEq(at) && at.LessEq(m.End)
		switch {
		case e.Problem != nil && (covers || m == nil):
			problem = e.Problem
		case covers:
			return m, nil
		}
	}
	if problem != nil {
		return nil, problem
	}
	wanted := FormatTime(l.Calendar(), at)
	return nil, pgerror.Newf(pgerror.InvalidParameterValue, "no backup covers the time %s", wanted).
		WithDetail("The backups cover %s.", l.describeIntervals())
}

func (l Listing) describeIntervals() string {
	var covered []string
	calendar := l.Calendar()
	for _, i := range l.Intervals() {
		covered = append(covered, FormatTime(calendar, i.From)+" to "+FormatTime(calendar, i.To))
	}
	return strings.Join(covered, ", and ")
}

// Expired returns the backups that a schedule no longer needs in order to restore any time from cutoff on, newest
// first. It keeps the newest chain, and each chain with a backup that the schedule has not made.
func (l Listing) Expired(schedule string, cutoff hlc.Timestamp) (ids []string) {
	rootOf, keep := map[string]string{}, map[string]bool{}
	for _, e := range l {
		if m := e.Manifest; m != nil && e.Problem == nil {
			root := l.Chain(m)[0].ID
			rootOf[e.ID] = root
			keep[root] = keep[root] || m.Schedule != schedule || cutoff.LessEq(m.End) || e.ID == l.Newest().ID
		}
	}
	for _, e := range slices.Backward(l) {
		if e.IsUsableBackup() && !keep[rootOf[e.ID]] && l.Newest().Problem == nil {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// Verify reads every byte of the backups in a listing, and sets the Problem of those that cannot be restored. It
// calls progress with numbers of bytes after each file. The error is 58P01 if there is no complete backup.
func (a Archive) Verify(ctx context.Context, l Listing, passphrase string, progress func(done, all int64) error) error {
	if err := l.requireComplete(); err != nil {
		return err
	}
	var done, all int64
	for _, e := range l {
		if e.Manifest != nil {
			all += e.Manifest.Bytes - e.Manifest.Contents.Size()
		}
	}
	var salt []byte
	for i, e := range l {
		if e.Manifest == nil || e.Problem != nil {
			continue
		}
		err := l.check(e.Manifest)
		if err == nil && (salt == nil || !bytes.Equal(salt, e.Manifest.Salt)) {
			salt = e.Manifest.Salt
			a, err = a.Unlock(e.Manifest, passphrase)
		}
		if err == nil {
			err = a.verifyFiles(ctx, e.Manifest, func(bytes int64) error {
				done += bytes
				return progress(done, all)
			})
		}
		if err == nil {
			err = a.verifySegments(ctx, e.Segments)
		}
		l[i].Problem = err
		if err != nil && !isProblem(err) {
			return err
		}
	}
	return nil
}

func (a Archive) verifyFiles(ctx context.Context, m *Manifest, progress func(bytes int64) error) error {
	contents, err := a.ReadContents(ctx, m)
	if err != nil {
		return err
	}
	for _, f := range contents.allFiles() {
		if err := a.Each(ctx, f, func(kvpb.KeyValue) error { return nil }); err != nil {
			return err
		}
		if err := progress(f.Size()); err != nil {
			return err
		}
	}
	return nil
}
