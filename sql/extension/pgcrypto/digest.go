// Package pgcrypto implements the functions of PostgreSQL's extension pgcrypto: digests, password hashes, raw block
// ciphers and OpenPGP messages (RFC 4880). The primitives come from Go's standard library and golang.org/x/crypto.
// Several are obsolete, and are here only because applications have stored data that needs them.
//
// Byte strings are passed as Go strings, as datums hold them. All functions are safe for concurrent use. Errors are
// *pgerror.Error: 22023 for an invalid algorithm or salt, and otherwise 39000.
package pgcrypto

import (
	"crypto"
	"crypto/hmac"
	_ "crypto/md5"
	"crypto/rand"
	_ "crypto/sha1"
	_ "crypto/sha256"
	_ "crypto/sha3"
	_ "crypto/sha512"
	"io"
	"strings"

	_ "golang.org/x/crypto/blake2b"
	_ "golang.org/x/crypto/blake2s"

	//lint:ignore SA1019 PostgreSQL offers RIPEMD-160, and the package is frozen but maintained.
	_ "golang.org/x/crypto/ripemd160"

	"github.com/cairndb/cairn/sql/pgerror"
)

// externalRoutineInvocation is SQLSTATE 39000.
const externalRoutineInvocation = "39000"

// Failure returns error 39000 with a message.
func Failure(message string) error { return pgerror.New(externalRoutineInvocation, message) }

func cannotUse(algorithm, reason string) error {
	return pgerror.Newf(pgerror.InvalidParameterValue, `Cannot use "%s": %s`, algorithm, reason)
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // It never fails.
	return b
}

// hashes has the digests by the names that OpenSSL gives them.
var hashes = map[string]crypto.Hash{
	"md5": crypto.MD5, "sha1": crypto.SHA1, "sha224": crypto.SHA224, "sha256": crypto.SHA256, "sha384": crypto.SHA384,
	"sha512": crypto.SHA512, "sha-1": crypto.SHA1, "sha-224": crypto.SHA224, "sha-256": crypto.SHA256,
	"sha-384": crypto.SHA384, "sha-512": crypto.SHA512, "sha512-224": crypto.SHA512_224,
	"sha512-256": crypto.SHA512_256, "sha3-224": crypto.SHA3_224, "sha3-256": crypto.SHA3_256,
	"sha3-384": crypto.SHA3_384, "sha3-512": crypto.SHA3_512, "ripemd160": crypto.RIPEMD160,
	"rmd160": crypto.RIPEMD160, "blake2b512": crypto.BLAKE2b_512, "blake2s256": crypto.BLAKE2s_256,
}

func hashNamed(algorithm string) (crypto.Hash, error) {
	algorithm = strings.ToLower(algorithm)
	if h, ok := hashes[algorithm]; ok {
		return h, nil
	}
	return 0, cannotUse(algorithm, "No such hash algorithm")
}

func sum(algorithm crypto.Hash, parts ...string) []byte {
	h := algorithm.New()
	for _, part := range parts {
		io.WriteString(h, part)
	}
	return h.Sum(nil)
}

// Digest returns the hash of data.
func Digest(algorithm, data string) ([]byte, error) {
	h, err := hashNamed(algorithm)
	if err != nil {
		return nil, err
	}
	return sum(h, data), nil
}

// HMAC returns the keyed hash of data (RFC 2104).
func HMAC(algorithm, key, data string) ([]byte, error) {
	h, err := hashNamed(algorithm)
	if err != nil {
		return nil, err
	}
	mac := hmac.New(h.New, []byte(key))
	io.WriteString(mac, data)
	return mac.Sum(nil), nil
}
