package pgcrypto

import (
	"crypto/des"
	"encoding/base64"
	"encoding/binary"
	"math/bits"
	"strings"

	"github.com/cairndb/cairn/sql/types/limit"
)

// The traditional crypt(3) encrypts a block of zeros repeatedly with a variant of DES, in which each bit of the salt
// swaps two bits of the expanded half block. crypto/des cannot do that, so this file implements the rounds with the
// tables of FIPS 46-3. The tables number bits from 1, beginning with the most significant.

const desRounds = 25

var (
	desKeyChoice = []byte{
		57, 49, 41, 33, 25, 17, 9, 1, 58, 50, 42, 34, 26, 18, 10, 2, 59, 51, 43, 35, 27, 19, 11, 3, 60, 52, 44, 36,
		63, 55, 47, 39, 31, 23, 15, 7, 62, 54, 46, 38, 30, 22, 14, 6, 61, 53, 45, 37, 29, 21, 13, 5, 28, 20, 12, 4,
	}
	desRoundKeyChoice = []byte{
		14, 17, 11, 24, 1, 5, 3, 28, 15, 6, 21, 10, 23, 19, 12, 4, 26, 8, 16, 7, 27, 20, 13, 2,
		41, 52, 31, 37, 47, 55, 30, 40, 51, 45, 33, 48, 44, 49, 39, 56, 34, 53, 46, 42, 50, 36, 29, 32,
	}
	desShifts      = [16]int{1, 1, 2, 2, 2, 2, 2, 2, 1, 2, 2, 2, 2, 2, 2, 1}
	desPermutation = []byte{
		16, 7, 20, 21, 29, 12, 28, 17, 1, 15, 23, 26, 5, 18, 31, 10,
		2, 8, 24, 14, 32, 27, 3, 9, 19, 13, 30, 6, 22, 11, 4, 25,
	}
	desFinalPermutation = []byte{
		40, 8, 48, 16, 56, 24, 64, 32, 39, 7, 47, 15, 55, 23, 63, 31, 38, 6, 46, 14, 54, 22, 62, 30,
		37, 5, 45, 13, 53, 21, 61, 29, 36, 4, 44, 12, 52, 20, 60, 28, 35, 3, 43, 11, 51, 19, 59, 27,
		34, 2, 42, 10, 50, 18, 58, 26, 33, 1, 41, 9, 49, 17, 57, 25,
	}
	// desBoxes has the four rows of each S-box, with one hexadecimal digit for each column.
	desBoxes = [8][4]uint64{
		{0xe4d12fb83a6c5907, 0x0f74e2d1a6cb9538, 0x41e8d62bfc973a50, 0xfc8249175b3ea06d},
		{0xf18e6b34972dc05a, 0x3d47f28ec01a69b5, 0x0e7ba4d158c6932f, 0xd8a13f42b67c05e9},
		{0xa09e63f51dc7b428, 0xd709346a285ecbf1, 0xd6498f30b12c5ae7, 0x1ad069874fe3b52c},
		{0x7de3069a1285bc4f, 0xd8b56f03472c1ae9, 0xa690cb7df13e5284, 0x3f06a1d8945bc72e},
		{0x2c417ab6853fd0e9, 0xeb2c47d150fa3986, 0x421bad78f9c5630e, 0xb8c71e2d6f09a453},
		{0xc1af92680d34e75b, 0xaf427c9561de0b38, 0x9ef528c3704a1db6, 0x432c95fabe17608d},
		{0x4b2ef08d3c975a61, 0xd0b7491ae35c2f86, 0x14bdc37eaf680592, 0x6bd814a7950fe23c},
		{0xd2846fb1a93e50c7, 0x1fd8a374c56b0e92, 0x7b419ce206adf358, 0x21e74a8dfc90356b},
	}
)

// permute selects bits from a number of the given width.
func permute(n uint64, width byte, table []byte) (selected uint64) {
	for _, bit := range table {
		selected = selected<<1 | n>>(width-bit)&1
	}
	return selected
}

