package pgcrypto

import (
	"crypto/rand"
	"strings"
	"unicode"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

func bytesResult(b []byte, err error) (types.Datum, error) { return types.String(string(b)), err }

func defineCrypto(d functions.Definitions) {
	for _, t := range []string{"text", "bytea"} {
		d.Scalar("digest("+t+",text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return bytesResult(Digest(a[1].S, a[0].S))
		})
		d.Scalar("hmac("+t+","+t+",text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return bytesResult(HMAC(a[2].S, a[1].S, a[0].S))
		})
	}
	d.Scalar("crypt(text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return functions.TextResult(Crypt(ctx, a[0].S, a[1].S))
	})
	for _, rounds := range []string{"", ",int4"} {
		d.Scalar("gen_salt(text"+rounds+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return functions.TextResult(GenerateSalt(a[0].S, int(append(a[:len(a):len(a)], types.Int(0))[1].I)))
		})
	}
	for name, run := range map[string]func(algorithm, key, iv, data string) ([]byte, error){
		"encrypt": Encrypt, "decrypt": Decrypt,
	} {
		d.Scalar(name+"(bytea,bytea,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return bytesResult(run(a[2].S, a[1].S, "", a[0].S))
		})
		d.Scalar(name+"_iv(bytea,bytea,bytea,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			b, err := run(a[3].S, a[1].S, a[2].S, a[0].S)
			return bytesResult(b, RenameFunction(err, name, name+"_iv"))
		})
	}
	d.Scalar("gen_random_bytes(int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].I < 1 || a[0].I > 1024 {
			return types.DNull, Failure("Length not in range")
		}
		b := make([]byte, a[0].I)
		_, err := rand.Read(b)
		return bytesResult(b, err)
	})
	d.Scalar("gen_random_uuid()", functions.UUIDFrom(uuid.NewRandom))
	definePGP(d)
}

// definePGP defines the functions for OpenPGP messages.
func definePGP(d functions.Definitions) {
	for suffix, plain := range map[string]string{"": "text", "_bytea": "bytea"} {
		define := func(name, arguments string, request func(a []types.Datum) Request) {
			d.Scalar(name+suffix+"("+arguments+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				r := request(a)
				r.Data, r.Text = a[0].S, plain == "text"
				if strings.HasSuffix(name, "encrypt") {
					return bytesResult(EncryptMessage(ctx, r))
				}
				content, err := DecryptMessage(ctx, r)
				if err != nil || !r.Text {
					return bytesResult(content, err)
				}
				return types.ParseBinary(ctx, types.Text, content) // This checks the encoding.
			})
		}
		withPassword := func(a []types.Datum) Request {
			return Request{Password: a[1].S, Options: functions.Optional(a, 2, "")}
		}
		for _, more := range []string{"", ",text"} {
			define("pgp_sym_encrypt", plain+",text"+more, withPassword)
			define("pgp_sym_decrypt", "bytea,text"+more, withPassword)
			define("pgp_pub_encrypt", plain+",bytea"+more, func(a []types.Datum) Request {
				return Request{Asymmetric: true, Key: a[1].S, Options: functions.Optional(a, 2, "")}
			})
		}
		for _, more := range []string{"", ",text", ",text,text"} {
			define("pgp_pub_decrypt", "bytea,bytea"+more, func(a []types.Datum) Request {
				return Request{
					Asymmetric: true, Key: a[1].S, Password: functions.Optional(a, 2, ""),
					Options: functions.Optional(a, 3, ""),
				}
			})
		}
	}
	d.Scalar("pgp_key_id(bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return functions.TextResult(KeyID(a[0].S))
	})
	d.Scalar("armor(bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(Armor(a[0].S, nil)), nil
	})
	d.Scalar("armor(bytea,_text,_text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		headers, err := armorHeaders(a[1].Array(), a[2].Array())
		return functions.TextResult(Armor(a[0].S, headers), err)
	})
	d.Scalar("dearmor(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return bytesResult(Dearmor(a[0].S))
	})
	d.Rows("pgp_armor_headers(text)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		headers, err := ArmorHeaders(a[0].S)
		rows := &functions.SliceRows{}
		for _, h := range headers {
			rows.Rows = append(rows.Rows, []types.Datum{types.String(h.Key), types.String(h.Value)})
		}
		return rows, err
	})
}

func armorHeaders(keys, values *types.Array) (headers []Header, _ error) {
	if len(keys.Dims) > 1 || len(keys.Dims) != len(values.Dims) {
		return nil, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
	}
	if len(keys.Elems) != len(values.Elems) {
		return nil, pgerror.New(pgerror.ArraySubscriptError, "mismatched array dimensions")
	}
	for i, key := range keys.Elems {
		if err := checkArmorHeader("key", key); err != nil {
			return nil, err
		}
		if err := checkArmorHeader("value", values.Elems[i]); err != nil {
			return nil, err
		}
		headers = append(headers, Header{Key: key.S, Value: values.Elems[i].S})
	}
	return headers, nil
}

// checkArmorHeader checks the part of a header that is its key or its value.
func checkArmorHeader(part string, text types.Datum) error {
	forbidden := ""
	switch {
	case text.Null:
		return pgerror.New(pgerror.NullValueNotAllowed, "null value not allowed for header "+part)
	case strings.ContainsFunc(text.S, func(c rune) bool { return c > unicode.MaxASCII }):
		forbidden = "non-ASCII characters"
	case part == "key" && strings.Contains(text.S, ": "):
		forbidden = `": "`
	case strings.Contains(text.S, "\n"):
		forbidden = "newlines"
	default:
		return nil
	}
	return pgerror.Newf(pgerror.InvalidParameterValue, "header %s must not contain %s", part, forbidden)
}
