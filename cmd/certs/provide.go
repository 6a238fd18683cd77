package certs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// providedLifetime is long, because no operator has chosen to look after these certificates.
const providedLifetime = 10 * 365 * 24 * time.Hour

// Provide creates a directory with the certificates of a new CA, unless it exists: one that all nodes on the given
// hosts share, and the administrator's. The CA's key is in the subdirectory ca. finish may change the files before
// they appear. They appear all at once, so several processes may call Provide together.
func Provide(dir string, hosts []string, finish func(dir string) error) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	draft, err := os.MkdirTemp(filepath.Dir(filepath.Clean(dir)), ".certs-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(draft)
	authorityDir, request := filepath.Join(draft, authorityFile), Request{Dir: draft, Lifetime: providedLifetime}
	if err := CreateAuthority(Request{Dir: authorityDir, Lifetime: providedLifetime}); err != nil {
		return err
	}
	a, err := LoadAuthority(authorityDir)
	if err != nil {
		return err
	}
	hosts = slices.Compact(slices.Sorted(slices.Values(hosts)))
	if err := errors.Join(a.CreateNode(request, hosts), a.CreateClient(request, Administrator)); err != nil {
		return err
	}
	if err := finish(draft); err != nil {
		return err
	}
	if err := os.Rename(draft, dir); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}
