package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/pgerror"
)

// ErrRefused is the result of a check that has found something that Cairn would refuse.
var ErrRefused = errors.New("the database cannot be migrated as it is")

// Check reports what would keep a database from moving to Cairn. It only reads from PostgreSQL. Config.To must name a
// database that does not exist yet, on a node that is discarded afterwards.
func Check(ctx context.Context, c Config) error {
	c.createsDatabase, c.readOnly = true, true
	return run(ctx, c, func(m *migration) error {
		r := &report{migration: m}
		for _, step := range []func(context.Context) error{
			r.checkReplication, r.checkLocale, r.loadSchema, r.checkRoutines, r.prepareStatements,
		} {
			if err := step(ctx); err != nil {
				return err
			}
		}
		return r.print()
	})
}

// report collects the results of a check.
type report struct {
	*migration
	// refused are problems in their own right. Those in dependent may go away with them.
	refused, dependent []finding
	unchecked          []string
	isIncomplete       bool // a part of the schema has been refused
}

// finding is an error, with all statements that have caused it.
type finding struct {
	problem, advice string
	statements      []string
}

// missingObject has the errors of a statement that needs an object whose creation has failed.
var missingObject = []string{
	pgerror.UndefinedTable, pgerror.UndefinedObject, pgerror.UndefinedFunction, pgerror.InvalidSchemaName,
}

// note records the error of a step, if it has one. It returns only an error that ends the check.
func (r *report) note(err error, statement, advice string) error {
	if err == nil || r.source.IsClosed() || r.target.IsClosed() || isTemporary(err) {
		return err
	}
	f, list := finding{problem: err.Error(), advice: advice}, &r.refused
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		f.problem, f.advice = e.Message, strings.TrimSpace(e.Hint+" "+advice)
		if r.isIncomplete && slices.Contains(missingObject, e.Code) {
			list = &r.dependent
		}
	}
	i := slices.IndexFunc(*list, func(other finding) bool { return other.problem == f.problem })
	if i < 0 {
		i, *list = len(*list), append(*list, f)
	}
	if statement != "" {
		(*list)[i].statements = append((*list)[i].statements, statement)
	}
	return nil
}

func (r *report) checkReplication(ctx context.Context) error {
	if err := r.note(r.checkWALLevel(ctx), "", ""); err != nil {
		return err
	}
	tables, err := r.replicatedTables(ctx)
	if err != nil {
		return err
	}
	_, err = r.tablesWithoutIdentity(tables)
	return errors.Join(r.note(err, "", ""), r.warnOfOmissions(ctx))
}

// loadSchema runs each statement of the dump by itself, so that one failure does not hide the next.
func (r *report) loadSchema(ctx context.Context) error {
	const advice = "Change or drop the object on PostgreSQL, or create an adapted schema and pass --skip-schema."
	s, err := r.dumpSchema(ctx)
	if err != nil {
		return err
	}
	if !r.NoOwner {
		if err := r.note(r.copyRoles(ctx), "", "Create the roles yourself, or pass --no-owner."); err != nil {
			return err
		}
	}
	statements := slices.Concat(s.main, s.constraints, s.last)
	for i, statement := range statements {
		r.ShowProgress("Loading the schema", fmt.Sprintf("%d statements", i), float64(i)/float64(len(statements)))
		statement, failure := r.pinVersion(ctx, statement)
		if failure == nil {
			_, failure = r.target.Exec(ctx, statement)
		}
		if err := r.note(failure, statement, advice); err != nil {
			return err
		}
		r.isIncomplete = r.isIncomplete || failure != nil
	}
	r.say("Tried %d statements of the schema.", len(statements))
	if _, err := r.target.Exec(ctx, "RESET ALL"); err != nil || r.isIncomplete {
		return err
	}
	return r.note(r.checkMembers(ctx), "", "")
}

// checkRoutines validates the bodies of the routines, which a dump skips.
func (r *report) checkRoutines(ctx context.Context) error {
	definitions, err := collect(ctx, r.target, pgx.RowTo[string], `SELECT pg_get_functiondef(p.oid)
		FROM pg_proc p JOIN pg_language l ON l.oid = prolang
		WHERE lanname IN ('sql', 'plpgsql') AND prokind IN ('f', 'p') AND p.oid >= 16384 AND NOT EXISTS (
			SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e')`)
	if err != nil || len(definitions) == 0 {
		return err
	}
	r.unchecked = append(r.unchecked, "The statements within PL/pgSQL routines, apart from their syntax.")
	var schemas string // The search path of the callers is not known.
	err = r.target.QueryRow(ctx, `
		SELECT coalesce(string_agg(quote_ident(nspname), ', ' ORDER BY nspname <> 'public'), '')
		FROM pg_namespace WHERE nspname = 'public' OR oid >= 16384`).Scan(&schemas)
	if err == nil {
		err = setPath(ctx, r.target, schemas)
	}
	for i := 0; i < len(definitions) && err == nil; i++ {
		_, failure := r.target.Exec(ctx, definitions[i])
		err = r.note(failure, definitions[i], "Rewrite the routine, unless it is never called.")
	}
	return err
}

func setPath(ctx context.Context, conn *pgx.Conn, path string) error {
	_, err := conn.Exec(ctx, "SELECT pg_catalog.set_config('search_path', $1, false)", path)
	return err
}

// recordedStatement is a row of pg_stat_statements, with the default search path of its role.
type recordedStatement struct{ Text, Path string }

