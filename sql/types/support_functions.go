package types

import (
	_ "embed"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/checked"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

// This file defines the built-in functions that CREATE AGGREGATE, CREATE OPERATOR and CREATE TYPE … AS RANGE can name.
// Cairn's own aggregates do not use them. It also lists the handlers that catalogs such as pg_language refer to.

//go:embed pgdata/support_functions.tsv
var supportFunctionData string

func defineSupportFunctions() {
	for _, r := range pgdata.Rows(supportFunctionData) {
		name := r[2]
		_, defined := procedures[name]
		switch {
		case defined:
		case slices.Contains(strings.Fields(r[3]), strconv.Itoa(int(InternalOID))),
			strings.HasSuffix(name, "_validator"), strings.HasSuffix(name, "_handler"):
			// SQL has no values of the type internal. See InternalAggregate for how aggregates use these functions.
			define(name, func(*Context, []Datum) (Datum, error) {
				return DNull, pgerror.Unsupported("a direct call of the function " + name)
			})
		case strings.HasSuffix(name, "larger"):
			defineBind(name, extremeOfTwo(1))
		case strings.HasSuffix(name, "smaller"):
			defineBind(name, extremeOfTwo(-1))
		}
	}
	define("booland_statefunc", func(_ *Context, a []Datum) (Datum, error) { return Int(a[0].I & a[1].I), nil })
	define("boolor_statefunc", func(_ *Context, a []Datum) (Datum, error) { return Int(a[0].I | a[1].I), nil })
	for name, unit := range map[string]float64{"int4": 1, "int8": 1, "date": 1, "ts": 1e6, "tstz": 1e6} {
		define(name+"range_subdiff", func(_ *Context, a []Datum) (Datum, error) {
			x, y := a[0].I, a[1].I
			if name == "date" { // PostgreSQL stores an infinite date in 32 bits.
				x, y = min(max(x, math.MinInt32), math.MaxInt32), min(max(y, math.MinInt32), math.MaxInt32)
			}
			return Float((float64(x) - float64(y)) / unit), nil
		})
	}
	defineIntegerTransitions()
	defineFloatTransitions()
}

// extremeOfTwo returns the larger of two values if sign is 1, and the smaller if it is -1.
func extremeOfTwo(sign int) func([]*T, *T) EvalFunc {
	return func(args []*T, _ *T) EvalFunc {
		return func(_ *Context, a []Datum) (Datum, error) {
			if order := sign * Compare(args[0], a[0], a[1]); order > 0 || (order == 0 && args[0].OID == BPCharOID) {
				return a[0], nil
			}
			return a[1], nil
		}
	}
}

// stateElements returns the elements of a transition state, which must be an array of n values that are not NULL.
func stateElements(state Datum, n int, element string) ([]Datum, error) {
	a := state.Array()
	if len(a.Dims) != 1 || len(a.Elems) != n || slices.ContainsFunc(a.Elems, func(d Datum) bool { return d.Null }) {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "expected %d-element %s array", n, element)
	}
	return a.Elems, nil
}

