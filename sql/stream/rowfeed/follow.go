package rowfeed

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/txn/rangefeed"
)

// Follower describes a call of Schema.Follow. Its fields have the meaning of those in rangefeed.Config.
type Follower struct {
	// Spans must lie within the schema's.
	Spans []kvpb.Span
	// Since must not be below the schema's timestamp.
	Since         hlc.Timestamp
	Ordered       bool
	Lag, Interval time.Duration
	// Until, which may be nil, returns the last timestamp to deliver, or an empty one if that is not known yet.
	Until func() hlc.Timestamp
	// OnChanges receives the timestamp of all changes if the feed is ordered.
	OnChanges  func(context.Context, hlc.Timestamp, Changes) error
	OnResolved func(context.Context, hlc.Timestamp) error
}

// Follow delivers the changes below the next schema change that affects the stream, and returns the timestamp of that
// change. It returns an empty timestamp if it reaches Until first. The error is 72000 if the history is not retained.
func (s *Schema) Follow(ctx context.Context, f Follower) (changed hlc.Timestamp, _ error) {
	w := &schemaWatch{schema: s, image: s.image, checked: s.At}
	var looked time.Time
	err := rangefeed.Run(ctx, rangefeed.Config{
		DB: s.source.DB, Memory: s.source.Memory, Spans: f.Spans, Since: f.Since,
		Ordered: f.Ordered, Lag: f.Lag, Interval: f.Interval, OnResolved: f.OnResolved,
		OnChanges: func(ctx context.Context, b rangefeed.Batch) error { return f.OnChanges(ctx, b.At, s.decoded(b)) },
		End: func(ctx context.Context, upTo hlc.Timestamp) (until hlc.Timestamp, err error) {
			if f.Until != nil {
				until = f.Until()
			}
			// Looking ahead saves calls. An unordered feed looks at the present, because the rows of a new index would
			// otherwise wait for the resolved timestamp.
			upTo = cmp.Or(until, upTo)
			if w.checked.Less(upTo) || (!f.Ordered && time.Since(looked) >= f.Interval) {
				ahead := s.source.DB.Clock().Now()
				looked = time.Now()
				if f.Ordered {
					ahead = ahead.Add(-f.Lag)
				}
				changed, err = w.advance(ctx, cmp.Or(until, upTo.Max(ahead)).Max(w.checked))
			}
			if !changed.IsEmpty() {
				return changed.Prev(), err
			}
			return until, err
		},
	})
	return changed, explain(err)
}

func (s *Schema) decoded(b rangefeed.Batch) Changes {
	return func(ctx context.Context, visit func(*Change) error) error {
		return explain(b.Each(ctx, func(c *kvpb.Change) error { return s.tableOf(c.Key).report(ctx, c, visit) }))
	}
}

// schemaWatch looks for the next schema change that affects a stream.
type schemaWatch struct {
	schema  *Schema
	image   catalog.Image // as of checked
	checked hlc.Timestamp
}

// advance returns the timestamp of the first such change up to until, or an empty one if there is none.
func (w *schemaWatch) advance(ctx context.Context, until hlc.Timestamp) (changed hlc.Timestamp, _ error) {
	source, found := w.schema.source, false
	if err := rangefeed.Retry(ctx, func() (err error) {
		found, err = source.Catalog.ChangedSince(ctx, w.checked, until)
		return err
	}); err != nil {
		return changed, err
	}
	if !found {
		w.checked = until
		return changed, nil
	}
	errFound := errors.New("the schema has changed")
	err := rangefeed.Run(ctx, rangefeed.Config{
		DB: source.DB, Memory: source.Memory, Spans: []kvpb.Span{catalog.DescriptorSpan()},
		Since: w.checked, Until: until, Ordered: true,
		OnResolved: func(context.Context, hlc.Timestamp) error { return nil },
		OnChanges: func(ctx context.Context, b rangefeed.Batch) error {
			affected, err := w.apply(ctx, b)
			if affected && err == nil {
				changed, err = b.At, errFound
			}
			return err
		},
	})
	if errors.Is(err, errFound) {
		return changed, nil
	}
	w.checked = until
	return changed, err
}

// apply applies the descriptors of one transaction to the image, and reports whether they affect the stream.
func (w *schemaWatch) apply(ctx context.Context, b rangefeed.Batch) (affected bool, err error) {
	var rows []kvpb.KeyValue
	if err := b.Each(ctx, func(c *kvpb.Change) error {
		rows = append(rows, kvpb.KeyValue{Key: c.Key, Value: c.Value, Timestamp: c.Timestamp})
		return nil
	}); err != nil {
		return false, err
	}
	var changed []catalog.Descriptor
	if w.image, changed, err = w.image.With(rows); err != nil {
		return false, err
	}
	scope := &w.schema.scope
	changed = slices.DeleteFunc(changed, func(d catalog.Descriptor) bool {
		return d.Head().ID != scope.Database && catalog.DatabaseOf(d) != scope.Database
	})
	if len(changed) == 0 {
		return false, nil
	}
	if w.image.Get(scope.Database) == nil || len(catalog.Only[*catalog.Type](changed)) > 0 {
		return true, nil
	}
	// An error is reported by Next, after all earlier changes have been delivered.
	selections, err := scope.selectIn(w.image)
	return err != nil || fingerprint(w.image, selections) != w.schema.fingerprint, nil
}
