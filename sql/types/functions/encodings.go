package functions

import (
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/charset"
)

// namedEncoding returns the encoding with a name. what is its role in the error for an unknown name, which is 22023.
func namedEncoding(name, what string) (*charset.Encoding, error) {
	e := charset.Named(name)
	if e == nil {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "invalid %sencoding name \"%s\"", what, name)
	}
	return e, e.RequireSupported()
}

// decodeFrom converts bytes in an encoding to valid UTF-8.
func decodeFrom(s, encoding, what string) (string, error) {
	e, err := namedEncoding(encoding, what)
	if err != nil {
		return "", err
	}
	text, err := e.Decode([]byte(s))
	if err != nil {
		return "", err
	}
	return string(text), types.CheckClientText(text)
}

func encodeTo(s, encoding string) (string, error) {
	e, err := namedEncoding(encoding, "destination ")
	if err != nil {
		return "", err
	}
	text, err := e.Encode([]byte(s))
	return string(text), err
}

func defineEncodings(d Definitions) {
	d.Scalar("convert_from(bytea,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := decodeFrom(a[0].S, a[1].S, "source ")
		return types.String(s), err
	})
	d.Scalar("convert_to(text,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := encodeTo(a[0].S, a[1].S)
		return types.String(s), err
	})
	d.Scalar("convert(bytea,name,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := decodeFrom(a[0].S, a[1].S, "source ")
		if err != nil {
			return types.DNull, err
		}
		if charset.Named(a[2].S) == charset.Named("SQL_ASCII") { // It stands for bytes without a meaning.
			return a[0], nil
		}
		s, err = encodeTo(s, a[2].S)
		return types.String(s), err
	})
	d.Scalar("length(bytea,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := decodeFrom(a[0].S, a[1].S, "")
		return types.Int(int64(utf8.RuneCountInString(s))), err
	})
	d.Scalar("pg_encoding_to_char(int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if e := charset.ByID(a[0].I); e != nil {
			return types.String(e.Name), nil
		}
		return types.String(""), nil
	})
	d.Scalar("pg_char_to_encoding(name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if e := charset.Named(a[0].S); e != nil {
			return types.Int(int64(e.ID)), nil
		}
		return types.Int(-1), nil
	})
	d.Scalar("pg_client_encoding()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		if ctx.Session() != nil {
			if value, ok := ctx.Session().Setting(ctx.Ctx, "client_encoding"); ok {
				return types.String(value), nil
			}
		}
		return types.String("UTF8"), nil
	})
	d.Scalar("pg_encoding_max_length(int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if e := charset.ByID(a[0].I); e != nil {
			return types.Int(int64(e.MaxBytes)), nil
		}
		return types.DNull, nil
	})
}
