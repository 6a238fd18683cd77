-- Extensions are objects with a schema, a version, an owner, members and dependents.
\set VERBOSITY default
SELECT 'a=>1'::hstore;
SELECT similarity('a', 'b');
SELECT 'a'::citext;
CREATE SCHEMA ext;
CREATE SCHEMA other;
CREATE EXTENSION citext SCHEMA nowhere;
CREATE EXTENSION citext VERSION '9';
CREATE EXTENSION citext SCHEMA ext SCHEMA ext;
CREATE EXTENSION citext WITH SCHEMA ext VERSION '1.4';
CREATE EXTENSION citext;
CREATE EXTENSION IF NOT EXISTS citext;
CREATE EXTENSION IF NOT EXISTS plpgsql WITH SCHEMA pg_catalog;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION "uuid-ossp" SCHEMA ext;
CREATE EXTENSION ltree SCHEMA pg_catalog;
SELECT pg_catalog.nlevel('a.b'), 'a'::pg_catalog.ltree OPERATOR(pg_catalog.@>) 'a.b';
DROP EXTENSION ltree;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION hstore SCHEMA ext;
CREATE EXTENSION earthdistance;
SET search_path = other;
CREATE EXTENSION earthdistance SCHEMA public CASCADE;
RESET search_path;
\dx
SELECT name, version, installed, trusted, relocatable, schema, requires FROM pg_available_extension_versions
WHERE name IN ('citext', 'earthdistance', 'plpgsql') ORDER BY 1, 2;
ALTER EXTENSION citext UPDATE TO '1.5';
ALTER EXTENSION citext UPDATE TO '1.4';
ALTER EXTENSION citext UPDATE;
ALTER EXTENSION citext UPDATE;
COMMENT ON EXTENSION citext IS 'names';
SELECT extname, extversion, extnamespace::regnamespace, obj_description(oid, 'pg_extension') FROM pg_extension
ORDER BY 1;

-- Members are found in the extension's schema, and only there.
SELECT 'a'::citext;
SELECT 'a'::public.citext;
SELECT pg_catalog.similarity('a', 'b');
SELECT uuid_nil();
SELECT ext.uuid_nil(), public.similarity('ab', 'ab'), 'ab' OPERATOR(public.%) 'ab';
SELECT 'a'::ext.citext = 'A'::ext.citext AS as_text, 'a'::ext.citext OPERATOR(ext.=) 'A'::ext.citext AS as_citext;
SELECT 'a' OPERATOR(ext.%) 'a';
SELECT 'ext.citext'::regtype, 'ext.citext[]'::regtype, 'ext.uuid_nil'::regproc, 'similarity(text,text)'::regprocedure,
    'ext.->(ext.hstore,text)'::regoperator, 'public.gen_random_uuid'::regproc, to_regtype('hstore');
SELECT typname, typnamespace::regnamespace, typinput, typsend, pg_type_is_visible(oid) FROM pg_type
WHERE typname IN ('citext', '_hstore', 'hstore', 'cube', 'ltree', 'earth') ORDER BY 1;
SELECT pg_describe.classid::regclass::text, count(*) FROM pg_depend pg_describe JOIN pg_extension e ON e.oid = refobjid
WHERE deptype = 'e' AND extname IN ('uuid-ossp', 'earthdistance') GROUP BY 1 ORDER BY 1;

