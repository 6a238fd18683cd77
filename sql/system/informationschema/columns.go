package informationschema

import (
	"cmp"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

func columnsRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, x := range r.all {
		switch t := x.(type) {
		case *catalog.Table:
			for i, c := range t.Attributes() {
				if t.Query == "" && !c.Dropped && c.State == catalog.Public && r.hasColumn(t, c.ID) {
					if err := r.column(t, i+1, c, !t.IsVirtual() && t.Foreign == nil); err != nil {
						return err
					}
				}
			}
		case *catalog.View:
			allows, err := r.updatability(t, "is_updatable")
			if err != nil {
				return err
			}
			for i := range t.Columns {
				if !r.hasColumn(t, t.Columns[i].ID) {
					continue
				}
				if err := r.column(t, i+1, &t.Columns[i], allows.Columns[i]); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (r *reader) column(relation catalog.Relation, number int, c *catalog.Column, updatable bool) error {
	length, octets := functions.CharacterLengths(c.Type)
	precision, radix, scale := functions.NumericPrecision(c.Type)
	dataType, typeSchema := r.dataType(c.Type)
	domain := r.userType(c.Type.Domain)
	domainCatalog, domainSchema, domainName := r.typeNames(domain)
	notNull := c.NotNull || (domain != nil && domain.NotNull())
	collation := [3]types.Datum{types.DNull, types.DNull, types.DNull}
	if k := c.Type.Collation; !k.IsDefault() {
		collation = [3]types.Datum{r.database, types.String(catalog.PgCatalogSchemaName), types.String(k.Name)}
		if defined, ok := r.Descriptor(catalog.ID(k.OID)).(*catalog.Collation); ok {
			collation[1], collation[2] = r.SchemaName(defined.Schema), types.String(defined.Name)
		}
	}
	value, generated, expression := r.Expression("column_default", c.Default, 0), "NEVER", types.DNull
	if c.Generated != "" {
		value, generated = types.DNull, "ALWAYS"
		expression = r.Expression("generation_expression", c.Generated, relation.Head().ID)
	}
	identity := []types.Datum{types.DNull, types.DNull, types.DNull, types.DNull, types.DNull}
	cycle := false
	if c.Identity != catalog.NoIdentity {
		value = types.DNull
		identity[0] = types.String("BY DEFAULT")
		if c.Identity == catalog.IdentityAlways {
			identity[0] = types.String("ALWAYS")
		}
		owned, err := r.Resolver.RelationByID(r.Ctx, c.OwnedSequence)
		if err != nil {
			return err
		}
		if q, ok := owned.(*catalog.Sequence); ok {
			cycle = q.Cycle
			for i, n := range []int64{q.Start, q.Increment, q.Max, q.Min} {
				identity[i+1] = types.String(strconv.FormatInt(n, 10))
			}
		}
	}
	r.Emit(r.database, r.SchemaName(relation.SchemaOf()), types.String(relation.Head().Name),
		types.String(c.Name), types.Int(int64(number)), value,
		yesOrNo(!notNull), types.String(dataType), length, octets, precision, radix, scale,
		functions.DatetimePrecision(c.Type), functions.IntervalFields(c.Type),
		collation[0], collation[1], collation[2], domainCatalog, domainSchema, domainName, r.database, typeSchema,
		types.String(c.Type.Name), types.String(strconv.Itoa(number)), yesOrNo(false),
		yesOrNo(c.Identity != catalog.NoIdentity), identity[0], identity[1], identity[2], identity[3], identity[4],
		yesOrNo(cycle), types.String(generated), expression, yesOrNo(updatable))
	return nil
}

// dataType returns the value of data_type for a type, and the name of the type's schema.
func (r *reader) dataType(t *types.T) (name string, schema types.Datum) {
	name, schema = t.SQLName, types.String(catalog.PgCatalogSchemaName)
	if made := r.userType(t.OID); made != nil {
		name, schema = "USER-DEFINED", r.SchemaName(made.Schema)
	} else if e := t.OID.Extension(); e != nil {
		name, schema = "USER-DEFINED", types.String(catalog.ExtensionSchemaName(r.Ctx, r.Resolver, e))
	} else if catalog.RelationOfRowType(t.OID) != 0 {
		name, schema = "USER-DEFINED", types.String(cmp.Or(t.Elem, t).Schema)
	}
	if t.Elem != nil && t.Category == 'A' {
		name = "ARRAY"
	}
	return name, schema
}
