package answers

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/harness/tier"
)

const (
	validShapes = "POINT(1 1)¦POINT(0 0)¦POINT(-2.5 7)¦LINESTRING(0 0,4 4)¦LINESTRING(0 2,2 2,2 0,5 -1)¦" +
		"LINESTRING(0 0,4 0,4 4,0 0)¦LINESTRING(0 0,2 2,2 0,0 2)¦POLYGON((0 0,4 0,4 4,0 4,0 0))¦" +
		"POLYGON((-1 -1,-1 6,6 6,6 -1,-1 -1),(0.5 0.5,3 0.5,3 3,0.5 0.5))¦POLYGON((4 0,7 1,4 4,5 2,4 0))¦" +
		"MULTIPOINT(1 1,4 0,1 1)¦MULTILINESTRING((0 0,1 1),(3 1,1 1),(5 5,6 5))¦" +
		"MULTIPOLYGON(((0 0,1 0,1 1,0 0)),((2 2,5 2,2 5,2 2)))¦" +
		"GEOMETRYCOLLECTION(POINT(6 6),LINESTRING(0 1,3 1),POLYGON((0 0,2 0,0 2,0 0)))"
	emptyShapes   = "POINT EMPTY¦LINESTRING EMPTY¦POLYGON EMPTY¦MULTIPOLYGON EMPTY¦GEOMETRYCOLLECTION EMPTY"
	invalidShapes = "LINESTRING(1 1,1 1)¦POLYGON((0 0,2 2,2 0,0 2,0 0))¦POLYGON((0 0,2 0,4 0,0 0))¦" +
		"MULTIPOLYGON(((0 0,3 0,0 3,0 0)),((1 1,4 1,1 4,1 1)))¦" + holeOutside
	holeOutside = "POLYGON((0 0,1 0,1 1,0 0),(3 3,4 3,4 4,3 3))"
	otherShapes = "POINT Z(1 2 3)¦LINESTRING M(0 0 1,3 4 6)¦LINESTRING ZM(0 0 1 2,2 0 3 4,2 2 0 8)¦" +
		"POLYGON Z((0 0 1,3 0 1,0 3 2,0 0 1))¦SRID=4326;POINT(1 2)¦SRID=4326;LINESTRING(0 0,3 3)"
)

// spatialValues has the arguments of PostGIS's functions. The numbers are small, because they decide how many vertices
// a result has.
var spatialValues = map[string][]string{
	"geometry":  split(validShapes + "¦" + emptyShapes + "¦" + invalidShapes + "¦" + otherShapes),
	"geography": split(validShapes + "¦POINT EMPTY¦POINT(180 0)¦POINT(0 90)¦LINESTRING(179 1,-179 2)"),
	"_geometry": split("{}¦{POINT(1 1):POINT(2 0):NULL}¦{\"LINESTRING(0 0,1 1)\":\"POLYGON((0 0,4 0,4 4,0 0))\"}"),
	"box2d":     split("BOX(0 0,2 2)¦BOX(1 1,1 1)¦BOX(-1 3,5 4)"),
	"box3d":     split("BOX3D(0 0 0,2 2 2)¦BOX3D(1 1 1,1 1 1)"),
	"float8":    split("0¦1¦-1¦0.25¦0.5¦2.5"),
	"int4":      split("0¦1¦-1¦2¦3¦8"),
	"bool":      split("t¦f"),
	"text":      split("¦x¦" + validShapes + `¦{"type":"Point","coordinates":[1,2]}¦T*F**F***¦u4pruyd¦NDR¦_p~iF~ps|U`),
	"bytea":     split(`¦\x0101000000000000000000f03f0000000000000040¦\x000000000200000000¦\x01010000000000`),
}

// vectorValues has the arguments of pgvector's functions.
var vectorValues = map[string][]string{
	"vector":    split("[0,0,0]¦[1,2,3]¦[-1,0.1,1e-3]¦[1]¦[3e38,3e38,1]¦[1e-45,0,-0]¦[65520,1,1]"),
	"halfvec":   split("[0,0,0]¦[1,2,3]¦[-1,0.1,1e-3]¦[1]¦[65504,65504,1]¦[6e-8,0,-0]"),
	"sparsevec": split("{}/3¦{1:1,3:2}/3¦{2:-0.1}/3¦{1:1}/1¦{1:3e38,2:3e38}/3¦{5:1}/100000"),
	"bit":       values["bit"], "bool": values["bool"], "int4": split(smallIntegers),
	"_int4": values["_int4"], "_float4": values["_float4"], "_float8": values["_float8"],
	"_numeric": values["_numeric"],
}

