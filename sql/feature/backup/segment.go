package backup

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/txn"
)

// segmentWriter writes consecutive segments of an archive. It keeps the schema in memory, so that it reads and stores
// only the descriptors that change. After an error, it can only be released.
type segmentWriter struct {
	*Service
	job      *jobs.Job
	location string
	// base is the backup that the segments follow, whose scope they have.
	base *archive.Manifest

	// The following fields describe the cluster at the timestamp at, where the next segment begins.
	at    hlc.Timestamp
	image catalog.Image
	// stored has the pairs of the image and those of definitionSpans, which are charged to account.
	stored    map[string][]byte
	account   *history
	selection selection
	// absence is set if an object of the scope does not exist.
	absence error
	// prefixes are those of the selected indexes and sequences, in order. sequences has the latter by their prefixes.
	prefixes  [][]byte
	sequences map[string]*catalog.Sequence
}

func (s *Service) newSegmentWriter(
	ctx context.Context, job *jobs.Job, location string, base *archive.Manifest, at hlc.Timestamp,
) (_ *segmentWriter, err error) {
	h := s.newHistory(ctx)
	defer h.release()
	w := &segmentWriter{Service: s, job: job, location: location, base: base, at: at, stored: map[string][]byte{}}
	w.account = s.newHistory(ctx)
	if err := h.read(ctx, catalog.DescriptorSpan(), at, at, nil); err != nil {
		return nil, err
	}
	if w.image, err = h.image(at); err != nil {
		return nil, err
	}
	if err := h.addDefinitions(ctx, base.Scope, at, at); err != nil {
		return nil, err
	}
	w.selectObjects()
	return w, w.remember(h.versions)
}

func (w *segmentWriter) release() { w.account.release() }

// remember updates w.stored with some versions, of which the newest of each key comes first.
func (w *segmentWriter) remember(versions []kvpb.KeyValue) error {
	const copies = 3 // A decoded descriptor takes about twice its stored size.
	for _, v := range slices.Backward(versions) {
		if err := w.account.charge(copies * int64(len(v.Value)-len(w.stored[string(v.Key)]))); err != nil {
			return err
		}
		w.stored[string(v.Key)] = v.Value
		if v.Value == nil {
			delete(w.stored, string(v.Key))
		}
	}
	return nil
}

// selectObjects derives the selection, the prefixes and the sequences from the image.
func (w *segmentWriter) selectObjects() {
	all := w.image.All()
	_, w.absence = selectScope(w.base.Scope, w.image)
	temporary := temporarySchemas{}
	temporary.add(all...)
	w.selection, w.prefixes, w.sequences = selectNamed(w.base.Scope, all), nil, map[string]*catalog.Sequence{}
	for _, d := range all {
		q, isSequence := d.(*catalog.Sequence)
		switch {
		case temporary.has(d):
		case isSequence && w.selection.hasDefinition(d):
			w.prefixes, w.sequences[string(q.Key())] = append(w.prefixes, q.Key()), q
		case w.selection.hasData(d):
			w.prefixes = append(w.prefixes, prefixesOf(storageOf(d))...)
		}
	}
	slices.SortFunc(w.prefixes, bytes.Compare)
}

// errRenamed means that the scope changes within a segment, which only a backup can record.
var errRenamed = errors.New("the archive waits for a backup, because an object in its scope has been renamed")

// write stores the files of the segment m with the changes in (w.at, m.End], unless there are none.
func (w *segmentWriter) write(ctx context.Context, a archive.Archive, m *archive.Manifest) (changed bool, err error) {
	h, contents, sequences := w.newHistory(ctx), &archive.Contents{}, w.sequences
	defer h.release()
	changes, err := w.findChanges(ctx, w.prefixes, w.at, m.End)
	if err != nil {
		return false, err
	}
	if err := w.addSchemaChanges(ctx, h, m, contents); err != nil {
		return false, err
	}
	if err := w.addDefinitionChanges(ctx, h, m.End); err != nil {
		return false, err
	}
	since := w.at
	w.at = m.End
	if len(changes) == 0 && len(h.versions) == 0 {
		return false, nil
	}
	changes = slices.DeleteFunc(changes, func(c change) bool { return sequences[string(c.prefix)] != nil })
	task := exportTask{To: access{w.location, a.Key}, Backup: m.ID, Follows: w.base.ID}
	err = w.exportChanges(ctx, task, partsByNode(changes), contents)
	if err == nil {
		err = h.addChangedSequences(ctx, sequences, since)
	}
	if err == nil {
		err = w.writeContents(ctx, a, m, h, contents)
	}
	if err != nil {
		_ = a.Delete(ctx, m.ID) // Otherwise the files remain until the next backup.
		return false, err
	}
	return true, nil
}

