package replication

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

const pgoutputName = "pgoutput"

// pgoutput produces the messages of "Logical Replication Message Formats" in the PostgreSQL manual. It never streams a
// transaction that is in progress, so they are the same for all versions of the protocol.
type pgoutput struct {
	*Stream
	binaryValues bool
	// identities has the result of identityOf for the tables as they were last described.
	identities map[catalog.ID]map[int]bool
}

func newPgoutput(s *Stream) (plugin, error) {
	p, version := &pgoutput{Stream: s, identities: map[catalog.ID]map[int]bool{}}, 0
	s.Binary = true
	for _, o := range s.Options {
		var err error
		switch o.Name {
		case "proto_version":
			if version, err = strconv.Atoi(o.Value); err != nil {
				err = pgerror.New(pgerror.InvalidParameterValue, "invalid proto_version")
			}
		case "publication_names":
			s.Publications, err = splitNames(o.Value)
		case "binary":
			p.binaryValues, err = o.boolean()
		case "messages", "streaming": // These only allow messages that are never sent.
			if o.Name == "messages" || !strings.EqualFold(o.Value, "parallel") {
				_, err = o.boolean()
			}
		case "two_phase":
			err = refuseTwoPhase(o)
		case "origin":
			s.onlyLocal = strings.EqualFold(o.Value, "none")
			if !s.onlyLocal && !strings.EqualFold(o.Value, "any") {
				err = pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized origin value: %q", o.Value)
			}
		default:
			err = pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized pgoutput option: %s", o.Name)
		}
		if err != nil {
			return nil, err
		}
	}
	switch {
	case version < 1 || version > 4:
		return nil, pgerror.Newf(pgerror.FeatureNotSupported,
			"client sent proto_version=%d but the server supports protocols 1 to 4", version)
	case len(s.Publications) == 0:
		return nil, pgerror.New(pgerror.InvalidParameterValue, "publication_names parameter missing")
	}
	return p, nil
}

// refuseTwoPhase returns error 0A000 if an option turns on the decoding of prepared transactions.
func refuseTwoPhase(o Option) error {
	on, err := o.boolean()
	if on {
		return pgerror.Unsupported("decoding prepared transactions (two_phase)")
	}
	return err
}

// selectTables ignores a publication at the times at which it does not exist, as PostgreSQL 18 does.
func (p *pgoutput) selectTables(im catalog.Image, tables []*catalog.Table) (all []rowfeed.Selection, _ error) {
	database := im.Get(p.Slot.Database).(*catalog.Database)
	for _, t := range tables {
		var ways []way
		for _, name := range p.Publications {
			if publication := database.PublicationNamed(name); publication != nil {
				if how, ok := publication.Publishes(t, im.Get); ok {
					ways = append(ways, way{publication, how})
				}
			}
		}
		if len(ways) > 0 {
			s, err := combine(t, ways)
			if err != nil {
				return nil, err
			}
			all = append(all, s)
		}
	}
	return all, nil
}

// way is how one publication sends a table.
type way struct {
	*catalog.Publication
	catalog.Published
}

// combine returns the selection of a table that several publications may send. The highest ancestor names it, and a row
// is sent if any publication with that ancestor sends it.
func combine(t *catalog.Table, ways []way) (rowfeed.Selection, error) {
	top := slices.MaxFunc(ways, func(a, b way) int { return cmp.Compare(a.Level, b.Level) })
	s := rowfeed.Selection{Source: t, As: top.As, Shown: append([]catalog.ColumnID{}, top.PublishedColumns()...)}
	var filters [3][]string
	for _, w := range ways {
		s.Truncates = s.Truncates || w.Truncate
		for op, sends := range [3]bool{w.Insert, w.Update, w.Delete} {
			s.Reports[op] = s.Reports[op] || sends
			if sends && w.Level == top.Level {
				filters[op] = append(filters[op], string(w.Filter))
			}
		}
		if w.Level == top.Level && !slices.Equal(w.PublishedColumns(), s.Shown) {
			return s, pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot use different column lists for table %q in different publications", top.As.Name)
		}
	}
	for op, list := range filters {
		if list != nil && !slices.Contains(list, "") {
			s.Filters[op] = catalog.StoredSQL("(" + strings.Join(list, ") OR (") + ")")
		}
	}
	return s, nil
}

var bigEndian = binary.BigEndian

func (p *pgoutput) appendBegin(b []byte, t *transaction) []byte {
	b = bigEndian.AppendUint64(append(b, 'B'), uint64(t.lsn))
	b = bigEndian.AppendUint64(b, uint64(datetime.TimestampOf(t.at)))
	return bigEndian.AppendUint32(b, t.lsn.transactionID())
}

