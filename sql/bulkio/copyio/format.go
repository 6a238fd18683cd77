package copyio

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/charset"
)

// headerMode is the value of the HEADER option.
type headerMode uint8

const (
	noHeader headerMode = iota
	anyHeader
	matchHeader
)

// Format holds the options of a COPY statement that describe its data.
type Format struct {
	csv       bool
	binary    bool
	delimiter byte
	null      string
	header    headerMode
	quote     byte
	escape    byte
	encoding  *charset.Encoding // nil for the client's encoding

	defaultMarker *string // the option DEFAULT, or nil
	skipsInvalid  bool    // ON_ERROR ignore
	rejectLimit   int64   // 0 for none
	verbosity     string  // LOG_VERBOSITY

	forceQuote, forceNotNull, forceNull          []string
	forceQuoteAll, forceNotNullAll, forceNullAll bool
	quotedColumns, notNullColumns, nullIfColumns []bool
}

// Binary reports whether the data is in the binary format.
func (f *Format) Binary() bool { return f.binary }

// HasDefaults reports whether the data can ask for the default of a column. A Reader's batches then have a second,
// boolean column for each column, after all of the first ones, which is true if the default applies.
func (f *Format) HasDefaults() bool { return f.defaultMarker != nil }

// SkipsInvalid reports whether rows with invalid values are skipped.
func (f *Format) SkipsInvalid() bool { return f.skipsInvalid }

// ParseOptions reads and validates the options of a COPY statement. It checks them in the same order as PostgreSQL, so
// that it reports the same error. text is the query string to which error positions refer.
func ParseOptions(n *parser.Copy, text string) (*Format, error) {
	f := &Format{}
	given := make(map[string]parser.Option)
	for _, o := range n.Options {
		if _, twice := given[o.Name]; twice {
			return nil, pgerror.New(pgerror.Syntax, "conflicting or redundant options").
				WithPosition(parser.Character(text, o.Position))
		}
		given[o.Name] = o
		if err := f.option(o, parser.Character(text, o.Position)); err != nil {
			return nil, err
		}
	}
	_, hasNull := given["null"]
	_, hasDelimiter := given["delimiter"]
	_, hasQuote := given["quote"]
	_, hasEscape := given["escape"]
	if !hasDelimiter {
		f.delimiter = '\t'
		if f.csv {
			f.delimiter = ','
		}
	}
	if !hasNull && !f.csv {
		f.null = `\N`
	}
	if !hasQuote {
		f.quote = '"'
	}
	if !hasEscape {
		f.escape = f.quote
	}
	if f.binary {
		for _, name := range []string{"delimiter", "null", "default"} {
			if _, ok := given[name]; ok {
				return nil, pgerror.Newf(pgerror.Syntax, "cannot specify %s in BINARY mode", strings.ToUpper(name))
			}
		}
		if f.header != noHeader {
			return nil, pgerror.New(pgerror.FeatureNotSupported, "cannot specify HEADER in BINARY mode")
		}
	}
	if f.header == matchHeader && !n.From {
		return nil, pgerror.New(pgerror.FeatureNotSupported, `cannot use "match" with HEADER in COPY TO`)
	}
	onError, hasOnError := given["on_error"]
	if hasOnError && !n.From {
		return nil, pgerror.New(pgerror.InvalidParameterValue, "COPY ON_ERROR cannot be used with COPY TO").
			WithPosition(parser.Character(text, onError.Position))
	}
	if err := f.check(n.From, hasQuote, hasEscape); err != nil {
		return f, err
	}
	return f, f.checkDefault(n.From)
}

var optionsWithValues = strings.Fields(
	"format delimiter null default quote escape encoding on_error log_verbosity reject_limit")

// errorOption reads one of the options about invalid rows.
func (f *Format) errorOption(o parser.Option, at int32) error {
	switch value := strings.ToLower(o.Value); {
	case o.Name == "on_error" && (value == "stop" || value == "ignore"):
		f.skipsInvalid = value == "ignore"
	case o.Name == "log_verbosity" && (value == "default" || value == "verbose" || value == "silent"):
		f.verbosity = value
	case o.Name == "reject_limit":
		limit, err := types.Parse(nil, types.Int8, value)
		if err == nil && limit.I <= 0 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "REJECT_LIMIT (%d) must be greater than zero", limit.I)
		}
		f.rejectLimit = limit.I
		return err
	default:
		return pgerror.Newf(pgerror.InvalidParameterValue, "COPY %s \"%s\" not recognized", strings.ToUpper(o.Name),
			o.Value).WithPosition(at)
	}
	return nil
}

