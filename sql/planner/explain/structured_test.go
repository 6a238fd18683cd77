package explain

import "testing"

func TestExplainFormats(t *testing.T) {
	inner := object{}
	inner.text("Node Type", "Seq Scan")
	inner.text("Filter", `(a < "B")`)
	inner.text("Index Name", "")
	inner.number("Plan Rows", "%d", 3)
	plan := object{}
	plan.text("Node Type", "Limit")
	plan = append(plan, property{name: "Plans", list: true, inner: []object{inner, inner}})
	top := object{{name: "Plan", inner: []object{plan}}}
	top.time("Planning Time", 1500)
	for format, want := range map[Format]string{
		JSONFormat: `[
  {
    "Plan": {
      "Node Type": "Limit",
      "Plans": [
        {
          "Node Type": "Seq Scan",
          "Filter": "(a < \"B\")",
          "Plan Rows": 3
        },
        {
          "Node Type": "Seq Scan",
          "Filter": "(a < \"B\")",
          "Plan Rows": 3
        }
      ]
    },
    "Planning Time": 0.002
  }
]`,
		YAMLFormat: `- Plan: 
    Node Type: "Limit"
    Plans: 
      - Node Type: "Seq Scan"
        Filter: "(a < \"B\")"
        Plan Rows: 3
      - Node Type: "Seq Scan"
        Filter: "(a < \"B\")"
        Plan Rows: 3
  Planning Time: 0.002`,
		XMLFormat: `<explain xmlns="http://www.postgresql.org/2009/explain">
  <Query>
    <Plan>
      <Node-Type>Limit</Node-Type>
      <Plans>
        <Plan>
          <Node-Type>Seq Scan</Node-Type>
          <Filter>(a &lt; &#34;B&#34;)</Filter>
          <Plan-Rows>3</Plan-Rows>
        </Plan>
        <Plan>
          <Node-Type>Seq Scan</Node-Type>
          <Filter>(a &lt; &#34;B&#34;)</Filter>
          <Plan-Rows>3</Plan-Rows>
        </Plan>
      </Plans>
    </Plan>
    <Planning-Time>0.002</Planning-Time>
  </Query>
</explain>`,
	} {
		if got := top.format(format); got != want {
			t.Errorf("format %d:\n%s\nwanted:\n%s", format, got, want)
		}
	}
}
