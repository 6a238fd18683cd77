package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/tracing"
	"github.com/cairndb/cairn/cmd/tuning"
	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/backstop"
	"github.com/cairndb/cairn/sql/session/control"
)

// Version is Cairn's release version. It is part of the source, so that it does not depend on how the binary is built.
// Between releases, it names the next one and ends in "-dev". The Makefile reads it from this line.
const Version = "0.1.0"

// Config is the configuration of a node. Most fields correspond to flags of "cairn start". DefaultConfig returns the
// defaults.
type Config struct {
	StoreDir    string
	StoreKeys   StoreKeys
	SQLAddress  string
	RPCAddress  string
	HTTPAddress string
	// ChartInterval is the time between two points of the console's charts. If it is 0, the node records none.
	ChartInterval time.Duration
	demo          *Demo // the demo that the node belongs to, or nil
	// AdvertiseRPC is the address at which other nodes reach this one. If it is empty, they use RPCAddress.
	AdvertiseRPC string
	// Join lists the RPC addresses of some of the cluster's nodes. It is empty for a single node.
	Join []string
	// SingleNode makes a node with an empty store initialize its own cluster.
	SingleNode bool
	// Initial applies if the node initializes its own cluster.
	Initial catalog.Initial
	// Found, if set, takes the place of "cairn init" and of the initialization of a single node. It is called while
	// the node does not run, once the node and all others in Join have agreed that there is no cluster yet. It must
	// replace the empty store with that of a new single-node cluster, or leave it empty and fail.
	Found func(context.Context, Config) error

	Insecure       bool
	InsecureRemote bool
	CertsDir       string
	IdentFile      string // the maps that the rules of HBAFile name; may be empty
	HBAFile        string // authentication rules; empty for the defaults of package hba
	OptionalTLS    bool   // makes those defaults accept clients without TLS
	AuditLog       string // the file for audit records; if empty, a secure node writes them to Logger
	Locality       string // tiers, see allocator.ParseLocality
	Cache          Size
	Ballast        Size // size of the ballast file; a percentage refers to the disk
	MaxSQLMemory   Size
	MaxMemory      Size // limit for the whole process, if set; see OwnProcess
	MaxSQLDisk     Size // limit for spilled temporary files; a percentage refers to the disk
	MaxOffset      time.Duration
	DrainNotice    time.Duration // how long a draining node admits clients although it is not ready
	DrainPoolWait  time.Duration // how long it then waits for the clients to disconnect
	DrainTimeout   time.Duration // how long Stop lets open transactions run
	LogFormat      string
	LogLevel       string

	// TraceEndpoint and TraceSampleRate are as in tracing.Config.
	TraceEndpoint   string
	TraceSampleRate float64

	Logger *slog.Logger
	// Reload makes the node read its certificates and rules again, and reopen its audit log. It may be nil.
	Reload <-chan os.Signal
	// Binary is the range of cluster versions that the node supports. Zero means version.This.
	Binary version.Binary
	// Fatal ends the process if the store cannot be written. If it is nil, the node panics. See engine.Options.
	Fatal func(error)
	// Process is the memory that the backstop watches. Nil means that there is no backstop.
	Process backstop.Process
	// FS is the file system of the store. Nil means the operating system's.
	FS vfs.FS
	// Clock and Monotonic are the machine's system clock and its monotonic clock. Nil means the real one.
	Clock     hlc.PhysicalClock
	Monotonic func() int64
	// Listen and Dial provide the network. Nil means TCP.
	Listen func(address string) (net.Listener, error)
	Dial   rpc.DialFunc
	// Transport, if set, wraps the Raft transport. Simulations use it to drop, duplicate and reorder messages.
	Transport func(raftstore.Transport) raftstore.Transport
	// ProcessorWait, if set, replaces the measurement of how long the node waits for a processor.
	ProcessorWait func() time.Duration
	// ProcessorTime returns the processor time that the node has used.
	ProcessorTime func() time.Duration
	// TinyLimits makes transactions flush their writes and store their locks almost at once, as otherwise only very
	// large ones do. It also makes ranges of some kilobytes count as large.
	TinyLimits bool
	// TinyLogs is passed on in raftstore.Config.
	TinyLogs bool
	// FixedLeases is as in server.Config.
	FixedLeases bool
	// TakeCommitFault is as in sql.Config.
	TakeCommitFault func(control.CommitFault) bool
}

