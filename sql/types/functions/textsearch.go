package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// configured implements a function that takes a text search configuration.
type configured func(ctx *types.Context, c *textsearch.Configuration, a []types.Datum) (types.Datum, error)

// configured defines two overloads: one whose first argument is a configuration, and one that uses the session's
// default.
func (d Definitions) configured(name, args string, eval configured) {
	d.Scalar(name+"(regconfig,"+args+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		c, err := ctx.TextSearchConfigurationOf(a[0])
		if err != nil {
			return types.DNull, err
		}
		return eval(ctx, c, a[1:])
	})
	d.Scalar(name+"("+args+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		c, err := ctx.TextSearchConfiguration()
		if err != nil {
			return types.DNull, err
		}
		return eval(ctx, c, a)
	})
}

func defineTextSearch(d Definitions) {
	d.configured("to_tsvector", "text",
		func(ctx *types.Context, c *textsearch.Configuration, a []types.Datum) (types.Datum, error) {
			var document textsearch.Document
			if err := document.Add(ctx, c, a[0].S); err != nil {
				return types.DNull, err
			}
			return types.DocumentVector(ctx, &document)
		})
	for name, syntax := range map[string]textsearch.Syntax{
		"to_tsquery": textsearch.OperatorSyntax, "plainto_tsquery": textsearch.PlainSyntax,
		"phraseto_tsquery": textsearch.PhraseSyntax, "websearch_to_tsquery": textsearch.WebSyntax,
	} {
		d.configured(name, "text",
			func(ctx *types.Context, c *textsearch.Configuration, a []types.Datum) (types.Datum, error) {
				return types.ParseTSQuery(ctx, c, syntax, a[0].S)
			})
	}
	for _, t := range []string{"json", "jsonb"} {
		d.configured("to_tsvector", t,
			func(ctx *types.Context, c *textsearch.Configuration, a []types.Datum) (types.Datum, error) {
				return jsonVector(ctx, c, a[0].S, 1<<json.String)
			})
		d.configured(t+"_to_tsvector", t+",jsonb",
			func(ctx *types.Context, c *textsearch.Configuration, a []types.Datum) (types.Datum, error) {
				kinds, err := searchedKinds(a[1].S)
				if err != nil {
					return types.DNull, err
				}
				return jsonVector(ctx, c, a[0].S, kinds)
			})
	}
	d.Scalar("get_current_ts_config()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		c, err := ctx.TextSearchConfiguration()
		if err != nil {
			return types.DNull, err
		}
		return types.Int(int64(c.OID)), nil
	})
	defineTSVectors(d)
	defineTSQueries(d)
	defineRanks(d)
	defineHeadlines(d)
	defineTokens(d)
	defineTextSearchQueries(d)
}

// searchedKeys is the bit that selects object keys in the mask of what json_to_tsvector indexes. Each lower bit,
// 1<<kind, selects the values of one jsonKind.
const searchedKeys = 1 << (json.Object + 1)

// searchedKinds reads the flags of json_to_tsvector: a string or an array of strings.
func searchedKinds(flags string) (int, error) {
	v, err := json.Parse(flags)
	if err != nil {
		return 0, err
	}
	items := v.Items
	switch v.Kind {
	case json.Object:
		return 0, pgerror.New(pgerror.InvalidParameterValue, "wrong flag type, only arrays and scalars are allowed")
	case json.Array:
	default:
		items = []json.Value{*v}
	}
	kinds := 0
	for _, item := range items {
		const hint = `Possible values are: "string", "numeric", "boolean", "key", and "all".`
		if item.Kind != json.String {
			return 0, pgerror.New(pgerror.InvalidParameterValue, "flag array element is not a string").WithHint(hint)
		}
		switch strings.ToLower(item.String) {
		case "all":
			kinds |= 1<<json.String | 1<<json.Number | 1<<json.Boolean | searchedKeys
		case "key":
			kinds |= searchedKeys
		case "string":
			kinds |= 1 << json.String
		case "numeric":
			kinds |= 1 << json.Number
		case "boolean":
			kinds |= 1 << json.Boolean
		default:
			return 0, pgerror.Newf(pgerror.InvalidParameterValue, "wrong flag in flag array: \"%s\"", item.String).
				WithHint(hint)
		}
	}
	return kinds, nil
}

