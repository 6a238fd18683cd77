package catalog

// SequenceUse is the part of a session's state for one sequence that outlasts its transactions. See reserved.
type SequenceUse struct {
	ID                  ID
	Version             Version
	Next, Left, Current int64
	Defined             bool
}

// SequenceChanges lead from one SequenceState to another.
type SequenceChanges struct {
	// Discarded is set if all sequences are forgotten first.
	Discarded bool
	Changed   []SequenceUse
	Last      ID
}

// SharedSequences is the state that two nodes which take turns to run a session both know. Each has a copy.
type SharedSequences struct {
	changes int64
	uses    map[ID]SequenceUse
}

// Export returns what differs from the shared state, or nil, and updates that.
func (s *SequenceState) Export(shared *SharedSequences) *SequenceChanges {
	if shared.changes == s.changes {
		return nil
	}
	out := &SequenceChanges{Last: s.last}
	for id := range shared.uses {
		out.Discarded = out.Discarded || s.cached[id] == nil
	}
	for id, r := range s.cached {
		if use := (SequenceUse{id, r.version, r.next, r.left, r.current, r.defined}); out.Discarded || use != shared.uses[id] {
			out.Changed = append(out.Changed, use)
		}
	}
	shared.apply(out, s.changes)
	return out
}

// Import applies the result of Export on the other node.
func (s *SequenceState) Import(shared *SharedSequences, in *SequenceChanges) {
	if in.Discarded {
		clear(s.cached)
	}
	for _, use := range in.Changed {
		*s.change(use.ID) = reserved{
			version: use.Version, next: use.Next, left: use.Left, current: use.Current, defined: use.Defined,
		}
	}
	s.last, s.changes = in.Last, s.changes+1
	shared.apply(in, s.changes)
}

func (shared *SharedSequences) apply(c *SequenceChanges, changes int64) {
	if c.Discarded || shared.uses == nil {
		shared.uses = map[ID]SequenceUse{}
	}
	for _, use := range c.Changed {
		shared.uses[use.ID] = use
	}
	shared.changes = changes
}

// DropReserved forgets the values that the session has reserved, because the other node may have used them.
func (s *SequenceState) DropReserved() {
	for id := range s.cached {
		s.change(id).left = 0
	}
}