// DefaultConfig returns the defaults.
func DefaultConfig() Config {
	return Config{
		StoreDir:     "cairn-data",
		SQLAddress:   "127.0.0.1:26257",
		RPCAddress:   "127.0.0.1:26357",
		HTTPAddress:  "127.0.0.1:8080",
		Cache:        Size{percent: 25},
		Ballast:      Size{percent: 1},
		MaxSQLMemory: Size{percent: 25},
		MaxSQLDisk:   Size{percent: 25},
		MaxOffset:    500 * time.Millisecond,
		LogFormat:    "human",
		LogLevel:     "info",

		ProcessorTime: processorTime,

		DrainNotice:   8 * time.Second,
		DrainPoolWait: 25 * time.Second,
		DrainTimeout:  30 * time.Second,

		TraceSampleRate: 0.001,
	}
}

// HintError is an error with advice for the operator.
type HintError struct {
	Err  error
	Hint string
}

func (e *HintError) Error() string { return e.Err.Error() }

// Unwrap returns the error without its hint.
func (e *HintError) Unwrap() error { return e.Err }

func hint(err error, format string, args ...any) error {
	return &HintError{Err: err, Hint: fmt.Sprintf(format, args...)}
}

// validate checks the configuration without opening any files or sockets.
func (c *Config) validate() error {
	if c.Insecure == (c.CertsDir != "") {
		return hint(fmt.Errorf("either --insecure or --certs-dir is needed"),
			"--insecure is for trying Cairn on this machine; to create the certificates for --certs-dir, see: "+
				"cairn cert --help")
	}
	if _, err := tracing.ParseEndpoint(c.TraceEndpoint); err != nil && c.TraceEndpoint != "" {
		return hint(fmt.Errorf("--trace-endpoint: %w", err), "name a collector that receives OTLP over HTTP")
	}
	if !(c.TraceSampleRate >= 0 && c.TraceSampleRate <= 1) {
		return hint(fmt.Errorf("--trace-sample-rate=%g is not between 0 and 1", c.TraceSampleRate),
			"0.01 traces one statement in a hundred")
	}
	if !c.SingleNode && len(c.Join) == 0 {
		return hint(fmt.Errorf("--join is needed"),
			"list the RPC addresses of the cluster's nodes (the first node may list its own); to run a single "+
				"node, use: cairn start-single-node")
	}
	for _, a := range []struct{ flag, address string }{
		{"--listen", c.SQLAddress}, {"--rpc", c.RPCAddress}, {"--http", c.HTTPAddress},
	} {
		host, port, err := net.SplitHostPort(a.address)
		if err != nil {
			return hint(fmt.Errorf("%s=%s is not HOST:PORT", a.flag, a.address),
				"for example %s=127.0.0.1:26257", a.flag)
		}
		if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
			return fmt.Errorf("%s=%s: the port must be a number up to 65535", a.flag, a.address)
		}
		if c.Insecure && !c.InsecureRemote && !isLoopback(host) {
			return hint(fmt.Errorf("%s=%s: --insecure listens on loopback addresses only", a.flag, a.address),
				"use --certs-dir, or add --insecure-on-any-address if anyone who can reach %s may be a superuser",
				a.address)
		}
	}
	if c.AdvertiseRPC != "" {
		if _, _, err := net.SplitHostPort(c.AdvertiseRPC); err != nil {
			return hint(fmt.Errorf("--advertise-rpc=%s is not HOST:PORT", c.AdvertiseRPC),
				"for example --advertise-rpc=db1.example.org:26357")
		}
	} else if host, _, _ := net.SplitHostPort(c.RPCAddress); !c.SingleNode && isUnspecified(host) {
		return hint(fmt.Errorf("--rpc=%s: other nodes cannot connect to a wildcard address", c.RPCAddress),
			"give this node's address with --advertise-rpc=HOST:PORT, or listen on a specific address")
	}
	if _, err := allocator.ParseLocality(c.Locality); err != nil {
		return fmt.Errorf("--locality: %w", err)
	}
	if min(c.DrainNotice, c.DrainPoolWait, c.DrainTimeout) < 0 {
		return fmt.Errorf("--drain-notice, --drain-pool-wait and --drain-timeout must not be negative")
	}
	if _, err := c.Initial.Locale(); err != nil {
		return err
	}
	if c.MaxOffset <= 0 {
		return fmt.Errorf("--max-offset must be positive")
	}
	return nil
}

