package pgcrypto

import (
	"bytes"
	"crypto"
	"crypto/cipher"
	"encoding/binary"
	"math/big"

	"github.com/cairndb/cairn/sql/types/limit"
)

// The pgp_*.go files implement the part of OpenPGP (RFC 4880) that pgcrypto has: encryption without signatures. The
// maintained OpenPGP libraries for Go have dropped several of pgcrypto's options, such as Blowfish and messages without
// an integrity check, so the packets are read and written here.

// The tags of packets.
const (
	publicSessionKeyTag    = 1
	symmetricSessionKeyTag = 3
	secretKeyTag           = 5
	publicKeyTag           = 6
	secretSubkeyTag        = 7
	compressedTag          = 8
	encryptedTag           = 9
	markerTag              = 10
	literalTag             = 11
	publicSubkeyTag        = 14
	protectedTag           = 18
	integrityTag           = 19
)

// corrupt returns the error for damaged input. A wrong key gets the same one, so that it tells an attacker nothing.
func corrupt() error { return Failure("Wrong key or corrupt data") }

// fields reads the fields of a packet. Once it has run out of bytes, it sets short and returns zeros.
type fields struct {
	rest  []byte
	short bool
}

func (f *fields) take(n int) []byte {
	if n > len(f.rest) {
		f.rest, f.short = nil, true
		return make([]byte, min(n, 32))
	}
	taken := f.rest[:n:n]
	f.rest = f.rest[n:]
	return taken
}

// number reads an unsigned integer of up to four bytes.
func (f *fields) number(size int) (n int) {
	for _, b := range f.take(size) {
		n = n<<8 | int(b)
	}
	return n
}

func (f *fields) byte() byte { return f.take(1)[0] }

// integer reads a multiprecision integer.
func (f *fields) integer() *big.Int { return new(big.Int).SetBytes(f.take((f.number(2) + 7) / 8)) }

func appendInteger(b []byte, n *big.Int) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(n.BitLen())), n.Bytes()...)
}

// packet reads a packet in the old or the new format.
func (f *fields) packet() (tag byte, body *fields, _ error) {
	header := f.byte()
	body = &fields{}
	switch tag = header & 0x3f; {
	case header&0x80 == 0:
		return 0, nil, corrupt()
	case header&0x40 != 0:
		body.rest = f.newFormatBody()
	case header&3 == 3:
		tag, body.rest = tag>>2, f.take(len(f.rest))
	default:
		tag, body.rest = tag>>2, f.take(f.number(1<<(header&3)))
	}
	if f.short {
		return 0, nil, corrupt()
	}
	return tag, body, nil
}

func (f *fields) newFormatBody() (body []byte) {
	for partial := true; partial && !f.short; {
		length := f.number(1)
		switch partial = length >= 224 && length < 255; {
		case partial:
			length = 1 << (length & 31)
		case length == 255:
			length = f.number(4)
		case length >= 192:
			length = (length-192)<<8 + f.number(1) + 192
		}
		body = append(body, f.take(length)...)
	}
	return body
}

func appendPacket(b []byte, tag byte, body []byte) []byte {
	switch b = append(b, 0xc0|tag); {
	case len(body) < 192:
		b = append(b, byte(len(body)))
	case len(body) < 8384:
		b = binary.BigEndian.AppendUint16(b, uint16(len(body)-192+192<<8))
	default:
		b = binary.BigEndian.AppendUint32(append(b, 255), uint32(len(body)))
	}
	return append(b, body...)
}

// checksum returns the two bytes of the sum of some bytes.
func checksum(data []byte) []byte {
	var total uint16
	for _, b := range data {
		total += uint16(b)
	}
	return binary.BigEndian.AppendUint16(nil, total)
}

// pgpCiphers and pgpHashes have the algorithms by their numbers.
var (
	pgpCiphers = map[byte]struct {
		name     string
		keyBytes int
	}{2: {"3des", 24}, 3: {"cast5", 16}, 4: {"bf", 16}, 7: {"aes", 16}, 8: {"aes", 24}, 9: {"aes", 32}}
	pgpHashes = map[byte]crypto.Hash{
		1: crypto.MD5, 2: crypto.SHA1, 3: crypto.RIPEMD160, 8: crypto.SHA256, 9: crypto.SHA384, 10: crypto.SHA512,
	}
)

// sessionKey is a key for one of pgpCiphers.
type sessionKey struct {
	algorithm byte
	key       []byte
}

func (k sessionKey) block() (cipher.Block, error) {
	c, ok := pgpCiphers[k.algorithm]
	if !ok || len(k.key) != c.keyBytes {
		return nil, corrupt()
	}
	return blockCiphers[c.name](string(k.key))
}

// feedback encrypts or decrypts data in place, in CFB mode. A nil iv stands for zeros.
func feedback(block cipher.Block, iv, data []byte, encrypt bool) {
	//lint:ignore SA1019 OpenPGP requires this mode.
	newStream, newEncrypter := cipher.NewCFBDecrypter, cipher.NewCFBEncrypter
	if encrypt {
		newStream = newEncrypter
	}
	newStream(block, resized(string(iv), block.BlockSize())).XORKeyStream(data, data)
}

// The modes of keyDerivation.
const (
	simpleDerivation   = 0
	saltedDerivation   = 1
	iteratedDerivation = 3
)

// keyDerivation turns a password into a key. RFC 4880 calls it a string-to-key specifier.
type keyDerivation struct {
	mode, hash byte
	salt       []byte
	// count encodes the number of bytes that the iterated mode hashes. See hashedBytes.
	count byte
}

func hashedBytes(count byte) int { return (16 + int(count&15)) << (count>>4 + 6) }

func (f *fields) keyDerivation() (d keyDerivation, _ error) {
	d.mode, d.hash = f.byte(), f.byte()
	if d.mode == 2 || d.mode > iteratedDerivation {
		return d, Failure("Bad S2K mode")
	}
	if d.mode != simpleDerivation {
		d.salt = f.take(8)
	}
	if d.mode == iteratedDerivation {
		d.count = f.byte()
	}
	return d, nil
}

func (d keyDerivation) appendTo(b []byte) []byte {
	b = append(append(b, d.mode, d.hash), d.salt...)
	if d.mode == iteratedDerivation {
		b = append(b, d.count)
	}
	return b
}

func (d keyDerivation) derive(limiter limit.Limiter, algorithm byte, password string) (sessionKey, error) {
	k, size := sessionKey{algorithm: algorithm}, pgpCiphers[algorithm].keyBytes
	switch {
	case size == 0:
		return k, Failure("Unsupported cipher algorithm")
	case pgpHashes[d.hash] == 0:
		return k, Failure("Unsupported digest algorithm")
	}
	input := append(bytes.Clone(d.salt), password...)
	total := len(input)
	if d.mode == iteratedDerivation {
		total, input = max(total, hashedBytes(d.count)), bytes.Repeat(input, 4096/len(input)+1)
	}
	for zeros := 0; len(k.key) < size; zeros++ {
		h := pgpHashes[d.hash].New()
		h.Write(make([]byte, zeros))
		for left := total; left > 0; left -= len(input) {
			if err := limiter.Interrupted(); err != nil {
				return k, err
			}
			h.Write(input[:min(left, len(input))])
		}
		k.key = h.Sum(k.key)
	}
	k.key = k.key[:size]
	return k, nil
}
