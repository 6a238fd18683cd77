package pgcatalog

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// relationTables describe tables, views, sequences and their parts.
var relationTables = map[string]systemtable.Definition{
	"pg_class": {
		Columns: `oid relname relnamespace relowner relam relfilenode relpages reltuples relhasindex relpersistence relkind relnatts
			relchecks relhasrules relhastriggers relispopulated relreplident relacl reloptions relrowsecurity
			relforcerowsecurity reltype`,
		Lookups: "oid", Rows: classRows,
	},
	"pg_attribute": {
		Columns: `attrelid attname atttypid attstattarget attlen attnum attndims attcacheoff atttypmod attbyval attalign attstorage
			attnotnull atthasdef attidentity attgenerated attisdropped attislocal attcollation attacl`,
		Lookups: "attrelid", Rows: attributeRows,
	},
	"pg_index": {
		Columns: `indexrelid indrelid indnatts indnkeyatts indisunique indnullsnotdistinct indisprimary indimmediate indisvalid indisready indislive
			indkey indcollation indclass indoption indexprs indpred indisclustered`,
		Lookups: "indrelid", Rows: indexRows,
	},
	"pg_constraint": {
		Columns: `oid conname connamespace contype condeferrable condeferred convalidated conrelid conindid confrelid confupdtype confdeltype
			confmatchtype conislocal connoinherit conkey confkey conbin contypid`,
		Lookups: "conrelid", Rows: constraintRows,
	},
	"pg_attrdef":   {Columns: "oid adrelid adnum adbin", Lookups: "adrelid", Rows: defaultRows},
	"pg_namespace": {Columns: "oid nspname nspowner nspacl", Rows: namespaceRows},
	"pg_sequence": {
		Columns: "seqrelid seqtypid seqstart seqincrement seqmax seqmin seqcache seqcycle", Lookups: "seqrelid",
		Rows: sequenceRows,
	},
	"pg_depend":      {Columns: "classid objid objsubid refclassid refobjid refobjsubid deptype", Rows: dependRows},
	"pg_init_privs":  {Columns: "objoid classoid objsubid privtype initprivs", Rows: initialPrivilegeRows},
	"pg_description": {Columns: "objoid classoid objsubid description", Rows: descriptionRows},
	"pg_tables": {
		Columns: "schemaname tablename tableowner hasindexes hasrules hastriggers rowsecurity", Rows: tablesRows,
	},
	"pg_views": {Columns: "schemaname viewname viewowner definition", Rows: viewsRows},
	"pg_matviews": {
		Columns: "schemaname matviewname matviewowner hasindexes ispopulated definition", Rows: materializedRows,
	},
	"pg_indexes": {Columns: "schemaname tablename indexname indexdef", Rows: indexesRows},
	"pg_sequences": {
		Columns: "schemaname sequencename sequenceowner data_type start_value min_value max_value increment_by cycle " +
			"cache_size last_value",
		Rows: sequencesRows,
	},
	"pg_rewrite": {
		Columns: "oid rulename ev_class ev_type ev_enabled is_instead", Lookups: "ev_class", Rows: rewriteRows,
	},
}

func char(c byte) types.Datum { return types.String(string(c)) }

