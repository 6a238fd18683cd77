package archive

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/json"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/cairndb/cairn/sql/bulkio/objectstore"
)

// Key is the secret of the backups in a chain.
type Key []byte

// keyIterations is the number of PBKDF2 iterations that OWASP's Password Storage Cheat Sheet recommends for SHA-256.
const keyIterations = 600_000

// DeriveKey returns the key for a passphrase, or nil if the passphrase is empty. It takes about 0.1 s.
func DeriveKey(passphrase string, salt []byte) (Key, error) {
	if passphrase == "" {
		return nil, nil
	}
	return pbkdf2.Key(sha256.New, passphrase, salt, keyIterations, sha256.Size)
}

// sign returns an HMAC of data, which differs for each purpose.
func (k Key) sign(purpose string, data []byte) []byte {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(purpose + "\x00"))
	mac.Write(data)
	return mac.Sum(nil)
}

// cipherOf returns the cipher for a file. Each file has its own key, so that random nonces cannot collide.
func (k Key) cipherOf(name string) (cipher.AEAD, error) {
	block, err := aes.NewCipher(k.sign("file", []byte(name)))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Block refers to a part of a file.
type Block struct {
	Offset int64  `json:"offset"`
	Length int64  `json:"length"`
	SHA256 []byte `json:"sha256"`
}

// maxBlockBytes limits the size of a block, so that a forged one cannot exhaust the memory.
const maxBlockBytes = 1 << 30

// blockWriter builds a file in memory.
type blockWriter struct {
	archive Archive
	name    string
	data    appender
	encoder *zstd.Encoder
	// start is the offset of the current block, and pending its size before compression.
	start, pending int
}

// appender is an io.Writer that appends to a slice.
type appender []byte

func (a *appender) Write(p []byte) (int, error) {
	*a = append(*a, p...)
	return len(p), nil
}

// fileBuffers saves most of a backup's allocations, and so the garbage collections that would slow down clients.
var fileBuffers = sync.Pool{New: func() any { return new(appender) }}

// write adds to the current block. It compresses as it goes, so that no call occupies a processor for long.
func (w *blockWriter) write(p []byte) (err error) {
	if w.encoder == nil {
		w.data = *fileBuffers.Get().(*appender)
		if w.encoder, err = zstd.NewWriter(&w.data, zstd.WithEncoderLevel(zstd.SpeedFastest),
			zstd.WithEncoderCRC(false), zstd.WithWindowSize(blockBytes), zstd.WithEncoderConcurrency(1)); err != nil {
			return err
		}
	}
	w.pending += len(p)
	_, err = w.encoder.Write(p)
	return err
}

// endBlock completes and encrypts the current block, which must not be empty.
func (w *blockWriter) endBlock() (Block, error) {
	if err := w.encoder.Close(); err != nil {
		return Block{}, err
	}
	if w.archive.Key != nil {
		c, err := w.archive.Key.cipherOf(w.name)
		if err != nil {
			return Block{}, err
		}
		w.data = c.Seal(w.data[:w.start], nil, w.data[w.start:], nil)
	}
	sum := sha256.Sum256(w.data[w.start:])
	b := Block{Offset: int64(w.start), Length: int64(len(w.data) - w.start), SHA256: sum[:]}
	w.start, w.pending = len(w.data), 0
	w.encoder.Reset(&w.data)
	return b, nil
}

// readBlock returns the verified data of a block. It reuses the memory of buffer.
func (a Archive) readBlock(ctx context.Context, name string, b Block, buffer []byte) ([]byte, error) {
	if b.Offset < 0 || b.Length <= 0 || b.Length > maxBlockBytes {
		return nil, a.damaged(name, "has an invalid block")
	}
	data, err := a.Store.Read(ctx, name, b.Offset, b.Length)
	switch sum := sha256.Sum256(data); {
	case objectstore.IsMissing(err):
		return nil, a.damaged(name, "is missing, or cannot be seen from every node")
	case err != nil:
		return nil, err
	case int64(len(data)) < b.Length:
		return nil, a.damaged(name, "is truncated")
	case !bytes.Equal(sum[:], b.SHA256):
		return nil, a.damaged(name, "has a wrong checksum")
	}
	if a.Key != nil {
		c, err := a.Key.cipherOf(name)
		if err != nil {
			return nil, err
		}
		if data, err = c.Open(data[:0], nil, data, nil); err != nil {
			return nil, a.damaged(name, "cannot be decrypted")
		}
	}
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxBlockBytes))
	if err != nil {
		return nil, err
	}
	defer d.Close()
	if data, err = d.DecodeAll(data, buffer[:0]); err != nil {
		return nil, a.damaged(name, "cannot be decompressed")
	}
	return data, nil
}

// Trailer refers to the last block of a file, which holds JSON.
type Trailer struct {
	Name string `json:"name"`
	Block
}

// Size returns the size of the whole file in bytes.
func (t Trailer) Size() int64 { return t.Offset + t.Length }

// finish appends the trailer and stores the file.
func (w *blockWriter) finish(ctx context.Context, trailer any) (Trailer, error) {
	data, err := json.Marshal(trailer)
	if err == nil {
		err = w.write(data)
	}
	if err != nil {
		return Trailer{}, err
	}
	block, err := w.endBlock()
	if err != nil {
		return Trailer{}, err
	}
	if err = w.archive.Store.Put(ctx, w.name, w.data); err == nil { // A failed request may still be reading the data.
		fileBuffers.Put(new(w.data[:0]))
	}
	return Trailer{w.name, block}, err
}

func (a Archive) readTrailer(ctx context.Context, t Trailer, value any) error {
	data, err := a.readBlock(ctx, t.Name, t.Block, nil)
	if err == nil && json.Unmarshal(data, value) != nil {
		return a.damaged(t.Name, "is malformed")
	}
	return err
}
