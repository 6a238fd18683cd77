-- User-defined text search configurations and dictionaries.
\set VERBOSITY default
CREATE SCHEMA search;
--> CREATE SCHEMA
CREATE EXTENSION unaccent SCHEMA search;
--> CREATE EXTENSION
CREATE TEXT SEARCH DICTIONARY stops (TEMPLATE = simple, STOPWORDS = french, ACCEPT = false);
--> CREATE TEXT SEARCH DICTIONARY
CREATE TEXT SEARCH DICTIONARY search.stems (TEMPLATE = pg_catalog.snowball, LANGUAGE = 'English');
--> CREATE TEXT SEARCH DICTIONARY
CREATE TEXT SEARCH DICTIONARY plain (TEMPLATE = search.unaccent, RULES = 'unaccent');
--> CREATE TEXT SEARCH DICTIONARY
CREATE TEXT SEARCH DICTIONARY wrong (STOPWORDS = french);
--> ERROR 42P17: text search template is required
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = unaccent);
--> ERROR 42704: text search template "unaccent" does not exist
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = snowball);
--> ERROR 22023: missing Language parameter
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = snowball, LANGUAGE = klingon);
--> ERROR 42704: no Snowball stemmer available for language "klingon" and encoding "UTF8"
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = simple, colour = red);
--> ERROR 22023: unrecognized simple dictionary parameter: "colour"
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = simple, ACCEPT = perhaps);
--> ERROR 42601: accept requires a Boolean value
CREATE TEXT SEARCH DICTIONARY wrong (TEMPLATE = simple, STOPWORDS = '../x');
--> ERROR 22023: invalid text search configuration file name "../x"
SELECT ts_lexize('stops', 'Les'), ts_lexize('stops', 'cats') IS NULL, ts_lexize('search.stems', 'The'),
    ts_lexize('plain', 'Œuf'), search.unaccent('Crème brûlée'), search.unaccent('plain', 'naïve'),
    search.unaccent('search.stems', 'Cats');
--> ts_lexize | ?column? | ts_lexize | ts_lexize | unaccent | unaccent | unaccent
--> NULL | t | {the} | {OEuf} | Creme brulee | naive | cat
-- Differs in postgres: Cairn puts no space before a fraction, because stored index entries would change.
SELECT search.unaccent('1½');
--> unaccent
--> 11/2

CREATE FUNCTION plain_text(regdictionary, text) RETURNS text LANGUAGE c IMMUTABLE STRICT
    AS '$libdir/unaccent', 'unaccent_dict';
--> CREATE FUNCTION
SELECT plain_text('plain', 'Ça'), pg_get_functiondef('plain_text'::regproc);
--> plain_text | pg_get_functiondef
--> Ca | CREATE OR REPLACE FUNCTION public.plain_text(regdictionary, text)
-->  RETURNS text
-->  LANGUAGE c
-->  IMMUTABLE STRICT
--> AS '$libdir/unaccent', $function$unaccent_dict$function$
-->

CREATE TEXT SEARCH CONFIGURATION mixed (COPY = english);
--> CREATE TEXT SEARCH CONFIGURATION
CREATE TEXT SEARCH CONFIGURATION search.empty (PARSER = default);
--> CREATE TEXT SEARCH CONFIGURATION
CREATE TEXT SEARCH CONFIGURATION english (COPY = mixed);
--> CREATE TEXT SEARCH CONFIGURATION
CREATE TEXT SEARCH CONFIGURATION wrong (PARSER = default, COPY = english);
--> ERROR 42601: cannot specify both PARSER and COPY options
CREATE TEXT SEARCH CONFIGURATION wrong (COPY = missing);
--> ERROR 42704: text search configuration "missing" does not exist
DO $$ BEGIN
    CREATE TEXT SEARCH CONFIGURATION mixed (COPY = simple);
