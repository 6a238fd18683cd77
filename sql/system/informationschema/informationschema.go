// Package informationschema implements information_schema, the SQL standard's views of the catalog, as in PostgreSQL
// 15. Each view is a virtual table over the descriptors of sql/catalog. Importing the package registers the tables.
package informationschema

import (
	"cmp"
	_ "embed"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

//go:embed columns.tsv
var columns string

//go:embed views.sql
var views string

//go:embed gaps.txt
var gaps string

func init() {
	definitions := systemtable.Views(views)
	maps.Copy(definitions, map[string]systemtable.Definition{
		"information_schema_catalog_name": {Columns: "catalog_name", Rows: catalogNameRows},
		"schemata":                        {Columns: "catalog_name schema_name schema_owner", Rows: schemataRows},
		"tables": {
			Columns: `table_catalog table_schema table_name table_type is_insertable_into is_typed
				user_defined_type_catalog user_defined_type_schema user_defined_type_name`,
			Lookups: "table_name", Schema: "table_schema", Rows: tablesRows,
		},
		"columns": {
			Columns: `table_catalog table_schema table_name column_name ordinal_position column_default is_nullable
				data_type character_maximum_length character_octet_length numeric_precision numeric_precision_radix
				numeric_scale datetime_precision interval_type collation_catalog collation_schema collation_name
				domain_catalog domain_schema domain_name udt_catalog udt_schema udt_name dtd_identifier
				is_self_referencing is_identity identity_generation identity_start identity_increment identity_maximum
				identity_minimum identity_cycle is_generated generation_expression is_updatable`,
			Lookups: "table_name", Schema: "table_schema", Rows: columnsRows,
		},
		"views": {
			Columns: `table_catalog table_schema table_name view_definition check_option is_updatable
				is_insertable_into is_trigger_updatable is_trigger_deletable is_trigger_insertable_into`,
			Lookups: "table_name", Schema: "table_schema", Rows: viewsRows,
		},
		"sequences": {
			Columns: `sequence_catalog sequence_schema sequence_name data_type numeric_precision
				numeric_precision_radix numeric_scale start_value minimum_value maximum_value increment cycle_option`,
			Lookups: "sequence_name", Schema: "sequence_schema", Rows: sequencesRows,
		},
		"table_constraints": {
			Columns: `constraint_catalog constraint_schema constraint_name table_catalog table_schema table_name
				constraint_type is_deferrable initially_deferred enforced nulls_distinct`,
			Lookups: "table_name constraint_name", Schema: "table_schema", Derived: tableOfNotNull,
			Rows: tableConstraintsRows,
		},
		"key_column_usage": {
			Columns: `constraint_catalog constraint_schema constraint_name table_catalog table_schema table_name
				column_name ordinal_position position_in_unique_constraint`,
			Lookups: "table_name constraint_name", Schema: "table_schema", Rows: keyColumnUsageRows,
		},
		"constraint_column_usage": {
			Columns: "table_catalog table_schema table_name column_name constraint_catalog constraint_schema " +
				"constraint_name",
			Lookups: "constraint_name", Schema: "constraint_schema", Rows: constraintColumnUsageRows,
		},
		"referential_constraints": {
			Columns: `constraint_catalog constraint_schema constraint_name unique_constraint_catalog
			unique_constraint_schema unique_constraint_name match_option update_rule delete_rule`,
			Lookups: "constraint_name", Schema: "constraint_schema", Rows: referentialConstraintsRows,
		},
		"check_constraints": {
			Columns: "constraint_catalog constraint_schema constraint_name check_clause",
			Lookups: "constraint_name", Schema: "constraint_schema", Derived: tableOfNotNull,
			Rows: checkConstraintsRows,
		},
		"triggers": {
			Columns: triggerColumns, Lookups: "event_object_table trigger_name", Schema: "trigger_schema",
			Rows: triggersRows,
		},
		"triggered_update_columns": {Columns: updateColumnColumns, Rows: updateColumnsRows},
		"applicable_roles":         {Columns: "grantee role_name is_grantable", Rows: applicableRolesRows},
		"enabled_roles":            {Columns: "role_name", Rows: enabledRolesRows},
		"table_privileges":         tableGrants(true),
		"role_table_grants":        tableGrants(false),
		"column_privileges":        columnGrants(true),
		"role_column_grants":       columnGrants(false),
		"routines": {
			Columns: routineColumns, Lookups: "routine_name", Schema: "routine_schema", Rows: routinesRows,
		},
		"parameters": {Columns: parameterColumns, Rows: parametersRows},

		"routine_privileges":    routineGrants(true),
		"role_routine_grants":   routineGrants(false),
		"routine_routine_usage": routineUsage(routineNameColumns, routineRoutineUsage),
		"routine_sequence_usage": routineUsage(routineNameColumns+"sequence_catalog sequence_schema sequence_name",
			routineSequenceUsage),
		"routine_table_usage": routineUsage(routineNameColumns+"table_catalog table_schema table_name",
			routineTableUsage),
		"routine_column_usage": routineUsage(routineNameColumns+"table_catalog table_schema table_name column_name",
			routineColumnUsage),
	})
	systemtable.Register(catalog.InformationSchemaName, columns, gaps, definitions)
}

// reader is a scan together with the catalog data that most of the views need.
type reader struct {
	*systemtable.Scan
	rights   *catalog.Rights
	database types.Datum
	all      []catalog.Relation
}

// read prepares a scan over the relations that the user owns or has any privilege on.
func read(s *systemtable.Scan) (*reader, error) {
	r, err := newReader(s)
	if err != nil {
		return nil, err
	}
	r.all, err = s.Relations()
	r.all = slices.DeleteFunc(r.all, func(d catalog.Relation) bool { return !r.has(d, anyPrivilege) })
	return r, err
}

// newReader prepares a scan that needs no relations.
func newReader(s *systemtable.Scan) (*reader, error) {
	rights, err := s.Rights()
	if err == nil && s.Session != nil { // The triggers that a job fires look up the tables on which they work.
		rights, err = s.Session.StatementRights(s.Ctx)
	}
	return &reader{Scan: s, rights: rights, database: types.String(s.Resolver.CurrentDatabase().Name)}, err
}

// userType returns the user-defined type that has an OID or whose array type has it, or nil.
func (r *reader) userType(oid types.OID) *catalog.Type {
	if id := catalog.ID(oid); id >= catalog.FirstUserID {
		for _, t := range catalog.Only[*catalog.Type](r.Find(catalog.WithOID(id))) {
			return t
		}
	}
	return nil
}

// typeNames returns the parts of a type's qualified name. They are NULL if t is nil.
func (r *reader) typeNames(t *catalog.Type) (database, schema, name types.Datum) {
	if t == nil {
		return types.DNull, types.DNull, types.DNull
	}
	return r.database, r.SchemaName(t.Schema), types.String(t.Name)
}

// baseTables returns the tables that have storage.
func (r *reader) baseTables() []*catalog.Table {
	var found []*catalog.Table
	for _, x := range r.all {
		if t, ok := x.(*catalog.Table); ok && !t.IsVirtual() {
			found = append(found, t)
		}
	}
	return found
}

func yesOrNo(b bool) types.Datum {
	if b {
		return types.String("YES")
	}
	return types.String("NO")
}

func catalogNameRows(s *systemtable.Scan) error {
	s.Emit(types.String(s.Resolver.CurrentDatabase().Name))
	return nil
}

func schemataRows(s *systemtable.Scan) error {
	r, err := newReader(s)
	if err != nil {
		return err
	}
	schemas, err := s.Resolver.Schemas(s.Ctx)
	for _, x := range schemas {
		if r.has(x, anyPrivilege) {
			s.Emit(r.database, types.String(x.Name), types.String(x.Owner))
		}
	}
	return err
}

func tablesRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, x := range r.all {
		switch t := x.(type) {
		case *catalog.Table:
			if t.Query != "" {
				continue // The standard has no materialized views.
			}
			kind := "BASE TABLE"
			if strings.HasPrefix(r.SchemaName(t.Schema).S, catalog.TemporarySchemaPrefix) {
				kind = "LOCAL TEMPORARY"
			} else if t.IsSystemView() {
				kind = "VIEW"
			} else if t.Foreign != nil {
				kind = "FOREIGN"
			}
			typeCatalog, typeSchema, typeName := r.typeNames(r.userType(types.OID(t.OfType)))
			s.Emit(r.database, r.SchemaName(t.Schema), types.String(t.Name), types.String(kind),
				yesOrNo(!t.IsVirtual() && t.Foreign == nil), yesOrNo(t.OfType != 0), typeCatalog, typeSchema, typeName)
		case *catalog.View:
			if t.Graph {
				continue
			}
			allows, err := r.updatability(t, "is_insertable_into")
			if err != nil {
				return err
			}
			s.Emit(r.database, r.SchemaName(t.Schema), types.String(t.Name), types.String("VIEW"),
				yesOrNo(allows.Insertable), yesOrNo(false), types.DNull, types.DNull, types.DNull)
		}
	}
	return nil
}

