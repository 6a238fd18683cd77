package types

import "github.com/cairndb/cairn/sql/types/xml"

// IsSet reports whether a session setting has the given value. It returns false if there is no session.
func (c *Context) IsSet(name, value string) bool {
	actual, ok := c.Setting(name)
	return ok && actual == value
}

func parseXML(ctx *Context, text string) (Datum, error) {
	_, err := xml.Parse(text, ctx.IsSet("xmloption", "document"))
	return String(text), err
}

func defineXML() {
	define("texttoxml", func(ctx *Context, a []Datum) (Datum, error) { return parseXML(ctx, a[0].S) })
}
