package catalog

import (
	"context"
	"encoding/json"
	"iter"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// Every node keeps the whole schema in memory. Uncommitted definitions and private copies of the schema are charged to
// their session. Committed definitions count against a quota of their owner, unless that is a superuser. A role can
// also enlarge what it does not own, such as a database by a publication, and then pays for the growth itself.

// Limits bounds the memory that a Transaction may use and leave behind. The zero value sets no limits, and is for the
// system's own transactions.
type Limits struct {
	// Account is charged until the transaction ends.
	Account *limit.Account
	// Quota returns the bytes that the definitions of one role may take.
	Quota func() int64
	// SessionUser returns the name of the session's role. See preempt.go.
	SessionUser func() string
}

// QuotaSetting names the setting that overrides the default of Limits.Quota.
const QuotaSetting = "max_schema_memory"

// SetLimits must be called before the transaction is used.
func (x *Transaction) SetLimits(l Limits) { x.limits = l }

// ShareQuota subjects x to the quota of the session's transaction for which it works.
func (x *Transaction) ShareQuota(session *Transaction) { x.limits.Quota = session.limits.Quota }

// memoryOf estimates the memory of a descriptor from the result of encodeBody, including its entries in the cache's
// trees. Its fence, which may be nil, does not count, because one role may store it and another remove it.
func memoryOf(body []byte, fence *lock.Fence) int64 {
	size := len(body)
	if fence != nil {
		stored, _ := json.Marshal(fence) // A Fence has only strings, numbers and Booleans.
		size -= len(`,"fence":`) + len(stored)
	}
	return 1024 + 3*int64(size)
}

// bytesOf returns the estimated memory of d, which may be nil.
func bytesOf(d Descriptor) int64 {
	if d == nil {
		return 0
	}
	return d.Head().bytes
}

// Retain charges memory that the transaction keeps until it ends or rolls back to an earlier savepoint. It fails with
// 53200.
func (x *Transaction) Retain(bytes int64) error {
	x.changes.bytes += bytes
	return x.charge()
}

// charge brings the account up to date with the transaction's changes and its private copies of the schema.
func (x *Transaction) charge() error {
	if x.limits.Account == nil {
		return nil
	}
	return x.limits.Account.Resize(&x.charged, x.changes.bytes+x.copiedBytes+x.statisticsBytes+x.retainedTypeBytes)
}

// uncharge returns the memory of a transaction that has ended.
func (x *Transaction) uncharge() {
	if x.limits.Account != nil {
		x.limits.Account.Release(&x.charged)
	}
}

// readOwnSnapshot returns the schema at the reader's timestamp, and charges x for the descriptors that it does not
// share with the node's cache, in place of those of an earlier call.
func (x *Transaction) readOwnSnapshot(ctx context.Context, reader *txn.Txn) (*snapshot, error) {
	s, err := x.manager.readSnapshot(ctx, reader)
	if err != nil {
		return nil, err
	}
	x.copiedBytes = 0
	if s.epoch != x.manager.Epoch() {
		x.copiedBytes = s.addedBytes
	}
	return s, x.charge()
}

// charges maps the names of roles to the bytes by which they have enlarged a descriptor that they do not own. It is
// replaced, never changed in place.
type charges map[string]int64

// payer returns the role that pays for the part of a descriptor that its charges do not cover. It is "" for an object
// without an owner.
func payer(d Descriptor) string {
	if d.Kind() == RoleKind {
		return d.Head().Name
	}
	return d.Head().Owner
}

// payments yields roles and the bytes of d, which may be nil, that count against their quotas. They add up to
// bytesOf(d). A role can occur twice.
func payments(d Descriptor) iter.Seq2[nameKey, int64] {
	return func(yield func(nameKey, int64) bool) {
		if d == nil {
			return
		}
		rest := bytesOf(d)
		for role, bytes := range d.Head().charges {
			rest -= bytes
			if !yield(nameKey{0, roleNames, role}, bytes) {
				return
			}
		}
		yield(nameKey{0, roleNames, payer(d)}, rest)
	}
}

// apportion sets the charges of d, which is about to replace old, or is new if that is nil. Growth is charged to the
// current user, unless that has the privileges of the owner. Shrinkage is credited to the user, then to the owner, and
// then to the others, as far as each has paid.
func (x *Transaction) apportion(ctx context.Context, d, old Descriptor) error {
	h, user := d.Head(), x.names.User
	h.charges = nil
	if old != nil {
		h.charges = old.Head().charges
	}
	growth := h.bytes - bytesOf(old)
	if growth > 0 && x.limits.Quota != nil && user != payer(d) {
		rights, err := x.Rights(ctx, user)
		if err != nil {
			return err
		}
		if rights.Superuser() || (payer(d) != "" && rights.Has(payer(d))) {
			return nil
		}
		c := charges{}
		maps.Copy(c, h.charges)
		c[user] += growth
		h.charges = c
	}
	if growth >= 0 || len(h.charges) == 0 {
		return nil
	}
	c, left := maps.Clone(h.charges), h.bytes
	c[user] = max(0, c[user]+growth)
	for _, role := range slices.Sorted(maps.Keys(c)) {
		c[role] = min(c[role], left)
		left -= c[role]
	}
	maps.DeleteFunc(c, func(_ string, bytes int64) bool { return bytes == 0 })
	h.charges = c
	return nil
}

// count adds d to the totals of a snapshot under construction, or subtracts it if sign is -1. d may be nil.
func (s *snapshot) count(d Descriptor, sign int64) {
	for role, bytes := range payments(d) {
		if total := s.owned.get(role) + sign*bytes; total != 0 {
			s.owned.set(role, total)
		} else {
			s.owned.delete(role)
		}
	}
}

// checkQuotas returns error 53400 if committing x would enlarge the definitions of a role beyond its quota. A superuser
// may do that. latest is as for checkParents.
func (x *Transaction) checkQuotas(ctx context.Context, latest *snapshot) error {
	if x.limits.Quota == nil {
		return nil
	}
	growth := map[nameKey]int64{}
	for id, d := range x.changes.descriptors.all() {
		for role, bytes := range payments(latest.byID.get(id)) {
			growth[role] -= bytes
		}
		for role, bytes := range payments(d) {
			growth[role] += bytes
		}
	}
	quota := x.limits.Quota()
	for role, bytes := range growth {
		total := latest.owned.get(role) + bytes
		if bytes <= 0 || total <= quota {
			continue
		}
		if owner, ok := latest.byID.get(latest.names.get(role)).(*Role); ok && owner.Superuser {
			continue
		}
		if rights, err := x.Rights(ctx, x.names.User); err != nil || rights.Superuser() {
			return err
		}
		return pgerror.Newf(pgerror.ConfigurationLimitExceeded,
			"the definitions of the objects of role %q would exceed %s", role.name, QuotaSetting).
			WithDetail("They would take %d kB in the memory of each node, and the limit is %d kB.", total>>10,
				quota>>10).
			WithHint("Drop objects, or have a superuser raise the limit with ALTER ROLE ... SET %s.", QuotaSetting)
	}
	return nil
}
