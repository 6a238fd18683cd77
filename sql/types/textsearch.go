package types

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// TSVectorOf returns a tsvector datum.
func TSVectorOf(v textsearch.Vector) Datum { return String(v.Encode()) }

// TSQueryOf returns a tsquery datum.
func TSQueryOf(q textsearch.Query) Datum { return String(q.Encode()) }

// TSVector returns the value of a tsvector datum that is not NULL.
func (d Datum) TSVector() textsearch.Vector { return textsearch.DecodeVector(d.S) }

// TSQuery returns the value of a tsquery datum that is not NULL.
func (d Datum) TSQuery() textsearch.Query { return textsearch.DecodeQuery(d.S) }

// Notice sends a NOTICE to the client, unless the message is empty.
func (c *Context) Notice(message string) {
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
	ctx.Notice(notice)
	return TSQueryOf(q), nil
}

// DocumentVector returns a document as a tsvector.
func DocumentVector(ctx *Context, d *textsearch.Document) (Datum, error) {
	if d.TooLong {
		ctx.Notice("word is too long to be indexed")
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
	d, err := parseTextSearch(c, Regconfig, name)
	if err != nil {
		return nil, err
	}
	return c.TextSearchConfigurationOf(d)
}

// TextSearchConfigurationOf returns the configuration that a regconfig names, or 42704. Only a session knows those that
// are not built in.
func (c *Context) TextSearchConfigurationOf(d Datum) (*textsearch.Configuration, error) {
	if builtIn := textsearch.ConfigurationByOID(uint32(d.I)); builtIn != nil {
		return builtIn, nil
	}
	return userTextSearchObject(c, SessionFunctions.TextSearchConfiguration, OID(d.I))
}

// TextSearchDictionary is like TextSearchConfigurationOf for a regdictionary.
func (c *Context) TextSearchDictionary(d Datum) (*textsearch.Dictionary, error) {
	if builtIn := textsearch.DictionaryByOID(uint32(d.I)); builtIn != nil {
		return builtIn, nil
	}
	return userTextSearchObject(c, SessionFunctions.TextSearchDictionary, OID(d.I))
}

// userTextSearchObject asks the session for a configuration or dictionary. Unlike a call of Context.Session, that does
// not keep a canceled statement waiting for the function.
func userTextSearchObject[O any](
	c *Context, find func(SessionFunctions, context.Context, OID) (*O, error), oid OID,
) (object *O, err error) {
	if c != nil && c.session != nil {
		c.background.unlessAbandoned(func() { object, err = find(c.session, c.Statement(), oid) })
	}
	if object == nil && err == nil {
		err = cmp.Or[error](c.Interrupted(), pgerror.Unsupported("a user-defined text search object outside a session"))
	}
	return object, err
}

// VectorOfTexts returns the tsvector of the concatenation of several texts, in the configuration that a regconfig
// names.
func VectorOfTexts(ctx *Context, configuration Datum, texts []string) (Datum, error) {
	c, err := ctx.TextSearchConfigurationOf(configuration)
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

// textSearchNames has the names of the built-in configurations and dictionaries, by RegconfigOID or RegdictionaryOID
// and then by their own OID.
var textSearchNames = sync.OnceValue(func() map[OID]map[int64]string {
	names := map[OID]map[int64]string{RegconfigOID: {}, RegdictionaryOID: {}}
	for _, c := range textsearch.Configurations {
		names[RegconfigOID][int64(c.OID)] = c.Name
	}
	for _, d := range textsearch.Dictionaries {
		names[RegdictionaryOID][int64(d.OID)] = d.Name
	}
	return names
})

// BuiltInTextSearchObject returns the OID of a built-in configuration or dictionary. t is Regconfig or Regdictionary,
// and schema may be empty. The error is 0A000 if only PostgreSQL has the object, and otherwise 42704.
func BuiltInTextSearchObject(t *T, schema, name string) (OID, error) {
	kind := "text search dictionary "
	if t.OID == RegconfigOID {
		kind = "text search configuration "
	}
	if schema == "" || schema == "pg_catalog" {
		for oid, n := range textSearchNames()[t.OID] {
			if n == name {
				return OID(oid), nil
			}
		}
		if textsearch.IsMissing(strings.TrimSuffix(name, "_stem")) {
			return 0, pgerror.Unsupported(kind + name)
		}
	}
	return 0, pgerror.Newf(pgerror.UndefinedObject, `%s"%s" does not exist`, kind,
		strings.TrimPrefix(schema+"."+name, "."))
}

// parseTextSearch reads the name of a configuration or of a dictionary.
func parseTextSearch(ctx *Context, t *T, text string) (Datum, error) {
	names, _, err := splitQualifiedName(text)
	if err != nil {
		return DNull, err
	}
	oid, missing := BuiltInTextSearchObject(t, strings.Join(names[:len(names)-1], "."), names[len(names)-1])
	if missing != nil && ctx.Session() != nil {
		if oid, ok, err := ctx.Session().ObjectByName(ctx.Statement(), t, text); ok || err != nil {
			return Int(int64(oid)), err
		}
	}
	return Int(int64(oid)), missing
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
