//go:build integration

package dump

import (
	"regexp"
	"strings"
	"testing"
)

// catalogCommands are psql's commands that list objects. The patterns exclude the lists of built-in objects that Cairn
// has only in part, such as text search configurations, and the C functions and types that support an extension's
// indexes.
const catalogCommands = `\d+
\dt+
\di+
\dv+
\dm+
\ds+
\dE+
\da+
\dA+
\dAc+ btree
\dAo+ btree integer_ops
\db+
\dc+
\dconfig+ work_mem
\dC+ public.*
\dd
\ddp
\des+
\det+
\deu+
\dew+
\dfp+
\dft+
\dfw+
\dF+ public.*
\dF+ english
\dFd+ public.*
\dFp+
\dFt+ simple
\dg+
\dl+
\dL+
\dn+
\do+
\doS+ pg_catalog.||
\dO+
\dp
\dP+
\dPn+
\drds
\dRp+
\dRs+
\dTS+ pg_catalog.int[248]*
\du+
\dvS pg_roles
\dx
\dx+ plpgsql
\dX
\dy+
\l
`

// ignored matches sizes, the OID in the constraint of a hash partition, and two expressions that Cairn prints in an
// equivalent form.
var ignored = regexp.MustCompile(
	`\b\d+ (bytes|kB|MB)|'\d+'::oid|Partition constraint: .*COLLATE.*|.* IS DOCUMENT`)

// checkPsql compares the output of psql's catalog commands for a database that both servers have.
func checkPsql(t *testing.T, postgres, cairn string) {
	commands := catalogCommands + psql(t, postgres, `
		SELECT '\d+ ' || c.oid::regclass FROM pg_class c LEFT JOIN pg_am m ON m.oid = c.relam
		WHERE c.oid >= 16384 AND c.relnamespace <> 'pg_toast'::regnamespace AND m.amname IS DISTINCT FROM 'gist'
		UNION ALL
		SELECT DISTINCT format('\df+ %s.%I', pronamespace::regnamespace, proname) FROM pg_proc p
		WHERE oid >= 16384 AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = p.oid AND deptype IN ('e', 'i'))
		UNION ALL
		SELECT format('%s %s.%I', CASE typtype WHEN 'd' THEN '\dD+' ELSE '\dT+' END, typnamespace::regnamespace,
			typname)
		FROM pg_type p
		WHERE oid >= 16384 AND typtype IN ('d', 'e', 'r')
			AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = p.oid AND deptype = 'e')`)
	output := func(database string) string {
		// Quiet mode suppresses the message for a list without entries.
		text := run(t, commands, "psql", "-XqaA", "-f", "-", database)
		return strings.TrimSpace(ignored.ReplaceAllString(text, ""))
	}
	requireSameDump(t, "psql describes the database differently", output(postgres), output(cairn))
}