func defineIntegerTransitions() {
	add := func(x, y int64) (Datum, error) {
		if sum, ok := checked.Add(x, y); ok {
			return Int(sum), nil
		}
		return DNull, typeOutOfRange(Int8)
	}
	for name, step := range map[string]int64{
		"int8inc": 1, "int8inc_any": 1, "int8inc_float8_float8": 1, "int8dec": -1, "int8dec_any": -1,
	} {
		define(name, func(_ *Context, a []Datum) (Datum, error) { return add(a[0].I, step) })
	}
	// The state of an average is the count followed by the sum.
	advance := func(state Datum, count, sum int64) (Datum, error) {
		s, err := stateElements(state, 2, "int8")
		if err != nil {
			return DNull, err
		}
		return ArrayOf(NewArray(Int8, []Datum{Int(s[0].I + count), Int(s[1].I + sum)})), nil
	}
	for _, t := range []string{"int2", "int4"} {
		define(t+"_sum", func(_ *Context, a []Datum) (Datum, error) {
			switch {
			case a[0].Null:
				return a[1], nil
			case a[1].Null:
				return a[0], nil
			}
			return add(a[0].I, a[1].I)
		})
		define(t+"_avg_accum", func(_ *Context, a []Datum) (Datum, error) { return advance(a[0], 1, a[1].I) })
		define(t+"_avg_accum_inv", func(_ *Context, a []Datum) (Datum, error) { return advance(a[0], -1, -a[1].I) })
	}
	define("int4_avg_combine", func(_ *Context, a []Datum) (Datum, error) {
		s, err := stateElements(a[1], 2, "int8")
		if err != nil {
			return DNull, err
		}
		return advance(a[0], s[0].I, s[1].I)
	})
	define("int8_avg", func(ctx *Context, a []Datum) (Datum, error) {
		s, err := stateElements(a[0], 2, "int8")
		if err != nil || s[0].I == 0 {
			return DNull, err
		}
		divide, _ := ResolveOperator("/", Numeric, Numeric)
		return divide.Eval(ctx, []Datum{Decimal(NumericFromInt(s[1].I)), Decimal(NumericFromInt(s[0].I))})
	})
}

// defineFloatTransitions defines the functions whose state is the count, the sum and the sum of the squared deviations
// from the mean (Youngs and Cramer, 1971).
func defineFloatTransitions() {
	combine := func(state Datum, n2, sum2, squares2 float64) (Datum, error) {
		s, err := stateElements(state, 3, "float8")
		if err != nil {
			return DNull, err
		}
		n, sum, squares := s[0].Float(), s[1].Float(), s[2].Float()+squares2
		if n > 0 && n2 > 0 {
			distance := sum2*n - sum*n2
			squares += distance * distance / (n * n2 * (n + n2))
		}
		if math.IsNaN(sum2) {
			squares = sum2
		}
		if math.IsInf(sum+sum2, 0) || math.IsInf(squares, 0) {
			if !math.IsInf(sum, 0) && !math.IsInf(sum2, 0) {
				return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: overflow")
			}
			squares = math.NaN()
		}
		return ArrayOf(NewArray(Float8, []Datum{Float(n + n2), Float(sum + sum2), Float(squares)})), nil
	}
	for _, name := range []string{"float4_accum", "float8_accum"} {
		define(name, func(_ *Context, a []Datum) (Datum, error) { return combine(a[0], 1, a[1].Float(), 0) })
	}
	define("float8_combine", func(_ *Context, a []Datum) (Datum, error) {
		s, err := stateElements(a[1], 3, "float8")
		if err != nil {
			return DNull, err
		}
		own, err := stateElements(a[0], 3, "float8")
		switch {
		case err != nil:
			return DNull, err
		case own[0].Float() == 0:
			return ArrayOf(NewArray(Float8, s)), nil
		case s[0].Float() == 0:
			return a[0], nil
		}
		return combine(a[0], s[0].Float(), s[1].Float(), s[2].Float())
	})
	// Each final function divides one element of the state by the count, less one for a sample.
	final := func(name string, element int, less float64, root bool) {
		define(name, func(_ *Context, a []Datum) (Datum, error) {
			s, err := stateElements(a[0], 3, "float8")
			if err != nil || s[0].Float() <= less {
				return DNull, err
			}
			quotient := s[element].Float() / (s[0].Float() - less)
			if root {
				quotient = math.Sqrt(quotient)
			}
			return Float(quotient), nil
		})
	}
	final("float8_avg", 1, 0, false)
	final("float8_var_pop", 2, 0, false)
	final("float8_var_samp", 2, 1, false)
	final("float8_stddev_pop", 2, 0, true)
	final("float8_stddev_samp", 2, 1, true)
}