// jsonVector builds a tsvector from the parts of a JSON value that the kinds mask selects.
func jsonVector(ctx *types.Context, c *textsearch.Configuration, text string, kinds int) (types.Datum, error) {
	v, err := json.Parse(text)
	if err != nil {
		return types.DNull, err
	}
	var document textsearch.Document
	add := func(text string) {
		if err == nil {
			err = document.Part(ctx, c, text)
		}
	}
	var walk func(v *json.Value)
	walk = func(v *json.Value) {
		for key, item := range v.Children {
			if v.Kind == json.Object && kinds&searchedKeys != 0 {
				add(key)
			}
			walk(item)
		}
		if kinds>>v.Kind&1 != 0 {
			add(valueAsText(v).S)
		}
	}
	if walk(v); err != nil {
		return types.DNull, err
	}
	return types.DocumentVector(ctx, &document)
}

// lexemesOf returns the strings of an array, or an error if one is NULL.
func lexemesOf(array types.Datum, what string) ([]string, error) {
	words := []string{}
	for _, e := range array.Array().Elems {
		if e.Null {
			return nil, pgerror.Newf(pgerror.NullValueNotAllowed, "%s may not contain nulls", what)
		}
		words = append(words, e.S)
	}
	return words, nil
}

// weightOf maps the weights D to A to the numbers 0 to 3. It returns -1 for any other letter.
func weightOf(letter string) int {
	if letter == "" {
		return -1
	}
	return strings.IndexByte("dcba", letter[0]|0x20)
}

func defineTSVectors(d Definitions) {
	vector := func(signature string, eval func(v textsearch.Vector, a []types.Datum) (textsearch.Vector, error)) {
		d.Scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			v, err := eval(a[0].TSVector(), a[1:])
			if err != nil {
				return types.DNull, err
			}
			return types.TSVectorOf(v), nil
		})
	}
	d.Scalar("length(tsvector)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(textsearch.VectorLength(a[0].S))), nil
	})
	d.Scalar("tsvector_cmp(tsvector,tsvector)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(types.Compare(types.TSVector, a[0], a[1]))), nil
	})
	vector("strip(tsvector)",
		func(v textsearch.Vector, _ []types.Datum) (textsearch.Vector, error) { return v.Strip(), nil })
	setWeight := func(v textsearch.Vector, a []types.Datum) (textsearch.Vector, error) {
		weight := weightOf(a[0].S)
		if weight < 0 {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized weight: \"%s\"", a[0].S)
		}
		if len(a) == 1 {
			return v.WithWeight(weight, nil), nil
		}
		var words []string
		for _, e := range a[1].Array().Elems {
			if !e.Null {
				words = append(words, e.S)
			}
		}
		if words == nil {
			return v, nil
		}
		return v.WithWeight(weight, words), nil
	}
	vector("setweight(tsvector,char)", setWeight)
	vector("setweight(tsvector,char,_text)", setWeight)
	vector("ts_delete(tsvector,text)", func(v textsearch.Vector, a []types.Datum) (textsearch.Vector, error) {
		return v.Without([]string{a[0].S}), nil
	})
	vector("ts_delete(tsvector,_text)", func(v textsearch.Vector, a []types.Datum) (textsearch.Vector, error) {
		var words []string
		for _, e := range a[0].Array().Elems {
			if !e.Null {
				words = append(words, e.S)
			}
		}
		return v.Without(words), nil
	})
	vector("ts_filter(tsvector,_char)", func(v textsearch.Vector, a []types.Datum) (textsearch.Vector, error) {
		letters, err := lexemesOf(a[0], "weight array")
		weights := 0
		for _, letter := range letters {
			weight := weightOf(letter)
			if weight < 0 {
				return nil, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized weight: \"%s\"", letter)
			}
			weights |= 1 << weight
		}
		return v.Filter(weights), err
	})
	d.Scalar("array_to_tsvector(_text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		words, err := lexemesOf(a[0], "lexeme array")
		var lexemes []textsearch.Lexeme
		for _, word := range words {
			if word == "" {
				return types.DNull, pgerror.New(pgerror.ZeroLengthCharacterString,
					"lexeme array may not contain empty strings")
			}
			lexemes = append(lexemes, textsearch.Lexeme{Word: word})
		}
		if err != nil {
			return types.DNull, err
		}
		v, err := textsearch.NewVector(lexemes)
		if err != nil {
			return types.DNull, err
		}
		return types.TSVectorOf(v), nil
	})
	d.Scalar("tsvector_to_array(tsvector)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		var words []string
		for _, l := range a[0].TSVector() {
			words = append(words, l.Word)
		}
		return textArray(words), nil
	})
	d.Rows("unnest(tsvector)", func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
		if err := ctx.Reserve(types.DatumBytes * a[0].Size()); err != nil { // Two bytes become two datums.
			return nil, err
		}
		rows := &SliceRows{}
		for _, l := range a[0].TSVector() {
			positions, weights := types.DNull, types.DNull
			if len(l.Positions) > 0 {
				var at []types.Datum
				var letters []string
				for _, p := range l.Positions {
					at = append(at, types.Int(int64(p.At())))
					letters = append(letters, "DCBA"[p.Weight():p.Weight()+1])
				}
				positions, weights = arrayOf(types.Int2, at), textArray(letters)
			}
			rows.Rows = append(rows.Rows, []types.Datum{types.String(l.Word), positions, weights})
		}
		return rows, nil
	})
}