// updatability binds a view to find out which changes it allows, unless the query uses none of the named columns.
func (r *reader) updatability(v *catalog.View, columns ...string) (catalog.Updatability, error) {
	if r.Session == nil || !r.Uses(columns...) {
		return catalog.Updatability{Columns: make([]bool, len(v.Columns))}, nil
	}
	return r.Session.Updatability(r.Ctx, v)
}

func viewsRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, x := range r.all {
		if v, ok := x.(*catalog.View); ok && !v.Graph {
			instead := func(e catalog.TriggerEvents) types.Datum {
				return yesOrNo(v.Triggers.HasRowTrigger(catalog.InsteadOf, e))
			}
			allows, err := r.updatability(v, "is_updatable", "is_insertable_into")
			if err != nil {
				return err
			}
			definition := r.forOwner(v, r.Definition("view_definition", types.ViewDefinition, v.ID).S)
			s.Emit(r.database, r.SchemaName(v.Schema), types.String(v.Name), definition,
				types.String(strings.ToUpper(cmp.Or(v.Check, "none"))), yesOrNo(allows.Updatable),
				yesOrNo(allows.Insertable), instead(catalog.OnUpdate), instead(catalog.OnDelete),
				instead(catalog.OnInsert))
		} else if t, ok := x.(*catalog.Table); ok && t.IsSystemView() {
			no := yesOrNo(false)
			s.Emit(r.database, r.SchemaName(t.Schema), types.String(t.Name), types.DNull, types.String("NONE"), no, no,
				no, no, no)
		}
	}
	return nil
}

func sequencesRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, x := range r.all {
		q, ok := x.(*catalog.Sequence)
		if !ok || q.Identity {
			continue
		}
		precision, radix, scale := functions.NumericPrecision(q.Type)
		s.Emit(r.database, r.SchemaName(q.Schema), types.String(q.Name), types.String(q.Type.SQLName), precision, radix,
			scale, number(q.Start), number(q.Min), number(q.Max), number(q.Increment), yesOrNo(q.Cycle))
	}
	return nil
}

func number(n int64) types.Datum { return types.String(strconv.FormatInt(n, 10)) }
