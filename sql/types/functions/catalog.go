package functions

import (
	"math"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func defineCatalog(d Definitions) {
	defineTypeFunctions(d)
	defineDefinitions(d)
	defineNames(d)
	defineComments(d)
	defineSizes(d)
	d.Session("acldefault(char,oid)", defaultACL)
	d.Session("makeaclitem(oid,oid,text,bool)", makeACLItem)
	d.Rows("pg_mcv_list_items(text)", mcvListItems)
	d.QueryingScalar("pg_get_statisticsobjdef_expressions(oid)", queryValue(types.DNull, `
		SELECT pg_catalog.array_agg(e.expr) FROM pg_catalog.pg_statistic_ext s
		JOIN pg_catalog.pg_namespace n ON n.oid OPERATOR(pg_catalog.=) s.stxnamespace
		JOIN pg_catalog.pg_stats_ext_exprs e ON e.statistics_name OPERATOR(pg_catalog.=) s.stxname
			AND e.statistics_schemaname OPERATOR(pg_catalog.=) n.nspname
		WHERE s.oid OPERATOR(pg_catalog.=) $1`))
	d.Rows("aclexplode(_aclitem)", explodeACL)
	d.Bind("num_nulls(any)", func([]*types.T, *types.T) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) { return types.Int(countNulls(a)), nil }
	})
	d.Bind("num_nonnulls(any)", func([]*types.T, *types.T) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(int64(len(a)) - countNulls(a)), nil
		}
	})
}

func countNulls(a []types.Datum) int64 {
	n := int64(0)
	for _, v := range a {
		if v.Null {
			n++
		}
	}
	return n
}

// userTypeName returns the name of a user-defined type in the session's catalog, or "???" if there is no such type.
func userTypeName(c *types.Context, oid types.OID) (string, error) {
	if c.Session() == nil {
		return "???", nil
	}
	name, ok, err := c.Session().ObjectName(c.Ctx, types.Regtype, oid)
	if !ok {
		name = "???"
	}
	return name, err
}

func defineTypeFunctions(d Definitions) {
	d.Bind("pg_typeof(any)", func(args []*types.T, _ *types.T) types.EvalFunc {
		oid := types.Int(int64(args[0].DeclaredOID()))
		return func(*types.Context, []types.Datum) (types.Datum, error) { return oid, nil }
	})
	d.Scalar("format_type(oid,int4)", func(c *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].Null {
			return types.DNull, nil
		}
		if a[0].I == 0 {
			return types.String("-"), nil
		}
		t, ok := types.ByOID(types.OID(a[0].I))
		if !ok {
			name, err := userTypeName(c, types.OID(a[0].I))
			return types.String(name), err
		}
		name := t.SQLName
		if !a[1].Null {
			name = t.WithTypmod(int32(max(a[1].I, -1))).Declared()
		}
		return types.String(types.QualifyType(c, t, name)), nil
	})
	d.Scalar("oidvectortypes(oidvector)", func(c *types.Context, a []types.Datum) (types.Datum, error) {
		var names []string
		for _, e := range a[0].Array().Elems {
			if t, ok := types.ByOID(types.OID(e.I)); ok {
				names = append(names, types.QualifyType(c, t, t.SQLName))
				continue
			}
			name, err := userTypeName(c, types.OID(e.I))
			if err != nil {
				return types.DNull, err
			}
			names = append(names, name)
		}
		return types.String(strings.Join(names, ", ")), nil
	})
	d.Bind("pg_column_size(any)", func(args []*types.T, _ *types.T) types.EvalFunc {
		t := args[0]
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			if t.Size > 0 {
				return types.Int(int64(t.Size)), nil
			}
			b, err := types.AppendBinary(nil, t, a[0])
			if err != nil {
				return types.DNull, err
			}
			// PostgreSQL stores a numeric with 6 bytes of overhead (a 4-byte length and a 2-byte header), whereas the
			// binary form in b has an 8-byte header.
			if t.OID == types.NumericOID {
				return types.Int(int64(len(b)) - 2), nil
			}
			return types.Int(int64(len(b)) + 4), nil
		}
	})
	d.Bind("pg_collation_for(any)", func(args []*types.T, _ *types.T) types.EvalFunc {
		t := args[0]
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			switch {
			case t.OID == types.UnknownOID || t.Collation.Conflict() != nil:
				return types.DNull, nil
			case t.IsCollatable():
				return types.String(types.Regcollation.Text(ctx, types.Int(int64(t.CollationOID())))), nil
			}
			return types.DNull, pgerror.Newf(pgerror.DatatypeMismatch,
				"collations are not supported by type %s", t.SQLName)
		}
	})
}

