// Package archive defines the format of backups, and reads and writes it. It needs no cluster.
//
// A location holds any number of backups of one scope. Each has an ID that sorts by time:
//
//	manifests/<id>.json    the Manifest, in plain text; it is written last and deleted first
//	data/<id>/started      written first, so that each node can check that it sees the same storage
//	data/<id>/claim-<mark> written before the manifest, in case two copies of a cluster finish the same job
//	data/<id>/<name>.data  data files, and one file with the Contents
//	archive/<cluster>/     the same two directories for each Segment of a continuous archive
//
// A data file is a sequence of blocks of MVCC versions, followed by a block that indexes them. Each block is compressed
// with zstd, and encrypted with AES-256-GCM if the backup has a passphrase. Every reference to a block has its SHA-256,
// so the manifest's checksum, and its signature if there is a passphrase, cover every byte of the backup:
//
//	Manifest → Contents → the index of each file → blocks
//
// Damage and missing files cause SQLSTATE XX001, an incompatible format 0A000, and a wrong passphrase 28P01.
package archive

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"

	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Archive gives access to the backups at a location. It is safe for concurrent use.
type Archive struct {
	Store objectstore.Store
	// Key encrypts the blocks. It is nil if they are not encrypted.
	Key Key
}

// pathOf returns the place of a backup or a segment in one of the two directories.
func pathOf(directory, id string) string {
	if cluster, name, ok := strings.Cut(id, "/"); ok {
		return "archive/" + cluster + "/" + directory + "/" + name
	}
	return directory + "/" + id
}

func directoryOf(id string) string { return pathOf("data", id) }

// newFileName returns a name that no other attempt of the same task uses.
func newFileName(id string) string {
	return directoryOf(id) + "/" + strings.ToLower(rand.Text()) + ".data"
}

func markerOf(id string) string { return directoryOf(id) + "/started" }

// Begin marks the start of a backup.
func (a Archive) Begin(ctx context.Context, id string) error {
	return a.Store.Put(ctx, markerOf(id), []byte(id+"\n"))
}

// CheckBegun returns error 55000 unless this node sees the mark of Begin.
func (a Archive) CheckBegun(ctx context.Context, id string) error {
	return objectstore.CheckShared(ctx, a.Store, markerOf(id))
}

// CheckCommitted returns error 55000 unless this node sees the manifest of a backup.
func (a Archive) CheckCommitted(ctx context.Context, id string) error {
	return objectstore.CheckShared(ctx, a.Store, manifestOf(id))
}

// ErrTaken means that a copy of the cluster has resumed the job of a backup too, and gets its ID.
var ErrTaken = errors.New("another copy of this cluster has finished the same backup")

// CheckNotTaken returns ErrTaken if the ID of m belongs to a complete backup with another mark.
func (a Archive) CheckNotTaken(ctx context.Context, m *Manifest) error {
	stored, err := a.ReadManifest(ctx, m.ID)
	if objectstore.IsMissing(err) {
		return nil
	}
	if err == nil && stored.History.Last() != m.History.Last() {
		return ErrTaken
	}
	return err
}

// ReserveID must precede the Commit of a backup. Of several calls with the same ID and different marks, at most one
// succeeds, because each announces itself before it looks for the others. Those return ErrTaken.
func (a Archive) ReserveID(ctx context.Context, m *Manifest) error {
	const prefix = "claim-"
	own := prefix + m.History.Last().String()
	if err := a.Store.Put(ctx, directoryOf(m.ID)+"/"+own, []byte("\n")); err != nil {
		return err
	}
	files, err := a.Store.List(ctx, directoryOf(m.ID))
	if err != nil {
		return err
	}
	for _, f := range files {
		if strings.HasPrefix(f.Name, prefix) && f.Name != own {
			return ErrTaken
		}
	}
	return a.CheckNotTaken(ctx, m) // Tidy removes the reservation of a complete backup.
}

// HasFiles reports whether the files of a backup or a segment seem to be present, judging by their total size.
func (a Archive) HasFiles(ctx context.Context, m *Manifest) (bool, error) {
	files, err := a.Store.List(ctx, directoryOf(m.ID))
	var size int64
	for _, f := range files {
		size += f.Size
	}
	return size >= m.Bytes, err
}

// Delete removes a backup, which may be incomplete.
func (a Archive) Delete(ctx context.Context, id string) error {
	if err := a.Store.Delete(ctx, manifestOf(id)); err != nil {
		return err
	}
	return a.deleteFiles(ctx, id, nil)
}

// deleteFiles removes the files in a backup's directory, except for those in keep.
func (a Archive) deleteFiles(ctx context.Context, id string, keep map[string]bool) error {
	files, err := a.Store.List(ctx, directoryOf(id))
	for i := 0; err == nil && i < len(files); i++ {
		if name := directoryOf(id) + "/" + files[i].Name; !keep[name] {
			err = a.Store.Delete(ctx, name)
		}
	}
	return err
}

// Tidy removes the files that a complete backup does not need: the mark of Begin, and those of repeated tasks.
func (a Archive) Tidy(ctx context.Context, m *Manifest) error {
	contents, err := a.ReadContents(ctx, m)
	if err != nil {
		return err
	}
	keep := map[string]bool{m.Contents.Name: true, contents.Catalog.Name: true}
	for _, f := range contents.Files {
		keep[f.Name] = true
	}
	return a.deleteFiles(ctx, m.ID, keep)
}

func (a Archive) damaged(name, reason string) error {
	return pgerror.Newf(pgerror.DataCorrupted, "the backup is damaged: %s/%s %s", a.Store, name, reason).
		WithHint("Replace the file from a copy, or restore to an earlier time. \"cairn backup verify\" shows which " +
			"backups are intact.")
}
