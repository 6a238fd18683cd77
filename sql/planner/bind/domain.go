package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// As in PostgreSQL, the constraints of a domain are checked when a value is converted to it, and not again when an
// expression that already has the type is stored or passed on. coerce does that for all conversions. Code that gives a
// value a type in another way, such as COPY or json_populate_record, calls checked.

// checked adds the domain checks of t to v, whose value has not been checked. That includes the domains of elements and
// fields. It returns v unchanged if t involves no domain.
func (b *binder) checked(v plan.Scalar, t *types.T) (plan.Scalar, error) {
	return b.asDomain(v, types.Unknown, t)
}

// asDomain is like checked for the result of a conversion. It omits the checks that the value or its parts have passed
// because they had the type from before.
func (b *binder) asDomain(v plan.Scalar, from, t *types.T) (_ plan.Scalar, err error) {
	if !needsChecks(from, t) {
		return v, nil
	}
	b.Charge(plan.ScalarBytes * int64(1+len(t.Fields)))
	d := &plan.DomainValue{Input: v, T: t, Fields: make([]plan.Scalar, len(t.Fields))}
	if d.Elements, err = b.domainPart(cmp.Or(from.Elem, types.Unknown), t.Elem); err != nil {
		return nil, err
	}
	for i, f := range t.Fields {
		if d.Fields[i], err = b.domainPart(fieldType(from, t, i), f.Type); err != nil {
			return nil, err
		}
	}
	if from.Domain == t.Domain {
		return d, nil
	}
	return d, b.addConstraints(d)
}

// needsChecks reports whether a conversion gives the value, or one of its elements or fields, a new domain.
func needsChecks(from, to *types.T) bool {
	if to.Domain != 0 && to.Domain != from.Domain {
		return true
	}
	if to.Elem != nil {
		return needsChecks(cmp.Or(from.Elem, types.Unknown), to.Elem)
	}
	for i, f := range to.Fields {
		if needsChecks(fieldType(from, to, i), f.Type) {
			return true
		}
	}
	return false
}

// fieldType returns the type that field i of a row had before its conversion.
func fieldType(from, to *types.T, i int) *types.T {
	switch {
	case from.IsNamedRow(): // It is the same type, or that of a child table, whose columns have the same types.
		return to.Fields[i].Type
	case len(from.Fields) == len(to.Fields):
		return from.Fields[i].Type
	}
	return types.Unknown
}

// domainPart returns the domain checks for an element or field that is converted to t, or nil if there are none.
func (b *binder) domainPart(from, t *types.T) (plan.Scalar, error) {
	if t == nil || !needsChecks(from, t) {
		return nil, nil
	}
	return b.asDomain(&plan.Variable{ID: plan.DomainColumn, T: t}, from, t)
}

// addConstraints gives d the constraints of its domain, and of the domains on which that is based.
func (b *binder) addConstraints(d *plan.DomainValue) error {
	if slices.Contains(b.c.domains, d.T.Domain) {
		d.Checks = []plan.Check{{Expr: endlessCheck(d.T)}}
		return nil
	}
	stored := *b.c
	stored.domains = append(slices.Clip(b.c.domains), d.T.Domain)
	stored.Text, stored.ParameterTypes, stored.AutoParameters, stored.Rights = "", nil, nil, nil
	stored.implied = nil
	for id := d.T.Domain; id != 0; {
		r, err := b.c.Resolver.RelationByID(b.ctx, catalog.ID(id))
		if err != nil {
			return err
		}
		domain, ok := r.(*catalog.Type)
		if !ok {
			break
		}
		b.dependOnDescriptor(domain)
		d.NotNull = d.NotNull || domain.NotNull()
		checks := domain.Conditions()
		if b.validatedOnly {
			checks = slices.DeleteFunc(checks, func(k catalog.Check) bool { return k.NotValid })
		}
		own := make([]plan.Check, len(checks))
		for i, k := range checks {
			own[i].Name = k.Name
			own[i].Expr, err = b.bindCondition(&stored, domain.ValueTable(), StoredNode(k.Expr), "check constraints")
			if err != nil {
				return err
			}
		}
		slices.SortFunc(own, func(a, b plan.Check) int { return strings.Compare(a.Name, b.Name) })
		d.Checks = append(own, d.Checks...)
		id = domain.Base.Domain
	}
	return nil
}

// endlessCheck stands for the constraints of a domain within one of those constraints. As in PostgreSQL, only their
// evaluation fails, so that the definitions which use the domain can still be shown and dumped.
func endlessCheck(domain *types.T) plan.Scalar {
	value := []plan.Scalar{&plan.Variable{ID: plan.DomainColumn, T: domain}}
	return plan.InternalCall("check", 'i', types.Boolean, value,
		func(*types.Context, []types.Datum) (types.Datum, error) {
			return types.DNull, pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded")
		})
}

// DomainOf adds the domain checks of a type to a result of TableExpression, which leaves out those of its final
// conversion.
func DomainOf(c *Context, s plan.Scalar, domain *types.T) (plan.Scalar, error) {
	return withBinder(c, func(b *binder) (plan.Scalar, error) { return b.checked(s, domain) })
}

// ValidatedDomainOf returns an expression that checks a stored value against the domain constraints of its type, except
// those that are NOT VALID.
func ValidatedDomainOf(c *Context, s plan.Scalar) (plan.Scalar, error) {
	return withBinder(c, func(b *binder) (plan.Scalar, error) {
		b.validatedOnly = true
		return b.checked(s, s.Type())
	})
}

// ColumnDefault binds the default value of a column.
func ColumnDefault(c *Context, t *catalog.Table, column *catalog.Column) (plan.Scalar, error) {
	return withBinder(c, func(b *binder) (plan.Scalar, error) { return b.defaultValue(t, column) })
}

// informationSchemaConstraints has the CHECK constraints of the domains of information_schema, by their names.
var informationSchemaConstraints = map[string]struct {
	name  string
	holds func(types.Datum) bool
}{
	"cardinal_number": {"cardinal_number_domain_check", func(d types.Datum) bool { return d.I >= 0 }},
	"yes_or_no":       {"yes_or_no_check", func(d types.Datum) bool { return d.S == "YES" || d.S == "NO" }},
}

func isSQLIdentifier(name *parser.TypeName) bool {
	return slices.Equal(name.Names, []string{catalog.InformationSchemaName, "sql_identifier"})
}

// asInformationSchemaDomain checks the result of a cast if it names a domain of information_schema, which typeName
// has replaced by its base type.
func (b *binder) asInformationSchemaDomain(v plan.Scalar, name *parser.TypeName) (plan.Scalar, error) {
	constraint, ok := informationSchemaConstraints[name.Names[len(name.Names)-1]]
	if !ok || name.Names[0] != catalog.InformationSchemaName {
		return v, nil
	}
	domain := strings.Join(name.Names, ".")
	if k, isConstant := v.(*plan.Constant); isConstant && name.ArrayDepth == 0 &&
		(k.Value.Null || constraint.holds(k.Value)) {
		return v, nil
	}
	if b.asWritten || name.ArrayDepth > 0 {
		return nil, b.unsupported(name.Position, "an array of "+domain+" or a stored cast to that domain")
	}
	check := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if !a[0].Null && !constraint.holds(a[0]) {
			return types.DNull, pgerror.Newf(pgerror.CheckViolation, "value for domain %s violates check constraint %q",
				domain, constraint.name)
		}
		return a[0], nil
	}
	return plan.InternalCall(domain, 's', v.Type(), []plan.Scalar{v}, check), nil
}
