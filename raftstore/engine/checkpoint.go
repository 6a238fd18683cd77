package engine

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// checkpointCacheBytes is for the blocks of indexes: those of data are not asked for again.
const checkpointCacheBytes = 1 << 20

// Checkpoint returns what a crash would leave of some spans of State now: all that is flushed
// or ingested. It is for reading much, once, which fills neither State's cache nor the
// system's. It is made of links to State's tables in dir, which must not exist, and which its
// Close removes.
func (e *Engines) Checkpoint(dir string, spans []pebble.KeyRange) (*Checkpoint, error) {
	restricted := make([]pebble.CheckpointSpan, len(spans))
	for i, s := range spans {
		restricted[i] = pebble.CheckpointSpan(s)
	}
	if err := e.State.Checkpoint(dir, pebble.WithRestrictToSpans(restricted)); err != nil {
		return nil, err
	}
	o := e.stateOptions(e.options)
	o.FS, o.Cache, o.CacheSize = &directFS{FS: e.FS}, nil, checkpointCacheBytes
	o.ReadOnly, o.DisableTableStats = true, true
	o.Local.ReadaheadConfig = objstorageprovider.NewReadaheadConfig()
	o.Local.ReadaheadConfig.Set(objstorageprovider.NoReadahead, objstorageprovider.NoReadahead)
	db, err := pebble.Open(dir, o)
	if err != nil {
		return nil, errors.Join(err, e.FS.RemoveAll(dir))
	}
	return &Checkpoint{DB: db, engines: e, fs: o.FS, dir: dir}, nil
}

// Checkpoint is a Reader of its own files; see Engines.Checkpoint.
type Checkpoint struct {
	*pebble.DB
	engines *Engines
	fs      vfs.FS
	dir     string
}

// Close removes the checkpoint.
func (c *Checkpoint) Close() error { return errors.Join(c.DB.Close(), c.fs.RemoveAll(c.dir)) }