func defineTSQueries(d Definitions) {
	query := func(signature string, eval func(q textsearch.Query, a []types.Datum) (textsearch.Query, error)) {
		d.Scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			q, err := eval(a[0].TSQuery(), a[1:])
			if err != nil {
				return types.DNull, err
			}
			return types.TSQueryOf(q), nil
		})
	}
	query("tsquery_phrase(tsquery,tsquery,int4)", func(q textsearch.Query, a []types.Datum) (textsearch.Query, error) {
		return textsearch.Combine(textsearch.Phrase, q, a[0].TSQuery(), int(a[1].I))
	})
	d.Scalar("ts_rewrite(tsquery,tsquery,tsquery)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		q, err := textsearch.Rewrite(ctx, a[0].TSQuery(), a[1].TSQuery(), a[2].TSQuery())
		return types.TSQueryOf(q), err
	})
	d.Scalar("numnode(tsquery)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(a[0].TSQuery().Nodes())), nil
	})
	d.Scalar("tsquery_cmp(tsquery,tsquery)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(types.Compare(types.TSQuery, a[0], a[1]))), nil
	})
	d.Scalar("querytree(tsquery)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		q := a[0].TSQuery()
		if q == nil {
			return types.String(""), nil
		}
		q = q.WithoutNegations()
		if q == nil {
			return types.String("T"), nil
		}
		return types.String(q.String()), nil
	})
}

// rankWeights reads an array of weights in the order D, C, B, A. A negative weight selects the default.
func rankWeights(array types.Datum) (textsearch.Weights, error) {
	weights := textsearch.DefaultWeights
	a := array.Array()
	switch {
	case len(a.Dims) != 1:
		return weights, pgerror.New(pgerror.ArraySubscriptError, "array of weight must be one-dimensional")
	case len(a.Elems) < len(weights):
		return weights, pgerror.New(pgerror.ArraySubscriptError, "array of weight is too short")
	}
	if _, err := ElementsWithoutNulls(array); err != nil {
		return weights, pgerror.New(pgerror.NullValueNotAllowed, "array of weight must not contain nulls")
	}
	for i := range weights {
		if w := a.Elems[i].Float(); w > 1 {
			return weights, pgerror.New(pgerror.InvalidParameterValue, "weight out of range")
		} else if w >= 0 {
			weights[i] = float32(w)
		}
	}
	return weights, nil
}

func defineRanks(d Definitions) {
	type rankFunc func(textsearch.Vector, limit.Limiter, textsearch.Weights, textsearch.Query, int) (float32, error)
	for name, rank := range map[string]rankFunc{
		"ts_rank": textsearch.Vector.Rank, "ts_rank_cd": textsearch.Vector.RankCovers,
	} {
		for _, normalized := range []string{"", ",int4"} {
			normalization := func(a []types.Datum) int {
				if normalized == "" {
					return 0
				}
				return int(a[len(a)-1].I)
			}
			d.Scalar(name+"(tsvector,tsquery"+normalized+")",
				func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
					r, err := rank(a[0].TSVector(), ctx, textsearch.DefaultWeights, a[1].TSQuery(), normalization(a))
					return types.Float(float64(r)), err
				})
			d.Scalar(name+"(_float4,tsvector,tsquery"+normalized+")",
				func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
					weights, err := rankWeights(a[0])
					if err != nil {
						return types.DNull, err
					}
					r, err := rank(a[1].TSVector(), ctx, weights, a[2].TSQuery(), normalization(a))
					return types.Float(float64(r)), err
				})
		}
	}
}