// OwnProcess prepares the process for running only this node. It applies the memory limit to the percentages of the
// configuration, to the garbage collector and to the backstop. It also turns on the profiles of contention.
func (c *Config) OwnProcess() {
	process := &tuning.Process{Max: c.MaxMemory.Resolve()}
	cache, sqlMemory := c.Cache.of(process.Limit()), c.MaxSQLMemory.of(process.Limit())
	c.Process, c.Cache, c.MaxSQLMemory = process, Bytes(cache), Bytes(sqlMemory)
	process.Apply(cache, sqlMemory)
	tuning.SampleContention()
}

// isUnspecified reports whether host is a wildcard address, such as 0.0.0.0.
func isUnspecified(host string) bool {
	ip := net.ParseIP(host)
	return host == "" || (ip != nil && ip.IsUnspecified())
}

func isLoopback(host string) bool {
	if host == "localhost" {
		return true
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}

// NewLogger returns a logger with the format "human" or "json".
func NewLogger(w io.Writer, format, level string) (*slog.Logger, error) {
	var l slog.Level
	if err := l.UnmarshalText([]byte(level)); err != nil {
		return nil, fmt.Errorf("--log-level=%s: use debug, info, warn or error", level)
	}
	options := &slog.HandlerOptions{Level: l}
	switch format {
	case "human":
		return slog.New(slog.NewTextHandler(w, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, options)), nil
	default:
		return nil, fmt.Errorf("--log-format=%s: use human or json", format)
	}
}

// Size is a flag value that is either a number of bytes or a percentage of the machine's memory or disk.
type Size struct {
	bytes   int64
	percent float64
}

// Bytes returns a Size of n bytes.
func Bytes(n int64) Size { return Size{bytes: n} }

// Type implements pflag.Value.
func (s *Size) Type() string { return "size" }

// String implements pflag.Value.
func (s *Size) String() string {
	if s.percent > 0 {
		return strconv.FormatFloat(s.percent, 'f', -1, 64) + "%"
	}
	return FormatSize(s.bytes)
}

var units = []struct {
	suffix string
	factor int64
}{
	{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", 1 << 40},
	{"kB", 1e3}, {"KB", 1e3}, {"MB", 1e6}, {"GB", 1e9}, {"TB", 1e12}, {"B", 1},
}

// Set implements pflag.Value.
func (s *Size) Set(text string) error {
	invalid := fmt.Errorf("invalid size %q: use a value such as 256MiB, 1GiB or 25%%", text)
	if share, ok := strings.CutSuffix(text, "%"); ok {
		p, err := strconv.ParseFloat(share, 64)
		if err != nil || p <= 0 || p > 90 {
			return fmt.Errorf("invalid percentage %q: use a positive number up to 90, such as 25%%", text)
		}
		*s = Size{percent: p}
		return nil
	}
	factor := int64(1)
	for _, u := range units {
		if number, ok := strings.CutSuffix(text, u.suffix); ok {
			text, factor = number, u.factor
			break
		}
	}
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || n <= 0 || n*float64(factor) > 1<<60 {
		return invalid
	}
	*s = Size{bytes: int64(n * float64(factor))}
	return nil
}

// Resolve returns the number of bytes. A percentage refers to the machine's memory.
func (s Size) Resolve() int64 { return s.of(tuning.MachineMemory()) }

// of returns the number of bytes. A percentage refers to whole.
func (s Size) of(whole int64) int64 {
	if s.percent > 0 {
		return int64(s.percent / 100 * float64(whole))
	}
	return s.bytes
}

// FormatSize formats a number of bytes in binary units.
func FormatSize(n int64) string {
	switch {
	case n >= 1<<30:
		return strconv.FormatFloat(float64(n)/(1<<30), 'f', 1, 64) + "GiB"
	case n >= 1<<20:
		return strconv.FormatFloat(float64(n)/(1<<20), 'f', 1, 64) + "MiB"
	case n >= 1<<10:
		return strconv.FormatFloat(float64(n)/(1<<10), 'f', 1, 64) + "KiB"
	default:
		return strconv.FormatInt(n, 10) + "B"
	}
}
