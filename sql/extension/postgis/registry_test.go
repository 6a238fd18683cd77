package postgis

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/spatialtest"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
)

var rewrite = flag.Bool("rewrite", false, "rewrite testdata/oids.txt")

func declared(all []*types.Overload) []*types.Overload {
	return slices.DeleteFunc(slices.Clone(all), func(o *types.Overload) bool {
		return o.OID.Extension() != types.ExtensionNamed("postgis")
	})
}

func TestOIDs(t *testing.T) {
	var got []byte
	for _, o := range declared(slices.Concat(types.AllFunctions(), types.AllOperators())) {
		got = fmt.Appendln(got, o.OID, o.Name, o.Args)
		if types.LackingIn(o.Name) != nil {
			t.Errorf("lacking.txt has %s, which is implemented", o.Name)
		}
	}
	const path = "testdata/oids.txt"
	if *rewrite {
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil || string(want) != string(got) {
		t.Errorf("%s is out of date (%v); use -rewrite, and check that it only gains lines", path, err)
	}
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// oddArgument returns a value at the edge of what a type allows, or false if the type is not covered.
func oddArgument(r *rand.Rand, t *types.T) (datum, bool) {
	g := spatialtest.Degenerate(r)
	g.SRID = spatial.WGS84
	switch t.OID {
	case geometryOID, types.ByteaOID:
		return encoded(g), true
	case geographyOID:
		scale := pick(r, 1.0, 30, 90)
		d, err := geographyOf(nil, g.Map(func(v vertex) vertex { return vertex{X: v.X * scale, Y: v.Y * scale} }))
		return d, err == nil
	case geometryType.ArrayOID:
		other, _ := oddArgument(r, geometryType)
		return types.ArrayOf(types.NewArray(geometryType, []datum{types.DNull, encoded(g), other}[:r.IntN(4)])), true
	case box2dOID, box3dOID:
		return boxOf(t, g.Bounds(), 0), true
	case types.Float8OID:
		return types.Float(pick(r, 0, 0.3, 0.5, 1, 2, -1, 1e-300, 1e300, math.Inf(1), math.NaN())), true
	case types.Int4OID:
		return types.Int(pick[int64](r, 0, 1, 2, 3, 5, -1, 3857, math.MaxInt32, math.MinInt32)), true
	case types.BooleanOID:
		return types.Bool(r.IntN(2) == 0), true
	case types.TextOID:
		return types.String(pick(r, "", "join=mitre", "side=left", "method=linework", "T*F**F***", "+proj=laea", "é",
			spatial.WKT{}.Format(g), spatial.AsJSON(g))), true
	}
	return datum{}, false
}

// TestOddArguments checks that no function panics, and that each returns a value that can be dumped and restored, or
// an error with a SQLSTATE.
func TestOddArguments(t *testing.T) {
	seed := tier.Seed(t)
	rounds := 5000
	if !tier.IsLong() {
		rounds = 100
	}
	for _, o := range declared(types.AllFunctions()) {
		r := rand.New(rand.NewPCG(seed, uint64(o.OID)))
		for range rounds {
			var args []datum
			var texts []string
			for _, argument := range o.Args {
				if d, ok := oddArgument(r, argument); ok {
					args, texts = append(args, d), append(texts, argument.Text(nil, d))
				}
			}
			if len(args) < max(len(o.Args), 1) {
				continue
			}
			if err := checkCall(t.Context(), o, args); err != nil {
				t.Errorf("%s('%s'): %v", o.Name, strings.Join(texts, "', '"), err)
				break
			}
		}
	}
}

func checkCall(statement context.Context, o *types.Overload, args []datum) (err error) {
	defer func() {
		problem := recover()
		if problem != nil {
			err = fmt.Errorf("panic: %v\n%s", problem, debug.Stack())
		}
	}()
	ctx, result := &types.Context{Ctx: statement, Budget: limit.NewMemory(4<<20, nil)}, types.DNull
	if o.Eval != nil {
		result, err = o.Eval(ctx, args)
	} else if o.Rows != nil {
		var rows types.RowSource
		rows, err = o.Rows(ctx, args)
		for n, more := 0, true; n < 100 && more && err == nil; n++ {
			_, more, err = rows.Next()
		}
	}
	if errors.As(err, new(*pgerror.Error)) {
		return nil
	}
	if err == nil && !result.Null && isSpatial(o.Return) {
		restored, err := types.Parse(nil, o.Return, o.Return.Text(nil, result))
		if err != nil || restored.S != result.S {
			return fmt.Errorf("the result %x is restored as %x, %v", result.S, restored.S, err)
		}
	}
	return err
}
