package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/textsearch"
	"github.com/cairndb/cairn/sql/types"
)

// createTextSearchObject runs CREATE TEXT SEARCH CONFIGURATION or DICTIONARY.
func (env *Env) createTextSearchObject(ctx context.Context, f *catalog.Function, s *parser.Define) (err error) {
	prefix, table := "cfg", "pg_ts_config"
	if f.Return = catalog.StoredTypeOf(types.Void); f.Form == catalog.ConfigurationForm {
		f.Configuration, err = env.defineConfiguration(ctx, s.Options)
	} else {
		prefix, table = "dict", "pg_ts_dict"
		f.Dictionary, err = env.defineDictionary(ctx, s.Options)
	}
	if err != nil {
		return err
	}
	if old, err := env.objects.functionLike(ctx, f); err != nil {
		return err
	} else if old != nil {
		return catalogViolation(table+"_"+prefix+"name_index", prefix+"name, "+prefix+"namespace",
			"%s, %d", f.Name, f.Schema)
	}
	return env.createDefinition(ctx, f)
}

// catalogViolation returns error 23505 for a unique index of the system catalogs. PostgreSQL reports duplicate text
// search objects in this way, and migrations catch that error because these statements have no IF NOT EXISTS.
func catalogViolation(index, columns, format string, values ...any) error {
	return pgerror.Newf(pgerror.UniqueViolation, "duplicate key value violates unique constraint %q", index).
		WithDetail("Key ("+columns+")=("+format+") already exists.", values...)
}

func (env *Env) defineConfiguration(
	ctx context.Context, list []parser.DefineOption,
) (*catalog.TextSearchConfiguration, error) {
	options, err := env.readOptions(list, "parser copy", false, func(o parser.DefineOption) error {
		return pgerror.Newf(pgerror.Syntax, "text search configuration parameter %q not recognized", o.Name)
	})
	switch {
	case err != nil:
		return nil, err
	case options.has("parser") && options.has("copy"):
		return nil, pgerror.New(pgerror.Syntax, "cannot specify both PARSER and COPY options")
	case options.has("parser"):
		if name := options.objectName("parser"); name.Name != "default" || !mayBeBuiltIn(name) {
			return nil, pgerror.Newf(pgerror.UndefinedObject, "text search parser %q does not exist", display(name))
		}
		return &catalog.TextSearchConfiguration{}, nil
	}
	oid, f, err := env.findTextSearchObject(ctx, catalog.ConfigurationForm, options.objectName("copy"))
	switch {
	case err != nil:
		return nil, err
	case f != nil:
		return f.Configuration, nil
	}
	builtIn := textsearch.ConfigurationByOID(uint32(oid))
	return &catalog.TextSearchConfiguration{Mappings: catalog.MappingsOf(builtIn)}, nil
}

func mayBeBuiltIn(name parser.TableName) bool {
	return name.Schema == "" || name.Schema == catalog.PgCatalogSchemaName
}

// findTextSearchObject resolves the name of a configuration or dictionary. The descriptor is nil for a built-in one.
func (env *Env) findTextSearchObject(
	ctx context.Context, form catalog.RoutineForm, name parser.TableName,
) (types.OID, *catalog.Function, error) {
	oid, missing := types.BuiltInTextSearchObject(form.TextSearchType(), name.Schema, name.Name)
	if missing == nil {
		return oid, nil, nil
	}
	if name.Schema != "" && name.Schema != catalog.TemporarySchemaAlias {
		if _, err := env.objects.schemaNamed(ctx, name.Schema); err != nil {
			return 0, nil, err
		}
	}
	f, err := catalog.TextSearchObjectNamed(ctx, env.catalog, form, nameOf(name))
	if f == nil {
		return 0, nil, cmp.Or(err, missing)
	}
	return types.OID(f.ID), f, nil
}

// findUserTextSearchObject is findDefinition for a configuration or dictionary.
func (env *Env) findUserTextSearchObject(ctx context.Context, n routineName) (*catalog.Function, error) {
	_, f, err := env.findTextSearchObject(ctx, definitionForms[n.kind], n.name)
	if f == nil && err == nil {
		err = pgerror.Unsupported("changing a built-in " + definitionForms[n.kind].String()).
			WithHint("Create a copy, and change that.")
	}
	return f, err
}

func (env *Env) findDictionaryTemplate(ctx context.Context, name parser.TableName) (textsearch.Template, error) {
	for _, t := range textsearch.Templates {
		visible, err := mayBeBuiltIn(name), error(nil)
		if e := types.OID(t).Extension(); e != nil {
			_, visible, err = catalog.ExtensionPosition(ctx, env.catalog, e, name.Schema)
		}
		if visible && t.String() == name.Name || err != nil {
			return t, err
		}
	}
	if mayBeBuiltIn(name) && slices.Contains([]string{"ispell", "synonym", "thesaurus"}, name.Name) {
		return 0, pgerror.Unsupported("the text search template " + name.Name).
			WithDetail("Cairn does not read dictionary files from the server's file system.")
	}
	return 0, pgerror.Newf(pgerror.UndefinedObject, "text search template %q does not exist", display(name))
}

