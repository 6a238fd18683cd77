package introspect

import (
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// textSearchCache holds the user-defined configuration that the session has used last.
type textSearchCache struct {
	// mu guards the other fields and the lookups in the catalog, because the workers of an index build evaluate
	// expressions concurrently.
	mu            sync.Mutex
	configuration *textsearch.Configuration
	// sources are the descriptors from which the configuration was built: its own, and then those of its dictionaries.
	sources []catalog.Relation
}

// TextSearchConfiguration implements types.ObjectFunctions.
func (in *Inspector) TextSearchConfiguration(ctx context.Context, oid types.OID) (*textsearch.Configuration, error) {
	cache := &in.textSearch
	cache.mu.Lock()
	defer cache.mu.Unlock()
	x := in.session.Catalog()
	isStale := func(d catalog.Relation) bool {
		now, _ := x.Unlocked().RelationByID(ctx, d.Head().ID)
		return now != d
	}
	if c := cache.configuration; c != nil && c.OID == uint32(oid) && !slices.ContainsFunc(cache.sources, isStale) {
		return c, nil
	}
	f, err := catalog.TextSearchObject[*catalog.TextSearchConfiguration](ctx, x, oid)
	if err != nil {
		return nil, err
	}
	c, sources := &textsearch.Configuration{OID: uint32(oid)}, []catalog.Relation{f}
	for _, m := range f.Mappings {
		d := textsearch.DictionaryByOID(uint32(m.Dictionary))
		if d == nil {
			var source catalog.Relation
			if d, source, err = userDictionary(ctx, x, m.Dictionary); err != nil {
				return nil, err
			}
			if !slices.Contains(sources, source) {
				sources = append(sources, source)
			}
		}
		c.AddMapping(m.Token, d)
	}
	cache.configuration, cache.sources = c, sources
	return c, nil
}

// TextSearchDictionary implements types.ObjectFunctions.
func (in *Inspector) TextSearchDictionary(ctx context.Context, oid types.OID) (*textsearch.Dictionary, error) {
	in.textSearch.mu.Lock()
	defer in.textSearch.mu.Unlock()
	d, _, err := userDictionary(ctx, in.session.Catalog(), oid)
	return d, err
}

func userDictionary(
	ctx context.Context, x *catalog.Transaction, oid types.OID,
) (*textsearch.Dictionary, catalog.Relation, error) {
	f, err := catalog.TextSearchObject[*catalog.TextSearchDictionary](ctx, x, oid)
	if err != nil {
		return nil, nil, err
	}
	d, err := textsearch.NewDictionary(uint32(oid), f.Template, f.Options)
	return d, f, err
}

// textSearchOID resolves the name of a user-defined configuration or dictionary.
func (in *Inspector) textSearchOID(ctx context.Context, reg *types.T, parts []string) (types.OID, bool, error) {
	kind, name := catalog.ConfigurationKind, catalog.Name{Object: parts[len(parts)-1]}
	if reg.OID == types.RegdictionaryOID {
		kind = catalog.DictionaryKind
	}
	if len(parts) > 1 {
		name.Schema = parts[len(parts)-2]
	}
	f, err := catalog.DefinitionTaking(ctx, in.session.Catalog(), kind, name)
	if f == nil {
		return 0, false, err
	}
	return types.OID(f.Head().ID), true, nil
}