// TestExtensions compares the functions, operators and casts of the extensions that are not part of PostgreSQL.
func TestExtensions(t *testing.T) {
	tier.Long(t)
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, e := range []struct {
			name   string
			values map[string][]string
		}{{"vector", vectorValues}, {"postgis", spatialValues}} {
			before := c.rows(c.postgres, callsQuery)
			c.execute("CREATE EXTENSION " + e.name)
			for _, call := range c.rows(c.postgres, callsQuery) {
				if !slices.ContainsFunc(before, func(old []string) bool { return slices.Equal(old, call) }) {
					c.compareExtensionCall(call, e.values)
				}
			}
		}
	})
}

// internal matches PostGIS's undocumented helpers, some of which crash the server on unexpected arguments.
var internal = regexp.MustCompile(`^(_|pgis_|postgis_)`)

// compareExtensionCall compares a row of callsQuery, unless one of its types has no values.
func (c *comparison) compareExtensionCall(call []string, values map[string][]string) {
	if internal.MatchString(call[1]) {
		return
	}
	types := strings.Fields(call[2])
	var domains [][]string
	for _, name := range types {
		domain := values[name]
		if domain == nil {
			return
		}
		if name == "float8" && types[0] == "geography" && !strings.Contains(call[1], "interpolate") {
			domain = split("0¦-1¦50000¦200000") // meters
		}
		domains = append(domains, append(slices.Clip(domain), null))
	}
	expression := withParameters(call[0], types)
	switch result := call[3]; {
	case result == "geometry" || result == "geography":
		expression = fmt.Sprintf("ST_AsEWKT((%s)::geometry, 9)", expression)
	case result == "record" && strings.HasSuffix(call[1], "grid"):
		expression = "ST_AsEWKT(geom, 9), i, j FROM " + expression
	}
	c.compare(rowsOf(expression), 5**most, domains...)
}

// These are conditions for excuse.judge.
const (
	sameKind   = "ST_SRID(a) = ST_SRID(b) AND ST_Dimension(a) = ST_Dimension(b) AND ST_Zmflag(a) = ST_Zmflag(b)"
	sameLength = sameKind + " AND abs(ST_Length(a) - ST_Length(b)) < 1e-6"
	sameArea   = sameKind + " AND abs(ST_Area(a) - ST_Area(b)) < 1e-6"
	samePoints = "ST_IsEmpty(a) AND ST_IsEmpty(b) OR ST_HausdorffDistance(a, b) < 1e-6 AND " +
		sameLength + " AND " + sameArea
	similarPoints = "ST_IsEmpty(a) AND ST_IsEmpty(b) OR ST_HausdorffDistance(a, b) < 0.2 AND " + sameKind
)

// calls returns a pattern for the calls of some functions of PostGIS, followed by a pattern for the rest.
func calls(names, rest string) *regexp.Regexp {
	return regexp.MustCompile(`\bst_(` + strings.Join(strings.Fields(names), "|") + `)\(` + rest)
}

// anyOf returns a pattern for the arguments of a call that has one of some values.
func anyOf(values string) string {
	return `.*\t(` + strings.ReplaceAll(regexp.QuoteMeta(values), "¦", "|") + ")"
}

func within(fraction float64) func(want, got string) bool {
	return func(want, got string) bool { return isWithin(fraction, want, got) }
}

const overlays = `intersection \w*difference \w*union buffer convexhull makevalid buildarea polygonize node linemerge
	split reduceprecision boundary collectionextract`

