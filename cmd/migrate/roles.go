package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// relevantRoles selects the roles that the database mentions, and all that are connected to them by memberships. The
// bootstrap superuser and the members of predefined roles have rights in every database.
const relevantRoles = `
	WITH RECURSIVE relevant (id) AS (
		SELECT 10::oid
		UNION SELECT refobjid FROM pg_shdepend, pg_database d
		WHERE datname = current_database() AND refclassid = 'pg_authid'::regclass
			AND (dbid = d.oid OR classid = 'pg_database'::regclass AND objid = d.oid)
		UNION SELECT member FROM pg_auth_members WHERE roleid < 16384
		UNION SELECT unnest(ARRAY[roleid, member]) FROM pg_auth_members JOIN relevant ON id IN (roleid, member))`

type role struct {
	Name, Attributes string
	Settings         []string
}

// membership has the GRANT statement of a membership, without GRANTED BY. Grantor is empty for the superuser.
type membership struct {
	Role, Member, Grantor, Statement string
	Admin                            bool
}

// copyRoles creates the roles that Cairn lacks, with their memberships. Existing roles keep their attributes.
func (m *migration) copyRoles(ctx context.Context) error {
	roles, err := collect(ctx, m.source, pgx.RowToStructByPos[role], relevantRoles+`
		SELECT rolname, concat_ws(' ', CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN rolcanlogin THEN 'LOGIN' END,
			CASE WHEN NOT rolinherit THEN 'NOINHERIT' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END,
			CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolreplication THEN 'REPLICATION' END,
			CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, 'CONNECTION LIMIT ' || rolconnlimit,
			'VALID UNTIL ' || quote_literal(rolvaliduntil)), rolconfig
		FROM pg_roles JOIN relevant ON id = oid WHERE rolname !~ '^pg_' ORDER BY oid`)
	if err != nil {
		return err
	}
	existing, err := collect(ctx, m.target, pgx.RowTo[string], "SELECT rolname FROM pg_roles")
	var created []string
	for i := 0; i < len(roles) && err == nil; i++ {
		if !slices.Contains(existing, roles[i].Name) {
			created, err = append(created, roles[i].Name), m.createRole(ctx, roles[i])
		}
	}
	if err != nil || created == nil {
		return err
	}
	m.say("Creating the roles %s.", strings.Join(created, ", "))
	return m.copyMemberships(ctx, created, existing)
}

func (m *migration) createRole(ctx context.Context, r role) error {
	var password string
	err := m.source.QueryRow(ctx, "SELECT coalesce(rolpassword, '') FROM pg_authid WHERE rolname = $1", r.Name).
		Scan(&password)
	switch {
	case err != nil && !hasCode(err, pgerror.InsufficientPrivilege):
		return err
	case strings.HasPrefix(password, "SCRAM-SHA-256$"):
		r.Attributes += " PASSWORD " + bind.QuoteString(password)
	case strings.Contains(r.Attributes, "LOGIN") && (err != nil || password != ""):
		m.say("Warning: the password of %s is not readable or is in MD5 form. Set it with ALTER ROLE.", r.Name)
	}
	if len(r.Settings) > 0 {
		m.say("Warning: the default settings of %s are not migrated. See them with psql's \\drds, and set them with "+
			"ALTER ROLE.", r.Name)
	}
	_, err = m.target.Exec(ctx, "CREATE ROLE "+pgx.Identifier{r.Name}.Sanitize()+" "+r.Attributes)
	return err
}

// copyMemberships copies the memberships of new roles and in new roles. Before PostgreSQL 16, a membership has no
// options but ADMIN, and its grantor has no meaning.
func (m *migration) copyMemberships(ctx context.Context, created, existing []string) error {
	pending, err := collect(ctx, m.source, pgx.RowToStructByPos[membership], `
		SELECT r.rolname, u.rolname,
			CASE WHEN j ? 'set_option' AND grantor <> 10 THEN pg_get_userbyid(grantor) ELSE '' END,
			format('GRANT %I TO %I WITH ADMIN %s, INHERIT %s, SET %s', r.rolname, u.rolname, admin_option::text,
				coalesce(j->>'inherit_option', u.rolinherit::text), coalesce(j->>'set_option', 'true')), admin_option
		FROM pg_auth_members a JOIN pg_roles r ON r.oid = roleid JOIN pg_roles u ON u.oid = member, to_jsonb(a) j
		WHERE r.rolname = ANY ($1) OR u.rolname = ANY ($1) ORDER BY 3, 1, 2`, created)
	pending = slices.DeleteFunc(pending, func(g membership) bool {
		missing := strings.HasPrefix(g.Role, "pg_") && !slices.Contains(existing, g.Role)
		if missing {
			m.say("Warning: Cairn has no role %s, of which %s is a member.", g.Role, g.Member)
		}
		return missing
	})
	admins := map[[2]string]bool{}
	for len(pending) > 0 && err == nil {
		// A grantor must get the admin option first. If it never does, the superuser takes its place.
		i := max(0, slices.IndexFunc(pending, func(g membership) bool {
			return g.Grantor == "" || admins[[2]string{g.Role, g.Grantor}]
		}))
		g := pending[i]
		if admins[[2]string{g.Role, g.Grantor}] {
			g.Statement += " GRANTED BY " + pgx.Identifier{g.Grantor}.Sanitize()
		}
		if g.Admin {
			admins[[2]string{g.Role, g.Member}] = true
		}
		_, err = m.target.Exec(ctx, g.Statement)
		pending = slices.Delete(pending, i, i+1)
	}
	return err
}

// copyDatabasePrivileges gives the target the owner and the privileges of the source, which a dump of the schema lacks.
func (m *migration) copyDatabasePrivileges(ctx context.Context) error {
	var name string
	if err := m.target.QueryRow(ctx, "SELECT current_database()").Scan(&name); err != nil {
		return err
	}
	statements, err := collect(ctx, m.source, pgx.RowTo[string], `
		SELECT statement FROM pg_database, LATERAL (
			SELECT -1, format('ALTER DATABASE %I OWNER TO %s; ALTER DATABASE %1$I CONNECTION LIMIT %3$s', $1::text,
				datdba::regrole, datconnlimit)
			UNION ALL SELECT 0, format('REVOKE ALL ON DATABASE %I FROM PUBLIC, %s', $1, datdba::regrole)
			WHERE datacl IS NOT NULL
			UNION ALL SELECT ordinality, format('SET ROLE %s; GRANT %s ON DATABASE %I TO %s %s; RESET ROLE',
				grantor::regrole, privilege_type, $1,
				CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,
				CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
			FROM aclexplode(datacl) WITH ORDINALITY) steps (step, statement)
		WHERE datname = current_database() ORDER BY step`, name)
	if err == nil {
		_, err = m.target.Exec(ctx, strings.Join(statements, ";"))
	}
	return err
}
