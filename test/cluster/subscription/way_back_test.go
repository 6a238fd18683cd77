//go:build integration

package subscription

import (
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestMigrateAndGoBack(t *testing.T) {
	t.Parallel()
	source, c := connect(t, startPostgres(t).URL), cluster.StartCluster(t, 3)
	source.query(`CREATE EXTENSION postgis; CREATE TABLE items (id serial PRIMARY KEY, name text);
		CREATE TABLE log (entry text); CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM items;
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN INSERT INTO public.log VALUES (NEW.name); RETURN NULL; END';
		CREATE TRIGGER note AFTER INSERT ON items FOR EACH ROW EXECUTE FUNCTION note();
		INSERT INTO items (name) VALUES ('old'); ALTER TABLE log ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY`)
	const systems = "SELECT count(*) FROM spatial_ref_sys WHERE srid <> 910001"
	builtIn := source.query(systems)
	target := connect(t, c.Nodes[0].URL()).create(t, "shop")
	m := migration{t, source.url, target.url}
	m.expect(true, "Ready to cut over", "--replica-identity-full")
	m.expect(false, "does not follow", "--go-back")
	m.expect(false, "force row-level security", "--cutover", "--way-back")
	for _, side := range []*database{source, target} {
		side.query("ALTER TABLE log NO FORCE ROW LEVEL SECURITY")
	}

	// Only this command's driver knows the parameter, so PostgreSQL cannot subscribe.
	unusable := migration{t, source.url, target.url + "&statement_cache_capacity=9"}
	unusable.expect(false, "must also work from PostgreSQL", "--cutover", "--way-back", "--skip-schema")
	source.query("INSERT INTO items (name) VALUES ('late')")
	m.expect(true, "PostgreSQL now follows Cairn", "--cutover", "--way-back", "--skip-schema")

	target.query(`INSERT INTO items (name) VALUES ('new'); UPDATE log SET entry = 'changed' WHERE entry = 'old';
		INSERT INTO spatial_ref_sys (srid) VALUES (910001)`)
	source.await("SELECT count(*) FROM items", "3")
	target.query("CREATE TABLE added (n int)")
	m.expect(false, "only one side, or have other columns there:\n  public.added", "--go-back")
	target.query("DROP TABLE added")
	source.query("UPDATE items SET name = 'wrong' WHERE id = 3")
	m.expect(false, "public.items: 3 rows", "--go-back")
	source.query("UPDATE items SET name = 'new' WHERE id = 3")
	writer := connect(t, c.Nodes[1].URL()+"&dbname=shop")
	writer.query("BEGIN; INSERT INTO log VALUES ('open')")
	m.expect(false, "Cairn is still being written to", "--go-back")
	writer.query("COMMIT")

	m.expect(true, "All 2 tables have equal checksums", "--go-back")
	source.expect(`SELECT string_agg(entry, ' ' ORDER BY entry) FROM log; TABLE total;
		SELECT nextval('items_id_seq') > 3; SELECT count(*) FROM spatial_ref_sys WHERE srid = 910001;
		SELECT count(*) FROM pg_subscription`, "changed late new open;3;t;1;0")
	source.expect(systems, builtIn)
	source.expect(leftovers, "")
	target.expect(leftovers, "")
}

func TestAbortClosesTheWayBack(t *testing.T) {
	t.Parallel()
	source, target := connect(t, startPostgres(t).URL), connect(t, cluster.StartSingle(t, t.TempDir()).URL())
	source.query("CREATE TABLE t (id int PRIMARY KEY)")
	m := migration{t, source.url, target.url}
	m.expect(true, "Ready to cut over")
	m.expect(true, "PostgreSQL now follows Cairn", "--cutover", "--way-back")
	m.expect(true, "no longer follows", "--abort")
	source.expect("SELECT subname FROM pg_subscription", "")
	target.expect(leftovers, "")
}
