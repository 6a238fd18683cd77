package catalog

import (
	"slices"
	"strings"
)

// AuditParameter is the storage parameter that selects the accesses to a table for the audit log.
const AuditParameter = "audit"

// AuditLevel is a value of AuditParameter. A higher one includes the lower ones.
type AuditLevel int

// The levels, in the order of AuditLevels.
const (
	AuditNone AuditLevel = iota
	AuditWrites
	AuditAll
)

// AuditLevels are the names of the levels.
var AuditLevels = []string{"none", "writes", "all"}

// Access is a way to use the rows of a table.
type Access string

// The kinds of accesses.
const (
	ReadAccess  Access = "read"
	WriteAccess Access = "write"
	// StatisticsAccess reads the sample values in pg_stats.
	StatisticsAccess Access = "statistics"
)

// Includes reports whether accesses of a kind are recorded at level l.
func (l AuditLevel) Includes(a Access) bool {
	return l == AuditAll || l == AuditWrites && a == WriteAccess
}

// AuditLevel returns the table's level. t may be nil.
func (t *Table) AuditLevel() AuditLevel {
	if t == nil {
		return AuditNone
	}
	name, ok := t.Parameter(AuditParameter)
	if !ok {
		return AuditNone
	}
	return AuditLevel(max(slices.Index(AuditLevels, strings.ToLower(name)), 0))
}

// SetAuditLevel changes the table's level.
func (t *Table) SetAuditLevel(l AuditLevel) {
	if l == t.AuditLevel() {
		return
	}
	t.Parameters = slices.DeleteFunc(slices.Clone(t.Parameters),
		func(setting string) bool { return strings.HasPrefix(setting, AuditParameter+"=") })
	if l != AuditNone {
		t.Parameters = append(t.Parameters, AuditParameter+"="+AuditLevels[l])
	}
}

// NameOf returns the name of a descriptor in the node's cache, or "".
func (m *Manager) NameOf(id ID) string {
	d := m.current.Load().byID.get(id)
	if d == nil {
		return ""
	}
	return d.Head().Name
}

// AuditLevel returns the level of the newest version of a table, or AuditNone if there is no such table.
func (m *Manager) AuditLevel(table ID) AuditLevel {
	return m.Table(table).AuditLevel()
}
