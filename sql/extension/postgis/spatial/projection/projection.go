// Package projection has the spatial reference systems of the extension postgis, and transforms coordinates between
// them.
//
// The formulas are from Snyder, "Map Projections: A Working Manual" (1987), and Karney, "Transverse Mercator with an
// accuracy of a few nanometers" (2011). All values are immutable.
package projection

import (
	"math"
	"math/cmplx"
)

const radiansPerDegree = math.Pi / 180

// A projection maps a longitude relative to its central meridian and a latitude, both in radians, to a position in
// units of the equatorial radius. The results are not finite outside its domain.
type projection struct {
	forward func(lon, lat float64) (x, y float64)
	inverse func(x, y float64) (lon, lat float64)
}

// eccentricity is the first eccentricity of an ellipsoid.
type eccentricity float64

const sphere eccentricity = 0

// parallelRadius returns the radius of the circle at a latitude.
func (e eccentricity) parallelRadius(lat float64) float64 {
	s := float64(e) * math.Sin(lat)
	return math.Cos(lat) / math.Sqrt(1-s*s)
}

// isometric returns the isometric latitude, on which the conformal projections are built.
func (e eccentricity) isometric(lat float64) float64 {
	return math.Asinh(math.Tan(lat)) - float64(e)*math.Atanh(float64(e)*math.Sin(lat))
}

// iterations is enough for the fixed-point iterations below, each step of which gains two digits on the Earth.
const iterations = 10

func (e eccentricity) fromIsometric(psi float64) (lat float64) {
	for range iterations {
		lat = math.Atan(math.Sinh(psi + float64(e)*math.Atanh(float64(e)*math.Sin(lat))))
	}
	return lat
}

// zoneArea is proportional to the area between the equator and the latitude with the given sine. It is Snyder's q.
func (e eccentricity) zoneArea(sine float64) float64 {
	if e == 0 {
		return 2 * sine
	}
	s := float64(e) * sine
	return float64(1-e*e) * (sine/(1-s*s) + math.Atanh(s)/float64(e))
}

func (e eccentricity) fromZoneArea(q float64) (lat float64) {
	sine := 0.0
	for range iterations {
		sine += (q - e.zoneArea(sine)) / 2
	}
	if math.Abs(sine) < 1+1e-12 {
		sine = max(-1, min(sine, 1))
	}
	return math.Asin(sine)
}

func mercator(e eccentricity) projection {
	return projection{
		forward: func(lon, lat float64) (x, y float64) { return lon, e.isometric(lat) },
		inverse: func(x, y float64) (lon, lat float64) { return x, e.fromIsometric(y) },
	}
}

// Row j has the coefficients of the powers j+1 to 6 of the third flattening in Karney's equations 35 and 36.
var (
	forwardSeries = [][]float64{
		{1. / 2, -2. / 3, 5. / 16, 41. / 180, -127. / 288, 7891. / 37800},
		{13. / 48, -3. / 5, 557. / 1440, 281. / 630, -1983433. / 1935360},
		{61. / 240, -103. / 140, 15061. / 26880, 167603. / 181440},
		{49561. / 161280, -179. / 168, 6601661. / 7257600},
		{34729. / 80640, -3418889. / 1995840},
		{212378941. / 319334400},
	}
	inverseSeries = [][]float64{
		{1. / 2, -2. / 3, 37. / 96, -1. / 360, -81. / 512, 96199. / 604800},
		{1. / 48, 1. / 15, -437. / 1440, 46. / 105, -1118711. / 3870720},
		{17. / 480, -37. / 840, -209. / 4480, 5569. / 90720},
		{4397. / 161280, -11. / 504, -830251. / 7257600},
		{4583. / 161280, -108847. / 3991680},
		{20648693. / 638668800},
	}
)

