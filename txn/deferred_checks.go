package txn

import (
	"errors"

	"github.com/cairndb/cairn/kv/kvpb"
)

// The insertion of a key normally costs a locking read, which checks that the key is absent. A caller that does not
// need the outcome at once can defer the check (Batch.DeferredChecks). The write buffer then takes the insertion on
// trust, and later sends it as a ConditionalPut, with the commit or with a flush. If the key exists, the transaction
// has been working with a wrong assumption, so it must be restarted.

// deferredCheckFailed returns the retryable error for err if that is the failure of a deferred check of a key that get
// finds, and nil otherwise.
func deferredCheckFailed(err error, get func(key []byte) *bufferedKey) error {
	failed, ok := errors.AsType[*kvpb.ConditionFailedError](err)
	if !ok {
		return nil
	}
	if k := get(failed.Key); k == nil || !k.unchecked {
		return nil
	}
	return &kvpb.TransactionRetryError{Reason: kvpb.RetryRefreshFailed, Key: failed.Key}
}
