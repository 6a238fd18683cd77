// Package objectstore reads and writes the files of backups, imports and exports. A location is a directory on the
// nodes or a prefix in an S3-compatible bucket:
//
//	/var/backups/shop
//	file:///var/backups/shop
//	s3://bucket/shop?endpoint=https://host:9000&region=R&access_key_id=ID&secret_access_key=KEY
//
// Errors are of type *pgerror.Error, and never contain credentials. The SQLSTATE is 58P01 if a file does not exist,
// 42501 if access is denied, 58000 if the failure may be temporary, and otherwise 58030.
package objectstore

import (
	"context"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Store is a location. The names of its files are relative, with slashes. It is safe for concurrent use.
type Store interface {
	// Put creates or replaces a file atomically and durably.
	Put(ctx context.Context, name string, data []byte) error
	// Read returns length bytes of a file from an offset, or fewer if the file ends before. length must be positive.
	Read(ctx context.Context, name string, offset, length int64) ([]byte, error)
	// List returns the direct contents of a directory, sorted by name. The directory "" is the location itself, and
	// one that does not exist is empty.
	List(ctx context.Context, directory string) ([]Entry, error)
	// Delete removes a file, if it exists.
	Delete(ctx context.Context, name string) error
	// Parent splits off the last element of the location, which is empty at the root. The result need not be closed.
	Parent() (parent Store, name string)
	// String returns the location without credentials.
	String() string
	// Close releases idle connections.
	Close()
}

// Entry is a file or a directory.
type Entry struct {
	Name        string // without the name of the listed directory
	Size        int64
	IsDirectory bool
}

// Open returns the store at a location, without accessing it. The error is 22023 if the location is malformed, and
// 0A000 for an unknown scheme.
func Open(location string) (Store, error) {
	if strings.HasPrefix(location, "/") {
		return directory(filepath.Clean(location)), nil
	}
	u, err := url.Parse(location)
	switch {
	case err != nil || u.Scheme == "" || u.Opaque != "":
		return nil, invalid("It is neither an absolute path nor a URL.")
	case u.User != nil || u.Fragment != "":
		return nil, invalid("It must not have a user name or a fragment.")
	case u.Scheme == "s3":
		return openBucket(u)
	case u.Scheme != "file":
		return nil, pgerror.Unsupported("storage of the kind \"" + u.Scheme + "\"").WithHint(usage)
	case u.Host != "" || u.Path == "" || u.RawQuery != "":
		return nil, invalid("A file URL has three slashes and no parameters.")
	}
	return directory(filepath.Clean(u.Path)), nil
}

const usage = "Use an absolute path on the nodes, such as /var/backups/shop, or a URL such as s3://bucket/shop."

func invalid(format string, arguments ...any) error {
	return pgerror.New(pgerror.InvalidParameterValue, "invalid storage location").
		WithDetail(format, arguments...).WithHint(usage)
}

// IsMissing reports whether err says that a file does not exist.
func IsMissing(err error) bool { return err != nil && pgerror.Code(err) == pgerror.UndefinedFile }

// CheckShared returns error 55000 unless this node sees a file that the coordinator of a job has written.
func CheckShared(ctx context.Context, s Store, marker string) error {
	_, err := s.Read(ctx, marker, 0, 1)
	if IsMissing(err) {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"%s is not the same storage on all nodes, or its files were deleted during the job", s).
			WithHint("Mount a network file system at this path on every node, or use S3.")
	}
	return err
}
