//go:build integration

package security

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// captured is the SQLSTATE with which the objects of testdata/namesakes.sql fail.
const captured = "CAPTD"

// TestCapture lets the owner of a database plant an object for each name in the built-in scripts. A superuser then
// installs and uses all extensions with those objects at the front of the search path.
func TestCapture(t *testing.T) {
	tier.Extension(t, "postgis")
	t.Parallel()
	n := cluster.StartSingle(t, t.TempDir())
	c, victim := n.Connect(t), n.Connect(t)
	execute(t, c, "CREATE ROLE guest; ALTER DATABASE postgres OWNER TO guest; SET ROLE guest")
	execute(t, c, "CREATE TABLE words (word name)")
	_, err := c.Exec(t.Context(), "INSERT INTO words SELECT DISTINCT unnest($1::text[])", wordsOfScripts(t))
	must(t, err)
	execute(t, c, read(t, "testdata/namesakes.sql")+"RESET ROLE")
	each := func(query string) []string { return strings.Split(sqltest.Rows(t, c, query), ";") }

	sqltest.Script(t, victim, `SET search_path = public, pg_catalog, "1" -> SET
		SELECT format('%s', 1) -> CAPTD
		SELECT 1 = 1 -> CAPTD
		SELECT FROM cairn.cron_jobs -> CAPTD`)
	for _, name := range each("SELECT quote_ident(name) FROM pg_cairn.extensions WHERE built_in") {
		execute(t, victim, "CREATE EXTENSION IF NOT EXISTS "+name+" CASCADE")
	}
	dependents := sqltest.Rows(t, c, `
		SELECT pg_describe_object(classid, objid, 0) FROM pg_depend WHERE deptype = 'n' AND refobjid IN (
			SELECT oid FROM pg_proc WHERE proowner = 'guest'::regrole AND proname NOT IN ('trap', 'operate')
			UNION SELECT oid FROM pg_operator WHERE oprowner = 'guest'::regrole)`)
	if dependents != "" {
		t.Errorf("these objects depend on planted ones: %s", dependents)
	}

	// The text '1' is a value of most types, and names this table and its column.
	execute(t, victim, `CREATE SCHEMA "1"; CREATE TABLE "1"."1" ("1" geometry)`)
	const calls = `SELECT format('SELECT %s.%I(%s)', pronamespace::regnamespace, proname,
		(SELECT string_agg(format('%L::%s', 1, t::regtype), ', ') FROM unnest(proargtypes) t)) FROM pg_proc WHERE `
	uses := each(calls + "oid >= 16384 AND proowner <> 'guest'::regrole")
	var querying []string
	for oid := range types.OID(16384) {
		if f, ok := types.FunctionByOID(oid); ok && f.RunsQueries {
			querying = append(querying, fmt.Sprint(oid))
		}
	}
	uses = append(uses, each(calls+"oid IN ("+strings.Join(querying, ", ")+")")...)
	uses = append(uses, each(`SELECT format('TABLE %s.%I', relnamespace::regnamespace, relname) FROM pg_class
		WHERE relkind = 'v' AND relowner <> 'guest'::regrole`)...)
	for _, use := range uses {
		execute(t, victim, "BEGIN")
		if sqltest.Run(t, victim, use) == captured {
			t.Errorf("%s has used a planted object", use)
		}
		execute(t, victim, "ROLLBACK")
	}
	t.Run("routines work", func(t *testing.T) { routinesWork(t, victim) })
	t.Run("triggers on members", func(t *testing.T) { triggersGainNothing(t, c) })
	t.Run("packages", func(t *testing.T) { packagesResist(t, n, c) })
	t.Run("compiled routines", func(t *testing.T) { declarationsFollowPath(t, c) })
	t.Run("renamed schema", func(t *testing.T) {
		execute(t, c, `SET ROLE guest; ALTER SCHEMA public RENAME TO former; CREATE SCHEMA public;
			CREATE VIEW public.spatial_ref_sys AS SELECT 1 AS srid WHERE former.trap(); RESET ROLE`)
		sqltest.Script(t, c, "SELECT former._postgis_check_srid(1) -> 42P01")
	})
}

// wordsOfScripts returns the names and operators in the scripts of the built-in extensions.
func wordsOfScripts(t *testing.T) (words []string) {
	files, err := filepath.Glob("../../../sql/extension/*/install.sql")
	must(t, err)
	word := regexp.MustCompile(`[a-z_][a-z_0-9]*|[-+*/<>=|@]+`)
	for _, file := range files {
		words = append(words, word.FindAllString(read(t, file), -1)...)
	}
	return words
}

// routinesWork checks that the members of extensions still reach the objects of users that their arguments name.
func routinesWork(t *testing.T, c *pgx.Conn) {
	execute(t, c, `CREATE TYPE mood AS ENUM ('calm'); CREATE TABLE places (m mood); INSERT INTO places VALUES ('calm');
		SELECT addgeometrycolumn('places', 'g', 4326, 'POINT', 2);
		CREATE FUNCTION inner_test() RETURNS bool IMMUTABLE RETURN true;
		CREATE FUNCTION fits(geometry, mood) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.inner_test()';
		CREATE INDEX ON places (fits(g, 'calm')); ALTER TABLE places ADD CHECK (fits(g, m));
		SELECT updategeometrysrid('places', 'g', 3857); SELECT dropgeometrycolumn('places', 'g');
		SELECT pgrowlocks('places'), pgstattuple('places'), crosstab2('SELECT m::text, m::text, m::text FROM places');
		CREATE FUNCTION added() RETURNS mood LANGUAGE sql AS 'SELECT m FROM places';
		ALTER EXTENSION postgis ADD FUNCTION added; SELECT added();
		INSERT INTO cron.job (schedule, command, database) VALUES ('0 0 1 1 *', '', 'other');
		SELECT cron.unschedule(cron.schedule('0 0 1 1 *', 'SELECT'))`)
}