func classRows(s *systemtable.Scan) error {
	owners, err := roleIDs(s)
	if err != nil {
		return err
	}
	temporary, populated, acl := map[catalog.ID]bool{}, true, types.DNull
	var parameters []string
	var secured *catalog.Table // the table visited last
	unlogged, rowType := false, catalog.ID(0)
	schemas, err := s.Resolver.Schemas(s.Ctx)
	if err != nil {
		return err
	}
	for _, x := range schemas {
		temporary[x.ID] = x.IsTemporary()
	}
	row := func(
		id catalog.ID, name string, namespace catalog.ID, owner string, method int64, pages, tuples float64,
		hasIndex bool, kind byte, attributes, checks int, hasRules, hasTriggers bool,
	) bool {
		persistence := byte('p')
		if temporary[namespace] {
			persistence = 't'
		} else if unlogged {
			persistence = 'u'
		}
		file := id
		if kind == 'v' {
			file = 0
		}
		identity := byte('d')
		if kind != 'r' && kind != 'm' {
			identity = 'n'
		}
		return s.Emit(systemtable.ID(id), types.String(name), systemtable.ID(namespace), systemtable.ID(owners[owner]),
			types.Int(method), systemtable.ID(file), types.Int(int64(pages)), types.Float(tuples), types.Bool(hasIndex),
			char(persistence), char(kind), types.Int(int64(attributes)), types.Int(int64(checks)), types.Bool(hasRules),
			types.Bool(hasTriggers), types.Bool(populated), char(identity), acl, textsOrNull(parameters),
			types.Bool(secured != nil && secured.ID == id && secured.RowSecurity),
			types.Bool(secured != nil && secured.ID == id && secured.ForceRowSecurity), systemtable.ID(rowType))
	}
	// Scan all relations, because the requested OID may be that of an index, which RelationByID does not find.
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	counters, err := s.Resolver.AllRowCounters(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		h := r.Head()
		acl = grantsOf(r)
		switch r := r.(type) {
		case *catalog.Table:
			secured = r
			indexes := indexesOf(r)
			pages, rows := sizeOf(counters[r.ID])
			kind := byte('r')
			if r.Query != "" {
				kind = 'm'
			}
			populated, parameters, unlogged = !r.Unpopulated, r.Parameters, r.Unlogged
			if s.WantsID(0, h.ID) && !row(h.ID, h.Name, r.Schema, h.Owner, heapMethod, pages, rows, len(indexes) > 0,
				kind, len(r.Attributes()),
				len(r.Checks), r.Query != "", len(r.ForeignKeys)+len(r.ReferencedBy) > 0) {
				return nil
			}
			populated, acl = true, types.DNull
			for _, ix := range indexes {
				parameters = ix.Parameters
				if s.WantsID(0, ix.OID) &&
					!row(
						ix.OID, ix.Name, r.Schema, h.Owner, btreeMethod, pages, rows, false, 'i',
						len(ix.Columns)+len(ix.Stored), 0, false, false,
					) {
					return nil
				}
			}
			parameters, unlogged = nil, false
		case *catalog.View:
			parameters = r.Parameters
			if r.Check != "" {
				parameters = append(slices.Clip(parameters), "check_option="+r.Check)
			}
			if s.WantsID(0, h.ID) &&
				!row(h.ID, h.Name, r.Schema, h.Owner, 0, 0, 0, false, 'v', len(r.Columns), 0, true, false) {
				return nil
			}
			parameters = nil
		case *catalog.Sequence:
			unlogged = r.Unlogged
			if s.WantsID(0, h.ID) && !row(h.ID, h.Name, r.Schema, h.Owner, 0, 1, 1, false, 'S', 3, 0, false, false) {
				return nil
			}
			unlogged = false
		}
	}
	composites, err := s.Resolver.Types(s.Ctx)
	if err != nil {
		return err
	}
	acl = types.DNull
	for _, t := range composites {
		rowType = t.ID
		if t.Form == catalog.CompositeForm && s.WantsID(0, t.RelationID) &&
			!row(t.RelationID, t.Name, t.Schema, t.Owner, 0, 0, 0, false, 'c', len(t.Columns), 0, false, false) {
			return nil
		}
	}
	return nil
}

// grantsOf returns the ACL of an object, or NULL if it has the default privileges. The initial schemas of a database
// always show their ACL.
func grantsOf(d catalog.Descriptor) types.Datum {
	schema, ok := d.(*catalog.Schema)
	if !d.Head().Granted && (!ok || !schema.Virtual && schema.Name != catalog.PublicSchemaName) {
		return types.DNull
	}
	return aclArray(catalog.GrantsOf(d))
}

// textsOrNull returns an array of texts, or NULL if there are none.
func textsOrNull(texts []string) types.Datum {
	if len(texts) == 0 {
		return types.DNull
	}
	items := make([]types.Datum, len(texts))
	for i, text := range texts {
		items[i] = types.String(text)
	}
	return types.ArrayOf(types.NewArray(types.Text, items))
}

// pageBytes is the size of PostgreSQL's pages.
const pageBytes = 8192

