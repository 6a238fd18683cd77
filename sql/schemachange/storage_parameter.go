package schemachange

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// Storage parameters are validated and recorded, so that a schema reads back as it was written. All but
// audit, autovacuum_enabled, shards, colocate_by and those of MySQL's dialect, of row TTL and of package placement tune
// parts of PostgreSQL that Cairn does not have; docs/reference/sql.md lists them.

// storageParameter is the type and range of a storage parameter.
type storageParameter struct {
	kind      string // "boolean", "enum" (a Boolean or "auto"), "integer", "floating point", "interval" or "string"
	low, high float64
}

func integerParameter(low, high float64) storageParameter {
	return storageParameter{"integer", low, high}
}

var (
	booleanParameter = storageParameter{kind: "boolean"}
	scaleParameter   = storageParameter{"floating point", 0, 100}

	// vacuumParameters apply to tables, and to their TOAST tables with the prefix "toast.".
	vacuumParameters = map[string]storageParameter{
		"autovacuum_enabled":                    booleanParameter,
		"autovacuum_vacuum_threshold":           integerParameter(0, math.MaxInt32),
		"autovacuum_vacuum_scale_factor":        scaleParameter,
		"autovacuum_vacuum_insert_threshold":    integerParameter(-1, math.MaxInt32),
		"autovacuum_vacuum_insert_scale_factor": scaleParameter,
		"autovacuum_vacuum_cost_delay":          scaleParameter,
		"autovacuum_vacuum_cost_limit":          integerParameter(1, 10_000),
		"autovacuum_freeze_min_age":             integerParameter(0, 1e9),
		"autovacuum_freeze_max_age":             integerParameter(1e5, 2e9),
		"autovacuum_freeze_table_age":           integerParameter(0, 2e9),
		"autovacuum_multixact_freeze_min_age":   integerParameter(0, 1e9),
		"autovacuum_multixact_freeze_max_age":   integerParameter(1e4, 2e9),
		"autovacuum_multixact_freeze_table_age": integerParameter(0, 2e9),
		"log_autovacuum_min_duration":           integerParameter(-1, math.MaxInt32),
		"vacuum_index_cleanup":                  {kind: "enum"},
		"vacuum_truncate":                       booleanParameter,
	}
	tableParameters = map[string]storageParameter{
		"fillfactor":                      integerParameter(10, 100),
		"toast_tuple_target":              integerParameter(128, 8160),
		"parallel_workers":                integerParameter(0, 1024),
		"autovacuum_analyze_threshold":    integerParameter(0, math.MaxInt32),
		"autovacuum_analyze_scale_factor": scaleParameter,
		placement.ReplicationFactor:       {kind: "string"},
		placement.Constraints:             {kind: "string"},
		placement.LeasePreferences:        {kind: "string"},
		catalog.AuditParameter:            {kind: "string"},
		catalog.CollationParameter:        {kind: "string"},
		catalog.ColocateParameter:         {kind: "string"},
		catalog.TTLParameter:              {kind: "interval"},
		catalog.TTLColumnParameter:        {kind: "string"},
		catalog.TTLJobIntervalParameter:   {kind: "interval"},
		catalog.TTLJobEnabledParameter:    booleanParameter,
		"user_catalog_table":              booleanParameter,
	}
	// indexParameters has the parameters of the index methods of pg_catalog.
	indexParameters = map[string]map[string]storageParameter{
		catalog.BTree: {
			"fillfactor":                        integerParameter(10, 100),
			"deduplicate_items":                 booleanParameter,
			"vacuum_cleanup_index_scale_factor": {"floating point", 0, 1e10},
			shardsParameter:                     integerParameter(2, rowenc.MaxShards),
		},
		"hash":   {"fillfactor": integerParameter(10, 100)},
		"gist":   {"fillfactor": integerParameter(10, 100), "buffering": {kind: "enum"}},
		"spgist": {"fillfactor": integerParameter(10, 100)},
		"gin":    {"fastupdate": booleanParameter, "gin_pending_list_limit": integerParameter(64, math.MaxInt32)},
		"brin":   {"pages_per_range": integerParameter(1, 131072), "autosummarize": booleanParameter},
	}
)

// shardsParameter is Cairn's own parameter of B-trees, which makes them hash-sharded.
const shardsParameter = "shards"

// shardsIn returns the number of shards that validated parameters of an index ask for, or 0.
func shardsIn(parameters []string) int {
	for _, setting := range parameters {
		if value, found := strings.CutPrefix(setting, shardsParameter+"="); found {
			n, _ := strconv.ParseFloat(value, 64)
			return int(math.Round(n))
		}
	}
	return 0
}

