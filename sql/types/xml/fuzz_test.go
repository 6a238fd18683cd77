package xml

import (
	"testing"

	"github.com/cairndb/cairn/sql/types/limit"
)

// FuzzQuery checks that no document and no path causes a panic.
func FuzzQuery(f *testing.F) {
	f.Add(`<?xml version="1.0"?><a xmlns:p="u" b='1'><p:c>&lt;&#65;<![CDATA[x]]></p:c><!--c--><?i j?></a>`,
		`//p:c[position() = 1 and substring(., 2, 1) != ../@b]/text() | /a/*`)
	f.Add(`<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>`, `concat(count(//node()) div 2, name(ancestor::*))`)
	f.Fuzz(func(_ *testing.T, text, path string) {
		Output(text)
		if n, err := Parse(text, false); err == nil {
			_, _ = n.Indented(limit.None)
		}
		if n, err := Parse(text, true); err == nil {
			_, _ = n.Query(limit.None, path, map[string]string{"p": "u"})
		}
	})
}
