package types

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/textsearch"
)

// TSVectorOf returns a tsvector datum.
func TSVectorOf(v textsearch.Vector) Datum { return String(v.Encode()) }

// TSQueryOf returns a tsquery datum.
func TSQueryOf(q textsearch.Query) Datum { return String(q.Encode()) }

// TSVector returns the value of a tsvector datum that is not NULL.
func (d Datum) TSVector() textsearch.Vector { return textsearch.DecodeVector(d.S) }

// TSQuery returns the value of a tsquery datum that is not NULL.
func (d Datum) TSQuery() textsearch.Query { return textsearch.DecodeQuery(d.S) }

// notice sends a NOTICE to the client, unless the message is empty.
func (c *Context) notice(message string) {
	if message != "" && c != nil && c.session != nil {
		c.background.unlessAbandoned(func() { c.session.Notice("NOTICE", pgerror.SuccessfulCompletion, message) })
	}
}

// ParseTSQuery parses a tsquery with textsearch.ParseQuery, and sends any notice to the client.
func ParseTSQuery(ctx *Context, c *textsearch.Configuration, syntax textsearch.Syntax, text string) (Datum, error) {
	q, notice, err := textsearch.ParseQuery(ctx, c, syntax, text)
	if err != nil {
		return DNull, err
	}
	ctx.notice(notice)
	return TSQueryOf(q), nil
}

// DocumentVector returns a document as a tsvector.
func DocumentVector(ctx *Context, d *textsearch.Document) (Datum, error) {
	if d.TooLong {
		ctx.notice("word is too long to be indexed")
	}
	v, err := d.Vector()
	if err != nil {
		return DNull, err
	}
	return TSVectorOf(v), nil
}

// TextSearchConfiguration returns the configuration that the default_text_search_config setting names.
func (c *Context) TextSearchConfiguration() (*textsearch.Configuration, error) {
	name, ok := c.Setting("default_text_search_config")
	if !ok {
		name = "pg_catalog.english"
	}
	d, err := parseTextSearch(Regconfig, name)
	if err != nil {
		return nil, err
	}
	return TextSearchConfigurationOf(d)
}

// TextSearchConfigurationOf returns the configuration that a regconfig names.
func TextSearchConfigurationOf(d Datum) (*textsearch.Configuration, error) {
	for _, c := range textsearch.Configurations {
		if int64(c.OID) == d.I {
			return c, nil
		}
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "text search configuration %d does not exist", d.I)
}

// VectorOfTexts returns the tsvector of the concatenation of several texts, in the configuration that a regconfig
// names.
func VectorOfTexts(ctx *Context, configuration Datum, texts []string) (Datum, error) {
	c, err := TextSearchConfigurationOf(configuration)
	if err != nil {
		return DNull, err
	}
	var document textsearch.Document
	for _, text := range texts {
		if err := document.Add(ctx, c, text); err != nil {
			return DNull, err
		}
	}
	return DocumentVector(ctx, &document)
}

// textSearchNames returns the names of the configurations or dictionaries, keyed by OID.
func textSearchNames(t *T) map[int64]string {
	names := make(map[int64]string)
	if t.OID == RegconfigOID {
		for _, c := range textsearch.Configurations {
			names[int64(c.OID)] = c.Name
		}
		return names
	}
	for _, d := range textsearch.Dictionaries {
		names[int64(d.OID)] = d.Name
	}
	return names
}

// parseTextSearch reads the name of a configuration or of a dictionary.
func parseTextSearch(t *T, text string) (Datum, error) {
	name, ok, err := builtinName(text)
	if err != nil {
		return DNull, err
	}
	if ok {
		for oid, n := range textSearchNames(t) {
			if n == name {
				return Int(oid), nil
			}
		}
		if textsearch.IsMissing(strings.TrimSuffix(name, "_stem")) {
			return DNull, pgerror.Unsupported(
				"text search " + map[bool]string{true: "configuration ", false: "dictionary "}[t.OID == RegconfigOID] +
					name,
			)
		}
	}
	return DNull, missingObject(t, text)
}

func defineTextSearch() {
	define("tsvector_concat", func(_ *Context, a []Datum) (Datum, error) {
		v, err := a[0].TSVector().Concatenate(a[1].TSVector())
		if err != nil {
			return DNull, err
		}
		return TSVectorOf(v), nil
	})
	for name, operator := range map[string]textsearch.Operator{
		"tsquery_and": textsearch.And, "tsquery_or": textsearch.Or, "tsquery_phrase": textsearch.Phrase,
	} {
		define(name, func(_ *Context, a []Datum) (Datum, error) {
			return tsQueryResult(textsearch.Combine(operator, a[0].TSQuery(), a[1].TSQuery(), 1))
		})
	}
	define("tsquery_not", func(_ *Context, a []Datum) (Datum, error) {
		return tsQueryResult(textsearch.Negate(a[0].TSQuery()))
	})
	contains := func(query, part int) EvalFunc {
		return func(_ *Context, a []Datum) (Datum, error) {
			return Bool(textsearch.Contains(a[query].TSQuery(), a[part].TSQuery())), nil
		}
	}
	define("tsq_mcontains", contains(0, 1))
	define("tsq_mcontained", contains(1, 0))
	defineComparison("tsvector_*", func(_ *Context, a, b Datum) int { return Compare(TSVector, a, b) })
	defineComparison("tsquery_*", func(_ *Context, a, b Datum) int { return Compare(TSQuery, a, b) })
	define("ts_match_vq", func(ctx *Context, a []Datum) (Datum, error) {
		return matchVector(ctx, a[0], a[1].TSQuery())
	})
	define("ts_match_qv", func(ctx *Context, a []Datum) (Datum, error) {
		return matchVector(ctx, a[1], a[0].TSQuery())
	})
	define("ts_match_tq", func(ctx *Context, a []Datum) (Datum, error) {
		return matchText(ctx, a[0].S, a[1].TSQuery())
	})
	define("ts_match_tt", func(ctx *Context, a []Datum) (Datum, error) {
		c, err := ctx.TextSearchConfiguration()
		if err != nil {
			return DNull, err
		}
		q, err := ParseTSQuery(ctx, c, textsearch.PlainSyntax, a[1].S)
		if err != nil {
			return DNull, err
		}
		return matchText(ctx, a[0].S, q.TSQuery())
	})
}

func tsQueryResult(q textsearch.Query, err error) (Datum, error) {
	if err != nil {
		return DNull, err
	}
	return TSQueryOf(q), nil
}

func matchText(ctx *Context, text string, q textsearch.Query) (Datum, error) {
	c, err := ctx.TextSearchConfiguration()
	if err != nil {
		return DNull, err
	}
	var document textsearch.Document
	if err := document.Add(ctx, c, text); err != nil {
		return DNull, err
	}
	v, err := DocumentVector(ctx, &document)
	if err != nil {
		return DNull, err
	}
	return matchVector(ctx, v, q)
}

func matchVector(ctx *Context, vector Datum, q textsearch.Query) (Datum, error) {
	matches, err := vector.TSVector().Matches(ctx, q)
	return Bool(matches), err
}
