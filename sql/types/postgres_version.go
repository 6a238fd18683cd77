package types

import "fmt"

// PostgresVersion is a major version of PostgreSQL that a session can report. It decides what the system catalogs show
// and how definitions are printed, but never what a statement does or who may run it. The zero value is the newest.
type PostgresVersion uint8

// The versions, and their number.
const (
	Postgres17 PostgresVersion = iota
	Postgres16
	Postgres15
	PostgresVersions
)

// releases has the major and minor number of the release with which each version was compared.
var releases = [PostgresVersions][2]int{{17, 10}, {16, 14}, {15, 18}}

// Major returns a number such as 17.
func (v PostgresVersion) Major() int { return releases[v][0] }

// String returns server_version.
func (v PostgresVersion) String() string { return fmt.Sprintf("%d.%d", v.Major(), releases[v][1]) }

// Number returns server_version_num.
func (v PostgresVersion) Number() int { return v.Major()*10000 + releases[v][1] }
