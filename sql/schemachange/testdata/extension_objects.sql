-- Extensions are objects with a schema, a version, an owner, members and dependents.
\set VERBOSITY default
SELECT 'a=>1'::hstore;
--> ERROR 42704 at 16: type "hstore" does not exist
SELECT similarity('a', 'b');
--> ERROR 42883 at 8: function similarity(unknown, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT 'a'::citext;
--> ERROR 42704 at 13: type "citext" does not exist
CREATE SCHEMA ext;
--> CREATE SCHEMA
CREATE SCHEMA other;
--> CREATE SCHEMA
CREATE EXTENSION citext SCHEMA nowhere;
--> ERROR 3F000: schema "nowhere" does not exist
CREATE EXTENSION citext VERSION '9';
--> ERROR 22023: extension "citext" has no installation script nor update path for version "9"
CREATE EXTENSION citext SCHEMA ext SCHEMA ext;
--> ERROR 42601 at 36: conflicting or redundant options
CREATE EXTENSION citext WITH SCHEMA ext VERSION '1.4';
--> CREATE EXTENSION
CREATE EXTENSION citext;
--> ERROR 42710: extension "citext" already exists
CREATE EXTENSION IF NOT EXISTS citext;
--> NOTICE: extension "citext" already exists, skipping
--> CREATE EXTENSION
CREATE EXTENSION IF NOT EXISTS plpgsql WITH SCHEMA pg_catalog;
--> NOTICE: extension "plpgsql" already exists, skipping
--> CREATE EXTENSION
CREATE EXTENSION pg_trgm;
--> CREATE EXTENSION
CREATE EXTENSION "uuid-ossp" SCHEMA ext;
--> CREATE EXTENSION
CREATE EXTENSION ltree SCHEMA pg_catalog;
--> CREATE EXTENSION
SELECT pg_catalog.nlevel('a.b'), 'a'::pg_catalog.ltree OPERATOR(pg_catalog.@>) 'a.b';
--> nlevel | ?column?
--> 2 | t
DROP EXTENSION ltree;
--> DROP EXTENSION
CREATE EXTENSION pgcrypto;
--> CREATE EXTENSION
CREATE EXTENSION hstore SCHEMA ext;
--> CREATE EXTENSION
CREATE EXTENSION earthdistance;
--> ERROR 42704: required extension "cube" is not installed
--> HINT: Use CREATE EXTENSION ... CASCADE to install required extensions too.
SET search_path = other;
--> SET
CREATE EXTENSION earthdistance SCHEMA public CASCADE;
--> NOTICE: installing required extension "cube"
--> CREATE EXTENSION
RESET search_path;
--> RESET
\dx
-->                                        List of installed extensions
-->      Name      | Version |   Schema   |                            Description
--> ---------------+---------+------------+-------------------------------------------------------------------
-->  citext        | 1.4     | ext        | data type for case-insensitive character strings
-->  cube          | 1.5     | public     | data type for multidimensional cubes
-->  earthdistance | 1.2     | public     | calculate great-circle distances on the surface of the Earth
-->  hstore        | 1.8     | ext        | data type for storing sets of (key, value) pairs
-->  pg_trgm       | 1.6     | public     | text similarity measurement and index searching based on trigrams
-->  pgcrypto      | 1.3     | public     | cryptographic functions
-->  plpgsql       | 1.0     | pg_catalog | PL/pgSQL procedural language
-->  uuid-ossp     | 1.1     | ext        | generate universally unique identifiers (UUIDs)
--> (8 rows)
SELECT name, version, installed, trusted, relocatable, schema, requires FROM pg_available_extension_versions
WHERE name IN ('citext', 'earthdistance', 'plpgsql') ORDER BY 1, 2;
--> name | version | installed | trusted | relocatable | schema | requires
--> citext | 1.4 | t | t | t | NULL | NULL
--> citext | 1.5 | f | t | t | NULL | NULL
--> citext | 1.6 | f | t | t | NULL | NULL
--> earthdistance | 1.1 | f | f | t | NULL | {cube}
--> earthdistance | 1.2 | t | f | t | NULL | {cube}
--> plpgsql | 1.0 | t | t | f | pg_catalog | NULL
ALTER EXTENSION citext UPDATE TO '1.5';
--> ALTER EXTENSION
ALTER EXTENSION citext UPDATE TO '1.4';
--> ERROR 22023: extension "citext" has no update path from version "1.5" to version "1.4"
ALTER EXTENSION citext UPDATE;
--> ALTER EXTENSION
ALTER EXTENSION citext UPDATE;
--> NOTICE: version "1.6" of extension "citext" is already installed
--> ALTER EXTENSION
COMMENT ON EXTENSION citext IS 'names';
--> COMMENT
SELECT extname, extversion, extnamespace::regnamespace, obj_description(oid, 'pg_extension') FROM pg_extension
ORDER BY 1;
--> extname | extversion | extnamespace | obj_description
--> citext | 1.6 | ext | names
--> cube | 1.5 | public | data type for multidimensional cubes
--> earthdistance | 1.2 | public | calculate great-circle distances on the surface of the Earth
--> hstore | 1.8 | ext | data type for storing sets of (key, value) pairs
--> pg_trgm | 1.6 | public | text similarity measurement and index searching based on trigrams
--> pgcrypto | 1.3 | public | cryptographic functions
--> plpgsql | 1.0 | pg_catalog | PL/pgSQL procedural language
--> uuid-ossp | 1.1 | ext | generate universally unique identifiers (UUIDs)

-- Members are found in the extension's schema, and only there.
SELECT 'a'::citext;
--> ERROR 42704 at 13: type "citext" does not exist
SELECT 'a'::public.citext;
--> ERROR 42704 at 13: type "public.citext" does not exist
SELECT pg_catalog.similarity('a', 'b');
--> ERROR 42883 at 8: function pg_catalog.similarity(unknown, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT uuid_nil();
--> ERROR 42883 at 8: function uuid_nil() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT ext.uuid_nil(), public.similarity('ab', 'ab'), 'ab' OPERATOR(public.%) 'ab';
--> uuid_nil | similarity | ?column?
--> 00000000-0000-0000-0000-000000000000 | 1 | t
SELECT 'a'::ext.citext = 'A'::ext.citext AS as_text, 'a'::ext.citext OPERATOR(ext.=) 'A'::ext.citext AS as_citext;
--> as_text | as_citext
--> f | t
SELECT 'a' OPERATOR(ext.%) 'a';
--> ERROR 42883 at 12: operator does not exist: unknown ext.% unknown
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 'ext.citext'::regtype, 'ext.citext[]'::regtype, 'ext.uuid_nil'::regproc, 'similarity(text,text)'::regprocedure,
    'ext.->(ext.hstore,text)'::regoperator, 'public.gen_random_uuid'::regproc, to_regtype('hstore');
--> regtype | regtype | regproc | regprocedure | regoperator | regproc | to_regtype
--> ext.citext | ext.citext[] | ext.uuid_nil | similarity(text,text) | ext.->(ext.hstore,text) | public.gen_random_uuid | NULL
SELECT typname, typnamespace::regnamespace, typinput, typsend, pg_type_is_visible(oid) FROM pg_type
WHERE typname IN ('citext', '_hstore', 'hstore', 'cube', 'ltree', 'earth') ORDER BY 1;
--> typname | typnamespace | typinput | typsend | pg_type_is_visible
--> _hstore | ext | array_in | array_send | f
--> citext | ext | ext.citextin | ext.citextsend | f
--> cube | public | cube_in | cube_send | t
--> earth | public | domain_in | cube_send | t
--> hstore | ext | ext.hstore_in | ext.hstore_send | f
SELECT pg_describe.classid::regclass::text, count(*) FROM pg_depend pg_describe JOIN pg_extension e ON e.oid = refobjid
WHERE deptype = 'e' AND extname IN ('uuid-ossp', 'earthdistance') GROUP BY 1 ORDER BY 1;
--> classid | count
--> pg_operator | 1
--> pg_proc | 19
--> pg_type | 2

CREATE TABLE people (
    id uuid DEFAULT ext.uuid_generate_v4(),
    token uuid DEFAULT public.gen_random_uuid(),
    name ext.citext CHECK (name OPERATOR(ext.<>) 'ROOT'),
    tags ext.hstore,
    nick text CHECK (similarity(nick, 'admin') < 0.9),
    folded text GENERATED ALWAYS AS (encode(digest(nick, 'md5'), 'hex')) STORED
);
--> CREATE TABLE
CREATE INDEX people_similar ON people (similarity(nick, 'x'));
--> CREATE INDEX
CREATE VIEW alike AS SELECT nick, ext.max(nick::ext.citext) FROM people WHERE nick % 'bob' GROUP BY nick;
--> CREATE VIEW
CREATE FUNCTION first_key(h ext.hstore) RETURNS text LANGUAGE sql RETURN (ext.akeys(h))[1];
--> CREATE FUNCTION
CREATE DOMAIN login AS ext.citext;
--> CREATE DOMAIN
INSERT INTO people (id, token, name, nick) VALUES (NULL, NULL, 'root', 'x');
--> ERROR 23514: new row for relation "people" violates check constraint "people_name_check"
--> DETAIL: Failing row contains (null, null, root, null, x, 9dd4e461268c8034f5c8564e155c67a6).
INSERT INTO people (name, nick) VALUES ('Bob', 'bob');
--> INSERT 0 1
\d people
-->                                                   Table "public.people"
-->  Column |    Type    | Collation | Nullable |                                   Default
--> --------+------------+-----------+----------+-----------------------------------------------------------------------------
-->  id     | uuid       |           |          | ext.uuid_generate_v4()
-->  token  | uuid       |           |          | public.gen_random_uuid()
-->  name   | ext.citext |           |          |
-->  tags   | ext.hstore |           |          |
-->  nick   | text       |           |          |
-->  folded | text       |           |          | generated always as (encode(digest(nick, 'md5'::text), 'hex'::text)) stored
--> Indexes:
-->     "people_similar" btree (similarity(nick, 'x'::text))
--> Check constraints:
-->     "people_name_check" CHECK (name OPERATOR(ext.<>) 'ROOT'::ext.citext)
-->     "people_nick_check" CHECK (similarity(nick, 'admin'::text) < 0.9::double precision)
\dx+ earthdistance
-->           Objects in extension "earthdistance"
-->                    Object description
--> ---------------------------------------------------------
-->  function earth()
-->  function earth_box(earth,double precision)
-->  function earth_distance(earth,earth)
-->  function gc_to_sec(double precision)
-->  function geo_distance(point,point)
-->  function latitude(earth)
-->  function ll_to_earth(double precision,double precision)
-->  function longitude(earth)
-->  function sec_to_gc(double precision)
-->  operator <@>(point,point)
-->  type earth
-->  type earth[]
--> (12 rows)
SELECT column_name, data_type, udt_schema, udt_name FROM information_schema.columns WHERE table_name = 'people'
ORDER BY ordinal_position;
--> column_name | data_type | udt_schema | udt_name
--> id | uuid | pg_catalog | uuid
--> token | uuid | pg_catalog | uuid
--> name | USER-DEFINED | ext | citext
--> tags | USER-DEFINED | ext | hstore
--> nick | text | pg_catalog | text
--> folded | text | pg_catalog | text
SELECT DISTINCT pg_describe_object(classid, objid, objsubid), pg_describe_object(refclassid, refobjid, refobjsubid)
FROM pg_depend WHERE refobjid IN ('ext.uuid_generate_v4'::regproc, 'similarity'::regproc, 'ext.hstore[]'::regtype)
    AND classid <> 'pg_operator'::regclass OR objid = 'people'::regclass
ORDER BY 1, 2;
--> pg_describe_object | pg_describe_object
--> column name of table people | type ext.citext
--> column tags of table people | type ext.hstore
--> constraint people_nick_check on table people | function similarity(text,text)
--> default value for column id of table people | function ext.uuid_generate_v4()
--> index people_similar | function similarity(text,text)
--> table people | schema public
SELECT pg_get_viewdef('alike');
--> pg_get_viewdef
-->  SELECT nick,
-->     ext.max((nick)::ext.citext) AS max
-->    FROM people
-->   WHERE (nick % 'bob'::text)
-->   GROUP BY nick;
SET search_path = ext;
--> SET
\d public.people
-->                                                     Table "public.people"
-->  Column |  Type  | Collation | Nullable |                                      Default
--> --------+--------+-----------+----------+------------------------------------------------------------------------------------
-->  id     | uuid   |           |          | uuid_generate_v4()
-->  token  | uuid   |           |          | public.gen_random_uuid()
-->  name   | citext |           |          |
-->  tags   | hstore |           |          |
-->  nick   | text   |           |          |
-->  folded | text   |           |          | generated always as (encode(public.digest(nick, 'md5'::text), 'hex'::text)) stored
--> Indexes:
-->     "people_similar" btree (public.similarity(nick, 'x'::text))
--> Check constraints:
-->     "people_name_check" CHECK (name <> 'ROOT'::citext)
-->     "people_nick_check" CHECK (public.similarity(nick, 'admin'::text) < 0.9::double precision)
SELECT pg_get_viewdef('public.alike');
--> pg_get_viewdef
-->  SELECT nick,
-->     max((nick)::citext) AS max
-->    FROM public.people
-->   WHERE (nick OPERATOR(public.%) 'bob'::text)
-->   GROUP BY nick;
SELECT * FROM public.alike;
--> nick | max
--> bob | bob
RESET search_path;
--> RESET
ALTER EXTENSION citext SET SCHEMA other;
--> ALTER EXTENSION
ALTER EXTENSION earthdistance SET SCHEMA other;
--> ALTER EXTENSION
ALTER EXTENSION plpgsql SET SCHEMA other;
--> ERROR 0A000: extension "plpgsql" does not support SET SCHEMA
ALTER SCHEMA other RENAME TO moved;
--> ALTER SCHEMA
SELECT pg_get_viewdef('alike'), 'moved.latitude'::regproc, 'moved.earth'::regtype;
--> pg_get_viewdef | regproc | regtype
-->  SELECT nick,
-->     moved.max((nick)::moved.citext) AS max
-->    FROM people
-->   WHERE (nick % 'bob'::text)
-->   GROUP BY nick; | moved.latitude | moved.earth

-- Names in the extension's schema are taken.
CREATE FUNCTION similarity(text, text) RETURNS real LANGUAGE sql RETURN 0;
--> ERROR 42723: function "similarity" already exists with same argument types
CREATE TYPE ext.hstore AS (a int);
--> ERROR 42710: type "hstore" already exists
CREATE TYPE ltree AS ENUM ();
--> CREATE TYPE
CREATE EXTENSION ltree;
--> ERROR 42710: type "ltree" already exists
CREATE FUNCTION ext.similarity(text, text) RETURNS real LANGUAGE sql RETURN 2;
--> CREATE FUNCTION
SET search_path = ext, public;
--> SET
SELECT similarity('a', 'a');
--> similarity
--> 2
SET search_path = public, ext;
--> SET
SELECT similarity('a', 'a');
--> similarity
--> 1
RESET search_path;
--> RESET
ALTER EXTENSION pg_trgm SET SCHEMA ext;
--> ERROR 42723: function similarity(text, text) already exists in schema "ext"
DROP FUNCTION ext.similarity;
--> DROP FUNCTION

-- Members go only with their extension.
DROP FUNCTION similarity(text, text);
--> ERROR 2BP01: cannot drop function similarity(text,text) because extension pg_trgm requires it
--> HINT: You can drop extension pg_trgm instead.
DROP TYPE ext.hstore;
--> ERROR 2BP01: cannot drop type ext.hstore because extension hstore requires it
--> HINT: You can drop extension hstore instead.
DROP OPERATOR % (text, text);
--> ERROR 2BP01: cannot drop operator %(text,text) because extension pg_trgm requires it
--> HINT: You can drop extension pg_trgm instead.
DROP FUNCTION moved.latitude;
--> ERROR 2BP01: cannot drop function moved.latitude(moved.earth) because extension earthdistance requires it
--> HINT: You can drop extension earthdistance instead.
DROP DOMAIN moved.earth;
--> ERROR 2BP01: cannot drop type moved.earth because extension earthdistance requires it
--> HINT: You can drop extension earthdistance instead.
DROP EXTENSION cube;
--> ERROR 2BP01: cannot drop extension cube because other objects depend on it
--> DETAIL: extension earthdistance depends on extension cube
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP EXTENSION "uuid-ossp";
--> ERROR 2BP01: cannot drop extension uuid-ossp because other objects depend on it
--> DETAIL: default value for column id of table people depends on function ext.uuid_generate_v4()
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP EXTENSION hstore;
--> ERROR 2BP01: cannot drop extension hstore because other objects depend on it
--> DETAIL: column tags of table people depends on type ext.hstore
--> function first_key(ext.hstore) depends on type ext.hstore
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
BEGIN;
--> BEGIN
DROP EXTENSION pgcrypto CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to column folded of table people
--> drop cascades to default value for column token of table people
--> DROP EXTENSION
SELECT digest('a', 'md5');
--> ERROR 42883 at 8: function digest(unknown, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
ROLLBACK;
--> ROLLBACK
SELECT digest('a', 'md5');
--> digest
--> \x0cc175b9c0f1b6a831c399e269772661
\set VERBOSITY terse
DROP EXTENSION pg_trgm;
--> ERROR 2BP01: cannot drop extension pg_trgm because other objects depend on it
DROP EXTENSION pg_trgm CASCADE;
--> NOTICE: drop cascades to 3 other objects
--> DROP EXTENSION
DROP SCHEMA ext;
--> ERROR 2BP01: cannot drop schema ext because other objects depend on it
DROP SCHEMA ext, moved CASCADE;
--> NOTICE: drop cascades to 9 other objects
--> DROP SCHEMA
\set VERBOSITY default
\d people
-->                                                Table "public.people"
-->  Column | Type | Collation | Nullable |                                   Default
--> --------+------+-----------+----------+-----------------------------------------------------------------------------
-->  id     | uuid |           |          |
-->  token  | uuid |           |          | public.gen_random_uuid()
-->  nick   | text |           |          |
-->  folded | text |           |          | generated always as (encode(digest(nick, 'md5'::text), 'hex'::text)) stored
DROP EXTENSION IF EXISTS citext, cube;
--> NOTICE: extension "citext" does not exist, skipping
--> DROP EXTENSION
DROP EXTENSION citext;
--> ERROR 42704: extension "citext" does not exist

-- Any role with the CREATE privilege on the database may create a trusted extension, and then owns it.
CREATE ROLE extension_user;
--> CREATE ROLE
SET ROLE extension_user;
--> SET
CREATE EXTENSION cube;
--> ERROR 42501: permission denied to create extension "cube"
--> HINT: Must have CREATE privilege on current database to create this extension.
RESET ROLE;
--> RESET
SELECT format('GRANT CREATE ON DATABASE %I TO extension_user', current_database()) \gset
:format;
--> GRANT
SET ROLE extension_user;
--> SET
CREATE EXTENSION cube;
--> CREATE EXTENSION
CREATE EXTENSION earthdistance;
--> ERROR 42501: permission denied to create extension "earthdistance"
--> HINT: Must be superuser to create this extension.
COMMENT ON EXTENSION cube IS NULL;
--> COMMENT
COMMENT ON EXTENSION pgcrypto IS 'mine';
--> ERROR 42501: must be owner of extension pgcrypto
DROP EXTENSION pgcrypto;
--> ERROR 42501: must be owner of extension pgcrypto
RESET ROLE;
--> RESET
SELECT extname FROM pg_extension WHERE extowner = 'extension_user'::regrole;
--> extname
--> cube
DROP OWNED BY extension_user;
--> DROP OWNED
DROP ROLE extension_user;
--> DROP ROLE
SELECT extname FROM pg_extension ORDER BY 1;
--> extname
--> pgcrypto
--> plpgsql
