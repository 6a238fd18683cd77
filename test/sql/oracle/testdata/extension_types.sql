-- The types hstore, ltree, cube and query_int, and the functions of their extensions.
\pset format unaligned
\pset null (null)
CREATE EXTENSION hstore;
CREATE EXTENSION ltree;
CREATE EXTENSION earthdistance CASCADE;
CREATE EXTENSION intarray;
CREATE EXTENSION btree_gist;
CREATE EXTENSION btree_gin;

SELECT ' bb=>1 , a => NULL, "c d"=>"null", e\,=>"q\"", bb=>2,'::hstore, ''::hstore, hstore('k=>v');
SELECT 'a=b'::hstore;
SELECT 'a=>"b'::hstore;
SELECT h -> 'a', h -> ARRAY['b', 'x', NULL], h ? 'c', h ?& ARRAY['a', NULL], h ?| ARRAY['x'], defined(h, 'c'), h['b'],
    h @> 'c=>NULL', h <@ 'a=>1', h || 'a=>9', h - 'a'::text, h - ARRAY['a', 'b'], h - 'a=>1,b=>3'::hstore, %%h, %#h,
    akeys(h), avals(h), slice(h, ARRAY['c', 'z']), h::json, h::jsonb, hstore_to_json_loose(h), hstore_to_jsonb_loose(h)
FROM (SELECT 'a=>1, b=>t, c=>NULL'::hstore) v(h);
SELECT * FROM each('a=>1, bb=>NULL');
SELECT skeys('a=>1, b=>2'), svals('a=>1, b=>2');
SELECT hstore('a', NULL), hstore(NULL, 'b'), ARRAY[['a', '1'], ['b', NULL]]::hstore, hstore(ARRAY['a'], NULL),
    hstore(ROW(1, true, NULL));
SELECT hstore(ARRAY['a']);
SELECT hstore(ARRAY['a'], ARRAY['1', '2']);
SELECT hstore(ARRAY[NULL, 'a']);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TYPE item AS (n positive, label varchar(3));
SELECT populate_record(NULL::item, 'n=>4, x=>y'), ROW(1, 'a')::item #= 'label=>b', hstore(NULL::item);
SELECT * FROM populate_record(NULL::item, 'n=>0');
SELECT ROW(1, 'a')::item #= 'label=>long';
CREATE TABLE stores (h hstore UNIQUE, list hstore[]);
INSERT INTO stores VALUES ('a=>b', ARRAY['x=>"y z"'::hstore]), ('ab=>""', NULL), ('a=>NULL', NULL), ('', NULL),
    ('a=>""', NULL), (NULL, NULL);