EXCEPTION WHEN unique_violation THEN RAISE NOTICE '%', SQLERRM;
END $$;
--> NOTICE: duplicate key value violates unique constraint "pg_ts_config_cfgname_index"
--> DO
ALTER TEXT SEARCH CONFIGURATION mixed ALTER MAPPING FOR asciiword, word, hword_part WITH search.unaccent, stops, english_stem;
--> ALTER TEXT SEARCH CONFIGURATION
ALTER TEXT SEARCH CONFIGURATION mixed ALTER MAPPING FOR word REPLACE english_stem WITH search.stems;
--> ALTER TEXT SEARCH CONFIGURATION
ALTER TEXT SEARCH CONFIGURATION mixed DROP MAPPING FOR uint, int;
--> ALTER TEXT SEARCH CONFIGURATION
ALTER TEXT SEARCH CONFIGURATION mixed DROP MAPPING FOR uint;
--> ERROR 42704: mapping for token type "uint" does not exist
ALTER TEXT SEARCH CONFIGURATION mixed DROP MAPPING IF EXISTS FOR uint;
--> NOTICE: mapping for token type "uint" does not exist, skipping
--> ALTER TEXT SEARCH CONFIGURATION
ALTER TEXT SEARCH CONFIGURATION mixed ADD MAPPING FOR tag WITH simple;
--> ALTER TEXT SEARCH CONFIGURATION
ALTER TEXT SEARCH CONFIGURATION mixed ADD MAPPING FOR nothing WITH simple;
--> ERROR 22023: token type "nothing" does not exist
ALTER TEXT SEARCH CONFIGURATION search.empty ADD MAPPING FOR asciiword WITH stops;
--> ALTER TEXT SEARCH CONFIGURATION
COMMENT ON TEXT SEARCH CONFIGURATION mixed IS 'French and English';
--> COMMENT
COMMENT ON TEXT SEARCH DICTIONARY stops IS 'French';
--> COMMENT
\dF+ mixed
-->        Text search configuration "public.mixed"
--> Parser: "pg_catalog.default"
-->       Token      |            Dictionaries
--> -----------------+------------------------------------
-->  asciihword      | english_stem
-->  asciiword       | search.unaccent,stops,english_stem
-->  email           | simple
-->  file            | simple
-->  float           | simple
-->  host            | simple
-->  hword           | english_stem
-->  hword_asciipart | english_stem
-->  hword_numpart   | simple
-->  hword_part      | search.unaccent,stops,english_stem
-->  numhword        | simple
-->  numword         | simple
-->  sfloat          | simple
-->  tag             | simple
-->  url             | simple
-->  url_path        | simple
-->  version         | simple
-->  word            | search.unaccent,stops,search.stems
\dF *english
-->             List of text search configurations
-->    Schema   |  Name   |            Description
--> ------------+---------+------------------------------------
-->  pg_catalog | english | configuration for english language
--> (1 row)
\dFd+ s(i|t|p)*
-->                                                              List of text search dictionaries
-->    Schema   |     Name     |      Template       |                Init options                 |                        Description
--> ------------+--------------+---------------------+---------------------------------------------+-----------------------------------------------------------
-->  pg_catalog | simple       | pg_catalog.simple   |                                             | simple dictionary: just lower case and check for stopword
-->  pg_catalog | spanish_stem | pg_catalog.snowball | language = 'spanish', stopwords = 'spanish' | snowball stemmer for spanish language
-->  public     | stops        | pg_catalog.simple   | stopwords = 'french', accept = 'false'      | French
--> (3 rows)
SELECT 'mixed'::regconfig, 'public.english'::regconfig, 'english'::regconfig, 'search.stems'::regdictionary;
--> regconfig | regconfig | regconfig | regdictionary
--> mixed | public.english | english | search.stems
SELECT 'empty'::regconfig;
--> ERROR 42704 at 8: text search configuration "empty" does not exist
SELECT to_tsvector('mixed', 'Les 3 cafés are <b>closing'), to_tsvector('search.empty', 'les mots'),
    phraseto_tsquery('mixed', 'cafés les closing'), ts_headline('mixed', 'Two cafés here', to_tsquery('mixed', 'cafe'));
--> to_tsvector | to_tsvector | phraseto_tsquery | ts_headline
--> '<b>':4 'cafe':2 'close':5 'les':1 | "" | 'cafe' <-> 'les' <-> 'close' | Two <b>cafés</b> here
SELECT * FROM ts_debug('mixed', 'Les cafés 3');
--> alias | description | token | dictionaries | dictionary | lexemes
--> asciiword | Word, all ASCII | Les | {search.unaccent,stops,english_stem} | english_stem | {les}
--> blank | Space symbols | " " | {} | NULL | NULL
--> word | Word, all letters | cafés | {search.unaccent,stops,search.stems} | search.unaccent | {cafes}
--> blank | Space symbols | " " | {} | NULL | NULL
--> uint | Unsigned integer | 3 | {} | NULL | NULL
SET default_text_search_config = missing;
--> ERROR 22023: invalid value for parameter "default_text_search_config": "missing"
SET default_text_search_config = mixed;
--> SET
SHOW default_text_search_config;
--> default_text_search_config
--> public.mixed
--> SHOW
SELECT get_current_ts_config(), 'les Cafés' @@ 'cafe';
--> get_current_ts_config | ?column?
--> mixed | t
RESET default_text_search_config;
--> RESET

