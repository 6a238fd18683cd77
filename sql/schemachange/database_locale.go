package schemachange

import (
	"cmp"
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// databaseLocale returns the locale that the options of CREATE DATABASE specify. The template supplies the defaults.
func (env *Env) databaseLocale(
	ctx context.Context, template *catalog.Database, options []parser.Option,
) (catalog.Locale, error) {
	given := map[string]string{}
	for _, o := range options {
		given[o.Name] = o.Value
	}
	l := template.Locale
	if given["locale_provider"] != "" {
		l.Provider = providers[strings.ToLower(given["locale_provider"])]
	}
	if l.Provider != template.Locale.Provider {
		l.Name = ""
	}
	l.Collate = cmp.Or(given["lc_collate"], given["locale"], l.Collate)
	l.CType = cmp.Or(given["lc_ctype"], given["locale"], l.CType)
	if l.Provider != types.LibcProvider {
		l.Name = cmp.Or(given["icu_locale"], given["builtin_locale"], given["locale"], l.Name)
	}
	switch {
	case l.Provider == 0:
		return l, invalidObject("unrecognized locale provider: %s", given["locale_provider"])
	case given["builtin_locale"] != "" && l.Provider != types.BuiltinProvider:
		return l, invalidObject("BUILTIN_LOCALE cannot be specified unless locale provider is builtin")
	case given["icu_locale"] != "" && l.Provider != types.ICUProvider:
		return l, invalidObject("ICU locale cannot be specified unless locale provider is ICU")
	case l.Provider == types.LibcProvider:
	case l.Name == "":
		return l, pgerror.Newf(pgerror.InvalidParameterValue, "LOCALE or %s_LOCALE must be specified",
			strings.ToUpper(given["locale_provider"]))
	default:
		name, err := env.standardLocale(l.Provider, l.Name)
		if err != nil {
			return l, err
		}
		l.Name = name
	}
	if err := checkLibcLocale("LC_COLLATE", l.Collate); err != nil {
		return l, err
	}
	if err := checkLibcLocale("LC_CTYPE", l.CType); err != nil {
		return l, err
	}
	_, err := l.Collation()
	if err != nil || l == template.Locale { // A copy keeps the template's order, which the copied indexes have.
		return l, err
	}
	d, err := env.newCollation(l.Definition())
	if err != nil {
		return l, err
	}
	l.Tailored = d.Tailored
	return l, env.requireNoLocaleDependence(ctx, template)
}

func checkLibcLocale(category, name string) error {
	_, err := catalog.Locale{Provider: types.LibcProvider, Collate: name, CType: name}.Collation()
	if err != nil {
		return pgerror.Newf(pgerror.WrongObjectType, "invalid %s locale name: %q", category, name).
			WithHint("If the locale name is specific to ICU, use ICU_LOCALE.")
	}
	return nil
}

// requireNoLocaleDependence returns error 22023 if a template has objects that another locale could invalidate.
// PostgreSQL allows only template0, but scripts rely on template1 having their locale, which it need not have here.
func (env *Env) requireNoLocaleDependence(ctx context.Context, template *catalog.Database) error {
	contents, err := env.catalog.Newest().Find(ctx, catalog.ContentsOf(template.ID)...)
	for _, d := range contents {
		if d.Kind() == catalog.TableKind && d.Head().ID >= catalog.FirstUserID {
			return pgerror.Newf(pgerror.InvalidParameterValue,
				"new locale is incompatible with the locale of the template database (%s)",
				cmp.Or(template.Locale.Name, template.Locale.Collate)).
				WithHint("Use the same locale as in the template database, or use template0 as template.")
		}
	}
	return err
}