// sineSeries returns the function that sums one of the series for the third flattening n.
func sineSeries(table [][]float64, n float64) func(complex128) complex128 {
	weights := make([]complex128, len(table))
	for j, row := range table {
		for i, coefficient := range row {
			weights[j] += complex(coefficient*math.Pow(n, float64(i+j+1)), 0)
		}
	}
	return func(z complex128) complex128 {
		const farthest = 2.6 // The series diverge near the equator, 80 degrees from the central meridian.
		if math.Abs(imag(z)) > farthest {
			return cmplx.NaN()
		}
		var sum, previous complex128 // Clenshaw's recurrence
		for j, step := len(weights)-1, 2*cmplx.Cos(2*z); j >= 0; j-- {
			sum, previous = weights[j]+step*sum-previous, sum
		}
		return sum * cmplx.Sin(2*z)
	}
}

func transverseMercator(e eccentricity, flattening, origin float64) projection {
	n := flattening / (2 - flattening)
	radius := (1 + n*n*(1./4+n*n*(1./64+n*n/256))) / (1 + n)
	ahead, back := sineSeries(forwardSeries, n), sineSeries(inverseSeries, n)
	place := func(lon, lat float64) complex128 {
		t, c := math.Sinh(e.isometric(lat)), math.Cos(lon)
		z := complex(math.Atan2(t, c), math.Asinh(math.Sin(lon)/math.Hypot(t, c)))
		return z + ahead(z)
	}
	start := place(0, origin)
	return projection{
		forward: func(lon, lat float64) (x, y float64) {
			z := place(lon, lat) - start
			return radius * imag(z), radius * real(z)
		},
		inverse: func(x, y float64) (lon, lat float64) {
			z := complex(y/radius, x/radius) + start
			z -= back(z)
			s, c := math.Sinh(imag(z)), math.Cos(real(z))
			return math.Atan2(s, c), e.fromIsometric(math.Asinh(math.Sin(real(z)) / math.Hypot(s, c)))
		},
	}
}

// conic returns a projection with the cone constant n. radius and latitude convert between the two for a parallel.
func conic(n, origin float64, radius, latitude func(float64) float64) projection {
	apex, sign := radius(origin), math.Copysign(1, n)
	return projection{
		forward: func(lon, lat float64) (x, y float64) {
			r := radius(lat)
			return r * math.Sin(n*lon), apex - r*math.Cos(n*lon)
		},
		inverse: func(x, y float64) (lon, lat float64) {
			return math.Atan2(sign*x, sign*(apex-y)) / n, latitude(sign * math.Hypot(x, apex-y))
		},
	}
}

func conformalConic(e eccentricity, origin, first, second float64) projection {
	n, m, psi := math.Sin(first), e.parallelRadius(first), e.isometric(first)
	if first != second {
		n = math.Log(m/e.parallelRadius(second)) / (e.isometric(second) - psi)
	}
	return conic(n, origin,
		func(lat float64) float64 { return m / n * math.Exp(n*(psi-e.isometric(lat))) },
		func(r float64) float64 { return e.fromIsometric(psi - math.Log(r*n/m)/n) })
}

func equalAreaConic(e eccentricity, origin, first, second float64) projection {
	n, m, q := math.Sin(first), e.parallelRadius(first), e.zoneArea(math.Sin(first))
	if first != second {
		n = (m*m - math.Pow(e.parallelRadius(second), 2)) / (e.zoneArea(math.Sin(second)) - q)
	}
	c := m*m + n*q
	return conic(n, origin,
		func(lat float64) float64 { return math.Sqrt(c-n*e.zoneArea(math.Sin(lat))) / n },
		func(r float64) float64 { return e.fromZoneArea((c - r*r*n*n) / n) })
}

