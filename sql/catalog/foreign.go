package catalog

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Wrapper is the descriptor of a foreign-data wrapper. It never has a handler, because that would be written in C.
// Here and in servers and tables, each of the Options is "name=value".
type Wrapper struct {
	DefinitionHeader
	Options []string `json:"options,omitempty"`
}

// Kind returns WrapperKind.
func (*Wrapper) Kind() Kind { return WrapperKind }

func (*Wrapper) uses() []Address { return nil }

// Server is the descriptor of a foreign server. Type and Release are its TYPE and VERSION, or empty.
type Server struct {
	DefinitionHeader
	Wrapper ID       `json:"wrapper"`
	Type    string   `json:"type,omitempty"`
	Release string   `json:"release,omitempty"`
	Options []string `json:"options,omitempty"`
}

// Kind returns ServerKind.
func (*Server) Kind() Kind { return ServerKind }

func (s *Server) uses() []Address { return []Address{{Catalog: PgForeignDataWrapper, ID: s.Wrapper}} }

// Foreign holds what only a foreign table has. It is replaced, never changed in place.
type Foreign struct {
	Server  ID       `json:"server"`
	Options []string `json:"options,omitempty"`
}

// IsForeign reports whether d is a foreign table.
func IsForeign(d Descriptor) bool {
	t, ok := d.(*Table)
	return ok && t.Foreign != nil
}

// RequireRows returns error 55000 for a foreign table, whose rows cannot be read or written without a handler.
func RequireRows(ctx context.Context, r Resolver, d Relation) error {
	if !IsForeign(d) {
		return nil
	}
	server, err := DefinitionByOID[*Server](ctx, r, types.OID(d.(*Table).Foreign.Server))
	if err != nil {
		return err
	}
	wrapper, err := DefinitionByOID[*Wrapper](ctx, r, types.OID(server.Wrapper))
	if err != nil {
		return err
	}
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "foreign-data wrapper %q has no handler", wrapper.Name)
}
