package pgcatalog

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// relationTables describe tables, views, sequences and their parts.
var relationTables = map[string]systemtable.Definition{
	"pg_class": {
		Columns: `oid relname relnamespace relowner relam relfilenode relpages reltuples relhasindex relpersistence
			relkind relnatts relchecks relhasrules relhastriggers relispopulated relreplident relacl reloptions
			relrowsecurity relforcerowsecurity reltype reloftype relhassubclass relispartition relpartbound
			relfrozenxid relminmxid relisshared`,
		Lookups: "oid relname", References: "reltype", Schema: "relnamespace", Rows: classRows,
	},
	"pg_attribute": {
		Columns: `attrelid attname atttypid attstattarget attlen attnum attndims attcacheoff atttypmod attbyval
			attalign attstorage attnotnull atthasdef attidentity attgenerated attisdropped attislocal attcollation
			attacl attinhcount attcompression attoptions atthasmissing attmissingval`,
		Lookups: "attrelid", Rows: attributeRows,
	},
	"pg_index": {
		Columns: `indexrelid indrelid indnatts indnkeyatts indisunique indnullsnotdistinct indisprimary indimmediate
			indisvalid indisready indislive indkey indcollation indclass indoption indexprs indpred indisclustered
			indisreplident indisexclusion`,
		Lookups: "indrelid indexrelid", Rows: indexRows,
	},
	"pg_constraint": {
		Columns: `oid conname connamespace contype condeferrable condeferred convalidated conrelid conindid confrelid
			confupdtype confdeltype confmatchtype conislocal connoinherit conkey confkey conbin contypid
			coninhcount conparentid confdelsetcols conexclop conpfeqop conppeqop conffeqop`,
		Lookups: "conrelid oid conname", References: "confrelid contypid conindid", Schema: "connamespace",
		Kind: "contype", Rows: constraintRows,
	},
	"pg_attrdef":   {Columns: "oid adrelid adnum adbin", Lookups: "adrelid oid", Rows: defaultRows},
	"pg_namespace": {Columns: "oid nspname nspowner nspacl", Lookups: "oid nspname", Rows: namespaceRows},
	"pg_sequence": {
		Columns: "seqrelid seqtypid seqstart seqincrement seqmax seqmin seqcache seqcycle", Lookups: "seqrelid",
		Rows: sequenceRows,
	},
	"pg_depend": {
		Columns: "classid objid objsubid refclassid refobjid refobjsubid deptype", Lookups: "objid",
		References: "refobjid", Rows: dependRows,
	},
	"pg_init_privs":  {Columns: "objoid classoid objsubid privtype initprivs", Rows: initialPrivilegeRows},
	"pg_description": {Columns: "objoid classoid objsubid description", Lookups: "objoid", Rows: descriptionRows},
	"pg_tables": {
		Columns: "schemaname tablename tableowner hasindexes hasrules hastriggers rowsecurity",
		Lookups: "tablename", Schema: "schemaname", Rows: tablesRows,
	},
	"pg_views": {
		Columns: "schemaname viewname viewowner definition", Lookups: "viewname", Schema: "schemaname", Rows: viewsRows,
	},
	"pg_matviews": {
		Columns: "schemaname matviewname matviewowner hasindexes ispopulated definition",
		Lookups: "matviewname", Schema: "schemaname", Rows: materializedRows,
	},
	"pg_indexes": {
		Columns: "schemaname tablename indexname indexdef", Lookups: "tablename indexname", Schema: "schemaname",
		Rows: indexesRows,
	},
	"pg_sequences": {
		Columns: "schemaname sequencename sequenceowner data_type start_value min_value max_value increment_by cycle " +
			"cache_size last_value",
		Lookups: "sequencename", Schema: "schemaname", Rows: sequencesRows,
	},
}

// characters holds the strings of one ASCII character, so that a row need not allocate them.
var characters = func() (all [utf8.RuneSelf]string) {
	for c := range all {
		all[c] = string(rune(c))
	}
	return all
}()

// char returns a value of the type "char" for an ASCII character.
func char(c byte) types.Datum { return types.String(characters[c%utf8.RuneSelf]) }

