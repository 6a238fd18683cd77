// Package pgcatalog implements pg_catalog: the system catalogs of PostgreSQL 15 to 17, as far as psql, pg_dump,
// drivers and ORMs query them. Each catalog is a virtual table over the descriptors of sql/catalog. Importing the
// package registers the tables.
//
//	relations.go     pg_class, pg_attribute, pg_attrdef, pg_namespace, pg_tables, pg_views, ...
//	indexes.go       pg_index, pg_indexes
//	constraints.go   pg_constraint
//	sequences.go     pg_sequence, pg_sequences
//	descriptions.go  pg_description
//	depend.go        pg_depend
//	opclass.go       pg_opclass, pg_opfamily, pg_amop, pg_amproc
//	types.go         pg_type, pg_proc, pg_operator, ...
//	extensions.go    pg_extension, pg_available_extensions, ...
//	statistics.go    pg_stats, pg_stat_user_tables, ...
//	extended_statistics.go pg_stats_ext, pg_statistic_ext_data, ...
//	progress.go      pg_stat_progress_*
//	conversions.go   pg_conversion
//	gaps.txt         why the other tables are empty, and the other columns NULL
//	large_objects.go pg_largeobject, pg_largeobject_metadata
//	monitoring.go    pg_stat_database, pg_stat_ssl, ...
//	views.sql        the views that are queries of others, such as pg_stat_user_indexes
//	cluster.go       pg_database, pg_roles, pg_settings, pg_stat_activity, ...
//	security.go      pg_default_acl, pg_db_role_setting, pg_policy, ...
//	triggers.go      pg_trigger
//	event_triggers.go pg_event_trigger
//	objects.go       the types and identities of objects, for event triggers
//	rules.go         pg_rewrite, pg_rules
//	subscriptions.go pg_subscription, pg_subscription_rel, pg_stat_subscription, ...
//	hierarchy.go     pg_inherits, pg_partitioned_table
//	textsearch.go    pg_ts_config, pg_ts_dict, ...
//
// The OID of an object is the ID of its descriptor. An object without a descriptor, such as a column default, gets an
// OID that is derived from its owner's.
package pgcatalog

import (
	_ "embed"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
)

//go:embed columns.tsv
var columns string

//go:embed views.sql
var views string

//go:embed gaps.txt
var gaps string

// systemCatalogs are the tables of pg_catalog by name.
var systemCatalogs = register()

func register() map[string]*catalog.Table {
	definitions := map[string]systemtable.Definition{}
	for _, group := range []map[string]systemtable.Definition{
		relationTables, typeTables, operatorClassTables, clusterTables, statisticsTables, subscriptionTables,
		textSearchTables, securityTables, triggerTables, ruleTables, eventTriggerTables, extensionTables,
		publicationTables, progressTables, extendedStatisticsTables, foreignDataTables,
		hierarchyTables, largeObjectTables, monitoringTables, systemtable.Views(views),
	} {
		for name, d := range group {
			definitions[name] = d
		}
	}
	return systemtable.Register(catalog.PgCatalogSchemaName, columns, gaps, definitions)
}

// heapMethod is the OID of the access method of tables.
const heapMethod = 2

// roleIDs returns the OIDs of roles by name.
func roleIDs(s *systemtable.Scan) (map[string]catalog.ID, error) {
	roles, err := s.Resolver.Roles(s.Ctx)
	if err != nil {
		return nil, err
	}
	ids := make(map[string]catalog.ID, len(roles))
	for _, r := range roles {
		ids[r.Name] = r.ID
	}
	ids[""] = catalog.BootstrapSuperuserID
	return ids, nil
}

// databaseIDs returns the OIDs of databases by name.
func databaseIDs(s *systemtable.Scan) (map[string]catalog.ID, error) {
	databases, err := s.Resolver.Databases(s.Ctx)
	ids := make(map[string]catalog.ID, len(databases))
	for _, d := range databases {
		ids[d.Name] = d.ID
	}
	return ids, err
}
