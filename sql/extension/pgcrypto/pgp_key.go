package pgcrypto

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"

	"github.com/cairndb/cairn/sql/types/limit"
)

// The public-key algorithms.
const (
	rsaAlgorithm        = 1
	rsaEncryptAlgorithm = 2
	rsaSignAlgorithm    = 3
	elGamalAlgorithm    = 16
	dsaAlgorithm        = 17
)

// maxKeyBits bounds the integers of a key, because an exponentiation cannot be interrupted.
const maxKeyBits = 16384

// subkey is a subkey of an OpenPGP key. As in pgcrypto, the primary key is never used for encryption.
type subkey struct {
	id        []byte
	algorithm byte
	// public is n and e for RSA, and p, g and y for ElGamal. secret is d, p, q and u for RSA, and x for ElGamal.
	public, secret []*big.Int
}

func (k *subkey) encrypts() bool {
	return k.algorithm != rsaSignAlgorithm && k.algorithm != dsaAlgorithm
}

func corruptKey() error   { return Failure("Corrupt key packet") }
func noUsableKey() error  { return Failure("No encryption key found") }
func multipleKeys() error { return Failure("Several keys given - pgcrypto does not handle keyring") }

// integers reads n integers of a key. It returns nil if they are incomplete, zero or too large.
func (f *fields) integers(n int) (list []*big.Int) {
	for range n {
		list = append(list, f.integer())
	}
	if f.short || slices.ContainsFunc(list, func(n *big.Int) bool { return n.Sign() == 0 || n.BitLen() > maxKeyBits }) {
		return nil
	}
	return list
}

// readPublicPart reads the part that the packets of public and secret keys have in common.
func readPublicPart(body *fields) (*subkey, error) {
	whole := body.rest
	if body.byte() != 4 {
		return nil, Failure("Only V4 key packets are supported")
	}
	body.take(4) // the time of creation
	k := &subkey{algorithm: body.byte()}
	count := map[byte]int{
		rsaAlgorithm: 2, rsaEncryptAlgorithm: 2, rsaSignAlgorithm: 2, elGamalAlgorithm: 3, dsaAlgorithm: 4,
	}[k.algorithm]
	if count == 0 {
		return nil, Failure("Unknown public-key encryption algorithm")
	}
	k.public = body.integers(count)
	if k.public == nil {
		return nil, corrupt()
	}
	whole = whole[:len(whole)-len(body.rest)]
	k.id = sum(crypto.SHA1, string(binary.BigEndian.AppendUint16([]byte{0x99}, uint16(len(whole)))), string(whole))[12:]
	return k, nil
}

// readSecretPart reads, and if necessary decrypts, the rest of the packet of a secret key.
func (k *subkey) readSecretPart(limiter limit.Limiter, body *fields, password string) error {
	const unprotected, withDigest, withChecksum = 0, 254, 255
	protection := body.byte()
	switch {
	case protection == unprotected:
	case protection != withDigest && protection != withChecksum:
		return corruptKey()
	case password == "":
		return Failure("Need password for secret key")
	default:
		algorithm := body.byte()
		d, err := body.keyDerivation()
		if err != nil {
			return err
		}
		key, err := d.derive(limiter, algorithm, password)
		if err != nil {
			return err
		}
		block, err := key.block()
		if err != nil {
			return err
		}
		iv := body.take(block.BlockSize())
		feedback(block, iv, body.rest, false)
	}
	whole, count := body.rest, 4
	if k.algorithm == elGamalAlgorithm {
		count = 1
	}
	k.secret = body.integers(count)
	whole = whole[:len(whole)-len(body.rest)]
	want := checksum(whole)
	if protection == withDigest {
		want = sum(crypto.SHA1, string(whole))
	}
	if k.secret == nil || !bytes.Equal(body.rest, want) {
		return corrupt()
	}
	return nil
}

// readSubkey returns the only encryption subkey of a public or a secret key.
func readSubkey(limiter limit.Limiter, key string, secret bool, password string) (found *subkey, _ error) {
	primary := false
	for packets := (&fields{rest: []byte(key)}); len(packets.rest) > 0; {
		tag, body, err := packets.packet()
		switch {
		case err != nil:
			return nil, err
		case (tag == publicKeyTag || tag == secretKeyTag) && primary:
			return nil, multipleKeys()
		case tag == publicSubkeyTag && secret:
			return nil, Failure("Cannot decrypt with public key")
		case tag == secretSubkeyTag && !secret:
			return nil, Failure("Refusing to encrypt with secret key")
		case tag != publicSubkeyTag && tag != secretSubkeyTag:
			primary = primary || tag == publicKeyTag || tag == secretKeyTag
			continue
		}
		k, err := readPublicPart(body)
		if err == nil && k.encrypts() && secret {
			err = k.readSecretPart(limiter, body, password)
		}
		switch {
		case err != nil:
			return nil, err
		case k.encrypts() && found != nil:
			return nil, Failure("Several subkeys not supported")
		case k.encrypts():
			found = k
		}
	}
	if found == nil {
		return nil, noUsableKey()
	}
	return found, nil
}

func (k *subkey) rsaPublicKey() rsa.PublicKey {
	if k.public[1].BitLen() > 31 {
		return rsa.PublicKey{N: k.public[0]} // crypto/rsa rejects it.
	}
	return rsa.PublicKey{N: k.public[0], E: int(k.public[1].Int64())}
}

