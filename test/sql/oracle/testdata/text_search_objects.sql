-- User-defined text search configurations and dictionaries.
\set VERBOSITY default
CREATE SCHEMA search;
CREATE EXTENSION unaccent SCHEMA search;
CREATE TEXT SEARCH DICTIONARY stops (TEMPLATE = simple, STOPWORDS = french, ACCEPT = false);
CREATE TEXT SEARCH DICTIONARY search.stems (TEMPLATE = pg_catalog.snowball, LANGUAGE = 'English');
CREATE TEXT SEARCH DICTIONARY plain (TEMPLATE = search.unaccent, RULES = 'unaccent');
CREATE TEXT SEARCH DICTIONARY wrong (STOPWORDS = french);
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = unaccent);
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = snowball);
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = snowball, LANGUAGE = klingon);
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = simple, colour = red);
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = simple, ACCEPT = perhaps);
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = simple, STOPWORDS = '../x');
SELECT ts_lexize('stops', 'Les'), ts_lexize('stops', 'cats') IS NULL, ts_lexize('search.stems', 'The'),
    ts_lexize('plain', 'Œuf'), search.unaccent('Crème brûlée ½'), search.unaccent('plain', 'naïve'),
    search.unaccent('search.stems', 'Cats');

CREATE FUNCTION plain_text(regdictionary, text) RETURNS text LANGUAGE c IMMUTABLE STRICT
    AS '$libdir/unaccent', 'unaccent_dict';
SELECT plain_text('plain', 'Ça'), pg_get_functiondef('plain_text'::regproc);

CREATE TEXT SEARCH CONFIGURATION mixed (COPY = english);
CREATE TEXT SEARCH CONFIGURATION search.empty (PARSER = default);
CREATE TEXT SEARCH CONFIGURATION english (COPY = mixed);
CREATE TEXT SEARCH CONFIGURATION wrong (PARSER = default, COPY = english);
CREATE TEXT SEARCH CONFIGURATION wrong (COPY = missing);
DO $$ BEGIN
    CREATE TEXT SEARCH CONFIGURATION mixed (COPY = simple);
EXCEPTION WHEN unique_violation THEN RAISE NOTICE '%', SQLERRM;
END $$;
ALTER TEXT SEARCH CONFIGURATION mixed ALTER MAPPING FOR asciiword, word, hword_part WITH search.unaccent, stops, english_stem;
ALTER TEXT SEARCH CONFIGURATION mixed ALTER MAPPING FOR word REPLACE english_stem WITH search.stems;
ALTER TEXT SEARCH CONFIGURATION mixed DROP MAPPING FOR uint, int;
ALTER TEXT SEARCH CONFIGURATION mixed DROP MAPPING FOR uint;
ALTER TEXT SEARCH CONFIGURATION mixed DROP MAPPING IF EXISTS FOR uint;
ALTER TEXT SEARCH CONFIGURATION mixed ADD MAPPING FOR tag WITH simple;
ALTER TEXT SEARCH CONFIGURATION mixed ADD MAPPING FOR nothing WITH simple;
ALTER TEXT SEARCH CONFIGURATION search.empty ADD MAPPING FOR asciiword WITH stops;
COMMENT ON TEXT SEARCH CONFIGURATION mixed IS 'French and English';
COMMENT ON TEXT SEARCH DICTIONARY stops IS 'French';
\dF+ mixed
\dF *english
\dFd+ s(i|t|p)*
SELECT 'mixed'::regconfig, 'public.english'::regconfig, 'english'::regconfig, 'search.stems'::regdictionary;
SELECT 'empty'::regconfig;
SELECT to_tsvector('mixed', 'Les 3 cafés are <b>closing'), to_tsvector('search.empty', 'les mots'),
    phraseto_tsquery('mixed', 'cafés les closing'), ts_headline('mixed', 'Two cafés here', to_tsquery('mixed', 'cafe'));
SELECT * FROM ts_debug('mixed', 'Les cafés 3');
SET default_text_search_config = missing;
SET default_text_search_config = mixed;
SHOW default_text_search_config;
SELECT get_current_ts_config(), 'les Cafés' @@ 'cafe';
RESET default_text_search_config;

