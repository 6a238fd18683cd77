package schemachange

import (
	"context"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// labelRankGap is the initial distance between the ranks of an enum's labels. It can be halved forty times, so at least
// forty labels can be inserted between any two.
const labelRankGap = 1 << 40

func (env *Env) createEnum(ctx context.Context, s *parser.CreateEnum) error {
	t, err := env.newType(ctx, s.Name, catalog.EnumForm)
	if err != nil {
		return err
	}
	for i, label := range s.Labels {
		if err := checkLabel(label); err != nil {
			return err
		}
		if slices.Contains(s.Labels[:i], label) {
			return pgerror.New(pgerror.UniqueViolation,
				"duplicate key value violates unique constraint \"pg_enum_typid_label_index\"").
				WithDetail("Key (enumtypid, enumlabel)=(%d, %s) already exists.", t.ID, label)
		}
		oid, err := env.catalog.NewID(ctx)
		if err != nil {
			return err
		}
		t.Labels = append(t.Labels, types.EnumLabel{OID: types.OID(oid), Name: label, Rank: int64(i+1) * labelRankGap})
	}
	return env.create(ctx, t)
}

func checkLabel(label string) error {
	if len(label) > catalog.MaxNameLengthBytes {
		return pgerror.Newf(pgerror.InvalidName, "invalid enum label %q", label).
			WithDetail("Labels must be %d bytes or less.", catalog.MaxNameLengthBytes)
	}
	return nil
}

func (env *Env) alterEnum(ctx context.Context, s *parser.AlterEnum) error {
	t, err := env.ownedType(ctx, s.Name)
	if err != nil {
		return err
	}
	if t.Form != catalog.EnumForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%s is not an enum", t.SQLName())
	}
	n := catalog.Clone(t)
	at := func(label string) int {
		return slices.IndexFunc(n.Labels, func(l types.EnumLabel) bool { return l.Name == label })
	}
	if err := checkLabel(s.New); err != nil {
		return err
	}
	if s.Old != nil {
		i := at(*s.Old)
		if i < 0 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "%q is not an existing enum label", *s.Old)
		}
		if at(s.New) >= 0 {
			return pgerror.Newf(pgerror.DuplicateObject, "enum label %q already exists", s.New)
		}
		n.Labels[i].Name = s.New
		return env.catalog.Write(ctx, n)
	}
	if at(s.New) >= 0 {
		if s.IfNotExists {
			env.report.notice(pgerror.DuplicateObject, "enum label %q already exists, skipping", s.New)
			return nil
		}
		return pgerror.Newf(pgerror.DuplicateObject, "enum label %q already exists", s.New)
	}
	place := len(n.Labels)
	if s.Neighbor != nil {
		place = at(*s.Neighbor)
		if place < 0 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "%q is not an existing enum label", *s.Neighbor)
		}
		if s.After {
			place++
		}
	}
	rank, ok := rankBetween(n.Labels, place)
	for catalog.HasRank(n.RetiredLabels, rank) {
		rank++
	}
	if !ok || catalog.HasRank(n.Labels, rank) {
		return pgerror.Newf(pgerror.ProgramLimitExceeded,
			"too many labels were added at this position of enum %s", t.SQLName())
	}
	oid, err := env.catalog.NewID(ctx)
	if err != nil {
		return err
	}
	n.Labels = slices.Insert(n.Labels, place, types.EnumLabel{
		OID: types.OID(oid), Name: s.New, Rank: rank, Uncommitted: !env.catalog.Created(n.ID),
	})
	return env.catalog.Write(ctx, n)
}

// rankBetween returns a rank for a new label at index place, or false if no rank is left there.
func rankBetween(labels []types.EnumLabel, place int) (int64, bool) {
	switch {
	case len(labels) == 0:
		return labelRankGap, true
	case place == 0:
		return labels[0].Rank - labelRankGap, labels[0].Rank > math.MinInt64+labelRankGap
	case place == len(labels):
		return labels[place-1].Rank + labelRankGap, labels[place-1].Rank < math.MaxInt64-labelRankGap
	}
	low, high := labels[place-1].Rank, labels[place].Rank
	return low + (high-low)/2, high-low > 1
}
