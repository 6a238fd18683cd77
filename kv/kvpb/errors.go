package kvpb

import "fmt"

func (e *Error) Error() string { return e.Detail.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Detail }

// Append appends the encoding of e to b.
func (e *Error) Append(b []byte) []byte {
	if _, encodable := e.Detail.(interface{ isErrorDetail() }); encodable {
		return e.appendFields(b)
	}
	withText := *e
	withText.text = e.Detail.Error()
	return withText.appendFields(b)
}

// Unmarshal decodes b into e, which must be zero. If it succeeds, Detail is not nil.
func (e *Error) Unmarshal(b []byte) error {
	if err := e.unmarshalFields(b); err != nil {
		return err
	}
	switch {
	case e.text != "":
		e.Detail, e.text = &RequestError{Message: e.text}, ""
	case e.Detail == nil:
		e.Detail = &RequestError{Message: "another node returned an error that this version does not know"}
	}
	return nil
}

// LockConflictError reports that evaluation found locks of other transactions. It never leaves the replica, because the
// concurrency manager waits for the locks and retries.
type LockConflictError struct{ Locks []Lock }

// Lock is an intent or the lock of a locking read, as found during evaluation.
type Lock struct {
	Key      []byte
	Txn      TxnMeta
	Strength LockStrength // LockUpdate for an intent
}

func (e *LockConflictError) Error() string {
	return fmt.Sprintf("%d conflicting locks", len(e.Locks))
}

func (e *NotLeaseholderError) Error() string {
	return fmt.Sprintf("range %d: the lease is held by %+v", e.Descriptor.Range, e.Leaseholder)
}

func (e *RangeNotFoundError) Error() string {
	return fmt.Sprintf("range %d is not on store %d", e.Range, e.Store)
}

func (e *RangeKeyMismatchError) Error() string {
	return fmt.Sprintf("keys [%x, %x) are outside the bounds of the addressed range", e.Requested.Key,
		e.Requested.EndKey)
}

func (e *WriteTooOldError) Error() string {
	return fmt.Sprintf("write at %s is older than the version at %s", e.Timestamp, e.Actual)
}

func (e *UncertaintyError) Error() string {
	return fmt.Sprintf("read at %s found a version at %s within the clock uncertainty", e.Read, e.Existing)
}

func (e *TransactionRetryError) Error() string {
	switch e.Reason {
	case RetryRefreshFailed:
		return "a row that the transaction read was changed by a concurrent transaction"
	case RetryDeadline:
		return "the schema changed while the transaction ran"
	case RetryUpdated:
		return "a row was changed after the transaction's snapshot was taken"
	case RetryDeleted:
		return "a row was deleted after the transaction's snapshot was taken"
	case RetryLockLost:
		return "a row was changed whose lock was lost when its range moved, or that an incremental view joins"
	default:
		return "a concurrent transaction forced the transaction's writes to a later timestamp than its reads"
	}
}

func (e *TransactionAbortedError) Error() string {
	switch e.Reason {
	case AbortDeadlock:
		return "deadlock detected"
	case AbortLockLost:
		return "the transaction lost a lock because a node failed or was unreachable"
	case AbortExpired:
		return "the transaction was aborted because its node stopped sending heartbeats for it"
	default:
		return "the transaction was aborted by a concurrent transaction or by the failure of a node"
	}
}

func (e *TransactionStatusError) Error() string {
	return fmt.Sprintf("the transaction has already ended (status %d)", e.Status)
}

func (e *TransactionPushError) Error() string {
	return fmt.Sprintf("transaction %s is still running", e.Pushee.ID.Short())
}

func (e *LockNotAvailableError) Error() string {
	if e.Timeout > 0 {
		return fmt.Sprintf("a lock was not obtained within %s", e.Timeout)
	}
	return "could not obtain a lock without waiting"
}

func (e *ConditionFailedError) Error() string {
	return fmt.Sprintf("unexpected value at %x", e.Key)
}

func (e *AmbiguousResultError) Error() string {
	return "result is ambiguous: " + e.Cause
}

func (e *UnavailableError) Error() string { return "unavailable: " + e.Cause }

func (e *StoreFullError) Error() string { return fmt.Sprintf("store %d is full", e.Store) }

func (e *BatchTimestampBeforeGCError) Error() string {
	return fmt.Sprintf("timestamp %s is below the garbage collection threshold %s", e.Timestamp, e.Threshold)
}

func (e *RequestError) Error() string { return e.Message }
