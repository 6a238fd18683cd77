package replication

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

const testDecodingName = "test_decoding"

// testDecoding produces the readable output of PostgreSQL's plugin of that name, for all tables of the database. It is
// the default of pg_recvlogical.
type testDecoding struct {
	*Stream
	xids, timestamps bool
}

func newTestDecoding(s *Stream) (plugin, error) {
	p := &testDecoding{Stream: s, xids: true}
	// Empty transactions and those in progress are never sent.
	flags := map[string]*bool{
		"include-xids": &p.xids, "include-timestamp": &p.timestamps, "only-local": &s.onlyLocal,
		"force-binary": new(bool), "skip-empty-xacts": new(bool), "stream-changes": new(bool),
	}
	for _, o := range s.Options {
		flag := flags[o.Name]
		if flag == nil {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "option %q = %q is unknown", o.Name, o.Value)
		}
		var err error
		if *flag, err = o.boolean(); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (p *testDecoding) selectTables(_ catalog.Image, tables []*catalog.Table) (all []rowfeed.Selection, _ error) {
	for _, t := range tables {
		if !t.Unlogged {
			all = append(all, rowfeed.Selection{Source: t, As: t, Reports: [3]bool{true, true, true}, Truncates: true})
		}
	}
	return all, nil
}

func (p *testDecoding) describe(*rowfeed.Table, byte, func([]byte) error) error { return nil }

func (p *testDecoding) appendXID(b []byte, t *transaction) []byte {
	if !p.xids {
		return b
	}
	return fmt.Append(b, " ", t.lsn.transactionID())
}

func (p *testDecoding) appendBegin(b []byte, t *transaction) []byte {
	return p.appendXID(append(b, "BEGIN"...), t)
}

func (p *testDecoding) appendCommit(b []byte, t *transaction) []byte {
	b = p.appendXID(append(b, "COMMIT"...), t)
	if p.timestamps {
		at := types.Int(datetime.TimestampOf(t.at))
		b = append(types.AppendText(append(b, " (at "...), p.Types, types.TimestampTZ, at), ')')
	}
	return b
}

func appendName(b []byte, t *rowfeed.Table) []byte {
	return fmt.Append(b, types.QuoteIdentifier(t.Schema), ".", types.QuoteIdentifier(t.As.Name))
}

func (p *testDecoding) appendChange(b []byte, c *rowfeed.Change) ([]byte, error) {
	t, identity := c.Table, identityOf(c.Table, c.Table.As.ReplicaIdentity)
	b = append(appendName(append(b, "table "...), t), [...]string{": INSERT:", ": UPDATE:", ": DELETE:"}[c.Op]...)
	switch {
	case c.Op == rowfeed.Delete && len(identity) == 0:
		return append(b, " (no-tuple-data)"...), nil
	case c.Op == rowfeed.Delete:
		return p.appendTuple(b, t, c.Before, identity), nil
	case sendsOldRow(c, t.As.ReplicaIdentity, identity):
		b = append(p.appendTuple(append(b, " old-key:"...), t, c.Before, identity), " new-tuple:"...)
	}
	return p.appendTuple(b, t, c.After, nil), nil
}

// appendTuple appends a row. Unless only is nil, it omits the other columns and NULLs.
func (p *testDecoding) appendTuple(b []byte, t *rowfeed.Table, row []types.Datum, only map[int]bool) []byte {
	for _, at := range t.Positions {
		c, d := t.Columns[at], row[at]
		if only != nil && (d.Null || !only[at]) {
			continue
		}
		b = fmt.Appendf(b, " %s[%s]:", types.QuoteIdentifier(c.Name), c.Type.WithoutModifier().Declared())
		if d.Null {
			b = append(b, "null"...)
			continue
		}
		switch text := c.Type.Text(p.Types, d); c.Type.DeclaredOID() {
		case types.Int2OID, types.Int4OID, types.Int8OID, types.Float4OID, types.Float8OID, types.NumericOID,
			types.OIDType.OID:
			b = append(b, text...)
		case types.BooleanOID:
			b = strconv.AppendBool(b, d.Bool())
		case types.BitOID, types.VarbitOID:
			b = fmt.Append(b, "B'", text, "'")
		default:
			b = fmt.Append(b, "'", strings.ReplaceAll(text, "'", "''"), "'")
		}
	}
	return b
}

func (p *testDecoding) appendTruncate(b []byte, tables []*rowfeed.Table) []byte {
	b = append(b, "table "...)
	for i, t := range tables {
		if i > 0 {
			b = append(b, ", "...)
		}
		b = appendName(b, t)
	}
	options := [...]string{"(no-flags)", "cascade", "restart_seqs", "restart_seqs cascade"}
	return append(append(b, ": TRUNCATE: "...), options[tables[0].Source.TruncatedWith]...)
}
