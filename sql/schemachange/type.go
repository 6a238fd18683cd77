package schemachange

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// labelRankGap is the initial distance between the ranks of an enum's labels. It can be halved forty times, so at least
// forty labels can be inserted between any two.
const labelRankGap = 1 << 40

// withoutPositions returns a copy of env whose errors have no positions, for statements where PostgreSQL's have none.
func (env *Env) withoutPositions() *Env {
	c := *env
	c.Text = ""
	return &c
}

// newType starts the definition of a new type, and checks that its name is free.
func (env *Env) newType(ctx context.Context, name parser.TableName, form catalog.TypeForm) (*catalog.Type, error) {
	schema, err := env.creationSchema(ctx, name)
	if err != nil {
		return nil, err
	}
	full := catalog.Name{Schema: schema.Name, Object: name.Name}
	old, err := env.Catalog.Type(ctx, full)
	if err != nil {
		return nil, err
	}
	relation, err := env.Catalog.Relation(ctx, full)
	if err != nil {
		return nil, err
	}
	switch {
	case relation != nil && form == catalog.CompositeForm:
		return nil, pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", name.Name)
	case old != nil, relation != nil:
		return nil, pgerror.Newf(pgerror.DuplicateObject, "type %q already exists", name.Name)
	}
	t := &catalog.Type{
		Header: catalog.Header{Name: name.Name, Owner: env.User}, Schema: schema.ID, SchemaName: schema.Name,
		Database: env.Catalog.CurrentDatabase().ID, Form: form,
	}
	if t.ID, err = env.Catalog.NewID(ctx); err != nil {
		return nil, err
	}
	t.ArrayID, err = env.Catalog.NewID(ctx)
	return t, err
}

// createType stores a new type and registers its dependencies.
func (env *Env) createType(ctx context.Context, t *catalog.Type) error {
	if err := env.create(ctx, t); err != nil {
		return err
	}
	return env.registerUses(ctx, t)
}

func (env *Env) createEnum(ctx context.Context, s *parser.CreateEnum) error {
	t, err := env.newType(ctx, s.Name, catalog.EnumForm)
	if err != nil {
		return err
	}
	for i, label := range s.Labels {
		if err := checkLabel(label); err != nil {
			return err
		}
		if slices.Contains(s.Labels[:i], label) {
			return pgerror.New(pgerror.UniqueViolation,
				"duplicate key value violates unique constraint \"pg_enum_typid_label_index\"").
				WithDetail("Key (enumtypid, enumlabel)=(%d, %s) already exists.", t.ID, label)
		}
		oid, err := env.Catalog.NewID(ctx)
		if err != nil {
			return err
		}
		t.Labels = append(t.Labels, types.EnumLabel{OID: types.OID(oid), Name: label, Rank: int64(i+1) * labelRankGap})
	}
	return env.createType(ctx, t)
}

func checkLabel(label string) error {
	if len(label) > catalog.MaxNameLengthBytes {
		return pgerror.Newf(pgerror.InvalidName, "invalid enum label %q", label).
			WithDetail("Labels must be %d bytes or less.", catalog.MaxNameLengthBytes)
	}
	return nil
}