CREATE TABLE notes (
    id int PRIMARY KEY, language regconfig DEFAULT 'mixed', body text, by_trigger tsvector,
    generated tsvector GENERATED ALWAYS AS (to_tsvector('mixed', body)) STORED
);
CREATE INDEX notes_words ON notes (to_tsvector('mixed', body));
CREATE INDEX notes_own ON notes (to_tsvector(language, body));
CREATE TRIGGER words BEFORE INSERT ON notes FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger(by_trigger, 'public.mixed', body);
CREATE VIEW stemmed AS SELECT ts_lexize('search.stems', body) FROM notes;
INSERT INTO notes (id, body) SELECT n, 'les cafés number' || n FROM generate_series(1, 3000) n;
CREATE INDEX notes_length ON notes (length(to_tsvector('mixed', body)));
SELECT * FROM notes WHERE id = 1;
SELECT count(*) FROM notes WHERE to_tsvector('mixed', body || ' x') @@ 'cafe';
SELECT * FROM ts_stat('SELECT generated FROM notes') ORDER BY nentry DESC, word LIMIT 2;
SELECT * FROM ts_stat($$VALUES ('a:1A,2 b'::tsvector), (NULL)$$, 'a');
SELECT * FROM ts_stat('SELECT 1 WHERE false');
SELECT ts_rewrite('a & b', $$VALUES ('a'::tsquery, 'c | d'::tsquery), ('c', 'e')$$);
ALTER TEXT SEARCH CONFIGURATION mixed RENAME TO english;
ALTER TEXT SEARCH CONFIGURATION mixed RENAME TO blended;
ALTER TEXT SEARCH CONFIGURATION blended SET SCHEMA search;
\d notes
SELECT pg_get_viewdef('stemmed');
SELECT generation_expression FROM information_schema.columns WHERE column_name = 'generated';
BEGIN;
ALTER TEXT SEARCH DICTIONARY stops (STOPWORDS, ACCEPT = 1);
SELECT dictinitoption, to_tsvector('search.blended', 'les cafés') FROM pg_ts_dict WHERE dictname = 'stops';
DELETE FROM notes WHERE id > 1;
ROLLBACK;
SELECT to_tsvector('search.blended', 'les cafés');

CREATE ROLE search_user;
SET ROLE search_user;
ALTER TEXT SEARCH DICTIONARY stops (ACCEPT = true);
DROP TEXT SEARCH CONFIGURATION public.english;
RESET ROLE;
ALTER TEXT SEARCH CONFIGURATION public.english OWNER TO search_user;
DROP ROLE search_user;
DROP OWNED BY search_user;
DROP ROLE search_user;
DROP TEXT SEARCH DICTIONARY search.unaccent;
DROP TEXT SEARCH DICTIONARY IF EXISTS missing, nowhere.missing;
\set VERBOSITY terse
DROP TEXT SEARCH DICTIONARY stops;
DROP EXTENSION unaccent;
DROP EXTENSION unaccent CASCADE;
\d notes
SELECT dictname FROM pg_ts_dict WHERE dictnamespace <> 'pg_catalog'::regnamespace ORDER BY 1;

-- Applications declare unaccent immutable in order to index it.
SET search_path = public, search;
CREATE TABLE towns (name text);
CREATE INDEX ON towns (lower(unaccent(name)));
ALTER FUNCTION unaccent(text) IMMUTABLE;
SELECT pronargs, provolatile FROM pg_proc WHERE proname = 'unaccent' ORDER BY 1;
CREATE INDEX ON towns (lower(unaccent(name)));
INSERT INTO towns VALUES ('Köln'), ('Nîmes');
UPDATE towns SET name = 'Orléans' WHERE lower(unaccent(name)) = 'nimes';
SELECT name FROM towns WHERE lower(unaccent(name)) = 'orleans';
ALTER FUNCTION unaccent(text) STABLE;
CREATE INDEX ON towns (unaccent(name));
DELETE FROM towns;