INSERT INTO stores VALUES ('a => "b"');
SELECT h, list, to_json(h), to_jsonb(list), hstore_send(h) FROM stores ORDER BY h;
UPDATE stores SET h['n'] = 5, h['m'] = NULL WHERE h IS NULL OR h = 'a=>b' RETURNING h;
UPDATE stores SET h[NULL] = 'x';
SELECT h['a']['b'] FROM stores;
SELECT count(DISTINCT h), count(*) FILTER (WHERE h #<# 'a=>b') FROM stores;
CREATE VIEW keyed AS SELECT h['a'] AS a, h::json AS j FROM stores WHERE h NOT IN ('', 'a=>1') AND h ? 'a';
SELECT pg_get_viewdef('keyed');

CREATE TABLE tree (path ltree PRIMARY KEY);
INSERT INTO tree VALUES (''), ('Top'), ('Top.Science'), ('Top.Science.Astronomy'), ('Top.Science_Fiction'),
    ('Top.Hobbies.Amateurs_Astronomy'), ('Top0'), ('Top.Pictures.Astronomy.Stars');
SELECT path, nlevel(path), path <@ 'Top.Science', path ~ '*.Astronomy.*', path ~ 'top@.!Pictures.*{,1}',
    path @ 'Astro*% & !pictures@', path ? ARRAY['Top', '*.Sci*']::lquery[], index(path, 'Astronomy'), lca(path, 'Top.x')
FROM tree ORDER BY path DESC;
SELECT path FROM tree WHERE path > 'Top.Science' ORDER BY 1;
SELECT 'a..b'::ltree;
SELECT 'a.'::ltree;
SELECT repeat('x', 256)::ltree;
SELECT 'a@*%|b{1}.*{0,}.!c{,}.*{2,3}'::lquery, 'a|b&!(c|d)|!!e@'::ltxtquery, ltree_send('a.b');
SELECT 'a{2,1}'::lquery;
SELECT 'a.!'::lquery;
SELECT 'a &'::ltxtquery;
SELECT subltree('a.b.c', 1, 2), subpath('a.b.c', -2), subpath('a.b.c', 0, -1), 'a'::ltree || 'b.c'::text,
    index('a.b.a.b', 'a.b', -3), lca('{a.b.c,a.b.d.e}'), '{a.b,c}'::ltree[] ?@> 'c.d', '{a.b,c}'::ltree[] ?~ '*.b',
    'a.b'::ltree <@ '{a}'::ltree[], text2ltree('q'), ltree('r'::text);
SELECT subpath('a', 1);
SELECT DISTINCT 'a'::lquery;

SELECT '1'::cube, '(1,2),(1,2)'::cube, '[(3,-0),(1e3,inf)]'::cube, '()'::cube, cube(1, 2), cube(cube(1), 2, 3),
    cube(ARRAY[1, 2], ARRAY[3, 4]), cube('1,2'), cube_send('(1),(2)');
SELECT '(1,2),(3)'::cube;
SELECT '(1,'::cube;
SELECT cube(ARRAY[1, NULL]);
SELECT a && b, a @> b, a <@ b, a <-> b, a <#> b, a <=> b, cube_union(a, b), cube_inter(a, b), a < b, a -> 3, a ~> -2,
    cube_size(a), cube_enlarge(a, -1, 2), cube_enlarge(b, 1, 4), cube_subset(a, '{2,1,1}'), cube_ur_coord(a, 1)
FROM (VALUES ('(3,0),(0,1)'::cube, '(1)'::cube), ('(1,2),(3,4)', '(5,6,7),(8,9,9)')) v(a, b);
CREATE TABLE boxes (c cube PRIMARY KEY);
INSERT INTO boxes VALUES ('1'), ('1,0'), ('1,-1'), ('(2),(-1)'), ('0,0,1'), ('()');
INSERT INTO boxes VALUES ('(-1),(2)');
SELECT c FROM boxes ORDER BY c;
SELECT round(earth_distance(ll_to_earth(52.5, 13.4), ll_to_earth(48.9, 2.3))), round(longitude(ll_to_earth(1, 2))),
    earth_box(ll_to_earth(0, 0), 1000) @> ll_to_earth(0, 0.001), round(point(13.4, 52.5) <@> point(2.3, 48.9)),
    gc_to_sec(1e9), sec_to_gc(-1);
SELECT '(1,2,3)'::earth;

SELECT a + 1, a + a, a - 3, a - '{1}'::int[], a | 0, a | '{9}'::int[], a & '{3,7}', #a, a # 1, sort(a), sort(a, 'DESC'),
    uniq(a), subarray(a, 2, 2), subarray(a, -2), a @> '{1,1}', a <@ '{1}', a && '{}', a @@ '1&(2|!4)', intset(5)
FROM (VALUES ('{3,3,1,2}'::int[]), ('{}')) v(a);
SELECT '1&(2|3)|!(4&-5)'::query_int;
SELECT '1 2'::query_int;
SELECT '{1,NULL}'::int[] @> '{1}';
CREATE VIEW contains AS SELECT '{1,NULL}'::int[] OPERATOR(pg_catalog.@>) '{1}' AS built_in, '{1}'::int[] @> '{1}' AS own;
SELECT *, pg_get_viewdef('contains') FROM contains;
SELECT 1 <-> 4, 1.5::float8 <-> 1, date '2020-01-01' <-> '2020-02-01', time '10:00' <-> '09:30', 7::oid <-> 9::oid,
    timestamp '2020-01-01' <-> '2020-01-03 01:00', interval '1 day' <-> '1 hour', 1::money <-> 3::money;
SELECT 2147483647 <-> -1;