func defineDefinitions(d Definitions) {
	definition := func(
		signature string, kind types.DefinitionKind, fill func(r *types.DefinitionRequest, a []types.Datum),
	) {
		d.Session(signature, func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			r := types.DefinitionRequest{Kind: kind, Object: types.OID(a[0].I), Wrap: -1}
			if fill != nil {
				fill(&r, a)
			}
			return textOrNull(s.Definition(ctx.Ctx, r))
		})
	}
	pretty := func(r *types.DefinitionRequest, a []types.Datum) { r.Pretty = a[1].Bool() }
	definition("pg_get_indexdef(oid)", types.IndexDefinition, nil)
	definition("pg_get_indexdef(oid,int4,bool)", types.IndexDefinition,
		func(r *types.DefinitionRequest, a []types.Datum) {
			r.Column, r.Pretty = int32(a[1].I), a[2].Bool()
		})
	definition("pg_get_viewdef(oid)", types.ViewDefinition, nil)
	definition("pg_get_viewdef(oid,bool)", types.ViewDefinition, pretty)
	definition("pg_get_viewdef(oid,int4)", types.ViewDefinition, func(r *types.DefinitionRequest, a []types.Datum) {
		r.Pretty, r.Wrap = true, int32(a[1].I)
	})
	for signature, prettily := range map[string]bool{"pg_get_viewdef(text)": false, "pg_get_viewdef(text,bool)": true} {
		d.Session(signature, func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			oid, found, err := s.ObjectByName(ctx.Ctx, types.Regclass, a[0].S)
			switch {
			case err != nil:
				return types.DNull, err
			case !found:
				return types.DNull, pgerror.Newf(pgerror.UndefinedTable, "relation \"%s\" does not exist", a[0].S)
			}
			r := types.DefinitionRequest{
				Kind: types.ViewDefinition, Object: oid, Wrap: -1, Pretty: prettily && a[1].Bool(),
			}
			return textOrNull(s.Definition(ctx.Ctx, r))
		})
	}
	definition("pg_get_constraintdef(oid)", types.ConstraintDefinition, nil)
	definition("pg_get_constraintdef(oid,bool)", types.ConstraintDefinition, pretty)
	definition("pg_get_ruledef(oid)", types.RuleDefinition, nil)
	definition("pg_get_ruledef(oid,bool)", types.RuleDefinition, pretty)
	definition("pg_get_triggerdef(oid)", types.TriggerDefinition, nil)
	definition("pg_get_triggerdef(oid,bool)", types.TriggerDefinition, pretty)
	definition("pg_get_functiondef(oid)", types.FunctionDefinition, nil)
	definition("pg_get_partkeydef(oid)", types.PartitionKeyDefinition, nil)
	definition("pg_get_partition_constraintdef(oid)", types.PartitionConstraintDefinition, nil)
	definition("pg_get_statisticsobjdef(oid)", types.StatisticsDefinition, nil)
	definition("pg_get_statisticsobjdef_columns(oid)", types.StatisticsColumnsDefinition, nil)
	expression := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		return textOrNull(s.Expression(ctx.Ctx, a[0].S, types.OID(a[1].I), len(a) > 2 && a[2].Bool()))
	}
	d.Session("pg_get_expr(pg_node_tree,oid)", expression)
	d.Session("pg_get_expr(pg_node_tree,oid,bool)", expression)
	d.Session("pg_describe_object(oid,oid,int4)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			if a[0].I == 0 && a[1].I == 0 {
				return types.DNull, nil
			}
			return textOrNull(s.DescribeObject(ctx.Ctx, types.OID(a[0].I), types.OID(a[1].I), int32(a[2].I)))
		})
	d.Session("pg_identify_object(oid,oid,int4)", identifyObject)
	d.Session("pg_get_userbyid(oid)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			name, found, err := s.RoleName(ctx.Ctx, types.OID(a[0].I))
			if err == nil && !found {
				name = "unknown (OID=" + strconv.FormatInt(a[0].I, 10) + ")"
			}
			return types.String(name), err
		})
	definition("pg_get_function_arguments(oid)", types.FunctionArguments, nil)
	definition("pg_get_function_identity_arguments(oid)", types.FunctionIdentity, nil)
	definition("pg_get_function_result(oid)", types.FunctionResult, nil)
	definition("pg_get_function_sqlbody(oid)", types.FunctionBody, nil)
	definition("pg_get_function_arg_default(oid,int4)", types.FunctionArgumentDefault,
		func(r *types.DefinitionRequest, a []types.Datum) { r.Column = int32(a[1].I) })
	defineFiles(d)
	d.Rows("pg_options_to_table(_text)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		rows := &SliceRows{}
		for _, e := range a[0].Array().Elems {
			name, value, found := strings.Cut(e.S, "=")
			row := []types.Datum{types.String(name), types.String(value)}
			if !found {
				row[1] = types.DNull
			}
			rows.Rows = append(rows.Rows, row)
		}
		return rows, nil
	})
	definePartitions(d)
	d.Rows("pg_get_keywords()", keywordRows)
}

