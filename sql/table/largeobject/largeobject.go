// Package largeobject reads and writes the data of large objects (chapter 35 of PostgreSQL's manual).
//
// As in PostgreSQL, the data is divided into pages of 2 KiB. A page that is missing or short stands for zeroes, unless
// it is the last one, whose end is the end of the object. Package catalog stores the owner and the privileges, and
// defines the keys. Package sql keeps each session's open descriptors and checks privileges.
//
// Besides the errors that it names, a function that reads or writes the store may return those of package txn.
package largeobject

import (
	"context"
	"encoding/binary"
	"math"
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/txn"
)

const (
	pageBytes = 2048
	// MaxBytes is the largest size of an object.
	MaxBytes = math.MaxInt32 * pageBytes
	// batchPages is the number of pages that one request reads or writes.
	batchPages = 512
)

// Data is the content of a large object in a transaction. Its methods return the errors of txn.Txn.Send.
// Offsets are in bytes, and must not be negative or exceed MaxBytes.
type Data struct {
	txn    *txn.Txn
	view   *txn.View
	prefix []byte
}

// Open returns the content of an object. Size and ReadAt see it as of view. If that is nil, they see all of the
// transaction's writes, and the commits of other transactions as of the current statement.
func Open(t *txn.Txn, view *txn.View, o *catalog.LargeObject) Data { return Data{t, view, o.Pages()} }

func (d Data) key(page int64) []byte {
	return binary.BigEndian.AppendUint32(slices.Clip(d.prefix), uint32(page))
}

// offsetOf returns the offset of the page with a key.
func offsetOf(key []byte) int64 { return int64(binary.BigEndian.Uint32(key[len(key)-4:])) * pageBytes }

// Size returns the length of the object.
func (d Data) Size(ctx context.Context) (int64, error) {
	found, err := d.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.ReverseScan, Key: d.prefix, EndKey: keys.PrefixEnd(d.prefix)}},
		MaxKeys:  1, AllWrites: d.view == nil, View: d.view,
	})
	if err != nil || len(found[0].Rows) == 0 {
		return 0, err
	}
	last := found[0].Rows[0]
	return offsetOf(last.Key) + int64(len(last.Value)), nil
}

// ReadAt copies the data at an offset into a buffer, which must be filled with zeroes and must not extend beyond Size.
func (d Data) ReadAt(ctx context.Context, buffer []byte, offset int64) error {
	if invariants.Enabled && slices.ContainsFunc(buffer, func(b byte) bool { return b != 0 }) {
		invariants.Violated("a large object is read into a buffer that is not filled with zeroes")
	}
	if len(buffer) == 0 {
		return nil
	}
	end := keys.Next(d.key((offset + int64(len(buffer)) - 1) / pageBytes))
	return d.scan(ctx, d.key(offset/pageBytes), end, func(key, page []byte) error {
		if at := offsetOf(key) - offset; at >= 0 {
			copy(buffer[at:], page)
		} else if -at < int64(len(page)) {
			copy(buffer, page[-at:])
		}
		return nil
	})
}

// WriteAt writes data at an offset, and extends the object if necessary.
func (d Data) WriteAt(ctx context.Context, data string, offset int64) error {
	for len(data) > 0 {
		batch := &txn.Batch{}
		for len(data) > 0 && len(batch.Requests) < batchPages {
			key, within := d.key(offset/pageBytes), int(offset%pageBytes)
			n := min(len(data), pageBytes-within)
			page := make([]byte, 0, within+n)
			if n < pageBytes {
				old, err := d.lockPage(ctx, key)
				if err != nil {
					return err
				}
				page = append(page, old...)
			}
			page = resized(page, max(len(page), within+n))
			copy(page[within:], data[:n])
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: key, Value: page})
			data, offset = data[n:], offset+int64(n)
		}
		if _, err := d.txn.Send(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// Truncate sets the length of the object. If that extends it, the new part consists of zeroes.
func (d Data) Truncate(ctx context.Context, size int64) error {
	pages := (size + pageBytes - 1) / pageBytes
	if err := catalog.DeleteSpan(ctx, d.txn, d.key(pages), keys.PrefixEnd(d.prefix)); err != nil || pages == 0 {
		return err
	}
	key := d.key(pages - 1)
	old, err := d.lockPage(ctx, key)
	if err != nil {
		return err
	}
	page := resized(slices.Clone(old), int(size-offsetOf(key)))
	_, err = d.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: page}}})
	return err
}

// lockPage reads a page that is about to be changed.
func (d Data) lockPage(ctx context.Context, key []byte) ([]byte, error) {
	found, err := d.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: kvpb.LockUpdate}}, AllWrites: true,
	})
	if err != nil {
		return nil, err
	}
	return found[0].Value, nil
}

// resized cuts a page off or pads it with zeroes.
func resized(page []byte, length int) []byte {
	return append(page[:min(len(page), length)], make([]byte, max(length-len(page), 0))...)
}

// EachPage calls visit for the stored pages of all large objects in a database, for pg_largeobject.
func EachPage(
	ctx context.Context, t *txn.Txn, database catalog.ID, visit func(oid catalog.ID, page int64, data []byte) error,
) error {
	prefix := catalog.LargeObjectPages(database)
	return Data{txn: t}.scan(ctx, prefix, keys.PrefixEnd(prefix), func(key, data []byte) error {
		return visit(catalog.ID(binary.BigEndian.Uint32(key[len(prefix):])), offsetOf(key)/pageBytes, data)
	})
}

func (d Data) scan(ctx context.Context, start, end []byte, visit func(key, value []byte) error) error {
	for {
		found, err := d.txn.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: start, EndKey: end}}, MaxKeys: batchPages,
			AllWrites: d.view == nil,
			View:      d.view,
		})
		if err != nil {
			return err
		}
		for _, row := range found[0].Rows {
			if err := visit(row.Key, row.Value); err != nil {
				return err
			}
		}
		if found[0].Resume == nil {
			return nil
		}
		start = found[0].Resume.Key
	}
}
