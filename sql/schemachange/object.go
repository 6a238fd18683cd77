package schemachange

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements COMMENT, DROP, RENAME, SET SCHEMA and OWNER TO with the table in object_kinds.go.

// object is an object that a statement has named.
type object struct {
	catalog.Address
	name parser.ObjectName
	// holder is the descriptor of the object or the one that it is a part of. It is nil for a built-in object.
	holder catalog.Descriptor
	// schema is the schema whose owner may drop the object, or 0.
	schema catalog.ID
}

// objectOf returns the object that a descriptor describes.
func objectOf(d catalog.Descriptor) object {
	o := object{Address: catalog.AddressOf(d), holder: d}
	if r, ok := d.(catalog.Relation); ok {
		o.schema = r.SchemaOf()
	}
	return o
}

func builtIn(in catalog.Catalog, oid types.OID) object {
	return object{Address: catalog.Address{Catalog: in, ID: catalog.ID(oid)}}
}

// isWhole reports whether the object has a descriptor of its own.
func (o object) isWhole() bool { return o.holder != nil && o.Address == catalog.AddressOf(o.holder) }

// relationKind returns the kind of an object that findAnyRelation has found.
func (o object) relationKind() parser.ObjectKind {
	if !o.isWhole() {
		return parser.ObjectIndex
	}
	return kindOf(o.holder.(catalog.Relation))
}

// checkKind returns error 42809 if a statement about one kind of relation has found another.
func (o object) checkKind() *pgerror.Error {
	if k := o.name.Kind; k <= parser.ObjectSequence && k != o.relationKind() {
		return wrongObject("%q is not %s", o.name.Name.Name, withArticle(k))
	}
	return nil
}

// refuseBuiltIn returns error 0A000 if the object is built in.
func (o object) refuseBuiltIn() error {
	switch e := types.OID(o.ID).Extension(); {
	case o.holder != nil:
		return nil
	case e != nil:
		return pgerror.Unsupported("changing a member of the extension " + e.Name)
	}
	return pgerror.Unsupported("changing a built-in " + noun(o.name.Kind))
}

// lookUp calls the find function of a kind. Unlike find, it returns a relation of any kind and the holder of a part.
func (env *Env) lookUp(ctx context.Context, n parser.ObjectName) (object, error) {
	o, err := objectKinds[n.Kind].find(env, ctx, n)
	if err == nil && o.schema != 0 && n.Name.Schema == "" {
		o, err = env.preferBuiltIn(ctx, n, o)
	}
	o.name = n
	return o, err
}

// preferBuiltIn returns the object of pg_catalog that hides o from the unqualified name n, or else o.
func (env *Env) preferBuiltIn(ctx context.Context, n parser.ObjectName, o object) (object, error) {
	path, err := env.catalog.SearchPath(ctx)
	first := slices.IndexFunc(path, func(s *catalog.Schema) bool {
		return s.ID == o.schema || s.Name == catalog.PgCatalogSchemaName
	})
	if err != nil || first < 0 || path[first].ID == o.schema {
		return o, err
	}
	n.Name.Schema = catalog.PgCatalogSchemaName
	hiding, err := objectKinds[n.Kind].find(env, ctx, n)
	if (err == nil && hiding.holder == nil) || pgerror.Code(err) == pgerror.AmbiguousFunction {
		return hiding, err
	}
	return o, nil
}

// find returns the object that has a name. It checks no privileges.
func (env *Env) find(ctx context.Context, n parser.ObjectName) (object, error) {
	o, err := env.lookUp(ctx, n)
	if err != nil {
		return o, err
	}
	if wrong := o.checkKind(); wrong != nil {
		return o, wrong
	}
	if part := objectKinds[n.Kind].part; part != nil && o.holder != nil {
		o.Address, err = part(o.holder, n.Part)
		o.schema = 0
	} else if part != nil {
		err = o.refuseBuiltIn()
	}
	return o, err
}

// findOwned is find for an object that is going to be changed, which the user must own and which must not be built in.
func (env *Env) findOwned(ctx context.Context, n parser.ObjectName) (object, error) {
	o, err := env.find(ctx, n)
	if err != nil {
		return o, err
	}
	if err := env.requireOwnerOf(ctx, o); err != nil {
		return o, err
	}
	return o, o.refuseBuiltIn()
}

