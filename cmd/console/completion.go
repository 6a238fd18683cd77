package console

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/types"
)

// completions finds the names that begin with $1. $2 is the qualifier before the name, if any. $3 is a JSON array of
// the tables whose columns are wanted, each a schema or "" and a name. $4 is "table", "keyword" or "" for whatever the
// position calls for. The result has a schema unless that is on the default search path.
const completions = `
	WITH schemas AS (SELECT oid, nspname FROM pg_namespace WHERE has_schema_privilege(oid, 'USAGE')),
	wanted AS (SELECT t ->> 0 AS schema, t ->> 1 AS name FROM json_array_elements($3::json) t),
	names (kind, name, schema, type) AS (
		SELECT 'column', attname::text, NULL::text, format_type(atttypid, atttypmod)
		FROM wanted JOIN pg_class c ON relname = wanted.name::name JOIN schemas s ON s.oid = relnamespace
			JOIN pg_attribute ON attrelid = c.oid
		WHERE wanted.schema IN ('', nspname) AND attnum > 0 AND NOT attisdropped
		UNION ALL
		SELECT CASE relkind WHEN 'v' THEN 'view' ELSE 'table' END, relname, nspname, NULL
		FROM pg_class JOIN schemas s ON s.oid = relnamespace WHERE relkind IN ('r', 'p', 'v', 'm', 'f')
		UNION ALL SELECT 'schema', nspname, NULL, NULL FROM schemas
		UNION ALL SELECT 'keyword', word, NULL, NULL FROM pg_get_keywords()
		UNION ALL SELECT 'function', proname, nspname, NULL FROM pg_proc JOIN schemas s ON s.oid = pronamespace
		UNION ALL
		SELECT n ->> 0, n ->> 1, CASE WHEN n ->> 0 IN ('view', 'function') THEN 'cairn' END, n ->> 3
		FROM json_array_elements($5::json) n
		WHERE n ->> 2 IS NULL OR n ->> 2 IN (SELECT name FROM wanted WHERE schema = 'cairn'))
	SELECT DISTINCT kind, type, CASE kind WHEN 'keyword' THEN upper(name) ELSE quote_ident(name) END AS text,
		CASE WHEN schema NOT IN ('public', 'pg_catalog') THEN quote_ident(schema) END AS schema, length(name),
		CASE WHEN kind = 'column' THEN 1
			WHEN kind = 'keyword' THEN CASE WHEN $4::text = 'table' THEN 8 ELSE 2 END
			WHEN kind = 'function' THEN CASE WHEN $4 = 'table' THEN 7 ELSE 3 END
			WHEN kind = 'schema' THEN 5
			WHEN schema IN ('pg_catalog', 'information_schema', 'cairn') THEN 6 ELSE 4 END AS rank
	FROM names
	WHERE starts_with(lower(name), lower($1)) AND (kind = 'column' OR $2::text IN ('', schema))
		AND ($4 <> 'keyword' OR kind = 'keyword')
	ORDER BY rank, length, text LIMIT 50`

func (s *session) complete(r *http.Request) (any, error) {
	return s.query(r.Context(), completions, r.FormValue("prefix"), r.FormValue("qualifier"),
		cmp.Or(r.FormValue("tables"), "[]"), r.FormValue("wanted"), cairnNames())
}

// cairnNames returns $5 of completions. It lists the contents of the schema cairn, which the catalogs omit, each as a
// kind and a name. A column also has its view and its type.
func cairnNames() string {
	names := [][]string{{"schema", types.CairnSchema}}
	for _, f := range types.AllCairnFunctions() {
		names = append(names, []string{"function", f.Name})
	}
	for _, v := range feature.Views() {
		names = append(names, []string{"view", v.Name})
		for declaration := range strings.SplitSeq(v.Columns, ",") {
			name, typeName, _ := strings.Cut(strings.TrimSpace(declaration), " ")
			names = append(names, []string{"column", name, v.Name, typeName})
		}
	}
	encoded, _ := json.Marshal(names) // Strings can always be encoded.
	return string(encoded)
}
