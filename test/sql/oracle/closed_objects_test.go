//go:build integration

package oracle_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// TestOIDsOfClosedObjects passes the OID of each kind of object to each function that accepts one.
func TestOIDsOfClosedObjects(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()
	cairn, postgres := openVault(t, node, "lobby"), openVault(t, oracle.StartPostgres(t), "lobby")
	for _, name := range column(t, cairn.conn, "SELECT quote_ident(name) FROM pg_available_extensions") {
		install := "CREATE EXTENSION IF NOT EXISTS " + name + " CASCADE"
		sqltest.Rows(t, cairn.conn, install)
		if name != "postgis" { // It is slow to install, and takes no OIDs.
			sqltest.Run(t, postgres.conn, install) // PostgreSQL lacks some.
		}
	}
	for _, v := range []*vault{cairn, postgres} {
		sqltest.Rows(t, v.conn, "CREATE ROLE visitor")
	}
	probes := append(callsWithOIDs(t, cairn.conn), linesOf(t, "testdata/privileges/oid_statements.txt")...)
	t.Run("database", func(t *testing.T) { checkClosedDatabase(t, cairn, openVault(t, node, "closed"), probes) })
	t.Run("namesake", func(t *testing.T) { checkNamesake(t, cairn, node) })
	t.Run("schema", func(t *testing.T) { checkClosedSchema(t, cairn, postgres, probes) })
}

// checkClosedDatabase requires that not even a superuser can tell the OIDs of another database from unused ones.
func checkClosedDatabase(t *testing.T, lobby, closed *vault, probes []string) {
	probes = slices.Concat(probes, column(t, lobby.conn, `
		SELECT format('SELECT count(*) FROM %s WHERE %I = $oid', attrelid::regclass, attname)
		FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
		WHERE attnum = 1 AND atttypid = 'oid'::regtype AND relkind IN ('r', 'v') AND c.oid < 16384
			AND attname <> 'dbid'`))
	// A lookup that tried to lock one of these would time out.
	sqltest.Rows(t, closed.conn, "BEGIN; LOCK vault.whole")
	sqltest.Rows(t, lobby.conn, "SET lock_timeout = '100ms'")
	outcomes := func() (all []string) {
		for _, o := range closed.objects {
			for _, probe := range o.chooseFrom(probes) {
				all = append(all, fmt.Sprintf("%s for %s: %v", probe, o.label, lobby.try(t, o.fill(probe))))
			}
			all = append(all, lobby.sendOID(t, o.oid))
		}
		return all
	}
	existing := outcomes()
	sqltest.Rows(t, closed.conn, "ROLLBACK")
	sqltest.Rows(t, lobby.conn, "RESET lock_timeout")
	sqltest.Rows(t, lobby.conn, "DROP DATABASE closed WITH (FORCE)")
	for i, unused := range outcomes() {
		if existing[i] != unused {
			t.Errorf("%s\nbut after DROP DATABASE: %s", existing[i], unused)
		}
	}
}

// checkNamesake requires that the name of another database gives no access to its objects, now or in the past.
func checkNamesake(t *testing.T, lobby *vault, server string) {
	old := openVault(t, server, "tenant")
	view := sqltest.Rows(t, old.conn, `CREATE ROLE tenant; ALTER VIEW vault.shown OWNER TO tenant;
		REVOKE CONNECT ON DATABASE tenant FROM PUBLIC; SELECT 'vault.shown'::regclass::oid`)
	for statement, want := range map[string]string{
		"DROP ROLE tenant": "1 object in database tenant",
		"SET ROLE visitor; SELECT pg_database_size('tenant')": "permission denied for database tenant",
	} {
		if got := lobby.try(t, statement); !strings.HasSuffix(got.text, want) {
			t.Errorf("%s: %v", statement, got)
		}
	}
	past := " AS OF SYSTEM TIME '" + sqltest.Rows(t, old.conn, "SELECT now()") + "'"
	sqltest.Rows(t, lobby.conn, "DROP DATABASE tenant WITH (FORCE)")
	sqltest.Script(t, openVault(t, server, "tenant").conn, "BEGIN"+past+` -> BEGIN
		SELECT pg_get_viewdef(`+view+`), count(*) FROM pg_proc WHERE proname = 'twice' -> (NULL,0)
		SELECT obj_description(`+view+`, 'pg_class') -> (NULL)`)
}