// owned is findOwned for an object with a descriptor of the type D.
func owned[D catalog.Descriptor](ctx context.Context, env *Env, n parser.ObjectName) (D, error) {
	o, err := env.findOwned(ctx, n)
	d, _ := o.holder.(D)
	return d, err
}

// findAltered is findOwned for RENAME and SET SCHEMA, except that it returns the holder of a part. As in PostgreSQL,
// ALTER TABLE and ALTER INDEX accept any relation. The holder is nil if there is an error or ifExists applies.
func (env *Env) findAltered(ctx context.Context, n parser.ObjectName, ifExists bool) (object, error) {
	o, err := env.lookUp(ctx, n)
	if code := pgerror.Code(err); ifExists && (code == pgerror.UndefinedTable || code == pgerror.InvalidSchemaName) {
		env.report.notice(pgerror.SuccessfulCompletion, "relation %q does not exist, skipping", n.Name.Name)
		return object{}, nil
	}
	if err == nil && n.Kind != parser.ObjectRole { // renameRole has its own rules.
		err = env.requireOwnerOf(ctx, o)
		if err == nil {
			err = o.refuseBuiltIn()
		}
	}
	if err != nil {
		return object{}, err
	}
	if wrong := o.checkKind(); wrong != nil && n.Kind != parser.ObjectTable && n.Kind != parser.ObjectIndex {
		return object{}, wrong
	}
	return o, nil
}

// requireOwnerOf returns error 42501 unless the user has the privileges of an object's owner. Built-in objects belong
// to a superuser.
func (env *Env) requireOwnerOf(ctx context.Context, o object) error {
	rights, n := env.auth.rights, o.name
	denied := notPermitted("must be owner of %s %s", noun(n.Kind), display(n.Name))
	if o.holder == nil {
		if rights.Superuser() {
			return nil
		}
		return denied
	}
	_, isDefinition := o.holder.(catalog.Definition)
	h, owner := o.holder.Head(), catalog.AnnotationsOf(o.holder, o.Address).Owner
	switch own := objectKinds[n.Kind].requireOwner; {
	case own != nil:
		return own(env, ctx, o)
	case o.holder.Kind().Catalog() == catalog.PgClass && h.ID < catalog.FirstUserID:
		return notPermitted("permission denied: %q is a system catalog", h.Name)
	case owner != nil && rights.Has(*owner), owner == nil && rights.Owns(o.holder):
		return nil
	case owner != nil, isDefinition:
		return denied
	case o.isWhole(), o.holder.Kind() == catalog.TypeKind:
		return notPermitted("must be owner of %s", catalog.Describe(o.holder))
	case n.Part == "":
		return notPermitted("must be owner of index %s", n.Name.Name)
	}
	return notPermitted("must be owner of relation %s", h.Name)
}

func (env *Env) comment(ctx context.Context, s *parser.Comment) error {
	o, err := env.find(ctx, s.ObjectName)
	if err == nil {
		err = env.requireOwnerOf(ctx, o)
	}
	switch {
	case err != nil:
		return err
	case s.Kind == parser.ObjectTablespace: // It does not belong to one database.
		return pgerror.Unsupported("COMMENT ON TABLESPACE")
	case o.holder == nil:
		return env.storeBuiltInComment(ctx, o.Catalog.String(), types.OID(o.ID), s.Text)
	case o.Address == catalog.Address{Catalog: catalog.PgExtension, ID: catalog.PLpgSQLExtensionID}:
		return env.amendDatabase(ctx, func(d *catalog.Database) { d.PLpgSQLComment = &s.Text })
	case s.Kind == parser.ObjectLargeObject && !env.catalog.CurrentDatabase().LargeObjectComments:
		if err := env.amendDatabase(ctx, func(d *catalog.Database) { d.LargeObjectComments = true }); err != nil {
			return err
		}
	case catalog.AnnotationsOf(o.holder, o.Address).Comment == nil:
		return pgerror.Unsupported("a comment on " + env.objects.describeAddress(ctx, o.holder, o.Address))
	}
	return env.objects.amend(ctx, o.holder, func(d catalog.Descriptor) error {
		if comment := catalog.AnnotationsOf(d, o.Address).Comment; comment != nil { // The part may have been dropped.
			*comment = s.Text
		}
		return nil
	})
}

