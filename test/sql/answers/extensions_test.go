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
	invalidShapes = withoutLength + "¦" + withoutArea + "¦MULTIPOLYGON(((0 0,3 0,0 3,0 0)),((1 1,4 1,1 4,1 1)))¦" +
		holeOutside
	withoutLength = "LINESTRING(1 1,1 1)"
	withoutArea   = "POLYGON((0 0,2 2,2 0,0 2,0 0))¦POLYGON((0 0,2 0,4 0,0 0))"
	holeOutside   = "POLYGON((0 0,1 0,1 1,0 0),(3 3,4 3,4 4,3 3))"
	otherShapes   = "POINT Z(1 2 3)¦LINESTRING M(0 0 1,3 4 6)¦LINESTRING ZM(0 0 1 2,2 0 3 4,2 2 0 8)¦" +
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
	tier.Extension(t, "postgis")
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
	query := rowsOf(expression)
	c.compareOn(query, slices.DeleteFunc(combinations(query, 5**most, domains), func(list []string) bool {
		return c.isProvenRight(query, types, list)
	}))
}

// A proof decides whether Cairn's result is right although it is not that of PostGIS. Unlike the judge of an excuse, it
// sees the arguments, so it need not trust PostGIS's result.
type proof struct {
	call *regexp.Regexp // as in excuse
	// condition is evaluated by PostgreSQL. The arguments are x, y, z and so on, with geographies as planar geometries
	// and without SRIDs. want and got are the two results as text, and a and b are those as such geometries.
	condition string
}

var shapeResult = regexp.MustCompile(`\b[ab]\b`)

// isProvenRight reports whether a call has a proof, and Cairn's result is that of PostGIS or satisfies the proof.
func (c *comparison) isProvenRight(query string, types, list []string) bool {
	call := callText(query, list)
	i := slices.IndexFunc(proofs, func(p proof) bool { return p.call.MatchString(call) })
	if i < 0 || !regexp.MustCompile(*only).MatchString(query) {
		return false
	}
	c.current = query
	want, got := c.ask(c.postgres, query, [][]string{list})[0], c.ask(c.cairn, query, [][]string{list})[0]
	if got.code != "" {
		return false
	}
	if got == want { // Asking again could give another answer, because some of PostGIS's have a random byte.
		c.calls++
		return true
	}
	columns := []string{"$1::text AS want", "$2::text AS got"}
	for n, name := range types {
		column := fmt.Sprintf("$%d::%s", n+3, name)
		if name == "geometry" || name == "geography" {
			column = fmt.Sprintf("ST_SetSRID($%d::geometry, 0)", n+3)
		}
		columns = append(columns, column+" AS "+"xyzuvw"[n:n+1])
	}
	condition := shapeResult.ReplaceAllStringFunc(proofs[i].condition, func(name string) string {
		return "ST_SetSRID(" + map[string]string{"a": "want", "b": "got"}[name] + "::geometry, 0)"
	})
	verdict := c.ask(c.postgres, "SELECT "+condition+" FROM (SELECT "+strings.Join(columns, ", ")+" OFFSET 0) AS call",
		[][]string{append([]string{strings.ToValidUTF8(want.text, "?"), got.text}, list...)})[0]
	if verdict != (answer{text: "t"}) {
		return false
	}
	c.calls++
	return true
}

// geographic begins the pattern for the rest of a call whose first argument is a geography.
const geographic = `\$1::"geography"`

// These are parts of the conditions of proofs.
const (
	// leastDistance measures each edge or vertex of x against each one of y on the spheroid.
	leastDistance = `(SELECT min(ST_Distance(p.geom::geography, q.geom::geography)) FROM
		(SELECT geom FROM ST_DumpSegments(x) UNION ALL SELECT geom FROM ST_DumpPoints(x)) AS p,
		(SELECT geom FROM ST_DumpSegments(y) UNION ALL SELECT geom FROM ST_DumpPoints(y)) AS q)`
	// vertexDistance measures only the vertices, on the surface that z chooses.
	vertexDistance = `(SELECT min(ST_Distance(p.geom::geography, q.geom::geography, z))
		FROM ST_DumpPoints(x) AS p, ST_DumpPoints(y) AS q)`
	areaError  = "abs(ST_Area(b::geography) / ST_Area(a::geography) - 1)"
	atRadius   = "(SELECT abs(max(ST_Distance(geom::geography, x::geography)) / y - 1) < 0.01 FROM ST_DumpPoints(b))"
	withinBoth = "ST_Covers(ST_Buffer(x, 0.02), b) AND ST_Covers(ST_Buffer(y, 0.02), b)"
)