func (env *Env) defineDictionary(
	ctx context.Context, list []parser.DefineOption,
) (*catalog.TextSearchDictionary, error) {
	d := &catalog.TextSearchDictionary{}
	for _, o := range list {
		var err error
		switch {
		case o.Type == nil:
			err = pgerror.Newf(pgerror.Syntax, "%s requires a parameter", o.Name)
		case o.Name == "template":
			d.Template, err = env.findDictionaryTemplate(ctx, defineOptions{o.Name: o}.objectName(o.Name))
		default:
			d.Options = append(d.Options, textsearch.Option{Name: o.Name, Value: o.Value, Number: o.Number})
		}
		if err != nil {
			return nil, err
		}
	}
	if d.Template == 0 {
		return nil, invalidObject("text search template is required")
	}
	_, err := textsearch.NewDictionary(0, d.Template, d.Options)
	return d, err
}

// alterDictionary runs ALTER TEXT SEARCH DICTIONARY with a list of options. One without a value is removed.
func (env *Env) alterDictionary(ctx context.Context, s *parser.AlterDictionary) error {
	f, err := env.ownedFunction(ctx, routineName{kind: parser.ObjectDictionary, name: s.Name})
	if err != nil {
		return err
	}
	d := &catalog.TextSearchDictionary{Template: f.Dictionary.Template, Options: slices.Clone(f.Dictionary.Options)}
	for _, o := range s.Options {
		d.Options = slices.DeleteFunc(d.Options, func(old textsearch.Option) bool { return old.Name == o.Name })
		if o.Type != nil {
			d.Options = append(d.Options, textsearch.Option{Name: o.Name, Value: o.Value, Number: o.Number})
		}
	}
	if _, err := textsearch.NewDictionary(0, d.Template, d.Options); err != nil {
		return err
	}
	f = catalog.Clone(f)
	f.Dictionary = d
	return env.storeTextSearchObject(ctx, f)
}

// alterMapping runs ALTER TEXT SEARCH CONFIGURATION with ADD, ALTER or DROP MAPPING.
func (env *Env) alterMapping(ctx context.Context, s *parser.AlterMapping) error {
	f, err := env.ownedFunction(ctx, routineName{kind: parser.ObjectConfiguration, name: s.Name})
	if err != nil {
		return err
	}
	tokens, err := tokenTypesNamed(s.Tokens)
	if err != nil {
		return err
	}
	dictionaries := make([]types.OID, len(s.Dictionaries))
	for i, name := range s.Dictionaries {
		if dictionaries[i], _, err = env.findTextSearchObject(ctx, catalog.DictionaryForm, name); err != nil {
			return err
		}
	}
	mappings := slices.Clone(f.Configuration.Mappings)
	for i, m := range mappings {
		if s.Action == parser.ReplaceMapping && m.Dictionary == dictionaries[0] &&
			(tokens == nil || slices.Contains(tokens, m.Token)) {
			mappings[i].Dictionary = dictionaries[1]
		}
	}
	for i := 0; i < len(tokens) && s.Action != parser.ReplaceMapping; i++ {
		token, before := tokens[i], len(mappings)
		mappings = slices.DeleteFunc(mappings, func(m catalog.TokenMapping) bool { return m.Token == token })
		switch existed, alias := len(mappings) < before, textsearch.TokenTypes[token-1].Alias; {
		case s.Action == parser.AddMapping && existed:
			return catalogViolation("pg_ts_config_map_index", "mapcfg, maptokentype, mapseqno",
				"%d, %d, 1", f.ID, token)
		case s.Action == parser.DropMapping && !existed && s.IfExists:
			env.report.notice(pgerror.SuccessfulCompletion, "mapping for token type %q does not exist, skipping", alias)
		case s.Action == parser.DropMapping && !existed:
			return pgerror.Newf(pgerror.UndefinedObject, "mapping for token type %q does not exist", alias)
		}
		for _, d := range dictionaries {
			mappings = append(mappings, catalog.TokenMapping{Token: token, Dictionary: d})
		}
	}
	slices.SortStableFunc(mappings, func(a, b catalog.TokenMapping) int { return cmp.Compare(a.Token, b.Token) })
	f = catalog.Clone(f)
	f.Configuration = &catalog.TextSearchConfiguration{Mappings: mappings}
	return env.storeTextSearchObject(ctx, f)
}

// tokenTypesNamed returns the token types with the given aliases, each once.
func tokenTypesNamed(aliases []string) (tokens []textsearch.TokenType, _ error) {
	for _, alias := range aliases {
		token, ok := textsearch.TokenTypeNamed(alias)
		if !ok {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "token type %q does not exist", alias)
		}
		if !slices.Contains(tokens, token) {
			tokens = append(tokens, token)
		}
	}
	return tokens, nil
}

// storeTextSearchObject stores a changed configuration or dictionary.
func (env *Env) storeTextSearchObject(ctx context.Context, f *catalog.Function) error {
	return env.catalog.Write(ctx, f)
}