// defineFiles defines the functions that locate PostgreSQL's files.
func defineFiles(d Definitions) {
	fileNode := queryValue(types.DNull, "SELECT nullif(relfilenode, 0) FROM pg_catalog.pg_class WHERE oid = $1")
	d.QueryingScalar("pg_relation_filenode(regclass)", fileNode)
	d.QueryingScalar("pg_relation_filepath(regclass)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		node, err := fileNode(ctx, a)
		if err != nil || node.Null {
			return types.DNull, err
		}
		return types.DNull, pgerror.Unsupported("function pg_relation_filepath").
			WithDetail("Relations are not stored in files of their own.")
	})
	d.Scalar("pg_tablespace_location(oid)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if oid := a[0].I; oid != 0 && oid != defaultTablespace && oid != globalTablespace {
			return types.DNull, pgerror.Newf(pgerror.UndefinedFile,
				"could not stat file \"pg_tblspc/%d\": No such file or directory", oid)
		}
		return types.String(""), nil
	})
}

// The OIDs of the only two tablespaces.
const defaultTablespace, globalTablespace = 1663, 1664

// keywordRows implements pg_get_keywords.
func keywordRows(*types.Context, []types.Datum) (types.RowSource, error) {
	rows := &SliceRows{}
	for _, k := range types.Keywords {
		rows.Rows = append(rows.Rows, []types.Datum{
			types.String(k.Word), types.String(k.Category), types.Bool(k.BareLabel), types.String(k.Description),
			types.String(k.LabelNote),
		})
	}
	return rows, nil
}