// dividedPath returns an array of the vertices of a shape, with its edges divided into the fraction z if that is
// positive.
func dividedPath(shape string) string {
	return `array(SELECT coalesce(ST_LineInterpolatePoint(ST_MakeLine(previous, geom), k / n), geom) FROM
		(SELECT geom, i, lag(geom) OVER (PARTITION BY path[:cardinality(path) - 1] ORDER BY i) AS previous
			FROM ST_DumpPoints(` + shape + `) WITH ORDINALITY AS vertices (path, geom, i)) AS edges,
		coalesce(CASE WHEN z > 0 AND previous IS NOT NULL THEN round(1 / z) END, 1) AS n,
		generate_series(1, n::int) AS k ORDER BY i, k)`
}

// proofs lists the calls that have several right results, or a wrong one in PostGIS 3.6. The geographies are so small
// and so near the equator that the plane is within 0.01 degrees of the sphere.
var proofs = []proof{
	// The manual leaves these choices open.
	{calls("closestpoint", geographic), `ST_DWithin(b::geography, x::geography, 0.001) AND
		ST_Distance(b::geography, y::geography, z) < ST_Distance(a::geography, y::geography, z) + 0.001`},
	{calls("closestpoint", ""), `ST_DWithin(b, x::geometry, 1e-8) AND
		abs(ST_Distance(b, y::geometry) - ST_Distance(x::geometry, y::geometry)) < 1e-8`},
	{calls("pointonsurface", ""), `ST_Zmflag(a) = ST_Zmflag(b) AND
		CASE WHEN ST_Dimension(x) = 2 AND ST_IsValid(x) THEN ST_Contains(x, b) ELSE ST_DWithin(x, b, 0) END`},
	{calls("subdivide", anyOf(withoutLength)), "b = x"},
	{calls("subdivide", ""), `(SELECT max(ST_NPoints(piece)) <= y AND
		ST_HausdorffDistance(ST_Union(piece), ST_UnaryUnion(x)) < 1e-6 AND abs(sum(ST_Area(piece)) - ST_Area(x)) < 1e-6
		FROM unnest(string_to_array(got, '|')) AS pieces (t), ST_SetSRID(t::geometry, 0) AS piece)`},
	// A point or a line on the border of the box may stay or go. PostGIS returns NULL for a box without an area.
	{calls("clipbybox2d", `.*BOX\(1 1,1 1\)`), "want IS NULL AND (ST_IsEmpty(b) OR b ~= 'POINT(1 1)')"},
	{calls("clipbybox2d", ""), `ST_IsEmpty(b) AND ST_IsEmpty(a) OR ST_Zmflag(b) IN (ST_Zmflag(a), ST_Zmflag(x)) AND
		(GeometryType(b) = 'GEOMETRYCOLLECTION') <= (GeometryType(x) = 'GEOMETRYCOLLECTION') AND
		ST_Covers(ST_Buffer(ST_Intersection(ST_MakeValid(x, 'method=structure'), y::geometry), 1e-6), b) AND
		(ST_IsEmpty(a) OR ST_Covers(ST_Buffer(b, 1e-6), ST_MakeValid(a)))`},
	{regexp.MustCompile(`geo\w+_([lg][te]|cmp)\(|"geo\w+" [<>]=? `), "ST_AsEWKB(x) <> ST_AsEWKB(y) AND got <> '0'"},
	{calls("asgeojson", `.*\t-1\t-?\d$`), "got::jsonb - 'bbox' = want::jsonb - 'bbox'"}, // for negative digits
	// A corner of 135 degrees may get one segment more or less. Geographies use a local projection, and PostGIS chooses
	// another, which turns the vertices of a buffer.
	{calls("buffer", geographic+`.*\t(-1|0|1)$`), areaError + " < 0.1 AND " + atRadius},
	{calls("buffer", geographic), areaError + " < 0.01 AND " + atRadius},
	{calls("buffer", `.*POLYGON Z`), `ST_Zmflag(b) = 0 AND abs(ST_Area(b) / ST_Area(a) - 1) < 0.1 AND
		(SELECT bool_and(abs(ST_Distance(geom, x) - y) < 1e-8) FROM ST_DumpPoints(b))`},
	// The projection also decides on which side of the border of a polygon a line along that border lies.
	{calls("intersection", geographic+`.*(COLLECTION.*2 2,2 0,0 2\)|2 2,2 0,0 2\).*COLLECTION)`), withinBoth},
	{calls("intersection", geographic+".*179"), "ST_IsEmpty(b) AND ST_XMin(x) * ST_XMin(y) > -179 * 179 AND x <> y"},
	{calls("intersection", geographic+`.*POINT\(0 90\)`), "ST_Y(b) = 90 AND ST_Y(a) = 90"},
	{calls("intersection", geographic+".*EMPTY"), "ST_IsEmpty(b)"},
	{calls("intersection", geographic), withinBoth + ` AND
		ST_Covers(ST_Buffer(b, 0.05), a) AND abs(ST_Area(a) - ST_Area(b)) <= 0.01 * ST_Area(a)`},

	// PostGIS contradicts its manual. ST_Centroid "computes the geometric center of mass", but counts holes and
	// concavities as mass.
	{calls("centroid", geographic+".*POLYGON"), "ST_DWithin(b, ST_Centroid(x), 0.01)"},
	// It takes a shape on the other side of the Earth to intersect. The nearest points of those are vertices.
	{calls("shortestline", geographic+".*(179.*POLYGON|POLYGON.*179)"),
		"ST_Length(a) = 0 AND abs(ST_Length(b::geography, z) - " + vertexDistance + ") < 0.001"},
	{calls("distance", geographic+".*179"), "want = '0' AND abs(got::float8 - " + vertexDistance + ") < 0.001"},
	// It compares the edges of a line on a sphere, even if it is to return the least distance on the spheroid.
	{calls("distance", geographic), "got::float8 < want::float8 AND abs(got::float8 - " + leastDistance + ") < 0.001"},
	{calls("distancespheroid", ""), "got::float8 < want::float8 AND abs(got::float8 - " + leastDistance + ") < 0.001"},
	{calls("shortestline", geographic), `ST_DWithin(ST_StartPoint(b)::geography, x::geography, 0.001) AND
		ST_DWithin(ST_EndPoint(b)::geography, y::geography, 0.001) AND
		ST_Length(b::geography, z) < ST_Length(a::geography, z) + 0.001`},
	// It repeats the identifier in each member, and appends a stray byte to that of a geography.
	{calls("asgml", `.*\$6.* 9\t3\t`), `strpos(got, 'id="' || w || '">') > 0 AND
		replace(regexp_replace(replace(want, 'id="' || w, 'id="'), 'id=".?"', 'id=""', 'g'),
			' ' || CASE WHEN v = '' THEN '' ELSE v || ':' END || 'id=""', '') =
		replace(got, ' ' || CASE WHEN v = '' THEN '' ELSE v || ':' END || 'id="' || w || '"', '')`},
	// It reverses lines, although other geometries than polygons are to be returned unchanged.
	{calls("forcepolygonccw", ".*LINE"), `ST_CollectionExtract(b, 2) = ST_CollectionExtract(x, 2) AND
		ST_CollectionExtract(b, 3) = ST_CollectionExtract(a, 3)`},
	// It adds perimeters to lengths and lengths to perimeters, but only in a collection.
	{calls("length", geographic+".*COLLECTION"),
		"abs(got::float8 - ST_Length(ST_CollectionExtract(x, 2)::geography, y)) < 0.001"},
	{calls("perimeter", geographic+".*COLLECTION"),
		"abs(got::float8 - ST_Perimeter(ST_CollectionExtract(x, 3)::geography, y)) < 0.001"},
	// It finds that a geography does not cover itself, and that it covers one that extends into a hole or a gap.
	{calls("covers", geographic), "got::bool = ST_Covers(x, y)"},
	{calls("coveredby", geographic), "got::bool = ST_CoveredBy(x, y)"},
	// It misses the nearest edge.
	{calls("linelocatepoint", geographic), `ST_Distance(ST_LineInterpolatePoint(x::geography, got::float8, z),
		y::geography, z) < 1 + least(ST_Distance(x::geography, y::geography, z) * 1.0001,
		ST_Distance(ST_LineInterpolatePoint(x::geography, want::float8, z), y::geography, z))`},
	// It misses the best coupling of vertices. The search finds the longest link of each coupling.
	{calls("frechetdistance", ""), `abs(got::float8 - (WITH RECURSIVE
		paths AS (SELECT ` + dividedPath("x") + " AS p, " + dividedPath("y") + ` AS q),
		walk (i, j, d) AS (SELECT 1, 1, ST_Distance(p[1], q[1]) FROM paths UNION
			SELECT i + di, j + dj, greatest(d, ST_Distance(p[i + di], q[j + dj]))
			FROM walk, paths, (VALUES (0, 1), (1, 0), (1, 1)) AS steps (di, dj)
			WHERE i + di <= cardinality(p) AND j + dj <= cardinality(q))
		SELECT min(d) FROM walk, paths WHERE i = cardinality(p) AND j = cardinality(q))) < 1e-9`},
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

// are accepts only one pair of results.
func are(postgis, cairn string) func(want, got string) bool {
	return func(want, got string) bool { return want == postgis && got == cairn }
}

var boxOfZeros = regexp.MustCompile(`"bbox":\[[0.,]+\],`)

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
	// The size is that of Cairn's own encoding.
	{call: calls("memsize", ""), agree: func(want, got string) bool { return valueOf(got) > 0 }},
	{call: calls("isvalidreason isvaliddetail", ""), agree: func(want, got string) bool {
		return strings.Contains(want, "Self-intersection") && strings.Contains(got, "Self-intersection")
	}},
	// These are approximations, by a local projection or by a few segments for an arc.
	{call: calls("buffer centroid", geographic), judge: similarPoints},
	{call: calls("buffer", `.*\t1$`), judge: similarPoints},
	{call: calls("reduceprecision", ""), judge: "ST_IsValid(b) AND ST_Zmflag(a) = ST_Zmflag(b)"},
	{call: calls("area", geographic+`.*\tf$`), agree: within(0.01)},
	// Relations, overlays and orientations are defined only for valid shapes.
	{call: calls(`intersection \w*difference \w*union buffer convexhull node split reduceprecision contains\w* covers
		coveredby crosses d\w*within disjoint equals intersects overlaps relate touches within`, anyOf(invalidShapes))},
	{call: calls(`\w*cc?w forcerhr normalize`, anyOf(withoutArea))},
	{call: calls("linelocatepoint", anyOf(withoutLength)), agree: are("1", "0")},
	// PostGIS assumes that the shell bounds a polygon, and that the corners of a box are in order.
	{call: regexp.MustCompile(`(geometry_|box|" [^\w ]+ \$|envelope|expand|bounding|geo(hash|json)|` +
		`distance|grid|longest|closest|shortest)` + anyOf(holeOutside))},
	{call: calls("3dmakebox", ""), agree: func(want, got string) bool {
		return slices.Equal(slices.Sorted(slices.Values(number.FindAllString(want, -1))),
			slices.Sorted(slices.Values(number.FindAllString(got, -1))))
	}},
	// An empty shape has no box and no distance. PostGIS returns the initial value of a variable.
	{call: regexp.MustCompile(`(geometry_(contains|within)\(|" [~@] ).*EMPTY`), agree: are("t", "f")},
	{call: calls(`distancespher\w+`, ".*EMPTY"), agree: are("-1", null)},
	{call: calls("linelocatepoint", ".*EMPTY"), agree: func(_, got string) bool { return got == null }},
	{call: calls("boundingdiagonal", ".*EMPTY"), judge: "ST_IsEmpty(b)"},
	{call: calls("asgeojson", ".*EMPTY"), agree: func(want, got string) bool {
		return boxOfZeros.ReplaceAllString(want, "") == got
	}},
}

// isPostGISLimit reports whether an error of PostGIS is due to the way in which it was written or built, and not to the
// arguments.
func isPostGISLimit(arguments []string, want, got answer) bool {
	// It is unspecified whether the other arguments are checked if one of them makes the result NULL.
	isAbsent := slices.Contains(arguments, null) || slices.Contains(arguments, "{}")
	return want.code == pgerror.Internal && ((got.text == null && isAbsent) || postGISLimits.MatchString(want.text))
}

var postGISLimits = regexp.MustCompile(`Compiled without|mixed.dimension|lwgeom_to_kml2: 'GeometryCollection'|` +
	`geometry_distance_spheroid: Only|^Splitting .* is unsupported|called with n=0`)
