package archive

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/timeline"
)

// Scope says which objects a backup or a restore covers. The zero value is the whole cluster.
type Scope struct {
	Database string `json:"database,omitempty"`
	// Tables are SQL names in Database, which default to the schema public. If there are none, the scope is the whole
	// database.
	Tables []string `json:"tables,omitempty"`
	// Displaced are further databases in the scope, which had the name Database before another one took it.
	Displaced []string `json:"displaced,omitempty"`
}

// String describes the scope for users. Two scopes may share a location if their descriptions are the same.
func (s Scope) String() string {
	switch {
	case s.Database == "":
		return "the cluster"
	case len(s.Tables) == 0:
		return "database " + s.Database
	}
	return "table " + strings.Join(slices.Sorted(slices.Values(s.Tables)), ", ") + " of database " + s.Database
}

// Equal reports whether two scopes have the same names.
func (s Scope) Equal(other Scope) bool {
	return s.String() == other.String() && slices.Equal(s.Displaced, other.Displaced)
}

// Manifest describes a complete backup or Segment.
type Manifest struct {
	ID string `json:"id"`
	// Parent is the ID of the backup that an incremental one continues. It is empty for a full backup.
	Parent string `json:"parent,omitempty"`
	// The backup and its ancestors can restore the state at any time in [Start, End].
	Start hlc.Timestamp `json:"start"`
	End   hlc.Timestamp `json:"end"`
	// Scope has the names at End. Requested, if set, has those that the user gave, with the tables in the same order.
	Scope     Scope  `json:"scope"`
	Requested *Scope `json:"requested,omitempty"`
	// History ends with a mark that the cluster made after it had read the data. It is empty for release 0.1.0.
	History timeline.History `json:"history,omitempty"`
	// Calendar gives the times of day of the timestamps. It is empty unless the clocks were ever set back.
	Calendar hlc.Calendar `json:"calendar,omitempty"`
	// Cluster and Version are the ID and the version of the cluster that was backed up.
	Cluster string          `json:"cluster"`
	Version version.Version `json:"version"`
	// Schedule is the name of the schedule that made the backup, if any.
	Schedule string `json:"schedule,omitempty"`
	// Continuous is set if that schedule also archives the changes after the backup.
	Continuous bool `json:"continuous,omitempty"`
	// Salt is set if the backup is encrypted. It is the same throughout a chain.
	Salt     []byte  `json:"salt,omitempty"`
	Bytes    int64   `json:"bytes"`             // the size of the files
	Contents Trailer `json:"contents,omitzero"` // empty for a segment without changes

	stored envelope
	// summarizes is set if a Listing has made up the manifest for the segments that follow the backup Parent.
	summarizes bool
}

// RequestedScope returns the scope before any renames.
func (m *Manifest) RequestedScope() Scope { return *cmp.Or(m.Requested, &m.Scope) }

// Kind returns "full", "incremental" or "archive".
func (m *Manifest) Kind() string {
	if m.summarizes {
		return "archive"
	}
	if m.Parent == "" {
		return "full"
	}
	return "incremental"
}

// Contents lists the data of a backup.
type Contents struct {
	// Catalog has all descriptors and sequence counters for [Start, End], even in an incremental backup. A segment has
	// only those that change, and no file if none does, unless WholeCatalog is set.
	Catalog      File `json:"catalog,omitzero"`
	WholeCatalog bool `json:"wholeCatalog,omitempty"`
	// Counters has exact values for the newest versions of a backup's sequence counters, which run ahead.
	Counters []kvpb.KeyValue `json:"counters,omitempty"`
	// Indexes lists all indexes of a backup. A segment lists only those of which it has a snapshot.
	Indexes []Index `json:"indexes"`
	Files   []File  `json:"files"`
	// TransactionID is above all transaction IDs in the rows.
	TransactionID int64 `json:"transactionID"`
}

// Index says that a backup has all versions in (From, To] of the keys with a prefix.
type Index struct {
	Prefix []byte        `json:"prefix"`
	From   hlc.Timestamp `json:"from"`
	To     hlc.Timestamp `json:"to"`
	// Base is the position in the chain of the backup that has the snapshot to which the versions apply. If that is
	// this backup, the snapshot is at From.
	Base int `json:"base,omitempty"`
}

// Seal returns the stored form of the indexes of a backup, in which those that reach its end last one logical tick
// longer. Release 0.1.0 takes any backup as a parent, even that of a clone, but it continues only the indexes that end
// exactly where it starts. It can therefore restore a sealed backup, but takes new snapshots instead of building on it.
func Seal(indexes []Index, end hlc.Timestamp) []Index {
	sealed := slices.Clone(indexes)
	for i := range sealed {
		if sealed[i].To == end {
			sealed[i].To = end.Next()
		}
	}
	return sealed
}

// envelope is the stored form of a manifest.
type envelope struct {
	Format    int             `json:"format"`
	SHA256    string          `json:"sha256"`
	Signature string          `json:"signature,omitempty"`
	Manifest  json.RawMessage `json:"manifest"`
}

const (
	format           = 1
	maxManifestBytes = 1 << 20
)

func manifestOf(id string) string { return pathOf("manifests", id) + ".json" }

func (e *envelope) checksum() string {
	return fmt.Sprintf("%x", sha256.Sum256(slices.Concat([]byte(e.Signature), e.Manifest)))
}

func (e *envelope) signature(k Key) string { return hex.EncodeToString(k.sign("manifest", e.Manifest)) }

