package functions

import (
	"cmp"
	"crypto/rand"
	"strings"
	"unicode"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/pgcrypto"
)

func bytesResult(b []byte, err error) (types.Datum, error) { return types.String(string(b)), err }

func defineCrypto(d definitions) {
	for _, t := range []string{"text", "bytea"} {
		d.scalar("digest("+t+",text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return bytesResult(pgcrypto.Digest(a[1].S, a[0].S))
		})
		d.scalar("hmac("+t+","+t+",text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return bytesResult(pgcrypto.HMAC(a[2].S, a[1].S, a[0].S))
		})
	}
	d.scalar("crypt(text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return textResult(pgcrypto.Crypt(ctx, a[0].S, a[1].S))
	})
	for _, rounds := range []string{"", ",int4"} {
		d.scalar("gen_salt(text"+rounds+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return textResult(pgcrypto.GenerateSalt(a[0].S, int(append(a[:len(a):len(a)], types.Int(0))[1].I)))
		})
	}
	for name, run := range map[string]func(algorithm, key, iv, data string) ([]byte, error){
		"encrypt": pgcrypto.Encrypt, "decrypt": pgcrypto.Decrypt,
	} {
		d.scalar(name+"(bytea,bytea,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return bytesResult(run(a[2].S, a[1].S, "", a[0].S))
		})
		d.scalar(name+"_iv(bytea,bytea,bytea,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			b, err := run(a[3].S, a[1].S, a[2].S, a[0].S)
			return bytesResult(b, pgcrypto.RenameFunction(err, name, name+"_iv"))
		})
	}
	d.scalar("gen_random_bytes(int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].I < 1 || a[0].I > 1024 {
			return types.DNull, pgcrypto.Failure("Length not in range")
		}
		b := make([]byte, a[0].I)
		_, err := rand.Read(b)
		return bytesResult(b, err)
	})
	d.scalar("gen_random_uuid()", func(*types.Context, []types.Datum) (types.Datum, error) {
		id, err := uuid.NewRandom()
		return bytesResult(id[:], err)
	})
}

// definePGP defines the functions for OpenPGP messages.
func definePGP(d definitions) {
	for suffix, plain := range map[string]string{"": "text", "_bytea": "bytea"} {
		define := func(name, arguments string, request func(a []types.Datum) pgcrypto.Request) {
			d.scalar(name+suffix+"("+arguments+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				r := request(a)
				if r.Data, r.Text = a[0].S, plain == "text"; strings.HasSuffix(name, "encrypt") {
					return bytesResult(pgcrypto.EncryptMessage(ctx, r))
				}
				content, err := pgcrypto.DecryptMessage(ctx, r)
				if err != nil || !r.Text {
					return bytesResult(content, err)
				}
				return types.ParseBinary(ctx, types.Text, content) // This checks the encoding.
			})
		}
		withPassword := func(a []types.Datum) pgcrypto.Request {
			return pgcrypto.Request{Password: a[1].S, Options: optional(a, 2, "")}
		}
		for _, more := range []string{"", ",text"} {
			define("pgp_sym_encrypt", plain+",text"+more, withPassword)
			define("pgp_sym_decrypt", "bytea,text"+more, withPassword)
			define("pgp_pub_encrypt", plain+",bytea"+more, func(a []types.Datum) pgcrypto.Request {
				return pgcrypto.Request{Asymmetric: true, Key: a[1].S, Options: optional(a, 2, "")}
			})
		}
		for _, more := range []string{"", ",text", ",text,text"} {
			define("pgp_pub_decrypt", "bytea,bytea"+more, func(a []types.Datum) pgcrypto.Request {
				return pgcrypto.Request{
					Asymmetric: true, Key: a[1].S, Password: optional(a, 2, ""), Options: optional(a, 3, ""),
				}
			})
		}
	}
	d.scalar("pgp_key_id(bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return textResult(pgcrypto.KeyID(a[0].S))
	})
	d.scalar("armor(bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(pgcrypto.Armor(a[0].S, nil)), nil
	})
	d.scalar("armor(bytea,_text,_text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		headers, err := armorHeaders(a[1].Array(), a[2].Array())
		return textResult(pgcrypto.Armor(a[0].S, headers), err)
	})
	d.scalar("dearmor(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return bytesResult(pgcrypto.Dearmor(a[0].S))
	})
	d.rows("pgp_armor_headers(text)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		headers, err := pgcrypto.ArmorHeaders(a[0].S)
		rows := &sliceRows{}
		for _, h := range headers {
			rows.rows = append(rows.rows, []types.Datum{types.String(h.Key), types.String(h.Value)})
		}
		return rows, err
	})
}

func armorHeaders(keys, values *types.Array) (headers []pgcrypto.Header, _ error) {
	if len(keys.Dims) > 1 || len(keys.Dims) != len(values.Dims) {
		return nil, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
	}
	if len(keys.Elems) != len(values.Elems) {
		return nil, pgerror.New(pgerror.ArraySubscriptError, "mismatched array dimensions")
	}
	for i, key := range keys.Elems {
		if err := cmp.Or(checkArmorHeader("key", key), checkArmorHeader("value", values.Elems[i])); err != nil {
			return nil, err
		}
		headers = append(headers, pgcrypto.Header{Key: key.S, Value: values.Elems[i].S})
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
