package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// createTextSearchObject runs CREATE TEXT SEARCH CONFIGURATION or DICTIONARY.
func (env *Env) createTextSearchObject(ctx context.Context, h catalog.DefinitionHeader, s *parser.Define) (err error) {
	var d catalog.Definition
	if s.Kind == parser.ObjectConfiguration {
		c := &catalog.TextSearchConfiguration{DefinitionHeader: h}
		d = c
		c.Mappings, err = env.initialMappings(ctx, s.Options)
	} else {
		d, err = env.defineDictionary(ctx, h, s.Options)
	}
	if err != nil {
		return err
	}
	if old, err := definitionLike(ctx, env, d); err != nil {
		return err
	} else if system := systemKinds[s.Kind]; old != nil {
		prefix := system.prefix
		return catalogViolation(system.catalog+"_"+prefix+"name_index", prefix+"name, "+prefix+"namespace",
			"%s, %d", h.Name, h.Schema)
	}
	return env.createDefinition(ctx, d)
}

// catalogViolation returns error 23505 for a unique index of the system catalogs. PostgreSQL reports duplicate text
// search objects in this way, and migrations catch that error because these statements have no IF NOT EXISTS.
func catalogViolation(index, columns, format string, values ...any) error {
	return pgerror.Newf(pgerror.UniqueViolation, "duplicate key value violates unique constraint %q", index).
		WithDetail("Key ("+columns+")=("+format+") already exists.", values...)
}

// initialMappings returns the mappings of a new configuration.
func (env *Env) initialMappings(ctx context.Context, list []parser.DefineOption) ([]catalog.TokenMapping, error) {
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
		return nil, nil
	}
	o, err := env.find(ctx, parser.ObjectName{Kind: parser.ObjectConfiguration, Name: options.objectName("copy")})
	switch {
	case err != nil:
		return nil, err
	case o.holder != nil:
		return o.holder.(*catalog.TextSearchConfiguration).Mappings, nil
	}
	return catalog.MappingsOf(textsearch.ConfigurationByOID(uint32(o.ID))), nil
}

func mayBeBuiltIn(name parser.TableName) bool {
	return name.Schema == "" || name.Schema == catalog.PgCatalogSchemaName
}

// findTextSearchObject finds a configuration or a dictionary.
func (env *Env) findTextSearchObject(ctx context.Context, n parser.ObjectName) (object, error) {
	kind := catalog.DictionaryKind
	if n.Kind == parser.ObjectConfiguration {
		kind = catalog.ConfigurationKind
	}
	oid, missing := types.BuiltInTextSearchObject(kind.TextSearchType(), n.Name.Schema, n.Name.Name)
	if missing == nil {
		return builtIn(kind.Catalog(), oid), nil
	}
	d, err := catalog.DefinitionTaking(ctx, env.catalog, kind, nameOf(n.Name))
	if d == nil {
		if err != nil {
			return object{}, err
		}
		if err := env.requireSchemaOf(ctx, n.Name); err != nil {
			return object{}, err
		}
		return object{}, missing
	}
	return objectOf(d), nil
}

func (env *Env) findDictionaryTemplate(ctx context.Context, name parser.TableName) (textsearch.Template, error) {
	for _, t := range textsearch.Templates() {
		visible, err := mayBeBuiltIn(name), error(nil)
		if e := types.OID(t).Extension(); e != nil {
			_, visible, err = catalog.ExtensionPosition(ctx, env.catalog, e, name.Schema)
		}
		if (visible && t.String() == name.Name) || err != nil {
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
	ctx context.Context, h catalog.DefinitionHeader, list []parser.DefineOption,
) (*catalog.TextSearchDictionary, error) {
	d := &catalog.TextSearchDictionary{DefinitionHeader: h}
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
	f, err := owned[*catalog.TextSearchDictionary](ctx, env,
		parser.ObjectName{Kind: parser.ObjectDictionary, Name: s.Name})
	if err != nil {
		return err
	}
	d := catalog.Clone(f)
	d.Options = slices.Clone(d.Options)
	for _, o := range s.Options {
		d.Options = slices.DeleteFunc(d.Options, func(old textsearch.Option) bool { return old.Name == o.Name })
		if o.Type != nil {
			d.Options = append(d.Options, textsearch.Option{Name: o.Name, Value: o.Value, Number: o.Number})
		}
	}
	if _, err := textsearch.NewDictionary(0, d.Template, d.Options); err != nil {
		return err
	}
	return env.catalog.Write(ctx, d)
}

// alterMapping runs ALTER TEXT SEARCH CONFIGURATION with ADD, ALTER or DROP MAPPING.
func (env *Env) alterMapping(ctx context.Context, s *parser.AlterMapping) error {
	f, err := owned[*catalog.TextSearchConfiguration](ctx, env,
		parser.ObjectName{Kind: parser.ObjectConfiguration, Name: s.Name})
	if err != nil {
		return err
	}
	tokens, err := tokenTypesNamed(s.Tokens)
	if err != nil {
		return err
	}
	dictionaries := make([]types.OID, len(s.Dictionaries))
	for i, name := range s.Dictionaries {
		o, err := env.find(ctx, parser.ObjectName{Kind: parser.ObjectDictionary, Name: name})
		if err != nil {
			return err
		}
		dictionaries[i] = types.OID(o.ID)
	}
	mappings := slices.Clone(f.Mappings)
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
	f.Mappings = mappings
	return env.catalog.Write(ctx, f)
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