// doubleProjection maps the ellipsoid conformally to Gauss's sphere for a latitude, turns that sphere, and projects it.
// tilt returns the angle by which the central meridian moves south, given the image of the latitude. The source is
// IOGP's Guidance Note 7-2.
func doubleProjection(e eccentricity, origin float64, tilt func(float64) float64, ofSphere projection) projection {
	sin, cos := math.Sincos(origin)
	e2 := float64(e * e)
	n, radius := math.Sqrt(1+e2*math.Pow(cos, 4)/(1-e2)), math.Sqrt(1-e2)/(1-e2*sin*sin)
	image := math.Asin(sin / n)
	offset, angle := sphere.isometric(image)-n*e.isometric(origin), tilt(image)
	return projection{
		forward: func(lon, lat float64) (x, y float64) {
			x, y = ofSphere.forward(turn(n*lon, sphere.fromIsometric(n*e.isometric(lat)+offset), angle))
			return radius * x, radius * y
		},
		inverse: func(x, y float64) (lon, lat float64) {
			lon, lat = ofSphere.inverse(x/radius, y/radius)
			lon, lat = turn(lon, lat, -angle)
			return lon / n, e.fromIsometric((sphere.isometric(lat) - offset) / n)
		},
	}
}

// turn rotates a point on a sphere so that the point of the central meridian at a latitude reaches the equator.
func turn(lon, lat, by float64) (float64, float64) {
	sin, cos := math.Sincos(by)
	x, y, z := math.Cos(lat)*math.Cos(lon), math.Cos(lat)*math.Sin(lon), math.Sin(lat)
	x, z = cos*x+sin*z, cos*z-sin*x
	return math.Atan2(y, x), math.Atan2(z, math.Hypot(x, y))
}

func toEquator(lat float64) float64 { return lat }

// stereographic is the stereographic projection of a sphere, centered on the equator.
var stereographic = projection{
	forward: func(lon, lat float64) (x, y float64) {
		k := 2 / (1 + math.Cos(lat)*math.Cos(lon))
		return k * math.Cos(lat) * math.Sin(lon), k * math.Sin(lat)
	},
	inverse: func(x, y float64) (lon, lat float64) {
		depth := 1 - (x*x+y*y)/4
		return math.Atan2(x, depth), math.Atan2(y, math.Hypot(x, depth))
	},
}

// These are the colatitude of the axis of Krovak's cone and its standard parallel, in degrees.
const krovakAxis, krovakParallel = 30 + 17.0/60 + 17.30311/3600, 78.5

// krovak is the oblique conformal conic projection of Czechia and Slovakia, with axes to the east and the north.
func krovak(e eccentricity, origin float64) projection {
	const parallel = krovakParallel * radiansPerDegree
	return doubleProjection(e, origin, func(float64) float64 { return -krovakAxis * radiansPerDegree },
		conformalConic(sphere, math.Pi/2, parallel, parallel))
}

func equalAreaAzimuthal(e eccentricity, origin float64) projection {
	polar := e.zoneArea(1)
	authalic := func(lat float64) (sin, cos float64) {
		return math.Sincos(math.Asin(e.zoneArea(math.Sin(lat)) / polar))
	}
	sin0, cos0 := authalic(origin)
	radius, stretch := math.Sqrt(polar/2), 1.0
	if cos0 > 1e-9 {
		stretch = e.parallelRadius(origin) / (radius * cos0)
	}
	return projection{
		forward: func(lon, lat float64) (x, y float64) {
			sin, cos := authalic(lat)
			k := radius * math.Sqrt(2/(1+sin0*sin+cos0*cos*math.Cos(lon)))
			return k * stretch * cos * math.Sin(lon), k / stretch * (cos0*sin - sin0*cos*math.Cos(lon))
		},
		inverse: func(x, y float64) (lon, lat float64) {
			x, y = x/stretch, y*stretch
			r := math.Hypot(x, y)
			if r == 0 {
				return 0, origin
			}
			sin, cos := math.Sincos(2 * math.Asin(r/(2*radius)))
			return math.Atan2(x*sin, r*cos0*cos-y*sin0*sin), e.fromZoneArea(polar * (cos*sin0 + y*sin*cos0/r))
		},
	}
}
