package pgcatalog

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// monitoringTables are statistics views about sessions. A counter that Cairn does not keep is NULL.
var monitoringTables = map[string]systemtable.Definition{
	"pg_stat_database": {
		Columns: `datid datname numbackends xact_commit xact_rollback tup_inserted tup_updated tup_deleted conflicts
			deadlocks sessions stats_reset`,
		Rows: databaseStatRows,
	},
	"pg_hba_file_rules": {
		Columns: "line_number type database user_name address netmask auth_method options rule_number",
		Rows:    authenticationRows,
	},
	"pg_ident_file_mappings": {
		Columns: "map_number line_number map_name sys_name pg_username",
		Rows:    identityMappingRows,
	},
	"pg_stat_ssl": {Columns: "pid ssl version cipher bits client_dn client_serial issuer_dn", Rows: sslRows},
	"pg_stat_xact_user_tables": {
		Columns: "relid schemaname relname n_tup_ins n_tup_upd n_tup_del", Lookups: "relid relname",
		Schema: "schemaname", Rows: transactionStatRows,
	},
}

func databaseStatRows(s *systemtable.Scan) error {
	databases, err := s.Resolver.Databases(s.Ctx)
	if err != nil || s.Session == nil {
		return err
	}
	connected := map[string]int64{}
	if s.Uses("numbackends") {
		for _, a := range s.Session.Activity(s.Ctx) {
			connected[a.Database]++
		}
	}
	for _, d := range databases {
		c := s.Session.DatabaseStatistics(d.ID)
		s.Emit(systemtable.ID(d.ID), types.String(d.Name), types.Int(connected[d.Name]), types.Int(c.Commits),
			types.Int(c.Rollbacks), types.Int(c.Inserted), types.Int(c.Updated), types.Int(c.Deleted), types.Int(0),
			types.Int(c.Deadlocks), types.Int(c.Sessions), types.Int(c.Since))
	}
	return nil
}

func authenticationRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	for i, r := range s.Session.AuthenticationRules() {
		s.Emit(types.Int(int64(r.Line)), types.String(r.Type), textsOrNull(r.Databases), textsOrNull(r.Users),
			systemtable.TextOrNull(r.Address), systemtable.TextOrNull(r.Netmask), systemtable.TextOrNull(r.Method),
			textsOrNull(r.Options), types.Int(int64(i+1)))
	}
	return nil
}

func sslRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	for _, a := range s.Session.Activity(s.Ctx) {
		if a.State == "" { // The user may not see the session's details.
			continue
		}
		info, bits := &catalog.TLSInfo{}, types.DNull
		if a.TLS != nil {
			info, bits = a.TLS, types.Int(int64(a.TLS.Bits))
		}
		serial, err := parsedOrNull(types.Numeric, info.Serial)
		if err != nil {
			return err
		}
		s.Emit(types.Int(int64(a.PID)), types.Bool(a.TLS != nil), systemtable.TextOrNull(info.Version),
			systemtable.TextOrNull(info.Cipher), bits, systemtable.TextOrNull(info.Subject), serial,
			systemtable.TextOrNull(info.Issuer))
	}
	return nil
}

// parsedOrNull returns the value of a type that has a text, or NULL if the text is empty.
func parsedOrNull(t *types.T, text string) (types.Datum, error) {
	if text == "" {
		return types.DNull, nil
	}
	return types.Parse(&types.Context{}, t, text)
}

func transactionStatRows(s *systemtable.Scan) error {
	tables, err := localTables(s)
	if err != nil || s.Session == nil {
		return err
	}
	changes := s.Session.TransactionChanges()
	for _, t := range tables {
		var c catalog.RowChanges
		if i := slices.IndexFunc(changes, func(c catalog.RowChanges) bool { return c.Table == t.ID }); i >= 0 {
			c = changes[i]
		}
		if !t.IsVirtual() {
			s.Emit(systemtable.ID(t.ID), s.SchemaName(t.Schema), types.String(t.Name), types.Int(c.Inserted),
				types.Int(c.Updated), types.Int(c.Deleted))
		}
	}
	return nil
}

func identityMappingRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	for i, m := range s.Session.IdentityMappings() {
		s.Emit(types.Int(int64(i+1)), types.Int(int64(m.Line)), types.String(m.Map), types.String(m.Identity),
			types.String(m.Role))
	}
	return nil
}