// class holds the values of a row of pg_class that differ between relations.
type class struct {
	id, schema, rowType, file       catalog.ID
	name, owner                     string
	kind, identity                  byte
	method                          int64
	pages, tuples                   float64
	attributes, checks              int
	hasIndex, hasRules, hasTriggers bool
	unlogged, unpopulated           bool
	rowSecurity, forceRowSecurity   bool
	acl                             types.Datum
	parameters                      []string
	// table is set for a table, but not for its indexes.
	table                 *catalog.Table
	ofType                catalog.ID
	isParent, isPartition bool
	frozen                types.Datum // relfrozenxid
}

// emit emits the row if the scan wants it, and reports whether to continue.
func (c *class) emit(s *systemtable.Scan, owners map[string]catalog.ID) bool {
	if !s.WantsID(0, c.id) {
		return true
	}
	persistence := byte('p')
	if s.Uses("relpersistence") && strings.HasPrefix(s.SchemaName(c.schema).S, catalog.TemporarySchemaPrefix) {
		persistence = 't'
	} else if c.unlogged {
		persistence = 'u'
	}
	file := cmp.Or(c.file, c.id)
	if c.kind == 'v' || c.kind == 'p' || c.kind == 'I' || c.kind == 'f' {
		file = 0
	}
	identity := cmp.Or(c.identity, 'd')
	isTable := c.kind == 'r' || c.kind == 'm' || c.kind == 'p'
	if !isTable || c.schema == catalog.PgCatalogSchemaID {
		identity = 'n'
	}
	firstMultiXact := int64(0)
	if c.kind == 'r' || c.kind == 'm' {
		firstMultiXact = 1
	}
	return s.Emit(systemtable.ID(c.id), types.String(c.name), systemtable.ID(c.schema), systemtable.ID(owners[c.owner]),
		types.Int(c.method), systemtable.ID(file), types.Int(int64(c.pages)), types.Float(c.tuples),
		types.Bool(c.hasIndex), char(persistence), char(c.kind), types.Int(int64(c.attributes)),
		types.Int(int64(c.checks)), types.Bool(c.hasRules), types.Bool(c.hasTriggers), types.Bool(!c.unpopulated),
		char(identity), c.acl, textsOrNull(c.parameters), types.Bool(c.rowSecurity), types.Bool(c.forceRowSecurity),
		systemtable.ID(c.rowType), systemtable.ID(c.ofType), types.Bool(c.isParent), types.Bool(c.isPartition),
		systemtable.TextOrNull(boundOf(s, c.table)), c.frozen, types.Int(firstMultiXact),
		types.Bool(c.schema == catalog.PgCatalogSchemaID && slices.Contains(sharedCatalogs, c.name)))
}

// sharedCatalogs are the system catalogs that have the same rows in all databases.
var sharedCatalogs = []string{
	"pg_auth_members", "pg_authid", "pg_database", "pg_db_role_setting", "pg_parameter_acl", "pg_replication_origin",
	"pg_shdescription", "pg_shseclabel", "pg_subscription", "pg_tablespace",
}

// appendClasses appends the row of a relation and, for a table, the rows of its indexes. counters may be nil.
func appendClasses(s *systemtable.Scan, rows []class, r catalog.Relation, counters *catalog.RowCounters) []class {
	h := r.Head()
	c := class{id: h.ID, name: h.Name, schema: r.SchemaOf(), owner: h.Owner, acl: types.DNull}
	if s.Uses("relacl") {
		c.acl = grantsOf(s, r)
	}
	if catalog.HasRowType(r) {
		c.rowType = catalog.RowTypeID(h.ID)
	}
	var indexes []*catalog.Index
	switch r := r.(type) {
	case *catalog.Table:
		indexes = r.AllIndexes()
		c.kind, c.method = 'r', heapMethod
		c.hasRules, c.identity, c.file = len(r.Rules) > 0, r.ReplicaIdentity, catalog.RelationFile(r)
		if r.Query != "" {
			c.kind, c.hasRules = 'm', true
		}
		c.pages, c.tuples = sizeOf(counters)
		c.table, c.ofType, c.isParent, c.isPartition = r, r.OfType, len(r.Children) > 0, r.IsPartition()
		if r.IsPartitioned() {
			c.kind, c.method, c.pages = 'p', 0, -min(c.pages, 1)
		}
		if r.Foreign != nil {
			c.kind, c.method = 'f', 0
		}
		if r.IsSystemView() {
			c.kind, c.method = 'v', 0
		}
		if s.Uses("relnatts", "reloptions") {
			c.attributes, c.parameters = len(r.Attributes()), r.ShownParameters()
		}
		c.checks, c.hasIndex, c.hasTriggers = len(r.Checks), len(indexes) > 0, hasTriggers(r)
		c.unlogged, c.unpopulated = r.Unlogged, r.Unpopulated
		c.rowSecurity, c.forceRowSecurity = r.RowSecurity, r.ForceRowSecurity
	case *catalog.View:
		c.kind, c.attributes, c.hasRules, c.parameters = 'v', len(r.Columns), true, r.ShownParameters()
		c.hasTriggers, c.tuples = len(r.Triggers) > 0, -1
	case *catalog.Sequence:
		c.kind, c.pages, c.tuples, c.attributes, c.unlogged = 'S', 1, 1, len(sequenceColumns), r.Unlogged
	}
	rows = append(rows, c)
	for _, ix := range indexes {
		rows = append(rows, class{
			id: ix.OID, name: ix.Name, schema: c.schema, owner: c.owner, kind: 'i',
			method: int64(access.MethodOf(ix).OID),
			pages:  c.pages, tuples: c.tuples, attributes: len(ix.Columns) + len(ix.Stored), unlogged: c.unlogged,
			acl: types.DNull, parameters: ix.ShownParameters(), isPartition: ix.Parent != 0,
		})
		if last := &rows[len(rows)-1]; c.kind == 'p' {
			last.kind, last.isParent, last.pages, last.tuples = 'I', c.isParent && !ix.Incomplete, 0, 0
		}
	}
	return rows
}

func classRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	var owners map[string]catalog.ID
	if s.Uses("relowner") {
		if owners, err = roleIDs(s); err != nil {
			return err
		}
	}
	var counters map[catalog.ID]*catalog.RowCounters
	if s.Uses("relpages", "reltuples") {
		if counters, err = s.Resolver.RowCountersOf(s.Ctx, catalog.Only[*catalog.Table](all)); err != nil {
			return err
		}
	}
	frozen, err := frozenXID(s, "relfrozenxid")
	if err != nil {
		return err
	}
	var rows []class
	for _, r := range all {
		rows = appendClasses(s, rows[:0], r, counters[r.Head().ID])
		if rows[0].kind == 'r' || rows[0].kind == 'm' {
			rows[0].frozen = frozen
		}
		for i := range rows {
			if !rows[i].emit(s, owners) {
				return nil
			}
		}
	}
	userTypes, err := s.Types()
	if err != nil {
		return err
	}
	for _, t := range userTypes {
		c := class{
			id: t.RelationID, name: t.Name, schema: t.Schema, owner: t.Owner, kind: 'c', attributes: len(t.Columns),
			acl: types.DNull, rowType: t.ID,
		}
		if t.Form == catalog.CompositeForm && !c.emit(s, owners) {
			return nil
		}
	}
	return nil
}

