package statement

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// A prepared statement travels between a gateway and a delegate as its text and what the client was told of it. The
// receiver parses it when it is first used, and plans it as if its plan had become invalid.

// Shared has the statements that both ends of a forward.Link know. Each end has a copy.
type Shared struct {
	changes int64
	named   map[string]*Prepared
	unnamed *Prepared
}

func (ss *Set) noteChange(name string) {
	if name != "" {
		ss.changes++
	}
}

// Export returns what differs from the shared statements, and updates those. It omits the statements of another
// dialect, and the unnamed one unless withUnnamed is set.
func (ss *Set) Export(shared *Shared, withUnnamed bool) (out []forward.Statement) {
	if p := ss.byName[""]; withUnnamed && p != shared.unnamed {
		out, shared.unnamed = append(out, ss.definitionOf("", p)), p
	}
	if shared.changes == ss.changes {
		return out
	}
	for name := range shared.named {
		if ss.byName[name] == nil {
			out = append(out, ss.definitionOf(name, nil))
			shared.set(name, nil)
		}
	}
	for name, p := range ss.byName {
		if name != "" && shared.named[name] != p {
			out = append(out, ss.definitionOf(name, p))
			shared.set(name, p)
		}
	}
	shared.changes = ss.changes
	return out
}

func (shared *Shared) set(name string, p *Prepared) {
	switch {
	case name == "":
		shared.unnamed = p
	case p == nil:
		delete(shared.named, name)
	case shared.named == nil:
		shared.named = map[string]*Prepared{name: p}
	default:
		shared.named[name] = p
	}
}

// Import applies the result of Export at the other end. It returns error 53200 if there is no memory.
func (ss *Set) Import(shared *Shared, in []forward.Statement) error {
	for i := range in {
		d := &in[i]
		var p *Prepared
		ss.Remove(d.Name)
		if !d.Removed {
			p = &Prepared{Name: d.Name, dormant: d}
			p.Text, p.Statement.Text = d.Text, d.Text // for its size
			if d.Prepare != "" {
				ss.serial++
				p.serial = ss.serial
			}
			if err := ss.Add(p); err != nil {
				return err
			}
		}
		shared.set(d.Name, p)
	}
	shared.changes = ss.changes
	return nil
}

func (ss *Set) definitionOf(name string, p *Prepared) forward.Statement {
	switch {
	case p == nil || p.Syntax.Other != nil:
		return forward.Statement{Name: name, Removed: true}
	case p.dormant != nil:
		return *p.dormant
	}
	d := forward.Statement{
		Name: name, Text: p.Text, Created: p.Created, Declared: typesOf(p.Declared), Parameters: typesOf(p.Parameters),
		HasRows: p.Columns != nil, Columns: make([]forward.Column, len(p.Columns)),
	}
	if p.serial > 0 {
		d.Prepare = p.Statement.Text
	}
	for i, c := range p.Columns {
		d.Columns[i] = forward.Column{
			Name: c.Name, Type: int64(c.Type.OID), Typmod: c.Type.Typmod, Size: int32(c.Type.Size),
			Table: int64(c.Table), Attribute: int64(c.Attribute),
		}
	}
	for l, value := range p.firstLiterals {
		if t, err := ss.typeOf(l.Type); err == nil && !value.Null { // The type may have been dropped.
			d.Literals = append(d.Literals, forward.Literal{
				Text: l.Text, Type: int64(l.Type), Typmod: l.Typmod, Value: rowenc.AppendValue(nil, t, value),
			})
		}
	}
	return d
}

func typesOf(list []*types.T) []forward.Column {
	out := make([]forward.Column, len(list))
	for i, t := range list {
		if t != nil {
			out[i].Type = int64(t.DeclaredOID())
		}
	}
	return out
}

// wake completes a statement that has come from another node.
func (ss *Set) wake(p *Prepared) (err error) {
	d := p.dormant
	if d == nil {
		return nil
	}
	if p.Declared, err = ss.resolve(d.Declared); err != nil {
		return err
	}
	if p.Parameters, err = ss.resolve(d.Parameters); err != nil {
		return err
	}
	p.Statement = parser.Statement{}
	if d.Prepare != "" {
		err = ss.parsePrepare(p, d.Prepare)
	} else {
		err = ss.ParsePrepared(p)
	}
	if err != nil {
		return err
	}
	if d.HasRows {
		p.Columns = make([]plan.ResultColumn, len(d.Columns))
	}
	for i, c := range d.Columns {
		p.Columns[i] = plan.ResultColumn{
			Name: c.Name, Type: describedType(c), Table: catalog.ID(c.Table), Attribute: int(c.Attribute),
		}
	}
	p.firstLiterals, err = ss.literalsOf(d.Literals)
	p.Created, p.Described, p.foreign, p.dormant = d.Created, p.Statement.AST != nil, true, nil
	return err
}

