package xml

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Column describes a column of XMLTABLE. IsXML and IsNumber describe its type.
type Column struct {
	Path            string
	IsXML, IsNumber bool
}

// Table implements XMLTABLE. It returns a row for each node that rowPath finds, with the text of each column, or nil
// where the column's path finds nothing. The errors are those of Query, and 21000 if a column has several values.
func (n *Node) Table(
	limiter limit.Limiter, rowPath string, columns []Column, namespaces map[string]string,
) (rows [][]*string, err error) {
	if rowPath == "" {
		return nil, pgerror.New(pgerror.DataException, "row path filter must not be empty string")
	}
	q := &query{limiter: limiter, root: n}
	defer q.finish(&err)
	paths := make([]expression, len(columns))
	for i, c := range columns {
		paths[i] = q.compile(c.Path, namespaces)
	}
	nodes, _ := q.compile(rowPath, namespaces)(focus{q, n, 1, 1}).([]*Node)
	for _, node := range nodes {
		row := make([]*string, len(columns))
		for i, c := range columns {
			text, found := q.cell(c, paths[i](focus{q, node, 1, 1}))
			q.keep(text)
			if found {
				row[i] = &text
			}
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (q *query) cell(c Column, value any) (text string, found bool) {
	switch v := value.(type) {
	case []*Node:
		if c.IsXML {
			var b strings.Builder
			for _, n := range v {
				q.step(int64(b.Len()))
				b.WriteString(q.serialize(n))
			}
			return b.String(), len(v) > 0
		}
		if len(v) > 1 {
			q.stop(pgerror.New(pgerror.CardinalityViolation, "more than one value returned by column XPath expression"))
		}
		return q.text(v), len(v) > 0
	case bool:
		if c.IsNumber {
			return map[bool]string{false: "0", true: "1"}[v], true
		}
	case string:
		if c.IsXML {
			return Escape(v), true
		}
	}
	return q.text(value), true
}
