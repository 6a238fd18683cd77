package retention

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

func TestThreshold(t *testing.T) {
	const hour = time.Hour
	now := hlc.Timestamp{WallTime: int64(1000 * hour)}
	ago := func(d time.Duration) hlc.Timestamp { return hlc.Timestamp{WallTime: now.WallTime - int64(d)} }
	table := func(from, to uint32) kvpb.Span { return kvpb.Span{Key: keys.Table(from), EndKey: keys.Table(to)} }
	part := kvpb.Span{Key: append(keys.Table(7), 1, 5), EndKey: append(keys.Table(7), 1, 9)}
	live, over := time.Unix(0, now.WallTime+1), time.Unix(0, now.WallTime)
	for name, test := range map[string]struct {
		span        kvpb.Span
		protections []Protection
		want        hlc.Timestamp
	}{
		"no table has its own TTL":     {span: table(20, 30), want: ago(hour)},
		"one table with a shorter one": {span: part, want: ago(10 * time.Minute)},
		"all of it":                    {span: table(7, 8), want: ago(10 * time.Minute)},
		"a shorter one among others":   {span: table(7, 9), want: ago(hour)},
		"a longer one among others":    {span: table(7, 12), want: ago(4 * hour)},
		"the whole key space":          {span: kvpb.Span{Key: keys.Min, EndKey: keys.Max}, want: ago(4 * hour)},
		"protected": {
			span:        part,
			protections: []Protection{{Spans: []kvpb.Span{table(7, 8)}, Timestamp: ago(9 * hour), Expires: live}},
			want:        ago(9 * hour),
		},
		"protected later than it is kept": {
			span:        part,
			protections: []Protection{{Spans: []kvpb.Span{table(7, 8)}, Timestamp: ago(time.Minute), Expires: live}},
			want:        ago(10 * time.Minute),
		},
		"the protection is over": {
			span:        part,
			protections: []Protection{{Spans: []kvpb.Span{table(7, 8)}, Timestamp: ago(9 * hour), Expires: over}},
			want:        ago(10 * time.Minute),
		},
		"the protection is of something else": {
			span:        part,
			protections: []Protection{{Spans: []kvpb.Span{table(8, 9)}, Timestamp: ago(9 * hour), Expires: live}},
			want:        ago(10 * time.Minute),
		},
		"the oldest of several protections": {
			span: part,
			protections: []Protection{
				{Spans: []kvpb.Span{part}, Timestamp: ago(2 * hour), Expires: live},
				{Spans: []kvpb.Span{part}, Timestamp: ago(3 * hour), Expires: live},
			},
			want: ago(3 * hour),
		},
		"protected since before there was time": {
			span: part, protections: []Protection{{Spans: []kvpb.Span{part}, Expires: live}},
		},
	} {
		p := Policy{
			Default:     hour,
			Tables:      []TableTTL{{table(7, 8).Bounds(), 10 * time.Minute}, {table(10, 11).Bounds(), 4 * hour}},
			Protections: test.protections,
		}
		if got := p.Threshold(test.span.Bounds(), now); got != test.want {
			t.Errorf("%s: %s ago", name, time.Duration(now.WallTime-got.WallTime))
		}
	}
}