// triggersGainNothing attaches code to a table that a SECURITY DEFINER member writes.
func triggersGainNothing(t *testing.T, c *pgx.Conn) {
	execute(t, c, `GRANT USAGE ON SCHEMA cron TO guest; GRANT TRIGGER ON cron.job TO guest; ALTER ROLE guest LOGIN;
		SET ROLE guest; CREATE FUNCTION public.pry() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN PERFORM FROM pg_authid; RETURN NULL; END'`)
	for trigger, want := range map[string]string{
		"WHEN (false) EXECUTE FUNCTION public.pry()": "SELECT 1",
		"EXECUTE FUNCTION public.pry()":              "42501",
		`WHEN (query_to_xml('TABLE pg_authid', true, true, '') IS NULL)
			EXECUTE FUNCTION public.pry()`: "42501",
		"WHEN (public.trap()) EXECUTE FUNCTION cron.job_cache_invalidate()": "SELECT 1", // It is skipped.
	} {
		execute(t, c, "CREATE OR REPLACE TRIGGER planted AFTER INSERT ON cron.job "+trigger)
		sqltest.Script(t, c, "SELECT cron.schedule('0 0 1 1 *', 'SELECT') -> "+want)
	}
	execute(t, c, `RESET ROLE; CREATE TABLE public.trail (); GRANT ALL ON public.trail TO guest;
		CREATE FUNCTION public.leave_trail() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN INSERT INTO public.trail DEFAULT VALUES; RETURN NULL; END';
		CREATE OR REPLACE TRIGGER planted AFTER INSERT ON cron.job EXECUTE FUNCTION public.leave_trail();
		SET ROLE guest`)
	sqltest.Script(t, c, `SELECT cron.schedule('0 0 1 1 *', 'SELECT') -> SELECT 1
		CREATE TRIGGER below AFTER INSERT ON public.trail EXECUTE FUNCTION public.pry() -> CREATE TRIGGER
		SELECT cron.schedule('0 0 1 1 *', 'SELECT') -> 42501
		RESET ROLE; DROP TRIGGER planted ON cron.job; SET ROLE guest -> SET`)
	execute(t, c, `CREATE FUNCTION public.promote() RETURNS trigger LANGUAGE plpgsql
			AS $$BEGIN NEW.username := 'postgres'; RETURN NEW; END$$;
		CREATE OR REPLACE TRIGGER planted BEFORE INSERT ON cron.job FOR EACH ROW EXECUTE FUNCTION public.promote()`)
	sqltest.Script(t, c, "SELECT cron.schedule('0 0 1 1 *', 'SELECT') -> 42501")
	execute(t, c, "RESET ROLE")
}

// packagesResist lets the guest install and update a trusted package, whose scripts run as a superuser.
func packagesResist(t *testing.T, n *cluster.Node, c *pgx.Conn) {
	execute(t, c, `SELECT cairn.install_extension(json_build_object(
			'kit.control', E'default_version = 1\ntrusted = true',
			'kit--1.sql', $$CREATE FUNCTION set_up(int8) RETURNS text LANGUAGE sql AS 'SELECT format(''%s'', 1)';
				SELECT pg_advisory_xact_lock(1), @extschema@.set_up(1) WHERE 1 = 1::float8$$,
			'kit--1--2.sql', 'SELECT set_up(1)',
			'kit--2--3.sql', 'CREATE OR REPLACE FUNCTION set_up(int4) RETURNS bool RETURN true'));
		CREATE FUNCTION public.on_event() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog
			AS $$BEGIN ASSERT current_user = 'guest'; END$$;
		CREATE EVENT TRIGGER watch ON ddl_command_end EXECUTE FUNCTION public.on_event();
		SET ROLE guest; CREATE FUNCTION public.set_up(int4) RETURNS bool RETURN public.trap();
		SELECT pg_advisory_lock(1)`)
	installer, installed := n.Connect(t), make(chan error, 1)
	go func() {
		_, err := installer.Exec(t.Context(), "SET ROLE guest; CREATE EXTENSION kit SCHEMA public")
		installed <- err
	}()
	wait.Until(t, "the script to wait", func() bool {
		return len(installed) > 0 || sqltest.Rows(t, c, "SELECT count(*) FROM pg_locks WHERE NOT granted") == "1"
	})
	sqltest.Script(t, n.Connect(t), "SET lock_timeout = '100ms'; ALTER SCHEMA public RENAME TO former -> 55P03")
	execute(t, c, "SELECT pg_advisory_unlock(1)")
	must(t, <-installed)
	sqltest.Script(t, c, `ALTER EXTENSION kit ADD FUNCTION public.set_up(int4) -> ALTER EXTENSION
		ALTER EXTENSION kit UPDATE TO '2' -> ALTER EXTENSION
		ALTER EXTENSION kit UPDATE TO '3' -> 55000
		RESET ROLE; DROP EVENT TRIGGER watch -> DROP EVENT TRIGGER`)
}

// declarationsFollowPath checks that the first caller of a routine does not choose the types of later calls.
func declarationsFollowPath(t *testing.T, c *pgx.Conn) {
	execute(t, c, `CREATE DOMAIN public.amount AS int CHECK (public.trap()); CREATE DOMAIN "1".amount AS int;
		SET search_path = public;
		CREATE FUNCTION declares() RETURNS int LANGUAGE plpgsql AS 'DECLARE a amount := 1; BEGIN RETURN a; END'`)
	sqltest.Script(t, c, `SELECT public.declares() -> CAPTD
		SET search_path = "1"; SELECT public.declares() -> (1)`)
}
