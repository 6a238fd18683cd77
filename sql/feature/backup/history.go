package backup

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/txn"
)

// history holds the versions of descriptors, packages, definitions and sequence counters in memory, in the order of
// an archive.File. The caller must release it.
type history struct {
	memory   budget.Pool
	service  *Service
	versions []kvpb.KeyValue
	charged  int64
}

func (s *Service) newHistory(ctx context.Context) *history {
	return &history{service: s, memory: jobs.Memory(ctx)}
}

// charge accounts for a number of bytes, which may be negative.
func (h *history) charge(size int64) error {
	if size < 0 {
		h.memory.Shrink(-size)
	} else if err := h.memory.Grow(size); err != nil {
		return err
	}
	h.charged += size
	return nil
}

func (h *history) add(v kvpb.KeyValue) error {
	const overhead = 64
	if err := h.charge(int64(len(v.Key) + len(v.Value) + overhead)); err != nil {
		return err
	}
	v.Key, v.Value = bytes.Clone(v.Key), bytes.Clone(v.Value)
	h.versions = append(h.versions, v)
	return nil
}

func (h *history) release() { h.memory.Shrink(h.charged) }

// read adds the versions of a span that are visible at some time in [start, end]. The span must follow the earlier
// ones. It leaves out a version if redundant, which may be nil, holds for it and the next newer one that was kept.
func (h *history) read(
	ctx context.Context, span kvpb.Span, start, end hlc.Timestamp, redundant func(v, newer kvpb.KeyValue) bool,
) error {
	first := len(h.versions)
	for _, e := range []txn.Export{{Span: span, Since: start, Until: end}, {Span: span, Until: start}} {
		var last kvpb.KeyValue
		if err := h.service.each(ctx, e, func(v kvpb.KeyValue) error {
			if redundant != nil && bytes.Equal(v.Key, last.Key) && redundant(v, last) {
				return nil
			}
			last = v
			return h.add(v)
		}); err != nil {
			return err
		}
	}
	sortVersions(h.versions[first:])
	return nil
}

// each calls visit for all pairs of an export.
func (s *Service) each(ctx context.Context, e txn.Export, visit func(kvpb.KeyValue) error) error {
	for !e.Done() {
		rows, err := s.node.DB.Export(ctx, &e, pageBytes, nil)
		for i := 0; err == nil && i < len(rows); i++ {
			err = visit(rows[i])
		}
		if err != nil {
			return explainCollected(err)
		}
	}
	return nil
}

func sortVersions(versions []kvpb.KeyValue) {
	slices.SortFunc(versions, func(a, b kvpb.KeyValue) int {
		return cmp.Or(bytes.Compare(a.Key, b.Key), b.Timestamp.Compare(a.Timestamp))
	})
}

// in returns the versions in a span.
func (h *history) in(span kvpb.Span) []kvpb.KeyValue {
	find := func(key []byte) int {
		return sort.Search(len(h.versions), func(i int) bool { return bytes.Compare(h.versions[i].Key, key) >= 0 })
	}
	return h.versions[find(span.Key):find(span.EndKey)]
}

// visible returns the pairs of a span at a timestamp.
func (h *history) visible(span kvpb.Span, at hlc.Timestamp) (rows []kvpb.KeyValue) {
	var decided []byte
	for _, v := range h.in(span) {
		if v.Timestamp.LessEq(at) && !bytes.Equal(v.Key, decided) {
			decided = v.Key
			if v.Value != nil {
				rows = append(rows, v)
			}
		}
	}
	return rows
}

func (h *history) image(at hlc.Timestamp) (catalog.Image, error) {
	return h.service.node.Catalog.NewImage(h.visible(catalog.DescriptorSpan(), at))
}

// eachDescriptor calls visit with each version of each descriptor, and the timestamp of the version that replaced it or
// hlc.MaxTimestamp. visit may change v.
func (h *history) eachDescriptor(visit func(d catalog.Descriptor, v *kvpb.KeyValue, until hlc.Timestamp) error) error {
	all := h.in(catalog.DescriptorSpan())
	for i, v := range all {
		if v.Value == nil {
			continue
		}
		var stored catalog.Stored
		if err := stored.UnmarshalJSON(v.Value); err != nil {
			return err
		}
		until := hlc.MaxTimestamp
		if i > 0 && bytes.Equal(all[i-1].Key, v.Key) {
			until = all[i-1].Timestamp
		}
		if err := visit(stored.Descriptor, &all[i], until); err != nil {
			return err
		}
	}
	return nil
}

// descriptors returns all versions of all descriptors.
func (h *history) descriptors() (all []catalog.Descriptor, _ error) {
	err := h.eachDescriptor(func(d catalog.Descriptor, _ *kvpb.KeyValue, _ hlc.Timestamp) error {
		all = append(all, d)
		return nil
	})
	return all, err
}

// temporarySchemas is a set of IDs.
type temporarySchemas map[catalog.ID]bool

func (s temporarySchemas) add(all ...catalog.Descriptor) {
	for _, d := range all {
		if schema, ok := d.(*catalog.Schema); ok && schema.IsTemporary() {
			s[schema.ID] = true
		}
	}
}

// has reports whether d is one of the schemas, or a relation in one.
func (s temporarySchemas) has(d catalog.Descriptor) bool {
	r, ok := d.(catalog.Relation)
	return (ok && s[r.SchemaOf()]) || s[d.Head().ID]
}

// narrow removes the descriptors that are temporary or not selected. Unless the whole cluster is selected, it also
// removes the passwords of roles. others must include the schemas that the history lacks.
func (h *history) narrow(s selection, others []catalog.Descriptor) error {
	temporary, kept := temporarySchemas{}, map[string]bool{}
	temporary.add(others...)
	if err := h.eachDescriptor(func(d catalog.Descriptor, _ *kvpb.KeyValue, _ hlc.Timestamp) error {
		temporary.add(d)
		return nil
	}); err != nil {
		return err
	}
	err := h.eachDescriptor(func(d catalog.Descriptor, v *kvpb.KeyValue, _ hlc.Timestamp) (err error) {
		if temporary.has(d) {
			return nil
		}
		kept[string(v.Key)] = s.hasDefinition(d)
		if role, ok := d.(*catalog.Role); ok && s.Databases != nil {
			role.Password = ""
			v.Value, err = catalog.Stored{Descriptor: role}.MarshalJSON()
		}
		return err
	})
	h.versions = slices.DeleteFunc(h.versions, func(v kvpb.KeyValue) bool { return !kept[string(v.Key)] })
	return err
}

// write stores the versions as a file of the backup with an ID.
func (h *history) write(ctx context.Context, a archive.Archive, id string) (archive.File, error) {
	w := a.NewWriter(id)
	for _, v := range h.versions {
		if err := w.Add(v); err != nil {
			return archive.File{}, err
		}
	}
	return w.Finish(ctx)
}
