package catalog

import "sync/atomic"

// Footprint records the relations and names that were resolved while a plan was made. It lets the plan outlive changes
// of other tables, views and sequences. A change of any other kind of object ends all footprints, because such objects
// are also reached through caches and affect resolution in many ways. A finished Footprint is safe for concurrent use.
type Footprint struct {
	began    uint64 // the epoch when recording began
	versions map[ID]Version
	names    map[nameKey]ID
	// unbounded is set if the plan may depend on objects that are not recorded.
	unbounded bool
	// verified is the latest epoch at which the footprint was found intact.
	verified atomic.Uint64
}

// Record calls resolve and returns the footprint of what it has resolved through x.
func (x *Transaction) Record(resolve func()) *Footprint {
	outer := x.footprint
	outer.unbound()
	f := &Footprint{began: x.base().epoch, versions: map[ID]Version{}, names: map[nameKey]ID{}}
	x.footprint = f
	defer func() { x.footprint = outer }()
	resolve()
	return f
}

// noteDescriptor, noteName and unbound do nothing if f is nil.
func (f *Footprint) noteDescriptor(id ID, d Descriptor) {
	if f == nil {
		return
	}
	if _, seen := f.versions[id]; !seen {
		f.versions[id] = versionOf(d)
	}
}

func (f *Footprint) noteName(k nameKey, owner ID) {
	if f == nil {
		return
	}
	if _, seen := f.names[k]; !seen {
		f.names[k] = owner
	}
}

func (f *Footprint) unbound() {
	if f != nil {
		f.unbounded = true
	}
}

// versionOf returns the version of a descriptor, or 0 if it is nil.
func versionOf(d Descriptor) Version {
	if d == nil {
		return 0
	}
	return d.Head().Version
}

// Intact reports whether everything in a footprint, which may be nil, is unchanged in the node's cache.
func (m *Manager) Intact(f *Footprint) bool {
	s := m.current.Load()
	if f == nil || f.unbounded || f.began < s.generalEpoch {
		return false
	}
	if f.verified.Load() == s.epoch {
		return true
	}
	for id, v := range f.versions {
		if versionOf(s.byID.get(id)) != v {
			return false
		}
	}
	for k, owner := range f.names {
		if s.names.get(k) != owner {
			return false
		}
	}
	f.verified.Store(s.epoch)
	return true
}