func (ss *Set) resolve(list []forward.Column) (_ []*types.T, err error) {
	if len(list) == 0 {
		return nil, nil
	}
	out := make([]*types.T, len(list))
	for i, c := range list {
		if c.Type == 0 {
			continue
		}
		if out[i], err = ss.typeOf(types.OID(c.Type)); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (ss *Set) typeOf(oid types.OID) (*types.T, error) {
	if t, isBuiltIn := types.ByOID(oid); isBuiltIn {
		return t, nil
	}
	return ss.ResolveType(oid)
}

// parsePrepare sets the syntax tree of a statement from the PREPARE in its query string.
func (ss *Set) parsePrepare(p *Prepared, prepare string) error {
	list, err := postgres.Grammar.ParseWithin(ss.Types.Ctx, ss.Memory, p.Text)
	if err != nil {
		return err
	}
	for _, s := range list {
		if n, ok := s.AST.(*parser.Prepare); ok && n.Name == p.Name && (p.Statement.AST == nil || s.Text == prepare) {
			p.Statement = parser.Statement{AST: n.Query, Text: prepare, Parameters: len(p.Parameters)}
		}
	}
	if p.Statement.AST == nil {
		return pgerror.Newf(pgerror.Internal, "the text of prepared statement %q has no PREPARE", p.Name)
	}
	return nil
}

// describedType returns a type that has the same RowDescription as a column.
func describedType(c forward.Column) *types.T {
	t, ok := types.ByOID(types.OID(c.Type))
	if ok && t.Typmod == c.Typmod {
		return t
	}
	if !ok {
		t = types.Text
	}
	described := *t
	described.OID, described.Typmod, described.Size = types.OID(c.Type), c.Typmod, int16(c.Size)
	return &described
}

func (ss *Set) literalsOf(list []forward.Literal) (map[plan.Literal]types.Datum, error) {
	if len(list) == 0 {
		return nil, nil
	}
	literals := map[plan.Literal]types.Datum{}
	for _, l := range list {
		t, err := ss.typeOf(types.OID(l.Type))
		if pgerror.Code(err) == pgerror.UndefinedObject { // No plan can use the value any more.
			continue
		} else if err != nil {
			return nil, err
		}
		value, err := rowenc.DecodeValue(l.Value, t)
		if err != nil {
			return nil, err
		}
		literals[plan.Literal{Text: l.Text, Type: types.OID(l.Type), Typmod: l.Typmod}] = value
	}
	return literals, nil
}

// WasTold reports whether some columns are those that the client was told.
func (p *Prepared) WasTold(columns []plan.ResultColumn) bool {
	if !p.foreign {
		return SameColumns(p.Columns, columns)
	}
	return slices.EqualFunc(p.Columns, columns, func(a, b plan.ResultColumn) bool {
		return a.Name == b.Name && a.Type.OID == b.Type.OID && a.Type.Typmod == b.Type.Typmod
	})
}

// Effects returns the effects of the statements of a query string, after the first skip of them. If the string has only
// plain ones and may have several, there are two effects, however many statements remain.
func (ss *Set) Effects(text string, skip int) []forward.Effect {
	maySplit := strings.Contains(strings.TrimRight(text, "; \n"), ";")
	isStandard := !ss.Settings.Current.BackslashEscapes && !ss.Types.ClientEncoding.Converts()
	if maySplit && !isStandard && strings.Contains(text, `\`) {
		return []forward.Effect{forward.Unknown} // The text would have to be converted first.
	}
	if !postgres.AnyBeginsWith(text, "begin", "start", "commit", "end", "rollback", "abort", "prepare") {
		if maySplit {
			return twoPlain
		}
		return twoPlain[:1]
	}
	list, err := ss.ParseNested(ss.Types.Ctx, text)
	if err != nil || (skip > 0 && skip >= len(list)) {
		return []forward.Effect{forward.Unknown}
	}
	effects := make([]forward.Effect, len(list)-skip)
	for i, s := range list[skip:] {
		effects[i] = forward.EffectOf(s.AST)
	}
	return effects
}

var twoPlain = []forward.Effect{forward.Plain, forward.Plain}

// EffectOf returns the effect of a prepared statement, which need not exist.
func (ss *Set) EffectOf(name []byte) forward.Effect {
	switch p := ss.byName[string(name)]; {
	case p == nil:
	case p.dormant == nil:
		return forward.EffectOf(p.Statement.AST)
	case p.dormant.Prepare == "":
		if effects := ss.Effects(p.Text, 0); len(effects) > 0 {
			return effects[0]
		}
	}
	return forward.Plain
}