CREATE TABLE notes (
    id int PRIMARY KEY, language regconfig DEFAULT 'mixed', body text, by_trigger tsvector,
    generated tsvector GENERATED ALWAYS AS (to_tsvector('mixed', body)) STORED
);
--> CREATE TABLE
CREATE INDEX notes_words ON notes (to_tsvector('mixed', body));
--> CREATE INDEX
CREATE INDEX notes_own ON notes (to_tsvector(language, body));
--> CREATE INDEX
CREATE TRIGGER words BEFORE INSERT ON notes FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger(by_trigger, 'public.mixed', body);
--> CREATE TRIGGER
CREATE VIEW stemmed AS SELECT ts_lexize('search.stems', body) FROM notes;
--> CREATE VIEW
INSERT INTO notes (id, body) SELECT n, 'les cafés number' || n FROM generate_series(1, 3000) n;
--> INSERT 0 3000
CREATE INDEX notes_length ON notes (length(to_tsvector('mixed', body)));
--> CREATE INDEX
SELECT * FROM notes WHERE id = 1;
--> id | language | body | by_trigger | generated
--> 1 | mixed | les cafés number1 | 'cafe':2 'les':1 'number1':3 | 'cafe':2 'les':1 'number1':3
SELECT count(*) FROM notes WHERE to_tsvector('mixed', body || ' x') @@ 'cafe';
--> count
--> 3000
SELECT * FROM ts_stat('SELECT generated FROM notes') ORDER BY nentry DESC, word LIMIT 2;
--> word | ndoc | nentry
--> cafe | 3000 | 3000
--> les | 3000 | 3000
SELECT * FROM ts_stat($$VALUES ('a:1A,2 b'::tsvector), (NULL)$$, 'a');
--> word | ndoc | nentry
--> a | 1 | 1
SELECT * FROM ts_stat('SELECT 1 WHERE false');
--> ERROR 22023: ts_stat query must return one tsvector column
SELECT ts_rewrite('a & b', $$VALUES ('a'::tsquery, 'c | d'::tsquery), ('c', 'e')$$);
--> ts_rewrite
--> 'b' & ( 'e' | 'd' )
ALTER TEXT SEARCH CONFIGURATION mixed RENAME TO english;
--> ERROR 42710: text search configuration "english" already exists in schema "public"
ALTER TEXT SEARCH CONFIGURATION mixed RENAME TO blended;
--> ALTER TEXT SEARCH CONFIGURATION
ALTER TEXT SEARCH CONFIGURATION blended SET SCHEMA search;
--> ALTER TEXT SEARCH CONFIGURATION
\d notes
-->                                                     Table "public.notes"
-->    Column   |   Type    | Collation | Nullable |                                   Default
--> ------------+-----------+-----------+----------+-----------------------------------------------------------------------------
-->  id         | integer   |           | not null |
-->  language   | regconfig |           |          | 'search.blended'::regconfig
-->  body       | text      |           |          |
-->  by_trigger | tsvector  |           |          |
-->  generated  | tsvector  |           |          | generated always as (to_tsvector('search.blended'::regconfig, body)) stored
--> Indexes:
-->     "notes_pkey" PRIMARY KEY, btree (id)
-->     "notes_length" btree (length(to_tsvector('search.blended'::regconfig, body)))
-->     "notes_own" btree (to_tsvector(language, body))
-->     "notes_words" btree (to_tsvector('search.blended'::regconfig, body))
--> Triggers:
-->     words BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger('by_trigger', 'public.mixed', 'body')
SELECT pg_get_viewdef('stemmed');
--> pg_get_viewdef
-->  SELECT ts_lexize('search.stems'::regdictionary, body) AS ts_lexize
-->    FROM notes;
SELECT generation_expression FROM information_schema.columns WHERE column_name = 'generated';
--> generation_expression
--> to_tsvector('search.blended'::regconfig, body)
BEGIN;
--> BEGIN
ALTER TEXT SEARCH DICTIONARY stops (STOPWORDS, ACCEPT = 1);
--> ALTER TEXT SEARCH DICTIONARY
SELECT dictinitoption, to_tsvector('search.blended', 'les cafés') FROM pg_ts_dict WHERE dictname = 'stops';
--> dictinitoption | to_tsvector
--> accept = 1 | 'cafes':2 'les':1
DELETE FROM notes WHERE id > 1;
--> DELETE 2999
ROLLBACK;
--> ROLLBACK
SELECT to_tsvector('search.blended', 'les cafés');
--> to_tsvector
--> 'cafe':2 'les':1

