package migrate

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/cmd/shell"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// schema holds the statements of a dump, by the time at which they run.
type schema struct {
	main []string
	// constraints follow the rows. They are the foreign keys, because Cairn cannot bulk-load a table that one refers
	// to, and the constraints that are NOT VALID, which the rows may violate.
	constraints []string
	// last run at the cut-over. They enable triggers and rules for replicated changes, whose effects on the source are
	// replicated too, and force row-level security on the owner, as whom the changes are applied.
	last []string
	// fingerprint changes with the schema. It ignores owners and privileges, which depend on a flag, and replica
	// identities, which the migration itself sets.
	fingerprint string
}

// psqlCommand matches the lines with which pg_dump protects psql from a malicious server.
var psqlCommand = regexp.MustCompile(`(?m)^\\(un)?restrict \w+$`)

func (m *migration) dumpSchema(ctx context.Context) (schema, error) {
	path, err := exec.LookPath(m.PgDump)
	if err != nil {
		return schema{}, fmt.Errorf("pg_dump is needed to copy the schema: %w\nInstall PostgreSQL's client programs, "+
			"name it with --pg-dump, or create the schema yourself and pass --skip-schema", err)
	}
	command := exec.CommandContext(ctx, path, "--schema-only", "--no-publications", "--no-subscriptions",
		"--no-tablespaces", "--no-password", "--encoding=UTF8", "--dbname="+withPassword(m.From, ""))
	if m.NoOwner {
		command.Args = append(command.Args, "--no-owner", "--no-privileges")
	}
	command.Env = append(command.Environ(), "PGPASSWORD="+m.source.Config().Password,
		"PGOPTIONS=-c standard_conforming_strings=on")
	var messages bytes.Buffer
	command.Stderr = &messages
	dump, err := command.Output()
	if err != nil {
		return schema{}, fmt.Errorf("pg_dump failed: %w\n%s", err, bytes.TrimSpace(messages.Bytes()))
	}
	return splitDump(psqlCommand.ReplaceAllString(string(dump), ""))
}

func splitDump(dump string) (s schema, _ error) {
	statements, rest := shell.Split(dump)
	if rest.Text != "" {
		return s, errors.New("the output of pg_dump ends within a statement")
	}
	postponed := map[string]bool{} // by schema, table or domain, and name
	hash := sha256.New()
	for _, statement := range statements {
		// A statement that the grammar lacks is left to the server, which runs it or names the missing feature.
		text, raw := strings.TrimSuffix(statement.Text, ";"), &pg.RawStmt{}
		tree, err := pg.Parse(text)
		if err == nil && len(tree.Stmts) > 0 {
			raw = tree.Stmts[0]
		}
		var name []string
		switch comment := raw.Stmt.GetCommentStmt(); comment.GetObjtype() {
		case pg.ObjectType_OBJECT_TABCONSTRAINT:
			name = stringsOf(comment.Object.GetList().GetItems())
		case pg.ObjectType_OBJECT_DOMCONSTRAINT:
			parts := comment.Object.GetList().GetItems()
			name = append(stringsOf(parts[0].GetTypeName().GetNames()), stringsOf(parts[1:])...)
		}
		if constraint := postponedConstraint(raw.Stmt); constraint != nil {
			name, postponed[strings.Join(constraint, "\x00")] = constraint, true
		}
		text = withoutHeading(text)
		action := actionOf(raw.Stmt)
		switch {
		case postponed[strings.Join(name, "\x00")]:
			s.constraints = append(s.constraints, text)
		case slices.Contains(lastActions, action):
			s.last = append(s.last, text)
		default:
			s.main = append(s.main, text)
		}
		if action != pg.AlterTableType_AT_ReplicaIdentity && !concernsRoles(raw.Stmt) {
			hash.Write([]byte(text))
		}
	}
	s.fingerprint = hex.EncodeToString(hash.Sum(nil)[:12])
	return s, nil
}

var lastActions = []pg.AlterTableType{
	pg.AlterTableType_AT_EnableAlwaysTrig, pg.AlterTableType_AT_EnableReplicaTrig,
	pg.AlterTableType_AT_EnableAlwaysRule, pg.AlterTableType_AT_EnableReplicaRule,
	pg.AlterTableType_AT_ForceRowSecurity,
}

// actionOf returns the first action of an ALTER TABLE, or 0 for another statement.
func actionOf(statement *pg.Node) pg.AlterTableType {
	if commands := statement.GetAlterTableStmt().GetCmds(); len(commands) > 0 {
		return commands[0].GetAlterTableCmd().GetSubtype()
	}
	return 0
}

func concernsRoles(statement *pg.Node) bool {
	return statement.GetGrantStmt() != nil || statement.GetAlterDefaultPrivilegesStmt() != nil ||
		statement.GetAlterOwnerStmt() != nil || actionOf(statement) == pg.AlterTableType_AT_ChangeOwner ||
		statement.GetVariableSetStmt() != nil // It may set the role for a GRANT.
}

// postponedConstraint returns the schema, the table or domain, and the name of the constraint that a statement adds, if
// that must follow the rows.
func postponedConstraint(statement *pg.Node) []string {
	if domain := statement.GetAlterDomainStmt(); domain.GetDef().GetConstraint().GetSkipValidation() {
		return append(stringsOf(domain.TypeName), domain.Def.GetConstraint().Conname)
	}
	alter := statement.GetAlterTableStmt()
	for _, command := range alter.GetCmds() {
		c := command.GetAlterTableCmd().GetDef().GetConstraint()
		if c.GetContype() == pg.ConstrType_CONSTR_FOREIGN || c.GetSkipValidation() {
			return []string{alter.Relation.Schemaname, alter.Relation.Relname, c.Conname}
		}
	}
	return nil
}