func (env *Env) alterEnum(ctx context.Context, s *parser.AlterEnum) error {
	t, err := env.typeToChange(ctx, s.Name)
	if err != nil {
		return err
	}
	if t.Form != catalog.EnumForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%s is not an enum", t.SQLName())
	}
	n := catalog.Clone(t)
	at := func(label string) int {
		return slices.IndexFunc(n.Labels, func(l types.EnumLabel) bool { return l.Name == label })
	}
	if err := checkLabel(s.New); err != nil {
		return err
	}
	if s.Old != nil {
		i := at(*s.Old)
		if i < 0 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "%q is not an existing enum label", *s.Old)
		}
		if at(s.New) >= 0 {
			return pgerror.Newf(pgerror.DuplicateObject, "enum label %q already exists", s.New)
		}
		n.Labels[i].Name = s.New
		return env.renameInType(ctx, n)
	}
	if at(s.New) >= 0 {
		if s.IfNotExists {
			env.notice(pgerror.DuplicateObject, "enum label %q already exists, skipping", s.New)
			return nil
		}
		return pgerror.Newf(pgerror.DuplicateObject, "enum label %q already exists", s.New)
	}
	place := len(n.Labels)
	if s.Neighbor != nil {
		if place = at(*s.Neighbor); place < 0 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "%q is not an existing enum label", *s.Neighbor)
		}
		if s.After {
			place++
		}
	}
	rank, ok := rankBetween(n.Labels, place)
	if !ok {
		return pgerror.Newf(pgerror.ProgramLimitExceeded,
			"too many labels were added at this position of enum %s", t.SQLName())
	}
	oid, err := env.Catalog.NewID(ctx)
	if err != nil {
		return err
	}
	n.Labels = slices.Insert(n.Labels, place, types.EnumLabel{
		OID: types.OID(oid), Name: s.New, Rank: rank, Uncommitted: true,
	})
	return env.Catalog.Write(ctx, n)
}

// rankBetween returns a rank for a new label at index place, or false if no rank is left there.
func rankBetween(labels []types.EnumLabel, place int) (int64, bool) {
	switch {
	case len(labels) == 0:
		return labelRankGap, true
	case place == 0:
		return labels[0].Rank - labelRankGap, labels[0].Rank > math.MinInt64+labelRankGap
	case place == len(labels):
		return labels[place-1].Rank + labelRankGap, labels[place-1].Rank < math.MaxInt64-labelRankGap
	}
	low, high := labels[place-1].Rank, labels[place].Rank
	return low + (high-low)/2, high-low > 1
}

func (env *Env) createComposite(ctx context.Context, s *parser.CreateComposite) error {
	env = env.withoutPositions()
	t, err := env.newType(ctx, s.Name, catalog.CompositeForm)
	if err != nil {
		return err
	}
	if t.RelationID, err = env.Catalog.NewID(ctx); err != nil {
		return err
	}
	for _, a := range s.Attributes {
		if err := env.addAttribute(ctx, t, a); err != nil {
			return err
		}
	}
	return env.createType(ctx, t)
}

func (env *Env) addAttribute(ctx context.Context, t *catalog.Type, a *parser.ColumnDefinition) error {
	if t.Attribute(a.Name) != nil {
		return pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", a.Name)
	}
	columnType, err := env.collatedType(ctx, a.Type, a.Collation, a.Name)
	if err != nil {
		return err
	}
	t.Columns = append(t.Columns, catalog.Column{
		ID: catalog.ColumnID(len(t.Columns) + 1), Name: a.Name, Type: columnType,
	})
	return nil
}

// alterComposite implements the subcommands of ALTER TYPE that change a composite type.
func (env *Env) alterComposite(ctx context.Context, s *parser.AlterTable) error {
	t, err := env.typeToChange(ctx, s.Table)
	if err != nil {
		return err
	}
	if t.Form != catalog.CompositeForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%s is not a composite type", t.SQLName())
	}
	if err := env.requireNoValues(ctx, t, t.Name); err != nil {
		return err
	}
	n := catalog.Clone(t)
	for i := range s.Commands {
		c := &s.Commands[i]
		switch c.Kind {
		case parser.AddColumn:
			if n.Attribute(c.Column.Name) != nil {
				return pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q already exists",
					c.Column.Name, n.Name)
			}
			err = env.addAttribute(ctx, n, c.Column)
		case parser.DropColumn, parser.AlterColumnType:
			a := n.Attribute(c.Name)
			switch {
			case a == nil && c.IfExists:
				env.notice(pgerror.SuccessfulCompletion, "column %q of relation %q does not exist, skipping",
					c.Name, n.Name)
			case a == nil:
				err = pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", c.Name, n.Name)
			case c.Kind == parser.DropColumn:
				a.Dropped = true
			default:
				a.Type, err = env.collatedType(ctx, c.Type, c.Collation, c.Name)
			}
		case parser.ChangeOwner:
			n.Owner, err = env.ownerOf(ctx, c.Owner)
		default:
			err = env.at(pgerror.Unsupported("this subcommand of ALTER TYPE"), c.Position)
		}
		if err != nil {
			return err
		}
		if c.Kind != parser.ChangeOwner && (c.Kind == parser.AddColumn || t.Attribute(c.Name) != nil) {
			if err := env.requireNoStoredUse(ctx, t, t, t.Attribute(c.Name)); err != nil {
				return err
			}
		}
	}
	if err := env.Catalog.Write(ctx, n); err != nil {
		return err
	}
	return env.registerUses(ctx, n)
}

