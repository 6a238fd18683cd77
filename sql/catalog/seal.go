package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// A Seal hides objects from lookups by name, so that a role cannot capture a name in privileged SQL by creating a
// namesake or a closer overload. It covers the objects that can carry code: routines, operators, types and relations.
// Package bind applies it to casts. The zero value hides nothing.
type Seal struct {
	Level SealLevel
	// Extension is the extension whose members are visible, or 0.
	Extension ID
	// Author is the owner of the running routine, or "".
	Author string
	// OwnPath is set if the server has chosen the search path, so that any object in it may have been planted.
	OwnPath bool
}

// SealLevel says which objects a Seal admits besides the built-in ones.
type SealLevel uint8

const (
	// Unsealed admits all objects.
	Unsealed SealLevel = iota
	// OwnerSeal is for the routines of users where the server has chosen their role. It hides nothing, because they
	// must compute what they do in any session, but it makes a lookup fail; see CheckChoice.
	OwnerSeal
	// PackageSeal is for a package's script that runs as a superuser, and for the routines that it calls. It admits
	// the objects of superusers and the members of their extensions.
	PackageSeal
	// InternalSeal is for a statement that the server has composed. It admits an object only by a qualified name.
	InternalSeal
	// BuiltInSeal is for the script and the routines of a built-in extension. It admits only that extension's members.
	BuiltInSeal
)

// IsOwnSQL reports whether the seal is that of SQL which is a part of Cairn.
func (s Seal) IsOwnSQL() bool { return s.Level == InternalSeal || s.Level == BuiltInSeal }

// AllowsQuery reports whether a query may name a relation. That of a built-in extension cannot trust even a qualified
// name, because the extension's schema may have been renamed since its script has run.
func (s Seal) AllowsQuery(r Relation) bool {
	return s.Level != BuiltInSeal || r.Head().ID < FirstUserID || r.Head().MemberOf == s.Extension
}

// Hides reports whether the transaction's seal keeps a name from meaning d.
func (x *Transaction) Hides(name Name, d Descriptor) bool {
	seal := x.names.Seal
	if seal.Level == Unsealed || seal.Level == OwnerSeal || d == nil {
		return false
	}
	h := d.Head()
	switch {
	case h.ID < FirstUserID:
		return false
	case h.MemberOf != 0 && h.MemberOf == seal.Extension:
		// The owner of the extension may have added an overload since its script has run.
		return seal.Author != "" && isOverloadable(d) && h.Owner != seal.Author && !x.isOfSuperuser(h)
	case seal.Level == InternalSeal:
		return name.Schema == ""
	case seal.Level == BuiltInSeal:
		return true
	}
	return !x.isOfSuperuser(h)
}

func isOverloadable(d Descriptor) bool { return d.Kind() == FunctionKind || d.Kind() == OperatorKind }

// isOfSuperuser reports whether a superuser owns an object or its extension, whose owner decides what is a member.
func (x *Transaction) isOfSuperuser(h *Header) bool {
	extension, isMember := x.peek(h.MemberOf).(*Extension)
	return x.IsSuperuser(h.Owner) || (isMember && x.IsSuperuser(extension.Owner))
}

// CheckChoice returns error 42501 if a third role may have taken over a name that means d under an OwnerSeal. That is
// any role but the current one, the seal's Author and the superusers. hasRival reports whether the name would mean
// something else without that role's functions or operators. It is nil for a relation or a type.
func (x *Transaction) CheckChoice(ctx context.Context, name Name, d Descriptor, hasRival func() bool) error {
	seal := x.names.Seal
	if seal.Level != OwnerSeal || d == nil {
		return nil
	}
	h := d.Head()
	if h.ID < FirstUserID || h.Owner == seal.Author || h.Owner == x.names.User || x.isOfSuperuser(h) {
		return nil
	}
	schemas, err := x.schemasFor(ctx, name)
	if err != nil {
		return err
	}
	isGuessed := seal.OwnPath && name.Schema == ""
	if !isGuessed && !x.shadows(name, d, schemas) && (hasRival == nil || !hasRival()) {
		return nil
	}
	return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to use %s of role %q", Describe(d), h.Owner).
		WithDetail("That role may have created it to take over a name in the routine of another role.").
		WithHint("If you trust it, give it to the routine's owner, or use a qualified name that means nothing else.")
}

