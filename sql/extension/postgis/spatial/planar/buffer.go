package planar

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Buffer returns the area within a distance of g. The style is a list such as "quad_segs=4 endcap=flat join=mitre".
func Buffer(l limit.Limiter, g Geometry, distance float64, style string) (Geometry, error) {
	s, err := parseBufferStyle(style)
	switch {
	case err != nil || g.IsEmpty() || (distance < 0 && g.Dimension() < 2 && !strings.Contains(style, "side=")):
		return g.Flat().New(spatial.Polygon), err
	case !(math.Abs(distance) < largestCoordinate):
		return g, spatial.Invalid("distance must be a finite value")
	}
	if err := CheckCoordinates(g); err != nil {
		return g, err
	}
	if err := g.CheckPaths(); err != nil {
		return g, err
	}
	if errors.Is(s.reserve(shortCall{l}, g, distance), errFound) {
		// Dense vertices cause most crossings. Dropping these changes the result less than the chords of its arcs do.
		g, err = Simplify(l, g, distance/8/math.Pow(float64(max(s.segments, 8)), 2), true)
	}
	if err == nil {
		g, err = s.buffer(l, g.Flat(), distance)
	}
	if g.IsEmpty() {
		g = g.New(spatial.Polygon)
	}
	return g, err
}

// shortCall is a Limiter that fails with errFound for the memory of a call of the library that would take long.
type shortCall struct{ limit.Limiter }

func (shortCall) Reserve(bytes int64) error {
	if bytes > 24<<20 {
		return errFound
	}
	return nil
}

// reserve reserves the memory for one call of the library. It counts the edges of the outline whose boxes overlap,
// because the arcs for which some of them stand may cross although they do not.
func (s bufferStyle) reserve(l limit.Limiter, g Geometry, distance float64) error {
	const perArcVertex, perPair = 512, nodeBytes / 8
	outline, quarters := rawOutline(g, math.Abs(distance))
	bytes := int64(quarters) * int64(s.segments) * perArcVertex
	if err := l.Reserve(bytes); err != nil || len(outline) <= fewVertices {
		return err
	}
	return indexOf(outline).eachPair(l, func(i, j int) error {
		if j > i+2 {
			bytes += perPair
		}
		return l.Reserve(bytes)
	})
}

// buffer divides g until each call of the library is short, as far as the style allows.
func (s bufferStyle) buffer(l limit.Limiter, g Geometry, distance float64) (Geometry, error) {
	err := s.reserve(shortCall{l}, g, distance)
	if errors.Is(err, errFound) {
		g = g.NewSimplest(g.Elements(spatial.AnyKind)...)
		switch isRound := len(s.options) == 1; {
		case distance > 0 && (g.Kind.IsCollection() || (isRound && len(g.Vertices) > 2)):
			return uniteHalves(l, g, func(half Geometry) (Geometry, error) { return s.buffer(l, half, distance) })
		case distance != 0 && isRound && g.Kind.Single() == spatial.Polygon:
			return s.bufferRings(l, g, distance)
		}
		err = s.reserve(l, g, distance)
	}
	if err != nil {
		return g, err
	}
	return construct(s.forecast(l, g, distance), func(in []geom.Geometry) (geom.Geometry, error) {
		return geom.Buffer(in[0], distance*s.sign, s.options...)
	}, g)
}

func (s bufferStyle) bufferRings(l limit.Limiter, area Geometry, distance float64) (Geometry, error) {
	rim, err := s.buffer(l, linework(area), math.Abs(distance))
	if err == nil {
		area, err = validArea(l, area)
	}
	switch {
	case err != nil:
		return area, err
	case distance < 0:
		return Difference.Of(l, area, rim)
	}
	return Union.Of(l, area, rim)
}

// rawOutline approximates the curves at a distance around each path, before their loops are removed. It also returns
// about how many quarter circles their arcs add up to.
func rawOutline(g Geometry, distance float64) (edges []edge, quarters float64) {
	if distance == 0 {
		return edgesOf(g), 0
	}
	for path := range g.Paths() {
		line := g.NewLine(slices.CompactFunc(slices.Clone(path), Vertex.At)...)
		var ring []Vertex
		var before Vertex // the direction of the previous edge
		add := func(v Vertex, dx, dy float64) {
			ring = append(ring, Vertex{X: v.X + dx*distance, Y: v.Y + dy*distance})
		}
		for i, e := range append(edgesOf(line), edgesOf(line.Reverse())...) {
			d := Vertex{X: float64(1 - 2*i)} // A point has one edge in each direction.
			if !e.a.At(e.b) {
				d = Vertex{X: (e.b.X - e.a.X) / Between(e.a, e.b), Y: (e.b.Y - e.a.Y) / Between(e.a, e.b)}
			}
			if d.X*before.X+d.Y*before.Y < 0 {
				add(e.a, before.X, before.Y)
			}
			add(e.a, -d.Y, d.X)
			add(e.b, -d.Y, d.X)
			before, quarters = d, quarters+Between(before, d)
		}
		add(path[0], before.X, before.Y)
		edges = append(edges, edgesOf(g.NewLine(append(ring, ring[0])...))...)
	}
	return edges, quarters
}

type bufferStyle struct {
	options  []geom.BufferOption
	segments int
	sign     float64
	// mitreLimit is 0 unless the joins are mitred.
	mitreLimit float64
	isOneSided bool
}

func parseBufferStyle(style string) (bufferStyle, error) {
	const mostSegments = 4096
	s, mitreLimit, mitred := bufferStyle{segments: 8, sign: 1}, 5.0, false
	for word := range strings.FieldsSeq(strings.ReplaceAll(style, "miter", "mitre")) {
		name, value, _ := strings.Cut(word, "=")
		number, err := strconv.ParseFloat(value, 64)
		switch {
		case name == "quad_segs" && err == nil && number < mostSegments:
			s.segments = int(max(number, 1))
		case name == "mitre_limit" && err == nil && math.Abs(number) < largestCoordinate:
			mitreLimit = number
		case word == "endcap=flat" || word == "endcap=butt":
			s.options = append(s.options, geom.BufferEndCapFlat())
		case word == "endcap=square":
			s.options = append(s.options, geom.BufferEndCapSquare())
		case word == "join=bevel":
			s.options = append(s.options, geom.BufferJoinStyleBevel())
		case word == "join=mitre":
			mitred = true
		case word == "side=left":
			s.isOneSided = true
			s.options = append(s.options, geom.BufferSingleSided())
		case word == "side=right":
			s.isOneSided = true
			s.options, s.sign = append(s.options, geom.BufferSingleSided()), -1
		case word != "endcap=round" && word != "join=round" && word != "side=both":
			return s, spatial.Invalid("Invalid buffer parameter: %s", word).
				WithHint("The parameters are endcap, join, mitre_limit, side and quad_segs, which must be below %d.",
					mostSegments)
		}
	}
	if mitred {
		s.mitreLimit = mitreLimit
		s.options = append(s.options, geom.BufferJoinStyleMitre(mitreLimit))
	}
	s.options = slices.Insert(s.options, 0, geom.BufferQuadSegments(s.segments))
	return s, nil
}
