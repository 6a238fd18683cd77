package pgcatalog

import (
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var largeObjectTables = map[string]systemtable.Definition{
	"pg_largeobject_metadata": {Columns: "oid lomowner lomacl", Rows: largeObjectRows},
	"pg_largeobject":          {Columns: "loid pageno data", Rows: largeObjectPageRows},
}

func largeObjectRows(s *systemtable.Scan) error {
	roles, err := roleIDs(s)
	if err != nil || s.Session == nil {
		return err
	}
	return s.Session.EachLargeObject(s.Ctx, func(o *catalog.LargeObject) error {
		acl := types.DNull
		if o.Granted {
			acl = aclArray(s, o.Grants)
		}
		s.Emit(systemtable.ID(o.ID), systemtable.ID(roles[o.Owner]), acl)
		return s.Err()
	})
}

func largeObjectPageRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	return s.Session.EachLargeObjectPage(s.Ctx, func(oid catalog.ID, page int64, data []byte) error {
		s.Emit(systemtable.ID(oid), types.Int(page), types.String(string(data)))
		return s.Err()
	})
}

// largeObjectDescriptionRows emits the rows of pg_description for large objects.
func largeObjectDescriptionRows(s *systemtable.Scan) error {
	if s.Session == nil || !s.Resolver.CurrentDatabase().LargeObjectComments {
		return nil
	}
	emit := func(oid catalog.ID, text string) error {
		if text != "" {
			s.Emit(systemtable.ID(oid), catalog.PgLargeObject.Datum(), types.Int(0), types.String(text))
		}
		return s.Err()
	}
	oids, restricted := s.Wanted(0)
	if !restricted {
		return s.Session.EachLargeObject(s.Ctx, func(o *catalog.LargeObject) error { return emit(o.ID, o.Comment) })
	}
	wanted := map[catalog.ID]bool{}
	for _, oid := range oids {
		wanted[catalog.ID(oid.I)] = true
	}
	for _, oid := range slices.Sorted(maps.Keys(wanted)) {
		text, err := s.Session.LargeObjectComment(s.Ctx, oid)
		if err == nil {
			err = emit(oid, text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