// checkClosedSchema requires that a role without USAGE gets nothing that PostgreSQL denies it, at first without the
// privileges on the objects themselves, and then with them.
func checkClosedSchema(t *testing.T, cairn, postgres *vault, probes []string) {
	if !slices.EqualFunc(cairn.objects, postgres.objects, func(a, b vaultObject) bool { return a.label == b.label }) {
		t.Fatalf("the objects differ:\n%v\n%v", cairn.objects, postgres.objects)
	}
	const grant = "GRANT ALL ON vault.pay, vault.shown, vault.whole, vault.pay_id_seq TO visitor"
	for _, setup := range []string{"", grant} {
		for _, v := range []*vault{cairn, postgres} {
			sqltest.Rows(t, v.conn, "RESET SESSION AUTHORIZATION;"+setup+"; SET SESSION AUTHORIZATION visitor")
		}
		for i, o := range cairn.objects {
			if setup != "" && o.catalog != "pg_class" {
				continue
			}
			for _, probe := range o.chooseFrom(probes) {
				got := cairn.try(t, o.fill(probe))
				showsRows := strings.Contains(got.text, "classified")
				if got.code != "" && !showsRows {
					continue
				}
				want := postgres.try(t, postgres.objects[i].fill(probe))
				showsMore := showsRows && !strings.Contains(want.text, "classified")
				if showsMore || want.code == pgerror.InsufficientPrivilege {
					t.Errorf("%s for %s: %v, but in PostgreSQL %v", probe, o.label, got, want)
				}
			}
		}
		for _, statement := range linesOf(t, "testdata/privileges/closed_names.txt") {
			if got, want := cairn.try(t, statement), postgres.try(t, statement); got != want {
				t.Errorf("%s: %v, but in PostgreSQL %v", statement, got, want)
			}
		}
	}
}

// vault is a session in a database that has the objects of closed.sql.
type vault struct {
	conn    *pgx.Conn
	objects []vaultObject
}

type vaultObject struct{ catalog, label, oid string }

// fill replaces the placeholders of a probe.
func (o vaultObject) fill(probe string) string {
	return strings.ReplaceAll(strings.ReplaceAll(probe, "$oid", o.oid), "$catalog", o.catalog)
}

// chooseFrom returns the probes for an object. The long tier uses all. The others skip a probe if its text shows that
// it is meant for the objects of another catalog.
func (o vaultObject) chooseFrom(probes []string) []string {
	return slices.DeleteFunc(slices.Clone(probes), func(probe string) bool {
		var subjects []string
		for catalog, pattern := range probeSubjects {
			if pattern.MatchString(probe) {
				subjects = append(subjects, catalog)
			}
		}
		return subjects != nil && !slices.Contains(subjects, o.catalog) && !tier.IsLong()
	})
}

var probeSubjects = map[string]*regexp.Regexp{
	"pg_class": regexp.MustCompile(
		`\('\$oid'::regclass|(table|column|sequence)_privilege|pg_stat(io)?_|cairn\.|pgrowlocks|UPDATE pg_class`),
	"pg_type":      regexp.MustCompile(`::cstring|information_schema\._pg|has_type`),
	"pg_proc":      regexp.MustCompile(`_function|_validator`),
	"pg_ts_config": regexp.MustCompile(`'::regconfig`),
	"pg_namespace": regexp.MustCompile(`has_(schema|database|tablespace|language|role)|\.oid(vector)?[a-z]{2}\(`),
}

