package sql

import (
	"cmp"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Session.account covers everything that a client can make its session retain: messages, syntax trees, prepared
// statements, portals, savepoints, settings, variables and advisory locks. Each of these objects records how many bytes
// are charged for it. Running queries take their memory from the same budget, Session.memory.

const (
	// sessionAllowance is the memory that a session may use without charging the budget. It lets small statements, such
	// as ROLLBACK or pg_cancel_backend, run while other sessions have exhausted the node's memory.
	sessionAllowance = 1 << 20
	// maxIdleBytes limits the plans and operators that a session caches for later executions.
	maxIdleBytes = 8 << 20
	// maxShownQuery is the length in bytes at which pg_stat_activity truncates a statement.
	maxShownQuery = 64 << 10
	// maxSettingLength bounds the value of a built-in setting, because such values are parsed and copied to many
	// places.
	maxSettingLength = 64 << 10
	// maxCustomSettings bounds the names such as "app.user", because each change copies the map of all settings.
	maxCustomSettings = 10_000
)

// These are the estimated sizes of objects in bytes, excluding their strings and values.
const (
	statementBytes    = 512
	portalBytes       = 1024
	savepointBytes    = 512
	settingBytes      = 96
	advisoryLockBytes = 1024
)

// Memory returns the account to which the connection charges its buffers. Only the session's goroutine may use it.
func (s *Session) Memory() *types.Account { return &s.held }

// add registers a prepared statement under its name, replacing any other of that name.
func (s *Session) keepStatement(p *prepared) error {
	p.kept, p.treeBytes = true, int64(len(p.name))+p.sourceBytes()
	if err := s.chargeStatement(p, p.cached); err != nil {
		return err
	}
	s.forgetStatement(p.name)
	s.prepared[p.name] = p
	return nil
}

// sourceBytes returns the size of a statement's syntax tree and of the query string that it keeps alive.
func (p *prepared) sourceBytes() int64 {
	if len(p.text) <= maxCachedText {
		return cachedTreeBytes(p.statement.Text) + int64(len(p.text))
	}
	return statementBytes + p.dialect.grammar().TreeBytes(p.statement.Text) + int64(len(p.text)-len(p.statement.Text))
}

// charge charges the memory of a prepared statement with the given plan, which may be nil.
func (s *Session) chargeStatement(p *prepared, c *cachedPlan) error {
	if p.treeBytes == 0 {
		return nil
	}
	bytes := p.treeBytes
	if c != nil {
		bytes += c.plan.Bytes
	}
	return s.held.Resize(&p.bytes, bytes)
}

// remove removes a prepared statement, if it exists.
func (s *Session) forgetStatement(name string) {
	p := s.prepared[name]
	if p == nil {
		return
	}
	delete(s.prepared, name)
	// Named portals are already charged for their statement. The unnamed portal inherits the charge.
	if portal := s.portals[""]; portal != nil && portal.prepared == p {
		portal.inherited, p.bytes = p.bytes, 0
	}
	s.held.Release(&p.bytes)
	s.idleBytes -= p.idleBytes
	p.kept, p.treeBytes, p.idleBytes = false, 0, 0
}

// charge charges the current memory use of a portal that outlives the current protocol message.
func (s *Session) chargePortal(p *portal) error {
	bytes := portalBytes + int64(len(p.name)) + parameterBytes(p.parameters)
	if p.name != "" {
		bytes += p.statementBytes
		if p.executable != nil {
			bytes += p.executable.Bytes()
		}
	}
	return s.held.Resize(&p.bytes, bytes)
}

// chargeRow charges the row that COPY TO is building. A row may repeat a large value in each of its columns.
func (s *Session) chargeRow(bytes int) error {
	if int64(bytes) <= s.rowBytes {
		return nil
	}
	return cmp.Or(s.types.Ctx.Err(), s.held.Resize(&s.rowBytes, int64(bytes)))
}

func parameterBytes(parameters []types.Datum) (bytes int64) {
	for _, d := range parameters {
		bytes += types.DatumBytes + d.Size()
	}
	return bytes
}

// noteIdle records the size of a statement whose operators have finished and are cached for its next execution. They
// still refer to the parameters of the last execution.
func (s *Session) noteIdle(p *prepared, parameters []types.Datum) {
	if !p.kept {
		return
	}
	bytes := p.executable.Bytes() + parameterBytes(parameters)
	if p.treeBytes == 0 { // The statement belongs to a cached simple query, whose plan is not charged elsewhere.
		bytes += p.executable.Plan().Bytes
	}
	s.idleBytes += bytes - p.idleBytes
	p.idleBytes = bytes
}

// trimIdle drops what the session keeps only for speed, if that has become too much. It also lets go of the text of a
// large statement. No statement may be running.
func (s *Session) trimIdle() {
	if len(s.query) > maxShownQuery {
		s.query = ""
	}
	s.rows = Rows{}
	if s.idleBytes <= maxIdleBytes {
		return
	}
	clear(s.texts)
	for _, p := range s.prepared {
		if p.idleBytes = 0; !p.busy {
			p.executable = nil
		}
	}
	s.idleBytes = 0
}

// shownText returns the part of a statement that pg_stat_activity shows.
func shownText(text string) string {
	if len(text) <= maxShownQuery {
		return text
	}
	return strings.Clone(strings.ToValidUTF8(text[:maxShownQuery], ""))
}

// size returns the memory used by the current values and by the names of custom settings.
func (s *Session) settingsSize() int64 {
	bytes := s.current.bytes + s.customSettingBytes
	if s.lasting != s.current {
		bytes += s.lasting.bytes
	}
	return bytes
}

// reserve charges the memory of a value that is about to be set. Session.applySettings releases any excess.
func (s *Session) reserveSetting(g *setting, value string) error {
	if len(value) > maxSettingLength && !isCustomSetting(g.name) {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "value for parameter \"%s\" is longer than %d bytes", g.name,
			maxSettingLength)
	}
	if len(s.customSettings) >= maxCustomSettings && isCustomSetting(g.name) && !s.customSettings[lower(g.name)] {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "a session can have at most %d custom settings",
			maxCustomSettings)
	}
	return cmp.Or(s.types.Ctx.Err(), s.held.Resize(&s.settingsBytes, s.settingsSize()+settingSize(g.name, value)))
}

// chargeSavepoint charges a savepoint that is about to be added, including the settings that it keeps alive.
func (s *Session) chargeSavepoint(p *savepoint) error {
	bytes := savepointBytes + int64(len(p.name))
	if n := len(s.tx.savepoints); n == 0 || s.tx.savepoints[n-1].current != p.current {
		bytes += s.settingsSize()
	}
	return s.held.Resize(&p.bytes, bytes)
}

// truncateSavepoints removes all savepoints except the first n.
func (s *Session) truncateSavepoints(n int) {
	removed := s.tx.savepoints[n:]
	for i := range removed {
		s.held.Release(&removed[i].bytes)
	}
	clear(removed)
	if s.tx.savepoints = s.tx.savepoints[:n]; n == 0 && cap(s.tx.savepoints) > maxKeptSavepoints {
		s.tx.savepoints = nil
	}
}

// maxKeptSavepoints is the capacity up to which the list of savepoints is reused by the next transaction.
const maxKeptSavepoints = 64
