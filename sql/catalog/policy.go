package catalog

import "slices"

// Policy is a row-level security policy of a table; see CREATE POLICY in the PostgreSQL manual.
type Policy struct {
	OID         ID            `json:"oid"`
	Name        string        `json:"name"`
	Command     PolicyCommand `json:"command"`
	Restrictive bool          `json:"restrictive,omitempty"`
	// Roles are those that the policy applies to. PUBLIC is the empty name.
	Roles []string `json:"roles"`
	// Using is the condition on existing rows and Check that on new ones. Each is empty or has the form
	// "SELECT FROM table WHERE condition", so that it may have subqueries.
	Using   StoredSQL `json:"using,omitempty"`
	Check   StoredSQL `json:"check,omitempty"`
	Comment string    `json:"comment,omitempty"`
}

func (p *Policy) part() Part {
	return newPart("policy", PgPolicy, p.OID, &p.Name, &p.Comment)
}

func (p *Policy) unshare() { p.Roles = slices.Clone(p.Roles) }

func (p *Policy) addEdges(e *edges, table Descriptor) {
	self := p.part().Address
	e.add(self, AddressOf(table), AutomaticDependency)
	e.onSQL(self, table.Head().ID, NormalDependency, p.Using)
	e.onSQL(self, table.Head().ID, NormalDependency, p.Check)
}

// PolicyCommand is the kind of statement that a policy applies to, as pg_policy.polcmd has it.
type PolicyCommand byte

// The commands.
const (
	AllCommands   PolicyCommand = '*'
	SelectCommand PolicyCommand = 'r'
	InsertCommand PolicyCommand = 'a'
	UpdateCommand PolicyCommand = 'w'
	DeleteCommand PolicyCommand = 'd'
)

// PolicyCommands maps the commands to their keywords.
var PolicyCommands = map[PolicyCommand]string{
	AllCommands: "ALL", SelectCommand: "SELECT", InsertCommand: "INSERT", UpdateCommand: "UPDATE",
	DeleteCommand: "DELETE",
}

// PolicyNamed returns one of the table's policies, or nil.
func (t *Table) PolicyNamed(name string) *Policy {
	if i := slices.IndexFunc(t.Policies, func(p Policy) bool { return p.Name == name }); i >= 0 {
		return &t.Policies[i]
	}
	return nil
}

// SubjectToRowSecurity reports whether row-level security limits the rows of a table that the role may use.
func (r *Rights) SubjectToRowSecurity(t *Table) bool {
	t = r.currentTable(t)
	if !t.RowSecurity || r.Superuser() || r.attributes().BypassRLS {
		return false
	}
	return t.ForceRowSecurity || !r.Owns(t)
}

// Policies returns the policies of a table that apply to the role.
func (r *Rights) Policies(t *Table) []Policy {
	return slices.DeleteFunc(slices.Clone(r.currentTable(t).Policies), func(p Policy) bool {
		return !slices.ContainsFunc(p.Roles, r.inherits)
	})
}

// currentTable returns the version of a table whose row-level security policies must be enforced. That is t itself,
// except in a historical (AS OF SYSTEM TIME) transaction, where the table's present policies apply.
func (r *Rights) currentTable(t *Table) *Table {
	if now, ok := r.current(t).(*Table); ok {
		return now
	}
	return t
}
