package catalog

import (
	"context"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// TextSearchConfiguration is the descriptor of a user-defined configuration. Its parser is the default one.
type TextSearchConfiguration struct {
	DefinitionHeader
	// Mappings are ordered by token type. The dictionaries for one type are consulted in their order here.
	Mappings []TokenMapping `json:"mappings,omitempty"`
}

// TokenMapping assigns a built-in or user-defined dictionary to a token type.
type TokenMapping struct {
	Token      textsearch.TokenType `json:"token"`
	Dictionary types.OID            `json:"dictionary"`
}

// TextSearchDictionary is the descriptor of a user-defined dictionary.
type TextSearchDictionary struct {
	DefinitionHeader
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

// Kind returns ConfigurationKind.
func (*TextSearchConfiguration) Kind() Kind { return ConfigurationKind }

func (c *TextSearchConfiguration) uses() (used []Address) {
	for _, m := range c.Mappings {
		used = append(used, Address{Catalog: PgTSDict, ID: ID(m.Dictionary)})
	}
	return used
}

// Kind returns DictionaryKind.
func (*TextSearchDictionary) Kind() Kind { return DictionaryKind }

func (d *TextSearchDictionary) uses() []Address {
	return addressesIn(PgTSTemplate, types.OID(d.Template))
}

// TextSearchType returns the reg* type of ConfigurationKind or DictionaryKind.
func (k Kind) TextSearchType() *types.T {
	if k == ConfigurationKind {
		return types.Regconfig
	}
	return types.Regdictionary
}

// TextSearchObject returns the descriptor of a user-defined configuration or dictionary of the current database without
// taking any lock. The error is 42704 if there is none.
func TextSearchObject[D Definition](ctx context.Context, x *Transaction, oid types.OID) (D, error) {
	return DefinitionByOID[D](ctx, x.Unlocked(), oid)
}
