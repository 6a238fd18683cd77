package pgcrypto

import (
	"bytes"
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"strings"

	//lint:ignore SA1019 The extension's manual offers Blowfish.
	"golang.org/x/crypto/blowfish"
	//lint:ignore SA1019 The extension's manual offers CAST5.
	"golang.org/x/crypto/cast5"
)

// resized returns a copy of s that is cut off or filled with zero bytes.
func resized(s string, size int) []byte {
	b := make([]byte, size)
	copy(b, s)
	return b
}

// blockCiphers create the ciphers from keys of any length, which they fit to the next size that they support.
var blockCiphers = map[string]func(key string) (cipher.Block, error){
	"aes": func(key string) (cipher.Block, error) {
		return aes.NewCipher(resized(key, min(max((len(key)+7)/8*8, 16), 32)))
	},
	"bf": func(key string) (cipher.Block, error) {
		return blowfish.NewCipher(resized(key, min(max(len(key), 1), 56)))
	},
	"des":   func(key string) (cipher.Block, error) { return des.NewCipher(resized(key, 8)) },
	"3des":  func(key string) (cipher.Block, error) { return des.NewTripleDESCipher(resized(key, 24)) },
	"cast5": func(key string) (cipher.Block, error) { return cast5.NewCipher(resized(key, cast5.KeySize)) },
}

var cipherAliases = map[string]string{"rijndael": "aes", "blowfish": "bf", "des3": "3des"}

// rawCipher is a block cipher with its mode, which is CBC or ECB, and its padding.
type rawCipher struct {
	cipher.Block
	iv              []byte
	chained, padded bool
}

// newRawCipher reads an algorithm of the form cipher[-mode][/pad:padding].
func newRawCipher(algorithm, key, iv string) (c rawCipher, err error) {
	algorithm = strings.ToLower(algorithm)
	options, padding := strings.Split(algorithm, "/"), "pkcs"
	for _, option := range options[1:] {
		switch name, value, ok := strings.Cut(option, ":"); {
		case option == "":
		case !ok:
			return c, cannotUse(algorithm, "Badly formatted type")
		case name != "pad":
			return c, cannotUse(algorithm, "Unknown option")
		default:
			padding = value
		}
	}
	name, mode, hasMode := strings.Cut(options[0], "-")
	name = cmp.Or(cipherAliases[name], name)
	create := blockCiphers[name]
	knowsMode := !hasMode || mode == "cbc" || mode == "ecb"
	knowsPadding := padding == "pkcs" || padding == "none"
	if create == nil || !knowsMode || !knowsPadding {
		return c, cannotUse(algorithm, "No such cipher algorithm")
	}
	if c.Block, err = create(key); err != nil {
		return c, Failure("Cipher cannot be initialized")
	}
	c.iv, c.chained, c.padded = resized(iv, c.BlockSize()), mode != "ecb", padding == "pkcs"
	return c, nil
}

// Encrypt encrypts data with a block cipher. A short or empty iv is filled with zero bytes.
func Encrypt(algorithm, key, iv, data string) ([]byte, error) {
	c, err := newRawCipher(algorithm, key, iv)
	if err != nil {
		return nil, err
	}
	b, size := []byte(data), c.BlockSize()
	if missing := size - len(b)%size; c.padded {
		b = append(b, bytes.Repeat([]byte{byte(missing)}, missing)...)
	} else if missing < size {
		return nil, Failure("encrypt error: Encryption failed")
	}
	if c.chained {
		cipher.NewCBCEncrypter(c.Block, c.iv).CryptBlocks(b, b)
	}
	for i := 0; i < len(b) && !c.chained; i += size {
		c.Encrypt(b[i:], b[i:])
	}
	return b, nil
}

// Decrypt is the inverse of Encrypt.
func Decrypt(algorithm, key, iv, data string) ([]byte, error) {
	c, err := newRawCipher(algorithm, key, iv)
	if err != nil {
		return nil, err
	}
	b, size, failed := []byte(data), c.BlockSize(), Failure("decrypt error: Decryption failed")
	if len(b)%size != 0 || (len(b) == 0 && c.padded) {
		return nil, failed
	}
	if c.chained {
		cipher.NewCBCDecrypter(c.Block, c.iv).CryptBlocks(b, b)
	}
	for i := 0; i < len(b) && !c.chained; i += size {
		c.Decrypt(b[i:], b[i:])
	}
	if !c.padded {
		return b, nil
	}
	n := int(b[len(b)-1])
	if n == 0 || n > size || !bytes.HasSuffix(b, bytes.Repeat(b[len(b)-1:], n)) {
		return nil, failed
	}
	return b[:len(b)-n], nil
}

// RenameFunction replaces the name of the SQL function at the start of an error from Encrypt or Decrypt.
func RenameFunction(err error, from, to string) error {
	if err != nil && strings.HasPrefix(err.Error(), from) {
		return Failure(to + strings.TrimPrefix(err.Error(), from))
	}
	return err
}