// amendDatabase changes the descriptor of the current database.
func (env *Env) amendDatabase(ctx context.Context, change func(*catalog.Database)) error {
	d := catalog.Clone(env.catalog.CurrentDatabase())
	change(d)
	return env.catalog.Write(ctx, d)
}

func (env *Env) rename(ctx context.Context, s *parser.Rename) error {
	o, err := env.findAltered(ctx, s.ObjectName, s.IfExists)
	if o.holder == nil {
		return err
	}
	if s.ViewsKeepNames {
		if err := env.orphanViews(ctx, o.Address); err != nil {
			return err
		}
	}
	return objectKinds[s.Kind].rename(env, ctx, o, s)
}

func (env *Env) setSchema(ctx context.Context, s *parser.SetSchema) error {
	o, err := env.findAltered(ctx, s.ObjectName, s.IfExists)
	if o.holder == nil {
		return err
	}
	to, err := env.objects.schemaNamed(ctx, s.Schema)
	if err != nil {
		return err
	}
	if s.Kind != parser.ObjectExtension || !to.Virtual || !env.auth.rights.Superuser() {
		if err := env.auth.requireCreate(to); err != nil {
			return err
		}
	}
	switch from, err := env.catalog.SchemaByID(ctx, o.schema); {
	case err != nil:
		return err
	case to.IsTemporary() || (from != nil && from.IsTemporary()):
		return pgerror.New(pgerror.FeatureNotSupported, "cannot move objects into or out of temporary schemas")
	case to.ID == o.schema && o.holder.Kind() != catalog.SequenceKind: // An owned one is refused even then.
		return nil
	}
	if s.ViewsKeepNames {
		if err := env.orphanViews(ctx, o.Address); err != nil {
			return err
		}
	}
	return objectKinds[s.Kind].move(env, ctx, o, to)
}

func (env *Env) changeOwnerOf(ctx context.Context, s *parser.AlterOwner) error {
	owner, err := env.auth.roleNamed(ctx, s.Owner)
	if err != nil {
		return err
	}
	o, err := env.find(ctx, s.ObjectName)
	if err != nil || (o.holder == nil && owner.ID == catalog.BootstrapSuperuserID) { // Old dumps do that for plpgsql.
		return err
	}
	if err := env.requireOwnerOf(ctx, o); err != nil {
		return err
	}
	if err := o.refuseBuiltIn(); err != nil {
		return err
	}
	if _, err := env.auth.ownerOf(ctx, owner.Name); err != nil {
		return err
	}
	return objectKinds[s.Kind].setOwner(env, ctx, o, owner.Name)
}

// setOwner is objectKind.setOwner for the kinds without rules of their own.
func (env *Env) setOwner(ctx context.Context, o object, owner string) error {
	if o.name.Kind != parser.ObjectLargeObject {
		if err := env.auth.checkNewOwner(ctx, o.holder, owner); err != nil {
			return err
		}
	}
	return env.storeOwner(ctx, o, owner)
}

func (env *Env) storeOwner(ctx context.Context, o object, owner string) error {
	return env.objects.amend(ctx, o.holder, func(d catalog.Descriptor) error {
		if own := catalog.AnnotationsOf(d, o.Address).Owner; own != nil {
			*own = owner
		} else if o.isWhole() {
			catalog.ChangeOwner(d, owner)
		}
		return nil
	})
}

func (env *Env) drop(ctx context.Context, s *parser.Drop) error {
	if err := env.checkConcurrentDrop(s); err != nil {
		return err
	}
	var objects []object
	seen := map[catalog.Address]bool{}
	for _, n := range s.Objects {
		o, err := env.findDropped(ctx, s, n)
		switch {
		case s.IfExists && env.skipMissing(n, err):
		case err != nil:
			return err
		case o.holder != nil && !seen[o.Address]:
			seen[o.Address], objects = true, append(objects, o)
		}
	}
	if len(objects) == 0 {
		return nil
	}
	return objectKinds[s.Kind].drop(env, ctx, s, objects)
}