// requireNoStoredUse returns error 0A000 if stored SQL would lose its meaning when a composite type gains an attribute,
// or when the given attribute is dropped or changed. Stored SQL lists the fields of a value by position, so only a NULL
// of the type can stay, and only if the attribute is new. within is the composite type itself or a type that contains
// it.
func (env *Env) requireNoStoredUse(
	ctx context.Context, composite, within *catalog.Type, attribute *catalog.Column,
) error {
	breaks := func(s catalog.StoredSQL) bool {
		if attribute == nil {
			return catalog.MentionsType(strings.ReplaceAll(*s.Text, "NULL::", "NULL "), within)
		}
		return catalog.MentionsType(*s.Text, within) ||
			catalog.IndexOfName(*s.Text, ")."+types.QuoteIdentifier(attribute.Name), 0) >= 0
	}
	for _, id := range within.Dependents {
		d, err := env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(catalog.StoredSQLOf(d), breaks) {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot alter type %q because the definition of %s uses it", composite.Name, env.describe(ctx, d)).
				WithHint("Drop the view, default or constraint, and create it again after the change.")
		}
		if outer, ok := d.(*catalog.Type); ok {
			if err := env.requireNoStoredUse(ctx, composite, outer, attribute); err != nil {
				return err
			}
		}
	}
	return nil
}

// requireNoValues returns error 0A000 if a table or index has a column of the type, or of a type that contains it.
func (env *Env) requireNoValues(ctx context.Context, t *catalog.Type, name string) error {
	for _, id := range t.Dependents {
		r, err := env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		switch r := r.(type) {
		case *catalog.Type:
			if err := env.requireNoValues(ctx, r, name); err != nil {
				return err
			}
		case *catalog.Table:
			for _, c := range r.StoredColumns() {
				if c.UsesType(t.ID) {
					return typeInUse(name, r.Name, c.Name)
				}
			}
			for _, ix := range r.Indexes {
				for _, key := range ix.Columns {
					if r.Column(key.Column).UsesType(t.ID) {
						return typeInUse(name, ix.Name, key.Name)
					}
				}
			}
		}
	}
	return nil
}

func typeInUse(name, relation, column string) error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter type %q because column \"%s.%s\" uses it",
		name, relation, column)
}

func (env *Env) renameAttribute(ctx context.Context, s *parser.Rename) error {
	t, err := env.typeToChange(ctx, s.Table)
	if err != nil {
		return err
	}
	n := catalog.Clone(t)
	a := n.Attribute(s.Name)
	switch {
	case a == nil:
		return pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", s.Name)
	case n.Attribute(s.NewName) != nil:
		return pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q already exists", s.NewName, t.Name)
	}
	a.Name = s.NewName
	return env.renameInType(ctx, n)
}

func (env *Env) renameDomainCheck(ctx context.Context, s *parser.Rename) error {
	t, err := env.typeToChange(ctx, s.Table)
	if err != nil {
		return err
	}
	n := catalog.Clone(t)
	named := func(name string) int {
		return slices.IndexFunc(n.Checks, func(k catalog.Check) bool { return k.Name == name })
	}
	at := named(s.Name)
	if at < 0 {
		return pgerror.Newf(pgerror.UndefinedObject, "constraint %q for domain %s does not exist", s.Name, t.SQLName())
	}
	if named(s.NewName) >= 0 {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for domain %s already exists",
			s.NewName, t.SQLName())
	}
	n.Checks[at].Name = s.NewName
	return env.Catalog.Write(ctx, n)
}