// extensionExcuses cover what the manuals of the extensions leave open.
var extensionExcuses = []excuse{
	// The last digits depend on the order of operations, which pgvector leaves to the compiler.
	{call: regexp.MustCompile(`"\w*vec(tor)?"`), agree: within(1e-6)},
	{call: regexp.MustCompile(`"geo|\bst_`), agree: within(1e-8)},
	// A set of points has many representations, and a new vertex can get any elevation.
	{call: calls(overlays, ""), judge: samePoints},
	// These choose among several right results.
	{call: calls("shortestline longestline", ""), judge: sameLength},
	{call: calls("orientedenvelope", ""), judge: sameArea},
	{call: calls("simplifypreservetopology", ""), judge: sameKind},
	{call: calls("closestpoint pointonsurface subdivide clipbybox2d memsize", "")},
	{call: calls("isvalidreason isvaliddetail", ""), agree: func(want, got string) bool {
		return strings.Contains(want, "Self-intersection") && strings.Contains(got, "Self-intersection")
	}},
	{call: regexp.MustCompile(`geo\w+_([lg][te]|cmp)\(|"geo\w+" [<>]=? `)},
	// These are approximations, by a local projection or by a few segments for an arc.
	{call: calls("buffer centroid", `\$1::"geography"`), judge: similarPoints},
	{call: calls("buffer", `.*\t1$`), judge: similarPoints},
	{call: calls("intersection", `\$1::"geography"`)},
	{call: calls("buffer", `\$1::"geography".*(POINT\(0 90\)|\t(-1|0)$)`)},
	{call: calls("reduceprecision", ""), judge: "ST_IsValid(b) AND ST_Zmflag(a) = ST_Zmflag(b)"},
	{call: calls("area", `\$1::"geography".*\tf$`), agree: within(0.01)},
	// Relations, overlays and orientations are defined only for valid shapes.
	{call: calls(overlays+` contains\w* covers coveredby crosses d\w*within disjoint equals intersects overlaps relate
		touches within \w*cc?w forcerhr normalize simplify linelocatepoint`, anyOf(invalidShapes))},
	// PostGIS assumes that the shell bounds a polygon, and that the corners of a box are in order.
	{call: regexp.MustCompile(`(geometry_|box|" [^\w ]+ \$|envelope|expand|bounding|geo(hash|json)|` +
		`distance|grid|longest)` + anyOf(holeOutside))},
	{call: calls("3dmakebox", "")},
	// An empty shape has no box and no distance. PostGIS returns the initial value of a variable.
	{call: regexp.MustCompile(`(geometry_(contains|within)\(|" [~@] ).*EMPTY`)},
	{call: calls(`asgeojson boundingdiagonal distancespher\w+ linelocatepoint`, ".*EMPTY")},

	// Here PostGIS 3.6 contradicts its manual. It reverses lines, adds perimeters to lengths, finds that a geography
	// does not cover itself or covers its antipodes, counts holes towards a centroid, repeats or garbles an identifier,
	// and misses the nearest edge or the best coupling of vertices.
	{call: calls("centroid", `\$1::"geography".*POLYGON`)},
	{call: calls("shortestline", `\$1::"geography".*179`)},
	{call: calls("asgml", `.*\$6.* 9\t3\t.*\t[^\t`+null+`]+$`)},
	{call: calls("forcepolygonccw", ".*LINE")},
	{call: calls("length perimeter", `\$1::"geography".*COLLECTION`)},
	{call: calls("covers coveredby", `\$1::"geography".*\t.*(LINE|POLYGON).*\t.*(LINE|POLYGON)`)},
	{call: calls("linelocatepoint", `\$1::"geography"`)},
	{call: calls("frechetdistance", ""), agree: func(want, got string) bool { return valueOf(got) < valueOf(want) }},
}

// isPostGISLimit reports whether an error of PostGIS is due to the way in which it was written or built, and not to the
// arguments.
func isPostGISLimit(arguments []string, want, got answer) bool {
	// It is unspecified whether the other arguments are checked if one of them makes the result NULL.
	isAbsent := slices.Contains(arguments, null) || slices.Contains(arguments, "{}")
	return want.code == pgerror.Internal && (got.text == null && isAbsent || postGISLimits.MatchString(want.text))
}

var postGISLimits = regexp.MustCompile(`Compiled without|mixed.dimension|lwgeom_to_kml2: 'GeometryCollection'|` +
	`geometry_distance_spheroid: Only|^Splitting .* is unsupported|called with n=0`)
