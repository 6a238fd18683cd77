// Package container lets a node take the place of PostgreSQL's container image. It implements that image's documented
// interface: the variables POSTGRES_*, and the scripts that initialize a database.
//
//	ReadEnvironment → Prepare (check the volume, create certificates, give up root) → node.Start
//	                                                                                    └→ found, if there is no cluster
//
// A node never serves a store whose initialization has not finished. found builds the store in another directory, with
// a node that only its scripts can reach, and then renames it. An interrupted initialization starts again from nothing.
package container

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/cmd/node"
)

// These entries are in the directory ownDir of the volume.
const (
	ownDir   = "cairn"
	storeDir = "store"
	// unfinishedDir is a store that is being initialized, and replacedDir is the empty one that it replaces.
	unfinishedDir = "unfinished"
	replacedDir   = "replaced"
	certsDir      = "certs"
)

// postgresID is the user and the group that a process of root becomes. PostgreSQL's image has the same number, so
// files that were prepared for it are readable.
const postgresID = 999

// Prepare completes the configuration of a node, and makes this process the only user of the volume until the result is
// closed. A process of root then changes its user. If the volume has files that are not Cairn's, Prepare fails and
// changes nothing. hosts are further names for a new certificate.
func (e *Environment) Prepare(c *node.Config, hosts []string) (_ io.Closer, err error) {
	if err := checkVolume(e.Volume); err != nil {
		return nil, err
	}
	if err := checkJoin(c); err != nil {
		return nil, err
	}
	own := filepath.Join(e.Volume, ownDir)
	c.StoreDir, c.SingleNode, c.Found = filepath.Join(own, storeDir), len(c.Join) == 0, e.found
	c.Initial.Collate, c.Initial.CType = e.Collate, e.CType
	if _, err := c.Initial.Locale(); err != nil {
		return nil, fmt.Errorf("LANG or POSTGRES_INITDB_ARGS: %w", err)
	}
	if c.SingleNode && c.CertsDir == "" {
		c.CertsDir, c.OptionalTLS = filepath.Join(own, certsDir), true
	} else if c.CertsDir == "" {
		return nil, &node.HintError{
			Err:  errors.New("--join needs --certs-dir"),
			Hint: "name a new directory in a volume that the nodes share, or one with certificates from: cairn cert",
		}
	}
	// The volume's parents stay with root, and must remain searchable.
	if err := errors.Join(os.MkdirAll(e.Volume, 0o755), os.MkdirAll(own, 0o700)); err != nil {
		return nil, err
	}
	lock, err := lockDirectory(own)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = lock.Close()
		}
	}()
	if err := removeLeftovers(own); err != nil {
		return nil, err
	}
	if err := certs.Provide(c.CertsDir, append(hostsOf(c), hosts...), handOver); err != nil {
		return nil, fmt.Errorf("creating certificates in %s: %w", c.CertsDir, err)
	}
	if err := giveUpRoot(e.Volume); err != nil {
		return nil, err
	}
	e.writePasswordFile(c.Logger)
	return lock, nil
}

// checkJoin returns an error if --join evidently omits nodes. Those that it lists would create a second cluster after
// losing their volumes.
func checkJoin(c *node.Config) error {
	const fewestNodes = 3
	self, distinct := cmp.Or(c.AdvertiseRPC, c.RPCAddress), slices.Compact(slices.Sorted(slices.Values(c.Join)))
	if len(c.Join) == 0 || (len(distinct) >= fewestNodes && slices.Contains(distinct, self)) {
		return nil
	}
	return &node.HintError{
		Err:  fmt.Errorf("--join must list all nodes, at least %d, including this one as %s", fewestNodes, self),
		Hint: "if the others know this node by another address, set the container's host name or --advertise-rpc",
	}
}

// checkVolume returns an error if a directory has files of another program.
func checkVolume(volume string) error {
	// PostgreSQL's image keeps its files in the volume's parent from version 18 on, and users choose subdirectories.
	for _, pattern := range []string{"PG_VERSION", "*/PG_VERSION", "*/docker/PG_VERSION", "../*/docker/PG_VERSION"} {
		if found, _ := filepath.Glob(filepath.Join(volume, pattern)); len(found) > 0 {
			return &node.HintError{
				Err: fmt.Errorf("%s has the files of a PostgreSQL server, which Cairn cannot open",
					filepath.Dir(found[0])),
				Hint: "nothing was changed; give Cairn a new volume, and copy the data with pg_dump or cairn migrate",
			}
		}
	}
	if found, _ := filepath.Glob(filepath.Join(volume, ownDir, "identity*.json")); len(found) > 0 {
		return fmt.Errorf("%s is a store; move its files to the subdirectory %s", filepath.Dir(found[0]), storeDir)
	}
	entries, err := os.ReadDir(volume)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		if name := entry.Name(); name != ownDir && name != "lost+found" && !strings.HasPrefix(name, ".") {
			return &node.HintError{
				Err:  fmt.Errorf("%s contains %s, which is not Cairn's", volume, name),
				Hint: "nothing was changed; use an empty volume, or set PGDATA to a new subdirectory",
			}
		}
	}
	return nil
}

func lockDirectory(dir string) (*os.File, error) {
	lock, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = lock.Close()
		return nil, &node.HintError{
			Err: fmt.Errorf("cannot lock %s: %w", dir, err), Hint: "each container needs its own volume",
		}
	}
	return lock, nil
}

// removeLeftovers deletes the stores that no client has ever reached.
func removeLeftovers(own string) error {
	return errors.Join(os.RemoveAll(filepath.Join(own, unfinishedDir)), os.RemoveAll(filepath.Join(own, replacedDir)))
}

// hostsOf returns the names under which nodes and local clients reach the nodes of a configuration.
func hostsOf(c *node.Config) []string {
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	for _, address := range append([]string{c.AdvertiseRPC}, c.Join...) {
		if host, _, err := net.SplitHostPort(address); err == nil && host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// handOver gives a tree of files to the user that a process of root becomes.
func handOver(dir string) error {
	if os.Getuid() != 0 {
		return nil
	}
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, postgresID, postgresID)
	})
}

// giveUpRoot changes the user of a process of root. Containers start as root, because a new volume belongs to it.
func giveUpRoot(volume string) error {
	if os.Getuid() != 0 {
		return nil
	}
	err := errors.Join(os.Chown(volume, postgresID, postgresID), handOver(filepath.Join(volume, ownDir)))
	if err != nil {
		return err
	}
	// Each call needs the privileges that the next one takes away.
	if err := errors.Join(syscall.Setgroups(nil), syscall.Setgid(postgresID), syscall.Setuid(postgresID)); err != nil {
		return fmt.Errorf("becoming user %d: %w", postgresID, err)
	}
	return os.Setenv("HOME", filepath.Dir(volume)) // psql warns if it cannot search root's.
}

// writePasswordFile lets psql and pg_dump within the container log in without a prompt. PostgreSQL's image trusts all
// local connections instead, although a proxy can make remote ones look local.
func (e *Environment) writePasswordFile(logger *slog.Logger) {
	if e.PasswordFile == "" {
		return
	}
	file, err := os.OpenFile(e.PasswordFile, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		escape := strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace
		_, err = fmt.Fprintf(file, "localhost:*:*:%[1]s:%[2]s\n127.0.0.1:*:*:%[1]s:%[2]s\n",
			escape(e.User), escape(e.Password))
		err = errors.Join(err, file.Close())
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		logger.Warn("psql in this container will ask for the password", "error", err)
	}
}
