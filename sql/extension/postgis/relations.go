package postgis

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
	"github.com/cairndb/cairn/sql/types"
)

const twoGeometries = "(geom1 geometry, geom2 geometry"

// relation returns a function that tests a relation. If converse is set, it takes its arguments in the other order.
func relation(r planar.Relation, converse bool) func(call) (datum, error) {
	operands := &recent[*planar.Operand]{prepare: planar.NewOperand}
	return func(c call) (datum, error) {
		return operands.with(c, func(a, b *planar.Operand) (datum, error) {
			if converse {
				a, b = b, a
			}
			return tested(r.Holds(c.ctx, a, b))
		})
	}
}

// defineRelations declares the predicates.
func defineRelations(r *registry) {
	for number, name := range [...]string{
		planar.Contains: "contains", planar.ContainsProperly: "containsproperly", planar.Covers: "covers",
		planar.Intersects: "intersects", planar.Touches: "touches", planar.Crosses: "crosses",
		planar.Overlaps: "overlaps", planar.Equals: "equals",
	} {
		r.function("st_"+name+",_st_"+name+twoGeometries+") bool", relation(planar.Relation(number), false))
	}
	r.function("st_within,_st_within"+twoGeometries+") bool", relation(planar.Contains, true))
	r.function("st_coveredby,_st_coveredby"+twoGeometries+") bool", relation(planar.Covers, true))
	intersects := relation(planar.Intersects, false)
	r.function("st_disjoint"+twoGeometries+") bool", func(c call) (datum, error) {
		d, err := intersects(c)
		return tested(!d.Bool(), err)
	})
	r.function("st_orderingequals"+twoGeometries+") bool", func(c call) (datum, error) {
		return truth(c.text(0) == c.text(1))
	}, anySRID)
	distance := planarDistance()
	r.function("st_dwithin,_st_dwithin"+twoGeometries+", float8) bool", func(c call) (datum, error) {
		if c.float(2) < 0 {
			return invalid("Tolerance cannot be less than zero")
		}
		d, err := distance(c)
		return tested(!d.Null && d.Float() <= c.float(2), err)
	})
	r.forText(2, "st_intersects,st_covers,st_coveredby(text, text) bool", "st_dwithin(text, text, float8) bool")
	for _, rest := range []string{") text", ", text) bool", ", int4) text"} {
		r.function("st_relate"+twoGeometries+rest, relate)
	}
	r.function("st_relatematch(text, text) bool", func(c call) (datum, error) { return matches(c.text(0), c.text(1)) })
	r.function("st_pointinsidecircle(geometry, float8, float8, float8) bool", func(c call) (datum, error) {
		v, err := c.point(0)
		return tested(planar.Between(v, c.vertexFrom(1)) < c.float(3), err)
	})
	defineValidity(r)
}

// relate returns the intersection matrix, or tests it if the third argument is a pattern.
func relate(c call) (datum, error) {
	if c.Return == types.Text && c.intOr(2, 1) != 1 {
		return refuse("ST_Relate with a boundary node rule other than 1")
	}
	matrix, err := planar.Relate(c.ctx, c.shape(0), c.shape(1))
	if err != nil || c.Return == types.Text {
		return types.String(matrix), err
	}
	return matches(matrix, c.text(2))
}

func matches(matrix, pattern string) (datum, error) {
	matrix, pattern = strings.ToUpper(matrix), strings.ToUpper(pattern)
	if len(matrix) != 9 || len(pattern) != 9 || strings.Trim(matrix+pattern, "012TF*") != "" {
		return invalid("an intersection matrix must have nine of the characters 0, 1, 2, T, F and *")
	}
	return truth(planar.Matches(matrix, pattern))
}

func defineValidity(r *registry) {
	r.function("st_issimple(geometry) bool", func(c call) (datum, error) {
		return tested(planar.IsSimple(c.ctx, c.shape(0)))
	})
	r.function("st_isring(geometry) bool", func(c call) (datum, error) {
		g := c.shape(0)
		if g.IsEmpty() {
			return truth(false)
		}
		simple, err := planar.IsSimple(c.ctx, g)
		return tested(simple && g.IsClosed(), cmp.Or(c.require(spatial.LineString), err))
	})
	declare := func(name, result string, report func(c call, d *planar.Defect) datum) {
		eval := func(c call) (datum, error) {
			if c.int(1) != 0 {
				return refuse("validation by the rules of ESRI")
			}
			defect, err := planar.Validate(c.ctx, c.shape(0))
			return report(c, defect), err
		}
		r.function(name+"(geom geometry) "+result, eval)
		r.function(name+"(geom geometry, flags int4) "+result, eval)
	}
	place := func(d *planar.Defect) string { return fmt.Sprintf("%.15g %.15g", d.Location.X, d.Location.Y) }
	declare("st_isvalid", "bool", func(_ call, d *planar.Defect) datum { return types.Bool(d == nil) })
	declare("st_isvalidreason", "text", func(c call, d *planar.Defect) datum {
		switch {
		case d == nil:
			return types.String("Valid Geometry")
		case c.has(1):
			return types.String(d.Reason)
		}
		return types.String(d.Reason + "[" + place(d) + "]")
	})
	declare("st_isvaliddetail", "valid bool, reason varchar, location geometry", func(c call, d *planar.Defect) datum {
		if d == nil {
			return c.record(types.Bool(true), types.DNull, types.DNull)
		}
		return c.record(types.Bool(false), types.String(d.Reason), encoded(shape{}.NewPoint(d.Location)))
	})
}

// impliedOperators has the predicates that an index can serve, and the operators of their Overload.Implies.
var impliedOperators = map[string]string{
	"st_intersects": "&&", "st_contains": "&&", "st_containsproperly": "&&", "st_within": "&&", "st_covers": "&&",
	"st_coveredby": "&&", "st_touches": "&&", "st_crosses": "&&", "st_overlaps": "&&", "st_dwithin": "&&",
	"st_equals": "~=", "st_orderingequals": "~=",
}

// declareImplications completes the predicates once all operators have been registered.
func declareImplications() {
	for name, implied := range impliedOperators {
		for _, f := range types.MemberFunctions(name) {
			for _, operator := range types.MemberOperators(implied) {
				if operator.Args[0] == f.Args[0] && operator.Args[1] == f.Args[1] {
					f.Meaning, f.Implies = types.SpatialOverlap, operator.OID
				}
			}
		}
	}
}
