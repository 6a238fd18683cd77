-- tsvector and tsquery.
SELECT $$a 'b c':3 d\ e:4b,2 '\\x''y' a:7,1A$$::tsvector, ''::tsvector, 'b a:99999 a'::tsvector;
SELECT 'a:0'::tsvector;
SELECT 'a:1x'::tsvector;
SELECT $$'a$$::tsvector;
SELECT $$a\$$::tsvector;
SELECT 'a & b | !c'::tsquery, '(a|b) & !(c <-> d:*AB)'::tsquery, 'a <3> b:c'::tsquery, $$'a b' & \&$$::tsquery;
SELECT to_tsquery('');
SELECT 'a b'::tsquery;
SELECT 'a &'::tsquery;
SELECT 'a <99999> b'::tsquery;
SELECT 'a <-> b'::tsquery || 'c', 'a'::tsquery && 'b | c', !!('a & b'::tsquery), 'a'::tsquery <-> 'b', tsquery_phrase('a', 'b', 5), 'a & b'::tsquery @> 'a', 'a'::tsquery <@ 'b | a';
SELECT 'a:1 b:2A'::tsvector || 'b:1 c:2'::tsvector, 'a:1 b:2' @@ 'a <-> b'::tsquery, 'a b'::tsvector @@ 'a & !c', 'c:1A'::tsvector @@ 'c:b', 'cats running' @@ 'cat & run', 'abc'::tsvector @@ 'ab:*';
SELECT to_tsvector('The quick brown foxes jumped over 12 lazy dogs at www.example.com/index.html'), to_tsvector('simple', 'The Quick-Brown fox''s e-mail: a.b@example.org, 1.5e3');
SELECT to_tsvector('german', 'Die Häuser der Städte'), to_tsvector('russian', 'красивые дома and houses'), to_tsvector('french', 'les chevaux mangent');
SELECT to_tsvector('klingon', 'x');
SELECT to_tsquery('Fat & !Rats:A'), to_tsquery('english', 'the <-> cats'), plainto_tsquery('The Fat Rats'), phraseto_tsquery('cat in the hat'), websearch_to_tsquery('"supernovae stars" -crab or the pulsar');
SELECT to_tsquery('the & of');
SELECT length('a b c:1'::tsvector), strip('a:1 b:2A'), setweight('a:1 b:2,3A', 'B'), setweight('a:1 b:2', 'c', '{b,x}'), ts_delete('a b c', 'b'), ts_delete('a b c', '{a,c}'::text[]), ts_filter('a:1A b:2 c:3B', '{a,b}');
-- The wording of this error differs between minor versions.
\set VERBOSITY sqlstate
SELECT setweight('a:1', 'x');
\set VERBOSITY default
SELECT ts_filter('a:1', '{x}');
SELECT tsvector_to_array('b a:1'), array_to_tsvector('{b,a,b}'), numnode('a & !b'), querytree('a & !b'), querytree('!a'), ts_rewrite('a & b', 'a', 'c|d'), ts_rewrite('a & b & c', 'c & a', 'x');
SELECT array_to_tsvector('{a,NULL}');
SELECT * FROM unnest('a:1,2B b'::tsvector);
SELECT * FROM ts_parse('default', 'foo-bar <b>x</b> http://a.org/b?c=d &amp; -1.5 /usr/lib');
SELECT * FROM ts_debug('english', 'The cats-eye 5');
SELECT ts_lexize('english_stem', 'stars'), ts_lexize('english_stem', 'a'), get_current_ts_config();
SELECT ts_rank('a:1 b:3A', 'a & b'), ts_rank('{0.1,0.2,0.4,1}', 'a:1 b:3A'::tsvector, 'a | b'::tsquery, 2), ts_rank_cd('a:1 b:3 a:5', 'a & b'), ts_rank_cd('a:1 b:3A', 'a <2> b', 32);
SELECT ts_headline('The most common type of search is to find all documents containing given query terms and return them in order of their similarity to the query.', to_tsquery('query & similarity')),
    ts_headline('a cat and a dog', 'dog'::tsquery, 'StartSel=<, StopSel=>, MinWords=1, MaxWords=3'), ts_headline('{"a": "the cats", "b": [1]}'::jsonb, to_tsquery('cat'));
SELECT ts_headline('a', 'a'::tsquery, 'Nothing=1');
SELECT to_tsvector('english', '{"a": "the cats", "b": [1, "dogs"]}'::json), jsonb_to_tsvector('english', '{"a": "cats", "b": [1, true]}', '["numeric", "key"]');
SELECT jsonb_to_tsvector('english', '{}', '"none"');
CREATE TABLE articles (id int PRIMARY KEY, title text, body text, words tsvector GENERATED ALWAYS AS (setweight(to_tsvector('english', coalesce(title, '')), 'A') || to_tsvector('english', coalesce(body, ''))) STORED);
INSERT INTO articles VALUES (1, 'Databases', 'A database stores rows.'), (2, 'Rows of trees', 'Trees grow in rows; databases don''t grow there.'), (3, NULL, 'Nothing');
SELECT id, words FROM articles ORDER BY id;
SELECT id, ts_rank(words, q) FROM articles, to_tsquery('english', 'database & row') AS q WHERE words @@ q ORDER BY 2 DESC, 1;
SELECT words FROM articles ORDER BY words;
CREATE INDEX articles_words ON articles (words);
SELECT id FROM articles WHERE words = to_tsvector('english', 'Nothing') OR words @@ 'noth'::tsquery;
CREATE TABLE searches (q tsquery PRIMARY KEY, v tsvector UNIQUE);
INSERT INTO searches VALUES ('a & b', 'a:1 b'), ('a', 'a'), ('a | b', 'b');
INSERT INTO searches VALUES ('a&b', NULL);
SELECT * FROM searches ORDER BY q;
SELECT v, count(*) FROM searches GROUP BY v ORDER BY v;
\d articles
SELECT DISTINCT v FROM (VALUES ('a b'::tsvector), ('b a')) AS t (v);
SELECT '{"a b",c}'::tsvector[], pg_typeof('a'::tsquery), 'a'::text::tsvector, 'a b'::tsvector::text;
SELECT typname, typlen, typcategory, typstorage FROM pg_type WHERE typname IN ('tsvector', 'tsquery', '_tsvector') ORDER BY oid;
SELECT cfgname FROM pg_ts_config WHERE cfgname LIKE 's%' AND cfgname <> 'serbian' ORDER BY 1;
SET default_text_search_config = 'simple';
SELECT to_tsvector('the cats'), to_tsquery('the');
SHOW default_text_search_config;
SET default_text_search_config = 'klingon';
SELECT 'a b'::tsvector @@ ANY ('{c,b}'), 'a b'::tsvector @@ ALL ('{c,b}'), 'a b'::tsvector @@ ANY (ARRAY['c', 'd & a']::tsquery[]);