// sizeOf returns relpages and reltuples for a table. They are 0 and -1 if it has never been analyzed.
func sizeOf(t *catalog.RowCounters) (pages, rows float64) {
	if t == nil || !t.EverAnalyzed() {
		return 0, -1
	}
	return math.Ceil(t.Bytes / pageBytes), t.Rows
}

// attribute emits one row of pg_attribute.
func attribute(s *systemtable.Scan, relation catalog.ID, number int, c *catalog.Column, ofIndex bool) bool {
	if c.Dropped {
		return s.Emit(systemtable.ID(relation), types.String(catalog.DroppedColumnName(number)), types.Int(0),
			types.Int(0), types.Int(int64(c.Type.Size)), types.Int(int64(number)), types.Int(0), types.Int(-1),
			types.Int(-1), types.Bool(byValue(c.Type)), char(alignment(c.Type)), char(storage(c.Type)),
			types.Bool(false), types.Bool(false), types.String(""), types.String(""), types.Bool(true),
			types.Bool(true), types.Int(0), types.DNull)
	}
	identity, generated := "", ""
	switch {
	case ofIndex:
	case c.Generated != "":
		generated = "s"
	case c.Identity == catalog.IdentityAlways:
		identity = "a"
	case c.Identity == catalog.IdentityByDefault:
		identity = "d"
	}
	hasDefault := !ofIndex && (c.Default != "" && c.Identity == catalog.NoIdentity || c.Generated != "")
	target := int32(-1)
	if c.StatisticsTarget != nil && !ofIndex {
		target = *c.StatisticsTarget
	}
	acl := types.DNull
	if len(c.Grants) > 0 && !ofIndex {
		acl = aclArray(c.Grants)
	}
	dimensions := 0
	if c.Type.Elem != nil {
		dimensions = 1
	}
	return s.Emit(systemtable.ID(relation), types.String(c.Name), systemtable.OID(c.Type.DeclaredOID()),
		types.Int(int64(target)), types.Int(int64(c.Type.Size)), types.Int(int64(number)), types.Int(int64(dimensions)),
		types.Int(-1), types.Int(declaredTypmod(c.Type)), types.Bool(byValue(c.Type)), char(alignment(c.Type)),
		char(storage(c.Type)), types.Bool(c.NotNull && !ofIndex), types.Bool(hasDefault), types.String(identity),
		types.String(generated), types.Bool(false), types.Bool(true), systemtable.OID(c.Type.CollationOID()), acl)
}

// declaredTypmod returns a column's type modifier. It is -1 for a domain, whose modifier is in pg_type.
func declaredTypmod(t *types.T) int64 {
	if t.DeclaredOID() != t.OID {
		return -1
	}
	return int64(t.Typmod)
}

func attributeRows(s *systemtable.Scan) error {
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		id := r.Head().ID
		switch r := r.(type) {
		case *catalog.Table:
			if s.WantsID(0, id) {
				for i, c := range r.Attributes() {
					if (c.State == catalog.Public || c.Dropped) && !attribute(s, id, i+1, c, false) {
						return nil
					}
				}
			}
			for _, ix := range indexesOf(r) {
				if s.WantsID(0, ix.OID) && !indexAttributes(s, r, ix) {
					return nil
				}
			}
		case *catalog.View:
			for i := range r.Columns {
				if s.WantsID(0, id) && !attribute(s, id, i+1, &r.Columns[i], false) {
					return nil
				}
			}
		case *catalog.Sequence:
			for i, c := range sequenceColumns {
				if s.WantsID(0, id) && !attribute(s, id, i+1, &c, false) {
					return nil
				}
			}
		}
	}
	composites, err := s.Resolver.Types(s.Ctx)
	if err != nil {
		return err
	}
	for _, t := range composites {
		for i := range t.Columns {
			if s.WantsID(0, t.RelationID) && !attribute(s, t.RelationID, i+1, &t.Columns[i], false) {
				return nil
			}
		}
	}
	return nil
}

// sequenceColumns are the columns that a sequence has when it is read as a table.
var sequenceColumns = []catalog.Column{
	{Name: "last_value", Type: types.Int8, NotNull: true}, {Name: "log_cnt", Type: types.Int8, NotNull: true},
	{Name: "is_called", Type: types.Boolean, NotNull: true},
}

