package functions

import (
	"crypto/rand"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/sql/extension/pgcrypto"
	"github.com/cairndb/cairn/sql/types"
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