// setIndexParameters is setParameters for an index of the given method.
func setIndexParameters(recorded []string, options []parser.Option, method string) ([]string, error) {
	ofAllMethods := map[string]storageParameter{catalog.LabelParameter: {kind: "string"}}
	own := indexParameters[method]
	if m := access.MethodNamed(method); m != nil && m.Extension != "" {
		own = integerParameters(m.Parameters)
	}
	return setParameters(recorded, options, own, ofAllMethods)
}

// alterIndexParameters carries out ALTER INDEX SET or RESET.
func alterIndexParameters(ix *catalog.Index, c *parser.AlterCommand) (err error) {
	parameters := resetParameters(ix.ShownParameters(), c.Options)
	if c.Kind == parser.SetStorageOptions {
		parameters, err = setIndexParameters(parameters, c.Options, ix.MethodName())
	}
	ix.SetShownParameters(parameters)
	if err == nil && shardsIn(ix.Parameters) != ix.Shards {
		return pgerror.Unsupported("changing the number of shards of an index").
			WithHint("Create a new index or primary key, and drop this one.")
	}
	return err
}

// classParameters returns the parameters of an operator class, or nil if it has none.
func classParameters(c *access.Class) map[string]storageParameter {
	switch {
	case strings.HasSuffix(c.Name, "_minmax_multi_ops"):
		return map[string]storageParameter{"values_per_range": integerParameter(8, 256)}
	case strings.HasSuffix(c.Name, "_bloom_ops"):
		return map[string]storageParameter{
			"n_distinct_per_range": {"floating point", -1, math.MaxInt32},
			"false_positive_rate":  {"floating point", 0.0001, 0.25},
		}
	case c.Method.Name == "gist" && c.Input == "tsvector":
		return integerParameters(access.SignatureLength)
	}
	return integerParameters(c.Parameters)
}

// integerParameters converts the parameters that an extension has declared. It returns nil if there are none.
func integerParameters(declared access.Parameters) map[string]storageParameter {
	if len(declared) == 0 {
		return nil
	}
	parameters := map[string]storageParameter{}
	for name, bounds := range declared {
		parameters[name] = integerParameter(float64(bounds.Min), float64(bounds.Max))
	}
	return parameters
}

// check returns an error unless text is a value of the parameter.
func (p storageParameter) check(name, text string) error {
	switch {
	case placement.IsParameter(name):
		return placement.Check(name, text)
	case name == catalog.AuditParameter:
		return checkAuditLevel(text)
	case p.kind == "string":
		return nil
	case p.kind == "interval":
		_, err := catalog.ParseTTLDuration(name, text)
		return err
	}
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for %s option %q: %s", p.kind, name, text)
	if p.kind == "boolean" || p.kind == "enum" {
		if _, err := types.Parse(nil, types.Boolean, text); err != nil &&
			(p.kind != "enum" || !strings.EqualFold(text, "auto")) {
			return invalid
		}
		return nil
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return invalid
	}
	if !(n >= p.low && n <= p.high) {
		return pgerror.Newf(pgerror.InvalidParameterValue, "value %s out of bounds for option %q", text, name).
			WithDetail("Valid values are between \"%.0f\" and \"%.0f\".", p.low, p.high)
	}
	return nil
}

// setTableParameters returns a table's recorded parameters after WITH or SET. Those of the TOAST table are not
// recorded.
func (env *Env) setTableParameters(recorded []string, options []parser.Option) ([]string, error) {
	if err := env.checkAuditOptions(options); err != nil {
		return nil, err
	}
	var own []parser.Option
	for _, o := range options {
		switch {
		case o.Namespace == "toast":
			o.Namespace = ""
			if _, err := setParameters(nil, []parser.Option{o}, vacuumParameters); err != nil {
				return nil, err
			}
		case o.Name == "oids" && o.Namespace == "":
			if on, err := types.Parse(nil, types.Boolean, o.Value); err != nil || on.Bool() {
				return nil, pgerror.New(pgerror.FeatureNotSupported, "tables declared WITH OIDS are not supported")
			}
		case placement.IsParameter(o.Name):
			if err := env.session.RequireRanges("set " + o.Name); err != nil {
				return nil, err
			}
			own = append(own, o)
		default:
			own = append(own, o)
		}
	}
	return setParameters(recorded, own, tableParameters, vacuumParameters)
}

// setParameters returns recorded, which has the form of pg_class.reloptions, with the given options set.
func setParameters(recorded []string, options []parser.Option, known ...map[string]storageParameter) ([]string, error) {
	recorded = resetParameters(recorded, options)
	for i, o := range options {
		if o.Namespace != "" {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized parameter namespace %q", o.Namespace)
		}
		group := slices.IndexFunc(known, func(m map[string]storageParameter) bool { return m[o.Name].kind != "" })
		if group < 0 {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized parameter %q", o.Name)
		}
		if slices.ContainsFunc(options[:i], func(earlier parser.Option) bool { return earlier.Name == o.Name }) {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "parameter %q specified more than once", o.Name)
		}
		if !o.HasValue {
			o.Value = "true"
		}
		if err := known[group][o.Name].check(o.Name, o.Value); err != nil {
			return nil, err
		}
		recorded = append(recorded, o.Name+"="+o.Value)
	}
	return recorded, nil
}

