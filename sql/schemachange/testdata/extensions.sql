-- citext and pg_trgm.
CREATE EXTENSION citext;
--> CREATE EXTENSION
CREATE EXTENSION citext;
--> ERROR 42710: extension "citext" already exists
CREATE EXTENSION IF NOT EXISTS citext;
--> NOTICE: extension "citext" already exists, skipping
--> CREATE EXTENSION
CREATE EXTENSION IF NOT EXISTS pg_trgm WITH SCHEMA public;
--> CREATE EXTENSION
SELECT extname, extversion FROM pg_extension WHERE extname <> 'plpgsql' ORDER BY extname;
--> extname | extversion
--> citext | 1.6
--> pg_trgm | 1.6
SELECT 'A'::public.citext = 'a', 'a' OPERATOR(public.=) 'A'::public.citext, to_regtype('public.citext'), '{a}'::public.citext[];
--> ?column? | ?column? | to_regtype | citext
--> t | t | citext | {a}
CREATE TABLE people (nick citext PRIMARY KEY, mail citext UNIQUE, note text);
--> CREATE TABLE
INSERT INTO people VALUES ('Larry', 'larry@example.org', 'L'), ('Tom', 'TOM@example.org', 'T'), ('NEAL', 'Neal@Example.org', 'N'), ('bjoern', NULL, 'B');
--> INSERT 0 4
INSERT INTO people VALUES ('tom', 'x', 'again');
--> ERROR 23505: duplicate key value violates unique constraint "people_pkey"
--> DETAIL: Key (nick)=(tom) already exists.
INSERT INTO people VALUES ('Tim', 'tom@EXAMPLE.org', 'again');
--> ERROR 23505: duplicate key value violates unique constraint "people_mail_key"
--> DETAIL: Key (mail)=(tom@EXAMPLE.org) already exists.
SELECT * FROM people WHERE nick = 'larry' OR mail = 'neal@example.org' ORDER BY nick;
--> nick | mail | note
--> Larry | larry@example.org | L
--> NEAL | Neal@Example.org | N
SELECT * FROM people ORDER BY nick DESC;
--> nick | mail | note
--> Tom | TOM@example.org | T
--> NEAL | Neal@Example.org | N
--> Larry | larry@example.org | L
--> bjoern | NULL | B
SELECT nick FROM people WHERE nick IN ('TOM', 'neal') ORDER BY nick;
--> nick
--> NEAL
--> Tom
SELECT nick FROM people WHERE nick = 'larry'::text;
--> nick
SELECT nick FROM people WHERE nick = 'larry'::varchar;
--> nick
SELECT nick FROM people WHERE nick > 'M' ORDER BY nick;
--> nick
--> NEAL
--> Tom
SELECT nick FROM people WHERE nick LIKE 'l%' OR nick ILIKE 'n%' OR nick ~ '^t' ORDER BY nick;
--> nick
--> Larry
--> NEAL
--> Tom
SELECT nick FROM people WHERE nick NOT LIKE 'l%' AND nick !~ '^t' ORDER BY nick;
--> nick
--> bjoern
--> NEAL
SELECT nick, note || nick, nick || '!', length(nick), upper(nick), lower(nick), left(nick, 2), substr(nick, 2) FROM people ORDER BY nick;
--> nick | ?column? | ?column? | length | upper | lower | left | substr
--> bjoern | Bbjoern | bjoern! | 6 | BJOERN | bjoern | bj | joern
--> Larry | LLarry | Larry! | 5 | LARRY | larry | La | arry
--> NEAL | NNEAL | NEAL! | 4 | NEAL | neal | NE | EAL
--> Tom | TTom | Tom! | 3 | TOM | tom | To | om
SELECT min(nick), max(nick), count(DISTINCT nick), string_agg(nick, ',' ORDER BY note) FROM people;
--> min | max | count | string_agg
--> bjoern | Tom | 4 | bjoern,Larry,NEAL,Tom
SELECT 'A'::citext = 'a', 'A'::citext = 'a'::text, 'A'::citext <> 'a', 'a'::citext < 'B', sign(citext_cmp('a', 'B')), 'AbC'::citext::text, 'abc'::text::citext, 'x '::char(3)::citext, 'ABC'::citext::varchar(2), pg_typeof('x'::citext), true::citext;
--> ?column? | ?column? | ?column? | ?column? | sign | text | citext | citext | varchar | pg_typeof | citext
--> t | f | f | t | -1 | AbC | abc | x | AB | citext | true
SELECT k, count(*) FROM (VALUES ('a'::citext), ('A'), ('b')) v (k) GROUP BY k ORDER BY k;
--> k | count
--> a | 2
--> b | 1
SELECT ARRAY['A'::citext, 'b'], 'B' = ANY (ARRAY['A'::citext, 'b']), '{a,B}'::citext[] @> '{A}';
--> array | ?column? | ?column?
--> {A,b} | t | t
SELECT replace('AbcABC'::citext, 'b', 'x'), strpos('AbcABC'::citext, 'B'), split_part('aXbxc'::citext, 'x', 2), translate('abcABC'::citext, 'ab', 'xy');
--> replace | strpos | split_part | translate
--> AxcAxC | 2 | b | xycxyC
SELECT regexp_replace('AbcABC'::citext, 'b', 'x', 'g'), regexp_split_to_array('aXbxc'::citext, 'x'), regexp_match('foobar'::citext, 'O+'), regexp_matches('foobar'::citext, 'O+');
--> regexp_replace | regexp_split_to_array | regexp_match | regexp_matches
--> AxcAxC | {a,b,c} | {oo} | {oo}
SELECT p.nick FROM people p JOIN (VALUES ('LARRY'::citext), ('x')) v (n) ON v.n = p.nick;
--> nick
--> Larry
\d people
-->               Table "public.people"
-->  Column |  Type  | Collation | Nullable | Default
--> --------+--------+-----------+----------+---------
-->  nick   | citext |           | not null |
-->  mail   | citext |           |          |
-->  note   | text   |           |          |
--> Indexes:
-->     "people_pkey" PRIMARY KEY, btree (nick)
-->     "people_mail_key" UNIQUE CONSTRAINT, btree (mail)
SELECT typname, typcategory, typispreferred, typcollation FROM pg_type WHERE typname IN ('citext', '_citext') ORDER BY 1;
--> typname | typcategory | typispreferred | typcollation
--> _citext | A | f | 100
--> citext | S | f | 100
DROP TABLE people;
--> DROP TABLE
SELECT to_jsonb('A'::citext), to_jsonb('(1,2)'::point), to_jsonb('a b'::tsvector), json_build_object('k', 'a & b'::tsquery), row_to_json(r) FROM (SELECT '(1,2)'::point AS p, 'x'::citext AS c) r;
--> to_jsonb | to_jsonb | to_jsonb | json_build_object | row_to_json
--> "A" | "(1,2)" | "'a' 'b'" | {"k" : "'a' & 'b'"} | {"p":"(1,2)","c":"x"}
CREATE TABLE m (p point, c citext, v tsvector, q tsquery, ps point[], cs citext[]);
--> CREATE TABLE
INSERT INTO m VALUES ('(1,2)', 'Ab', 'a:1 b', 'a & b', '{"(1,2)"}', '{x,Y}'), (NULL, NULL, NULL, NULL, NULL, NULL);
--> INSERT 0 2
COPY m TO STDOUT;
--> "(1,2)\tAb\t'a':1 'b'\t'a' & 'b'\t{\"(1,2)\"}\t{x,Y}\n"
--> "\\N\t\\N\t\\N\t\\N\t\\N\t\\N\n"
--> COPY 2
COPY m TO STDOUT WITH CSV;
--> "\"(1,2)\",Ab,'a':1 'b','a' & 'b',\"{\"\"(1,2)\"\"}\",\"{x,Y}\"\n"
--> ",,,,,\n"
--> COPY 2
SELECT * FROM m WHERE cs @> '{y}';
--> p | c | v | q | ps | cs
--> (1,2) | Ab | 'a':1 'b' | 'a' & 'b' | {"(1,2)"} | {x,Y}
SELECT * FROM m WHERE v = 'b a:1'::tsvector AND q = 'a & b' AND p ~= '(1,2)';
--> p | c | v | q | ps | cs
--> (1,2) | Ab | 'a':1 'b' | 'a' & 'b' | {"(1,2)"} | {x,Y}
SELECT c, count(*) FROM (SELECT c FROM m UNION ALL SELECT 'AB') x GROUP BY c ORDER BY c;
--> c | count
--> Ab | 2
--> NULL | 1
SELECT DISTINCT v FROM (SELECT v FROM m UNION ALL SELECT 'b a:1') x ORDER BY v;
--> v
--> 'a':1 'b'
--> NULL
SELECT c FROM m UNION SELECT 'aB' ORDER BY 1;
--> c
--> Ab
--> NULL
SELECT a.c FROM m a JOIN m b USING (c);
--> c
--> Ab
SELECT a.v FROM m a JOIN m b ON a.v = b.v;
--> v
--> 'a':1 'b'
SELECT lower(c), upper(c), c::text = 'ab', initcap(c), c || 'x', concat(c, 'y'), coalesce(c, 'z'), greatest(c, 'AC'), nullif(c, 'AB') FROM m;
--> lower | upper | ?column? | initcap | ?column? | concat | coalesce | greatest | nullif
--> ab | AB | f | Ab | Abx | Aby | Ab | AC | NULL
--> NULL | NULL | NULL | NULL | NULL | y | z | AC | NULL
SELECT CASE c WHEN 'ab' THEN 1 ELSE 2 END, c IN ('AB', 'x'), c = ANY ('{AB}'), c BETWEEN 'AA' AND 'ac', c IS DISTINCT FROM 'AB', c LIKE 'aB', c SIMILAR TO 'AB' FROM m;
--> case | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 1 | t | t | t | f | t | t
--> 2 | NULL | NULL | NULL | t | NULL | NULL
SELECT format('%s %L', c, p), length(c), md5(c), trim(c), substring(c from 1 for 1), position('B' in c) FROM m WHERE c IS NOT NULL;
--> format | length | md5 | btrim | substring | position
--> Ab '(1,2)' | 2 | 0e4c46df226b9c0cb391311c54f28efe | Ab | A | 0
CREATE INDEX ON m (c);
--> CREATE INDEX
CREATE INDEX ON m (v);
--> CREATE INDEX
CREATE INDEX ON m (lower(c));
--> CREATE INDEX
SELECT c FROM m ORDER BY c USING <;
--> c
--> Ab
--> NULL
SELECT max(c), min(c), array_agg(c ORDER BY c), count(DISTINCT c) FROM m;
--> max | min | array_agg | count
--> Ab | Ab | {Ab,NULL} | 1
SELECT row_number() OVER (ORDER BY c), rank() OVER (ORDER BY v) FROM m;
--> row_number | rank
--> 1 | 1
--> 2 | 2
PREPARE a(citext, point, tsquery) AS SELECT c, p FROM m WHERE c = $1 AND p ~= $2 AND v @@ $3;
--> PREPARE
EXECUTE a('AB', '(1,2)', 'b');
--> c | p
--> Ab | (1,2)
SELECT * FROM unnest('{a,B}'::citext[]) WITH ORDINALITY;
--> unnest | ordinality
--> a | 1
--> B | 2
SELECT 'a'::citext::char(3), 'a'::varchar(1)::citext, 'a'::name::citext, 'abc'::citext::bytea;
--> bpchar | citext | citext | bytea
--> "a  " | a | a | \x616263
SELECT 1::citext;
--> citext
--> 1
SELECT 'x'::citext = 1;
--> ERROR 42883 at 20: operator does not exist: citext = integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT '(1,2)'::point || 'x', '(1,2)'::point::box::polygon::circle;
--> ?column? | circle
--> (1,2)x | <(1,2),0>
ALTER TABLE m ADD COLUMN t text DEFAULT 'QQ';
--> ALTER TABLE
ALTER TABLE m ALTER COLUMN t TYPE citext;
--> ALTER TABLE
SELECT t = 'qq' FROM m;
--> ?column?
--> t
--> t
ALTER TABLE m ALTER COLUMN t TYPE point;
--> ERROR 42804: column "t" cannot be cast automatically to type point
--> HINT: You might need to specify "USING t::point".
CREATE TABLE f (c citext REFERENCES m (c));
--> ERROR 42830: there is no unique constraint matching given keys for referenced table "m"
CREATE UNIQUE INDEX mc ON m (c);
--> CREATE INDEX
CREATE TABLE f (c citext REFERENCES m (c));
--> CREATE TABLE
INSERT INTO f VALUES ('AB');
--> INSERT 0 1
INSERT INTO f VALUES ('zz');
--> ERROR 23503: insert or update on table "f" violates foreign key constraint "f_c_fkey"
--> DETAIL: Key (c)=(zz) is not present in table "m".
UPDATE m SET c = 'AB' WHERE c = 'ab';
--> UPDATE 1
SELECT * FROM f;
--> c
--> AB
INSERT INTO m (c) VALUES ('aB') ON CONFLICT (c) DO UPDATE SET c = excluded.c || '!' RETURNING c;
--> ERROR 23503: update or delete on table "m" violates foreign key constraint "f_c_fkey" on table "f"
--> DETAIL: Key (c)=(AB) is still referenced from table "f".
DROP TABLE f, m;
--> DROP TABLE
DROP EXTENSION citext;
--> DROP EXTENSION
SELECT similarity('word', 'two words'), word_similarity('word', 'two words'), strict_word_similarity('word', 'two words'), show_trgm('Two words, 12'), similarity('', ''), similarity('a', 'b');
--> similarity | word_similarity | strict_word_similarity | show_trgm | similarity | similarity
--> 0.36363637 | 0.8 | 0.5714286 | {"  1","  t","  w"," 12"," tw"," wo","12 ","ds ",ord,rds,two,"wo ",wor} | 0 | 0
SELECT 'word' % 'words', 'word' <% 'two words', 'two words' %> 'word', 'word' <<% 'two words', 'two words' %>> 'word', 'word' <-> 'words', 'word' <<-> 'two words', 'two words' <->> 'word', 'word' <<<-> 'two words', 'two words' <->>> 'word';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t | 0.4285714 | 0.19999999 | 0.19999999 | 0.4285714 | 0.4285714
SELECT show_limit();
--> show_limit
--> 0.3
SET pg_trgm.similarity_threshold = 0.9;
--> SET
SELECT 'word' % 'words', show_limit(), set_limit(0.2), 'word' % 'two words';
--> ?column? | show_limit | set_limit | ?column?
--> f | 0.9 | 0.2 | t
SET pg_trgm.similarity_threshold = 2;
--> ERROR 22023: 2 is outside the valid range for parameter "pg_trgm.similarity_threshold" (0 .. 1)
SELECT w, similarity(w, 'Postgres') AS s FROM (VALUES ('postgresql'), ('progress'), ('oracle'), ('Post'), (NULL)) v (w) ORDER BY s DESC NULLS LAST, w;
--> w | s
--> postgresql | 0.6666667
--> Post | 0.4
--> progress | 0.2
--> oracle | 0
--> NULL | NULL
DROP EXTENSION pg_trgm;
--> DROP EXTENSION
DROP EXTENSION pg_trgm;
--> ERROR 42704: extension "pg_trgm" does not exist
DROP EXTENSION IF EXISTS pg_trgm;
--> NOTICE: extension "pg_trgm" does not exist, skipping
--> DROP EXTENSION
CREATE EXTENSION "uuid-ossp";
--> CREATE EXTENSION
SELECT uuid_nil(), uuid_ns_dns(), uuid_ns_url(), uuid_ns_oid(), uuid_ns_x500(), uuid_generate_v3(uuid_ns_dns(), 'example.org'), uuid_generate_v5(uuid_ns_url(), 'https://example.org');
--> uuid_nil | uuid_ns_dns | uuid_ns_url | uuid_ns_oid | uuid_ns_x500 | uuid_generate_v3 | uuid_generate_v5
--> 00000000-0000-0000-0000-000000000000 | 6ba7b810-9dad-11d1-80b4-00c04fd430c8 | 6ba7b811-9dad-11d1-80b4-00c04fd430c8 | 6ba7b812-9dad-11d1-80b4-00c04fd430c8 | 6ba7b814-9dad-11d1-80b4-00c04fd430c8 | 04738bdf-b25a-3829-a801-b21a1d25095b | 0d092af3-c9f8-531f-9cc3-9db40a0750ef
SELECT uuid_generate_v1() <> uuid_generate_v1(), uuid_generate_v1mc()::text LIKE '________-____-1___%', uuid_generate_v4()::text LIKE '________-____-4___%';
--> ?column? | ?column? | ?column?
--> t | t | t
