//go:build integration

package main

import "testing"

// TestPatchesApply fails when a new version of Go or Pebble has changed a line that the overlay patches.
func TestPatchesApply(t *testing.T) {
	if err := write(t.TempDir()); err != nil {
		t.Fatal(err)
	}
}
