package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// sequences is like relations, but returns only the sequences.
func sequences(s *systemtable.Scan, n int) ([]*catalog.Sequence, error) {
	all, err := relations(s, n)
	if err != nil {
		return nil, err
	}
	var found []*catalog.Sequence
	for _, r := range all {
		if q, ok := r.(*catalog.Sequence); ok {
			found = append(found, q)
		}
	}
	return found, nil
}

func sequenceRows(s *systemtable.Scan) error {
	all, err := sequences(s, 0)
	if err != nil {
		return err
	}
	for _, q := range all {
		s.Emit(systemtable.ID(q.ID), systemtable.OID(q.StoredType.OID), types.Int(q.Start), types.Int(q.Increment),
			types.Int(q.Max), types.Int(q.Min), types.Int(q.Cache), types.Bool(q.Cycle))
	}
	return nil
}

func sequencesRows(s *systemtable.Scan) error {
	names, err := schemaNames(s)
	if err != nil {
		return err
	}
	all, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		if q, ok := r.(*catalog.Sequence); ok {
			last := types.DNull
			if s.Session != nil {
				if last, err = s.Session.ShownSequenceValue(s.Ctx, q); err != nil {
					return err
				}
			}
			s.Emit(types.String(names[q.Schema]), types.String(q.Name), types.String(q.Owner),
				systemtable.OID(q.StoredType.OID), types.Int(q.Start), types.Int(q.Min), types.Int(q.Max),
				types.Int(q.Increment), types.Bool(q.Cycle), types.Int(q.Cache), last)
		}
	}
	return nil
}
