package engine

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// checkpointCacheBytes only needs to hold index blocks, because each data block is read once.
const checkpointCacheBytes = 1 << 20

// Checkpoint returns a read-only view of the flushed and ingested data in some spans of the state engine. It is meant
// for one large sequential read, and bypasses both the block cache and the page cache. It consists of hard links to the
// SSTables in dir, which must not exist and which Close removes.
func (e *Engines) Checkpoint(dir string, spans []pebble.KeyRange) (*Checkpoint, error) {
	restricted := make([]pebble.CheckpointSpan, len(spans))
	for i, s := range spans {
		restricted[i] = pebble.CheckpointSpan(s)
	}
	if err := e.State.db.Checkpoint(dir, pebble.WithRestrictToSpans(restricted)); err != nil {
		e.noteLostFiles()
		return nil, err
	}
	o := e.stateOptions(e.options)
	o.FS, o.Cache, o.CacheSize = &directFS{FS: e.FS}, nil, checkpointCacheBytes
	o.ReadOnly, o.DisableTableStats = true, true
	o.Local.ReadaheadConfig = objstorageprovider.NewReadaheadConfig()
	o.Local.ReadaheadConfig.Set(objstorageprovider.NoReadahead, objstorageprovider.NoReadahead)
	db, err := pebble.Open(dir, o)
	if err != nil {
		e.noteLostFiles()
		return nil, errors.Join(err, e.FS.RemoveAll(dir))
	}
	return &Checkpoint{DB: db, engines: e, fs: o.FS, dir: dir}, nil
}

// noteLostFiles looks for SSTables that are missing or truncated. They make a checkpoint fail, but Pebble does not
// report that as corruption.
func (e *Engines) noteLostFiles() {
	files, _ := e.filesOf(e.State.db, stateDir)
	for _, f := range files {
		file, err := e.FS.Open(f.path) // This checks the footer.
		if err == nil {
			_ = file.Close()
		} else if e.Scrub(&f, unpaced) != nil {
			return
		}
	}
}

// Checkpoint is a Reader with its own directory of SSTables. See Engines.Checkpoint.
type Checkpoint struct {
	*pebble.DB
	engines *Engines
	fs      vfs.FS
	dir     string
}

// Close removes the checkpoint.
func (c *Checkpoint) Close() error { return errors.Join(c.DB.Close(), c.fs.RemoveAll(c.dir)) }
