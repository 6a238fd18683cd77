package catalog

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Every node keeps the whole schema in memory. Uncommitted definitions and private copies of the schema are charged to
// their session. Committed definitions count against a quota of their owner, unless that is a superuser.

// Limits bounds the memory that a Transaction may use and leave behind. The zero value sets no limits, and is for the
// system's own transactions.
type Limits struct {
	// Account is charged until the transaction ends.
	Account *types.Account
	// Quota returns the bytes that the definitions of one role may take.
	Quota func() int64
}

// QuotaSetting names the setting that overrides the default of Limits.Quota.
const QuotaSetting = "max_schema_memory"

// SetLimits must be called before the transaction is used.
func (x *Transaction) SetLimits(l Limits) { x.limits = l }

// ShareQuota subjects x to the quota of the session's transaction for which it works.
func (x *Transaction) ShareQuota(session *Transaction) { x.limits.Quota = session.limits.Quota }

// memoryOf estimates the memory of a descriptor from its stored form, including its entries in the cache's trees.
func memoryOf(stored []byte) int64 { return 1024 + 3*int64(len(stored)) }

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
	return x.limits.Account.Resize(&x.charged, x.changes.bytes+x.copiedBytes)
}

// uncharge returns the memory of a transaction that has ended.
func (x *Transaction) uncharge() {
	if x.limits.Account != nil {
		x.limits.Account.Release(&x.charged)
	}
}

// readOwnSnapshot returns the schema at the transaction's read timestamp, and charges the descriptors that it does not
// share with the node's cache, in place of those of an earlier call.
func (x *Transaction) readOwnSnapshot(ctx context.Context) (*snapshot, error) {
	s, err := x.manager.readSnapshot(ctx, x.txn)
	if err != nil {
		return nil, err
	}
	x.copiedBytes = 0
	if s.epoch != x.manager.Epoch() {
		x.copiedBytes = s.addedBytes
	}
	return s, x.charge()
}

// payer returns the name of the role against whose quota a descriptor counts.
func payer(d Descriptor) nameKey {
	if d.Kind() == RoleKind {
		return nameKey{0, roleNames, d.Head().Name}
	}
	return nameKey{0, roleNames, d.Head().Owner}
}

// count adds d to the totals of a snapshot under construction, or subtracts it if sign is -1. d may be nil.
func (s *snapshot) count(d Descriptor, sign int64) {
	if d == nil {
		return
	}
	if total := s.owned.get(payer(d)) + sign*bytesOf(d); total != 0 {
		s.owned.set(payer(d), total)
	} else {
		s.owned.delete(payer(d))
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
		if old := latest.byID.get(id); old != nil {
			growth[payer(old)] -= bytesOf(old)
		}
		if d != nil {
			growth[payer(d)] += bytesOf(d)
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
