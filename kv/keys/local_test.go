package keys

import (
	"bytes"
	"testing"
)

// TestDecodeRangeLocal checks that the kind of a key does not depend on the bytes of its global key.
func TestDecodeRangeLocal(t *testing.T) {
	global, id := bytes.Repeat([]byte("t\x00"), 20), [16]byte{1}
	for want, local := range map[byte][]byte{
		KindTxnRecord: TxnRecord(global, id), KindAbortSpan: AbortSpanKey(global, id),
		KindPersistedLock: PersistedLock(global, id, 1, 9), 'g': GCThreshold(global), 'm': MergeMark(global, 7),
	} {
		if key, kind, err := DecodeRangeLocal(local); !bytes.Equal(key, global) || kind != want || err != nil {
			t.Errorf("%q: got key %q of kind %q, and error %v", want, key, kind, err)
		}
	}
}
