-- The types hstore, ltree, cube and query_int, and the functions of their extensions.
CREATE EXTENSION hstore;
--> CREATE EXTENSION
CREATE EXTENSION ltree;
--> CREATE EXTENSION
CREATE EXTENSION earthdistance CASCADE;
--> NOTICE: installing required extension "cube"
--> CREATE EXTENSION
CREATE EXTENSION intarray;
--> CREATE EXTENSION
CREATE EXTENSION btree_gist;
--> CREATE EXTENSION
CREATE EXTENSION btree_gin;
--> CREATE EXTENSION

SELECT ' bb=>1 , a => NULL, "c d"=>"null", e\,=>"q\"", bb=>2,'::hstore, ''::hstore, hstore('k=>v');
--> hstore | hstore | hstore
--> "a"=>NULL, "bb"=>"1", "e,"=>"q\"", "c d"=>"null" | "" | "k"=>"v"
SELECT 'a=b'::hstore;
--> ERROR 42601 at 8: syntax error in hstore, near "b" at position 2
SELECT 'a=>"b'::hstore;
--> ERROR 42601 at 8: syntax error in hstore: unexpected end of string
SELECT h -> 'a', h -> ARRAY['b', 'x', NULL], h ? 'c', h ?& ARRAY['a', NULL], h ?| ARRAY['x'], defined(h, 'c'), h['b'],
    h @> 'c=>NULL', h <@ 'a=>1', h || 'a=>9', h - 'a'::text, h - ARRAY['a', 'b'], h - 'a=>1,b=>3'::hstore, %%h, %#h,
    akeys(h), avals(h), slice(h, ARRAY['c', 'z']), h::json, h::jsonb, hstore_to_json_loose(h), hstore_to_jsonb_loose(h)
FROM (SELECT 'a=>1, b=>t, c=>NULL'::hstore) v(h);
--> ?column? | ?column? | ?column? | ?column? | ?column? | defined | h | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | akeys | avals | slice | h | h | hstore_to_json_loose | hstore_to_jsonb_loose
--> 1 | {t,NULL,NULL} | t | t | f | f | t | t | f | "a"=>"9", "b"=>"t", "c"=>NULL | "b"=>"t", "c"=>NULL | "c"=>NULL | "b"=>"t", "c"=>NULL | {a,1,b,t,c,NULL} | {{a,1},{b,t},{c,NULL}} | {a,b,c} | {1,t,NULL} | "c"=>NULL | {"a": "1", "b": "t", "c": null} | {"a": "1", "b": "t", "c": null} | {"a": 1, "b": true, "c": null} | {"a": 1, "b": true, "c": null}
SELECT * FROM each('a=>1, bb=>NULL');
--> key | value
--> a | 1
--> bb | NULL
SELECT skeys('a=>1, b=>2'), svals('a=>1, b=>2');
--> skeys | svals
--> a | 1
--> b | 2
SELECT hstore('a', NULL), hstore(NULL, 'b'), ARRAY[['a', '1'], ['b', NULL]]::hstore, hstore(ARRAY['a'], NULL),
    hstore(ROW(1, true, NULL));
--> hstore | hstore | array | hstore | hstore
--> "a"=>NULL | NULL | "a"=>"1", "b"=>NULL | "a"=>NULL | "f1"=>"1", "f2"=>"t", "f3"=>NULL
SELECT hstore(ARRAY['a']);
--> ERROR 2202E: array must have even number of elements
SELECT hstore(ARRAY['a'], ARRAY['1', '2']);
--> ERROR 2202E: arrays must have same bounds
SELECT hstore(ARRAY[NULL, 'a']);
--> ERROR 22004: null value not allowed for hstore key
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TYPE item AS (n positive, label varchar(3));
--> CREATE TYPE
SELECT populate_record(NULL::item, 'n=>4, x=>y'), ROW(1, 'a')::item #= 'label=>b', hstore(NULL::item);
--> populate_record | ?column? | hstore
--> (4,) | (1,b) | "n"=>NULL, "label"=>NULL
SELECT * FROM populate_record(NULL::item, 'n=>0');
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
SELECT ROW(1, 'a')::item #= 'label=>long';
--> ERROR 22001: value too long for type character varying(3)
CREATE TABLE stores (h hstore UNIQUE, list hstore[]);
--> CREATE TABLE
INSERT INTO stores VALUES ('a=>b', ARRAY['x=>"y z"'::hstore]), ('ab=>""', NULL), ('a=>NULL', NULL), ('', NULL),
    ('a=>""', NULL), (NULL, NULL);
