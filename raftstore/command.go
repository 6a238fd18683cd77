package raftstore

// changesDescriptor reports whether the command is a split, a merge or an amendment of the descriptor.
func (c *Command) changesDescriptor() bool { return c.Split != nil || c.Merge != nil || c.Amend != nil }

// endsBatch reports whether the command's effects must be committed to the state engine before the next command is
// applied, because it changes the descriptor or inspects the state at its index.
func (c *Command) endsBatch() bool { return c.changesDescriptor() || c.Check != 0 }
