package pgcrypto

import (
	"bytes"
	"cmp"
	"compress/flate"
	"compress/zlib"
	"crypto"
	"crypto/subtle"
	"encoding/binary"
	"io"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/types/limit"
)

// The compression algorithms.
const (
	zipCompression  = 1
	zlibCompression = 2
)

// Request has the arguments of the pgp_* functions.
type Request struct {
	Data, Options string
	// Text is set if the plain data is text rather than bytes.
	Text bool
	// If Asymmetric is set, Key is an OpenPGP key, and Password, which may be empty, unlocks a secret one.
	Asymmetric    bool
	Key, Password string
}

// EncryptMessage returns an OpenPGP message with the request's data.
func EncryptMessage(limiter limit.Limiter, r Request) ([]byte, error) {
	o, err := parseOptions(r.Options)
	if err != nil {
		return nil, err
	}
	key := sessionKey{o.cipher, randomBytes(pgpCiphers[o.cipher].keyBytes)}
	var message []byte
	if r.Asymmetric {
		message, err = publicSessionKeyPacket(r.Key, key)
	} else {
		message, err = symmetricSessionKeyPacket(limiter, o, r.Password, &key)
	}
	if err != nil {
		return nil, err
	}
	content, err := o.compress(o.literalPacket(r))
	if err != nil {
		return nil, err
	}
	block, err := key.block()
	if err != nil {
		return nil, err
	}
	// A random block, whose last two bytes are repeated, takes the place of an initialization vector.
	data := randomBytes(block.BlockSize())
	data = append(data, data[len(data)-2:]...)
	if o.unprotected {
		feedback(block, nil, data, true)
		feedback(block, data[2:], content, true)
		return appendPacket(message, encryptedTag, append(data, content...)), nil
	}
	data = append(append(data, content...), 0xc0|integrityTag, byte(crypto.SHA1.Size()))
	data = append(data, sum(crypto.SHA1, string(data))...)
	feedback(block, nil, data, true)
	return appendPacket(message, protectedTag, append([]byte{1}, data...)), nil
}

// symmetricSessionKeyPacket returns the packet that leads from a password to the session key. Unless the options ask
// for a separate key, it replaces the key with the one that it derives from the password.
func symmetricSessionKeyPacket(limiter limit.Limiter, o *options, password string, key *sessionKey) ([]byte, error) {
	if password == "" {
		return nil, illegalArgument()
	}
	d, algorithm := o.derivation, o.cipher
	if d.mode != simpleDerivation {
		d.salt = randomBytes(8)
	}
	if o.separateKey {
		algorithm = cmp.Or(o.passwordCipher, o.cipher)
	}
	derived, err := d.derive(limiter, algorithm, password)
	body := d.appendTo([]byte{4, algorithm})
	if err != nil || !o.separateKey {
		*key = derived
		return appendPacket(nil, symmetricSessionKeyTag, body), err
	}
	block, err := derived.block()
	if err != nil {
		return nil, err
	}
	wrapped := append([]byte{key.algorithm}, key.key...)
	feedback(block, nil, wrapped, true)
	return appendPacket(nil, symmetricSessionKeyTag, append(body, wrapped...)), nil
}

func (o *options) literalPacket(r Request) []byte {
	format, data := byte('b'), r.Data
	if r.Text {
		format = 't'
		if o.unicode {
			format = 'u'
		}
		if o.convertCRLF {
			data = strings.ReplaceAll(data, "\n", "\r\n")
		}
	}
	header := binary.BigEndian.AppendUint32([]byte{format, 0}, uint32(time.Now().Unix())) // There is no file name.
	return appendPacket(nil, literalTag, append(header, data...))
}

func unsupportedCompression() error { return Failure("Unsupported compression algorithm") }

func (o *options) compress(packet []byte) (_ []byte, err error) {
	body := bytes.NewBuffer([]byte{byte(o.compression)})
	var w io.WriteCloser
	switch {
	case o.compression == 0 || o.level == 0:
		return packet, nil
	case o.compression == zipCompression:
		w, err = flate.NewWriter(body, o.level)
	case o.compression == zlibCompression:
		w, err = zlib.NewWriterLevel(body, o.level)
	default:
		err = unsupportedCompression()
	}
	if err != nil {
		return nil, err
	}
	_, err = w.Write(packet)
	err = cmp.Or(err, w.Close())
	return appendPacket(nil, compressedTag, body.Bytes()), err
}

