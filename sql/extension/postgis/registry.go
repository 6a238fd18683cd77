// Package postgis is the extension postgis. It converts the arguments and results of the functions, and leaves the
// computing to the packages in the folder spatial.
//
// The declarations follow the PostGIS manual. Stored SQL contains their OIDs, which result from their order within a
// group, so a new declaration goes at the end of its group. TestOIDs guards that.
package postgis

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types"
)

// declareMembers registers the functions, operators and casts.
func declareMembers() {
	const firstOID, groupSize = 7020, 60
	for i, define := range []func(*registry){
		defineCasts, defineOperators, defineBoxes, defineTextInput, defineOtherInput, defineOutput, defineConstructors,
		defineAccessors, defineEditors, defineRelations, defineMeasures, defineProcessing, defineGeography,
		defineAggregates, defineSystems, defineHigherDimensions,
	} {
		first := types.OID(firstOID + i*groupSize)
		define(&registry{next: first, end: first + groupSize})
	}
	declareImplications()
}

// registry assigns the OIDs of one group of declarations.
type registry struct{ next, end types.OID }

func (r *registry) oid() types.OID {
	if r.next == r.end {
		panic(fmt.Sprint("postgis: the group of OIDs is full at ", r.end))
	}
	r.next++
	return r.next - 1
}

type option int

const (
	// calledOnNull makes a function not strict.
	calledOnNull option = iota
	// anySRID lets the geometries of a call have different SRIDs.
	anySRID
)

// declare registers the overloads for a signature such as "name,alias(geom geo, digits int4=15) text". complete adds
// their implementations. The type geo stands for both geometry and geography. A result such as "a int4, b text" is a
// record.
func (r *registry) declare(signature string, complete func(*types.Overload)) {
	names, rest, _ := strings.Cut(signature, "(")
	parameters, result, _ := strings.Cut(rest, ") ")
	for name := range strings.SplitSeq(names, ",") {
		for _, geo := range []*types.T{geometryType, geographyType} {
			o := types.Overload{OID: r.oid(), Name: name, Return: types.Record}
			o.ArgNames, o.Args, o.Defaults = parseList(parameters, geo)
			o.ReturnNames, o.ReturnTypes, _ = parseList(result, geo)
			if o.ReturnNames == nil {
				o.Return, o.ReturnTypes = o.ReturnTypes[0], nil
			}
			complete(&o)
			types.Register(o)
			if !strings.Contains(parameters+",", "geo,") {
				break
			}
		}
	}
}

func parseList(list string, geo *types.T) (names []string, all []*types.T, defaults []types.Datum) {
	for item := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		item, text, hasDefault := strings.Cut(item, "=")
		words := append([]string{""}, strings.Fields(item)...)
		name, t := words[len(words)-2], typeNamed(words[len(words)-1], geo)
		if name == "geom" && t == geographyType {
			name = "geog"
		}
		names, all = append(names, name), append(all, t)
		if text == "NULL" {
			defaults = append(defaults, types.DNull)
		} else if hasDefault {
			value, err := types.Parse(nil, t, text)
			if err != nil {
				panic(err)
			}
			defaults = append(defaults, value)
		}
	}
	if strings.Join(names, "") == "" {
		names = nil
	}
	return names, all, defaults
}

func typeNamed(name string, geo *types.T) *types.T {
	if t, ok := types.ByName(name); ok {
		return t
	}
	if t, ok := types.MemberType(name); ok {
		return t
	}
	if name != "geo" {
		panic("postgis: no type " + name)
	}
	return geo
}

// function declares a scalar function.
func (r *registry) function(signature string, eval func(call) (datum, error), options ...option) {
	r.declare(signature, func(o *types.Overload) {
		d := declarationOf(o, options)
		o.CalledOnNull = slices.Contains(options, calledOnNull)
		o.Eval = func(ctx *types.Context, args []datum) (datum, error) {
			c := call{ctx, args, d}
			if err := c.checkSRIDs(); err != nil {
				return fail(err)
			}
			return eval(c)
		}
	})
}

// rows declares a set-returning function.
func (r *registry) rows(signature string, start func(call) (rowSource, error)) {
	r.declare(signature, func(o *types.Overload) {
		d := declarationOf(o, nil)
		o.Kind = types.SetFunction
		o.Rows = func(ctx *types.Context, args []datum) (types.RowSource, error) { return start(call{ctx, args, d}) }
	})
}

// forText declares variants of functions that take text in place of geometry. Without them, a call with literals would
// be ambiguous between geometry and geography. Each signature must name the first count arguments of an overload.
func (r *registry) forText(count int, signatures ...string) {
	for _, signature := range signatures {
		r.declare(signature, func(o *types.Overload) {
			args := slices.Concat(slices.Repeat([]*types.T{geometryType}, count), o.Args[count:])
			all := types.MemberFunctions(o.Name)
			target := all[slices.IndexFunc(all, func(f *types.Overload) bool {
				omitted := len(f.Args) - len(args)
				return omitted >= 0 && omitted <= len(f.Defaults) && slices.Equal(f.Args[:len(args)], args)
			})]
			defaults := target.Defaults[len(target.Defaults)-len(target.Args)+len(args):]
			o.Eval = func(ctx *types.Context, given []datum) (_ datum, err error) {
				values := slices.Concat(given, defaults)
				for i := range count {
					values[i], err = types.Parse(ctx, geometryType, given[i].S)
					if err != nil {
						return fail(err)
					}
				}
				return target.Eval(ctx, values)
			}
		})
	}
}

// declaration has what a call needs to know about its overload.
type declaration struct {
	*types.Overload
	// located has the positions of the arguments whose SRIDs must agree.
	located []int
}

func declarationOf(o *types.Overload, options []option) *declaration {
	d := &declaration{Overload: o}
	for i, t := range o.Args {
		if isSpatial(t) && !slices.Contains(options, anySRID) {
			d.located = append(d.located, i)
		}
	}
	return d
}

func (c call) checkSRIDs() error {
	for i := 1; i < len(c.located); i++ {
		first, other := c.args[c.located[0]], c.args[c.located[i]]
		if first.Null || other.Null {
			continue
		}
		if err := checkSameSRID(spatial.HeaderOf(first.S), spatial.HeaderOf(other.S)); err != nil {
			return err
		}
	}
	return nil
}

func checkSameSRID(a, b spatial.Modifier) error {
	if a.SRID == b.SRID {
		return nil
	}
	return spatial.Invalid("Operation on mixed SRID geometries (%s, %d) != (%s, %d)", a.Kind, a.SRID, b.Kind, b.SRID).
		WithHint("Convert one with ST_Transform, or declare its system with ST_SetSRID.")
}
