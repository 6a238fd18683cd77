package types

import (
	"encoding/json"
	"slices"
	"testing"
)

// TestMovedTypesKeepTheirStoredOIDs checks that the descriptors of earlier releases still name the same types.
func TestMovedTypesKeepTheirStoredOIDs(t *testing.T) {
	const stored = "[25,9101,9102,9103,9104,14200]"
	want := []OID{TextOID, Citext.OID, Citext.ArrayOID, VectorType.OID, VectorType.ArrayOID, HstoreOID}
	var got []OID
	if err := json.Unmarshal([]byte(stored), &got); err != nil || !slices.Equal(got, want) {
		t.Errorf("decoded %v, %v; want %v", got, err, want)
	}
	if text, err := json.Marshal(want); err != nil || string(text) != stored {
		t.Errorf("encoded %s, %v; want %s", text, err, stored)
	}
}
