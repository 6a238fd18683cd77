package planar

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/types/extension/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Buffer returns the area within a distance of g. The style is a list such as "quad_segs=4 endcap=flat join=mitre".
func Buffer(l limit.Limiter, g Geometry, distance float64, style string) (Geometry, error) {
	s, err := parseBufferStyle(style)
	switch {
	case err != nil || g.IsEmpty():
		return g.Flat().New(spatial.Polygon), err
	case !(math.Abs(distance) < largestCoordinate):
		return g, spatial.Invalid("distance must be a finite value")
	}
	const perArcVertex = 512
	if err := l.Reserve(int64(g.NumVertices()+4) * int64(s.segments) * perArcVertex); err != nil {
		return g, err
	}
	if err := cmp.Or(CheckCoordinates(g), g.CheckPaths()); err != nil {
		return g, err
	}
	return s.buffer(l, g.Flat(), distance)
}

// fewNodes is a Limiter that stops reserveNodes once a call of the library would take long.
type fewNodes struct{ limit.Limiter }

func (fewNodes) Reserve(bytes int64) error {
	if bytes > 4096*nodeBytes {
		return errFound
	}
	return nil
}

// buffer divides g until the outline that the library begins with seldom crosses itself, as far as the style allows.
func (s bufferStyle) buffer(l limit.Limiter, g Geometry, distance float64) (Geometry, error) {
	outline := rawOutline(l, g, math.Abs(distance))
	err := reserveNodes(fewNodes{l}, outline)
	if errors.Is(err, errFound) {
		g = g.NewSimplest(g.Elements(spatial.AnyKind)...)
		switch isRound := len(s.options) == 1; {
		case distance > 0 && (g.Kind.IsCollection() || isRound && g.Kind == spatial.LineString):
			return uniteHalves(l, g, func(half Geometry) (Geometry, error) { return s.buffer(l, half, distance) })
		case distance != 0 && isRound && g.Kind.Single() == spatial.Polygon:
			return s.bufferRings(l, g, distance)
		}
		err = reserveNodes(l, outline)
	}
	if err := cmp.Or(err, l.Interrupted()); err != nil {
		return g, err
	}
	return construct(func(in []geom.Geometry) (geom.Geometry, error) {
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

// rawOutline approximates the curves at a distance around each path, before their loops are removed. Like the library,
// it ignores details below a hundredth of the distance.
func rawOutline(l limit.Limiter, g Geometry, distance float64) (edges []edge) {
	if distance == 0 {
		return edgesOf(g)
	}
	for path := range g.Paths() {
		line := g.NewLine(douglasPeucker(l, path, distance/100, 0, nil)...)
		var ring []Vertex
		for side, half := range []Geometry{line, line.Reverse()} {
			var dx, dy float64
			for _, e := range edgesOf(half) {
				dx, dy = distance*float64(1-2*side), 0
				if !e.a.At(e.b) {
					dx, dy = (e.b.X-e.a.X)/Between(e.a, e.b)*distance, (e.b.Y-e.a.Y)/Between(e.a, e.b)*distance
				}
				ring = append(ring, Vertex{X: e.a.X - dy, Y: e.a.Y + dx}, Vertex{X: e.b.X - dy, Y: e.b.Y + dx})
			}
			ring = append(ring, Vertex{X: half.Last().X + dx, Y: half.Last().Y + dy})
		}
		edges = append(edges, edgesOf(g.NewLine(append(ring, ring[0])...))...)
	}
	return edges
}

type bufferStyle struct {
	options  []geom.BufferOption
	segments int
	sign     float64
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
			s.options = append(s.options, geom.BufferSingleSided())
		case word == "side=right":
			s.options, s.sign = append(s.options, geom.BufferSingleSided()), -1
		case word != "endcap=round" && word != "join=round" && word != "side=both":
			return s, spatial.Invalid("Invalid buffer parameter: %s", word).
				WithHint("The parameters are endcap, join, mitre_limit, side and quad_segs, which must be below %d.",
					mostSegments)
		}
	}
	if mitred {
		s.options = append(s.options, geom.BufferJoinStyleMitre(mitreLimit))
	}
	s.options = slices.Insert(s.options, 0, geom.BufferQuadSegments(s.segments))
	return s, nil
}
