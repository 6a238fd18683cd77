package types

import "github.com/cairndb/cairn/sql/xml"

// IsSet reports whether a setting of the session has a value; without a session none has.
func (c *Context) IsSet(name, value string) bool {
	if c == nil || c.Session == nil {
		return false
	}
	actual, _ := c.Session.Setting(c.Statement(), name)
	return actual == value
}

func parseXML(ctx *Context, text string) (Datum, error) {
	_, err := xml.Parse(text, ctx.IsSet("xmloption", "document"))
	return String(text), err
}

func defineXML() {
	define("texttoxml", func(ctx *Context, a []Datum) (Datum, error) { return parseXML(ctx, a[0].S) })
}