func desRoundKeys(key uint64) (keys [16]uint64) {
	const halfMask = 1<<28 - 1
	chosen := permute(key, 64, desKeyChoice)
	c, d := chosen>>28, chosen&halfMask
	for i, shift := range desShifts {
		c, d = (c<<shift|c>>(28-shift))&halfMask, (d<<shift|d>>(28-shift))&halfMask
		keys[i] = permute(c<<28|d, 56, desRoundKeyChoice)
	}
	return keys
}

// desRound is the cipher function. swapped marks the bits that the salt exchanges between the halves of the expansion.
func desRound(half uint32, key, swapped uint64) uint32 {
	var expanded, substituted uint64
	for box := range 8 {
		expanded = expanded<<6 | uint64(bits.RotateLeft32(half, 4*box+5)&63)
	}
	different := (expanded>>24 ^ expanded) & swapped
	expanded ^= different<<24 ^ different ^ key
	for box := range 8 {
		six := expanded >> (42 - 6*box) & 63
		substituted = substituted<<4 | desBoxes[box][six>>4&2|six&1]>>(60-4*(six>>1&15))&15
	}
	return uint32(permute(substituted, 32, desPermutation))
}

// saltedDES encrypts a block of zeros count times, and returns the result in the digits of crypt(3).
func saltedDES(limiter limit.Limiter, key uint64, salt, count uint32) (string, error) {
	keys, swapped := desRoundKeys(key), uint64(bits.Reverse32(salt)>>8)
	var left, right uint32
	for range count {
		if err := limiter.Interrupted(); err != nil {
			return "", err
		}
		for _, key := range keys {
			left, right = right, left^desRound(right, key, swapped)
		}
		left, right = right, left
	}
	block := binary.BigEndian.AppendUint64(nil, permute(uint64(left)<<32|uint64(right), 64, desFinalPermutation))
	return base64.NewEncoding(cryptDigits).WithPadding(base64.NoPadding).EncodeToString(block), nil
}

// desKey makes a key of the first eight characters of a password, each without its top bit.
func desKey(password string) uint64 {
	return binary.BigEndian.Uint64(resized(password, 8)) & 0x7f7f7f7f7f7f7f7f << 1
}

// readCryptNumber is the inverse of cryptNumber. Other characters count as 0.
func readCryptNumber(digits string) (n uint32) {
	for i := range len(digits) {
		n |= uint32(max(strings.IndexByte(cryptDigits, digits[i]), 0)) << (6 * i)
	}
	return n
}

// isCryptSetting reports whether a setting begins with n characters of one byte each, so that the result is text.
func isCryptSetting(setting string, n int) bool {
	return len(setting) >= n && !strings.ContainsFunc(setting[:n], func(c rune) bool { return c > 127 })
}

func cryptDES(limiter limit.Limiter, password, setting string) (string, error) {
	if !isCryptSetting(setting, 2) {
		return "", invalidSalt()
	}
	hash, err := saltedDES(limiter, desKey(password), readCryptNumber(setting[:2]), desRounds)
	return setting[:2] + hash, err
}

// cryptExtendedDES implements the scheme of BSDi, which has a variable count and uses the whole password.
func cryptExtendedDES(limiter limit.Limiter, password, setting string) (string, error) {
	if !isCryptSetting(setting, 9) {
		return "", invalidSalt()
	}
	count := readCryptNumber(setting[1:5])
	if count == 0 {
		return "", Failure("crypt(3) returned NULL")
	}
	key := desKey(password)
	for rest := password; len(rest) > 8; {
		block := binary.BigEndian.AppendUint64(nil, key)
		c, err := des.NewCipher(block)
		if err != nil {
			return "", err
		}
		c.Encrypt(block, block)
		rest = rest[8:]
		key = binary.BigEndian.Uint64(block) ^ desKey(rest)
	}
	hash, err := saltedDES(limiter, key, readCryptNumber(setting[5:9]), count)
	return setting[:9] + hash, err
}