func (env *Env) setTypeSchema(ctx context.Context, s *parser.SetSchema) error {
	t, err := env.typeToChange(ctx, s.Table)
	if err != nil {
		return err
	}
	schema, err := env.Catalog.SchemaNamed(ctx, s.Schema)
	if err != nil {
		return err
	}
	if schema == nil {
		return catalog.UndefinedSchema(s.Schema)
	}
	if err := env.requireCreate(schema); err != nil || schema.ID == t.Schema {
		return err
	}
	return env.moveType(ctx, t, t.Name, schema)
}

func (env *Env) createDomain(ctx context.Context, s *parser.CreateDomain) error {
	env = env.withoutPositions()
	t, err := env.newType(ctx, s.Name, catalog.DomainForm)
	if err != nil {
		return err
	}
	if t.Base, err = catalog.TypeNamed(
		ctx, env.Catalog, s.Type.Names, integersOf(s.Type.Modifiers), s.Type.ArrayDepth,
	); err != nil {
		return env.at(err, s.Type.Position)
	}
	if t.Base.IsPseudo() {
		return env.at(pgerror.Newf(pgerror.DatatypeMismatch, "%q is not a valid base type for a domain", t.Base.Name),
			s.Type.Position)
	}
	if err := env.requireTypeUsage(ctx, t.Base); err != nil {
		return err
	}
	if t.Base, err = collated(t.Base, s.Collation); err != nil {
		return err
	}
	t.OwnDefault = true
	if t.Default, err = catalog.DefaultOf(ctx, env.Catalog, &catalog.Column{Type: t.Base}); err != nil {
		return err
	}
	said, hasDefault := false, false
	for _, k := range s.Constraints {
		switch k.Kind {
		case parser.NotNull, parser.NullAllowed:
			if said && t.NotNull != (k.Kind == parser.NotNull) {
				return env.at(pgerror.New(pgerror.Syntax, "conflicting NULL/NOT NULL constraints"), k.Position)
			}
			said, t.NotNull = true, k.Kind == parser.NotNull
		case parser.DefaultValue:
			if hasDefault {
				return env.at(pgerror.New(pgerror.Syntax, "multiple default expressions"), k.Position)
			}
			hasDefault = true
			err = env.setDomainDefault(ctx, t, k.Expression)
		default:
			err = env.addDomainCheck(ctx, t, k)
		}
		if err != nil {
			return err
		}
	}
	return env.createType(ctx, t)
}

func integersOf(list []parser.Expression) (modifiers []int32) {
	for _, m := range list {
		if k, ok := m.(*parser.Constant); ok {
			modifiers = append(modifiers, k.Int)
		}
	}
	return modifiers
}

func (env *Env) setDomainDefault(ctx context.Context, t *catalog.Type, e parser.Expression) (err error) {
	table := &catalog.Table{Header: t.Header} // A sequence records the domain as its dependent.
	t.Default, err = env.bindDefault(ctx, table, &catalog.Column{Name: t.Name, Type: t.Base}, e)
	return err
}

