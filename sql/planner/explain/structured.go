package explain

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"strings"
	"time"
)

// property is a named value in the JSON, YAML and XML formats. It is a JSON-encoded scalar in value, one object in
// inner, or a list of objects in inner.
type property struct {
	name  string
	value string
	inner []object
	list  bool
}

// object is a list of properties in PostgreSQL's order.
type object []property

func (o *object) text(name, value string) {
	if value == "" {
		return
	}
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // Encoding a string cannot fail.
	*o = append(*o, property{name: name, value: strings.TrimSpace(quoted.String())})
}

func (o *object) number(name, format string, value any) {
	*o = append(*o, property{name: name, value: fmt.Sprintf(format, value)})
}

func (o *object) time(name string, d time.Duration) {
	*o = append(*o, property{name: name, value: milliseconds(d)})
}

// document returns the top-level object for a plan.
func (e *explainer) document(root *explained) object {
	top := object{{name: "Plan", inner: []object{e.object(root)}}}
	for _, p := range e.hintProperties() {
		top.text(p[0], p[1])
	}
	if len(e.o.Triggers) > 0 {
		top = append(top, e.triggerList())
	}
	if e.o.Recommend && len(e.o.Recommendations) > 0 {
		top = append(top, e.recommendationList())
	}
	if e.o.Memory {
		var planning object
		planning.number("Memory Used", "%d", kibibytes(e.o.PlanBytes))
		top = append(top, property{name: "Planning", inner: []object{planning}})
	}
	if e.o.Serialization != nil {
		var o object
		if e.o.Timing {
			o.time("Time", e.o.Serialization.Time)
		}
		o.number("Output Volume", "%d", kibibytes(e.o.Serialization.Bytes))
		o.text("Format", e.o.Serialization.Format)
		top = append(top, property{name: "Serialization", inner: []object{o}})
	}
	if e.o.Summary {
		if e.o.Planning > 0 {
			top.time("Planning Time", e.o.Planning)
		}
		if e.o.Execution > 0 {
			top.time("Execution Time", e.o.Execution)
		}
	}
	return top
}

func (e *explainer) object(x *explained) object {
	var o object
	o.text("Node Type", x.kind)
	for _, v := range x.variant {
		o.text(v[0], v[1])
	}
	o.text("Subplan Name", x.label)
	o.text("Index Name", x.index)
	o.text("Relation Name", x.relation)
	if x.node != nil && e.o.Costs {
		est := x.node.Estimated()
		o.number("Startup Cost", "%.2f", est.Startup)
		o.number("Total Cost", "%.2f", est.Cost)
		o.number("Plan Rows", "%.0f", max(est.Rows, 1))
		o.number("Plan Width", "%d", e.width(x.node))
	}
	s := e.actual(x)
	measured := s != nil && e.o.Analyze
	if measured {
		loops := max(s.Loops, 1)
		if e.o.Timing {
			o.time("Actual Startup Time", s.Startup/time.Duration(loops))
			o.time("Actual Total Time", s.Total/time.Duration(loops))
		}
		o.number("Actual Rows", "%d", s.Rows/loops)
		o.number("Actual Loops", "%d", s.Loops)
	}
	for _, l := range e.properties(x) {
		if l[0] == subplansRemoved {
			o.number(l[0], "%s", l[1])
		} else {
			o.text(l[0], l[1])
		}
	}
	if measured {
		for _, l := range e.reads(s) {
			o.text(l[0], l[1])
		}
	}
	if len(x.children) > 0 {
		plans := property{name: "Plans", list: true}
		for _, c := range x.children {
			plans.inner = append(plans.inner, e.object(c))
		}
		o = append(o, plans)
	}
	return o
}

func (o object) format(f Format) string {
	var b strings.Builder
	switch f {
	case YAMLFormat:
		b.WriteString("- ")
		o.yaml(&b, "  ")
	case XMLFormat:
		b.WriteString("<explain xmlns=\"http://www.postgresql.org/2009/explain\">\n  <Query>\n")
		o.xml(&b, "    ")
		b.WriteString("  </Query>\n</explain>")
	default:
		b.WriteString("[\n  ")
		o.json(&b, "  ")
		b.WriteString("\n]")
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func (o object) json(b *strings.Builder, indent string) {
	b.WriteString("{")
	for i, p := range o {
		if i > 0 {
			b.WriteString(",")
		}
		fmt.Fprintf(b, "\n%s  \"%s\": ", indent, p.name)
		switch {
		case p.list:
			b.WriteString("[")
			for j, in := range p.inner {
				if j > 0 {
					b.WriteString(",")
				}
				b.WriteString("\n    " + indent)
				in.json(b, indent+"    ")
			}
			b.WriteString("\n  " + indent + "]")
		case p.inner != nil:
			p.inner[0].json(b, indent+"  ")
		default:
			b.WriteString(p.value)
		}
	}
	b.WriteString("\n" + indent + "}")
}

// yaml writes an object. The caller has already indented its first line, and the other lines begin with indent.
func (o object) yaml(b *strings.Builder, indent string) {
	for i, p := range o {
		if i > 0 {
			b.WriteString(indent)
		}
		b.WriteString(p.name + ": " + p.value + "\n")
		for _, in := range p.inner {
			b.WriteString(indent + "  ")
			if p.list {
				b.WriteString("- ")
				in.yaml(b, indent+"    ")
			} else {
				in.yaml(b, indent+"  ")
			}
		}
	}
}

func (o object) xml(b *strings.Builder, indent string) {
	for _, p := range o {
		name := strings.ReplaceAll(p.name, " ", "-")
		if p.inner == nil {
			value := p.value
			if strings.HasPrefix(value, `"`) {
				// This cannot fail, because the value was encoded from a string.
				_ = json.Unmarshal([]byte(p.value), &value)
			}
			fmt.Fprintf(b, "%s<%s>", indent, name)
			_ = xml.EscapeText(b, []byte(value)) // Writing to a strings.Builder cannot fail.
			fmt.Fprintf(b, "</%s>\n", name)
			continue
		}
		fmt.Fprintf(b, "%s<%s>\n", indent, name)
		for _, in := range p.inner {
			if p.list {
				element := strings.TrimSuffix(name, "s")
				b.WriteString(indent + "  <" + element + ">\n")
				in.xml(b, indent+"    ")
				b.WriteString(indent + "  </" + element + ">\n")
			} else {
				in.xml(b, indent+"  ")
			}
		}
		fmt.Fprintf(b, "%s</%s>\n", indent, name)
	}
}