func (p *pgoutput) appendCommit(b []byte, t *transaction) []byte {
	b = bigEndian.AppendUint64(bigEndian.AppendUint64(append(b, 'C', 0), uint64(t.lsn)), uint64(t.lsn+1))
	return bigEndian.AppendUint64(b, uint64(datetime.TimestampOf(t.at)))
}

func appendString(b []byte, s string) []byte { return append(append(b, s...), 0) }

// identityOf returns the positions of the columns of a table's replica identity, which has some kind.
func identityOf(t *rowfeed.Table, kind byte) map[int]bool {
	identity, ids := map[int]bool{}, t.As.ReplicaColumns()
	for _, at := range t.Positions {
		if kind == catalog.IdentityFull || slices.Contains(ids, t.Columns[at].ID) {
			identity[at] = true
		}
	}
	return identity
}

func (p *pgoutput) describe(t *rowfeed.Table, kind byte, send func([]byte) error) error {
	identity := identityOf(t, kind)
	p.identities[t.As.ID] = identity
	b := appendString(appendString(bigEndian.AppendUint32([]byte{'R'}, uint32(t.As.ID)), t.Schema), t.As.Name)
	b = bigEndian.AppendUint16(append(b, kind), uint16(len(t.Positions)))
	for _, at := range t.Positions {
		c, flags := t.Columns[at], byte(0)
		if identity[at] {
			flags = 1
		}
		b = bigEndian.AppendUint32(appendString(append(b, flags), c.Name), uint32(c.Type.DeclaredOID()))
		b = bigEndian.AppendUint32(b, uint32(c.Type.Typmod))
		// A domain is described by the name of its base type.
		if oid := c.Type.DeclaredOID(); catalog.ID(oid) >= catalog.FirstUserID || oid.IsOfExtension() {
			message := appendString(bigEndian.AppendUint32([]byte{'Y'}, uint32(oid)), c.Type.UserSchema())
			if err := send(appendString(message, c.Type.Name)); err != nil {
				return err
			}
		}
	}
	return send(b)
}

// sendsOldRow reports whether a change needs the old values of the replica identity.
func sendsOldRow(c *rowfeed.Change, kind byte, identity map[int]bool) bool {
	if c.Op != rowfeed.Update || kind == catalog.IdentityFull {
		return c.Before != nil
	}
	for at := range identity {
		t, before, after := c.Table.Columns[at].Type, c.Before[at], c.After[at]
		if before.Null || after.Null ||
			!bytes.Equal(rowenc.AppendValue(nil, t, before), rowenc.AppendValue(nil, t, after)) {
			return true
		}
	}
	return false
}

func (p *pgoutput) appendChange(b []byte, c *rowfeed.Change) (_ []byte, err error) {
	t, kind, identity := c.Table, p.described[c.Table.As.ID], p.identities[c.Table.As.ID]
	b = bigEndian.AppendUint32(append(b, "IUD"[c.Op]), uint32(t.As.ID))
	if sendsOldRow(c, kind, identity) {
		tag := byte('K')
		if kind == catalog.IdentityFull {
			tag = 'O'
		}
		b, err = p.appendTuple(append(b, tag), t, c.Before, identity)
	}
	if err != nil || c.After == nil {
		return b, err
	}
	return p.appendTuple(append(b, 'N'), t, c.After, nil)
}

// appendTuple appends a row. Unless only is nil, the other columns are NULL.
func (p *pgoutput) appendTuple(b []byte, t *rowfeed.Table, row []types.Datum, only map[int]bool) (_ []byte, err error) {
	b = bigEndian.AppendUint16(b, uint16(len(t.Positions)))
	for _, at := range t.Positions {
		if row[at].Null || (only != nil && !only[at]) {
			b = append(b, 'n')
			continue
		}
		begin := len(b) + 5
		if !p.binaryValues {
			b = types.AppendText(append(b, 't', 0, 0, 0, 0), p.Types, t.Columns[at].Type, row[at])
		} else if b, err = types.AppendBinary(append(b, 'b', 0, 0, 0, 0), t.Columns[at].Type, row[at]); err != nil {
			return nil, err
		}
		bigEndian.PutUint32(b[begin-4:], uint32(len(b)-begin))
	}
	return b, nil
}

func (p *pgoutput) appendTruncate(b []byte, tables []*rowfeed.Table) []byte {
	b = append(bigEndian.AppendUint32(append(b, 'T'), uint32(len(tables))), tables[0].Source.TruncatedWith)
	for _, t := range tables {
		b = bigEndian.AppendUint32(b, uint32(t.As.ID))
	}
	return b
}
