package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

func sequenceRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	for _, q := range catalog.Only[*catalog.Sequence](all) {
		s.Emit(systemtable.ID(q.ID), systemtable.OID(q.StoredType.OID), types.Int(q.Start), types.Int(q.Increment),
			types.Int(q.Max), types.Int(q.Min), types.Int(q.Cache), types.Bool(q.Cycle))
	}
	return nil
}

func sequencesRows(s *systemtable.Scan) error {
	all, err := s.Relations()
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
			s.Emit(s.SchemaName(q.Schema), types.String(q.Name), types.String(q.Owner),
				systemtable.OID(q.StoredType.OID), types.Int(q.Start), types.Int(q.Min), types.Int(q.Max),
				types.Int(q.Increment), types.Bool(q.Cycle), types.Int(q.Cache), last)
		}
	}
	return nil
}
