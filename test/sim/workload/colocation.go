package workload

import (
	"regexp"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
)

// createsKeyedTable matches the definition of a table whose first column is its primary key.
var createsKeyedTable = regexp.MustCompile(`(?is)^CREATE TABLE \w+ \((\w+) \w+ PRIMARY KEY(\)|,.*\))$`)

// colocate makes a statement that creates a table colocate it by its primary key, if Env.Colocated asks for that.
func (e *Env) colocate(statement string) string {
	if !e.Colocated {
		return statement
	}
	return createsKeyedTable.ReplaceAllString(statement, "$0 WITH (colocate_by = $1)")
}

// tenantKey returns the key of a tenant in a colocated index outside all SQL tables.
func tenantKey(index, tenant int) []byte {
	prefix := keys.ColocatedIndex(uint32(catalog.PostgresDatabaseID), 4_000_000, uint32(index))
	return keys.EncodeVarintAscending(prefix, int64(tenant))
}

// SplitKeys returns the keys at which the colocated indexes of all workloads may be split.
func (e *Env) SplitKeys() (all [][]byte) {
	for tenant := 1; e.Colocated && tenant < 100; tenant += 1 + tenant/2 {
		all = append(all, tenantKey(0, tenant))
	}
	return all
}
