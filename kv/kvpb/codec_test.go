package kvpb

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/test/harness/tier"
)

// fill sets every field of v to a random non-zero value, so that a round trip detects any field that is not encoded.
func fill(r *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int32, reflect.Int64:
		n := r.Int64N(1<<31-1) + 1
		if r.IntN(2) == 0 {
			n = -n
		}
		v.SetInt(n)
	case reflect.Uint8:
		v.SetUint(uint64(r.IntN(100)) + 1)
	case reflect.Uint64:
		v.SetUint(r.Uint64() | 1)
	case reflect.Float64:
		v.SetFloat(r.Float64() + 1)
	case reflect.String:
		v.SetString(string('a' + rune(r.IntN(26))))
	case reflect.Array:
		for i := range v.Len() {
			fill(r, v.Index(i))
		}
	case reflect.Slice:
		n := 1 + r.IntN(200)
		if v.Type().Elem().Kind() != reflect.Uint8 {
			n = 1 + r.IntN(3)
		}
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(r, v.Index(i))
		}
	case reflect.Pointer:
		if v.Type() == reflect.TypeFor[*Buffer]() || v.Type() == reflect.TypeFor[*Copy]() {
			return // Request.Buffer and Request.Copy are never encoded.
		}
		v.Set(reflect.New(v.Type().Elem()))
		fill(r, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(r, v.Field(i))
			}
		}
		switch m := v.Addr().Interface().(type) {
		case *Header:
			m.Mode = Mode(r.IntN(int(ModeInvalid)))
			m.Changes = m.Mode.AllowsChanges()
		case *Request:
			m.operand = r.Int64() | 1
		}
	default:
		panic("no random value for " + v.Type().String())
	}
}

type message interface {
	Append([]byte) []byte
	Unmarshal([]byte) error
}

// details returns a zero value of each alternative of Error.Detail.
func details() []message {
	return []message{
		new(NotLeaseholderError), new(RangeNotFoundError), new(RangeKeyMismatchError), new(WriteTooOldError),
		new(UncertaintyError), new(TransactionRetryError), new(TransactionAbortedError), new(TransactionStatusError),
		new(TransactionPushError), new(LockNotAvailableError), new(ConditionFailedError), new(AmbiguousResultError),
		new(UnavailableError), new(StoreFullError), new(BatchTimestampBeforeGCError), new(RequestError),
	}
}

// TestGoldenEncodings pins the bytes that nodes store and send. Each paragraph of the file has a type, its
// encoding and its value. An error is encoded as the Detail of an Error.
func TestGoldenEncodings(t *testing.T) {
	types := map[string]reflect.Type{}
	for _, m := range append(details(), new(RangeDescriptor), new(Transaction), new(BatchRequest), new(BatchResponse),
		new(ResolveArgs), new(KeyValue)) {
		types[reflect.TypeOf(m).Elem().Name()] = reflect.TypeOf(m).Elem()
	}
	golden, err := os.ReadFile("testdata/golden")
	if err != nil {
		t.Fatal(err)
	}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(golden)), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		name, encoded, value := lines[0], lines[1], lines[2]
		want := reflect.New(types[name]).Interface().(message)
		if err := json.Unmarshal([]byte(value), want); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if b, ok := want.(*BatchRequest); ok { // Package json cannot set an unexported field.
			var operands struct{ Requests []struct{ Delta int64 } }
			_ = json.Unmarshal([]byte(value), &operands)
			b.Requests[0].operand = operands.Requests[0].Delta
		}
		if detail, ok := want.(error); ok {
			want = &Error{Detail: detail, Index: -1}
		}
		b := want.Append(nil)
		if hex.EncodeToString(b) != encoded {
			t.Errorf("%s is encoded as %x, want %s", name, b, encoded)
		}
		got := reflect.New(reflect.TypeOf(want).Elem()).Interface().(message)
		if err := got.Unmarshal(b); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is decoded as %+v, %v, want %+v", name, got, err, want)
		}
	}
}

func TestForeignErrorIsSentAsText(t *testing.T) {
	e := Error{Detail: errors.New("text"), Index: 2, Txn: &Transaction{Name: "t"}, Now: hlc.Timestamp{WallTime: 5}}
	b := e.Append(nil)
	if want := "080412050a001201741a080500000000000000220474657874"; hex.EncodeToString(b) != want {
		t.Errorf("encoded as %x, want %s", b, want)
	}
	e.Detail = &RequestError{Message: "text"}
	var got Error
	if err := got.Unmarshal(b); err != nil || !reflect.DeepEqual(got, e) {
		t.Errorf("decoded as %+v, %v", got, err)
	}
}

func TestEveryFieldRoundTrips(t *testing.T) {
	r := rand.New(rand.NewPCG(tier.Seed(t), 2))
	for range 50 {
		messages := []message{
			new(BatchRequest), new(BatchResponse), new(RangeDescriptor), new(Transaction), new(RangeStatistics),
		}
		for _, m := range append(messages, details()...) {
			fill(r, reflect.ValueOf(m).Elem())
			got := reflect.New(reflect.TypeOf(m).Elem()).Interface().(message)
			if err := got.Unmarshal(m.Append(nil)); err != nil {
				t.Fatalf("%T: %v", m, err)
			}
			if !reflect.DeepEqual(m, got) {
				t.Fatalf("%T: sent %+v, got %+v", m, m, got)
			}
			if d, ok := m.(error); ok {
				e := &Error{Detail: d, Index: -1}
				var back Error
				if err := back.Unmarshal(e.Append(nil)); err != nil || !reflect.DeepEqual(e, &back) {
					t.Fatalf("%T within Error: %v %+v", m, err, back)
				}
			}
		}
	}
}

func TestNilAndEmptyValuesAreDistinct(t *testing.T) {
	in := &Request{Kind: ConditionalPut, Key: []byte("k"), Value: []byte{}}
	var out Request
	if err := out.Unmarshal(in.Append(nil)); err != nil {
		t.Fatal(err)
	}
	if out.Value == nil || out.Expected != nil {
		t.Fatalf("value %v, expected %v", out.Value, out.Expected)
	}
}

func FuzzUnmarshalNeverPanics(f *testing.F) {
	f.Add((&BatchRequest{Requests: []Request{{Kind: Get, Key: []byte("k")}}}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		new(BatchRequest).Unmarshal(b)
		new(BatchResponse).Unmarshal(b)
		new(Error).Unmarshal(b)
		new(Provisional).Unmarshal(b)
		new(HeldLock).Unmarshal(b)
		NextPair(b)
		FilterTrail(b, func(int32) bool { return true })
	})
}

func BenchmarkBatchRequest(b *testing.B) {
	m := &BatchRequest{
		Header:   Header{Txn: &Transaction{TxnMeta: TxnMeta{ID: TxnID{1}, Key: []byte("key")}}},
		Requests: []Request{{Kind: Get, Key: []byte("some key")}},
	}
	var buffer []byte
	b.ReportAllocs()
	for b.Loop() {
		buffer = m.Append(buffer[:0])
		if err := new(BatchRequest).Unmarshal(buffer); err != nil {
			b.Fatal(err)
		}
	}
}
