package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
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
			acl = aclArray(o.Grants)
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
