package types

import "testing"

// TestMalformedBinary checks that truncated input, trailing bytes and invalid strings are rejected.
func TestMalformedBinary(t *testing.T) {
	pair := &T{
		OID: 100001, Name: "pair", SQLName: "pair", Family: TupleFamily, Typmod: -1,
		Fields: []Field{{Name: "a", Type: Text}, {Name: "b", Type: Text}},
	}
	texts, _ := ByOID(1009)
	span, _ := ByOID(3904)
	spans, _ := ByOID(4451)
	element := "\x00\x00\x00\x19\x00\x00\x00\x01x"
	for _, c := range []struct {
		name string
		t    *T
		form string
	}{
		{"a row without its last length", pair, "\x00\x00\x00\x02" + element + "\x00\x00\x00\x19"},
		{"a row with more behind it", pair, "\x00\x00\x00\x02" + element + element + "x"},
		{
			"an array without its last length", texts,
			"\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x19\x00\x00\x00\x02\x00\x00\x00\x01\x00\x00\x00\x04abcd",
		},
		{"a lexeme that is not UTF-8", TSVector, "\x00\x00\x00\x01\xff\x00\x00\x00"},
		{"a word that is not UTF-8", TSQuery, "\x00\x00\x00\x01\x01\x00\x00\xff\x00"},
		{"an empty range with more behind it", span, "\x01x"},
		{"a multirange of -1 ranges", spans, "\xff\xff\xff\xff"},
	} {
		if d, err := ParseBinary(nil, c.t, []byte(c.form)); err == nil {
			t.Errorf("%s is read as %v", c.name, d)
		}
	}
}
