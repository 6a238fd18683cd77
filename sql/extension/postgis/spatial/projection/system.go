package projection

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/pgerror"
)

// System is a spatial reference system.
type System struct {
	Spheroid spatial.Spheroid
	// shift converts to WGS 84, except within regions, of which the first that contains a point applies.
	shift   helmert
	regions []region
	// The remaining fields are unset if the coordinates are longitude and latitude in degrees.
	projection
	meridian                       float64 // degrees
	scale, easting, northing, unit float64 // meters
}

// helmert is a transformation to WGS 84: three translations in meters, three rotations of the position vector in arc
// seconds, and the scale in parts per million.
type helmert [7]float64

// region is an area with its own transformation. Its bounds are in degrees, and may cross the antimeridian.
type region struct {
	west, south, east, north float64
	shift                    helmert
}

// shiftAt returns the transformation for a position in radians.
func (s *System) shiftAt(lon, lat float64) helmert {
	lon, lat = wrap(lon)/radiansPerDegree, lat/radiansPerDegree
	for _, r := range s.regions {
		isWithin := lon >= r.west && lon <= r.east
		if r.west > r.east {
			isWithin = lon >= r.west || lon <= r.east
		}
		if isWithin && lat >= r.south && lat <= r.north {
			return r.shift
		}
	}
	return s.shift
}

// IsGeographic reports whether the coordinates are longitude and latitude.
func (s *System) IsGeographic() bool { return s.forward == nil }

var (
	ellipsoids = map[string]spatial.Spheroid{
		"WGS84":  {Radius: 6378137, InverseFlattening: 298.257223563},
		"GRS80":  {Radius: 6378137, InverseFlattening: 298.257222101},
		"airy":   {Radius: 6377563.396, InverseFlattening: 299.3249646},
		"bessel": {Radius: 6377397.155, InverseFlattening: 299.1528128},
		"clrk66": {Radius: 6378206.4, InverseFlattening: 294.978698213898},
		"GRS67":  {Radius: 6378160, InverseFlattening: 298.247167427},
		"intl":   {Radius: 6378388, InverseFlattening: 297},
		"krass":  {Radius: 6378245, InverseFlattening: 298.3},
	}
	datumEllipsoids = map[string]string{"": "WGS84", "WGS84": "WGS84", "NAD83": "GRS80"}
	units           = map[string]float64{"": 1, "m": 1, "km": 1000, "ft": 0.3048, "us-ft": 1200.0 / 3937}
)

// parameters has the parts of a definition that have not been used, so that none is ignored.
type parameters struct {
	unused map[string]string
	err    error
}

func parametersOf(definition string) *parameters {
	p := &parameters{unused: map[string]string{}}
	for word := range strings.FieldsSeq(definition) {
		name, value, _ := strings.Cut(strings.TrimPrefix(word, "+"), "=")
		if !slices.Contains([]string{"+no_defs", "+wktext", "+type=crs", "+nadgrids=@null"}, word) {
			p.unused[name] = value
		}
	}
	return p
}

func (p *parameters) take(name string) (value string, ok bool) {
	value, ok = p.unused[name]
	delete(p.unused, name)
	return value, ok
}

func (p *parameters) refuse(name, value string) {
	if p.err == nil {
		p.err = pgerror.Unsupported("the projection parameter +" + name + "=" + value)
	}
}

func (p *parameters) number(name string, otherwise float64) float64 {
	text, ok := p.take(name)
	if !ok {
		return otherwise
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		p.refuse(name, text)
	}
	return f
}

func choose[V any](p *parameters, name, otherwise string, choices map[string]V) V {
	text, _ := p.take(name)
	choice, ok := choices[cmp.Or(text, otherwise)]
	if !ok {
		p.refuse(name, text)
	}
	return choice
}

// Parse reads "EPSG:code", or a definition in the notation of PROJ such as "+proj=utm +zone=33". It fails with 0A000
// for a system or a parameter that it does not know.
func Parse(definition string) (*System, error) {
	code, err := strconv.ParseInt(strings.TrimPrefix(strings.ToUpper(definition), "EPSG:"), 10, 32)
	if err == nil {
		return Lookup(int32(code))
	}
	return parseParameters(definition)
}

func parseParameters(definition string) (*System, error) {
	p, s := parametersOf(definition), &System{}
	method, ok := p.take("proj")
	if !ok {
		return nil, pgerror.Unsupported("a reference system that is given neither as EPSG:code nor as +proj=name")
	}
	s.readDatum(p)
	s.unit = p.number("to_meter", choose(p, "units", "", units))
	if method != "longlat" && method != "latlong" {
		s.readProjection(p, method)
	}
	for _, name := range slices.Sorted(maps.Keys(p.unused)) {
		p.refuse(name, p.unused[name])
	}
	return s, p.err
}