// defineNames implements the to_reg* and pg_*_is_visible functions.
func defineNames(d Definitions) {
	for name, reg := range map[string]*types.T{
		"to_regclass": types.Regclass, "to_regtype": types.Regtype, "to_regproc": types.Regproc,
		"to_regprocedure": types.Regprocedure, "to_regrole": types.Regrole, "to_regnamespace": types.Regnamespace,
		"to_regoper": types.Regoper, "to_regoperator": types.Regoperator, "to_regcollation": types.Regcollation,
	} {
		d.Scalar(name+"(text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			v, err := types.Parse(ctx, reg, a[0].S)
			switch pgerror.Code(err) {
			case pgerror.UndefinedTable, pgerror.UndefinedObject, pgerror.UndefinedFunction, pgerror.InvalidSchemaName,
				pgerror.AmbiguousFunction, pgerror.InvalidName:
				if err != nil {
					return types.DNull, nil
				}
			}
			return v, err
		})
	}
	d.QueryingScalar("pg_basetype(regtype)", queryValue(types.DNull, `WITH RECURSIVE chain AS (
		SELECT oid, typbasetype FROM pg_catalog.pg_type WHERE oid OPERATOR(pg_catalog.=) $1
		UNION ALL SELECT t.oid, t.typbasetype FROM pg_catalog.pg_type t
		JOIN chain ON t.oid OPERATOR(pg_catalog.=) chain.typbasetype)
		SELECT oid FROM chain WHERE typbasetype OPERATOR(pg_catalog.=) 0`))
	d.Session("to_regtypemod(text)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			t, err := s.TypeByName(ctx.Statement(), a[0].S)
			switch {
			case err == nil && t.DeclaredOID() != t.OID:
				return types.Int(-1), nil
			case err == nil:
				return types.Int(int64(t.Typmod)), nil
			case pgerror.Code(err) == pgerror.UndefinedObject || pgerror.Code(err) == pgerror.InvalidSchemaName:
				return types.DNull, nil
			}
			return types.DNull, err
		})
	for name, catalog := range map[string]string{
		"pg_table_is_visible": "pg_class", "pg_type_is_visible": "pg_type", "pg_function_is_visible": "pg_proc",
		"pg_operator_is_visible": "pg_operator", "pg_opclass_is_visible": "pg_opclass",
		"pg_opfamily_is_visible": "pg_opfamily", "pg_collation_is_visible": "pg_collation",
		"pg_conversion_is_visible": "pg_conversion", "pg_statistics_obj_is_visible": "pg_statistic_ext",
		"pg_ts_config_is_visible": "pg_ts_config", "pg_ts_dict_is_visible": "pg_ts_dict",
		"pg_ts_parser_is_visible": "pg_ts_parser", "pg_ts_template_is_visible": "pg_ts_template",
	} {
		d.Session(name+"(oid)",
			func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
				visible, exists, err := s.ObjectVisible(ctx.Ctx, catalog, types.OID(a[0].I))
				if err != nil || !exists {
					return types.DNull, err
				}
				return types.Bool(visible), nil
			})
	}
}

func defineComments(d Definitions) {
	comment := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		catalog := ""
		if len(a) > 1 {
			catalog = a[1].S
		}
		return textOrNull(s.Comment(ctx.Ctx, catalog, types.OID(a[0].I), 0))
	}
	d.Session("obj_description(oid,name)", comment)
	d.Session("obj_description(oid)", comment)
	d.Session("shobj_description(oid,name)", comment)
	d.Session("col_description(oid,int4)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			return textOrNull(s.Comment(ctx.Ctx, "pg_class", types.OID(a[0].I), int32(a[1].I)))
		})
}

