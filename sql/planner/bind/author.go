package bind

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// A plan mixes the SQL of several roles: the statement, and the defaults, checks and views that it reaches. A job that
// works for a superuser runs the plan without any rights, and each of these parts gets privileges only from the role
// that has written it. This file tracks that author. Stored SQL has none unless the code that binds it names one, so a
// new kind of expression has only the privileges of PUBLIC.

// JobSession is implemented by a session that can work for a job.
type JobSession interface {
	// InJob reports whether the session belongs to a job.
	InJob() bool
	// IsSuperuser reports whether a role is a superuser.
	IsSuperuser(role string) bool
	// Sponsor names the author of the one function call that is made until end is called.
	Sponsor(author string) (end func())
	// Transaction returns the session's view of the catalog.
	Transaction() *catalog.Transaction
}

// anySuperuser is the author of a job's statement, and of the stored SQL of superusers.
const anySuperuser = catalog.DefaultSuperuserName

// authorWithin returns the author of the stored SQL of an owner, or "". An ordinary role cannot gain privileges by
// using another role's object.
func (b *binder) authorWithin(owner string) string {
	switch {
	case b.author == anySuperuser && b.job.IsSuperuser(owner):
		return anySuperuser
	case b.author == anySuperuser, b.author == owner:
		return owner
	}
	return ""
}

// invoker returns the role whose privileges apply where SQL asks for those of the current user, for Context.Rights.
func (b *binder) invoker() string {
	if !b.c.Sponsored || b.author == anySuperuser {
		return ""
	}
	return cmp.Or(b.author, catalog.JobRole)
}

// sponsored returns a function that tells the session who has written its call.
func (b *binder) sponsored(f *types.Bound) *types.Bound { return sponsoredBy(b.author, f) }

func sponsoredBy(author string, f *types.Bound) *types.Bound {
	if author == "" || (f.Routine == nil && !f.RunsQueries && !f.Has(types.UsesPrivileges)) {
		return f
	}
	call := *f
	call.Eval = withSponsor(author, f.Eval)
	call.Rows = withSponsor(author, f.Rows)
	return &call
}

func withSponsor[Result any](
	author string, run func(*types.Context, []types.Datum) (Result, error),
) func(*types.Context, []types.Datum) (Result, error) {
	if run == nil {
		return nil
	}
	return func(c *types.Context, arguments []types.Datum) (Result, error) {
		if s, ok := c.Session().(JobSession); ok {
			defer s.Sponsor(author)()
		}
		return run(c, arguments)
	}
}

// ownerOfExpressions returns the role that may have chosen the expressions of a table.
func (b *binder) ownerOfExpressions(t *catalog.Table) string {
	owner := t.Owner
	if b.job != nil {
		x := b.job.Transaction()
		authors, err := x.AuthorsOf(b.ctx, b.c.WithoutLocks(), t)
		b.Check(err)
		for _, a := range authors {
			owner = b.lessTrusted(owner, x.RoleOf(a))
		}
	}
	return owner
}

// ownerOfDefault returns the role that has chosen the default of a column, which may be that of one of its domains.
func (b *binder) ownerOfDefault(t *catalog.Table, c *catalog.Column) string {
	if c.Default != "" || b.job == nil {
		return b.ownerOfExpressions(t)
	}
	owner := anySuperuser
	for oid := c.Type.Domain; oid != 0; {
		found, err := b.c.Resolver.RelationByID(b.ctx, catalog.ID(oid))
		b.Check(err)
		domain, ok := found.(*catalog.Type)
		if !ok {
			return ""
		}
		owner, oid = b.lessTrusted(owner, domain.Owner), domain.Base.Domain
	}
	return owner
}

// lessTrusted returns the author of SQL that either of two roles may have written, or "".
func (b *binder) lessTrusted(one, other string) string {
	switch {
	case one == other, b.job.IsSuperuser(other):
		return one
	case b.job.IsSuperuser(one):
		return other
	}
	return ""
}

// checkChoice is catalog.Transaction.CheckChoice for the function or operator that resolve has chosen among some
// candidates.
func (b *binder) checkChoice(
	name catalog.Name, chosen *types.Bound, candidates []*types.Overload,
	resolve func([]*types.Overload) (*types.Bound, error),
) error {
	if b.c.Seal.Level != catalog.OwnerSeal || b.stored != nil || !chosen.UserDefined {
		return nil
	}
	definitionOf := func(o *types.Overload) catalog.Relation {
		d, err := b.c.Resolver.RelationByID(b.ctx, catalog.ID(o.OID))
		b.Check(err)
		return d
	}
	d := definitionOf(chosen.Overload)
	hasRival := func() bool {
		_, err := resolve(slices.DeleteFunc(slices.Clone(candidates), func(o *types.Overload) bool {
			if !o.UserDefined {
				return false
			}
			other := definitionOf(o)
			return other != nil && other.Head().Owner == d.Head().Owner
		}))
		return err == nil || pgerror.Code(err) != pgerror.UndefinedFunction
	}
	return b.types.Session().(JobSession).Transaction().CheckChoice(b.ctx, name, d, hasRival)
}

// ownerOfCast returns anySuperuser if no other role can define a cast, which takes owning one of its types, or else "".
func (b *binder) ownerOfCast(f *catalog.Cast) string {
	if b.job == nil {
		return ""
	}
	for _, id := range []catalog.ID{catalog.ID(f.Source.OID), catalog.ID(f.Target.OID)} {
		if id < catalog.FirstUserID {
			continue
		}
		t, err := b.c.Resolver.RelationByID(b.ctx, id)
		b.Check(err)
		if t == nil || !b.job.IsSuperuser(t.Head().Owner) {
			return ""
		}
	}
	return anySuperuser
}