// internalAggregates maps a transition function whose state has the type internal, and a final function that can read
// that state, to the built-in aggregate that computes the same result.
var internalAggregates = map[string]map[string]string{
	"numeric_avg_accum": {"numeric_avg": "avg", "numeric_sum": "sum"},
	"int8_avg_accum":    {"numeric_poly_avg": "avg", "numeric_poly_sum": "sum"},
	"numeric_accum": {
		"numeric_avg": "avg", "numeric_sum": "sum", "numeric_var_pop": "var_pop", "numeric_var_samp": "var_samp",
		"numeric_stddev_pop": "stddev_pop", "numeric_stddev_samp": "stddev_samp",
	},
	"array_agg_transfn":        {"array_agg_finalfn": "array_agg"},
	"array_agg_array_transfn":  {"array_agg_array_finalfn": "array_agg"},
	"string_agg_transfn":       {"string_agg_finalfn": "string_agg"},
	"bytea_string_agg_transfn": {"bytea_string_agg_finalfn": "string_agg"},
	"json_agg_transfn":         {"json_agg_finalfn": "json_agg"},
	"jsonb_agg_transfn":        {"jsonb_agg_finalfn": "jsonb_agg"},
	"json_object_agg_transfn":  {"json_object_agg_finalfn": "json_object_agg"},
	"jsonb_object_agg_transfn": {"jsonb_object_agg_finalfn": "jsonb_object_agg"},
	"ordered_set_transition": {
		"mode_final": "mode", "percentile_disc_final": "percentile_disc",
		"percentile_disc_multi_final": "percentile_disc", "percentile_cont_float8_final": "percentile_cont",
		"percentile_cont_interval_final": "percentile_cont", "percentile_cont_float8_multi_final": "percentile_cont",
		"percentile_cont_interval_multi_final": "percentile_cont",
	},
	"ordered_set_transition_multi": {
		"rank_final": "rank", "dense_rank_final": "dense_rank", "percent_rank_final": "percent_rank",
		"cume_dist_final": "cume_dist",
	},
}

// InternalAggregate returns the name of the built-in aggregate that stands in for a transition and a final function
// that share a state of the type internal. The error is 0A000 if there is none.
func InternalAggregate(transition, final OID) (string, error) {
	if t, f := functionsByOID[transition], functionsByOID[final]; t != nil && f != nil {
		if name := internalAggregates[t.Name][f.Name]; name != "" {
			return name, nil
		}
	}
	return "", pgerror.Unsupported("this combination of functions for an aggregate state of type internal")
}

// rangeConstructor returns the built-in function that a constructor of a user-defined range or multirange type stands
// for, or nil if name is not that of a constructor with this signature.
func rangeConstructor(name string, args []*T, result *T) *Bound {
	var model string
	var wanted []*T
	isRange, isMultirange := result.Multirange != nil, result.Family == MultirangeFamily && result.Subtype != nil
	switch {
	case name == "range_constructor2" && isRange:
		model, wanted = "numrange", []*T{result.Subtype, result.Subtype}
	case name == "range_constructor3" && isRange:
		model, wanted = "numrange", []*T{result.Subtype, result.Subtype, Text}
	case name == "multirange_constructor0" && isMultirange:
		model = "nummultirange"
	case name == "multirange_constructor1" && isMultirange:
		model, wanted = "multirange", []*T{result.Subtype}
	case name == "multirange_constructor2" && isMultirange:
		model, wanted = "nummultirange", []*T{ArrayTypeOf(result.Subtype)}
	}
	for _, o := range functionsByName[model] {
		if sameTypes(args, wanted) && len(o.Args) == len(args) && o.Variadic == (name == "multirange_constructor2") {
			eval := o.Bind(args, result)
			return &Bound{Overload: o, Args: args, Return: result, CalledOnNull: o.CalledOnNull, Eval: eval}
		}
	}
	return nil
}