// addDomainCheck adds a check constraint to a domain, and rejects any other kind of constraint.
func (env *Env) addDomainCheck(ctx context.Context, t *catalog.Type, k *parser.Constraint) error {
	if what := map[parser.ConstraintKind]string{
		parser.Unique: "unique", parser.PrimaryKey: "primary key", parser.Exclusion: "exclusion",
		parser.ForeignKey: "foreign key",
	}[k.Kind]; what != "" {
		return env.at(pgerror.New(pgerror.Syntax, what+" constraints not possible for domains"), k.Position)
	}
	if k.Kind != parser.Check {
		return env.at(pgerror.Unsupported("this constraint of a domain"), k.Position)
	}
	if k.NoInherit {
		return env.at(
			pgerror.New(pgerror.InvalidObjectDefinition, "check constraints for domains cannot be marked NO INHERIT"),
			k.Position)
	}
	scalar, _, err := bind.TableExpression(env.planContext(ctx), t.ValueTable(), k.Expression, types.Boolean,
		"check constraints")
	if err != nil {
		return err
	}
	taken := func(name string) bool {
		return slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return c.Name == name })
	}
	check := catalog.Check{
		Name: k.Name, NotValid: k.NotValid,
		Expr: bind.DeparseStored(scalar, func(plan.ColumnID) string { return "VALUE" }, bind.Renaming{}),
	}
	if check.Name != "" && taken(check.Name) {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for domain %q already exists", check.Name, t.Name)
	}
	for pass := 0; check.Name == "" || taken(check.Name); pass++ {
		check.Name = objectName(t.Name, "", numbered("check", pass))
	}
	if check.OID, err = env.Catalog.NewID(ctx); err != nil {
		return err
	}
	t.Checks = append(t.Checks, check)
	return nil
}

func (env *Env) alterDomain(ctx context.Context, s *parser.AlterDomain) error {
	env = env.withoutPositions()
	t, err := env.typeToChange(ctx, s.Name)
	if err != nil {
		return err
	}
	if t.Form != catalog.DomainForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%s is not a domain", t.SQLName())
	}
	n, c := catalog.Clone(t), &s.Command
	at := slices.IndexFunc(n.Checks, func(k catalog.Check) bool { return k.Name == c.Name })
	switch c.Kind {
	case parser.SetColumnDefault:
		err = env.setDomainDefault(ctx, n, c.Default)
	case parser.DropColumnDefault:
		n.Default = ""
	case parser.SetNotNull:
		n.NotNull = true
		err = env.checkDomainColumns(ctx, t, func(table *catalog.Table, c *catalog.Column, d types.Datum) error {
			if d.Null {
				return pgerror.Newf(pgerror.NotNullViolation, "column %q of table %q contains null values",
					c.Name, table.Name)
			}
			return nil
		})
	case parser.DropNotNull:
		n.NotNull = false
	case parser.AddConstraint:
		if err = env.addDomainCheck(ctx, n, c.Constraint); err == nil && !c.Constraint.NotValid {
			err = env.validateDomainCheck(ctx, n, &n.Checks[len(n.Checks)-1])
		}
	case parser.DropConstraint:
		if at >= 0 {
			n.Checks = slices.Delete(n.Checks, at, at+1)
		} else if c.IfExists {
			env.notice(pgerror.SuccessfulCompletion, "constraint %q of domain %q does not exist, skipping",
				c.Name, t.Name)
		} else {
			err = pgerror.Newf(pgerror.UndefinedObject, "constraint %q of domain %q does not exist", c.Name, t.Name)
		}
	case parser.ValidateConstraint:
		if at < 0 {
			return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of domain %q does not exist", c.Name, t.Name)
		}
		n.Checks[at].NotValid = false
		err = env.validateDomainCheck(ctx, n, &n.Checks[at])
	}
	if err != nil {
		return err
	}
	if err := env.Catalog.Write(ctx, n); err != nil {
		return err
	}
	return env.registerUses(ctx, n)
}

// validateDomainCheck verifies that all stored values of a domain satisfy a check constraint.
func (env *Env) validateDomainCheck(ctx context.Context, t *catalog.Type, k *catalog.Check) error {
	b, err := env.bindStored(ctx, t.ValueTable(), k.Expr, types.Boolean, "check constraints")
	if err != nil {
		return err
	}
	e, err := env.evaluator(ctx, t.ValueTable(), b.scalar)
	if err != nil {
		return err
	}
	return env.checkDomainColumns(ctx, t, func(table *catalog.Table, c *catalog.Column, d types.Datum) error {
		out, err := e.Row([]types.Datum{d})
		if err != nil || out[0].Null || out[0].Bool() {
			return err
		}
		return pgerror.Newf(pgerror.CheckViolation,
			"column %q of table %q contains values that violate the new constraint", c.Name, table.Name)
	})
}