// grantsOf returns the ACL of an object, or NULL if it has the default privileges. The initial schemas of a database
// and the system's relations always show their ACL.
func grantsOf(s *systemtable.Scan, d catalog.Descriptor) types.Datum {
	initial := false
	switch d := d.(type) {
	case *catalog.Schema:
		initial = d.Virtual || d.Name == catalog.PublicSchemaName
	case *catalog.Table, *catalog.View:
		initial = d.Head().ID < catalog.FirstUserID
	}
	if !d.Head().Granted && !initial {
		return types.DNull
	}
	return aclArray(s, catalog.GrantsOf(d))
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

// PageBytes is the size of PostgreSQL's pages.
const PageBytes = 8192

// sizeOf returns relpages and reltuples for a table. They are 0 and -1 if it has never been analyzed.
func sizeOf(t *catalog.RowCounters) (pages, rows float64) {
	if t == nil || !t.EverAnalyzed() {
		return 0, -1
	}
	return math.Ceil(t.Bytes / PageBytes), t.Rows
}

// attribute emits one row of pg_attribute.
func attribute(s *systemtable.Scan, relation catalog.ID, number int, c *catalog.Column, ofIndex bool) bool {
	if c.Dropped {
		return s.Emit(systemtable.ID(relation), types.String(catalog.DroppedColumnName(number)), types.Int(0),
			statisticsTarget(s, nil, 0), types.Int(int64(c.Type.Size)), types.Int(int64(number)), types.Int(0),
			types.Int(-1), types.Int(-1), types.Bool(byValue(c.Type)), char(alignment(c.Type)),
			char(catalog.DefaultStorage(c.Type)), types.Bool(false), types.Bool(false), types.String(""),
			types.String(""), types.Bool(true),
			types.Bool(true), types.Int(0), types.DNull, types.Int(0), types.String(""), types.DNull,
			types.Bool(false), types.DNull)
	}
	identity, generated := "", ""
	switch {
	case ofIndex:
	case c.Generated != "":
		generated = "s"
	case c.SharedSequence != 0 && s.Resolver.Version().Major() < 17:
	case c.Identity == catalog.IdentityAlways:
		identity = "a"
	case c.Identity == catalog.IdentityByDefault:
		identity = "d"
	}
	hasPlainDefault := c.Default != "" && c.Identity == catalog.NoIdentity
	hasDefault := !ofIndex && (hasPlainDefault || c.Generated != "")
	target := statisticsTarget(s, nil, -1)
	if number < 0 {
		target = statisticsTarget(s, nil, 0)
	} else if !ofIndex || c.Computed != "" {
		target = statisticsTarget(s, c.StatisticsTarget, -1)
	}
	acl := types.DNull
	if len(c.Grants) > 0 && !ofIndex {
		acl = aclArray(s, c.Grants)
	}
	origin := c.Inherited
	if ofIndex {
		origin = catalog.Inherited{}
	}
	compression, options, missing := types.String(""), types.DNull, types.DNull
	if c.Compression != 0 {
		compression = char(c.Compression)
	}
	if !ofIndex {
		options, missing = textsOrNull(c.ShownOptions()), missingValue(c)
	}
	dimensions := 0
	if c.Type.Elem != nil {
		dimensions = 1
	}
	return s.Emit(systemtable.ID(relation), types.String(c.Name), systemtable.OID(c.Type.DeclaredOID()),
		target, types.Int(int64(c.Type.Size)), types.Int(int64(number)), types.Int(int64(dimensions)),
		types.Int(-1), types.Int(declaredTypmod(c.Type)), types.Bool(byValue(c.Type)), char(alignment(c.Type)),
		char(cmp.Or(c.Storage, catalog.DefaultStorage(c.Type))), types.Bool(c.NotNull && !ofIndex),
		types.Bool(hasDefault), types.String(identity),
		types.String(generated), types.Bool(false), types.Bool(!origin.OnlyInherited),
		systemtable.OID(c.Type.CollationOID()), acl, types.Int(int64(origin.InheritCount)),
		compression, options, types.Bool(!missing.Null), missing)
}

// statisticsTarget shows a target that may be unset. That is NULL since PostgreSQL 17, and the given number before.
func statisticsTarget(s *systemtable.Scan, target *int32, unset int64) types.Datum {
	switch {
	case target != nil && *target >= 0:
		return types.Int(int64(*target))
	case s.Resolver.Version().Major() >= 17:
		return types.DNull
	}
	return types.Int(unset)
}

// missingValue returns pg_attribute.attmissingval.
func missingValue(c *catalog.Column) types.Datum {
	if c.Missing == nil {
		return types.DNull
	}
	d, err := rowenc.DecodeValue(c.Missing, c.Type)
	if err != nil { // Reading the table reports it.
		return types.DNull
	}
	return textsOf(c.Type, []types.Datum{d})
}

// declaredTypmod returns a column's type modifier. It is -1 for a domain, whose modifier is in pg_type.
func declaredTypmod(t *types.T) int64 {
	if t.DeclaredOID() != t.OID {
		return -1
	}
	return int64(t.Typmod)
}

func attributeRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	for _, r := range all {
		id := r.Head().ID
		switch r := r.(type) {
		case *catalog.Table:
			if s.WantsID(0, id) {
				if !r.IsSystemView() && !systemAttributes(s, id) {
					return nil
				}
				for i, c := range r.Attributes() {
					if (c.State == catalog.Public || c.Dropped) && !attribute(s, id, i+1, c, false) {
						return nil
					}
				}
			}
			for _, ix := range r.AllIndexes() {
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
			if s.WantsID(0, id) && !systemAttributes(s, id) {
				return nil
			}
			for i, c := range sequenceColumns {
				if s.WantsID(0, id) && !attribute(s, id, i+1, &c, false) {
					return nil
				}
			}
		}
	}
	composites, err := s.Types()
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

func systemAttributes(s *systemtable.Scan, relation catalog.ID) bool {
	columns := catalog.SystemColumns()
	for i := len(columns) - 1; i >= 0; i-- {
		if !attribute(s, relation, -1-i, &columns[i], false) {
			return false
		}
	}
	return true
}

// sequenceColumns are the columns that a sequence has when it is read as a table.
var sequenceColumns = []catalog.Column{
	{Name: "last_value", Type: types.Int8, NotNull: true}, {Name: "log_cnt", Type: types.Int8, NotNull: true},
	{Name: "is_called", Type: types.Boolean, NotNull: true},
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
		if stored, ok := storedKeyType(t, ix, i); ok {
			c = &catalog.Column{Name: c.Name, Type: stored}
		}
		if !attribute(s, ix.OID, i+1, c, true) {
			return false
		}
	}
	return true
}

// storedKeyType returns the type that the operator class of an index column declares for its keys, such as integer for
// a hash index. ok is false if that is the column's own type or one that Cairn does not have.
func storedKeyType(t *catalog.Table, ix *catalog.Index, position int) (_ *types.T, ok bool) {
	if position >= len(ix.Columns) || ix.MethodName() == "btree" {
		return nil, false
	}
	class := access.ClassOf(t, ix, position)
	if ix.MethodName() == "hash" {
		return types.Int4, true
	} else if class == nil {
		return nil, false
	}
	stored, ok := types.ByOID(class.StoredType)
	own := t.Column(ix.Columns[position].Column).Type
	if ok && stored.IsPseudo() {
		return own.Elem, own.Elem != nil
	}
	return stored, ok && stored.OID != own.DeclaredOID()
}

func defaultRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	withColumns := catalog.Only[*catalog.Table](all)
	for _, r := range all {
		if v, ok := r.(*catalog.View); ok {
			withColumns = append(withColumns, v.AsTable())
		}
	}
	for _, t := range withColumns {
		for i, c := range t.Attributes() {
			if !hasDefault(c) {
				continue
			}
			expression := cmp.Or(c.Generated, c.Default)
			if !s.Emit(systemtable.ID(catalog.DefaultOID(t.ID, c.ID)), systemtable.ID(t.ID), types.Int(int64(i+1)),
				expression.NodeTree()) {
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
	schemas, err := s.Schemas()
	if err != nil {
		return err
	}
	for _, x := range schemas {
		s.Emit(systemtable.ID(x.ID), types.String(x.Name), systemtable.ID(owners[x.Owner]), grantsOf(s, x))
	}
	return nil
}

// initialPrivilegeRows lists the privileges that the system's objects come with, so that pg_dump leaves them out.
func initialPrivilegeRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	schemas, err := s.Schemas()
	if err != nil {
		return err
	}
	row := func(class catalog.Catalog, d catalog.Descriptor) {
		if acl := grantsOf(s, d); !acl.Null {
			s.Emit(systemtable.ID(d.Head().ID), class.Datum(), types.Int(0), char('i'), acl)
		}
	}
	for _, x := range schemas {
		if x.Virtual {
			row(catalog.PgNamespace, x)
		}
	}
	for _, r := range all {
		if r.Head().ID < catalog.FirstUserID {
			row(catalog.PgClass, r)
		}
	}
	return extensionPrivilegeRows(s)
}

func tablesRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	for _, r := range all {
		if t, ok := r.(*catalog.Table); ok && t.Query == "" && t.Foreign == nil && !t.IsSystemView() {
			s.Emit(s.SchemaName(t.Schema), types.String(t.Name), types.String(t.Owner),
				types.Bool(len(t.AllIndexes()) > 0), types.Bool(len(t.Rules) > 0),
				types.Bool(hasTriggers(t)), types.Bool(t.RowSecurity))
		}
	}
	return nil
}

func viewsRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	for _, r := range all {
		if v, ok := r.(*catalog.View); ok {
			s.Emit(s.SchemaName(v.Schema), types.String(v.Name), types.String(v.Owner),
				s.Definition("definition", types.ViewDefinition, v.ID))
		} else if t, ok := r.(*catalog.Table); ok && t.IsSystemView() {
			s.Emit(s.SchemaName(t.Schema), types.String(t.Name), types.String(t.Owner), types.DNull)
		}
	}
	return nil
}

func materializedRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	if err != nil {
		return err
	}
	for _, t := range all {
		if t.Query != "" {
			s.Emit(s.SchemaName(t.Schema), types.String(t.Name), types.String(t.Owner),
				types.Bool(len(t.AllIndexes()) > 0), types.Bool(!t.Unpopulated),
				s.Definition("definition", types.ViewDefinition, t.ID))
		}
	}
	return nil
}