// DecryptMessage returns the content of the OpenPGP message in the request's data. The caller must check that a text
// has a valid encoding.
func DecryptMessage(limiter limit.Limiter, r Request) (content []byte, _ error) {
	o, err := parseOptions(r.Options)
	var secret *subkey
	if err == nil && r.Asymmetric {
		secret, err = readSubkey(limiter, r.Key, true, r.Password)
	} else if err == nil && r.Password == "" {
		err = illegalArgument()
	}
	var key *sessionKey
	done := false
	for message := (&fields{rest: []byte(r.Data)}); err == nil && len(message.rest) > 0; {
		var tag byte
		var body *fields
		switch tag, body, err = message.packet(); {
		case err != nil, tag == markerTag:
		case tag == publicSessionKeyTag && secret != nil && key == nil:
			key, err = secret.readSessionKey(body)
		case tag == symmetricSessionKeyTag && secret == nil && key == nil:
			key, err = readSymmetricSessionKey(limiter, body, r.Password)
		case tag == symmetricSessionKeyTag && key != nil: // The message has several passwords.
		case (tag == encryptedTag || tag == protectedTag) && key != nil && !done:
			if content, err = decryptPacket(*key, body, tag == protectedTag); err == nil {
				content, err = o.readLiteral(limiter, content, r.Text, false)
			}
			done = true
		default:
			err = corrupt()
		}
	}
	if err == nil && !done {
		err = corrupt()
	}
	return content, err
}

func readSymmetricSessionKey(limiter limit.Limiter, body *fields, password string) (*sessionKey, error) {
	version, algorithm := body.byte(), body.byte()
	d, err := body.keyDerivation()
	if version != 4 || body.short {
		return nil, corrupt()
	} else if err != nil {
		return nil, err
	}
	derived, err := d.derive(limiter, algorithm, password)
	if err != nil || len(body.rest) == 0 {
		return &derived, err
	}
	block, err := derived.block()
	if err != nil {
		return nil, err
	}
	feedback(block, nil, body.rest, false)
	return &sessionKey{body.rest[0], body.rest[1:]}, nil
}

// decryptPacket returns the packets inside an encrypted one. If protected is set, it verifies their integrity.
func decryptPacket(key sessionKey, body *fields, protected bool) ([]byte, error) {
	block, err := key.block()
	if err != nil {
		return nil, err
	}
	prefix, digest := block.BlockSize()+2, crypto.SHA1.Size()
	if protected && (body.byte() != 1 || len(body.rest) < prefix+2+digest) {
		return nil, corrupt()
	}
	if len(body.rest) < prefix {
		return nil, corrupt()
	}
	data, end, valid := body.rest, len(body.rest), 1
	if protected {
		feedback(block, nil, data, false)
		end -= 2 + digest
		trailer := append([]byte{0xc0 | integrityTag, byte(digest)}, sum(crypto.SHA1, string(data[:end+2]))...)
		valid = subtle.ConstantTimeCompare(data[end:], trailer)
	} else {
		feedback(block, data[2:prefix], data[prefix:], false)
		feedback(block, nil, data[:prefix], false)
	}
	if valid&subtle.ConstantTimeCompare(data[prefix-4:prefix-2], data[prefix-2:prefix]) == 0 {
		return nil, corrupt()
	}
	return data[prefix:end], nil
}

// readLiteral returns the data of the literal packet that is the content of a message, possibly after decompression.
func (o *options) readLiteral(limiter limit.Limiter, content []byte, text, decompressed bool) ([]byte, error) {
	packets := &fields{rest: content}
	tag, body, err := packets.packet()
	switch {
	case err != nil || len(packets.rest) > 0:
		return nil, corrupt()
	case tag == compressedTag && !decompressed:
		if content, err = decompress(limiter, body); err != nil {
			return nil, err
		}
		return o.readLiteral(limiter, content, text, true)
	}
	format := body.byte()
	body.take(body.number(1) + 4) // the file's name and time
	switch {
	case tag != literalTag || body.short:
		return nil, corrupt()
	case text && format != 't' && format != 'u':
		return nil, Failure("Not text data")
	case text && o.convertCRLF:
		return bytes.ReplaceAll(body.rest, []byte("\r\n"), []byte("\n")), nil
	}
	return body.rest, nil
}

// decompress reserves memory as the result grows, because that can be a thousand times larger than the input.
func decompress(limiter limit.Limiter, body *fields) (_ []byte, err error) {
	const step, copies = 64 << 10, 6
	var r io.Reader
	switch algorithm := body.byte(); algorithm {
	case 0:
		return body.rest, nil
	case zipCompression:
		r = flate.NewReader(bytes.NewReader(body.rest))
	case zlibCompression:
		r, err = zlib.NewReader(bytes.NewReader(body.rest))
	default:
		return nil, unsupportedCompression()
	}
	var content bytes.Buffer
	for err == nil {
		if err := limiter.Reserve(copies * int64(content.Len())); err != nil {
			return nil, err
		}
		_, err = io.CopyN(&content, r, step)
	}
	if err != io.EOF {
		return nil, corrupt()
	}
	return content.Bytes(), nil
}