// publicSessionKeyPacket returns the packet that holds a session key for the owner of a public key.
func publicSessionKeyPacket(publicKey string, key sessionKey) ([]byte, error) {
	k, err := readSubkey(limit.None, publicKey, false, "")
	if err != nil {
		return nil, err
	}
	plain := slices.Concat([]byte{key.algorithm}, key.key, checksum(key.key))
	body := slices.Concat([]byte{3}, k.id, []byte{k.algorithm})
	if k.algorithm != elGamalAlgorithm {
		public := k.rsaPublicKey()
		//lint:ignore SA1019 OpenPGP requires this padding.
		encrypted, err := rsa.EncryptPKCS1v15(rand.Reader, &public, plain)
		if err != nil {
			return nil, corruptKey()
		}
		return appendPacket(nil, publicSessionKeyTag, appendInteger(body, new(big.Int).SetBytes(encrypted))), nil
	}
	p, g, y := k.public[0], k.public[1], k.public[2]
	if p.BitLen() < 1024 {
		return nil, Failure("Elgamal keys must be at least 1024 bits long")
	}
	padded := []byte{2} // The padding is that of PKCS #1 v1.5, without the leading zero.
	for len(padded) < (p.BitLen()+7)/8-2-len(plain) {
		padded = append(padded, bytes.Trim(randomBytes(1), "\x00")...)
	}
	exponent, err := rand.Int(rand.Reader, p)
	if err != nil {
		return nil, err
	}
	masked := new(big.Int).SetBytes(slices.Concat(padded, []byte{0}, plain))
	masked.Mod(masked.Mul(masked, new(big.Int).Exp(y, exponent, p)), p)
	body = appendInteger(appendInteger(body, new(big.Int).Exp(g, exponent, p)), masked)
	return appendPacket(nil, publicSessionKeyTag, body), nil
}

// readSessionKey is the inverse of publicSessionKeyPacket for a secret key.
func (k *subkey) readSessionKey(body *fields) (*sessionKey, error) {
	version, id, algorithm := body.byte(), body.take(8), body.byte()
	switch {
	case version != 3 || body.short:
		return nil, corrupt()
	case (!bytes.Equal(id, k.id) && !isAnyKey(id)) ||
		(algorithm == elGamalAlgorithm) != (k.algorithm == elGamalAlgorithm):
		return nil, Failure("Wrong key")
	}
	decrypt := k.decryptRSA
	if algorithm == elGamalAlgorithm {
		decrypt = k.decryptElGamal
	}
	plain := decrypt(body)
	if end := len(plain) - 2; end >= 1 && bytes.Equal(checksum(plain[1:end]), plain[end:]) {
		return &sessionKey{plain[0], plain[1:end]}, nil
	}
	return nil, corrupt()
}

// decryptRSA and decryptElGamal return nil if they fail.
func (k *subkey) decryptRSA(body *fields) []byte {
	private := &rsa.PrivateKey{PublicKey: k.rsaPublicKey(), D: k.secret[0], Primes: k.secret[1:3]}
	encrypted := body.integer()
	if encrypted.Cmp(private.N) >= 0 {
		return nil
	}
	//lint:ignore SA1019 OpenPGP requires this padding.
	plain, _ := rsa.DecryptPKCS1v15(nil, private, encrypted.FillBytes(make([]byte, private.Size())))
	return plain
}

func (k *subkey) decryptElGamal(body *fields) []byte {
	p, encrypted := k.public[0], body.integers(2)
	if encrypted == nil {
		return nil
	}
	unmask := new(big.Int).ModInverse(new(big.Int).Exp(encrypted[0], k.secret[0], p), p)
	if unmask == nil {
		return nil
	}
	padding, plain, _ := bytes.Cut(unmask.Mod(unmask.Mul(unmask, encrypted[1]), p).Bytes(), []byte{0})
	if len(padding) < 9 || padding[0] != 2 {
		return nil
	}
	return plain
}

func isAnyKey(id []byte) bool { return len(bytes.Trim(id, "\x00")) == 0 }

// KeyID returns the ID of a key's encryption subkey, or of the key for which a message is encrypted. That is SYMKEY
// for a message with a password, and ANYKEY for one that does not reveal its key.
func KeyID(data string) (string, error) {
	var ids [][]byte
	symmetric := false
	for packets := (&fields{rest: []byte(data)}); len(packets.rest) > 0; {
		switch tag, body, err := packets.packet(); {
		case err != nil:
			return "", err
		case tag == publicSubkeyTag || tag == secretSubkeyTag:
			if k, err := readPublicPart(body); err != nil {
				return "", err
			} else if k.encrypts() {
				ids = append(ids, k.id)
			}
		case tag == publicSessionKeyTag:
			ids = append(ids, body.take(9)[1:])
		case tag == symmetricSessionKeyTag:
			symmetric = true
		}
	}
	switch {
	case len(ids) > 1:
		return "", multipleKeys()
	case len(ids) == 1 && isAnyKey(ids[0]):
		return "ANYKEY", nil
	case len(ids) == 1:
		return fmt.Sprintf("%X", ids[0]), nil
	case symmetric:
		return "SYMKEY", nil
	}
	return "", noUsableKey()
}
