-- tsvector and tsquery.
SELECT $$a 'b c':3 d\ e:4b,2 '\\x''y' a:7,1A$$::tsvector, ''::tsvector, 'b a:99999 a'::tsvector;
--> tsvector | tsvector | tsvector
--> '\\x''y' 'a':1A,7 'b c':3 'd e':2,4B | "" | 'a':16383 'b'
SELECT 'a:0'::tsvector;
--> ERROR 42601 at 8: wrong position info in tsvector: "a:0"
SELECT 'a:1x'::tsvector;
--> ERROR 42601 at 8: syntax error in tsvector: "a:1x"
SELECT $$'a$$::tsvector;
--> ERROR 42601 at 8: syntax error in tsvector: "'a"
SELECT $$a\$$::tsvector;
--> ERROR 42601 at 8: there is no escaped character: "a\"
SELECT 'a & b | !c'::tsquery, '(a|b) & !(c <-> d:*AB)'::tsquery, 'a <3> b:c'::tsquery, $$'a b' & \&$$::tsquery;
--> tsquery | tsquery | tsquery | tsquery
--> 'a' & 'b' | !'c' | ( 'a' | 'b' ) & !( 'c' <-> 'd':*AB ) | 'a' <3> 'b':C | 'a b' & '&'
SELECT to_tsquery('');
--> NOTICE: text-search query doesn't contain lexemes: ""
--> to_tsquery
--> ""
SELECT 'a b'::tsquery;
--> ERROR 42601 at 8: syntax error in tsquery: "a b"
SELECT 'a &'::tsquery;
--> ERROR 42601 at 8: no operand in tsquery: "a &"
SELECT 'a <99999> b'::tsquery;
--> ERROR 22023 at 8: distance in phrase operator must be an integer value between zero and 16384 inclusive
SELECT 'a <-> b'::tsquery || 'c', 'a'::tsquery && 'b | c', !!('a & b'::tsquery), 'a'::tsquery <-> 'b', tsquery_phrase('a', 'b', 5), 'a & b'::tsquery @> 'a', 'a'::tsquery <@ 'b | a';
--> ?column? | ?column? | ?column? | ?column? | tsquery_phrase | ?column? | ?column?
--> 'a' <-> 'b' | 'c' | 'a' & ( 'b' | 'c' ) | !( 'a' & 'b' ) | 'a' <-> 'b' | 'a' <5> 'b' | t | t
SELECT 'a:1 b:2A'::tsvector || 'b:1 c:2'::tsvector, 'a:1 b:2' @@ 'a <-> b'::tsquery, 'a b'::tsvector @@ 'a & !c', 'c:1A'::tsvector @@ 'c:b', 'cats running' @@ 'cat & run', 'abc'::tsvector @@ 'ab:*';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 'a':1 'b':2A,3 'c':4 | f | t | f | t | t
SELECT to_tsvector('The quick brown foxes jumped over 12 lazy dogs at www.example.com/index.html'), to_tsvector('simple', 'The Quick-Brown fox''s e-mail: a.b@example.org, 1.5e3');
--> to_tsvector | to_tsvector
--> '/index.html':13 '12':7 'brown':3 'dog':9 'fox':4 'jump':5 'lazi':8 'quick':2 'www.example.com':12 'www.example.com/index.html':11 | '1.5e3':11 'a.b@example.org':10 'brown':4 'e':8 'e-mail':7 'fox':5 'mail':9 'quick':3 'quick-brown':2 's':6 'the':1
SELECT to_tsvector('german', 'Die Häuser der Städte'), to_tsvector('russian', 'красивые дома and houses'), to_tsvector('french', 'les chevaux mangent');
--> to_tsvector | to_tsvector | to_tsvector
--> 'haus':2 'stadt':4 | 'hous':4 'дом':2 'красив':1 | 'cheval':2 'le':1 'mangent':3
SELECT to_tsvector('klingon', 'x');
--> ERROR 42704 at 20: text search configuration "klingon" does not exist
SELECT to_tsquery('Fat & !Rats:A'), to_tsquery('english', 'the <-> cats'), plainto_tsquery('The Fat Rats'), phraseto_tsquery('cat in the hat'), websearch_to_tsquery('"supernovae stars" -crab or the pulsar');
--> to_tsquery | to_tsquery | plainto_tsquery | phraseto_tsquery | websearch_to_tsquery
--> 'fat' & !'rat':A | 'cat' | 'fat' & 'rat' | 'cat' <3> 'hat' | 'supernova' <-> 'star' & !'crab' | 'pulsar'
SELECT to_tsquery('the & of');
--> NOTICE: text-search query contains only stop words or doesn't contain lexemes, ignored
--> to_tsquery
--> ""
SELECT length('a b c:1'::tsvector), strip('a:1 b:2A'), setweight('a:1 b:2,3A', 'B'), setweight('a:1 b:2', 'c', '{b,x}'), ts_delete('a b c', 'b'), ts_delete('a b c', '{a,c}'::text[]), ts_filter('a:1A b:2 c:3B', '{a,b}');
--> length | strip | setweight | setweight | ts_delete | ts_delete | ts_filter
--> 3 | 'a' 'b' | 'a':1B 'b':2B,3B | 'a':1 'b':2C | 'a' 'c' | 'b' | 'a':1A 'c':3B
SELECT ts_filter('a:1', '{x}');
--> ERROR 22023: unrecognized weight: "x"
SELECT tsvector_to_array('b a:1'), array_to_tsvector('{b,a,b}'), numnode('a & !b'), querytree('a & !b'), querytree('!a'), ts_rewrite('a & b', 'a', 'c|d'), ts_rewrite('a & b & c', 'c & a', 'x');
--> tsvector_to_array | array_to_tsvector | numnode | querytree | querytree | ts_rewrite | ts_rewrite
--> {a,b} | 'a' 'b' | 4 | 'a' | T | 'b' & ( 'c' | 'd' ) | 'b' & 'x'
SELECT array_to_tsvector('{a,NULL}');
--> ERROR 22004: lexeme array may not contain nulls
SELECT * FROM unnest('a:1,2B b'::tsvector);
--> lexeme | positions | weights
--> a | {1,2} | {D,B}
--> b | NULL | NULL
SELECT * FROM ts_parse('default', 'foo-bar <b>x</b> http://a.org/b?c=d &amp; -1.5 /usr/lib');
--> tokid | token
--> 16 | foo-bar
--> 11 | foo
--> 12 | -
--> 11 | bar
--> 12 | " "
--> 13 | <b>
--> 1 | x
--> 13 | </b>
--> 12 | " "
--> 14 | http://
--> 5 | a.org/b?c=d
--> 6 | a.org
--> 18 | /b?c=d
--> 12 | " "
--> 23 | &amp;
--> 12 | " "
--> 20 | -1.5
--> 12 | " "
--> 19 | /usr/lib
SELECT * FROM ts_debug('english', 'The cats-eye 5');
--> alias | description | token | dictionaries | dictionary | lexemes
--> asciiword | Word, all ASCII | The | {english_stem} | english_stem | {}
--> blank | Space symbols | " " | {} | NULL | NULL
--> asciihword | Hyphenated word, all ASCII | cats-eye | {english_stem} | english_stem | {cats-ey}
--> hword_asciipart | Hyphenated word part, all ASCII | cats | {english_stem} | english_stem | {cat}
--> blank | Space symbols | - | {} | NULL | NULL
--> hword_asciipart | Hyphenated word part, all ASCII | eye | {english_stem} | english_stem | {eye}
--> blank | Space symbols | " " | {} | NULL | NULL
--> uint | Unsigned integer | 5 | {simple} | simple | {5}
SELECT ts_lexize('english_stem', 'stars'), ts_lexize('english_stem', 'a'), get_current_ts_config();
--> ts_lexize | ts_lexize | get_current_ts_config
--> {star} | {} | english
SELECT ts_rank('a:1 b:3A', 'a & b'), ts_rank('{0.1,0.2,0.4,1}', 'a:1 b:3A'::tsvector, 'a | b'::tsquery, 2), ts_rank_cd('a:1 b:3 a:5', 'a & b'), ts_rank_cd('a:1 b:3A', 'a <2> b', 32);
--> ts_rank | ts_rank | ts_rank_cd | ts_rank_cd
--> 0.31148705 | 0.16717996 | 0.1 | 0.083333336
SELECT ts_headline('The most common type of search is to find all documents containing given query terms and return them in order of their similarity to the query.', to_tsquery('query & similarity')),
    ts_headline('a cat and a dog', 'dog'::tsquery, 'StartSel=<, StopSel=>, MinWords=1, MaxWords=3'), ts_headline('{"a": "the cats", "b": [1]}'::jsonb, to_tsquery('cat'));
