-- The xml type, its constructors and XPath.
CREATE TABLE pages (id int PRIMARY KEY, body xml);
INSERT INTO pages VALUES (1, '<?xml version="1.0" encoding="UTF-8"?><list kind="a&amp;b"><item n="1">one</item><!--x--><item n="2">t<b>w</b>o &lt;</item><?go now?></list>'),
    (2, 'text <and/> more'), (3, NULL), (4, '<?xml version="1.0" standalone="yes"?><e/>');
ANALYZE pages;
SELECT id, body, body::text, body IS DOCUMENT, body IS NOT DOCUMENT FROM pages ORDER BY id;
SELECT xmlagg(body ORDER BY id DESC), xmlagg(body) FILTER (WHERE id = 3) FROM pages WHERE id > 1;
SELECT path, xpath(path, body), xpath_exists(path, body) FROM pages,
    unnest(ARRAY['/list/item', '//item[@n = 2]/text()', '/list/@kind', 'count(//item) div 4', 'string(//item[last()])', '//none', '1 > 2', '//comment()', '//b/..', 'name(/*)', '/*']) AS path WHERE id = 1;
SELECT xpath('//n:b', '<p:a xmlns:p="urn:p" xmlns="urn:d"><p:b x="1"><c/></p:b><b/></p:a>', '{{n,urn:p}}'), xmlexists('//b' PASSING BY VALUE '<a><b/></a>');
SELECT xmlelement(NAME row, xmlattributes(id, 'a"<b' AS "odd name", NULL AS gone), body, ' & ', NULL, true), xmlforest(id, body AS "_x", id * 2 AS twice) FROM pages WHERE id IN (2, 3) ORDER BY id;
SELECT xmlelement(NAME e), xmlelement(NAME e, ''), xmlelement(NAME e, timestamp '2024-02-29 01:02:03', bytea 'hi', ARRAY['<', NULL]), xmlforest(NULL AS a);
SELECT xmlconcat('<a/>', NULL, 'b'), xmlconcat(NULL), xmlconcat('<?xml version="1.1" standalone="yes"?><a/>', '<?xml version="1.1" standalone="no"?><b/>');
SELECT xmlcomment('a-b'), xmlpi(NAME go), xmlpi(NAME go, '  now'), xmlpi(NAME go, NULL), xmlroot('<a/>', VERSION '1.1'), xmlroot('<a/>', VERSION NO VALUE, STANDALONE NO);
SELECT xmlparse(DOCUMENT '<!DOCTYPE a><a/>'), xmlparse(CONTENT ''), xmlserialize(CONTENT 'a<b/>' AS char(8));
SELECT t, xml_is_well_formed(t), xml_is_well_formed_document(t) FROM unnest(ARRAY['', '<a/>', '<a>', '</a>', '<a></b>', '<a/><a/>', '<a b="1" b="2"/>', '<a b=1/>', '&', '&nbsp;', '<a><![CDATA[<]]></a>', 'x<?xml version="1.0"?>']) AS t;
CREATE VIEW wrapped AS SELECT xmlelement(NAME w, xmlattributes(id), xmlconcat(body, '<z/>')), xmlserialize(CONTENT body AS text), body IS DOCUMENT AS whole FROM pages;
SELECT * FROM wrapped WHERE NOT whole;
SELECT body FROM pages ORDER BY body;
CREATE INDEX ON pages (body);
SELECT xmlcomment('a-');
SELECT xmlpi(NAME xml);
SELECT xmlpi(NAME go, '?>');
SELECT xmlelement(NAME e, xmlattributes(1));
SELECT xmlelement(NAME e, xmlattributes(1 AS a, 2 AS a));
SELECT xmlserialize(DOCUMENT 'a' AS text);
SELECT xpath('', '<a/>', '{}');
SELECT xpath('a', '<a/>', '{a}');
\set VERBOSITY terse
SELECT xml '<a>';
SELECT xpath('a', 'a');
SET xmloption = document;
SET xmlbinary = hex;
SELECT xml 'a';
SELECT xmlelement(NAME e, bytea 'hi?');
