package schemachange

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func (env *Env) createCollation(ctx context.Context, h catalog.DefinitionHeader, s *parser.Define) error {
	f := &catalog.Collation{DefinitionHeader: h}
	const known = "from locale lc_collate lc_ctype provider deterministic version"
	options, err := env.readOptions(s.Options, known, true, func(o parser.DefineOption) error {
		return env.report.at(pgerror.Newf(pgerror.Syntax, "collation attribute %q not recognized", o.Name), o.Position)
	})
	if err != nil {
		return err
	}
	var d types.CollationDefinition
	conflict := pgerror.New(pgerror.Syntax, "conflicting or redundant options")
	switch {
	case options.has("locale") && (options.has("lc_collate") || options.has("lc_ctype")):
		return conflict.WithDetail("LOCALE cannot be specified together with LC_COLLATE or LC_CTYPE.")
	case options.has("from") && len(options) > 1:
		return conflict.WithDetail("FROM cannot be specified together with any other options.")
	case options.has("from"):
		d, err = env.copiedCollation(ctx, options["from"].Type.Names)
	default:
		d, err = collationFromOptions(options)
	}
	if err != nil {
		return err
	}
	if old, err := definitionLike(ctx, env, f); err != nil {
		return err
	} else if old != nil {
		message := fmt.Sprintf("collation %q already exists", f.Name)
		if d.Provider == 'c' && d.Locale != "C" && d.Locale != "POSIX" || !options.has("from") && d.Provider == 'c' {
			message = fmt.Sprintf(`collation %q for encoding "UTF8" already exists`, f.Name)
		}
		if !s.IfNotExists {
			return pgerror.New(pgerror.DuplicateObject, message)
		}
		env.report.notice(pgerror.DuplicateObject, "%s, skipping", message)
		return nil
	}
	if f.ID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	d.OID, d.Name = types.OID(f.ID), f.Name
	if _, err := d.Collation(); err != nil {
		return err
	}
	f.Rules = d
	return env.createDefinition(ctx, f)
}

func (env *Env) findCollation(ctx context.Context, n parser.ObjectName) (object, error) {
	if err := env.requireSchemaOf(ctx, n.Name); err != nil {
		return object{}, err
	}
	if d, err := catalog.DefinitionTaking(ctx, env.catalog, catalog.CollationKind, nameOf(n.Name)); err != nil {
		return object{}, err
	} else if d != nil {
		return objectOf(d), nil
	}
	if _, err := types.CollationNamed(strings.Split(display(n.Name), ".")...); err != nil {
		return object{}, err
	}
	return env.findSystemObject(ctx, n)
}

func (env *Env) copiedCollation(ctx context.Context, names []string) (d types.CollationDefinition, _ error) {
	c, err := catalog.CollationNamed(ctx, env.catalog, names)
	switch {
	case err != nil:
		return d, err
	case c == nil:
		return d, invalidObject(`collation "default" cannot be copied`)
	case c.IsUserDefined():
		return c.Definition, nil
	case c == types.Insensitive:
		return types.CollationDefinition{Provider: 'i', Locale: "und-u-ks-level1", Nondeterministic: true}, nil
	case c.Provider == 'i':
		return types.CollationDefinition{Provider: 'i', Locale: strings.TrimSuffix(c.Name, "-x-icu")}, nil
	case c.Name == "ucs_basic":
		return types.CollationDefinition{Provider: 'c', Locale: "C", CType: "C"}, nil
	}
	return types.CollationDefinition{Provider: 'c', Locale: c.Name, CType: c.Name}, nil
}

func collationFromOptions(options defineOptions) (d types.CollationDefinition, _ error) {
	d.Nondeterministic = options.has("deterministic") && !options.flag("deterministic")
	switch provider := options["provider"].Value; strings.ToLower(provider) {
	case "icu":
		if d.Provider, d.Locale = 'i', options["locale"].Value; !options.has("locale") {
			return d, invalidObject(`parameter "locale" must be specified`)
		}
		return d, nil
	case "libc", "":
	default:
		return d, invalidObject("unrecognized collation provider: %s", provider)
	}
	for _, name := range []string{"lc_collate", "lc_ctype"} {
		if options.alias(name, "locale"); !options.has(name) {
			return d, invalidObject("parameter %q must be specified", name)
		}
	}
	if d.Nondeterministic {
		return d, pgerror.New(pgerror.FeatureNotSupported,
			"nondeterministic collations not supported with this provider")
	}
	d.Provider, d.Locale, d.CType = 'c', options["lc_collate"].Value, options["lc_ctype"].Value
	return d, nil
}
