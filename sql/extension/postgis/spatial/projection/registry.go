package projection

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
)

// systems.sql generates these tables and describes their columns.
var (
	//go:embed geographic.tsv
	geographicData string
	//go:embed projected.tsv
	projectedData string
	//go:embed shifts.tsv
	shiftData string
)

// Entry is a built-in reference system. Its SRID is its EPSG code.
type Entry struct {
	SRID int32
	// geographic and projected are its rows in the two tables. projected is nil for a geographic system.
	geographic, projected []string
	system                func() (*System, error)
}

var entries = sync.OnceValue(func() map[int32]*Entry {
	all, bases := map[int32]*Entry{}, map[string][]string{}
	add := func(code string, e *Entry) {
		srid, _ := strconv.Atoi(code) // The tables are generated, and a test checks them.
		e.SRID, e.system = int32(srid), sync.OnceValues(e.load)
		all[e.SRID] = e
	}
	for line := range strings.Lines(geographicData) {
		row := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		bases[row[0]] = row
		add(row[0], &Entry{geographic: row})
	}
	for line := range strings.Lines(projectedData) {
		row := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		add(row[0], &Entry{geographic: bases[row[2]], projected: row})
	}
	const webMercator, formerWebMercator = 3857, "900913"
	add(formerWebMercator, &Entry{geographic: all[webMercator].geographic, projected: all[webMercator].projected})
	return all
})

func (e *Entry) load() (*System, error) {
	s, err := parseParameters(e.Proj())
	for line := range strings.Lines(shiftData) {
		if fields, ok := strings.CutPrefix(line, e.geographic[0]+"\t"); ok && err == nil {
			var r region
			h := &r.shift
			_, err = fmt.Sscan(strings.ReplaceAll(fields, ",", " "), &r.west, &r.south, &r.east, &r.north,
				&h[0], &h[1], &h[2], &h[3], &h[4], &h[5], &h[6])
			s.regions = append(s.regions, r)
		}
	}
	return s, err
}

// Entries returns the built-in systems in the order of their SRIDs.
func Entries() []*Entry {
	return slices.SortedFunc(maps.Values(entries()), func(a, b *Entry) int { return int(a.SRID - b.SRID) })
}

// Lookup returns a built-in system, or fails with 0A000.
func Lookup(srid int32) (*System, error) {
	if e, ok := entries()[srid]; ok {
		return e.system()
	}
	return nil, pgerror.Unsupported(fmt.Sprint("the spatial reference system ", srid)).
		WithHint("Pass its definition to ST_Transform as text, such as '+proj=tmerc +lon_0=9 +ellps=GRS80'.")
}

// IsGeographic reports whether the coordinates are longitude and latitude.
func (e *Entry) IsGeographic() bool { return e.projected == nil }

// Proj returns the definition in the notation of PROJ.
func (e *Entry) Proj() string {
	text, g := "+proj=longlat", e.geographic
	if e.projected != nil {
		text = e.projected[3]
	}
	if strings.Contains(text, "=lcc") && !strings.Contains(text, "+lat_1") {
		text += " +lat_1=" + parametersOf(text).unused["lat_0"]
	}
	switch {
	case g[1] == "WGS 84" || g[1] == "NAD83":
		text += " +datum=" + strings.ReplaceAll(g[1], " ", "")
	case g[5] == "GRS 1980":
		text += " +ellps=GRS80"
	case g[7] == "0":
		text += " +R=" + g[6]
	default:
		text += " +a=" + g[6] + " +rf=" + g[7]
	}
	if g[8] != "" {
		text += " +towgs84=" + g[8]
	}
	return text + " +no_defs "
}

// The names that well-known text (OGC 01-009) has for the words of PROJ's notation.
var (
	methodNames = map[string]string{
		"tmerc": "Transverse_Mercator", "lcc": "Lambert_Conformal_Conic_2SP", "aea": "Albers_Conic_Equal_Area",
		"laea": "Lambert_Azimuthal_Equal_Area", "merc": "Mercator_1SP",
		"webmerc": "Popular_Visualisation_Pseudo_Mercator", "sterea": "Oblique_Stereographic",
		"somerc": "Swiss_Oblique_Cylindrical", "krovak": "Krovak",
	}
	parameterNames = [][2]string{
		{"lat_1", "standard_parallel_1"}, {"lat_2", "standard_parallel_2"}, {"lat_0", "latitude_of_origin"},
		{"lon_0", "central_meridian"}, {"k", "scale_factor"}, {"x_0", "false_easting"}, {"y_0", "false_northing"},
	}
	centerNames = map[string]string{"lat_0": "latitude_of_center", "lon_0": "longitude_of_center"}
	unitNames   = map[string][2]string{"m": {"metre", "9001"}, "ft": {"foot", "9002"},
		"us-ft": {"US survey foot", "9003"}}
)

// WKT returns the definition as well-known text.
func (e *Entry) WKT() string {
	node := func(keyword, name, code string, parts ...string) string {
		return fmt.Sprintf(`%s["%s",%s,AUTHORITY["EPSG","%s"]]`, keyword, name, strings.Join(parts, ","), code)
	}
	g := e.geographic
	datum := node("SPHEROID", g[5], g[4], strings.TrimSuffix(g[6], ".0"), g[7])
	if g[8] != "" {
		datum += ",TOWGS84[" + g[8] + "]"
	}
	name := strings.NewReplacer("World Geodetic System", "WGS", " ensemble", "", " ", "_", "(", "", ")",
		"").Replace(g[3])
	base := node("GEOGCS", g[1], g[0], node("DATUM", name, g[2], datum), node("PRIMEM", "Greenwich", "8901", "0"),
		node("UNIT", "degree", "9122", "0.0174532925199433"))
	if e.projected == nil {
		return base
	}
	p := parametersOf(e.projected[3])
	method, unit := methodNames[p.unused["proj"]], p.unused["units"]
	if p.unused["lat_1"] == "" {
		method = strings.Replace(method, "2SP", "1SP", 1)
	}
	parts := []string{base, `PROJECTION["` + method + `"]`}
	if method == "Krovak" {
		parts = append(parts, fmt.Sprintf(`PARAMETER["azimuth",%.15g],PARAMETER["pseudo_standard_parallel_1",%g]`,
			krovakAxis, krovakParallel))
	}
	for _, names := range parameterNames {
		value, ok := p.unused[names[0]]
		if strings.HasPrefix(names[1], "false") {
			value = strconv.FormatFloat(p.number(names[0], 0)/units[unit], 'g', 13, 64)
		}
		if method == "Krovak" || method == "Swiss_Oblique_Cylindrical" {
			names[1] = cmp.Or(centerNames[names[0]], names[1])
		}
		if ok {
			parts = append(parts, `PARAMETER["`+names[1]+`",`+value+"]")
		}
	}
	parts = append(parts, node("UNIT", unitNames[unit][0], unitNames[unit][1], fmt.Sprint(units[unit])))
	return node("PROJCS", e.projected[1], e.projected[0], parts...)
}
