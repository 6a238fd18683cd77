package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Publication is a set of tables whose changes logical replication sends; see CREATE PUBLICATION in the PostgreSQL
// manual. It is part of its database's descriptor. Each table and schema lists its own memberships, so that they end
// when it is dropped.
type Publication struct {
	OID       ID     `json:"oid"`
	Name      string `json:"name"`
	Owner     string `json:"owner"`
	AllTables bool   `json:"allTables,omitempty"`
	Insert    bool   `json:"insert,omitempty"`
	Update    bool   `json:"update,omitempty"`
	Delete    bool   `json:"delete,omitempty"`
	Truncate  bool   `json:"truncate,omitempty"`
	// ViaRoot is publish_via_partition_root.
	ViaRoot bool   `json:"viaRoot,omitempty"`
	Comment string `json:"comment,omitempty"`
}

func (p *Publication) part() Part {
	return newPart("publication", PgPublication, p.OID, &p.Name, &p.Comment).withOwner(&p.Owner)
}

// Membership makes a table or a schema a part of a publication.
type Membership struct {
	OID         ID `json:"oid"`
	Publication ID `json:"publication"`
	// Columns is the column list in ascending order, or nil for all columns. It is never changed in place.
	Columns []ColumnID `json:"columns,omitempty"`
	// Filter is the SQL text of the row filter, or "".
	Filter StoredSQL `json:"filter,omitempty"`
}

// Memberships lists the publications of a table or a schema.
type Memberships []Membership

// In returns the membership in a publication, or nil.
func (ms Memberships) In(publication ID) *Membership {
	if i := slices.IndexFunc(ms, func(m Membership) bool { return m.Publication == publication }); i >= 0 {
		return &ms[i]
	}
	return nil
}

// MembershipsOf returns the memberships of a table or a schema, and nil for any other descriptor.
func MembershipsOf(d Descriptor) *Memberships {
	switch d := d.(type) {
	case *Table:
		return &d.Publications
	case *Schema:
		return &d.Publications
	}
	return nil
}

// PublicationNamed returns the publication with a name, or nil.
func (d *Database) PublicationNamed(name string) *Publication {
	if i := slices.IndexFunc(d.Publications, func(p Publication) bool { return p.Name == name }); i >= 0 {
		return &d.Publications[i]
	}
	return nil
}

// Getter returns the descriptor with an ID, or nil. It takes no lock.
type Getter func(ID) Descriptor

// GetterOf returns a Getter that searches f. It keeps the first error in *failed.
func GetterOf(ctx context.Context, f Finder, failed *error) Getter {
	return func(id ID) Descriptor {
		found, err := f.Find(ctx, WithOID(id))
		*failed = cmp.Or(*failed, err)
		if i := slices.IndexFunc(found, func(d Descriptor) bool { return d.Head().ID == id }); i >= 0 {
			return found[i]
		}
		return nil
	}
}

// IsPermanentTable reports whether t is a user's table that is neither temporary nor a materialized view.
func IsPermanentTable(t *Table, get Getter) bool {
	if t.ID < FirstUserID || t.IsVirtual() || t.View != nil || t.Query != "" || t.Foreign != nil {
		return false
	}
	schema, ok := get(t.Schema).(*Schema)
	return ok && !schema.IsTemporary()
}

// IsPublishable reports whether a table can be part of a publication.
func IsPublishable(t *Table, get Getter) bool { return !t.Unlogged && IsPermanentTable(t, get) }

// Published describes how a publication sends the rows of a table.
type Published struct {
	// As is the table under whose name and columns the rows are sent. That is the table itself or, with ViaRoot, the
	// ancestor that is Level steps above it.
	As    *Table
	Level int
	// Membership has the column list and the row filter in terms of As. It is empty if there are none.
	Membership
}

// Publishes reports whether and how the publication sends the rows of a table.
func (p *Publication) Publishes(t *Table, get Getter) (how Published, ok bool) {
	if !IsPublishable(t, get) {
		return how, false
	}
	for level, ancestor := 0, t; ancestor != nil; level++ {
		schema, _ := get(ancestor.Schema).(*Schema)
		inSchema := schema != nil && schema.Publications.In(p.OID) != nil
		own := ancestor.Publications.In(p.OID)
		if p.AllTables || inSchema || own != nil {
			if ok = true; level == 0 || p.ViaRoot {
				how = Published{As: ancestor, Level: level}
				if own != nil && !inSchema {
					how.Membership = *own
				}
			}
		}
		if !ancestor.IsPartition() {
			break
		}
		ancestor, _ = get(ancestor.Parents[0]).(*Table)
	}
	how.As = cmp.Or(how.As, t)
	return how, ok
}