CREATE ROLE search_user;
--> CREATE ROLE
SET ROLE search_user;
--> SET
ALTER TEXT SEARCH DICTIONARY stops (ACCEPT = true);
--> ERROR 42501: must be owner of text search dictionary stops
DROP TEXT SEARCH CONFIGURATION public.english;
--> ERROR 42501: must be owner of text search configuration public.english
RESET ROLE;
--> RESET
ALTER TEXT SEARCH CONFIGURATION public.english OWNER TO search_user;
--> ALTER TEXT SEARCH CONFIGURATION
DROP ROLE search_user;
--> ERROR 2BP01: role "search_user" cannot be dropped because some objects depend on it
--> DETAIL: owner of text search configuration public.english
DROP OWNED BY search_user;
--> DROP OWNED
DROP ROLE search_user;
--> DROP ROLE
DROP TEXT SEARCH DICTIONARY search.unaccent;
--> ERROR 2BP01: cannot drop text search dictionary search.unaccent because extension unaccent requires it
--> HINT: You can drop extension unaccent instead.
DROP TEXT SEARCH DICTIONARY IF EXISTS missing, nowhere.missing;
--> NOTICE: text search dictionary "missing" does not exist, skipping
--> NOTICE: schema "nowhere" does not exist, skipping
--> DROP TEXT SEARCH DICTIONARY
\set VERBOSITY terse
DROP TEXT SEARCH DICTIONARY stops;
--> ERROR 2BP01: cannot drop text search dictionary stops because other objects depend on it
DROP EXTENSION unaccent;
--> ERROR 2BP01: cannot drop extension unaccent because other objects depend on it
DROP EXTENSION unaccent CASCADE;
--> NOTICE: drop cascades to 6 other objects
--> DROP EXTENSION
\d notes
-->                   Table "public.notes"
-->    Column   |   Type    | Collation | Nullable | Default
--> ------------+-----------+-----------+----------+---------
-->  id         | integer   |           | not null |
-->  language   | regconfig |           |          |
-->  body       | text      |           |          |
-->  by_trigger | tsvector  |           |          |
--> Indexes:
-->     "notes_pkey" PRIMARY KEY, btree (id)
-->     "notes_own" btree (to_tsvector(language, body))
--> Triggers:
-->     words BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger('by_trigger', 'public.mixed', 'body')
SELECT dictname FROM pg_ts_dict WHERE dictnamespace <> 'pg_catalog'::regnamespace ORDER BY 1;
--> dictname
--> stems
--> stops

-- Applications declare unaccent immutable in order to index it.
SET search_path = public, search;
--> SET
CREATE TABLE towns (name text);
--> CREATE TABLE
CREATE INDEX ON towns (lower(unaccent(name)));
--> ERROR 42883 at 30: function unaccent(text) does not exist
ALTER FUNCTION unaccent(text) IMMUTABLE;
--> ERROR 42883: function unaccent(text) does not exist
SELECT pronargs, provolatile FROM pg_proc WHERE proname = 'unaccent' ORDER BY 1;
--> pronargs | provolatile
CREATE INDEX ON towns (lower(unaccent(name)));
--> ERROR 42883 at 30: function unaccent(text) does not exist
INSERT INTO towns VALUES ('Köln'), ('Nîmes');
--> INSERT 0 2
UPDATE towns SET name = 'Orléans' WHERE lower(unaccent(name)) = 'nimes';
--> ERROR 42883 at 47: function unaccent(text) does not exist
SELECT name FROM towns WHERE lower(unaccent(name)) = 'orleans';
--> ERROR 42883 at 36: function unaccent(text) does not exist
ALTER FUNCTION unaccent(text) STABLE;
--> ERROR 42883: function unaccent(text) does not exist
CREATE INDEX ON towns (unaccent(name));
--> ERROR 42883 at 24: function unaccent(text) does not exist
DELETE FROM towns;
--> DELETE 2
