package console

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// panelSettings returns the settings for the console's own statements. They override the defaults of the database,
// whose owner could otherwise make an administrator call the owner's functions.
func panelSettings() map[string]string {
	return map[string]string{
		"application_name": "cairn console", "client_encoding": "UTF8", "dialect": "postgres", "role": "none",
		"search_path": "pg_catalog", "statement_timeout": requestTimeout.String(), "idle_session_timeout": "0",
		"transaction_timeout": "0", "lock_timeout": "0", "idle_in_transaction_session_timeout": "0",
		"standard_conforming_strings": "on",
	}
}

// skipAdmission keeps a superuser's pages responsive on an overloaded node. Other roles may not change the setting.
const skipAdmission = `SELECT set_config('admission_control', 'off', false) WHERE current_setting('is_superuser')::bool`

// These conditions select statements: all but the console's, those that a search for $2 finds, and a single one.
const (
	notOwnStatement   = `NOT (username = current_user AND query LIKE '%console_panel%')`
	matchingStatement = `queryid IS NOT NULL AND ` + notOwnStatement + `
		AND strpos(lower(concat_ws(' ', query, username, database, queryid)), lower($2)) > 0`
	chosenStatement = `database = $1 AND username = $2 AND queryid = $3`
)

// panels holds the queries behind the console's pages. The request has a parameter "argument" for each of $1, $2 and so
// on. IDs that can exceed 53 bits are sent as text, because JavaScript would round them.
var panels = map[string]string{
	"nodes": `SELECT * FROM pg_cairn.nodes WHERE membership <> 'decommissioned'`,
	"ranges": `
		SELECT id, position, start_key, end_key, tables[:3], cardinality(tables) AS table_count, status, replicas,
			learners, leaseholder, live_bytes, reads_per_second, writes_per_second, count(*) OVER () AS total,
			count(*) FILTER (WHERE status = 'underreplicated') OVER () AS total_underreplicated,
			count(*) FILTER (WHERE status IN ('unavailable', 'unknown')) OVER () AS total_unavailable,
			sum(live_bytes) OVER () AS total_live_bytes
		FROM (SELECT *, row_number() OVER () AS position FROM pg_cairn.ranges) r
		WHERE strpos(lower(array_to_string(tables, ' ')), lower($1)) > 0
		ORDER BY status = 'healthy', status = 'underreplicated', reads_per_second + writes_per_second DESC, position
		LIMIT 120`,
	"node": `SELECT * FROM pg_cairn.nodes WHERE id = $1`,
	"node-ranges": `
		SELECT id, start_key, tables[:3], cardinality(tables) AS table_count, status, replicas, leaseholder, live_bytes,
			reads_per_second, writes_per_second
		FROM pg_cairn.ranges WHERE $1::int = ANY (replicas)
		ORDER BY reads_per_second + writes_per_second DESC, id LIMIT 10`,
	"events": `
		SELECT *, count(*) OVER () AS total FROM pg_cairn.events
		WHERE $1::text IN ('', category) AND strpos(lower(concat_ws(' ', kind, username, message)), lower($2)) > 0
			AND $3::text IN ('', node::text)
		ORDER BY occurred DESC LIMIT coalesce(nullif($4, '')::int, 100)`,

	"databases": `
		SELECT datname AS name, pg_get_userbyid(datdba) AS owner, datcollate AS collation, numbackends, xact_commit,
			xact_rollback
		FROM pg_database LEFT JOIN pg_stat_database USING (datname) WHERE NOT datistemplate ORDER BY datname`,
	"database-sizes": `
		SELECT datname AS name, pg_database_size(oid) AS bytes FROM pg_database
		WHERE NOT datistemplate AND has_database_privilege(oid, 'CONNECT')`,
	"tables":  `SELECT * FROM cairn.table_usage($1, nullif($2, '')::oid, $3, 100)`,
	"columns": `SELECT * FROM cairn.table_columns($1, $2)`,
	"indexes": `SELECT *, CASE WHEN $1::text = current_database() THEN pg_get_indexdef(oid) END AS definition
		FROM cairn.index_usage($1, $2)`,
	"table-ranges": `
		SELECT id, start_key, tables[:3], cardinality(tables) AS table_count, status, replicas, leaseholder, live_bytes,
			reads_per_second, writes_per_second
		FROM pg_cairn.ranges WHERE $1::oid = ANY (table_oids)
		ORDER BY reads_per_second + writes_per_second DESC, id LIMIT 10`,

	"statements": `
		SELECT database, username, queryid::text, query, calls, rows, total_exec_time, mean_exec_time, max_exec_time,
			errors, retries, contention_time
		FROM pg_cairn.statements WHERE ` + matchingStatement + `
		ORDER BY CASE $1 WHEN 'calls' THEN calls WHEN 'mean' THEN mean_exec_time WHEN 'max' THEN max_exec_time
			WHEN 'retries' THEN retries WHEN 'contention' THEN contention_time WHEN 'errors' THEN errors
			ELSE total_exec_time END DESC
		LIMIT 100`,
	"past-statements": `
		SELECT database, username, queryid::text, query, calls, rows, errors, total_exec_time, plans,
			total_exec_time / nullif(calls, 0) AS mean_exec_time
		FROM (SELECT database, username, queryid, sum(calls) AS calls, sum(rows) AS rows, sum(errors) AS errors,
				sum(total_exec_time) AS total_exec_time, count(DISTINCT planid) AS plans
			FROM pg_cairn.statement_history WHERE period_start >= now() - $3::int * interval '1 minute'
			GROUP BY 1, 2, 3) periods
		JOIN (SELECT database, username, queryid, min(query) AS query FROM pg_cairn.plan_history GROUP BY 1, 2, 3) texts
			USING (database, username, queryid)
		WHERE ` + matchingStatement + `
		ORDER BY CASE $1 WHEN 'calls' THEN calls WHEN 'mean' THEN total_exec_time / nullif(calls, 0)
			WHEN 'errors' THEN errors ELSE total_exec_time END DESC NULLS LAST
		LIMIT 100`,
	"regressions": `
		SELECT database, username, queryid::text, query, mean_exec_time, first_executed
		FROM (SELECT DISTINCT ON (database, username, queryid) * FROM pg_cairn.plan_history
			ORDER BY database, username, queryid, last_executed DESC) latest
		WHERE regressed AND ` + notOwnStatement + ` ORDER BY first_executed DESC LIMIT 20`,
	"pins": `SELECT database, queryid::text, query, hints, pinned_by, pinned_at, problem FROM pg_cairn.pinned_plans
		WHERE $1::text IN ('', database) AND $2::text IN ('', queryid::text) ORDER BY valid, pinned_at DESC LIMIT 100`,
	"statement": `SELECT query FROM pg_cairn.statements WHERE ` + chosenStatement,
	"statement-plans": `
		SELECT query, planid::text, plan, hints, first_executed, last_executed, calls, mean_exec_time, regressed,
			pinned, misestimated, corrects::text, index_advice
		FROM pg_cairn.plan_history WHERE ` + chosenStatement + ` ORDER BY first_executed`,
	"statement-periods": `
		SELECT planid::text, period_start, calls, total_exec_time, rows, errors FROM pg_cairn.statement_history
		WHERE ` + chosenStatement + ` ORDER BY period_start`,

	"budgets": `SELECT * FROM pg_cairn.role_budgets
		WHERE coalesce(cpu_percent, max_statements, max_memory, max_temp_disk) IS NOT NULL
		ORDER BY queued DESC, username, node LIMIT 200`,
	// Each call of pg_blocking_pids asks all nodes, so only the longest waits are explained.
	"sessions": `
		WITH activity AS MATERIALIZED (SELECT * FROM pg_stat_activity WHERE pid <> pg_backend_pid()),
		waits AS MATERIALIZED (
			SELECT pid, pg_blocking_pids(pid) AS blocked_by
			FROM (SELECT pid FROM activity WHERE wait_event_type = 'Lock' ORDER BY query_start LIMIT 25) w)
		SELECT pid, usename, datname, application_name, state, query, coalesce(blocked_by, '{}') AS blocked_by,
			extract(epoch FROM clock_timestamp() - state_change) AS state_seconds
		FROM activity LEFT JOIN waits USING (pid)
		ORDER BY blocked_by IS NULL AND pid NOT IN (SELECT unnest(blocked_by) FROM waits), xact_start, pid
		LIMIT 200`,
	"contention": `SELECT * FROM pg_cairn.contention WHERE started > now() - interval '10 minutes'
		ORDER BY wait_time DESC LIMIT 10`,
	"jobs": `
		SELECT id::text, kind, description, status, fraction, bytes, node, username, created, finished, error
		FROM pg_cairn.jobs WHERE kind NOT IN ('backup schedule', 'backup archive') AND $1::text IN ('', status)
		ORDER BY username IS NULL AND status = 'pending', finished IS NOT NULL, created DESC LIMIT 100`,
	"schedules": `SELECT *, archive_lag > '1 minute' AS is_behind FROM pg_cairn.backup_schedules
		ORDER BY name LIMIT 100`,
	"cron-jobs": `SELECT * FROM pg_cairn.cron_jobs ORDER BY scheduled_in, jobid LIMIT 100`,
	"cron-runs": `SELECT * FROM pg_cairn.cron_runs ORDER BY end_time IS NOT NULL, start_time DESC LIMIT 20`,

	"changefeeds": `
		SELECT job_id::text AS id, description, extract(epoch FROM lag) AS lag_seconds, nodes, problem,
			CASE WHEN problem IS NOT NULL AND status = 'running' THEN 'failing' ELSE status END AS status
		FROM pg_cairn.changefeeds ORDER BY problem IS NULL, job_id LIMIT 100`,
	"slots": `
		SELECT name, plugin, database, node_id, extract(epoch FROM lag) AS lag_seconds,
			CASE WHEN history_expires < now() THEN 'lost' WHEN active THEN 'active' ELSE 'idle' END AS status
		FROM pg_cairn.replication_slots ORDER BY name`,
	"subscriptions": `SELECT * FROM pg_cairn.subscriptions ORDER BY status <> 'failing', database, name LIMIT 100`,
	"conflicts":     `SELECT * FROM pg_cairn.subscription_conflicts ORDER BY detected DESC, number DESC LIMIT 20`,

	"restorable": `SELECT * FROM pg_cairn.restorable WHERE coalesce(database = current_database(), true)
		ORDER BY location NULLS FIRST, oldest`,
	"dropped": `SELECT *, concat_ws('.', quote_ident(schema), quote_ident(name)) AS identity
		FROM pg_cairn.dropped ORDER BY dropped DESC LIMIT 50`,
	"branches": `SELECT * FROM pg_cairn.branches ORDER BY created DESC LIMIT 100`,
}