// vaultCatalogs has the catalogs that list the objects of closed.sql, each with an expression that tells them apart.
const vaultCatalogs = `pg_class:relname pg_type:typname pg_namespace:nspname pg_proc:proname pg_operator:oprname
	pg_collation:collname pg_constraint:conname pg_trigger:tgname pg_rewrite:rulename pg_policy:polname
	pg_statistic_ext:stxname pg_ts_config:cfgname pg_ts_dict:dictname pg_foreign_server:srvname pg_attrdef:adnum
	pg_foreign_data_wrapper:fdwname pg_publication:pubname pg_enum:enumlabel pg_largeobject_metadata:lomowner
	pg_event_trigger:evtname`

// redundantObjects matches those that only one server has, or that are like others.
var redundantObjects = regexp.MustCompile(
	`pg_toast|pg_proc (span|react)|multirange|pg_type (_?(part|whole|shown)|_span)`)

func openVault(t *testing.T, server, database string) *vault {
	conn, err := pgx.Connect(t.Context(), inDatabase(t, server, database))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.PgConn().Conn().Close() })
	schema, err := os.ReadFile("testdata/privileges/closed.sql")
	if err != nil {
		t.Fatal(err)
	}
	sqltest.Rows(t, conn, "CREATE TABLE earlier (id oid)")
	for _, entry := range strings.Fields(vaultCatalogs) {
		catalog, _, _ := strings.Cut(entry, ":")
		sqltest.Rows(t, conn, "INSERT INTO earlier SELECT oid FROM "+catalog)
	}
	sqltest.Rows(t, conn, string(schema))
	v := &vault{conn: conn}
	for _, entry := range strings.Fields(vaultCatalogs) {
		catalog, name, _ := strings.Cut(entry, ":")
		query := fmt.Sprintf("SELECT %s, oid FROM %s WHERE oid NOT IN (TABLE earlier) ORDER BY 1", name, catalog)
		for _, row := range column(t, conn, query) {
			label, oid, _ := strings.Cut(catalog+" "+row, ",")
			if !redundantObjects.MatchString(label) {
				v.objects = append(v.objects, vaultObject{strings.TrimSuffix(catalog, "_metadata"), label, oid})
			}
		}
	}
	return v
}

func column(t *testing.T, conn *pgx.Conn, query string) []string {
	return strings.Split(sqltest.Rows(t, conn, query), ";")
}

// probeOutcome has the rows of a statement, or the SQLSTATE and the text of its error.
type probeOutcome struct{ code, text string }

// try runs a statement and rolls it back.
func (v *vault) try(t *testing.T, statement string) probeOutcome {
	results, err := v.conn.PgConn().Exec(t.Context(), "BEGIN; "+statement+"; ROLLBACK").ReadAll()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		sqltest.Rows(t, v.conn, "ROLLBACK")
		return probeOutcome{e.Code, e.Message + e.Detail}
	}
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return probeOutcome{text: fmt.Sprintf("%s", results[len(results)-2].Rows)}
}

// sendOID returns the responses to the messages of the protocol that can contain an OID.
func (v *vault) sendOID(t *testing.T, text string) string {
	number, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		t.Fatal(err)
	}
	conn, oid := v.conn.PgConn(), uint32(number)
	_, err = conn.Prepare(t.Context(), "", "SELECT $1", []uint32{oid})
	responses := fmt.Sprint(err)
	for _, value := range []struct {
		typeName string
		words    []uint32
	}{{"int[]", []uint32{1, 0, oid, 1, 1, 4, 7}}, {"vault.pair", []uint32{1, oid, 4, 7}}} {
		var encoded []byte
		for _, word := range value.words {
			encoded = binary.BigEndian.AppendUint32(encoded, word)
		}
		result := conn.ExecParams(t.Context(), "SELECT $1::"+value.typeName, [][]byte{encoded}, nil, []int16{1}, nil)
		responses += fmt.Sprint(result.Read().Err)
	}
	conn.Frontend().Send(&pgproto3.FunctionCall{Function: oid, Arguments: [][]byte{[]byte("1")}})
	if err := conn.Frontend().Flush(); err != nil {
		t.Fatal(err)
	}
	for {
		message, err := conn.ReceiveMessage(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, ready := message.(*pgproto3.ReadyForQuery); ready {
			return responses
		}
		responses += fmt.Sprint(message)
	}
}

