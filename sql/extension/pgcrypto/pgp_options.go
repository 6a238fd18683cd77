package pgcrypto

import (
	"strconv"
	"strings"
)

// options are those of the pgp_* functions. The algorithms have the numbers of RFC 4880.
type options struct {
	cipher, passwordCipher   byte
	derivation               keyDerivation
	compression, level       int
	convertCRLF, unicode     bool
	unprotected, separateKey bool
}

var (
	cipherNumbers = map[string]byte{
		"3des": 2, "cast5": 3, "bf": 4, "blowfish": 4, "aes": 7, "aes128": 7, "aes192": 8, "aes256": 9,
	}
	hashNumbers = map[string]byte{
		"md5": 1, "sha1": 2, "sha-1": 2, "ripemd160": 3, "sha256": 8, "sha384": 9, "sha512": 10,
	}
)

func illegalArgument() error { return Failure("Illegal argument to function") }

// parseOptions reads a list such as "cipher-algo=aes256, compress-algo=1".
func parseOptions(text string) (*options, error) {
	// The default count is random, and hashes between 65,536 and 253,952 bytes.
	o := &options{
		cipher: cipherNumbers["aes128"], level: 6,
		derivation: keyDerivation{
			mode: iteratedDerivation, hash: hashNumbers["sha1"], count: 96 + randomBytes(1)[0]&31,
		},
	}
	for rest := strings.ToLower(text); rest != ""; {
		var option string
		option, rest, _ = strings.Cut(rest, ",")
		name, value, _ := strings.Cut(option, "=")
		if err := o.set(strings.TrimSpace(name), strings.TrimSpace(value)); err != nil {
			return nil, err
		}
	}
	return o, nil
}

func (o *options) set(name, value string) error {
	n, _ := strconv.Atoi(value)
	flag := map[string]*bool{
		"convert-crlf": &o.convertCRLF, "unicode-mode": &o.unicode, "disable-mdc": &o.unprotected,
		"sess-key": &o.separateKey,
	}[name]
	cipher := map[string]*byte{"cipher-algo": &o.cipher, "s2k-cipher-algo": &o.passwordCipher}[name]
	switch {
	case value == "":
		return illegalArgument()
	case flag != nil:
		*flag = n != 0
	case cipher != nil:
		*cipher = cipherNumbers[value]
		if *cipher == 0 {
			return Failure("Unsupported cipher algorithm")
		}
	case name == "s2k-digest-algo":
		o.derivation.hash = hashNumbers[value]
		if o.derivation.hash == 0 {
			return Failure("Unsupported digest algorithm")
		}
	case name == "s2k-mode" && (n == simpleDerivation || n == saltedDerivation || n == iteratedDerivation):
		o.derivation.mode = byte(n)
	case name == "s2k-count" && o.derivation.mode == iteratedDerivation && n >= hashedBytes(0) && n <= hashedBytes(255):
		for o.derivation.count = 0; hashedBytes(o.derivation.count) < n; {
			o.derivation.count++
		}
	case name == "compress-algo" && n >= 0 && n <= 3:
		o.compression = n
	case name == "compress-level" && n >= 0 && n <= 9:
		o.level = n
	default:
		return illegalArgument()
	}
	return nil
}