// findDropped is findOwned for DROP, which the owner of the object's schema may also run. The holder is nil if the
// statement skips the object.
func (env *Env) findDropped(ctx context.Context, s *parser.Drop, n parser.ObjectName) (object, error) {
	o, err := env.find(ctx, n)
	isRelation := n.Kind <= parser.ObjectSequence
	code := pgerror.Code(err)
	isOtherKind := code == pgerror.WrongObjectType || (err == nil && o.holder == nil)
	switch {
	case isRelation && code == pgerror.UndefinedTable:
		if n.Kind == parser.ObjectIndex {
			code = pgerror.UndefinedObject
		}
		return o, pgerror.Newf(code, "%s %q does not exist", noun(n.Kind), n.Name.Name)
	case s.KeepDependentViews && s.IfExists && isOtherKind:
		env.report.notice(pgerror.SuccessfulCompletion, "%q is not %s, skipping", n.Name.Name, withArticle(n.Kind))
		return object{}, nil
	case isRelation && code == pgerror.WrongObjectType && o.ID < catalog.FirstUserID:
		return o, env.requireOwnerOf(ctx, o) // Many system views are tables in Cairn.
	case isRelation && code == pgerror.WrongObjectType:
		got := o.relationKind()
		if catalog.IsGraph(o.holder) {
			got = parser.ObjectGraph
		}
		return o, o.checkKind().WithHint("Use DROP %s to remove %s.", got, withArticle(got))
	case err != nil:
		return o, err
	case o.holder == nil:
		if err := env.requireOwnerOf(ctx, o); err != nil {
			return o, err
		}
		return o, env.refuseBuiltInDrop(ctx, o)
	}
	schema, err := env.catalog.SchemaByID(ctx, o.schema)
	if err != nil || (schema != nil && !schema.Virtual && env.auth.rights.Owns(schema)) {
		return o, err
	}
	return o, env.requireOwnerOf(ctx, o)
}

// skipMissing sends the notice of DROP … IF EXISTS and returns true if err says that an object does not exist, or that
// its schema, its relation or one of its types does not.
func (env *Env) skipMissing(n parser.ObjectName, err error) bool {
	e, ok := err.(*pgerror.Error)
	if !ok {
		return false
	}
	var missing string
	switch name := display(n.Name); {
	case e.Code == pgerror.UndefinedFunction && n.Kind == parser.ObjectOperator:
		missing = "operator " + name
	case e.Code == pgerror.UndefinedFunction:
		written := make([]string, len(n.Parameters))
		for i, p := range n.Parameters {
			written[i] = writtenType(p)
		}
		missing = fmt.Sprintf("%s %s(%s)", noun(n.Kind), name, strings.Join(written, ","))
	case e.Code == pgerror.UndefinedObject && n.Kind == parser.ObjectCollation:
		missing = fmt.Sprintf("collation %q", name)
	case e.Code == pgerror.UndefinedObject && n.Kind.IsPartOfRelation():
		missing = fmt.Sprintf("%s %q for relation %q", noun(n.Kind), n.Part, name)
	case e.Code == pgerror.UndefinedObject, e.Code == pgerror.UndefinedTable, e.Code == pgerror.InvalidSchemaName:
		env.report.notice(pgerror.SuccessfulCompletion, "%s, skipping", e.Message)
		return true
	default:
		return false
	}
	env.report.notice(pgerror.SuccessfulCompletion, "%s does not exist, skipping", missing)
	return true
}

// dropWithDependents is objectKind.drop for the kinds without rules of their own.
func (env *Env) dropWithDependents(ctx context.Context, s *parser.Drop, objects []object) error {
	return env.dropObjects(ctx, s.Cascade, addressesOfObjects(objects)...)
}

func addressesOfObjects(objects []object) (addresses []catalog.Address) {
	for _, o := range objects {
		addresses = append(addresses, o.Address)
	}
	return addresses
}

// requiredBy returns the error for dropping an object that is a part of another.
func requiredBy(part, whole string) error {
	return pgerror.Newf(pgerror.DependentObjectsStillExist, "cannot drop %s because %s requires it", part, whole).
		WithHint("You can drop %s instead.", whole)
}