func (s *System) readDatum(p *parameters) {
	s.Spheroid = choose(p, "ellps", choose(p, "datum", "", datumEllipsoids), ellipsoids)
	radius := p.number("a", p.number("R", 0))
	if radius != 0 {
		s.Spheroid = spatial.Spheroid{Radius: radius, InverseFlattening: p.number("rf", 0)}
		polar := p.number("b", radius)
		if polar != radius {
			s.Spheroid.InverseFlattening = radius / (radius - polar)
		}
	}
	shift, ok := p.take("towgs84")
	if !ok {
		return
	}
	for i, text := range strings.SplitN(shift, ",", len(s.shift)) {
		number, err := strconv.ParseFloat(text, 64)
		if err != nil {
			p.refuse("towgs84", shift)
		}
		s.shift[i] = number
	}
}

func (s *System) readProjection(p *parameters, method string) {
	f := s.Spheroid.Flattening()
	e, origin := eccentricity(math.Sqrt(f*(2-f))), p.number("lat_0", 0)
	s.meridian, s.easting, s.northing = p.number("lon_0", 0), p.number("x_0", 0), p.number("y_0", 0)
	s.scale = s.Spheroid.Radius * p.number("k", p.number("k_0", 1))
	switch method {
	case "utm":
		zone := p.number("zone", 0)
		if zone < 1 || zone > 60 {
			p.err = spatial.Invalid("a UTM zone must be between 1 and 60")
		}
		s.meridian, s.scale, s.easting, s.northing = zone*6-183, s.Spheroid.Radius*0.9996, 500_000, 0
		if _, south := p.take("south"); south {
			s.northing = 10_000_000
		}
		s.projection = transverseMercator(e, f, 0)
	case "tmerc":
		s.projection = transverseMercator(e, f, origin*radiansPerDegree)
	case "merc":
		s.projection, s.scale = mercator(e), s.scale*e.parallelRadius(p.number("lat_ts", 0)*radiansPerDegree)
	case "webmerc":
		s.projection = mercator(sphere)
	case "sterea":
		s.projection = doubleProjection(e, origin*radiansPerDegree, toEquator, stereographic)
	case "somerc":
		s.projection = doubleProjection(e, origin*radiansPerDegree, toEquator, mercator(sphere))
	case "krovak":
		// PROJ has other defaults for this projection, so its parameters must be given.
		if axis := p.number("alpha", krovakAxis); math.Abs(axis-krovakAxis) > 1e-6 || origin == 0 || s.meridian == 0 ||
			s.scale == s.Spheroid.Radius {
			p.refuse("proj", "krovak with another +alpha, or without +lat_0, +lon_0 and +k")
		}
		s.projection = krovak(e, origin*radiansPerDegree)
	case "laea":
		s.projection = equalAreaAzimuthal(e, origin*radiansPerDegree)
	case "lcc":
		first := p.number("lat_1", origin)
		second := p.number("lat_2", first)
		s.projection = conformalConic(e, origin*radiansPerDegree, first*radiansPerDegree, second*radiansPerDegree)
	case "aea":
		first, second := p.number("lat_1", 0), p.number("lat_2", 0)
		s.projection = equalAreaConic(e, origin*radiansPerDegree, first*radiansPerDegree, second*radiansPerDegree)
	default:
		p.refuse("proj", method)
	}
}

// Transform converts X and Y of each vertex from one system to another. It fails with 22023 if a vertex lies outside
// the domain of either.
func Transform(g spatial.Geometry, from, to *System) (spatial.Geometry, error) {
	sameDatum := from.shift == to.shift
	if from.IsGeographic() && to.IsGeographic() && sameDatum {
		return g, nil
	}
	g = g.Map(func(v spatial.Vertex) spatial.Vertex {
		lon, lat := from.unproject(v.X, v.Y)
		if !sameDatum {
			global := from.shiftAt(lon, lat).move(from.geocentric(lon, lat), 1)
			lon, lat = to.fromGeocentric(to.shiftAt(lon, lat).move(global, -1))
		}
		v.X, v.Y = to.project(lon, lat)
		return v
	})
	if !g.IsFinite() {
		return g, spatial.Invalid("transform: point outside of projection domain")
	}
	return g, nil
}

// wrap reduces a longitude in radians. It leaves one alone that only rounding has moved across the antimeridian.
func wrap(lon float64) float64 {
	if math.Abs(lon) < math.Pi+1e-12 {
		return lon
	}
	return math.Remainder(lon, 2*math.Pi)
}

