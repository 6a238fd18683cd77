package pgcatalog

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

var publicationTables = map[string]systemtable.Definition{
	"pg_publication": {
		Columns: "oid pubname pubowner puballtables pubinsert pubupdate pubdelete pubtruncate pubviaroot",
		Rows:    publicationRows,
	},
	"pg_publication_rel":       {Columns: "oid prpubid prrelid prqual prattrs", Rows: publicationRelRows},
	"pg_publication_namespace": {Columns: "oid pnpubid pnnspid", Rows: publicationNamespaceRows},
	"pg_publication_tables":    {Columns: "pubname schemaname tablename attnames rowfilter", Rows: publishedTableRows},
	"pg_replication_slots": {
		Columns: `slot_name plugin slot_type datoid database temporary active active_pid restart_lsn confirmed_flush_lsn
			wal_status two_phase xmin catalog_xmin safe_wal_size conflicting failover synced invalidation_reason`,
		Rows: replicationSlotRows,
	},
	"pg_stat_replication": {
		Columns: `pid usesysid usename application_name client_addr client_port backend_start state sent_lsn write_lsn
			flush_lsn replay_lsn write_lag flush_lag replay_lag sync_priority sync_state reply_time`,
		Rows: replicationSenderRows,
	},
}

// publications returns the publications of the current database.
func publications(s *systemtable.Scan) []catalog.Publication {
	if d := s.Resolver.CurrentDatabase(); d != nil {
		return d.Publications
	}
	return nil
}

func publicationRows(s *systemtable.Scan) error {
	owners, err := roleIDs(s)
	for _, p := range publications(s) {
		s.Emit(systemtable.ID(p.OID), types.String(p.Name), systemtable.ID(owners[p.Owner]), types.Bool(p.AllTables),
			types.Bool(p.Insert), types.Bool(p.Update), types.Bool(p.Delete), types.Bool(p.Truncate),
			types.Bool(p.ViaRoot))
	}
	return err
}

// eachMembership visits the memberships of the current database's descriptors of one type.
func eachMembership[D catalog.Descriptor](s *systemtable.Scan, visit func(D, *catalog.Membership)) {
	for _, p := range publications(s) {
		for _, d := range catalog.Only[D](s.Find(catalog.Mentioning(p.OID))) {
			if m := catalog.MembershipsOf(d).In(p.OID); m != nil {
				visit(d, m)
			}
		}
	}
}

func publicationRelRows(s *systemtable.Scan) error {
	eachMembership(s, func(t *catalog.Table, m *catalog.Membership) {
		columns := types.DNull
		if m.Columns != nil {
			columns = systemtable.Integers(types.Int2Vector, t.AttributeNumbers(m.Columns))
		}
		s.Emit(systemtable.ID(m.OID), systemtable.ID(m.Publication), systemtable.ID(t.ID),
			m.Filter.NodeTree(), columns)
	})
	return nil
}

func publicationNamespaceRows(s *systemtable.Scan) error {
	eachMembership(s, func(schema *catalog.Schema, m *catalog.Membership) {
		s.Emit(systemtable.ID(m.OID), systemtable.ID(m.Publication), systemtable.ID(schema.ID))
	})
	return nil
}

func publishedTableRows(s *systemtable.Scan) error {
	if len(publications(s)) == 0 {
		return nil
	}
	relations, err := s.Resolver.Relations(s.Ctx)
	for _, p := range publications(s) {
		for _, how := range p.Tables(relations, s.Descriptor) {
			var names []types.Datum
			for _, c := range how.As.VisibleColumns() {
				isChosen := how.Columns == nil || slices.Contains(how.Columns, c.ID)
				// Version 15 also lists the generated columns, although it does not publish them.
				if isChosen && (c.Generated == "" || s.Resolver.Version() == types.Postgres15) {
					names = append(names, types.String(c.Name))
				}
			}
			s.Emit(types.String(p.Name), s.SchemaName(how.As.Schema), types.String(how.As.Name),
				types.ArrayOf(types.NewArray(types.Name, names)), s.Expression("rowfilter", how.Filter, how.As.ID))
		}
	}
	return err
}

func lsn(position uint64) types.Datum { return types.Datum{I: int64(position), Null: position == 0} }

func replicationSlotRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	slots, err := s.Session.ReplicationSlots(s.Ctx)
	for _, slot := range slots {
		database, status, restart, reason := types.DNull, "reserved", slot.Confirmed, types.DNull
		if d := s.Descriptor(slot.Database); d != nil {
			database = types.String(d.Head().Name)
		}
		if slot.Lost {
			status, restart, reason = "lost", 0, types.String("wal_removed")
		}
		s.Emit(types.String(slot.Name), types.String(slot.Plugin), types.String("logical"),
			systemtable.ID(slot.Database), database, types.Bool(slot.Temporary), types.Bool(slot.PID != 0),
			types.Datum{I: int64(slot.PID), Null: slot.PID == 0}, lsn(restart), lsn(slot.Confirmed),
			types.String(status), types.Bool(false), types.DNull, types.DNull, types.DNull, types.Bool(false),
			types.Bool(false), types.Bool(false), reason)
	}
	return err
}

// replicationSenderRows shows the details of a sender only to the roles that may see its activity.
func replicationSenderRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	slots, err := s.Session.ReplicationSlots(s.Ctx)
	if err != nil ||
		!slices.ContainsFunc(slots, func(slot catalog.ReplicationSlot) bool { return slot.Sender != nil }) {
		return err
	}
	rights, err := s.Rights()
	if err != nil {
		return err
	}
	roles, err := roleIDs(s)
	for _, a := range s.Session.Activity(s.Ctx) {
		i := slices.IndexFunc(slots, func(r catalog.ReplicationSlot) bool { return r.PID == a.PID && r.Sender != nil })
		if i < 0 {
			continue
		}
		row := []types.Datum{
			types.Int(int64(a.PID)), systemtable.ID(roles[a.User]), types.String(a.User),
			types.String(a.ApplicationName),
		}
		address, err := parsedOrNull(types.Inet, a.ClientAddress)
		if err != nil {
			return err
		}
		details := senderDetails(&a, address, slots[i].Sender)
		if !rights.Has(catalog.ReadAllStats) {
			details = slices.Repeat([]types.Datum{types.DNull}, len(details))
		}
		s.Emit(append(row, details...)...)
	}
	return err
}

func senderDetails(a *catalog.Activity, address types.Datum, r *catalog.ReplicationSender) []types.Datum {
	state := "streaming"
	if r.CatchingUp {
		state = "catchup"
	}
	row := []types.Datum{
		address, types.Int(int64(a.ClientPort)), timestampOrNull(a.BackendStart), types.String(state),
		lsn(r.Sent), lsn(r.Written), lsn(r.Flushed), lsn(r.Replayed),
	}
	for _, micros := range r.Lags {
		lag := types.DNull
		if micros > 0 {
			lag = types.IntervalOf(datetime.Interval{Micros: micros})
		}
		row = append(row, lag)
	}
	return append(row, types.Int(0), types.String("async"), types.Datum{I: r.ReplyTime, Null: r.ReplyTime == 0})
}