// PublishedColumns returns the columns that are sent, in the order of the table. They exclude generated columns.
func (p *Published) PublishedColumns() (ids []ColumnID) {
	for _, c := range p.As.VisibleColumns() {
		if c.Generated == "" && (p.Columns == nil || slices.Contains(p.Columns, c.ID)) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// Tables returns the rows of pg_publication_tables for a publication, given all relations of its database.
func (p *Publication) Tables(relations []Relation, get Getter) (all []Published) {
	for _, t := range Only[*Table](relations) {
		// With ViaRoot, a partition is listed as its ancestor. Otherwise only tables that store rows are listed.
		mayBeListed := p.ViaRoot || !t.IsPartitioned()
		if how, ok := p.Publishes(t, get); ok && how.Level == 0 && mayBeListed {
			all = append(all, how)
		}
	}
	return all
}

// The bits of Table.TruncatedWith.
const (
	TruncateCascade = 1 << iota
	TruncateRestartIdentity
)

// The values of Table.ReplicaIdentity other than the default.
const (
	IdentityFull    = 'f'
	IdentityNothing = 'n'
	IdentityIndex   = 'i'
)

// ReplicaIndex returns the index whose key identifies a row to a subscriber, or nil if there is none.
func (t *Table) ReplicaIndex() *Index {
	for _, ix := range t.Keys() {
		isDefault := t.ReplicaIdentity == 0 && ix.Primary && !ix.Deferrable
		isChosen := t.ReplicaIdentity == IdentityIndex && ix.ReplicaIdentity
		if isDefault || isChosen {
			return ix
		}
	}
	return nil
}

// ReplicaColumns returns the columns of the table's replica identity, or nil if it has none.
func (t *Table) ReplicaColumns() (ids []ColumnID) {
	if t.ReplicaIdentity == IdentityFull {
		return (&Published{As: t}).PublishedColumns()
	}
	if ix := t.ReplicaIndex(); ix != nil {
		for _, c := range ix.Columns {
			ids = append(ids, c.Column)
		}
	}
	return ids
}

// ReplicationSlot is a row of pg_replication_slots. Positions are LSNs, and times are in microseconds since 2000.
type ReplicationSlot struct {
	Name, Plugin string
	Database     ID
	Temporary    bool
	// PID is the session that uses the slot, or 0.
	PID       int32
	Confirmed uint64
	// Lost is set if the changes after Confirmed are no longer retained.
	Lost bool
	// Sender is nil unless the slot is being streamed.
	Sender *ReplicationSender
}

// ReplicationSender is the state of a session that streams a slot, as pg_stat_replication shows it.
type ReplicationSender struct {
	Sent     uint64 `json:"sent"`
	Written  uint64 `json:"written"`
	Flushed  uint64 `json:"flushed"`
	Replayed uint64 `json:"replayed"`
	// ReplyTime is that of the client's last status update, or 0. The lags are the ages of Written, Flushed and
	// Replayed at that time, in microseconds.
	ReplyTime  int64    `json:"replyTime"`
	Lags       [3]int64 `json:"lags"`
	CatchingUp bool     `json:"catchingUp,omitempty"`
}

// CheckReplicaIdentity returns an error if a publication sends the updates or deletions of a table, but a subscriber
// could not find the rows. The error is 55000 without a replica identity, and 42P10 if a column list omits a part of
// it.
//
// Unlike in PostgreSQL, a row filter may use any column, because the stream always has the whole old row.
func CheckReplicaIdentity(ctx context.Context, r Resolver, t *Table, event TriggerEvents) (err error) {
	database := r.CurrentDatabase()
	if database == nil || len(database.Publications) == 0 || t.IsPartitioned() {
		return nil
	}
	verb, action, gerund := "update", "updates", "updating"
	if event == OnDelete {
		verb, action, gerund = "delete from", "deletes", "deleting from"
	}
	get, identity := GetterOf(ctx, r, &err), t.ReplicaColumns()
	for i := range database.Publications {
		p := &database.Publications[i]
		publishesEvent := p.Update
		if event == OnDelete {
			publishesEvent = p.Delete
		}
		if !publishesEvent {
			continue
		}
		switch how, ok := p.Publishes(t, get); {
		case !ok:
		case identity == nil:
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot %s table %q because it does not have a replica identity and publishes %s",
				verb, t.Name, action).
				WithHint("To enable %s the table, set REPLICA IDENTITY using ALTER TABLE.", gerund)
		case how.Columns != nil && slices.ContainsFunc(how.As.ColumnsLike(t, identity), func(id ColumnID) bool {
			return !slices.Contains(how.Columns, id)
		}):
			return pgerror.Newf(pgerror.InvalidColumnReference, "cannot %s table %q", verb, t.Name).
				WithDetail("Column list used by the publication does not cover the replica identity.")
		}
	}
	return err
}
