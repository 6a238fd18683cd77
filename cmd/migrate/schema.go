package migrate

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"os/exec"
	"regexp"
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/pgerror"
)

// schema holds the statements of a dump. The foreign keys are added after the rows, because Cairn cannot bulk-load a
// table that one refers to.
type schema struct{ main, foreignKeys []string }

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
	tree, err := pg.Parse(dump)
	if err != nil {
		return s, fmt.Errorf("the output of pg_dump cannot be parsed: %w", err)
	}
	keys := map[string]bool{} // by schema, table and name
	for _, raw := range tree.Stmts {
		text := dump[raw.StmtLocation:]
		if raw.StmtLen > 0 {
			text = text[:raw.StmtLen]
		}
		if raw.Stmt.GetVariableSetStmt().GetName() == "transaction_timeout" { // It is new in PostgreSQL 17.
			continue
		}
		var name []string
		if comment := raw.Stmt.GetCommentStmt(); comment.GetObjtype() == pg.ObjectType_OBJECT_TABCONSTRAINT {
			for _, part := range comment.Object.GetList().GetItems() {
				name = append(name, part.GetString_().GetSval())
			}
		}
		alter := raw.Stmt.GetAlterTableStmt()
		for _, command := range alter.GetCmds() {
			c := command.GetAlterTableCmd().GetDef().GetConstraint()
			if c.GetContype() == pg.ConstrType_CONSTR_FOREIGN {
				name = []string{alter.Relation.Schemaname, alter.Relation.Relname, c.Conname}
				keys[strings.Join(name, "\x00")] = true
			}
		}
		if text = withoutHeading(text); keys[strings.Join(name, "\x00")] {
			s.foreignKeys = append(s.foreignKeys, text)
		} else {
			s.main = append(s.main, text)
		}
	}
	return s, nil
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
	for i, statement := range s.main {
		m.ShowProgress("Copying the schema", fmt.Sprintf("%d statements", i), float64(i)/float64(len(s.main)))
		if _, err := m.target.Exec(ctx, statement); err != nil {
			return schemaError(statement, err)
		}
	}
	slot := subscriptionName + "_" + strings.ToLower(rand.Text()[:12])
	// The password may come from this machine's environment or password file, which the nodes do not have.
	connection := withPassword(m.From, m.source.Config().Password)
	statements := fmt.Sprintf("CREATE SUBSCRIPTION %s CONNECTION %s PUBLICATION %s "+
		"WITH (connect = false, slot_name = %[3]s)", subscriptionName, quoteLiteral(connection), slot)
	if len(s.foreignKeys) > 0 {
		statements += "; COMMENT ON SUBSCRIPTION " + subscriptionName + " IS " + quoteLiteral(keysPending)
	}
	if _, err := m.target.Exec(ctx, statements+"; COMMIT; RESET ALL"); err != nil {
		return err
	}
	m.slot, m.keysPending = slot, len(s.foreignKeys) > 0
	if !m.SkipSchema {
		m.say("Copied the schema.")
	}
	return nil
}

func schemaError(statement string, err error) error {
	advice := "Change the object on PostgreSQL, or create an adapted schema yourself and pass --skip-schema"
	switch {
	case hasCode(err, pgerror.UndefinedObject) && strings.Contains(err.Error(), "role "):
		advice = `Copy the roles with "pg_dumpall --roles-only", or pass --no-owner`
	case strings.Contains(err.Error(), "already exists"):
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

// addForeignKeys must wait until the subscription has passed the snapshots of all copies, because the tables are not
// consistent with each other before.
func (m *migration) addForeignKeys(ctx context.Context) error {
	s, err := m.dumpSchema(ctx)
	if err != nil {
		return err
	}
	for i, statement := range s.foreignKeys {
		m.ShowProgress("Adding foreign keys", fmt.Sprintf("%d done", i), float64(i)/float64(len(s.foreignKeys)))
		if _, err := m.target.Exec(ctx, statement); err != nil && !hasCode(err, pgerror.DuplicateObject) {
			return fmt.Errorf("adding a foreign key: %w\n%s", err, statement)
		}
	}
	if _, err := m.target.Exec(ctx, "COMMENT ON SUBSCRIPTION "+subscriptionName+" IS NULL"); err != nil {
		return err
	}
	m.keysPending = false
	m.say("Added the foreign keys.")
	return nil
}
