package catalog

// Pin replaces the hints of all statements with one query ID in a database. It is part of the database's descriptor, so
// that a change is transactional, invalidates the cached plans of all nodes, and is included in backups.
type Pin struct {
	QueryID int64 `json:"queryID,string"`
	// PlanID is the plan from which Hints were derived, or 0 if a user wrote them.
	PlanID int64  `json:"planID,string"`
	Hints  string `json:"hints"`
	// By is the name that the pinning role had at the time At, a timestamptz.
	By string `json:"by"`
	At int64  `json:"at"`
}

// Pin returns the pin of a statement, or nil.
func (d *Database) Pin(queryID int64) *Pin {
	for i := range d.Pins {
		if d.Pins[i].QueryID == queryID {
			return &d.Pins[i]
		}
	}
	return nil
}
