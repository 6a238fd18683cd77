package functions

import (
	"math"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func defineVectors(d definitions) {
	d.aggregate("sum(vector)", always(func() types.Accumulator { return &vectorSum{} }))
	d.aggregate("avg(vector)", always(func() types.Accumulator { return &vectorSum{average: true} }))
}

// vectorSum implements sum and avg of vectors, element by element.
type vectorSum struct {
	average bool
	rows    float64
	sums    []float64
}

func (s *vectorSum) Add(_ *types.Context, a []types.Datum) error {
	v := a[0].Vector()
	if s.sums == nil {
		s.sums = make([]float64, len(v))
	}
	switch {
	case len(v) == len(s.sums):
	case s.average:
		return pgerror.Newf(pgerror.DataException, "expected %d dimensions, not %d", len(s.sums), len(v))
	default:
		return pgerror.Newf(pgerror.DataException, "different vector dimensions %d and %d", len(s.sums), len(v))
	}
	s.rows++
	for i, x := range v {
		if s.sums[i] += float64(x); !s.average {
			if s.sums[i] = float64(float32(s.sums[i])); math.IsInf(s.sums[i], 0) {
				return pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: overflow")
			}
		}
	}
	return nil
}

func (s *vectorSum) Result(*types.Context) (types.Datum, error) {
	if s.rows == 0 {
		return types.DNull, nil
	}
	v := make(types.VectorValue, len(s.sums))
	for i, sum := range s.sums {
		if s.average {
			sum /= s.rows
		}
		v[i] = float32(sum)
	}
	return types.NewVectorValue(v)
}

func (s *vectorSum) MemoryBytes() int64 { return 32 + 8*int64(len(s.sums)) }