--> INSERT 0 6
INSERT INTO stores VALUES ('a => "b"');
--> ERROR 23505: duplicate key value violates unique constraint "stores_h_key"
--> DETAIL: Key (h)=("a"=>"b") already exists.
SELECT h, list, to_json(h), to_jsonb(list), hstore_send(h) FROM stores ORDER BY h;
--> h | list | to_json | to_jsonb | hstore_send
--> "" | NULL | {} | NULL | \x00000000
--> "a"=>"" | NULL | {"a": ""} | NULL | \x00000001000000016100000000
--> "a"=>NULL | NULL | {"a": null} | NULL | \x000000010000000161ffffffff
--> "a"=>"b" | {"\"x\"=>\"y z\""} | {"a": "b"} | [{"x": "y z"}] | \x0000000100000001610000000162
--> "ab"=>"" | NULL | {"ab": ""} | NULL | \x0000000100000002616200000000
--> NULL | NULL | NULL | NULL | NULL
UPDATE stores SET h['n'] = 5, h['m'] = NULL WHERE h IS NULL OR h = 'a=>b' RETURNING h;
--> h
--> "a"=>"b", "m"=>NULL, "n"=>"5"
--> "m"=>NULL, "n"=>"5"
--> UPDATE 2
UPDATE stores SET h[NULL] = 'x';
--> ERROR 22004: hstore subscript in assignment must not be null
SELECT h['a']['b'] FROM stores;
--> ERROR 0A000: hstore allows only one subscript
SELECT count(DISTINCT h), count(*) FILTER (WHERE h #<# 'a=>b') FROM stores;
--> count | count
--> 6 | 3
CREATE VIEW keyed AS SELECT h['a'] AS a, h::json AS j FROM stores WHERE h NOT IN ('', 'a=>1') AND h ? 'a';
--> CREATE VIEW
SELECT pg_get_viewdef('keyed');
--> pg_get_viewdef
-->  SELECT h['a'::text] AS a,
-->     (h)::json AS j
-->    FROM stores
-->   WHERE ((h <> ALL (ARRAY[''::hstore, '"a"=>"1"'::hstore])) AND (h ? 'a'::text));

CREATE TABLE tree (path ltree PRIMARY KEY);
--> CREATE TABLE
INSERT INTO tree VALUES (''), ('Top'), ('Top.Science'), ('Top.Science.Astronomy'), ('Top.Science_Fiction'),
    ('Top.Hobbies.Amateurs_Astronomy'), ('Top0'), ('Top.Pictures.Astronomy.Stars');
--> INSERT 0 8
SELECT path, nlevel(path), path <@ 'Top.Science', path ~ '*.Astronomy.*', path ~ 'top@.!Pictures.*{,1}',
    path @ 'Astro*% & !pictures@', path ? ARRAY['Top', '*.Sci*']::lquery[], index(path, 'Astronomy'), lca(path, 'Top.x')
FROM tree ORDER BY path DESC;
--> path | nlevel | ?column? | ?column? | ?column? | ?column? | ?column? | index | lca
--> Top0 | 1 | f | f | f | f | f | -1 | ""
--> Top.Science_Fiction | 2 | f | f | t | f | t | -1 | Top
--> Top.Science.Astronomy | 3 | t | t | t | t | f | 2 | Top
--> Top.Science | 2 | t | f | t | f | t | -1 | Top
--> Top.Pictures.Astronomy.Stars | 4 | f | t | f | f | f | 2 | Top
--> Top.Hobbies.Amateurs_Astronomy | 3 | f | f | t | t | f | -1 | Top
--> Top | 1 | f | f | f | f | t | -1 | ""
--> "" | 0 | f | f | f | f | f | -1 | NULL
SELECT path FROM tree WHERE path > 'Top.Science' ORDER BY 1;
--> path
--> Top.Science.Astronomy
--> Top.Science_Fiction
--> Top0
SELECT 'a..b'::ltree;
--> ERROR 42601 at 8: ltree syntax error at character 3
SELECT 'a.'::ltree;
--> ERROR 42601 at 8: ltree syntax error
--> DETAIL: Unexpected end of input.
SELECT repeat('x', 255)::ltree;
--> repeat
--> xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
SELECT 'a@*%|b{1}.*{0,}.!c{,}.*{2,3}'::lquery, 'a|b&!(c|d)|!!e@'::ltxtquery, ltree_send('a.b');
--> lquery | ltxtquery | ltree_send
--> a%@*|b{1}.*.!c{,}.*{2,3} | ( a | b & !( c | d ) ) | !( !e@ ) | \x01612e62
SELECT 'a{2,1}'::lquery;
--> ERROR 42601 at 8: lquery syntax error
--> DETAIL: Low limit (2) is greater than high limit (1), at character 5.
SELECT 'a.!'::lquery;
--> ERROR 42601 at 8: lquery syntax error at character 4
--> DETAIL: Empty labels are not allowed.
SELECT 'a &'::ltxtquery;
--> ERROR 42601 at 8: operand syntax error
SELECT subltree('a.b.c', 1, 2), subpath('a.b.c', -2), subpath('a.b.c', 0, -1), 'a'::ltree || 'b.c'::text,
    index('a.b.a.b', 'a.b', -3), lca('{a.b.c,a.b.d.e}'), '{a.b,c}'::ltree[] ?@> 'c.d', '{a.b,c}'::ltree[] ?~ '*.b',
    'a.b'::ltree <@ '{a}'::ltree[], text2ltree('q'), ltree('r'::text);
--> subltree | subpath | subpath | ?column? | index | lca | ?column? | ?column? | ?column? | text2ltree | ltree
--> b | b.c | a.b | a.b.c | 2 | a.b | c | a.b | t | q | r
SELECT subpath('a', 1);
--> ERROR 22023: invalid positions
SELECT DISTINCT 'a'::lquery;
--> ERROR 42883 at 17: could not identify an equality operator for type lquery

SELECT '1'::cube, '(1,2),(1,2)'::cube, '[(3,-0),(1e3,inf)]'::cube, '()'::cube, cube(1, 2), cube(cube(1), 2, 3),
    cube(ARRAY[1, 2], ARRAY[3, 4]), cube('1,2'), cube_send('(1),(2)');
--> cube | cube | cube | cube | cube | cube | cube | cube | cube_send
--> (1) | (1, 2) | (3, -0),(1000, Infinity) | () | (1),(2) | (1, 2),(1, 3) | (1, 2),(3, 4) | (1, 2) | \x000000013ff00000000000004000000000000000
SELECT '(1,2),(3)'::cube;
--> ERROR 22P02 at 8: invalid input syntax for cube
--> DETAIL: Different point dimensions in (1,2) and (3).
SELECT '(1,'::cube;
--> ERROR 22P02 at 8: invalid input syntax for cube
--> DETAIL: syntax error at end of input
SELECT cube(ARRAY[1, NULL]);
--> ERROR 2202E: cannot work with arrays containing NULLs
SELECT a && b, a @> b, a <@ b, a <-> b, a <#> b, a <=> b, cube_union(a, b), cube_inter(a, b), a < b, a -> 3, a ~> -2,
    cube_size(a), cube_enlarge(a, -1, 2), cube_enlarge(b, 1, 4), cube_subset(a, '{2,1,1}'), cube_ur_coord(a, 1)
FROM (VALUES ('(3,0),(0,1)'::cube, '(1)'::cube), ('(1,2),(3,4)', '(5,6,7),(8,9,9)')) v(a, b);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | cube_union | cube_inter | ?column? | ?column? | ?column? | cube_size | cube_enlarge | cube_enlarge | cube_subset | cube_ur_coord
--> t | t | f | 0 | 0 | 0 | (0, 0),(3, 1) | (1, 0) | t | 0 | -3 | 3 | (1, 0.5),(2, 0.5) | (0, -1, -1, -1),(2, 1, 1, 1) | (0, 3, 3),(1, 0, 0) | 3
--> f | f | f | 7.54983443527075 | 11 | 7 | (1, 2, 0),(8, 9, 9) | (5, 6, 7),(3, 4, 0) | t | 3 | -3 | 4 | (2, 3) | (4, 5, 6, -1),(9, 10, 10, 1) | (2, 1, 1),(4, 3, 3) | 3
CREATE TABLE boxes (c cube PRIMARY KEY);
--> CREATE TABLE
INSERT INTO boxes VALUES ('1'), ('1,0'), ('1,-1'), ('(2),(-1)'), ('0,0,1'), ('()');
--> INSERT 0 6
INSERT INTO boxes VALUES ('(-1),(2)');
--> ERROR 23505: duplicate key value violates unique constraint "boxes_pkey"
--> DETAIL: Key (c)=((-1),(2)) already exists.
SELECT c FROM boxes ORDER BY c;
--> c
--> (2),(-1)
--> ()
--> (0, 0, 1)
--> (1, -1)
--> (1)
--> (1, 0)
SELECT round(earth_distance(ll_to_earth(52.5, 13.4), ll_to_earth(48.9, 2.3))), round(longitude(ll_to_earth(1, 2))),
    earth_box(ll_to_earth(0, 0), 1000) @> ll_to_earth(0, 0.001), round(point(13.4, 52.5) <@> point(2.3, 48.9)),
    gc_to_sec(1e9), sec_to_gc(-1);
--> round | round | ?column? | round | gc_to_sec | sec_to_gc
--> 877994 | 2 | t | 545 | 12756336 | 0
SELECT '(1,2,3)'::earth;
--> ERROR 23514: value for domain earth violates check constraint "on_surface"

SELECT a + 1, a + a, a - 3, a - '{1}'::int[], a | 0, a | '{9}'::int[], a & '{3,7}', #a, a # 1, sort(a), sort(a, 'DESC'),
    uniq(a), subarray(a, 2, 2), subarray(a, -2), a @> '{1,1}', a <@ '{1}', a && '{}', a @@ '1&(2|!4)', intset(5)
FROM (VALUES ('{3,3,1,2}'::int[]), ('{}')) v(a);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | sort | sort | uniq | subarray | subarray | ?column? | ?column? | ?column? | ?column? | intset
--> {3,3,1,2,1} | {3,3,1,2,3,3,1,2} | {1,2} | {2,3} | {0,1,2,3} | {1,2,3,9} | {3} | 4 | 3 | {1,2,3,3} | {3,3,2,1} | {3,1,2} | {3,1} | {1,2} | t | f | f | t | {5}
--> {1} | {} | {} | {} | {0} | {9} | {} | 0 | 0 | {} | {} | {} | {} | {} | f | t | f | f | {5}
SELECT '1&(2|3)|!(4&-5)'::query_int;
--> query_int
--> 1 & ( 2 | 3 ) | !( 4 & -5 )
SELECT '1 2'::query_int;
--> ERROR 42601 at 8: syntax error
SELECT '{1,NULL}'::int[] @> '{1}';
--> ERROR 22004: array must not contain nulls
CREATE VIEW contains AS SELECT '{1,NULL}'::int[] OPERATOR(pg_catalog.@>) '{1}' AS built_in, '{1}'::int[] @> '{1}' AS own;
--> CREATE VIEW
SELECT *, pg_get_viewdef('contains') FROM contains;
--> built_in | own | pg_get_viewdef
--> t | t |  SELECT ('{1,NULL}'::integer[] OPERATOR(pg_catalog.@>) '{1}'::integer[]) AS built_in,
-->     ('{1}'::integer[] @> '{1}'::integer[]) AS own;
SELECT 1 <-> 4, 1.5::float8 <-> 1, date '2020-01-01' <-> '2020-02-01', time '10:00' <-> '09:30', 7::oid <-> 9::oid,
    timestamp '2020-01-01' <-> '2020-01-03 01:00', interval '1 day' <-> '1 hour', 1::money <-> 3::money;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 3 | 0.5 | 31 | 00:30:00 | 2 | 2 days 01:00:00 | 1 day -01:00:00 | $2.00
SELECT 2147483647 <-> -1;
--> ERROR 22003: integer out of range
