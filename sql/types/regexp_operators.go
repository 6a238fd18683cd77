package types

import "github.com/cairndb/cairn/sql/types/regex"

func defineRegularExpressions() {
	for _, prefix := range []string{"text", "name"} {
		for _, ignoreCase := range []bool{false, true} {
			infix := "regex"
			if ignoreCase {
				infix = "icregex"
			}
			match := func(ctx *Context, a []Datum, negated bool) (Datum, error) {
				options := regex.Options{IgnoreCase: ignoreCase, Letters: ctx.Collation.Letters()}
				expression, err := regex.Compile(ctx, a[1].S, options)
				if err != nil {
					return DNull, err
				}
				found, err := expression.Matches(ctx, a[0].S)
				return Bool(found != negated), err
			}
			define(prefix+infix+"eq", func(ctx *Context, a []Datum) (Datum, error) { return match(ctx, a, false) })
			define(prefix+infix+"ne", func(ctx *Context, a []Datum) (Datum, error) { return match(ctx, a, true) })
		}
	}
}