// shadows reports whether a name of d could also mean a type or a relation in some schemas that has another owner. A
// call can be a cast to a type.
func (x *Transaction) shadows(name Name, d Descriptor, schemas []*Schema) bool {
	_, isType := types.ByName(name.Object)
	if t, ok := types.MemberType(name.Object); ok {
		isType = len(Only[*Extension](x.namesakes(t.OID.Extension().Name))) > 0
	}
	if isType && name.Schema == "" && (isOverloadable(d) || d.Kind() == TypeKind) {
		return true
	}
	return slices.ContainsFunc(x.namesakes(name.Object), func(other Descriptor) bool {
		r, ok := other.(Relation)
		switch {
		case !ok, isOverloadable(r), r.Kind().IsSchemaless(), isOverloadable(d) && r.Kind() != TypeKind:
			return false
		case r.Head().Name != name.Object, r.Head().Owner == d.Head().Owner:
			return false
		}
		return slices.ContainsFunc(schemas, func(s *Schema) bool { return s.ID == r.SchemaOf() })
	})
}

// admitted returns those of the namesakes of a routine or an operator that the seal does not hide.
func (x *Transaction) admitted(name Name) []Descriptor {
	return slices.DeleteFunc(x.namesakes(name.Object), func(d Descriptor) bool {
		return isOverloadable(d) && x.Hides(name, d)
	})
}

// getAdmitted is get for the relation that a name may mean. A qualified name cannot be captured, and it is how scripts
// and routines name the tables of users on which they work.
func (x *Transaction) getAdmitted(ctx context.Context, name Name, id ID) (Descriptor, error) {
	d, err := x.get(ctx, id)
	if err != nil || (name.Schema == "" && x.Hides(name, d)) {
		return nil, err
	}
	return d, x.CheckChoice(ctx, name, d, nil)
}

// IsSuperuser reports whether a role is a superuser at present, even in a historical transaction. It does no I/O.
func (x *Transaction) IsSuperuser(role string) bool {
	key := nameKey{0, roleNames, role}
	d := x.peek(x.named(key))
	if x.historical {
		now := x.manager.current.Load()
		d = now.byID.get(now.names.get(key))
	}
	r, ok := d.(*Role)
	return ok && r.Superuser
}

// BuiltInExtensionOf returns the name of the built-in extension to which an object belongs, or "".
func BuiltInExtensionOf(ctx context.Context, r Resolver, d Descriptor) (string, error) {
	if d.Head().MemberOf == 0 {
		return "", nil
	}
	extension, err := r.RelationByID(ctx, d.Head().MemberOf)
	if extension == nil || types.ExtensionNamed(extension.Head().Name) == nil {
		return "", err
	}
	return extension.Head().Name, nil
}

// PinSchemas returns the names of some schemas, and makes these names mean them until unpin is called. Other
// transactions cannot change the schemas before x has ended. The error is retryable if one of them just has.
func (x *Transaction) PinSchemas(ctx context.Context, ids []ID) (names []string, unpin func(), _ error) {
	stored, err := x.readWithLock(ctx, ids, kvpb.LockShare)
	if err != nil {
		return nil, nil, err
	}
	pinned := map[string]ID{}
	for i, id := range ids {
		d := x.peek(id)
		isCurrent := d != nil && stored[i] != nil && stored[i].Head().Name == d.Head().Name
		if d == nil || !(isCurrent || isVirtualSchema(id) || x.changed(id)) {
			if err := x.manager.refresh(ctx); err != nil {
				return nil, nil, err
			}
			return nil, nil, x.StaleDescriptorError(id)
		}
		names = append(names, d.Head().Name)
		pinned[d.Head().Name] = id
	}
	outer := x.pinnedSchemas
	x.pinnedSchemas, x.path = pinned, nil
	return names, func() { x.pinnedSchemas, x.path = outer, nil }, nil
}