// checkDomainColumns calls check for every value in the columns of a domain and of the domains based on it. It blocks
// the writers of those tables until the transaction ends.
func (env *Env) checkDomainColumns(
	ctx context.Context, t *catalog.Type, check func(*catalog.Table, *catalog.Column, types.Datum) error,
) error {
	var above []*catalog.Type
	for _, id := range t.Dependents {
		r, err := env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		switch r := r.(type) {
		case *catalog.Type:
			if r.Form == catalog.DomainForm && r.Base.Domain == types.OID(t.ID) {
				above = append(above, r)
			} else if err := env.requireNoValues(ctx, r, t.Name); err != nil && usesType(r, t) {
				return err
			}
		case *catalog.Table:
			var columns []catalog.ColumnID
			for _, c := range r.StoredColumns() {
				if c.Type.Domain == types.OID(t.ID) {
					columns = append(columns, c.ID)
				} else if c.UsesType(t.ID) {
					return typeInUse(t.Name, r.Name, c.Name)
				}
			}
			if len(columns) == 0 {
				continue
			}
			separate := env.canUseSeparateTxns(r)
			table, err := env.lockTableIn(ctx, catalog.Share, r)
			if err != nil {
				return err
			}
			if err := env.eachRow(ctx, table, separate, nil, func(rows [][]types.Datum, _ *txn.Txn) error {
				for _, row := range rows {
					for _, id := range columns {
						if err := check(table, table.Column(id), row[id-1]); err != nil {
							return err
						}
					}
				}
				return nil
			}); err != nil {
				return err
			}
			// Writing the locked table removes its fence when the transaction commits.
			if err := env.Catalog.Write(ctx, table); err != nil {
				return err
			}
		}
	}
	for _, domain := range above {
		if err := env.checkDomainColumns(ctx, domain, check); err != nil {
			return err
		}
	}
	return nil
}

// typeToChange finds a type and checks that the user owns it.
func (env *Env) typeToChange(ctx context.Context, name parser.TableName) (*catalog.Type, error) {
	t, err := env.Catalog.Type(ctx, nameOf(name))
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, pgerror.Newf(pgerror.UndefinedObject, "type %q does not exist", display(name))
	}
	return t, env.requireOwner(t)
}

func (env *Env) dropTypes(ctx context.Context, s *parser.Drop) error {
	r := env.newRemoval()
	r.cascade = s.Cascade
	for _, name := range s.Names {
		t, err := env.Catalog.Type(ctx, nameOf(name))
		if err != nil {
			return err
		}
		if t == nil {
			if !s.IfExists {
				return pgerror.Newf(pgerror.UndefinedObject, "type %q does not exist", display(name))
			}
			env.notice(pgerror.SuccessfulCompletion, "type %q does not exist, skipping", display(name))
			continue
		}
		if s.Kind == parser.ObjectDomain && t.Form != catalog.DomainForm {
			return pgerror.Newf(pgerror.WrongObjectType, "%q is not a domain", t.SQLName())
		}
		if err := env.requireMayDrop(ctx, t); err != nil {
			return err
		}
		r.add(t)
	}
	return r.run(ctx, len(s.Names) > 1)
}

// moveType changes the name or schema of a type, and rewrites the stored SQL that refers to it.
func (env *Env) moveType(ctx context.Context, t *catalog.Type, name string, schema *catalog.Schema) error {
	n := catalog.Clone(t)
	n.Name = name
	if schema != nil {
		n.SchemaName, n.Schema = schema.Name, schema.ID
	}
	return env.renameInType(ctx, n)
}

// renameInType stores a clone of a type that has another name, schema, label or attribute name, and rewrites the stored
// SQL that uses the type.
func (env *Env) renameInType(ctx context.Context, t *catalog.Type) error {
	r := bind.Renaming{Types: env.Catalog.TypeSet().With(map[catalog.ID]catalog.Descriptor{t.ID: t})}
	return env.withRenaming(ctx, r, []catalog.Relation{t}, func() error { return env.Catalog.Write(ctx, t) })
}

