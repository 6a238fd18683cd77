package types

import "testing"

func TestVectors(t *testing.T) {
	for _, c := range []struct{ operator, left, right, want string }{
		{"<->", "[0,0]", "[3,4]", "5"},
		{"<+>", "[0,0]", "[3,-4]", "7"},
		{"<#>", "[1,2]", "[3,4]", "-11"},
		{"<=>", "[1,0]", "[0,2]", "1"},
		{"<=>", "[1,1]", "[-1,-1]", "2"},
		{"<=>", "[1,0]", "[0,0]", "NaN"},
		{"+", "[1,2]", "[3,4]", "[4,6]"},
		{"-", "[1,2]", "[3,4]", "[-2,-2]"},
		{"*", "[1,2]", "[3,4.5]", "[3,9]"},
		{"||", "[1]", "[2,3]", "[1,2,3]"},
		{"<", "[1,2]", "[1,2,0]", "t"},
		{"<", "[-1]", "[-2]", "f"},
		{"=", "[0]", "[-0]", "t"},
		{"<->", "[1]", "[1,2]", "22000 different vector dimensions 1 and 2"},
		{"+", "[3e38]", "[3e38]", "22003 value out of range: overflow"},
	} {
		b, err := ResolveOperator(c.operator, VectorType, VectorType)
		if err != nil {
			t.Fatal(err)
		}
		var args []Datum
		for _, text := range []string{c.left, c.right} {
			d, err := Parse(nil, VectorType, text)
			if err != nil {
				t.Fatal(err)
			}
			args = append(args, d)
		}
		d, err := b.Call(nil, args)
		got := ""
		if err != nil {
			got = describeBound(nil, err)
		} else {
			got = b.Return.Text(nil, d)
		}
		if got != c.want {
			t.Errorf("%s %s %s: got %s, want %s", c.left, c.operator, c.right, got, c.want)
		}
	}
	for text, want := range map[string]string{
		" [ 1 , 2.5e0 ] ": "[1,2.5]",
		"[]":              "22000 vector must have at least 1 dimension",
		"[1,NaN]":         "22000 NaN not allowed in vector",
		"[1,,2]":          "22P02 invalid input syntax for type vector: \"[1,,2]\"",
		"1,2":             "22P02 invalid input syntax for type vector: \"1,2\"",
		"[1] x":           "22P02 invalid input syntax for type vector: \"[1] x\"",
		"[4e38]":          "22003 \"4e38\" is out of range for type vector",
	} {
		d, err := Parse(nil, VectorType, text)
		got := ""
		if err != nil {
			got = describeBound(nil, err)
		} else {
			got = VectorType.Text(nil, d)
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
