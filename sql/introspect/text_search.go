package introspect

import (
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/textsearch"
	"github.com/cairndb/cairn/sql/types"
)

// textSearchCache holds the user-defined configuration that the session has used last.
type textSearchCache struct {
	// mu guards the other fields and the lookups in the catalog, because the workers of an index build evaluate
	// expressions concurrently.
	mu            sync.Mutex
	configuration *textsearch.Configuration
	// sources are the descriptors from which the configuration was built: its own, and then those of its dictionaries.
	sources []*catalog.Function
}

// TextSearchConfiguration implements types.ObjectFunctions.
func (in *Inspector) TextSearchConfiguration(ctx context.Context, oid types.OID) (*textsearch.Configuration, error) {
	cache := &in.textSearch
	cache.mu.Lock()
	defer cache.mu.Unlock()
	x := in.session.Catalog()
	isStale := func(f *catalog.Function) bool {
		now, _ := x.TextSearchObject(ctx, f.Form, types.OID(f.ID))
		return now != f
	}
	if c := cache.configuration; c != nil && c.OID == uint32(oid) && !slices.ContainsFunc(cache.sources, isStale) {
		return c, nil
	}
	f, err := x.TextSearchObject(ctx, catalog.ConfigurationForm, oid)
	if err != nil {
		return nil, err
	}
	c, sources := &textsearch.Configuration{OID: uint32(oid)}, []*catalog.Function{f}
	for _, m := range f.Configuration.Mappings {
		d := textsearch.DictionaryByOID(uint32(m.Dictionary))
		if d == nil {
			var source *catalog.Function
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
) (*textsearch.Dictionary, *catalog.Function, error) {
	f, err := x.TextSearchObject(ctx, catalog.DictionaryForm, oid)
	if err != nil {
		return nil, nil, err
	}
	d, err := textsearch.NewDictionary(uint32(oid), f.Dictionary.Template, f.Dictionary.Options)
	return d, f, err
}

// textSearchOID resolves the name of a user-defined configuration or dictionary.
func (in *Inspector) textSearchOID(ctx context.Context, reg *types.T, parts []string) (types.OID, bool, error) {
	form, name := catalog.ConfigurationForm, catalog.Name{Object: parts[len(parts)-1]}
	if reg.OID == types.RegdictionaryOID {
		form = catalog.DictionaryForm
	}
	if len(parts) > 1 {
		name.Schema = parts[len(parts)-2]
	}
	f, err := catalog.TextSearchObjectNamed(ctx, in.session.Catalog(), form, name)
	if f == nil {
		return 0, false, err
	}
	return types.OID(f.ID), true, nil
}
