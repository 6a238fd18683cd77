-- Extensions in several schemas, and text search configurations and dictionaries.
CREATE SCHEMA zones;
CREATE EXTENSION hstore SCHEMA zones;
CREATE EXTENSION unaccent SCHEMA zones;
CREATE EXTENSION ltree;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION intarray;
CREATE EXTENSION tablefunc;
CREATE EXTENSION lo;
CREATE EXTENSION earthdistance CASCADE;
COMMENT ON EXTENSION ltree IS 'for the tree of places';

CREATE TEXT SEARCH DICTIONARY words (TEMPLATE = simple, STOPWORDS = german, ACCEPT = false);
CREATE TEXT SEARCH CONFIGURATION zones.accentless (COPY = german);
ALTER TEXT SEARCH CONFIGURATION zones.accentless ALTER MAPPING FOR word, hword WITH zones.unaccent, words, german_stem;
ALTER TEXT SEARCH CONFIGURATION zones.accentless DROP MAPPING FOR email;
COMMENT ON TEXT SEARCH CONFIGURATION zones.accentless IS 'for names';
CREATE FUNCTION bare(regdictionary, text) RETURNS text LANGUAGE c IMMUTABLE STRICT AS '$libdir/unaccent', 'unaccent_dict';

CREATE TABLE places (
    path ltree PRIMARY KEY CHECK (path ~ 'world.*'),
    name text,
    tags zones.hstore DEFAULT '' CHECK (NOT tags OPERATOR(zones.?) 'secret'),
    area cube,
    codes int[] CHECK (codes @@ '!0'),
    language regconfig DEFAULT 'zones.accentless',
    token bytea DEFAULT digest('x', 'sha1'),
    searched tsvector GENERATED ALWAYS AS (to_tsvector('zones.accentless', name)) STORED
);
CREATE INDEX places_by_depth ON places (nlevel(path), (tags['kind']));
INSERT INTO places (path, name, tags, area, codes)
VALUES ('world.de.koeln', 'Köln über Nacht', 'kind=>city, "a b"=>NULL', '(1,2),(3,4.5)', '{50667}');
CREATE VIEW cities AS
SELECT path, bare('zones.unaccent', name), tags::json, e.key FROM places, zones.each(tags) e WHERE codes && '{50667}';
CREATE FUNCTION depth_of(p ltree) RETURNS int RETURN nlevel(p);
ALTER FUNCTION depth_of DEPENDS ON EXTENSION ltree;
ALTER INDEX places_by_depth DEPENDS ON EXTENSION ltree;

CREATE TABLE scans (image lo);
CREATE TRIGGER manage BEFORE UPDATE OR DELETE ON scans FOR EACH ROW EXECUTE FUNCTION lo_manage(image);

CREATE EXTENSION isn;
CREATE EXTENSION moddatetime;
CREATE EXTENSION tsm_system_rows;
CREATE EXTENSION pgrowlocks;
CREATE EXTENSION pgstattuple;
CREATE TABLE books (number isbn PRIMARY KEY CHECK (number <> '316148410X'), changed timestamp);
INSERT INTO books VALUES ('039304002X'), ('0393040021!');
CREATE TRIGGER stamp BEFORE UPDATE ON books FOR EACH ROW EXECUTE FUNCTION moddatetime(changed);
CREATE VIEW some_books AS SELECT count(*) FROM books TABLESAMPLE system_rows (1);
