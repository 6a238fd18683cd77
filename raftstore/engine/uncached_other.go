//go:build !linux

package engine

import "github.com/cockroachdb/pebble/v2/vfs"

// Only Linux is asked to spare its cache.

func setDirect(vfs.File)  {}
func dropCached(vfs.File) {}