// indexColumns returns the table columns of an index: its key columns, followed by its INCLUDE columns.
func indexColumns(ix *catalog.Index) []catalog.ColumnID {
	all := make([]catalog.ColumnID, 0, len(ix.Columns)+len(ix.Stored))
	for _, c := range ix.Columns {
		all = append(all, c.Column)
	}
	return append(all, ix.Stored...)
}

func indexAttributes(s *systemtable.Scan, t *catalog.Table, ix *catalog.Index) bool {
	for i, id := range indexColumns(ix) {
		c := t.Column(id)
		if c == nil {
			continue
		}
		if i < len(ix.Columns) && ix.Columns[i].Name != "" {
			named := *c
			named.Name = ix.Columns[i].Name
			c = &named
		}
		if !attribute(s, ix.OID, i+1, c, true) {
			return false
		}
	}
	return true
}

func indexRows(s *systemtable.Scan) error {
	all, err := tables(s, 0)
	if err != nil {
		return err
	}
	for _, t := range all {
		for _, ix := range indexesOf(t) {
			var collations, classes []int64
			var options []int64
			for _, k := range ix.Columns {
				c := t.Column(k.Column)
				option := int64(0)
				if k.Descending {
					option |= 1
				}
				if k.NullsFirst {
					option |= 2
				}
				options = append(options, option)
				collations = append(collations, int64(c.Type.CollationOID()))
				classes = append(classes, operatorClassOf(c.Type, k.Class))
			}
			attributes := t.AttributeNumbers(indexColumns(ix))
			var expressions []string
			for _, id := range indexColumns(ix) {
				if c := t.Column(id); c.Computed != "" {
					expressions = append(expressions, c.Computed)
				}
			}
			predicate := ""
			if ix.Predicate != 0 {
				predicate = t.Column(ix.Predicate).Computed
			}
			public := ix.State == catalog.Public
			if !s.Emit(
				systemtable.ID(ix.OID), systemtable.ID(t.ID), types.Int(int64(len(ix.Columns)+len(ix.Stored))),
				types.Int(int64(len(ix.Columns))), types.Bool(ix.Unique || ix.Deferrable),
				types.Bool(ix.NullsNotDistinct), types.Bool(ix.Primary), types.Bool(!ix.Deferrable), types.Bool(public),
				types.Bool(public), types.Bool(true), systemtable.Integers(types.Int2Vector, attributes),
				systemtable.Integers(types.OIDVector, collations), systemtable.Integers(types.OIDVector, classes),
				systemtable.Integers(types.Int2Vector, options),
				systemtable.TextOrNull(strings.Join(expressions, ", ")), systemtable.TextOrNull(predicate),
				types.Bool(ix.Clustered),
			) {
				return nil
			}
		}
	}
	return nil
}

var actionCodes = map[catalog.Action]byte{
	catalog.NoAction: 'a', catalog.Restrict: 'r', catalog.Cascade: 'c', catalog.SetNull: 'n', catalog.SetDefault: 'd',
}

