package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/textsearch"
	"github.com/cairndb/cairn/sql/types"
)

// User-defined text search configurations and dictionaries are forms of Function. Stored SQL refers to them with
// constants that hold their IDs, such as '16384'::regconfig. The structs in this file are immutable once stored.

// TextSearchConfiguration is the definition of a configuration. Its parser is the default one.
type TextSearchConfiguration struct {
	// Mappings are ordered by token type. The dictionaries for one type are consulted in their order here.
	Mappings []TokenMapping `json:"mappings,omitempty"`
}

// TokenMapping assigns a built-in or user-defined dictionary to a token type.
type TokenMapping struct {
	Token      textsearch.TokenType `json:"token"`
	Dictionary types.OID            `json:"dictionary"`
}

// TextSearchDictionary is the definition of a dictionary.
type TextSearchDictionary struct {
	Template textsearch.Template `json:"template"`
	Options  []textsearch.Option `json:"options,omitempty"`
}

// MappingsOf returns the mappings of a configuration in their stored form.
func MappingsOf(c *textsearch.Configuration) (mappings []TokenMapping) {
	for i := range textsearch.TokenTypes {
		for _, d := range c.Dictionaries(textsearch.TokenType(i + 1)) {
			mappings = append(mappings, TokenMapping{textsearch.TokenType(i + 1), types.OID(d.OID)})
		}
	}
	return mappings
}

// TextSearchType returns the reg* type of a configuration or dictionary, and nil for the other forms.
func (f RoutineForm) TextSearchType() *types.T {
	switch f {
	case ConfigurationForm:
		return types.Regconfig
	case DictionaryForm:
		return types.Regdictionary
	}
	return nil
}

// TextSearchObjectNamed returns the user-defined configuration or dictionary with a name, or nil.
func TextSearchObjectNamed(ctx context.Context, r Resolver, form RoutineForm, name Name) (*Function, error) {
	for {
		found, err := r.Definitions(ctx, form, name)
		if len(found) > 0 || err != nil {
			return slices.Concat(found, []*Function{nil})[0], err
		}
		if again, err := r.RefreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

// TextSearchObject returns the descriptor of a user-defined configuration or dictionary without taking any lock. The
// error is 42704 if there is none.
func (x *Transaction) TextSearchObject(ctx context.Context, form RoutineForm, oid types.OID) (*Function, error) {
	d, err := x.Unlocked().RelationByID(ctx, ID(oid))
	if f, ok := d.(*Function); ok && f.Form == form && f.Database == x.databaseID() || err != nil {
		return f, err
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "%s %d does not exist", form, oid)
}
