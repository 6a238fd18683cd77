package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// asDomain adds the domain checks of t to v, which has the base type of t. That includes the domains of elements and
// fields. It returns v unchanged if t involves no domain.
func (b *binder) asDomain(v plan.Scalar, t *types.T) (plan.Scalar, error) {
	if !t.HasDomain() {
		return v, nil
	}
	if x, ok := v.(*plan.Variable); ok && catalog.StoredTypeOf(x.T) == catalog.StoredTypeOf(t) &&
		int(x.ID) <= len(b.Metadata) && b.Metadata[x.ID-1].Table != 0 {
		return v, nil // The value was checked when it was stored.
	}
	return b.domainValue(v, t)
}

// domainPart returns the domain checks for an element or field of type t, or nil if there are none.
func (b *binder) domainPart(t *types.T) (plan.Scalar, error) {
	if t == nil || !t.HasDomain() {
		return nil, nil
	}
	return b.domainValue(&plan.Variable{ID: plan.DomainColumn, T: t}, t)
}

func (b *binder) domainValue(v plan.Scalar, t *types.T) (_ plan.Scalar, err error) {
	d := &plan.DomainValue{Input: v, T: t, Fields: make([]plan.Scalar, len(t.Fields))}
	if d.Elements, err = b.domainPart(t.Elem); err != nil {
		return nil, err
	}
	for i, f := range t.Fields {
		if d.Fields[i], err = b.domainPart(f.Type); err != nil {
			return nil, err
		}
	}
	stored := *b.c
	stored.Text, stored.ParameterTypes, stored.AutoParameters, stored.Rights = "", nil, nil, nil
	for id := t.Domain; id != 0; {
		r, err := b.c.Resolver.RelationByID(b.ctx, catalog.ID(id))
		if err != nil {
			return nil, err
		}
		domain, ok := r.(*catalog.Type)
		if !ok {
			break
		}
		b.dependOnDescriptor(domain)
		d.NotNull = d.NotNull || domain.NotNull
		checks := domain.Checks
		if b.validatedOnly {
			checks = slices.DeleteFunc(slices.Clone(checks), func(k catalog.Check) bool { return k.NotValid })
		}
		own := make([]plan.Check, len(checks))
		for i, k := range checks {
			e, err := b.c.ParseExpression(k.Expr)
			if err != nil {
				return nil, err
			}
			own[i].Name = k.Name
			if own[i].Expr, err = b.bindCondition(&stored, domain.ValueTable(), e, "check constraints"); err != nil {
				return nil, err
			}
		}
		slices.SortFunc(own, func(a, b plan.Check) int { return strings.Compare(a.Name, b.Name) })
		d.Checks = append(own, d.Checks...)
		id = domain.Base.Domain
	}
	return d, nil
}

// DomainOf converts an expression of a domain's base type to the domain. Schema changes use it.
func DomainOf(c *Context, s plan.Scalar, domain *types.T) (plan.Scalar, error) {
	return withBinder(c, func(b *binder) (plan.Scalar, error) { return b.asDomain(s, domain) })
}

// ValidatedDomainOf returns an expression that checks a stored value against the domain constraints of its type, except
// those that are NOT VALID.
func ValidatedDomainOf(c *Context, s plan.Scalar) (plan.Scalar, error) {
	return withBinder(c, func(b *binder) (plan.Scalar, error) {
		b.validatedOnly = true
		return b.domainValue(s, s.Type())
	})
}

// ColumnDefault binds the default value of a column.
func ColumnDefault(c *Context, t *catalog.Table, column *catalog.Column) (plan.Scalar, error) {
	return withBinder(c, func(b *binder) (plan.Scalar, error) { return b.defaultValue(t, column) })
}