func stringsOf(nodes []*pg.Node) (list []string) {
	for _, node := range nodes {
		list = append(list, node.GetString_().GetSval())
	}
	return list
}

// withoutHeading removes the comments that pg_dump puts before a statement.
func withoutHeading(text string) string {
	for text = strings.TrimSpace(text); strings.HasPrefix(text, "--"); text = strings.TrimSpace(text) {
		_, text, _ = strings.Cut(text, "\n")
	}
	return text
}

// begin creates the schema and a disabled subscription in one transaction.
func (m *migration) begin(ctx context.Context) (err error) {
	if err := m.checkSource(ctx); err != nil {
		return err
	}
	if err := m.checkLocale(ctx); err != nil {
		return err
	}
	var s schema
	if m.SkipSchema {
		err = m.checkTablesEmpty(ctx)
	} else {
		s, err = m.dumpSchema(ctx)
	}
	if err != nil {
		return err
	}
	if _, err := m.target.Exec(ctx, "BEGIN"); err != nil {
		return err
	}
	if !m.NoOwner && !m.SkipSchema {
		err = m.copyRoles(ctx)
	}
	if err == nil && !m.NoOwner && !m.SkipSchema {
		err = m.copyDatabasePrivileges(ctx)
	}
	if err != nil {
		return fmt.Errorf("copying the roles: %w\nCreate them yourself, or pass --no-owner", err)
	}
	for i, statement := range s.main {
		m.ShowProgress("Copying the schema", fmt.Sprintf("%d statements", i), float64(i)/float64(len(s.main)))
		statement, err := m.pinVersion(ctx, statement)
		if err == nil {
			_, err = m.target.Exec(ctx, statement)
		}
		if err != nil {
			return schemaError(statement, err)
		}
	}
	if err := m.checkMembers(ctx); err != nil {
		return err
	}
	if err := m.copyMemberParts(ctx, false); err != nil {
		return err
	}
	slot := subscriptionName + "_" + strings.ToLower(rand.Text()[:12])
	// The password may come from this machine's environment or password file, which the nodes do not have.
	connection := withPassword(m.From, m.source.Config().Password)
	statements := fmt.Sprintf("CREATE SUBSCRIPTION %s CONNECTION %s PUBLICATION %s "+
		"WITH (connect = false, slot_name = %[3]s)", subscriptionName, bind.QuoteString(connection), slot)
	m.fingerprint, m.constraintsPending = s.fingerprint, len(s.constraints) > 0
	if _, err := m.target.Exec(ctx, statements+"; "+m.comment()+"; COMMIT; RESET ALL"); err != nil {
		return err
	}
	m.slot = slot
	if !m.SkipSchema {
		m.say("Copied the schema.")
	}
	return nil
}

// comment returns the statement that records the state of the schema.
func (m *migration) comment() string {
	text := ""
	if m.fingerprint != "" {
		text = fingerprintPrefix + m.fingerprint
	}
	if m.constraintsPending {
		text += constraintsPending
	}
	return "COMMENT ON SUBSCRIPTION " + subscriptionName + " IS " + bind.QuoteString(text)
}

// checkSchema returns the source's schema if the migration has copied it, or an error if it has changed since.
func (m *migration) checkSchema(ctx context.Context) (schema, error) {
	if m.fingerprint == "" {
		return schema{}, nil
	}
	s, err := m.dumpSchema(ctx)
	if err == nil && s.fingerprint != m.fingerprint && !m.SkipSchema {
		err = errors.New("the schema on PostgreSQL has changed since it was copied; use --abort and start again, or " +
			"make the same changes on Cairn and pass --skip-schema")
	}
	return s, err
}

func schemaError(statement string, err error) error {
	advice := "Change the object on PostgreSQL, or create an adapted schema yourself and pass --skip-schema"
	if strings.Contains(err.Error(), "already exists") {
		advice = "Migrate into an empty database, or pass --skip-schema to use its tables"
	}
	return fmt.Errorf("copying the schema: %w\n%s;\nNeither database has been changed. %s", err, statement, advice)
}

// checkTablesEmpty returns an error unless Cairn has an empty table for each one of the source.
func (m *migration) checkTablesEmpty(ctx context.Context) error {
	tables, err := m.replicatedTables(ctx)
	for i := 0; i < len(tables) && err == nil; i++ {
		var filled bool
		err = m.target.QueryRow(ctx, "SELECT EXISTS (SELECT "+tables[i].Columns+" FROM ONLY "+tables[i].Name+")").
			Scan(&filled)
		if filled {
			err = fmt.Errorf("table %s is not empty on Cairn", tables[i].Name)
		}
	}
	return err
}

// addConstraints must wait until the subscription has passed the snapshots of all copies, because the tables are not
// consistent with each other before.
func (m *migration) addConstraints(ctx context.Context) error {
	s, err := m.dumpSchema(ctx)
	if err != nil {
		return err
	}
	if err := m.copyMemberTables(ctx, false); err != nil { // A foreign key may refer to them.
		return err
	}
	for i, statement := range s.constraints {
		m.ShowProgress("Adding constraints", fmt.Sprintf("%d done", i), float64(i)/float64(len(s.constraints)))
		if _, err := m.target.Exec(ctx, statement); err != nil && !hasCode(err, pgerror.DuplicateObject) {
			return fmt.Errorf("adding a constraint: %w\n%s", err, statement)
		}
	}
	m.constraintsPending = false
	if _, err := m.target.Exec(ctx, m.comment()); err != nil {
		return err
	}
	m.say("Added the remaining constraints.")
	return nil
}
