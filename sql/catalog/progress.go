package catalog

import "sync"

// Progress describes how far a long command has come, for the pg_stat_progress_* views.
type Progress struct {
	// Command is ANALYZE, VACUUM, COPY FROM, COPY TO, or CREATE INDEX or REINDEX, optionally with CONCURRENTLY.
	Command string
	// Phase is one of the phases that section 28.4 of PostgreSQL's manual lists for the command. COPY has none.
	Phase string
	// Relation is 0 for the COPY of a query, and Index is 0 until an index has been defined.
	Relation, Index ID
	// Rows and Bytes count what has been processed.
	Rows, Bytes int64
	// Skipped counts the rows that COPY has left out because of ON_ERROR.
	Skipped int64
}

// ProgressMeter publishes the Progress of a command to other sessions. It is safe for concurrent use.
type ProgressMeter struct {
	mu       sync.Mutex // guards progress
	progress Progress
}

// Update calls change with the progress. It does nothing if m is nil.
func (m *ProgressMeter) Update(change func(*Progress)) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.progress)
}

// SetPhase changes the phase. It does nothing if m is nil.
func (m *ProgressMeter) SetPhase(phase string) { m.Update(func(p *Progress) { p.Phase = phase }) }

// Add counts processed rows and bytes. It does nothing if m is nil.
func (m *ProgressMeter) Add(rows, bytes int) {
	m.Update(func(p *Progress) {
		p.Rows += int64(rows)
		p.Bytes += int64(bytes)
	})
}

// Read returns a copy of the progress, or nil if m is nil.
func (m *ProgressMeter) Read() (current *Progress) {
	m.Update(func(p *Progress) { current = new(*p) })
	return current
}