func (s *System) unproject(x, y float64) (lon, lat float64) {
	if s.IsGeographic() {
		if math.Abs(y) > 90+1e-10 {
			y = math.NaN()
		}
		return x * radiansPerDegree, max(-90, min(y, 90)) * radiansPerDegree
	}
	lon, lat = s.inverse((x*s.unit-s.easting)/s.scale, (y*s.unit-s.northing)/s.scale)
	return wrap(lon + s.meridian*radiansPerDegree), lat
}

func (s *System) project(lon, lat float64) (x, y float64) {
	if s.IsGeographic() {
		return lon / radiansPerDegree, lat / radiansPerDegree
	}
	x, y = s.forward(wrap(lon-s.meridian*radiansPerDegree), lat)
	return (x*s.scale + s.easting) / s.unit, (y*s.scale + s.northing) / s.unit
}

// normal returns the length of the normal from the surface to the axis, and the square of the eccentricity.
func (s *System) normal(lat float64) (length, e2 float64) {
	f := s.Spheroid.Flattening()
	e2 = f * (2 - f)
	return s.Spheroid.Radius / math.Sqrt(1-e2*math.Pow(math.Sin(lat), 2)), e2
}

func (s *System) geocentric(lon, lat float64) [3]float64 {
	n, e2 := s.normal(lat)
	return [3]float64{n * math.Cos(lat) * math.Cos(lon), n * math.Cos(lat) * math.Sin(lon),
		n * (1 - e2) * math.Sin(lat)}
}

func (s *System) fromGeocentric(p [3]float64) (lon, lat float64) {
	for range iterations {
		n, e2 := s.normal(lat)
		lat = math.Atan2(p[2]+e2*n*math.Sin(lat), math.Hypot(p[0], p[1]))
	}
	return math.Atan2(p[1], p[0]), lat
}

// move moves a geocentric position to WGS 84 if the direction is 1, and from it if the direction is -1.
func (h helmert) move(p [3]float64, direction float64) (q [3]float64) {
	for i := 0; direction < 0 && i < len(p); i++ {
		p[i] -= h[i]
	}
	for i := range q {
		j, k := (i+1)%3, (i+2)%3
		turn := (h[3+j]*p[k] - h[3+k]*p[j]) * radiansPerDegree / 3600
		q[i] = (p[i]+direction*turn)*math.Pow(1+h[6]/1e6, direction) + max(direction, 0)*h[i]
	}
	return q
}

// AsGeography returns g as a value of the type geography: with the default SRID if it has none, and with longitudes and
// latitudes in their ranges. wrapped reports whether a vertex was outside them. The error is 22023 or that of Lookup.
func AsGeography(g spatial.Geometry) (_ spatial.Geometry, wrapped bool, err error) {
	g.SRID = cmp.Or(g.SRID, spatial.WGS84)
	if err := CheckGeographic(g.SRID); err != nil {
		return g, false, err
	}
	world := spatial.Box{}.Expand(spatial.Vertex{X: 180, Y: 90})
	if g.IsEmpty() || world.Contains(g.Bounds()) {
		return g, false, checkEdges(g)
	}
	if !g.IsFinite() {
		return g, false, spatial.Invalid("the coordinates of a geography must be finite")
	}
	const roundingError = 1e-10
	g = g.Map(func(v spatial.Vertex) spatial.Vertex {
		if math.Abs(v.X) > 180+roundingError {
			v.X, wrapped = math.Remainder(v.X, 360), true
		}
		if math.Abs(v.Y) > 90+roundingError {
			v.Y, wrapped = math.Remainder(v.Y, 360), true
			v.Y = math.Copysign(min(math.Abs(v.Y), 180-math.Abs(v.Y)), v.Y)
		}
		v.X, v.Y = max(-180, min(v.X, 180)), max(-90, min(v.Y, 90))
		return v
	})
	return g, wrapped, checkEdges(g)
}

// checkEdges refuses an edge between opposite points, whose course is undefined. As in PostGIS, a single one is
// allowed, because it has a length.
func checkEdges(g spatial.Geometry) error {
	for path := range g.Paths() {
		for i, b := range path[1:] {
			a := path[i]
			isAntipodal := a.Y == -b.Y && (math.Abs(a.Y) == 90 || math.Abs(a.X-b.X) == 180)
			if len(path) > 2 && isAntipodal {
				return spatial.Invalid("Antipodal (180 degrees long) edge detected!").
					WithHint("Add a vertex between its ends, or compare geometries instead of geographies.")
			}
		}
	}
	return nil
}

// CheckGeographic returns an error unless a geography can have the SRID.
func CheckGeographic(srid int32) error {
	s, err := Lookup(srid)
	if err == nil && !s.IsGeographic() {
		return spatial.Invalid("Only lon/lat coordinate systems are supported in geography.")
	}
	return err
}