func defineSizes(d Definitions) {
	for signature, part := range map[string]types.SizePart{
		"pg_relation_size(regclass)": types.MainSize, "pg_table_size(regclass)": types.MainSize,
		"pg_indexes_size(regclass)": types.IndexesSize, "pg_total_relation_size(regclass)": types.TotalSize,
	} {
		d.Session(signature, relationSize(part))
	}
	main := relationSize(types.MainSize)
	d.Session("pg_relation_size(regclass,text)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			switch a[1].S {
			case "main":
				return main(ctx, s, a)
			case "fsm", "vm", "init":
				return types.Int(0), nil
			}
			return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "invalid fork name").
				WithHint("Valid fork names are \"main\", \"fsm\", \"vm\", and \"init\".")
		})
	d.Session("pg_database_size(oid)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			size, ok, err := s.DatabaseSize(ctx.Ctx, types.OID(a[0].I))
			if err != nil || !ok {
				return types.DNull, err
			}
			return types.Int(size), nil
		})
	d.Session("pg_database_size(name)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			oid, found, err := s.DatabaseByName(ctx.Ctx, a[0].S)
			if err == nil && !found {
				err = pgerror.Newf(pgerror.InvalidCatalogName, "database \"%s\" does not exist", a[0].S)
			}
			if err != nil {
				return types.DNull, err
			}
			size, _, err := s.DatabaseSize(ctx.Ctx, oid)
			return types.Int(size), err
		})
	defineTablespaceSize(d)
	defineUpdatability(d)
	d.Scalar("pg_size_pretty(int8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(prettySize(a[0].I)), nil
	})
	d.Scalar("pg_size_pretty(numeric)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(prettyNumericSize(a[0].Decimal())), nil
	})
	d.Scalar("pg_size_bytes(text)", sizeBytes)
}

func relationSize(part types.SizePart) sessionFunc {
	return func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		size, ok, err := s.RelationSize(ctx.Ctx, types.OID(a[0].I), part)
		if err != nil || !ok {
			return types.DNull, err
		}
		return types.Int(size), nil
	}
}

// sizeUnits are the units of pg_size_pretty, each with the value up to which it is used.
var sizeUnits = []struct {
	name  string
	limit int64
	round bool
	bits  int
}{{"bytes", 10 * 1024, false, 0}, {"kB", 20*1024 - 1, true, 10}, {"MB", 20*1024 - 1, true, 20},
	{"GB", 20*1024 - 1, true, 30}, {"TB", 20*1024 - 1, true, 40}, {"PB", 20*1024 - 1, true, 50}}

func prettySize(size int64) string {
	for i, unit := range sizeUnits {
		magnitude := max(size, -size)
		if i == len(sizeUnits)-1 || (magnitude >= 0 && magnitude < unit.limit) {
			if unit.round {
				if size >= 0 {
					size = (size + 1) / 2
				} else {
					size = (size - 1) / 2
				}
			}
			return strconv.FormatInt(size, 10) + " " + unit.name
		}
		// Keep one extra bit for the final rounding.
		next := sizeUnits[i+1]
		shift := next.bits - unit.bits
		if next.round {
			shift--
		}
		if unit.round {
			shift++
		}
		size /= 1 << shift
	}
	return ""
}

func prettyNumericSize(d *apd.Decimal) string {
	if d.Form != apd.Finite {
		return d.String() + " PB"
	}
	size := d
	for i, unit := range sizeUnits {
		magnitude := *size
		magnitude.Negative = false
		if i == len(sizeUnits)-1 || magnitude.Cmp(apd.New(unit.limit, 0)) < 0 {
			if unit.round {
				one := apd.New(1, 0)
				if size.Negative {
					one = apd.New(-1, 0)
				}
				size = divideTruncated(add(size, one), apd.New(2, 0))
			}
			return size.Text('f') + " " + unit.name
		}
		next := sizeUnits[i+1]
		shift := next.bits - unit.bits
		if next.round {
			shift--
		}
		if unit.round {
			shift++
		}
		size = divideTruncated(size, apd.New(1<<shift, 0))
	}
	return ""
}