// recordedStatements returns nothing if PostgreSQL has not recorded any.
func (r *report) recordedStatements(ctx context.Context) ([]recordedStatement, error) {
	schemas, err := collect(ctx, r.source, pgx.RowTo[string],
		"SELECT extnamespace::regnamespace::text FROM pg_extension WHERE extname = 'pg_stat_statements'")
	if err != nil || len(schemas) == 0 {
		return nil, err
	}
	all, err := collect(ctx, r.source, pgx.RowToStructByPos[recordedStatement], `
		SELECT DISTINCT coalesce(query, ''), replace(coalesce(
			(SELECT substring(setting FROM '=(.*)') FROM pg_db_role_setting, unnest(setconfig) setting
				WHERE setrole IN (0, userid) AND setdatabase IN (0, dbid) AND setting ~ '^search_path='
				ORDER BY setrole DESC, setdatabase DESC LIMIT 1), '"$user", public'),
			'"$user"', quote_ident(pg_get_userbyid(userid)))
		FROM `+schemas[0]+`.pg_stat_statements(true) JOIN pg_database d ON d.oid = dbid
		WHERE datname = current_database() ORDER BY 2, 1`)
	if hasCode(err, pgerror.ObjectNotInPrerequisiteState) { // The library has not been loaded.
		return nil, nil
	}
	return all, err
}

// prepareStatements prepares the recorded statements on Cairn. A statement counts as refused only if PostgreSQL can
// prepare it, because many have lost the types of their constants or depended on the state of their sessions.
func (r *report) prepareStatements(ctx context.Context) error {
	all, err := r.recordedStatements(ctx)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		r.unchecked = append(r.unchecked, "The application's statements. To check them, install pg_stat_statements "+
			"in this database, and let the application run for a while.")
		return nil
	}
	// This lets statements name views again. It is safe, because they do not run.
	if _, err := r.source.Exec(ctx, "RESET ALL"); err != nil {
		return err
	}
	var prepared, utilities, unusable int
	for i, s := range all {
		r.ShowProgress("Preparing statements", fmt.Sprintf("%d done", i), float64(i)/float64(len(all)))
		failure := prepare(ctx, r.target, s)
		switch {
		case failure == nil && isUtility(s.Text):
			utilities++
		case failure == nil:
			prepared++
		case hasCode(failure, pgerror.IndeterminateDatatype), prepare(ctx, r.source, s) != nil:
			unusable, failure = unusable+1, nil
		}
		if err := r.note(failure, s.Text, "Change the statement in the application."); err != nil {
			return err
		}
		if r.source.IsClosed() || r.target.IsClosed() {
			return errors.New("a connection was lost")
		}
	}
	r.say("Prepared %d of the %d statements in pg_stat_statements.", prepared+utilities, len(all))
	if utilities > 0 {
		r.unchecked = append(r.unchecked,
			fmt.Sprintf("%d utility statements, such as SET and CREATE, apart from their syntax.", utilities))
	}
	if unusable > 0 {
		r.unchecked = append(r.unchecked, fmt.Sprintf("%d statements that cannot be prepared in their recorded form, "+
			"or that only a member of pg_read_all_stats may read.", unusable))
	}
	return nil
}

// prepare analyzes a statement without running it. That needs the statement's locks, but gives way to other sessions.
func prepare(ctx context.Context, conn *pgx.Conn, s recordedStatement) error {
	_, err := conn.Exec(ctx, "SET lock_timeout = '3s'")
	if err == nil {
		err = setPath(ctx, conn, s.Path)
	}
	if err == nil {
		_, err = conn.PgConn().Prepare(ctx, "", s.Text, nil)
	}
	return err
}

func isUtility(text string) bool {
	tree, err := pg.Parse(text)
	if err != nil || len(tree.Stmts) != 1 {
		return true
	}
	switch tree.Stmts[0].Stmt.Node.(type) {
	case *pg.Node_SelectStmt, *pg.Node_InsertStmt, *pg.Node_UpdateStmt, *pg.Node_DeleteStmt, *pg.Node_MergeStmt:
		return false
	}
	return true
}

// print writes the report, and returns ErrRefused if it has findings.
func (r *report) print() error {
	r.ClearProgress()
	r.printFindings("Cairn would refuse:", r.refused)
	r.printFindings("These fail too, probably as a consequence:", r.dependent)
	unchecked := append(r.unchecked, "The rows, the results and the speed of statements, and errors at run time.")
	fmt.Fprintf(r.Out, "\nNot checked:\n- %s\n\n", strings.Join(unchecked, "\n- "))
	if len(r.refused)+len(r.dependent) > 0 {
		return ErrRefused
	}
	r.say("Nothing that was checked would be refused.")
	return nil
}

func (r *report) printFindings(heading string, findings []finding) {
	const shownCharacters = 200
	if len(findings) > 0 {
		fmt.Fprintf(r.Out, "\n%s\n", heading)
	}
	for _, f := range findings {
		fmt.Fprintf(r.Out, "\n- %s\n", strings.ReplaceAll(f.problem, "\n", "\n  "))
		for _, statement := range f.statements {
			fmt.Fprintf(r.Out, "      %.*s\n", shownCharacters, strings.Join(strings.Fields(statement), " "))
		}
		if f.advice != "" {
			fmt.Fprintf(r.Out, "  %s\n", f.advice)
		}
	}
}