// resetParameters returns a copy of recorded without the given options.
func resetParameters(recorded []string, options []parser.Option) []string {
	return slices.DeleteFunc(slices.Clone(recorded), func(setting string) bool {
		return slices.ContainsFunc(options, func(o parser.Option) bool {
			return o.Namespace == "" && strings.HasPrefix(setting, o.Name+"=")
		})
	})
}

// alterStorage carries out a subcommand that sets or resets storage parameters, or marks the index for CLUSTER.
func (env *Env) alterStorage(t *catalog.Table, c *parser.AlterCommand) (err error) {
	if t.Query != "" && slices.ContainsFunc(c.Options, isIncrementalParameter) {
		return pgerror.Unsupported("changing whether a materialized view is incremental").
			WithHint("Drop the view and create it again.")
	}
	switch c.Kind {
	case parser.SetStorageOptions:
		t.Parameters, err = env.setTableParameters(t.Parameters, c.Options)
	case parser.ResetStorageOptions:
		t.Parameters, err = resetTableParameters(t.Parameters, c.Options), env.checkAuditOptions(c.Options)
	case parser.ClusterOn:
		err = markClustered(t, c.Name)
	}
	return err
}

// applyParameters checks the storage parameters that refer to the columns of a new or changed table, and makes them
// take effect.
func (c *tableChange) applyParameters(ctx context.Context) error {
	if err := c.checkExpiry(); err != nil {
		return err
	}
	if err := c.resolveTenant(); err != nil || !c.table.IsPartition() {
		return err
	}
	parent, err := c.env.catalog.TableByID(ctx, c.table.Parents[0])
	if err != nil {
		return err
	}
	return requireParentsParameters(parent, c.table)
}

// renameInParameters updates the storage parameters that name a column that is being renamed.
func renameInParameters(t *catalog.Table, from, to string) {
	for _, name := range []string{catalog.TTLColumnParameter, catalog.ColocateParameter} {
		if i := slices.Index(t.Parameters, name+"="+from); i >= 0 {
			t.Parameters = slices.Clone(t.Parameters)
			t.Parameters[i] = name + "=" + to
		}
	}
}

// markClustered makes the named index the one that CLUSTER uses by default, or none if name is empty.
func markClustered(t *catalog.Table, name string) error {
	if name != "" {
		ix := t.IndexNamed(name)
		if ix == nil {
			return pgerror.Newf(pgerror.UndefinedObject, "index %q for table %q does not exist", name, t.Name)
		}
		if !access.MethodOf(ix).Clusterable {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot cluster on index %q because access method does not support clustering", name)
		}
		if ix.Predicate != 0 {
			return pgerror.Newf(pgerror.FeatureNotSupported, "cannot cluster on partial index %q", name)
		}
	}
	for _, ix := range t.Keys() {
		ix.Clustered = ix.Name == name
	}
	return nil
}

// cluster is CLUSTER. It only records the index, because rows are always stored in the order of the primary key.
func (env *Env) cluster(ctx context.Context, s *parser.Cluster) error {
	if s.Table == nil {
		return nil
	}
	r, err := env.findMaintained(ctx, *s.Table)
	if err != nil {
		return err
	}
	t, ok := r.(*catalog.Table)
	switch {
	case !ok:
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a table or materialized view", r.Head().Name)
	case s.Index != "":
		return env.clusterOn(ctx, t, s.Index)
	case !slices.ContainsFunc(t.Keys(), func(ix *catalog.Index) bool { return ix.Clustered }):
		return pgerror.Newf(pgerror.UndefinedObject, "there is no previously clustered index for table %q", t.Name)
	}
	return nil
}

// clusterOn marks an index of a table as clustered or, for a partitioned table, the matching indexes of its partitions.
func (env *Env) clusterOn(ctx context.Context, t *catalog.Table, index string) error {
	if !t.IsPartitioned() {
		return env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error { return markClustered(n, index) })
	}
	if err := markClustered(catalog.Clone(t), index); err != nil { // This only checks the index.
		return err
	}
	for _, id := range t.Children {
		partition, err := env.catalog.TableByID(ctx, id)
		if err != nil {
			return err
		}
		if ix := partition.IndexAttachedTo(t.IndexNamed(index).OID); ix != nil {
			if err := env.clusterOn(ctx, partition, ix.Name); err != nil {
				return err
			}
		}
	}
	return nil
}
