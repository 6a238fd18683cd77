-- The xml type, its constructors and XPath.
CREATE TABLE pages (id int PRIMARY KEY, body xml);
--> CREATE TABLE
INSERT INTO pages VALUES (1, '<?xml version="1.0" encoding="UTF-8"?><list kind="a&amp;b"><item n="1">one</item><!--x--><item n="2">t<b>w</b>o &lt;</item><?go now?></list>'),
    (2, 'text <and/> more'), (3, NULL), (4, '<?xml version="1.0" standalone="yes"?><e/>');
--> INSERT 0 4
ANALYZE pages;
--> ANALYZE
SELECT id, body, body::text, body IS DOCUMENT, body IS NOT DOCUMENT FROM pages ORDER BY id;
--> id | body | body | ?column? | ?column?
--> 1 | <list kind="a&amp;b"><item n="1">one</item><!--x--><item n="2">t<b>w</b>o &lt;</item><?go now?></list> | <?xml version="1.0" encoding="UTF-8"?><list kind="a&amp;b"><item n="1">one</item><!--x--><item n="2">t<b>w</b>o &lt;</item><?go now?></list> | t | f
--> 2 | text <and/> more | text <and/> more | f | t
--> 3 | NULL | NULL | NULL | NULL
--> 4 | <?xml version="1.0" standalone="yes"?><e/> | <?xml version="1.0" standalone="yes"?><e/> | t | f
SELECT xmlagg(body ORDER BY id DESC), xmlagg(body) FILTER (WHERE id = 3) FROM pages WHERE id > 1;
--> xmlagg | xmlagg
--> <e/>text <and/> more | NULL
SELECT path, xpath(path, body), xpath_exists(path, body) FROM pages,
    unnest(ARRAY['/list/item', '//item[@n = 2]/text()', '/list/@kind', 'count(//item) div 4', 'string(//item[last()])', '//none', '1 > 2', '//comment()', '//b/..', 'name(/*)', '/*']) AS path WHERE id = 1;
