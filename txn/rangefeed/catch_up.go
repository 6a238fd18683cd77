package rangefeed

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/txn"
)

// A history scan returns changes in the order of their keys, but the feed needs them in the order of their timestamps.
// It therefore sorts a window of time in memory. If a window does not fit, the scan halves it and continues, and the
// rest is read again for the next window. A timestamp that does not fit by itself needs no sorting, and is streamed.

// pageBytes is the size of one read of the history.
const pageBytes = 256 << 10

// window holds the changes above the resolved timestamp and up to until.
type window struct {
	until   hlc.Timestamp
	changes []kvpb.Change
	// large, if it follows until, is a timestamp whose changes do not fit in memory.
	large hlc.Timestamp
}

// catchUp delivers the changes up to a timestamp or to the feed's end from the history.
func (f *feed) catchUp(ctx context.Context, until hlc.Timestamp) error {
	until, err := f.limit(ctx, until)
	for err == nil && f.resolved.Less(until) {
		err = f.deliverWindow(ctx, &window{until: until})
	}
	return err
}

func (f *feed) deliverWindow(ctx context.Context, w *window) error {
	defer f.releaseAll()
	delivered := make(map[version]bool, len(f.delivered))
	for _, v := range f.delivered {
		delivered[v] = true
	}
	err := scan(ctx, &f.Config, f.resolved, &w.until, func(c *kvpb.Change) error {
		if len(delivered) > 0 && delivered[version{string(c.Key), c.Timestamp}] {
			return nil
		}
		for c.Timestamp.LessEq(w.until) && !f.reserve(sizeOf(*c)) {
			f.release(w.halve(c.Timestamp))
		}
		if c.Timestamp.LessEq(w.until) {
			// The copies keep a change from pinning the whole page, most of which may be dropped.
			c.Key, c.Value, c.Previous = bytes.Clone(c.Key), bytes.Clone(c.Value), bytes.Clone(c.Previous)
			w.changes = append(w.changes, *c)
		}
		return nil
	})
	if err != nil {
		return err
	}
	slices.SortFunc(w.changes, compareChanges)
	if err := f.deliverSorted(ctx, w.changes); err != nil {
		return err
	}
	if !w.large.IsEmpty() && w.large.Prev() == w.until {
		w.until, w.changes = w.large, nil
		f.releaseAll()
		if err := f.OnChanges(ctx, At(&f.Config, w.large)); err != nil {
			return err
		}
	}
	return f.resolve(ctx, w.until)
}

// halve drops the later half of the window, which is about to receive a change at next. It returns the bytes freed.
func (w *window) halve(next hlc.Timestamp) (freed int64) {
	times := []hlc.Timestamp{next}
	for i := range w.changes {
		times = append(times, w.changes[i].Timestamp)
	}
	slices.SortFunc(times, hlc.Timestamp.Compare)
	last := times[len(times)-1]
	w.until = times[(len(times)-1)/2]
	if w.until == last {
		w.until, w.large = last.Prev(), last
	}
	w.changes = slices.DeleteFunc(w.changes, func(c kvpb.Change) bool {
		if c.Timestamp.LessEq(w.until) {
			return false
		}
		freed += sizeOf(c)
		return true
	})
	return freed
}

// Scan visits the changes of a span in (since, until] in no particular order. It reads each once and holds only a page.
// until must not be in the future. The errors are those of Run.
func Scan(
	ctx context.Context, db *txn.DB, span kvpb.Span, since, until hlc.Timestamp, visit func(*kvpb.Change) error,
) error {
	return scan(ctx, &Config{DB: db, Spans: []kvpb.Span{span}}, since, &until, visit)
}

// scan visits the changes of c.Spans in (since, *until] in no particular order, but by key if that is one timestamp.
// visit may lower *until, and may then still see later changes.
func scan(
	ctx context.Context, c *Config, since hlc.Timestamp, until *hlc.Timestamp, visit func(*kvpb.Change) error,
) error {
	for _, span := range c.Spans {
		// The versions of a key arrive newest first, so each is the previous value of the one before. The oldest
		// needs a lookup.
		var newer kvpb.Change
		for e := (txn.Export{Span: span, Since: since, Origins: true}); !e.Done() && since.Less(*until); {
			var rows []kvpb.KeyValue
			e.Until = *until
			if err := Retry(ctx, func() (err error) {
				rows, err = c.DB.Export(ctx, &e, pageBytes, nil)
				return err
			}); err != nil {
				return err
			}
			var oldest []kvpb.Change
			for _, row := range rows {
				value, origin, err := mvcc.DecodeVersion(row.Value)
				if err == nil && bytes.Equal(row.Key, newer.Key) {
					newer.Previous = value
					err = visit(&newer)
				} else if newer.Key != nil {
					oldest = append(oldest, newer)
				}
				if err != nil {
					return err
				}
				newer = kvpb.Change{Key: row.Key, Value: value, Timestamp: row.Timestamp, Origin: origin}
			}
			if e.Done() && newer.Key != nil {
				oldest = append(oldest, newer)
			}
			if err := visitWithPrevious(ctx, c.DB, oldest, since, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

// maxLookups is the number of previous values that one batch reads.
const maxLookups = 256

// visitWithPrevious visits changes after it has read their keys' values at a timestamp.
func visitWithPrevious(
	ctx context.Context, db *txn.DB, changes []kvpb.Change, at hlc.Timestamp, visit func(*kvpb.Change) error,
) error {
	for len(changes) > 0 {
		b := &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: at, GetBytes: pageBytes, Mode: kvpb.ModeCoarse}}
		for _, c := range changes[:min(len(changes), maxLookups)] {
			b.Requests = append(b.Requests, kvpb.Request{Kind: kvpb.Get, Key: c.Key})
		}
		response, err := send(ctx, db, b)
		if err != nil {
			return err
		}
		if response.Responses[0].Resume != nil {
			return errors.New("rangefeed: a batch of lookups made no progress")
		}
		for i := 0; i < len(b.Requests) && response.Responses[i].Resume == nil; i++ {
			c := changes[0]
			c.Previous, changes = response.Responses[i].Value, changes[1:]
			if err := visit(&c); err != nil {
				return err
			}
		}
	}
	return nil
}