func (f *Format) checkDefault(from bool) error {
	unsupported := func(text string) error { return pgerror.New(pgerror.FeatureNotSupported, text) }
	switch marker := f.defaultMarker; {
	case marker == nil:
	case strings.ContainsAny(*marker, "\r\n"):
		return pgerror.New(pgerror.InvalidParameterValue,
			"COPY default representation cannot use newline or carriage return")
	case !from:
		return unsupported("COPY DEFAULT cannot be used with COPY TO")
	case strings.IndexByte(*marker, f.delimiter) >= 0:
		return unsupported("COPY delimiter character must not appear in the DEFAULT specification")
	case f.csv && strings.IndexByte(*marker, f.quote) >= 0:
		return unsupported("CSV quote character must not appear in the DEFAULT specification")
	case *marker == f.null:
		return unsupported("NULL specification and DEFAULT specification cannot be the same")
	}
	return nil
}

func (f *Format) option(o parser.Option, at int32) error {
	oneByte := func(what string, to *byte) error {
		if len(o.Value) != 1 {
			return pgerror.Newf(pgerror.FeatureNotSupported, "COPY %s must be a single one-byte character", what)
		}
		*to = o.Value[0]
		return nil
	}
	switch isList := strings.HasPrefix(o.Name, "force_"); {
	case isList && o.List == nil && !o.Star:
		return pgerror.Newf(pgerror.InvalidParameterValue,
			"argument to option %q must be a list of column names", o.Name).
			WithPosition(at)
	case !o.HasValue && slices.Contains(optionsWithValues, o.Name):
		return pgerror.Newf(pgerror.Syntax, "%s requires a parameter", o.Name)
	}
	switch o.Name {
	case "format":
		switch strings.ToLower(o.Value) {
		case "text":
		case "csv":
			f.csv = true
		case "binary":
			f.binary = true
		default:
			return pgerror.Newf(pgerror.InvalidParameterValue, "COPY format \"%s\" not recognized", o.Value).
				WithPosition(at)
		}
	case "freeze":
		// FREEZE is accepted and ignored, because Cairn has no tuple freezing.
		if _, ok := settings.ParseBool(o.Value); o.HasValue && !ok {
			return pgerror.New(pgerror.Syntax, "freeze requires a Boolean value")
		}
	case "delimiter":
		return oneByte("delimiter", &f.delimiter)
	case "null":
		f.null = o.Value
	case "default":
		f.defaultMarker = &o.Value
	case "on_error", "log_verbosity", "reject_limit":
		return f.errorOption(o, at)
	case "header":
		switch on, ok := settings.ParseBool(o.Value); {
		case !o.HasValue:
			f.header = anyHeader
		case strings.ToLower(o.Value) == "match":
			f.header = matchHeader
		case !ok:
			return pgerror.New(pgerror.Syntax, "header requires a Boolean value or \"match\"")
		case on:
			f.header = anyHeader
		}
	case "quote":
		return oneByte("quote", &f.quote)
	case "escape":
		return oneByte("escape", &f.escape)
	case "force_quote":
		f.forceQuote, f.forceQuoteAll = o.List, o.Star
	case "force_not_null":
		f.forceNotNull, f.forceNotNullAll = o.List, o.Star
	case "force_null":
		f.forceNull, f.forceNullAll = o.List, o.Star
	case "encoding":
		f.encoding = charset.Named(o.Value)
		if f.encoding == nil {
			return pgerror.New(pgerror.InvalidParameterValue,
				"argument to option \"encoding\" must be a valid encoding name").
				WithPosition(at)
		}
		return f.encoding.RequireSupported()
	default:
		return pgerror.Newf(pgerror.Syntax, "option \"%s\" not recognized", o.Name).WithPosition(at)
	}
	return nil
}