func constraintRows(s *systemtable.Scan) error {
	all, err := tables(s, 0)
	if err != nil {
		return err
	}
	smallints := types.ArrayTypeOf(types.Int2)
	for _, t := range all {
		row := func(oid catalog.ID, name string, kind byte, deferrable, deferred, valid bool, index, other catalog.ID,
			update, remove, match byte, key []catalog.ColumnID, otherKey []int, expression string) bool {
			from := types.DNull
			if otherKey != nil {
				from = systemtable.Integers(smallints, otherKey)
			}
			return s.Emit(systemtable.ID(oid), types.String(name), systemtable.ID(t.Schema), char(kind),
				types.Bool(deferrable), types.Bool(deferred), types.Bool(valid), systemtable.ID(t.ID),
				systemtable.ID(index), systemtable.ID(other), char(update), char(remove), char(match), types.Bool(true),
				types.Bool(kind != 'c'), systemtable.Integers(smallints, t.AttributeNumbers(key)), from,
				systemtable.TextOrNull(expression), types.Int(0))
		}
		for _, ix := range indexesOf(t) {
			kind := byte('u')
			if ix.Primary {
				kind = 'p'
			}
			key := indexColumns(ix)[:len(ix.Columns)]
			if ix.Constraint &&
				!row(
					ix.ConstraintOID, ix.Name, kind, ix.Deferrable, ix.InitiallyDeferred, true, ix.OID, 0, ' ', ' ',
					' ', key, nil, "",
				) {
				return nil
			}
		}
		for _, c := range t.Checks {
			if !row(c.OID, c.Name, 'c', false, false, !c.NotValid, 0, 0, ' ', ' ', ' ', c.Columns, nil, c.Expr) {
				return nil
			}
		}
		for i := range t.ForeignKeys {
			f := &t.ForeignKeys[i]
			match := byte('s')
			if f.MatchFull {
				match = 'f'
			}
			referenced, err := s.Resolver.TableByID(s.Ctx, f.ReferencedTable)
			if err != nil {
				return err
			}
			var index catalog.ID
			if ix := referenced.Index(f.ReferencedIndex); ix != nil {
				index = ix.OID
			}
			if !row(f.OID, f.Name, 'f', f.Deferrable, f.InitiallyDeferred, !f.NotValid, index, f.ReferencedTable,
				actionCodes[f.OnUpdate], actionCodes[f.OnDelete], match, f.Columns,
				referenced.AttributeNumbers(f.ReferencedColumns), "") {
				return nil
			}
		}
	}
	return domainConstraintRows(s)
}

// domainConstraintRows emits the rows of pg_constraint for the check constraints of domains.
func domainConstraintRows(s *systemtable.Scan) error {
	all, err := s.Resolver.Types(s.Ctx)
	if err != nil || !s.WantsID(0, 0) {
		return err
	}
	for _, t := range all {
		for _, k := range t.Checks {
			s.Emit(systemtable.ID(k.OID), types.String(k.Name), systemtable.ID(t.Schema), char('c'), types.Bool(false),
				types.Bool(false), types.Bool(!k.NotValid), types.Int(0), types.Int(0), types.Int(0), char(' '),
				char(' '), char(' '), types.Bool(true), types.Bool(false), types.DNull, types.DNull,
				types.String(k.Expr), systemtable.ID(t.ID))
		}
	}
	return nil
}

func defaultRows(s *systemtable.Scan) error {
	all, err := tables(s, 0)
	if err != nil {
		return err
	}
	for _, t := range all {
		for i, c := range t.Attributes() {
			if !hasDefault(c) {
				continue
			}
			expression := cmp.Or(c.Generated, c.Default)
			if !s.Emit(systemtable.ID(defaultOID(t, c)), systemtable.ID(t.ID), types.Int(int64(i+1)),
				types.String(expression)) {
				return nil
			}
		}
	}
	return nil
}

// hasDefault reports whether a column has a row in pg_attrdef.
func hasDefault(c *catalog.Column) bool {
	return !c.Dropped && (c.Default != "" || c.Generated != "") && c.Identity == catalog.NoIdentity
}

func namespaceRows(s *systemtable.Scan) error {
	owners, err := roleIDs(s)
	if err != nil {
		return err
	}
	schemas, err := s.Resolver.Schemas(s.Ctx)
	if err != nil {
		return err
	}
	for _, x := range schemas {
		s.Emit(systemtable.ID(x.ID), types.String(x.Name), systemtable.ID(owners[x.Owner]), grantsOf(x))
	}
	return nil
}

// initialPrivilegeRows lists the privileges that the system's objects come with, so that pg_dump leaves them out.
func initialPrivilegeRows(s *systemtable.Scan) error {
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	schemas, err := s.Resolver.Schemas(s.Ctx)
	if err != nil {
		return err
	}
	row := func(class catalog.ID, d catalog.Descriptor) {
		if acl := grantsOf(d); !acl.Null {
			s.Emit(systemtable.ID(d.Head().ID), systemtable.ID(class), types.Int(0), char('i'), acl)
		}
	}
	for _, x := range schemas {
		if x.Virtual {
			row(pgNamespaceOID, x)
		}
	}
	for _, r := range all {
		if r.Head().ID < catalog.FirstUserID {
			row(pgClassOID, r)
		}
	}
	return nil
}