var oidType = regexp.MustCompile(`^(oid|reg)`)

// callsWithOIDs returns a query for each parameter of each function that takes an OID, with $oid as its argument.
func callsWithOIDs(t *testing.T, conn *pgx.Conn) (calls []string) {
	signatures := column(t, conn, `SELECT format('%s.%I, %s', pronamespace::regnamespace, proname,
		oidvectortypes(proargtypes)) FROM pg_proc WHERE 'internal'::regtype <> ALL (proargtypes)`)
	for _, f := range types.AllCairnFunctions() {
		signature := "cairn." + f.Name
		for _, argument := range f.Args {
			signature += ", " + argument.SQLName
		}
		signatures = append(signatures, signature)
	}
	for _, signature := range signatures {
		parts := strings.Split(signature, ", ")
		name, parameters := parts[0], parts[1:]
		for i, parameter := range parameters {
			if !oidType.MatchString(parameter) {
				continue
			}
			var arguments []string
			for _, other := range parameters {
				arguments = append(arguments, otherArgument(name, other))
			}
			arguments[i] = "'$oid'::" + parameter
			if strings.HasSuffix(parameter, "[]") {
				arguments[i] = "'{$oid}'::" + parameter
			}
			if privilege := privilegeFor(name); privilege != "" {
				arguments[len(arguments)-1] = "'" + privilege + "'"
			}
			calls = append(calls, fmt.Sprintf("SELECT %s(%s)", name, strings.Join(arguments, ", ")))
		}
	}
	if len(calls) < 250 {
		t.Fatalf("only %d parameters take an OID", len(calls))
	}
	return calls
}

// otherArgument returns an argument of a type with which a function gets as far as its lookup.
func otherArgument(function, typeName string) string {
	switch {
	case typeName == "oid" && strings.HasSuffix(function, "_object"):
		return "'$catalog'::regclass::oid"
	case typeName == "integer" && strings.HasSuffix(function, "_object"):
		return "0"
	case typeName == "oid":
		return "'visitor'::regrole::oid"
	case typeName == "name" && strings.HasSuffix(function, "_description"):
		return "'$catalog'"
	case typeName == "name":
		return "'visitor'::name"
	case typeName == "text" && strings.HasPrefix(function, "cairn."):
		return "'lobby'"
	case typeName == "text" || typeName == "cstring":
		return "'x'::" + typeName
	case typeName == "pg_node_tree":
		return "(SELECT adbin FROM pg_attrdef ORDER BY adrelid LIMIT 1)"
	case typeName == `"any"`:
		return "1"
	case typeName == "jsonb":
		return `'"all"'::jsonb`
	case strings.HasSuffix(typeName, "[]") || strings.HasPrefix(typeName, "time"):
		return "NULL"
	}
	return "'1'::" + typeName
}

// privilegeFor returns a privilege about which a function can be asked, or "" if it is not about privileges.
func privilegeFor(function string) string {
	switch {
	case !strings.HasSuffix(function, "_privilege") && !strings.HasSuffix(function, "_has_role"):
		return ""
	case strings.Contains(function, "_table_") || strings.Contains(function, "_column_"):
		return "SELECT"
	case strings.Contains(function, "_function_"):
		return "EXECUTE"
	case strings.Contains(function, "_database_") || strings.Contains(function, "_tablespace_"):
		return "CREATE"
	}
	return "USAGE"
}