--> ts_headline | ts_headline | ts_headline
--> containing given <b>query</b> terms and return them in order of their <b>similarity</b> to the <b>query</b>. | <dog> | {"a": "the <b>cats</b>", "b": [1]}
SELECT ts_headline('a', 'a'::tsquery, 'Nothing=1');
--> ERROR 22023: unrecognized headline parameter: "Nothing"
SELECT to_tsvector('english', '{"a": "the cats", "b": [1, "dogs"]}'::json), jsonb_to_tsvector('english', '{"a": "cats", "b": [1, true]}', '["numeric", "key"]');
--> to_tsvector | jsonb_to_tsvector
--> 'cat':2 'dog':4 | '1':4 'b':2
SELECT jsonb_to_tsvector('english', '{}', '"none"');
--> ERROR 22023: wrong flag in flag array: "none"
--> HINT: Possible values are: "string", "numeric", "boolean", "key", and "all".
CREATE TABLE articles (id int PRIMARY KEY, title text, body text, words tsvector GENERATED ALWAYS AS (setweight(to_tsvector('english', coalesce(title, '')), 'A') || to_tsvector('english', coalesce(body, ''))) STORED);
--> CREATE TABLE
INSERT INTO articles VALUES (1, 'Databases', 'A database stores rows.'), (2, 'Rows of trees', 'Trees grow in rows; databases don''t grow there.'), (3, NULL, 'Nothing');
--> INSERT 0 3
SELECT id, words FROM articles ORDER BY id;
--> id | words
--> 1 | 'databas':1A,3 'row':5 'store':4
--> 2 | 'databas':8 'grow':5,11 'row':1A,7 'tree':3A,4
--> 3 | 'noth':1
SELECT id, ts_rank(words, q) FROM articles, to_tsquery('english', 'database & row') AS q WHERE words @@ q ORDER BY 2 DESC, 1;
--> id | ts_rank
--> 1 | 0.37001866
--> 2 | 0.3160391
SELECT words FROM articles ORDER BY words;
--> words
--> 'noth':1
--> 'databas':1A,3 'row':5 'store':4
--> 'databas':8 'grow':5,11 'row':1A,7 'tree':3A,4
CREATE INDEX articles_words ON articles (words);
--> CREATE INDEX
SELECT id FROM articles WHERE words = to_tsvector('english', 'Nothing') OR words @@ 'noth'::tsquery;
--> id
--> 3
CREATE TABLE searches (q tsquery PRIMARY KEY, v tsvector UNIQUE);
--> CREATE TABLE
INSERT INTO searches VALUES ('a & b', 'a:1 b'), ('a', 'a'), ('a | b', 'b');
--> INSERT 0 3
INSERT INTO searches VALUES ('a&b', NULL);
--> ERROR 23505: duplicate key value violates unique constraint "searches_pkey"
--> DETAIL: Key (q)=('a' & 'b') already exists.
SELECT * FROM searches ORDER BY q;
--> q | v
--> 'a' | 'a'
--> 'a' | 'b' | 'b'
--> 'a' & 'b' | 'a':1 'b'
SELECT v, count(*) FROM searches GROUP BY v ORDER BY v;
--> v | count
--> 'a' | 1
--> 'b' | 1
--> 'a':1 'b' | 1
\d articles
-->                                                                                                    Table "public.articles"
-->  Column |   Type   | Collation | Nullable |                                                                                     Default
--> --------+----------+-----------+----------+----------------------------------------------------------------------------------------------------------------------------------------------------------------------------------
-->  id     | integer  |           | not null |
-->  title  | text     |           |          |
-->  body   | text     |           |          |
-->  words  | tsvector |           |          | generated always as (setweight(to_tsvector('english'::regconfig, COALESCE(title, ''::text)), 'A'::"char") || to_tsvector('english'::regconfig, COALESCE(body, ''::text))) stored
--> Indexes:
-->     "articles_pkey" PRIMARY KEY, btree (id)
-->     "articles_words" btree (words)
SELECT DISTINCT v FROM (VALUES ('a b'::tsvector), ('b a')) AS t (v);
--> v
--> 'a' 'b'
SELECT '{"a b",c}'::tsvector[], pg_typeof('a'::tsquery), 'a'::text::tsvector, 'a b'::tsvector::text;
--> tsvector | pg_typeof | tsvector | text
--> {"'a' 'b'",'c'} | tsquery | 'a' | 'a' 'b'
SELECT typname, typlen, typcategory, typstorage FROM pg_type WHERE typname IN ('tsvector', 'tsquery', '_tsvector') ORDER BY oid;
--> typname | typlen | typcategory | typstorage
--> tsvector | -1 | U | x
--> tsquery | -1 | U | p
--> _tsvector | -1 | A | x
SELECT cfgname FROM pg_ts_config WHERE cfgname LIKE 's%' AND cfgname <> 'serbian' ORDER BY 1;
--> cfgname
--> simple
--> spanish
--> swedish
SET default_text_search_config = 'simple';
--> SET
SELECT to_tsvector('the cats'), to_tsquery('the');
--> to_tsvector | to_tsquery
--> 'cats':2 'the':1 | 'the'
SHOW default_text_search_config;
--> default_text_search_config
--> pg_catalog.simple
--> SHOW
SET default_text_search_config = 'klingon';
--> ERROR 22023: invalid value for parameter "default_text_search_config": "klingon"
SELECT 'a b'::tsvector @@ ANY ('{c,b}'), 'a b'::tsvector @@ ALL ('{c,b}'), 'a b'::tsvector @@ ANY (ARRAY['c', 'd & a']::tsquery[]);
--> ?column? | ?column? | ?column?
--> t | f | f
