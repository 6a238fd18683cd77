package client

import (
	"net/netip"

	"github.com/cairndb/cairn/sql/catalog"
)

// StartupSetting is a setting from the client's startup packet.
type StartupSetting struct{ Name, Value string }

// Request describes the client of a session. The user has already been authenticated.
type Request struct {
	User, Database               string
	Settings                     []StartupSetting
	ClientAddress, ServerAddress netip.AddrPort
	// SystemUser is "method:identity" if the client has proved its identity, and otherwise empty.
	SystemUser string
	// TLS describes the encryption of the connection, and is nil without one.
	TLS *catalog.TLSInfo
	// Replication is set if the client may also send the commands of the replication protocol.
	Replication bool
	// ForJob is set for the session of a job, which has not logged in. User then grants nothing, and only decides who
	// may see and signal the session.
	ForJob bool
}