func defineHeadlines(d Definitions) {
	for _, options := range []string{"", ",text"} {
		optionsOf := func(a []types.Datum) string { return append(a[:len(a):len(a)], types.String(""))[2].S }
		d.configured("ts_headline", "text,tsquery"+options, func(ctx *types.Context, c *textsearch.Configuration,
			a []types.Datum) (types.Datum, error) {
			text, err := textsearch.Headline(ctx, c, a[0].S, a[1].TSQuery(), optionsOf(a))
			return types.String(text), err
		})
		for _, t := range []string{"json", "jsonb"} {
			d.configured("ts_headline", t+",tsquery"+options, func(ctx *types.Context, c *textsearch.Configuration,
				a []types.Datum) (types.Datum, error) {
				v, err := json.Parse(a[0].S)
				if err != nil {
					return types.DNull, err
				}
				q, bytes := a[1].TSQuery(), int64(0)
				if err := textsearch.CheckHeadlineOptions(optionsOf(a)); err != nil { // It may have no strings.
					return types.DNull, err
				}
				err = replaceStrings(v, func(text string) (string, error) {
					text, err := textsearch.Headline(ctx, c, text, q, optionsOf(a))
					bytes += 3 * int64(len(text))
					if err != nil {
						return text, err
					}
					return text, ctx.Reserve(bytes)
				})
				if err != nil {
					return types.DNull, err
				}
				if t == "json" {
					return types.String(string(compactJSON.append(nil, v, 0))), nil
				}
				return valueAsJSONB(v)
			})
		}
	}
}

// replaceStrings replaces each string within v by the result of f.
func replaceStrings(v *json.Value, f func(string) (string, error)) (err error) {
	if v.Kind == json.String {
		v.String, err = f(v.String)
	}
	for _, child := range v.Children {
		if err := replaceStrings(child, f); err != nil {
			return err
		}
	}
	return err
}

// defaultParser is the OID of the only text search parser.
const defaultParser = 3722

func defineTokens(d Definitions) {
	checkParser := func(a types.Datum) error {
		switch {
		case a.S != "" && strings.TrimPrefix(a.S, "pg_catalog.") != "default":
			return pgerror.Newf(pgerror.UndefinedObject, "text search parser \"%s\" does not exist", a.S)
		case a.S == "" && a.I != defaultParser:
			return pgerror.Newf(pgerror.UndefinedObject, "text search parser %d does not exist", a.I)
		}
		return nil
	}
	for _, t := range []string{"oid", "text"} {
		d.Rows("ts_parse("+t+",text)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			z := textsearch.NewTokenizer(a[1].S)
			return FuncRows(func() ([]types.Datum, bool, error) {
				token, ok := z.Next()
				return []types.Datum{types.Int(int64(token.Type)), types.String(token.Text)}, ok, nil
			}), checkParser(a[0])
		})
		d.Rows("ts_token_type("+t+")", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			rows := &SliceRows{}
			for i, t := range textsearch.TokenTypes {
				rows.Rows = append(rows.Rows, []types.Datum{
					types.Int(int64(i + 1)), types.String(t.Alias), types.String(t.Description),
				})
			}
			return rows, checkParser(a[0])
		})
	}
	d.Scalar("ts_lexize(regdictionary,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		dictionary, err := ctx.TextSearchDictionary(a[0])
		if err != nil {
			return types.DNull, err
		}
		return lexemeArray(dictionary, a[1].S), nil
	})
	d.Rows("ts_debug(regconfig,text)", func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
		c, err := ctx.TextSearchConfigurationOf(a[0])
		return debugRows(c, a[1].S), err
	})
	d.Rows("ts_debug(text)", func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
		c, err := ctx.TextSearchConfiguration()
		return debugRows(c, a[0].S), err
	})
}

// lexemeArray returns the lexemes that a dictionary produces for a word. The array is empty for a stop word, and NULL
// for a word that the dictionary does not know.
func lexemeArray(dictionary *textsearch.Dictionary, word string) types.Datum {
	switch lexeme, outcome := dictionary.Lexize(word); outcome {
	case textsearch.Unknown:
		return types.DNull
	case textsearch.StopWord:
		return textArray(nil)
	default:
		return textArray([]string{lexeme})
	}
}

// debugRows implements ts_debug, which lists each token with its dictionary and lexemes.
func debugRows(c *textsearch.Configuration, text string) types.RowSource {
	z := textsearch.NewTokenizer(text)
	return FuncRows(func() ([]types.Datum, bool, error) {
		token, ok := z.Next()
		if !ok {
			return nil, false, nil
		}
		about := textsearch.TokenTypes[token.Type-1]
		var consulted []types.Datum
		first, lexemes := types.DNull, types.DNull
		for i, dictionary := range c.Dictionaries(token.Type) {
			consulted = append(consulted, types.Int(int64(dictionary.OID)))
			if lexemes.Null {
				lexemes = lexemeArray(dictionary, token.Text)
				if !lexemes.Null {
					first = consulted[i]
				}
			}
		}
		return []types.Datum{
			types.String(about.Alias), types.String(about.Description), types.String(token.Text),
			arrayOf(types.Regdictionary, consulted), first, lexemes,
		}, true, nil
	})
}