// sequences is like relations, but returns only the sequences.
func sequences(s *systemtable.Scan, n int) ([]*catalog.Sequence, error) {
	all, err := relations(s, n)
	if err != nil {
		return nil, err
	}
	var found []*catalog.Sequence
	for _, r := range all {
		if q, ok := r.(*catalog.Sequence); ok {
			found = append(found, q)
		}
	}
	return found, nil
}

func sequenceRows(s *systemtable.Scan) error {
	all, err := sequences(s, 0)
	if err != nil {
		return err
	}
	for _, q := range all {
		s.Emit(systemtable.ID(q.ID), systemtable.OID(q.StoredType.OID), types.Int(q.Start), types.Int(q.Increment),
			types.Int(q.Max), types.Int(q.Min), types.Int(q.Cache), types.Bool(q.Cycle))
	}
	return nil
}

func descriptionRows(s *systemtable.Scan) error {
	row := func(object, class catalog.ID, column int, text string) {
		if text != "" {
			s.Emit(systemtable.ID(object), systemtable.ID(class), types.Int(int64(column)), types.String(text))
		}
	}
	schemas, err := s.Resolver.Schemas(s.Ctx)
	if err != nil {
		return err
	}
	for _, x := range schemas {
		row(x.ID, pgNamespaceOID, 0, x.Comment)
	}
	userTypes, err := s.Resolver.Types(s.Ctx)
	if err != nil {
		return err
	}
	for _, t := range userTypes {
		row(t.ID, pgTypeOID, 0, t.Comment)
		for i, c := range t.Columns {
			if !c.Dropped {
				row(t.RelationID, pgClassOID, i+1, c.Comment)
			}
		}
		for _, c := range t.Checks {
			row(c.OID, pgConstraintOID, 0, c.Comment)
		}
	}
	functions, err := s.Resolver.AllFunctions(s.Ctx)
	if err != nil {
		return err
	}
	for _, f := range functions {
		row(f.ID, pgProcOID, 0, f.Comment)
	}
	for _, e := range installedExtensions(s) {
		row(extensionOID(e), pgExtensionOID, 0, e.Comment)
	}
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		row(r.Head().ID, pgClassOID, 0, r.Head().Comment)
		if v, ok := r.(*catalog.View); ok {
			for i, c := range v.Columns {
				row(v.ID, pgClassOID, i+1, c.Comment)
			}
		}
		t, ok := r.(*catalog.Table)
		if !ok {
			continue
		}
		for i, c := range t.Attributes() {
			if !c.Dropped {
				row(t.ID, pgClassOID, i+1, c.Comment)
			}
		}
		for _, o := range t.Statistics {
			row(o.OID, pgStatisticExtOID, 0, o.Comment)
		}
		for _, ix := range indexesOf(t) {
			row(ix.OID, pgClassOID, 0, ix.Comment)
			row(ix.ConstraintOID, pgConstraintOID, 0, ix.ConstraintComment)
		}
		for _, c := range t.Checks {
			row(c.OID, pgConstraintOID, 0, c.Comment)
		}
		for _, f := range t.ForeignKeys {
			row(f.OID, pgConstraintOID, 0, f.Comment)
		}
	}
	return nil
}

func tablesRows(s *systemtable.Scan) error {
	names, err := schemaNames(s)
	if err != nil {
		return err
	}
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		if t, ok := r.(*catalog.Table); ok && t.Query == "" {
			s.Emit(types.String(names[t.Schema]), types.String(t.Name), types.String(t.Owner),
				types.Bool(len(indexesOf(t)) > 0), types.Bool(false),
				types.Bool(len(t.ForeignKeys)+len(t.ReferencedBy) > 0), types.Bool(t.RowSecurity))
		}
	}
	return nil
}

func viewsRows(s *systemtable.Scan) error {
	names, err := schemaNames(s)
	if err != nil {
		return err
	}
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		if v, ok := r.(*catalog.View); ok {
			s.Emit(types.String(names[v.Schema]), types.String(v.Name), types.String(v.Owner),
				types.String(catalog.ReadableSQL(v.Query)+";"))
		}
	}
	return nil
}

