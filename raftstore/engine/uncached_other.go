//go:build !linux

package engine

import "github.com/cockroachdb/pebble/v2/vfs"

// The page cache hints are implemented only for Linux.

func setDirect(vfs.File)  {}
func dropCached(vfs.File) {}
