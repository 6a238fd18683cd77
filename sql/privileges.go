package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// permit is opt.Context.Permit: it fails with 42501 unless a role, "" for the session's
// user, may do all that is needed with an object.
func (s *Session) permit(ctx context.Context, role string, d catalog.Descriptor, need catalog.Privileges) error {
	if role == "" {
		role = s.CurrentUser()
	}
	may, _, err := catalog.Allowed(ctx, s.tx.catalog, role, d)
	if err != nil || may&need == need {
		return err
	}
	// What is temporary is the session's, whichever role it takes.
	if r, ok := d.(catalog.Relation); ok && s.temporary.schema != "" {
		own, err := s.tx.catalog.SchemaNamed(ctx, s.temporary.schema)
		if err != nil || own != nil && own.ID == r.SchemaOf() {
			return err
		}
	}
	return denied(d)
}

// denied is PostgreSQL's refusal.
func denied(d catalog.Descriptor) error {
	return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for %s %s", catalog.KindName(d), d.Head().Name)
}

// permitSequence refuses a sequence unless the user has one of some privileges. Identity
// columns need none: who may insert may have their numbers.
func (s *Session) permitSequence(ctx context.Context, q *catalog.Sequence, oneOf catalog.Privileges) error {
	if q.Identity || q.Owner == s.CurrentUser() && !q.Granted {
		return nil
	}
	return s.permitAny(ctx, q, oneOf)
}

// permitAny refuses an object unless the user has one of some privileges.
func (s *Session) permitAny(ctx context.Context, d catalog.Descriptor, oneOf catalog.Privileges) error {
	may, _, err := catalog.Allowed(ctx, s.tx.catalog, s.CurrentUser(), d)
	if err != nil || may&oneOf != 0 {
		return err
	}
	return denied(d)
}
