package pgcrypto

import (
	"cmp"
	"crypto"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	//lint:ignore SA1019 The package bcrypt builds on it too, but cannot hash with a given salt.
	"golang.org/x/crypto/blowfish"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// cryptDigits are the base-64 digits of crypt(3). bcrypt has the same digits in another order.
const cryptDigits = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

var bcryptEncoding = base64.NewEncoding("./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789").
	WithPadding(base64.NoPadding)

// cryptNumber writes a number with a given count of digits, the least significant first.
func cryptNumber(n uint64, digits int) string {
	b := make([]byte, digits)
	for i := range b {
		b[i] = cryptDigits[n>>(6*i)&63]
	}
	return string(b)
}

func invalidSalt() error { return pgerror.New(pgerror.InvalidParameterValue, "invalid salt") }

// GenerateSalt returns a random salt for Crypt. The algorithm is bf, md5, des or xdes. rounds is 0 for the default.
func GenerateSalt(algorithm string, rounds int) (string, error) {
	random := binary.LittleEndian.Uint64(randomBytes(8))
	switch strings.ToLower(algorithm) {
	case "md5":
		return "$1$" + cryptNumber(random, 8), nil
	case "des":
		if rounds == 0 || rounds == desRounds {
			return cryptNumber(random, 2), nil
		}
	case "xdes":
		// An even count would make weak keys easier to recognize.
		rounds = cmp.Or(rounds, 725)
		if rounds > 0 && rounds < 1<<24 && rounds%2 == 1 {
			return "_" + cryptNumber(uint64(rounds), 4) + cryptNumber(random, 4), nil
		}
	case "bf":
		rounds = cmp.Or(rounds, 6)
		if rounds >= 4 && rounds <= 31 {
			return fmt.Sprintf("$2a$%02d$%s", rounds, bcryptEncoding.EncodeToString(randomBytes(16))), nil
		}
	default:
		return "", pgerror.New(pgerror.InvalidParameterValue, "gen_salt: Unknown salt algorithm")
	}
	return "", pgerror.New(pgerror.InvalidParameterValue, "gen_salt: Incorrect number of rounds")
}

// Crypt hashes a password as crypt(3) does. salt is the result of GenerateSalt or of an earlier call, and selects the
// algorithm. A salt can ask for hours of work, so Crypt consults the limiter throughout.
func Crypt(limiter limit.Limiter, password, salt string) (string, error) {
	switch {
	case strings.HasPrefix(salt, "$2a$"), strings.HasPrefix(salt, "$2x$"):
		return cryptBlowfish(limiter, password, salt)
	case strings.HasPrefix(salt, "$2$"):
		return "", Failure("crypt(3) returned NULL")
	case strings.HasPrefix(salt, "$1$"):
		return cryptMD5(limiter, password, salt)
	case strings.HasPrefix(salt, "_"):
		return cryptExtendedDES(limiter, password, salt)
	}
	return cryptDES(limiter, password, salt)
}

// cryptBlowfish implements bcrypt (Provos and Mazières, USENIX 1999).
func cryptBlowfish(limiter limit.Limiter, password, setting string) (string, error) {
	const prefixLength, settingLength = 7, 29
	if len(setting) < settingLength || setting[prefixLength-1] != '$' {
		return "", invalidSalt()
	}
	cost, _ := strconv.ParseUint(setting[4:6], 10, 8)
	salt, err := bcryptEncoding.DecodeString(setting[prefixLength:settingLength])
	if err != nil || len(salt) != 16 || cost < 4 || cost > 31 {
		return "", invalidSalt()
	}
	key := bcryptKey(password, setting[2] == 'x')
	c, err := blowfish.NewSaltedCipher(key, salt)
	for i := 0; i < 1<<cost && err == nil; i++ {
		blowfish.ExpandKey(key, c)
		blowfish.ExpandKey(salt, c)
		err = limiter.Interrupted()
	}
	if err != nil {
		return "", err
	}
	text := []byte("OrpheanBeholderScryDoubt")
	for range 64 {
		for i := 0; i < len(text); i += blowfish.BlockSize {
			c.Encrypt(text[i:], text[i:])
		}
	}
	return setting[:prefixLength] + bcryptEncoding.EncodeToString(salt) + bcryptEncoding.EncodeToString(text[:23]), nil
}

// bcryptKey repeats the password and its terminating zero byte to 72 bytes. If signExtended is set, it reproduces the
// bug for which the prefix $2x$ stands: a byte above 127 sets all bits of the preceding bytes of its 32-bit word.
func bcryptKey(password string, signExtended bool) []byte {
	key := make([]byte, 72)
	for i := range key {
		if at := i % (len(password) + 1); at < len(password) {
			key[i] = password[at]
		}
		for before := i &^ 3; signExtended && key[i] > 127 && before < i; before++ {
			key[before] = 0xff
		}
	}
	return key
}

// cryptMD5 implements the MD5-based scheme of FreeBSD.
func cryptMD5(limiter limit.Limiter, password, setting string) (string, error) {
	const prefix = "$1$"
	salt, _, _ := strings.Cut(setting[len(prefix):], "$")
	salt = salt[:min(len(salt), 8)]
	mixed := string(sum(crypto.MD5, password, salt, password))
	parts := []string{password, prefix, salt, strings.Repeat(mixed, len(password)/len(mixed)+1)[:len(password)]}
	for n := len(password); n > 0; n >>= 1 {
		parts = append(parts, [2]string{password[:1], "\x00"}[n&1])
	}
	digest := sum(crypto.MD5, parts...)
	for round := range 1000 {
		if err := limiter.Interrupted(); err != nil {
			return "", err
		}
		ends := [2]string{string(digest), password}
		parts = append(parts[:0], ends[round&1])
		if round%3 != 0 {
			parts = append(parts, salt)
		}
		if round%7 != 0 {
			parts = append(parts, password)
		}
		digest = sum(crypto.MD5, append(parts, ends[1-round&1])...)
	}
	text := prefix + salt + "$"
	for _, at := range [][3]int{{0, 6, 12}, {1, 7, 13}, {2, 8, 14}, {3, 9, 15}, {4, 10, 5}} {
		text += cryptNumber(uint64(digest[at[0]])<<16|uint64(digest[at[1]])<<8|uint64(digest[at[2]]), 4)
	}
	return text + cryptNumber(uint64(digest[11]), 2), nil
}
