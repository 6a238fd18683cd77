package plan

import (
	"fmt"
	"reflect"
	"strings"
)

// Dump returns the structure of a plan and the rewrites that were applied to it, for the setting debug_print_plan.
func (p *Plan) Dump() string {
	var text strings.Builder
	for _, statement := range p.Statements() {
		fmt.Fprintf(&text, "%srewrites: %s\n", Dump(statement.Root), statement.Rewrites)
	}
	return text.String()
}

// maxDumpBytes bounds the output of Dump, which is quadratic in the depth of a tree.
const maxDumpBytes = 1 << 20

// Dump returns the structure of a tree in this package's terms, for debugging. Each line has a node with its output
// columns, or one of its expressions. It omits all values, so it reveals no data.
func Dump(n Node) string {
	var d dumper
	d.node(n, "")
	return d.String()
}

type dumper struct{ strings.Builder }

func kindOf(v any) string { return reflect.TypeOf(v).Elem().Name() }

func (d *dumper) node(n Node, indent string) {
	if d.Len() > maxDumpBytes {
		return
	}
	fmt.Fprintf(d, "%s%s %v\n", indent, kindOf(n), n.Output())
	VisitNodeScalars(n, func(s Scalar) {
		var queries []Node
		d.WriteString(indent + "  :")
		d.scalar(s, &queries)
		d.WriteString("\n")
		for _, q := range queries {
			d.node(q, indent+"    ")
		}
	})
	for _, input := range n.Inputs() {
		d.node(input, indent+"  ")
	}
}

// scalar prints an expression, and appends the queries of its subqueries to queries.
func (d *dumper) scalar(s Scalar, queries *[]Node) {
	if d.Len() > maxDumpBytes {
		return
	}
	d.WriteString(" (" + kindOf(s))
	switch x := s.(type) {
	case *Variable:
		fmt.Fprint(d, " ", x.ID)
	case *Call:
		d.WriteString(" " + x.Function.Name)
	case *Subquery:
		fmt.Fprint(d, " ", x.Outer)
		*queries = append(*queries, x.Query)
	}
	VisitChildren(s, func(x Scalar) { d.scalar(x, queries) })
	d.WriteString(")")
}
