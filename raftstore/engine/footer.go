package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// footerCheckingFS refuses to open an SSTable whose footer names a format that Cairn does not write. The footer has no
// checksum. If a flipped bit turned its format into an older one, Pebble would misinterpret intact blocks, and could
// panic or return wrong data.
type footerCheckingFS struct{ vfs.FS }

// Open implements vfs.FS.
func (f *footerCheckingFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.Open(name, options...)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return file, err
	}
	if err := checkFooter(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// Unwrap implements vfs.FS.
func (f *footerCheckingFS) Unwrap() vfs.FS { return f.FS }

// checkFooter checks the end of an SSTable, which is a four-byte version and an eight-byte magic string.
func checkFooter(file vfs.File) error {
	var end [12]byte
	info, err := file.Stat()
	if err != nil || info.Size() < int64(len(end)) { // Pebble refuses such a short file.
		return err
	}
	if _, err := file.ReadAt(end[:], info.Size()-int64(len(end))); err != nil {
		return err
	}
	magic, version := formatVersion.MaxTableFormat().AsTuple()
	if binary.LittleEndian.Uint32(end[:]) != version || string(end[4:]) != magic {
		return fmt.Errorf("its footer has the unknown format %x: %w", end, pebble.ErrCorruption)
	}
	return nil
}