func materializedRows(s *systemtable.Scan) error {
	names, err := schemaNames(s)
	if err != nil {
		return err
	}
	all, err := allTables(s)
	if err != nil {
		return err
	}
	for _, t := range all {
		if t.Query != "" {
			s.Emit(types.String(names[t.Schema]), types.String(t.Name), types.String(t.Owner),
				types.Bool(len(indexesOf(t)) > 0), types.Bool(!t.Unpopulated),
				types.String(catalog.ReadableSQL(t.Query)+";"))
		}
	}
	return nil
}

func indexesRows(s *systemtable.Scan) error {
	names, err := schemaNames(s)
	if err != nil {
		return err
	}
	all, err := allTables(s)
	if err != nil {
		return err
	}
	for _, t := range all {
		for _, ix := range indexesOf(t) {
			s.Emit(types.String(names[t.Schema]), types.String(t.Name), types.String(ix.Name),
				types.String(IndexDefinition(t, ix, names[t.Schema])))
		}
	}
	return nil
}

// IndexDefinition returns the CREATE INDEX statement for an index, as pg_get_indexdef prints it.
func IndexDefinition(t *catalog.Table, ix *catalog.Index, schema string) string {
	var b strings.Builder
	b.WriteString("CREATE ")
	if ix.Unique || ix.Deferrable {
		b.WriteString("UNIQUE ")
	}
	b.WriteString(
		"INDEX " + types.QuoteIdentifier(ix.Name) + " ON " + types.QuoteIdentifier(schema) + "." +
			types.QuoteIdentifier(t.Name) + " USING btree (",
	)
	for i, k := range ix.Columns {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(IndexColumnDefinition(t, k))
	}
	b.WriteString(")")
	for i, id := range ix.Stored {
		if i == 0 {
			b.WriteString(" INCLUDE (")
		} else {
			b.WriteString(", ")
		}
		b.WriteString(types.QuoteIdentifier(t.Column(id).Name))
		if i == len(ix.Stored)-1 {
			b.WriteString(")")
		}
	}
	if ix.NullsNotDistinct {
		b.WriteString(" NULLS NOT DISTINCT")
	}
	if ix.Predicate != 0 {
		b.WriteString(" WHERE " + catalog.ReadableSQL(t.Column(ix.Predicate).Computed))
	}
	return b.String()
}

// IndexColumnDefinition returns a key column of an index with its direction.
func IndexColumnDefinition(t *catalog.Table, k catalog.IndexColumn) string {
	c := t.Column(k.Column)
	text := types.QuoteIdentifier(c.Name)
	switch {
	case c.Bare:
		text = catalog.ReadableSQL(c.Computed)
	case c.Computed != "":
		text = "(" + catalog.ReadableSQL(c.Computed) + ")"
	}
	return text + k.Options()
}

func sequencesRows(s *systemtable.Scan) error {
	names, err := schemaNames(s)
	if err != nil {
		return err
	}
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		if q, ok := r.(*catalog.Sequence); ok {
			last := types.DNull
			if s.Session != nil {
				if last, err = s.Session.ShownSequenceValue(s.Ctx, q); err != nil {
					return err
				}
			}
			s.Emit(types.String(names[q.Schema]), types.String(q.Name), types.String(q.Owner),
				systemtable.OID(q.StoredType.OID), types.Int(q.Start), types.Int(q.Min), types.Int(q.Max),
				types.Int(q.Increment), types.Bool(q.Cycle), types.Int(q.Cache), last)
		}
	}
	return nil
}

func rewriteRows(s *systemtable.Scan) error {
	all, err := relations(s, 0)
	if err != nil {
		return err
	}
	for _, r := range all {
		if t, ok := r.(*catalog.Table); ok && t.Query != "" || r.Kind() == catalog.ViewKind {
			id := r.Head().ID
			s.Emit(systemtable.ID(ruleOID(id)), types.String("_RETURN"), systemtable.ID(id), char('1'), char('O'),
				types.Bool(true))
		}
	}
	return nil
}
