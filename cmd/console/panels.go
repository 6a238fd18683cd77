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
		"application_name": "cairn console", "client_encoding": "UTF8", "dialect": "postgres",
		"search_path": "pg_catalog", "statement_timeout": requestTimeout.String(), "idle_session_timeout": "0",
	}
}

// skipAdmission keeps a superuser's pages responsive on an overloaded node. Other roles may not change the setting.
const skipAdmission = `SELECT set_config('admission_control', 'off', false) WHERE current_setting('is_superuser')::bool`

// panels holds the queries behind the console's pages. $1 is the parameter "argument" of the request. IDs that can
// exceed 53 bits are sent as text, because JavaScript would round them.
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
	"statements": `
		SELECT database, username, queryid::text, query, calls, rows, total_exec_time, mean_exec_time, max_exec_time,
			errors, retries, contention_time, plan
		FROM pg_cairn.statements
		WHERE queryid IS NOT NULL AND NOT (username = current_user AND query LIKE '%console_panel%')
		ORDER BY CASE $1 WHEN 'calls' THEN calls WHEN 'mean' THEN mean_exec_time WHEN 'max' THEN max_exec_time
			WHEN 'retries' THEN retries WHEN 'contention' THEN contention_time ELSE total_exec_time END DESC
		LIMIT 100`,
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
		FROM pg_cairn.jobs WHERE kind NOT IN ('backup schedule', 'backup archive')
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

// actions holds the statements behind the console's buttons. $1 is the ID of a job or a session.
var actions = map[string]string{
	"pause-job":         `SELECT cairn.pause_job($1)::text AS result`,
	"resume-job":        `SELECT cairn.resume_job($1)::text AS result`,
	"cancel-job":        `SELECT cairn.cancel_job($1)::text AS result`,
	"cancel-statement":  `SELECT pg_cancel_backend($1) AS result`,
	"terminate-session": `SELECT pg_terminate_backend($1) AS result`,
}

func (s *session) readPanel(r *http.Request) (any, error) {
	query, ok := panels[r.PathValue("name")]
	if !ok {
		return nil, refuse(http.StatusNotFound, "there is no such panel")
	}
	return s.query(r.Context(), query, r.FormValue("argument"))
}

func (s *session) act(r *http.Request) (any, error) {
	statement, ok := actions[r.PathValue("name")]
	if !ok {
		return nil, refuse(http.StatusNotFound, "there is no such action")
	}
	var request struct{ ID string }
	if err := readJSON(r, maxRequestBytes, &request); err != nil {
		return nil, err
	}
	return s.query(r.Context(), statement, request.ID)
}

// query returns the rows of one of the console's own statements as an array of objects.
func (s *session) query(ctx context.Context, query, argument string) (rows json.RawMessage, err error) {
	err = s.panels.use(ctx, func(conn *pgconn.PgConn) (err error) {
		// The end of ctx would close the connection, so rely on statement_timeout.
		rows, err = queryJSON(context.WithoutCancel(ctx), conn, query, argument)
		return err
	})
	return rows, err
}

func queryJSON(ctx context.Context, conn *pgconn.PgConn, query, argument string) (json.RawMessage, error) {
	var arguments [][]byte
	if strings.Contains(query, "$1") {
		arguments = [][]byte{[]byte(argument)}
	}
	query = "SELECT coalesce(json_agg(console_panel), '[]') FROM (" + query + ") console_panel"
	result := conn.ExecParams(ctx, query, arguments, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, result.Err
	}
	return result.Rows[0][0], nil
}

// readCharts needs the same privileges as cairn.nodes.
func (c *Console) readCharts(s *session, r *http.Request) (any, error) {
	if _, err := s.query(r.Context(), "SELECT id FROM pg_cairn.nodes", ""); err != nil {
		return nil, err
	}
	since, _ := strconv.ParseInt(r.FormValue("since"), 10, 64) // The default is the whole history.
	return c.config.Samples(r.Context(), since), nil
}
