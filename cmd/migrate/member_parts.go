package migrate

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// pg_dump keeps the privileges on the relations of an extension, but can omit the row security, policies, constraints,
// indexes, triggers and rules that they have gained since the script. This file finds those by comparing the servers.

// memberPart is an object or a property that belongs to a relation of an extension.
type memberPart struct {
	// Key is equal on both servers if the part need not be copied.
	Key string
	// Create adds the part. Drop removes it, and is empty if Cairn may keep a part that the source lacks.
	Create, Drop string
	// Last is set if the part would disturb the copying of rows.
	Last bool
}

// memberParts selects all memberParts in the order of their creation, except for those that partitions inherit.
// Policies are compared by their definitions. Other objects are compared by name, so a user can supply adapted ones.
const memberParts = `
WITH member AS (
	SELECT c.oid, c.relkind, c.relrowsecurity, c.relforcerowsecurity,
		` + relationName + ` AS name` + memberRelations + `
), part (step, relation, name, creation, removal, last) AS (
	SELECT CASE contype WHEN 'f' THEN 3 ELSE 1 END, m.name, conname::text,
		format('ALTER TABLE %s ADD CONSTRAINT %I %s', m.name, conname, pg_get_constraintdef(k.oid)), '',
		contype = 'f' OR NOT convalidated
	FROM member m JOIN pg_constraint k ON conrelid = m.oid WHERE contype IN ('c', 'f', 'p', 'u', 'x') AND conislocal
	UNION ALL
	SELECT 2, m.name, i.relname::text, replace(pg_get_indexdef(i.oid), ' ON ONLY ' || m.name, ' ON ' || m.name), '',
		false
	FROM member m JOIN pg_index ON indrelid = m.oid JOIN pg_class i ON i.oid = indexrelid
	WHERE indisvalid AND NOT i.relispartition
		AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = i.oid AND contype <> 'f')
	UNION ALL
	SELECT step, m.name, p.name, creation, '', step = 5 FROM member m JOIN (
		SELECT tgrelid, format('TRIGGER %I', tgname), pg_get_triggerdef(g.oid), tgenabled FROM pg_trigger g
		WHERE tgrelid IN (SELECT oid FROM member) AND NOT tgisinternal AND NOT EXISTS (
			SELECT FROM pg_depend WHERE classid = 'pg_trigger'::regclass AND objid = g.oid AND deptype = 'P')
		UNION ALL
		SELECT ev_class, format('RULE %I', rulename), pg_get_ruledef(oid), ev_enabled FROM pg_rewrite
		WHERE ev_class IN (SELECT oid FROM member) AND rulename <> '_RETURN'
	) o (relation, name, definition, enabled) ON o.relation = m.oid, LATERAL (VALUES (4, o.name, definition),
		(5, NULL, format('ALTER TABLE %s %s %s', m.name, CASE enabled WHEN 'D' THEN 'DISABLE'
			WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE' END, o.name))
	) p (step, name, creation) WHERE step = 4 OR m.relkind <> 'v'
	UNION ALL
	SELECT 6, m.name, NULL, format('CREATE POLICY %I ON %s AS %s FOR %s TO %s%s%s', policyname, m.name, permissive, cmd,
			(SELECT string_agg(quote_ident(r), ', ') FROM unnest(roles) r), ' USING (' || qual || ')',
			' WITH CHECK (' || with_check || ')'),
		format('DROP POLICY %I ON %s', policyname, m.name), false
	FROM member m JOIN pg_policies ON format('%I.%I', schemaname, tablename) = m.name
	UNION ALL
	SELECT 7, name, NULL, format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY', name),
		format('ALTER TABLE %s DISABLE ROW LEVEL SECURITY', name), false FROM member WHERE relrowsecurity
	UNION ALL
	SELECT 8, name, NULL, format('ALTER TABLE %s FORCE ROW LEVEL SECURITY', name),
		format('ALTER TABLE %s NO FORCE ROW LEVEL SECURITY', name), true FROM member WHERE relforcerowsecurity
)
SELECT concat_ws(' ', step, relation, coalesce(name, creation)), creation, removal, last FROM part
WHERE relation = ANY ($1) ORDER BY step, 1`

// copyMemberParts gives the relations of extensions the parts that they have on the source. It leaves out those that
// must follow the rows unless last is set. It must run in a transaction, because it replaces policies.
func (m *migration) copyMemberParts(ctx context.Context, last bool) error {
	relations, err := collect(ctx, m.source, pgx.RowTo[string], "SELECT "+relationName+memberRelations)
	if err != nil || len(relations) == 0 {
		return err
	}
	wanted, err := collect(ctx, m.source, pgx.RowToStructByPos[memberPart], memberParts, relations)
	if err != nil {
		return err
	}
	present, err := collect(ctx, m.target, pgx.RowToStructByPos[memberPart], memberParts, relations)
	if err != nil {
		return err
	}
	var statements []string
	for _, p := range present {
		if p.Drop != "" && !p.isAmong(wanted) {
			statements = append(statements, p.Drop)
		}
	}
	for _, p := range wanted {
		if (last || !p.Last) && !p.isAmong(present) {
			statements = append(statements, p.Create)
		}
	}
	for _, statement := range statements {
		if _, err := m.target.Exec(ctx, statement); err != nil {
			return fmt.Errorf("repeating a change to a relation of an extension: %w\n%s", err, statement)
		}
	}
	return nil
}

func (p memberPart) isAmong(parts []memberPart) bool {
	return slices.ContainsFunc(parts, func(other memberPart) bool { return other.Key == p.Key })
}
