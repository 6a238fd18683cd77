package types

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/charset"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Context holds everything other than its arguments that a function's result may depend on. Each session has one, and
// updates it between statements. It is not safe for concurrent use. The zero value has PostgreSQL's default settings
// and the time zone UTC.
type Context struct {
	Ctx context.Context
	// StatementTime and TransactionTime are timestamptz values: microseconds since 2000-01-01 UTC.
	StatementTime, TransactionTime int64
	// ExpiryTime is the timestamptz at which the transaction judges whether rows have outlived their table's TTL. It is
	// TransactionTime, unless the transaction reads a historical or an imported snapshot.
	ExpiryTime int64
	// Clock is the node's clock. If it is nil, the system clock is used.
	Clock *hlc.Clock
	// NotBefore is the last time that the session has seen on another node. ClockTime does not fall below it merely
	// because clocks differ.
	NotBefore int64
	// SettingsVersion changes whenever a setting or the current user does. The results of stable functions are valid
	// only while it stays the same.
	SettingsVersion uint64
	// Location is the TimeZone setting. Nil means UTC.
	Location *time.Location
	// DateStyle and DateOrder are the two halves of the setting DateStyle.
	DateStyle        datetime.DateStyle
	DateOrder        datetime.DateOrder
	IntervalStyle    datetime.IntervalStyle
	ExtraFloatDigits ExtraFloatDigits
	// Version is the setting postgres_version.
	Version PostgresVersion
	// ZeroDates is set if MySQL's sql_mode allows storing the date 0000-00-00.
	ZeroDates bool
	// ByteaEscape is set if bytea_output is escape rather than hex.
	ByteaEscape bool
	// ClientEncoding is the setting client_encoding. Nil means UTF8. Datums are always in UTF-8.
	ClientEncoding *charset.Encoding
	// Random is the generator that setseed has started, or nil for the process-wide one.
	Random *rand.PCG
	// Irreversible counts the calls after which the statement must not be retried (see Overload.PreventsRetry). It may
	// be nil.
	Irreversible *atomic.Int64
	// session gives functions access to the SQL session. Read it through Session, because a call that runs in the
	// background must attach to the session first. background identifies such a call (see guard.go), and is set only in
	// that call's own copy of the Context.
	session    SessionFunctions
	background *backgroundCall
	// Abandoned tracks function calls that were still running in a background goroutine when their statement was
	// canceled (see guard.go). If it is nil, a canceled statement always waits for its calls to return.
	Abandoned *AbandonedCalls
	// Budget limits the memory of large values. Nil means no limit. See Reserve.
	Budget budget.Pool
	// Meter is that of Ctx, or nil. It is here because tight loops cannot afford to look it up.
	Meter budget.Meter
	// Reservation holds the memory that the running call reserves. It may be nil.
	Reservation *limit.Reservation
	// TriggerDepth is the number of trigger functions that are running, for pg_trigger_depth().
	TriggerDepth int
	// DDLEvent is the event of the innermost event trigger that is running, or nil.
	DDLEvent *DDLEvent
	// Collation is the collation of the arguments while a built-in function runs, and otherwise nil.
	Collation *Collation
	// Call is updated before each function call.
	Call Call
	// Warn is called when a function meets a bad value but could continue with a substitute. It returns nil if the
	// function should continue, or the error if the statement must fail. If Warn is nil, the statement fails. Warn must
	// be safe for concurrent use, because copies of the Context share it.
	Warn func(*pgerror.Error) error
}

// Call gives the position of a function call within a batch of rows, so that a function such as nextval can make one
// round trip for the whole batch.
type Call struct {
	First bool // this is the first row of the batch
	Rows  int  // the rows that remain, including this one
}

// ExtraFloatDigits is the extra_float_digits setting minus 1, so that the zero value is PostgreSQL's default, which
// prints the shortest exact form. Negative values round the output.
type ExtraFloatDigits int8

// Interrupted returns an error once the statement has been canceled or has timed out. It costs an atomic load, so a
// computation that can take long calls it at each step.
func (c *Context) Interrupted() error {
	if c == nil || c.Ctx == nil {
		return nil
	}
	if c.Meter != nil {
		c.Meter.Pause(c.Ctx)
	}
	return c.Ctx.Err()
}

// SetSession sets the value that Session returns.
func (c *Context) SetSession(s SessionFunctions) { c.session = s }

// Session returns the running session, or nil if there is none.
//
// A slow function may run in a background goroutine, which a canceled statement abandons instead of waiting for it (see
// guard.go). Calling Session disables that for the current call, because the call could otherwise use the session after
// its statement has ended. A function that does long work after calling Session must therefore check Interrupted
// itself.
func (c *Context) Session() SessionFunctions {
	if c == nil || c.session == nil || (c.background != nil && !c.background.attach()) {
		return nil
	}
	return c.session
}

// Setting returns the value of a setting. It reports false if there is no such setting or no session.
func (c *Context) Setting(name string) (value string, ok bool) {
	if c != nil && c.session != nil {
		c.background.unlessAbandoned(func() { value, ok = c.session.Setting(c.Statement(), name) })
	}
	return value, ok
}

// Statement returns the context of the running statement. It is never nil.
func (c *Context) Statement() context.Context {
	if c == nil || c.Ctx == nil {
		return context.Background()
	}
	return c.Ctx
}

func (c *Context) dates() datetime.Settings {
	if c == nil {
		return datetime.Settings{}
	}
	return datetime.Settings{
		Location: c.Location, Now: c.TransactionTime, DateStyle: c.DateStyle, DateOrder: c.DateOrder,
		IntervalStyle: c.IntervalStyle,
	}
}

// Zone returns the session's time zone. c may be nil.
func (c *Context) Zone() *time.Location {
	if c == nil || c.Location == nil {
		return time.UTC
	}
	return c.Location
}

// ClockTime returns the current time as a timestamptz value.
func (c *Context) ClockTime() int64 {
	if c == nil || c.Clock == nil {
		return datetime.TimestampOf(time.Now())
	}
	now := datetime.TimestampOf(c.Clock.TimeOfDay())
	if now < c.NotBefore && c.NotBefore-now <= c.Clock.MaxOffset().Microseconds() {
		return c.NotBefore
	}
	return now
}
