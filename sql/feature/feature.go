// Package feature connects features such as backups and changefeeds to sessions, so that package sql need not know
// them unless a statement or a catalog of PostgreSQL leads there. In an init function, a feature registers:
//
//   - each Function and View that it adds to the cairn schema, which see their caller as a Session;
//   - a service (RegisterService), which receives the Node and registers kinds of jobs. A job that evaluates SQL opens
//     a JobSession.
//
// Package builtin lists the features that are linked into a server. docs/contributing.md has an example.
package feature

import (
	"bytes"
	"context"
	"fmt"
	"hash/fnv"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Node has what features may use of the node on which they run. It is safe for concurrent use after Start.
type Node struct {
	ID        kvpb.NodeID
	ClusterID string
	DB        *txn.DB
	Catalog   *catalog.Manager
	Jobs      *jobs.Registry
	Logger    *slog.Logger
	// Admission makes background work yield to the statements of clients.
	Admission *admission.Controller
	// Changes reads the changes of rows.
	Changes *rowfeed.Source
	// Timeline tells the history of this cluster from those of its copies.
	Timeline *timeline.Keeper
	// Peers asks the nodes about their sessions.
	Peers *peer.Cluster
	// Topology may be nil.
	Topology Topology
	// RangeSpans divides a span into its ranges.
	RangeSpans func(context.Context, kvpb.Span) []exec.RangeSpan
	// SplitKeys is as in exec.Env. It may be nil.
	SplitKeys func(start, end []byte) [][]byte
	// Dial opens a connection to another system.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// InSession calls a function as the only statement of a transaction in a new session, and commits. It retries after
	// a conflict unless Login.Once is set.
	InSession func(context.Context, Login, func(context.Context, JobSession) error) error
	// Connect opens a session for many transactions, which the end of the context terminates.
	Connect func(context.Context, Login) (Connection, error)
	// RunCommand runs a command until the context ends. It returns the tag of the last statement or, for a query, a
	// text such as "2 rows". The error is 57P03 if the node is shutting down.
	RunCommand func(context.Context, Command) (string, error)

	services []any
}

// splitKeysPerPart is about the number of SSTables in a part.
const splitKeysPerPart = 8

// Subdivide cuts sorted spans of ranges into parts for parallel work, because one range can hold a whole database.
// Every node has a replica of such a range, so the bounds of the local SSTables serve as cuts.
func (n *Node) Subdivide(ranges []exec.RangeSpan) (parts []exec.RangeSpan) {
	if n.SplitKeys == nil || len(ranges) == 0 {
		return ranges
	}
	cuts := n.SplitKeys(ranges[0].Span.Key, ranges[len(ranges)-1].Span.EndKey)
	for _, rest := range ranges {
		first, _ := slices.BinarySearchFunc(cuts, rest.Span.Key, bytes.Compare)
		end, _ := slices.BinarySearchFunc(cuts, rest.Span.EndKey, bytes.Compare)
		for i := first + splitKeysPerPart; i < end; i += splitKeysPerPart {
			part := rest
			part.Span.EndKey, rest.Span.Key = cuts[i], cuts[i]
			parts = append(parts, part)
		}
		parts = append(parts, rest)
	}
	return parts
}

// constructors is written only during package initialization.
var constructors []func(*Node) any

// RegisterService makes every node call start, which registers the feature's kinds of jobs and returns its state on
// that node. If the result has a method Close without results, Node.Close calls it. RegisterService may be called only
// during package initialization.
func RegisterService[Service any](start func(*Node) *Service) {
	constructors = append(constructors, func(n *Node) any { return start(n) })
}

// Start creates the services of all registered features. Their jobs may begin before it returns, so those must not call
// ServiceOf.
func (n *Node) Start() {
	for _, start := range constructors {
		n.services = append(n.services, start(n))
	}
}

// A SchemaFollower is a service whose background work depends on the objects in the catalog.
type SchemaFollower interface {
	// SetSchema receives the descriptors of all databases when they have changed. They may be outdated.
	SetSchema([]catalog.Descriptor)
	// Schedule is called periodically, and starts the jobs that are due.
	Schedule(context.Context) error
}

// SchemaFollowers returns the services that implement SchemaFollower.
func (n *Node) SchemaFollowers() (followers []SchemaFollower) {
	for _, service := range n.services {
		if f, ok := service.(SchemaFollower); ok {
			followers = append(followers, f)
		}
	}
	return followers
}

// Close stops the services.
func (n *Node) Close() { closeAll(n.services) }

// closeAll calls Close on the values that have it, in reverse order.
func closeAll(values []any) {
	for _, value := range slices.Backward(values) {
		if v, ok := value.(interface{ Close() }); ok {
			v.Close()
		}
	}
}

// find returns the value of a type, or nil if there is none.
func find[T any](values []any) *T {
	for _, value := range values {
		if v, ok := value.(*T); ok {
			return v
		}
	}
	return nil
}

// ServiceOf returns a node's service of a type. It panics if that has not been passed to RegisterService.
func ServiceOf[Service any](n *Node) *Service {
	if s := find[Service](n.services); s != nil {
		return s
	}
	panic(fmt.Sprintf("the service %T is not registered", (*Service)(nil)))
}

// Now returns the time of day. See hlc.Clock.TimeOfDay.
func (n *Node) Now() time.Time { return n.DB.Clock().TimeOfDay() }

// PhysicalNow returns the time with which timestamps can be compared. See hlc.Clock.PhysicalNow.
func (n *Node) PhysicalNow() time.Time { return time.Unix(0, n.DB.Clock().PhysicalNow()).UTC() }

// ShowTime returns the time of day of a physical time as a timestamptz, or NULL for the zero time.
func (n *Node) ShowTime(physical time.Time) types.Datum {
	if physical.IsZero() {
		return types.DNull
	}
	return systemtable.TimeOrNull(n.DB.Clock().TimeOf(hlc.Timestamp{WallTime: physical.UnixNano()}))
}

// Read calls fn in a new read-only transaction that sees the current schema.
func (n *Node) Read(ctx context.Context, names catalog.Names, fn func(*catalog.Transaction) error) error {
	return n.DB.Run(ctx, txn.Options{Name: "session", ReadOnly: true}, func(ctx context.Context, t *txn.Txn) error {
		x := n.Catalog.Begin(t, names)
		defer x.RolledBack(ctx)
		return fn(x)
	})
}

// SystemID returns the cluster's system identifier.
func (n *Node) SystemID() string {
	id := fnv.New64a()
	id.Write([]byte(n.ClusterID))
	return fmt.Sprint(id.Sum64() >> 1)
}