CREATE TABLE people (
    id uuid DEFAULT ext.uuid_generate_v4(),
    token uuid DEFAULT public.gen_random_uuid(),
    name ext.citext CHECK (name OPERATOR(ext.<>) 'ROOT'),
    tags ext.hstore,
    nick text CHECK (similarity(nick, 'admin') < 0.9),
    folded text GENERATED ALWAYS AS (encode(digest(nick, 'md5'), 'hex')) STORED
);
CREATE INDEX people_similar ON people (similarity(nick, 'x'));
CREATE VIEW alike AS SELECT nick, ext.max(nick::ext.citext) FROM people WHERE nick % 'bob' GROUP BY nick;
CREATE FUNCTION first_key(h ext.hstore) RETURNS text LANGUAGE sql RETURN (ext.akeys(h))[1];
CREATE DOMAIN login AS ext.citext;
INSERT INTO people (id, token, name, nick) VALUES (NULL, NULL, 'root', 'x');
INSERT INTO people (name, nick) VALUES ('Bob', 'bob');
\d people
\dx+ earthdistance
SELECT column_name, data_type, udt_schema, udt_name FROM information_schema.columns WHERE table_name = 'people'
ORDER BY ordinal_position;
SELECT DISTINCT pg_describe_object(classid, objid, objsubid), pg_describe_object(refclassid, refobjid, refobjsubid)
FROM pg_depend WHERE refobjid IN ('ext.uuid_generate_v4'::regproc, 'similarity'::regproc, 'ext.hstore[]'::regtype)
    AND classid <> 'pg_operator'::regclass OR objid = 'people'::regclass
ORDER BY 1, 2;
SELECT pg_get_viewdef('alike');
SET search_path = ext;
\d public.people
SELECT pg_get_viewdef('public.alike');
SELECT * FROM public.alike;
RESET search_path;
ALTER EXTENSION citext SET SCHEMA other;
ALTER EXTENSION earthdistance SET SCHEMA other;
ALTER EXTENSION plpgsql SET SCHEMA other;
ALTER SCHEMA other RENAME TO moved;
SELECT pg_get_viewdef('alike'), 'moved.latitude'::regproc, 'moved.earth'::regtype;

-- Names in the extension's schema are taken.
CREATE FUNCTION similarity(text, text) RETURNS real LANGUAGE sql RETURN 0;
CREATE TYPE ext.hstore AS (a int);
CREATE TYPE ltree AS ENUM ();
CREATE EXTENSION ltree;
CREATE FUNCTION ext.similarity(text, text) RETURNS real LANGUAGE sql RETURN 2;
SET search_path = ext, public;
SELECT similarity('a', 'a');
SET search_path = public, ext;
SELECT similarity('a', 'a');
RESET search_path;
ALTER EXTENSION pg_trgm SET SCHEMA ext;
DROP FUNCTION ext.similarity;

-- Members go only with their extension.
DROP FUNCTION similarity(text, text);
DROP TYPE ext.hstore;
DROP OPERATOR % (text, text);
DROP FUNCTION moved.latitude;
DROP DOMAIN moved.earth;
DROP EXTENSION cube;
DROP EXTENSION "uuid-ossp";
DROP EXTENSION hstore;
BEGIN;
DROP EXTENSION pgcrypto CASCADE;
SELECT digest('a', 'md5');
ROLLBACK;
SELECT digest('a', 'md5');
\set VERBOSITY terse
DROP EXTENSION pg_trgm;
DROP EXTENSION pg_trgm CASCADE;
DROP SCHEMA ext;
DROP SCHEMA ext, moved CASCADE;
\set VERBOSITY default
\d people
DROP EXTENSION IF EXISTS citext, cube;
DROP EXTENSION citext;

-- Any role with the CREATE privilege on the database may create a trusted extension, and then owns it.
CREATE ROLE extension_user;
SET ROLE extension_user;
CREATE EXTENSION cube;
RESET ROLE;
SELECT format('GRANT CREATE ON DATABASE %I TO extension_user', current_database()) \gset
:format;
SET ROLE extension_user;
CREATE EXTENSION cube;
CREATE EXTENSION earthdistance;
COMMENT ON EXTENSION cube IS NULL;
COMMENT ON EXTENSION pgcrypto IS 'mine';
DROP EXTENSION pgcrypto;
RESET ROLE;
SELECT extname FROM pg_extension WHERE extowner = 'extension_user'::regrole;
DROP OWNED BY extension_user;
DROP ROLE extension_user;
SELECT extname FROM pg_extension ORDER BY 1;