// sizeBytes implements pg_size_bytes, which parses a size such as "1.5 GB".
func sizeBytes(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	s := strings.TrimSpace(a[0].S)
	holds := func(i int, among string) bool { return i < len(s) && strings.IndexByte(among, s[i]) >= 0 }
	beginsExponent := func(i int) bool { return holds(i, "eE") && holds(i+1, "0123456789+-") }
	end := 0
	for holds(end, "0123456789+-.") || beginsExponent(end) {
		end++
	}
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid size: \"%s\"", a[0].S)
	if !strings.ContainsAny(s[:end], "0123456789") {
		return types.DNull, invalid
	}
	v, err := types.Parse(ctx, types.Numeric, s[:end])
	if err != nil {
		return types.DNull, err
	}
	number := v.Decimal()
	if unit := strings.TrimSpace(s[end:]); unit != "" {
		bits := -1
		for _, u := range sizeUnits {
			if strings.EqualFold(u.name, unit) || (u.bits == 0 && strings.EqualFold("B", unit)) {
				bits = u.bits
			}
		}
		if bits < 0 {
			return types.DNull, invalid.WithDetail("Invalid size unit: \"%s\".", unit).
				WithHint("Valid units are \"bytes\", \"B\", \"kB\", \"MB\", \"GB\", \"TB\", and \"PB\".")
		}
		number = multiply(number, apd.New(1<<bits, 0))
	}
	n, err := roundTo(number, 0, true).Int64()
	if err != nil || n == math.MinInt64 {
		return types.DNull, errBigintRange()
	}
	return types.Int(n), nil
}

// requireGlobalTablespace returns error 42501 unless the user may see the size of pg_global.
func requireGlobalTablespace(ctx *types.Context, s types.SessionFunctions) error {
	const readAllStats = 3375
	user, err := roleNamed(ctx, s, s.CurrentUser())
	if err != nil {
		return err
	}
	for _, check := range []types.PrivilegeCheck{
		{Role: user, Catalog: "pg_tablespace", Object: globalTablespace, Privileges: []string{"CREATE"}},
		{Role: user, Catalog: "pg_authid", Object: readAllStats, Privileges: []string{"USAGE"}},
	} {
		has, _, err := s.HasPrivilege(ctx.Ctx, check)
		if has || err != nil {
			return err
		}
	}
	return pgerror.New(pgerror.InsufficientPrivilege, "permission denied for tablespace pg_global")
}

// defineTablespaceSize implements pg_tablespace_size for the two tablespaces that every cluster has.
func defineTablespaceSize(d Definitions) {
	size := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		switch {
		case a[0].S == "pg_default", a[0].I == defaultTablespace:
			bytes, err := s.ClusterSize(ctx.Ctx)
			return types.Int(bytes), err
		case a[0].S == "pg_global", a[0].I == globalTablespace:
			return types.Int(0), requireGlobalTablespace(ctx, s)
		}
		return types.DNull, nil
	}
	d.Session("pg_tablespace_size(oid)", size)
	d.Session("pg_tablespace_size(name)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			bytes, err := size(ctx, s, a)
			if err == nil && bytes.Null {
				err = pgerror.Newf(pgerror.UndefinedObject, "tablespace \"%s\" does not exist", a[0].S)
			}
			return bytes, err
		})
}

// defineUpdatability implements the functions that report which changes a relation allows.
func defineUpdatability(d Definitions) {
	d.Session("pg_relation_is_updatable(regclass,bool)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			allowed, err := s.AllowedChanges(ctx.Ctx, types.OID(a[0].I), 0, a[1].Bool())
			return types.Int(int64(allowed)), err
		})
	d.Session("pg_column_is_updatable(regclass,int2,bool)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			const required = types.AllowsUpdate | types.AllowsDelete
			allowed, err := s.AllowedChanges(ctx.Ctx, types.OID(a[0].I), int(a[1].I), a[2].Bool())
			return types.Bool(a[1].I > 0 && allowed&required == required), err
		})
}

func identifyObject(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
	fields, err := s.IdentifyObject(ctx.Ctx, types.OID(a[0].I), types.OID(a[1].I), int32(a[2].I))
	row := &types.Tuple{}
	for _, field := range fields {
		value := types.String(field)
		if field == "" {
			value = types.DNull
		}
		row.Types, row.Elems = append(row.Types, types.Text), append(row.Elems, value)
	}
	return types.TupleOf(row), err
}