--> path | xpath | xpath_exists
--> /list/item | {"<item n=\"1\">one</item>","<item n=\"2\">t<b>w</b>o &lt;</item>"} | t
--> //item[@n = 2]/text() | {t,"o &lt;"} | t
--> /list/@kind | {a&amp;b} | t
--> count(//item) div 4 | {0.5} | t
--> string(//item[last()]) | {"two &lt;"} | t
--> //none | {} | f
--> 1 > 2 | {false} | t
--> //comment() | {<!--x-->} | t
--> //b/.. | {"<item n=\"2\">t<b>w</b>o &lt;</item>"} | t
--> name(/*) | {list} | t
--> /* | {"<list kind=\"a&amp;b\"><item n=\"1\">one</item><!--x--><item n=\"2\">t<b>w</b>o &lt;</item><?go now?></list>"} | t
SELECT xpath('//n:b', '<p:a xmlns:p="urn:p" xmlns="urn:d"><p:b x="1"><c/></p:b><b/></p:a>', '{{n,urn:p}}'), xmlexists('//b' PASSING BY VALUE '<a><b/></a>');
--> xpath | xmlexists
--> {"<p:b xmlns:p=\"urn:p\" xmlns=\"urn:d\" x=\"1\"><c/></p:b>"} | t
SELECT xmlelement(NAME row, xmlattributes(id, 'a"<b' AS "odd name", NULL AS gone), body, ' & ', NULL, true), xmlforest(id, body AS "_x", id * 2 AS twice) FROM pages WHERE id IN (2, 3) ORDER BY id;
--> xmlelement | xmlforest
--> <row id="2" odd_x0020_name="a&quot;&lt;b">text <and/> more &amp; true</row> | <id>2</id><_x005F_x>text <and/> more</_x005F_x><twice>4</twice>
--> <row id="3" odd_x0020_name="a&quot;&lt;b"> &amp; true</row> | <id>3</id><twice>6</twice>
SELECT xmlelement(NAME e), xmlelement(NAME e, ''), xmlelement(NAME e, timestamp '2024-02-29 01:02:03', bytea 'hi', ARRAY['<', NULL]), xmlforest(NULL AS a);
--> xmlelement | xmlelement | xmlelement | xmlforest
--> <e/> | <e></e> | <e>2024-02-29T01:02:03aGk=<element>&lt;</element></e> | NULL
SELECT xmlconcat('<a/>', NULL, 'b'), xmlconcat(NULL), xmlconcat('<?xml version="1.1" standalone="yes"?><a/>', '<?xml version="1.1" standalone="no"?><b/>');
--> xmlconcat | xmlconcat | xmlconcat
--> <a/>b | NULL | <?xml version="1.1" standalone="no"?><a/><b/>
SELECT xmlcomment('a-b'), xmlpi(NAME go), xmlpi(NAME go, '  now'), xmlpi(NAME go, NULL), xmlroot('<a/>', VERSION '1.1'), xmlroot('<a/>', VERSION NO VALUE, STANDALONE NO);
--> xmlcomment | xmlpi | xmlpi | xmlpi | xmlroot | xmlroot
--> <!--a-b--> | <?go?> | <?go now?> | NULL | <?xml version="1.1"?><a/> | <?xml version="1.0" standalone="no"?><a/>
SELECT xmlparse(DOCUMENT '<!DOCTYPE a><a/>'), xmlparse(CONTENT ''), xmlserialize(CONTENT 'a<b/>' AS char(8));
--> xmlparse | xmlparse | xmlserialize
--> <!DOCTYPE a><a/> | "" | "a<b/>   "
SELECT t, xml_is_well_formed(t), xml_is_well_formed_document(t) FROM unnest(ARRAY['', '<a/>', '<a>', '</a>', '<a></b>', '<a/><a/>', '<a b="1" b="2"/>', '<a b=1/>', '&', '&nbsp;', '<a><![CDATA[<]]></a>', 'x<?xml version="1.0"?>']) AS t;
--> t | xml_is_well_formed | xml_is_well_formed_document
--> "" | t | f
--> <a/> | t | t
--> <a> | f | f
--> </a> | f | f
--> <a></b> | f | f
--> <a/><a/> | t | f
--> <a b="1" b="2"/> | f | f
--> <a b=1/> | f | f
--> & | f | f
--> &nbsp; | f | f
--> <a><![CDATA[<]]></a> | t | t
--> x<?xml version="1.0"?> | f | f
CREATE VIEW wrapped AS SELECT xmlelement(NAME w, xmlattributes(id), xmlconcat(body, '<z/>')), xmlserialize(CONTENT body AS text), body IS DOCUMENT AS whole FROM pages;
--> CREATE VIEW
SELECT * FROM wrapped WHERE NOT whole;
--> xmlelement | xmlserialize | whole
--> <w id="2">text <and/> more<z/></w> | text <and/> more | f
SELECT body FROM pages ORDER BY body;
--> ERROR 42883 at 33: could not identify an ordering operator for type xml
--> HINT: Use an explicit ordering operator or modify the query.
CREATE INDEX ON pages (body);
--> ERROR 42704: data type xml has no default operator class for access method "btree"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
SELECT xmlcomment('a-');
--> ERROR 2200S: invalid XML comment
SELECT xmlpi(NAME xml);
--> ERROR 42601: invalid XML processing instruction
--> DETAIL: XML processing instruction target name cannot be "xml".
SELECT xmlpi(NAME go, '?>');
--> ERROR 2200T: invalid XML processing instruction
--> DETAIL: XML processing instruction cannot contain "?>".
SELECT xmlelement(NAME e, xmlattributes(1));
--> ERROR 42601 at 41: unnamed XML attribute value must be a column reference
SELECT xmlelement(NAME e, xmlattributes(1 AS a, 2 AS a));
--> ERROR 42601 at 49: XML attribute name "a" appears more than once
SELECT xmlserialize(DOCUMENT 'a' AS text);
--> ERROR 2200L: not an XML document
SELECT xpath('', '<a/>', '{}');
--> ERROR 22000: empty XPath expression
SELECT xpath('a', '<a/>', '{a}');
--> ERROR 22000: invalid array for XML namespace mapping
--> DETAIL: The array must be two-dimensional with length of the second axis equal to 2.
\set VERBOSITY terse
SELECT xml '<a>';
--> ERROR 2200N at 12: invalid XML content
SELECT xpath('a', 'a');
--> ERROR 2200M: could not parse XML document
SET xmloption = document;
--> SET
SET xmlbinary = hex;
--> SET
SELECT xml 'a';
--> ERROR 2200M at 12: invalid XML document
SELECT xmlelement(NAME e, bytea 'hi?');
--> xmlelement
--> <e>68693F</e>
