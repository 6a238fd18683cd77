package settings

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

func versionParameter() *Parameter {
	p := &Parameter{
		Name: "postgres_version", Category: "Version and Platform Compatibility / Previous PostgreSQL Versions",
		Description: "Sets the version of PostgreSQL that is reported, and whose system catalogs are shown.",
		Context:     "user", Kind: "enum", Hidden: true,
	}
	for v := range types.PostgresVersions {
		p.choices = append(p.choices, strconv.Itoa(v.Major()))
	}
	p.Default = p.choices[0]
	p.apply = func(v *Values, value string) { v.Version = types.PostgresVersion(slices.Index(p.choices, value)) }
	return p
}

// versionRanges has the first and the last version of the parameters that not all versions have.
var versionRanges = func() map[string][2]int {
	ranges := map[string][2]int{}
	for versions, names := range map[[2]int]string{
		{15, 15}: "lc_collate lc_ctype vacuum_defer_cleanup_age",
		{16, 17}: `createrole_self_grant debug_logical_replication_streaming debug_parallel_query
			enable_presorted_aggregate gss_accept_delegation icu_validation_level
			max_parallel_apply_workers_per_subscription reserved_connections scram_iterations
			vacuum_buffer_usage_limit`,
		{17, 17}: `allow_alter_system enable_group_by_reordering event_triggers io_combine_limit summarize_wal
			sync_replication_slots synchronized_standby_slots transaction_timeout`,
	} {
		for name := range strings.FieldsSeq(names) {
			ranges[name] = versions
		}
	}
	return ranges
}()

// IsListedIn reports whether SHOW ALL and pg_settings list the parameter in a version. It can be used in all of them.
func (p *Parameter) IsListedIn(v types.PostgresVersion) bool {
	r, limited := versionRanges[p.Name]
	return !p.Hidden && (!limited || (r[0] <= v.Major() && v.Major() <= r[1]))
}
