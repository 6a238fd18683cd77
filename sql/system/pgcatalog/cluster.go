package pgcatalog

import (
	"fmt"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// clusterTables describe cluster-wide objects and the running server.
var clusterTables = map[string]systemtable.Definition{
	"pg_database": {
		Columns: `oid datname datdba encoding datlocprovider datistemplate datallowconn datconnlimit dattablespace
			datcollate datctype datacl datfrozenxid datminmxid daticulocale datlocale datcollversion dathasloginevt`,
		Rows: databaseRows,
	},
	"pg_authid": {
		Columns: "oid rolname rolsuper rolinherit rolcreaterole rolcreatedb rolcanlogin rolreplication rolbypassrls " +
			"rolconnlimit rolpassword rolvaliduntil",
		Rows: authidRows,
	},
	"pg_roles": {
		Columns: "rolname rolsuper rolinherit rolcreaterole rolcreatedb rolcanlogin rolreplication rolconnlimit " +
			"rolpassword rolbypassrls oid rolvaliduntil rolconfig",
		Rows: rolesRows,
	},
	"pg_user": {Columns: "usename usesysid usecreatedb usesuper userepl usebypassrls passwd valuntil useconfig",
		Rows: func(s *systemtable.Scan) error {
			return userRows(s, func(*catalog.Role) string { return "********" })
		}},
	"pg_shadow": {Columns: "usename usesysid usecreatedb usesuper userepl usebypassrls passwd valuntil useconfig",
		Rows: func(s *systemtable.Scan) error {
			return userRows(s, func(r *catalog.Role) string { return r.Password })
		}},
	"pg_group":         {Columns: "groname grosysid grolist", Rows: groupRows},
	"pg_auth_members":  {Columns: "oid roleid member grantor admin_option inherit_option set_option", Rows: memberRows},
	"pg_shdescription": {Columns: "objoid classoid description", Rows: sharedDescriptionRows},
	"pg_tablespace":    {Columns: "oid spcname spcowner spcacl", Rows: tablespaceRows},
	"pg_settings": {
		Columns: `name setting unit category short_desc context vartype source boot_val reset_val pending_restart
			min_val max_val enumvals`,
		Rows: settingRows,
	},
	"pg_stat_activity": {
		Columns: `datid datname pid usesysid usename application_name client_addr client_port backend_start xact_start
			query_start state_change wait_event_type wait_event state backend_xid query backend_type`,
		Rows: activityRows,
	},
	"pg_cursors": {Columns: "name statement is_holdable is_binary is_scrollable creation_time", Rows: cursorRows},
	"pg_prepared_statements": {
		Columns: "name statement prepare_time parameter_types from_sql generic_plans custom_plans result_types",
		Rows:    preparedStatementRows,
	},
	"pg_prepared_xacts": {Columns: "transaction gid prepared owner database", Rows: preparedTransactionRows},
	"pg_locks": {
		Columns: `locktype database relation page tuple virtualxid transactionid classid objid objsubid
			virtualtransaction pid mode granted fastpath waitstart`,
		Rows: lockRows,
	},
}

func databaseRows(s *systemtable.Scan) error {
	owners, err := roleIDs(s)
	if err != nil {
		return err
	}
	databases, err := s.Resolver.Databases(s.Ctx)
	if err != nil {
		return err
	}
	frozen, err := frozenXID(s, "datfrozenxid")
	if err != nil {
		return err
	}
	const utf8 = 6
	for _, d := range databases {
		limit := int64(-1)
		if d.ConnLimit != nil {
			limit = int64(*d.ConnLimit)
		}
		s.Emit(systemtable.ID(d.ID), types.String(d.Name), systemtable.ID(owners[d.Owner]), types.Int(utf8),
			char(d.Locale.Provider),
			types.Bool(d.IsTemplate), types.Bool(!d.RefusesConnections), types.Int(limit),
			systemtable.ID(catalog.DefaultTablespaceID), types.String(d.Locale.Collate), types.String(d.Locale.CType),
			grantsOf(s, d),
			frozen, types.Int(1), systemtable.TextOrNull(d.Locale.Name), systemtable.TextOrNull(d.Locale.Name),
			systemtable.TextOrNull(d.Collation().Version()), types.Bool(d.HasLoginTriggers()))
	}
	return nil
}

// frozenXID returns the value of the named column, which says from where rows must be frozen to prevent a wraparound.
// They never must, so the value is recent, and monitoring tools find its age small.
func frozenXID(s *systemtable.Scan, column string) (types.Datum, error) {
	if s.Session == nil || !s.Uses(column) {
		return types.Int(0), nil
	}
	xid, err := s.Session.RecentTransactionID(s.Ctx)
	return types.Int(int64(uint32(xid))), err
}

func authidRows(s *systemtable.Scan) error {
	roles, err := s.Resolver.Roles(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range roles {
		s.Emit(systemtable.ID(r.ID), types.String(r.Name), types.Bool(r.Superuser), types.Bool(r.Inherit),
			types.Bool(r.CreateRole), types.Bool(r.CreateDB), types.Bool(r.Login), types.Bool(r.Replication),
			types.Bool(r.BypassRLS), types.Int(int64(r.ConnLimit)), systemtable.TextOrNull(r.Password), validUntil(r))
	}
	return nil
}

func validUntil(r *catalog.Role) types.Datum {
	if r.ValidUntil == nil {
		return types.DNull
	}
	return types.Int(*r.ValidUntil)
}

func rolesRows(s *systemtable.Scan) error {
	roles, err := s.Resolver.Roles(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range roles {
		s.Emit(types.String(r.Name), types.Bool(r.Superuser), types.Bool(r.Inherit), types.Bool(r.CreateRole),
			types.Bool(r.CreateDB), types.Bool(r.Login), types.Bool(r.Replication),
			types.Int(int64(r.ConnLimit)), types.String("********"), types.Bool(r.BypassRLS), systemtable.ID(r.ID),
			validUntil(r), textsOrNull(r.Settings[0]))
	}
	return nil
}

func userRows(s *systemtable.Scan, password func(*catalog.Role) string) error {
	roles, err := s.Resolver.Roles(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range roles {
		if r.Login {
			s.Emit(types.String(r.Name), systemtable.ID(r.ID), types.Bool(r.CreateDB), types.Bool(r.Superuser),
				types.Bool(r.Replication), types.Bool(r.BypassRLS), systemtable.TextOrNull(password(r)), validUntil(r),
				textsOrNull(r.Settings[0]))
		}
	}
	return nil
}

func groupRows(s *systemtable.Scan) error {
	roles, err := s.Resolver.Roles(s.Ctx)
	if err != nil {
		return err
	}
	for _, g := range roles {
		if g.Login {
			continue
		}
		var members []catalog.ID
		for _, r := range roles {
			for _, m := range r.MemberOf {
				if m.Role == g.Name {
					members = append(members, r.ID)
				}
			}
		}
		s.Emit(types.String(g.Name), systemtable.ID(g.ID),
			systemtable.Integers(types.ArrayTypeOf(types.OIDType), members))
	}
	return nil
}

func memberRows(s *systemtable.Scan) error {
	roles, err := s.Resolver.Roles(s.Ctx)
	if err != nil {
		return err
	}
	ids, err := roleIDs(s)
	if err != nil {
		return err
	}
	omitted := 0
	for _, r := range roles {
		for _, g := range r.MemberOf {
			isRestricted := !g.Set || (!g.Inherit && r.Inherit)
			if s.Resolver.Version() == types.Postgres15 && isRestricted {
				omitted++ // pg_dumpall 15 would turn it into a full membership.
				continue
			}
			s.Emit(systemtable.ID(g.OID), systemtable.ID(ids[g.Role]), systemtable.ID(r.ID),
				systemtable.ID(ids[g.Grantor]), types.Bool(g.Admin), types.Bool(g.Inherit), types.Bool(g.Set))
		}
	}
	if omitted > 0 {
		s.Session.Notice("WARNING", pgerror.Warning,
			fmt.Sprintf("%d role memberships are omitted, because PostgreSQL 15 lacks their options", omitted))
	}
	return nil
}

func sharedDescriptionRows(s *systemtable.Scan) error {
	databases, err := s.Resolver.Databases(s.Ctx)
	if err != nil {
		return err
	}
	for _, d := range databases {
		if d.Comment != "" {
			s.Emit(systemtable.ID(d.ID), catalog.PgDatabase.Datum(), types.String(d.Comment))
		}
	}
	roles, err := s.Resolver.Roles(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range roles {
		if r.Comment != "" {
			s.Emit(systemtable.ID(r.ID), catalog.PgAuthID.Datum(), types.String(r.Comment))
		}
	}
	return nil
}

func tablespaceRows(s *systemtable.Scan) error {
	all, err := catalog.SystemObjects(s.Ctx, s.Resolver, catalog.TablespaceKind)
	for _, t := range all {
		s.Emit(systemtable.ID(t.ID), types.String(t.Name), systemtable.ID(catalog.BootstrapSuperuserID), grantsOf(s, t))
	}
	return err
}

func settingRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	for _, x := range s.Session.ShownSettings() {
		s.Emit(types.String(x.Name), types.String(x.Value), systemtable.TextOrNull(x.Unit), types.String(x.Category),
			types.String(x.Description), types.String(x.Context), types.String(x.VarType), types.String(x.Source),
			types.String(x.Default), types.String(x.Reset), types.Bool(false), systemtable.TextOrNull(x.Minimum),
			systemtable.TextOrNull(x.Maximum), textsOrNull(x.Choices))
	}
	return nil
}

func activityRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	ids, err := databaseIDs(s)
	if err != nil {
		return err
	}
	users, err := roleIDs(s)
	if err != nil {
		return err
	}
	for _, a := range s.Session.Activity(s.Ctx) {
		xid := types.DNull
		if a.XID != 0 {
			xid = types.Int(int64(a.XID))
		}
		port, kind := types.Int(int64(a.ClientPort)), types.String("client backend")
		if a.State == "" { // The user may not see the session's details.
			port, kind = types.DNull, types.DNull
		}
		address, err := parsedOrNull(types.Inet, a.ClientAddress)
		if err != nil {
			return err
		}
		s.Emit(systemtable.ID(ids[a.Database]), types.String(a.Database), types.Int(int64(a.PID)),
			systemtable.ID(users[a.User]), types.String(a.User), types.String(a.ApplicationName),
			address, port, timestampOrNull(a.BackendStart),
			timestampOrNull(a.XactStart), timestampOrNull(a.QueryStart), timestampOrNull(a.StateChange),
			systemtable.TextOrNull(a.WaitEventType), systemtable.TextOrNull(a.WaitEvent),
			systemtable.TextOrNull(a.State), xid, types.String(a.Query), kind)
	}
	return nil
}

// timestampOrNull returns a timestamptz datum, or NULL for catalog.NoTime.
func timestampOrNull(t int64) types.Datum {
	if t == catalog.NoTime {
		return types.DNull
	}
	return types.Int(t)
}

func cursorRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	for _, c := range s.Session.Cursors() {
		s.Emit(types.String(c.Name), types.String(c.Statement), types.Bool(c.Hold), types.Bool(c.Binary),
			types.Bool(c.Scrollable), types.Int(c.Created))
	}
	return nil
}

func preparedStatementRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	for _, p := range s.Session.PreparedStatements() {
		results := types.DNull
		if p.Results != nil {
			results = systemtable.Integers(types.ArrayTypeOf(types.Regtype), p.Results)
		}
		s.Emit(types.String(p.Name), types.String(p.Statement), types.Int(p.Prepared),
			systemtable.Integers(types.ArrayTypeOf(types.Regtype), p.Parameters), types.Bool(p.FromSQL),
			types.Int(p.GenericPlans), types.Int(p.CustomPlans), results)
	}
	return nil
}

func preparedTransactionRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	name := func(id catalog.ID) types.Datum {
		if d := s.Descriptor(id); d != nil {
			return types.String(d.Head().Name)
		}
		return types.DNull
	}
	all, err := s.Session.PreparedTransactions(s.Ctx)
	for _, p := range all {
		s.Emit(types.Int(int64(uint32(p.XID))), types.String(p.Name), types.Int(p.Prepared), name(p.Owner),
			name(p.Database))
	}
	return err
}

func lockRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	ids, err := databaseIDs(s)
	if err != nil {
		return err
	}
	for _, l := range s.Session.Locks(s.Ctx) {
		database, relation, page, tuple, xid := types.DNull, types.DNull, types.DNull, types.DNull, types.DNull
		class, object, form := types.DNull, types.DNull, types.DNull
		switch l.Type {
		case "tuple":
			page, tuple = types.Int(l.Page), types.Int(l.Tuple)
			fallthrough
		case "relation":
			database, relation = systemtable.ID(ids[l.Database]), systemtable.ID(l.Relation)
		case "transactionid":
			xid = types.Int(int64(l.XID))
		case "advisory":
			database, form = systemtable.ID(l.Advisory.Database), types.Int(int64(l.Advisory.Form))
			class, object = types.Int(int64(uint32(l.Advisory.Number>>32))), types.Int(int64(uint32(l.Advisory.Number)))
		}
		s.Emit(types.String(l.Type), database, relation, page, tuple, systemtable.TextOrNull(l.Virtual), xid, class,
			object, form, types.String(strconv.Itoa(int(l.PID))+"/1"), types.Int(int64(l.PID)), types.String(l.Mode),
			types.Bool(l.Granted), types.Bool(false), timestampOrNull(l.WaitStart))
	}
	return nil
}