// WriteContents stores the contents of a backup, and sets m.Contents and m.Bytes.
func (a Archive) WriteContents(ctx context.Context, m *Manifest, c *Contents) (err error) {
	w := blockWriter{archive: a, name: newFileName(m.ID)}
	if m.Contents, err = w.finish(ctx, c); err != nil {
		return err
	}
	m.Bytes = m.Contents.Size()
	for _, f := range c.allFiles() {
		m.Bytes += f.Size()
	}
	return nil
}

// Commit completes a backup by storing its manifest, provided that its files and its parent still exist.
func (a Archive) Commit(ctx context.Context, m *Manifest) (err error) {
	e := envelope{Format: format}
	if e.Manifest, err = json.Marshal(m); err != nil {
		return err
	}
	if a.Key != nil {
		e.Signature = e.signature(a.Key)
	}
	e.SHA256 = e.checksum()
	m.stored = e
	if _, err = a.ReadContents(ctx, m); err == nil && m.Parent != "" {
		_, err = a.ReadManifest(ctx, m.Parent)
	}
	if err != nil {
		return err
	}
	data, err := json.Marshal(e)
	if err != nil {
		return err
	}
	return a.Store.Put(ctx, manifestOf(m.ID), data)
}

func (c *Contents) allFiles() []File {
	if c.Catalog.Name == "" {
		return c.Files
	}
	return append([]File{c.Catalog}, c.Files...)
}

// ReadManifest returns the manifest of a backup. It needs no key. The error is 58P01 if there is none.
func (a Archive) ReadManifest(ctx context.Context, id string) (*Manifest, error) {
	data, err := a.Store.Read(ctx, manifestOf(id), 0, maxManifestBytes)
	if err != nil {
		return nil, err
	}
	m := &Manifest{}
	err = json.Unmarshal(data, &m.stored)
	switch {
	case m.stored.Format > format:
		return nil, tooNew(id, "format", m.stored.Format, format)
	case err != nil || m.stored.Format != format:
		return nil, a.damaged(manifestOf(id), "is malformed")
	case m.stored.checksum() != m.stored.SHA256:
		return nil, a.damaged(manifestOf(id), "has a wrong checksum")
	case json.Unmarshal(m.stored.Manifest, m) != nil || m.ID != id || m.Parent >= id:
		return nil, a.damaged(manifestOf(id), "does not describe this backup")
	}
	return m, nil
}

// CheckVersion returns error 0A000 if a cluster of the given version could misread the backup's data.
func (m *Manifest) CheckVersion(cluster version.Version) error {
	if m.Version < version.First {
		return pgerror.Newf(pgerror.FeatureNotSupported,
			"backup %s was made by an earlier development build of Cairn, whose format this binary cannot read", m.ID).
			WithHint("Restore it with the binary that made it, and move the data from there with pg_dump.")
	}
	if m.Version > cluster {
		return tooNew(m.ID, "version", int(m.Version), int(cluster))
	}
	return nil
}

func tooNew(id, property string, found, supported int) error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "backup %s is too new: it has %s %d, but only %s %d is supported",
		id, property, found, property, supported).WithHint("Upgrade to the release that made the backup.")
}

// Unlock returns the archive with the key for a backup and its chain.
func (a Archive) Unlock(m *Manifest, passphrase string) (_ Archive, err error) {
	if a.Key, err = DeriveKey(passphrase, m.Salt); err != nil {
		return a, err
	}
	return a, a.authenticate(m)
}

// authenticate checks a manifest's signature. With a key, it also refuses a backup that is not encrypted, because
// anyone with access to the storage could have forged that.
func (a Archive) authenticate(m *Manifest) error {
	switch {
	case a.Key == nil && m.Salt != nil:
		return pgerror.Newf(pgerror.InvalidPassword, "backup %s is encrypted, but no passphrase was given", m.ID)
	case a.Key != nil && m.Salt == nil:
		return pgerror.Newf(pgerror.InvalidPassword, "a passphrase was given, but backup %s is not encrypted", m.ID)
	case a.Key != nil && !hmac.Equal([]byte(m.stored.Signature), []byte(m.stored.signature(a.Key))):
		return pgerror.Newf(pgerror.InvalidPassword, "wrong passphrase for backup %s", m.ID)
	}
	return nil
}

// ReadChain returns the contents of some backups, and checks that their files are present.
func (a Archive) ReadChain(ctx context.Context, chain []*Manifest) (all []*Contents, _ error) {
	for _, m := range chain {
		c, err := a.ReadContents(ctx, m)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// ReadContents returns the contents of a backup or a segment, and checks that its files are present.
func (a Archive) ReadContents(ctx context.Context, m *Manifest) (*Contents, error) {
	if err := a.authenticate(m); err != nil {
		return nil, err
	}
	c := &Contents{}
	if m.Contents.Name == "" {
		return c, nil
	}
	if err := a.readTrailer(ctx, m.Contents, c); err != nil {
		return nil, err
	}
	return c, a.checkPresent(ctx, m.ID, c)
}

// checkPresent checks that the data files of a backup exist with their sizes.
func (a Archive) checkPresent(ctx context.Context, id string, c *Contents) error {
	present, err := a.Store.List(ctx, directoryOf(id))
	if err != nil {
		return err
	}
	sizes := map[string]int64{}
	for _, e := range present {
		sizes[directoryOf(id)+"/"+e.Name] = e.Size
	}
	for _, f := range c.allFiles() {
		if size, found := sizes[f.Name]; !found {
			return a.damaged(f.Name, "is missing")
		} else if size != f.Size() {
			return a.damaged(f.Name, fmt.Sprintf("has %d bytes instead of %d", size, f.Size()))
		}
	}
	return nil
}
