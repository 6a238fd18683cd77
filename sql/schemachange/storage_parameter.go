package schemachange

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Storage parameters are validated and recorded, so that a schema reads back as it was written. All but
// autovacuum_enabled tune parts of PostgreSQL that Cairn does not have; docs/reference/sql.md lists them.

// storageParameter is the type and range of a storage parameter.
type storageParameter struct {
	kind      string // "boolean", "enum" (a Boolean or "auto"), "integer" or "floating point", as errors name it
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
		"user_catalog_table":              booleanParameter,
	}
	indexParameters = map[string]storageParameter{
		"fillfactor":                        integerParameter(10, 100),
		"deduplicate_items":                 booleanParameter,
		"vacuum_cleanup_index_scale_factor": {"floating point", 0, 1e10},
	}
)

// check returns an error unless text is a value of the parameter.
func (p storageParameter) check(name, text string) error {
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
func setTableParameters(recorded []string, options []parser.Option) ([]string, error) {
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
func alterStorage(t *catalog.Table, c *parser.AlterCommand) (err error) {
	switch c.Kind {
	case parser.SetStorageOptions:
		t.Parameters, err = setTableParameters(t.Parameters, c.Options)
	case parser.ResetStorageOptions:
		t.Parameters = resetParameters(t.Parameters, c.Options)
	case parser.ClusterOn:
		err = markClustered(t, c.Name)
	}
	return err
}

// markClustered makes the named index the one that CLUSTER uses by default, or none if name is empty.
func markClustered(t *catalog.Table, name string) error {
	if name != "" {
		ix := t.IndexNamed(name)
		if ix == nil {
			return pgerror.Newf(pgerror.UndefinedObject, "index %q for table %q does not exist", name, t.Name)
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
	r, err := env.findRelation(ctx, *s.Table, false)
	if err != nil {
		return err
	}
	t, ok := r.(*catalog.Table)
	switch {
	case !ok:
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a table or materialized view", r.Head().Name)
	case s.Index != "":
		return env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error { return markClustered(n, s.Index) })
	case !slices.ContainsFunc(t.Keys(), func(ix *catalog.Index) bool { return ix.Clustered }):
		return pgerror.Newf(pgerror.UndefinedObject, "there is no previously clustered index for table %q", t.Name)
	}
	return nil
}