// actions holds the statements behind the console's buttons. $1 is the ID of a job, a session or a statement. A
// statement also has a database and a plan.
var actions = map[string]string{
	"pause-job":         `SELECT cairn.pause_job($1)::text AS result`,
	"resume-job":        `SELECT cairn.resume_job($1)::text AS result`,
	"cancel-job":        `SELECT cairn.cancel_job($1)::text AS result`,
	"cancel-statement":  `SELECT pg_cancel_backend($1) AS result`,
	"terminate-session": `SELECT pg_terminate_backend($1) AS result`,
	"pin-plan":          `SELECT cairn.pin_plan($1, $3, database => $2)::text AS result`,
	"unpin-plan":        `SELECT cairn.unpin_plan($1, $2)::text AS result`,
}

func (s *session) readPanel(r *http.Request) (any, error) {
	query, ok := panels[r.PathValue("name")]
	if !ok {
		return nil, refuse(http.StatusNotFound, "there is no such panel")
	}
	return s.query(r.Context(), query, r.URL.Query()["argument"]...)
}

func (s *session) act(r *http.Request) (any, error) {
	statement, ok := actions[r.PathValue("name")]
	if !ok {
		return nil, refuse(http.StatusNotFound, "there is no such action")
	}
	var request struct{ ID, Database, Plan string }
	if err := readJSON(r, maxRequestBytes, &request); err != nil {
		return nil, err
	}
	return s.query(r.Context(), statement, request.ID, request.Database, request.Plan)
}

// query returns the rows of one of the console's own statements as an array of objects.
func (s *session) query(ctx context.Context, query string, arguments ...string) (rows json.RawMessage, err error) {
	err = s.panels.use(ctx, func(conn *pgconn.PgConn) (err error) {
		// The end of ctx would close the connection, so rely on statement_timeout.
		rows, err = queryJSON(context.WithoutCancel(ctx), conn, query, arguments...)
		return err
	})
	return rows, err
}

// queryJSON takes an empty string for each missing argument, and ignores those that the query does not use.
func queryJSON(ctx context.Context, conn *pgconn.PgConn, query string, arguments ...string) (json.RawMessage, error) {
	var values [][]byte
	for i := 0; strings.Contains(query, "$"+strconv.Itoa(i+1)); i++ {
		values = append(values, []byte{})
		if i < len(arguments) {
			values[i] = []byte(arguments[i])
		}
	}
	query = "SELECT coalesce(json_agg(console_panel), '[]') FROM (" + query + ") console_panel"
	result := conn.ExecParams(ctx, query, values, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, result.Err
	}
	return result.Rows[0][0], nil
}
