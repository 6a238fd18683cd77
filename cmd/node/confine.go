package node

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
)

// ConfinedPort is the port in the name of a confined node's socket for clients.
const ConfinedPort = "5432"

// Confine makes the configuration that of a single node that listens only on Unix-domain sockets in a directory, and
// trusts its clients. Only the node's user should have access to the directory. The result is the superuser's
// connection string.
func (c *Config) Confine(dir string) string {
	c.SingleNode, c.Join, c.Found = true, nil, nil
	c.Insecure, c.CertsDir, c.HBAFile, c.IdentFile = true, "", "", ""
	c.AdvertiseRPC = cmp.Or(c.AdvertiseRPC, c.RPCAddress)
	c.SQLAddress, c.RPCAddress, c.HTTPAddress = "localhost:"+ConfinedPort, "localhost:1", "localhost:2"
	path := func(address string) string {
		return filepath.Join(dir, strings.Replace(address, "localhost:", ".s.PGSQL.", 1))
	}
	c.Listen = func(address string) (net.Listener, error) { return net.Listen("unix", path(address)) }
	c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if address == c.AdvertiseRPC {
			return new(net.Dialer).DialContext(ctx, "unix", path(c.RPCAddress))
		}
		return dialTCP(ctx, address)
	}
	return fmt.Sprintf("host='%s' port=%s user=%s dbname=%s sslmode=disable",
		dir, ConfinedPort, catalog.DefaultSuperuserName, catalog.DefaultDatabaseName)
}