// usesType reports whether a relation has values of a type or names it.
func usesType(r catalog.Relation, t *catalog.Type) bool {
	columns := []catalog.Column{}
	switch r := r.(type) {
	case *catalog.Table:
		columns = r.Columns
	case *catalog.View:
		columns = r.Columns
	case *catalog.Type:
		columns = r.Columns
		if r.Base != nil {
			columns = []catalog.Column{{Type: r.Base}}
		}
	case *catalog.Function:
		if r.UsesType(t.ID) {
			return true
		}
	}
	return slices.ContainsFunc(columns, func(c catalog.Column) bool { return !c.Dropped && c.UsesType(t.ID) }) ||
		slices.ContainsFunc(catalog.StoredSQLOf(r),
			func(s catalog.StoredSQL) bool { return catalog.MentionsType(*s.Text, t) })
}

// registerUses records a relation, type or function as a dependent of the types that it uses and of the sequences that
// its expressions name. None of these can be dropped while another transaction begins to use it, because both
// transactions write its descriptor.
func (env *Env) registerUses(ctx context.Context, r catalog.Relation) error {
	if err := env.lockTypeNames(ctx, r); err != nil {
		return err
	}
	all, err := env.Catalog.Newest().Types(ctx)
	if err != nil {
		return err
	}
	id := r.Head().ID
	for _, t := range all {
		if t.ID == id || slices.Contains(t.Dependents, id) || !usesType(r, t) {
			continue
		}
		if err := env.addDependent(ctx, t.ID, id); err != nil {
			return err
		}
	}
	if r.Kind() == catalog.ViewKind {
		return nil // a view's dependencies are registered from its DependsOn
	}
	for _, s := range catalog.StoredSQLOf(r) {
		ids, names := catalog.RelationsIn(*s.Text)
		for _, name := range names {
			if d, err := env.Catalog.Relation(ctx, name); err != nil {
				return err
			} else if d != nil {
				ids = append(ids, d.Head().ID)
			}
		}
		for _, named := range ids {
			d, err := env.Catalog.RelationByID(ctx, named)
			if err != nil {
				return err
			}
			q, ok := d.(*catalog.Sequence)
			if !ok || q.OwnerTable == id || slices.Contains(q.Dependents, id) {
				continue
			}
			if err := env.addDependent(ctx, named, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// lockTypeNames makes sure that the names of types, labels and attributes in a relation's stored SQL are valid until
// the transaction ends. A statement that has waited for a concurrent rename may have printed the old names; it is
// retried.
func (env *Env) lockTypeNames(ctx context.Context, r catalog.Relation) error {
	texts := catalog.StoredSQLOf(r)
	if len(texts) == 0 || env.typesAtStart == nil {
		return nil
	}
	return env.Catalog.LockTypeNames(ctx, env.typesAtStart, func(t *catalog.Type) bool {
		if len(t.Columns) > 0 { // An expression can select an attribute without naming the type.
			return usesType(r, t)
		}
		return slices.ContainsFunc(texts, func(s catalog.StoredSQL) bool { return catalog.MentionsType(*s.Text, t) })
	})
}

// addTypeUses records the columns, defaults, indexes and constraints of a table that use a dropped type.
func (r *removal) addTypeUses(ctx context.Context, t *catalog.Type, table *catalog.Table) {
	env := r.env
	on, of := env.describe(ctx, t), " of "+env.describe(ctx, table)
	change := func(c parser.AlterCommand, what string) {
		if slices.ContainsFunc(r.changes[table.ID], func(o parser.AlterCommand) bool {
			return o.Kind == c.Kind && o.Name == c.Name
		}) {
			return // It also depends on another dropped type, such as a domain's base type.
		}
		r.depends(what, on)
		c.Position, c.Cascade = parser.NoPosition, true
		c.IfExists = true // The constraint may already have been dropped with its column.
		r.changes[table.ID] = append(r.changes[table.ID], c)
	}
	for i := len(table.Columns) - 1; i >= 0; i-- {
		c := &table.Columns[i]
		switch {
		case c.Dropped || c.Hidden:
		case c.UsesType(t.ID), catalog.MentionsType(c.Generated, t):
			change(parser.AlterCommand{Kind: parser.DropColumn, Name: c.Name}, "column "+quote(c.Name)+of)
		}
	}
	for i := range table.Columns {
		if c := &table.Columns[i]; !c.Dropped && !c.UsesType(t.ID) && catalog.MentionsType(c.Default, t) {
			change(parser.AlterCommand{Kind: parser.DropColumnDefault, Name: c.Name},
				"default value for column "+quote(c.Name)+of)
		}
	}
	for i := range table.Indexes {
		ix := &table.Indexes[i]
		if slices.ContainsFunc(table.ComputedColumns(), func(c *catalog.Column) bool {
			return (ix.Predicate == c.ID || ix.IsKeyColumn(c.ID)) && catalog.MentionsType(c.Computed, t)
		}) {
			r.depends("index "+quote(ix.Name), on)
			r.indexes = append(r.indexes, indexName{table.ID, ix.Name})
		}
	}
	for _, k := range table.Checks {
		if catalog.MentionsType(k.Expr, t) {
			change(parser.AlterCommand{Kind: parser.DropConstraint, Name: k.Name},
				"constraint "+quote(k.Name)+" on "+env.describe(ctx, table))
		}
	}
}

// addAttributes notes the attributes of a composite type that have a dropped type.
func (r *removal) addAttributes(dropped, composite *catalog.Type, on string) {
	for _, c := range composite.Columns {
		if name := (columnName{composite.ID, c.ID}); !c.Dropped && c.UsesType(dropped.ID) &&
			!slices.Contains(r.attributes, name) {
			r.depends("column "+quote(c.Name)+" of composite type "+composite.SQLName(), on)
			r.attributes = append(r.attributes, name)
		}
	}
}

// dropAttributes drops the attributes that addAttributes has noted. It is error 0A000 if a remaining table stores
// values of their composite type.
func (r *removal) dropAttributes(ctx context.Context) error {
	for _, a := range r.attributes {
		d, err := r.env.Catalog.RelationByID(ctx, a.table)
		if err != nil {
			return err
		}
		t, ok := d.(*catalog.Type)
		if !ok {
			continue
		}
		if err := r.env.requireNoValues(ctx, t, t.Name); err != nil {
			return err
		}
		if err := r.env.requireNoStoredUse(ctx, t, t, &t.Columns[a.column-1]); err != nil {
			return err
		}
		t = catalog.Clone(t)
		t.Columns[a.column-1].Dropped = true
		if err := r.env.Catalog.Write(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// dropTypeUses drops the parts of remaining tables that addTypeUses and addSequenceUses have recorded.
func (r *removal) dropTypeUses(ctx context.Context) error {
	env := *r.env
	// The user has already been notified of these changes, and need not own the tables.
	env.Notice, env.rights = nil, catalog.SuperuserRights()
	for id, commands := range r.changes {
		if r.in[id] {
			continue
		}
		t, err := env.Catalog.TableByID(ctx, id)
		if err != nil {
			return err
		}
		name := parser.TableName{Position: parser.NoPosition, Schema: env.schemaName(t.Schema), Name: t.Name}
		if err := env.alterTable(ctx, &parser.AlterTable{
			Kind: parser.ObjectTable, Table: name, Commands: commands,
		}); err != nil {
			return err
		}
	}
	for _, name := range r.indexes {
		if r.in[name.table] {
			continue
		}
		t, err := env.Catalog.TableByID(ctx, name.table)
		if err != nil {
			return err
		}
		if ix := t.IndexNamed(name.index); ix != nil { // it may have been dropped with a column
			if err := env.dropIndex(ctx, t, ix.ID, true); err != nil {
				return err
			}
		}
	}
	return nil
}
