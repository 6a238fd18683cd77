package schemachange

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func (env *Env) createCollation(ctx context.Context, h catalog.DefinitionHeader, s *parser.Define) error {
	f := &catalog.Collation{DefinitionHeader: h}
	const known = "from locale lc_collate lc_ctype provider deterministic version rules"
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
		d, err = env.collationFromOptions(options)
	}
	if err != nil {
		return err
	}
	if old, err := definitionLike(ctx, env, f); err != nil {
		return err
	} else if old != nil {
		message := fmt.Sprintf("collation %q already exists", f.Name)
		fitsAnyEncoding := options.has("from") && (d.Locale == "C" || d.Locale == "POSIX")
		if d.Provider == 'c' && !fitsAnyEncoding {
			message = fmt.Sprintf(`collation %q for encoding "UTF8" already exists`, f.Name)
		}
		if !s.IfNotExists {
			return pgerror.New(pgerror.DuplicateObject, message)
		}
		env.report.notice(pgerror.DuplicateObject, "%s, skipping", message)
		return env.checkSkipped(ctx, old)
	}
	if f.ID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	d.OID, d.Name = types.OID(f.ID), f.Name
	if f.Rules, err = env.newCollation(d); err != nil {
		return err
	}
	return env.createDefinition(ctx, f)
}

// newCollation returns the definition to store for a new collation or database. A node of release 0.1.0 would ignore
// its tailoring and write other keys, so that has to wait for the upgrade.
func (env *Env) newCollation(d types.CollationDefinition) (types.CollationDefinition, error) {
	d, err := d.ForNewObject()
	if err == nil && d.Tailored && env.tx.db.Version() < version.Results {
		err = pgerror.Newf(pgerror.FeatureNotSupported,
			"locale %q is not supported until the upgrade of the cluster is finalized", d.Locale).
			WithHint("Run cairn upgrade finalize.")
	}
	return d, err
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
	}
	return c.CollationDefinition, nil
}

// providers maps the names of the providers of collations to their codes.
var providers = map[string]byte{"libc": types.LibcProvider, "icu": types.ICUProvider, "builtin": types.BuiltinProvider}

// standardLocale returns the form in which the locale of a provider other than libc is stored.
func (env *Env) standardLocale(provider byte, locale string) (string, error) {
	const longest = 1000
	if len(locale) > longest {
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "locale name must not be longer than %d bytes", longest)
	}
	if provider == types.BuiltinProvider {
		return strings.Replace(locale, "C.UTF8", "C.UTF-8", 1), nil
	}
	standard := types.StandardICULocale(locale)
	if standard != locale {
		env.report.notice(pgerror.SuccessfulCompletion, "using standard form %q for ICU locale %q", standard, locale)
	}
	return standard, nil
}

func (env *Env) collationFromOptions(options defineOptions) (d types.CollationDefinition, _ error) {
	d.Nondeterministic = options.has("deterministic") && !options.flag("deterministic")
	d.Provider = providers[strings.ToLower(cmp.Or(options["provider"].Value, "libc"))]
	switch {
	case d.Provider == 0:
		return d, invalidObject("unrecognized collation provider: %s", options["provider"].Value)
	case options.has("rules"):
		return d, pgerror.Unsupported("a collation with RULES")
	case d.Provider == types.LibcProvider:
	case !options.has("locale"):
		return d, invalidObject(`parameter "locale" must be specified`)
	case d.Provider == types.ICUProvider || !d.Nondeterministic:
		locale, err := env.standardLocale(d.Provider, options["locale"].Value)
		d.Locale = locale
		return d, err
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
	d.Locale, d.CType = options["lc_collate"].Value, options["lc_ctype"].Value
	return d, nil
}