// check rejects combinations of options that are invalid.
func (f *Format) check(from, hasQuote, hasEscape bool) error {
	unsupported := func(text string) error { return pgerror.New(pgerror.FeatureNotSupported, text) }
	switch {
	case f.delimiter == '\n' || f.delimiter == '\r':
		return pgerror.New(pgerror.InvalidParameterValue, "COPY delimiter cannot be newline or carriage return")
	case strings.ContainsAny(f.null, "\r\n"):
		return pgerror.New(pgerror.InvalidParameterValue,
			"COPY null representation cannot use newline or carriage return")
	case !f.csv && strings.IndexByte("\\.abcdefghijklmnopqrstuvwxyz0123456789", f.delimiter) >= 0:
		return pgerror.Newf(pgerror.InvalidParameterValue, "COPY delimiter cannot be \"%s\"", string(f.delimiter))
	case !f.csv && hasQuote:
		return unsupported("COPY QUOTE requires CSV mode")
	case f.csv && f.delimiter == f.quote:
		return pgerror.New(pgerror.InvalidParameterValue, "COPY delimiter and quote must be different")
	case !f.csv && hasEscape:
		return unsupported("COPY ESCAPE requires CSV mode")
	case !f.csv && (f.forceQuoteAll || f.forceQuote != nil):
		return unsupported("COPY FORCE_QUOTE requires CSV mode")
	case (f.forceQuoteAll || f.forceQuote != nil) && from:
		return unsupported("COPY FORCE_QUOTE cannot be used with COPY FROM")
	case !f.csv && (f.forceNotNullAll || f.forceNotNull != nil):
		return unsupported("COPY FORCE_NOT_NULL requires CSV mode")
	case (f.forceNotNullAll || f.forceNotNull != nil) && !from:
		return pgerror.New(pgerror.InvalidParameterValue, "COPY FORCE_NOT_NULL cannot be used with COPY TO")
	case !f.csv && (f.forceNullAll || f.forceNull != nil):
		return unsupported("COPY FORCE_NULL requires CSV mode")
	case (f.forceNullAll || f.forceNull != nil) && !from:
		return pgerror.New(pgerror.InvalidParameterValue, "COPY FORCE_NULL cannot be used with COPY TO")
	case f.binary && f.skipsInvalid:
		return pgerror.New(pgerror.Syntax, "only ON_ERROR STOP is allowed in BINARY mode")
	case f.rejectLimit > 0 && !f.skipsInvalid:
		return pgerror.New(pgerror.InvalidParameterValue, "COPY REJECT_LIMIT requires ON_ERROR to be set to IGNORE")
	case strings.IndexByte(f.null, f.delimiter) >= 0:
		return unsupported("COPY delimiter must not appear in the NULL specification")
	case f.csv && strings.IndexByte(f.null, f.quote) >= 0:
		return unsupported("CSV quote character must not appear in the NULL specification")
	}
	return nil
}

// Resolve is ResolveNames for the columns of a table.
func (f *Format) Resolve(t *catalog.Table, columns []*catalog.Column) error {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	return f.ResolveNames(names, t)
}

// ResolveNames looks up the columns of FORCE_QUOTE, FORCE_NOT_NULL and FORCE_NULL among the names of the copied
// columns. t is nil if a query is copied.
func (f *Format) ResolveNames(names []string, t *catalog.Table) error {
	find := func(what string, list []string) ([]bool, error) {
		if list == nil {
			return nil, nil
		}
		marks := make([]bool, len(names))
		for _, name := range list {
			i := slices.Index(names, name)
			switch {
			case i >= 0:
			case t == nil:
				return nil, pgerror.Newf(pgerror.UndefinedColumn, "column \"%s\" does not exist", name)
			case t.ColumnNamed(name) == nil:
				return nil, catalog.UndefinedColumn(t, name)
			default:
				return nil, pgerror.Newf(pgerror.InvalidColumnReference,
					"%s column \"%s\" not referenced by COPY", what, name)
			}
			marks[i] = true
		}
		return marks, nil
	}
	var err error
	if f.quotedColumns, err = find("FORCE_QUOTE", f.forceQuote); err != nil {
		return err
	}
	if f.notNullColumns, err = find("FORCE_NOT_NULL", f.forceNotNull); err != nil {
		return err
	}
	f.nullIfColumns, err = find("FORCE_NULL", f.forceNull)
	return err
}

// streamEncoding returns the encoding of the whole data. It is nil for the binary format, in which only the text within
// the values is in the client's encoding.
func (f *Format) streamEncoding(env Env) *charset.Encoding {
	if f.binary {
		return nil
	}
	return cmp.Or(f.encoding, env.Types.ClientEncoding)
}

func marked(list []bool, i int) bool { return i < len(list) && list[i] }