// addSchemaChanges adds the changes of descriptors and packages to an empty history, lists the indexes that need a
// snapshot in c, and moves the writer's schema to m.End.
func (w *segmentWriter) addSchemaChanges(
	ctx context.Context, h *history, m *archive.Manifest, c *archive.Contents,
) error {
	packages, err := w.findChanges(ctx, [][]byte{keys.ExtensionPrefix}, w.at, m.End)
	if err != nil {
		return err
	}
	if err := w.each(ctx, txn.Export{Span: catalog.DescriptorSpan(), Since: w.at, Until: m.End}, h.add); err != nil {
		return err
	}
	scope, err := h.followRenames(m.Scope, w.base.RequestedScope(), w.image, w.at)
	if err != nil {
		return err
	}
	if !scope.Equal(m.Scope) {
		return errRenamed
	}
	if len(h.versions)+len(packages) == 0 {
		return nil
	}
	changes, before := slices.Clone(h.versions), w.image.All()
	changed, err := h.descriptors()
	if err != nil {
		return err
	}
	during := selectNamed(m.Scope, slices.Concat(before, changed))
	// The archive knows nothing current about a database that has just got the name in the scope.
	c.WholeCatalog = !maps.Equal(during.Databases, w.selection.Databases)
	withPackages := c.WholeCatalog || len(packages) > 0 || len(catalog.Only[*catalog.Extension](changed)) > 0
	ids := map[catalog.ID]bool{}
	for _, v := range changes {
		ids[catalog.DescriptorID(v.Key)] = true
	}
	if err := w.addEarlierVersions(h, m.Start, func(d catalog.Descriptor) bool {
		enters := during.hasData(d) && !w.selection.hasData(d)
		return c.WholeCatalog || ids[d.Head().ID] || enters || (withPackages && d.Kind() == catalog.ExtensionKind)
	}); err != nil {
		return err
	}
	if err := h.narrow(during, before); err != nil {
		return err
	}
	if c.Indexes, err = h.lifetimes(during, w.at, m.End); err != nil {
		return err
	}
	c.Indexes = slices.DeleteFunc(c.Indexes, func(ix archive.Index) bool {
		_, known := slices.BinarySearchFunc(w.prefixes, ix.Prefix, bytes.Compare)
		return known
	})
	if withPackages {
		if err := h.addPackages(ctx, during, w.at, m.End); err != nil {
			return err
		}
	}
	changes = slices.CompactFunc(changes, func(a, b kvpb.KeyValue) bool { return bytes.Equal(a.Key, b.Key) })
	if w.image, _, err = w.image.With(changes); err != nil {
		return err
	}
	w.selectObjects()
	return w.remember(changes)
}

// addEarlierVersions adds the wanted descriptors of the writer's image to a history, as versions at a timestamp.
func (w *segmentWriter) addEarlierVersions(h *history, at hlc.Timestamp, wanted func(catalog.Descriptor) bool) error {
	span := catalog.DescriptorSpan()
	for key, value := range w.stored {
		if key < string(span.Key) || key >= string(span.EndKey) {
			continue
		}
		if wanted(w.image.Get(catalog.DescriptorID([]byte(key)))) {
			if err := h.add(kvpb.KeyValue{Key: []byte(key), Value: value, Timestamp: at}); err != nil {
				return err
			}
		}
	}
	sortVersions(h.versions)
	return nil
}

// addDefinitionChanges adds the changes of settings, schedules and feeds in (w.at, end] to a history.
func (w *segmentWriter) addDefinitionChanges(ctx context.Context, h *history, end hlc.Timestamp) error {
	first := len(h.versions)
	for _, d := range definitionSpans(w.base.Scope) {
		if err := h.readDefinitions(ctx, d, w.at, end, w.stored); err != nil {
			return err
		}
	}
	err := w.remember(h.versions[first:])
	sortVersions(h.versions)
	return err
}

// exportChanges writes the data files of a segment on all nodes: some parts with changes, and the new indexes in c.
func (w *segmentWriter) exportChanges(
	ctx context.Context, task exportTask, parts []exportPart, c *archive.Contents,
) error {
	if len(c.Indexes) > 0 {
		snapshots, err := w.planExports(ctx, c.Indexes, 0)
		if err != nil {
			return err
		}
		parts = append(parts, snapshots...)
	}
	homes := make([]kvpb.NodeID, len(parts))
	for i, part := range parts {
		homes[i] = part.Node
	}
	err := w.job.Distribute(ctx, homes, jobs.TasksPerNode(), func(ctx context.Context, i int, on *jobs.Worker) error {
		for part := &parts[i]; len(part.Reads) > 0; {
			var rest exportPart
			next := task
			next.Reads = part.Reads
			if err := on.Call(ctx, &next, &rest); err != nil {
				return err
			}
			part.Reads, part.Files = rest.Reads, append(part.Files, rest.Files...)
		}
		return nil
	})
	for _, part := range parts {
		c.Files = append(c.Files, part.Files...)
	}
	return err
}
