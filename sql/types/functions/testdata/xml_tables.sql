\set VERBOSITY terse
CREATE TABLE docs (d xml);
--> CREATE TABLE
INSERT INTO docs VALUES ('<r xmlns:n="urn:n"><i id="1"><name>a &amp; b</name><n:x>1.5</n:x></i><i id="2"><t/><t/></i></r>'), (NULL);
--> INSERT 0 2
CREATE VIEW items AS SELECT x.* FROM docs, XMLTABLE(XMLNAMESPACES('urn:n' AS m), '/r/i' PASSING d COLUMNS
  n FOR ORDINALITY, id int PATH '@id' NOT NULL, name text DEFAULT 'none', x numeric PATH 'm:x', t xml,
  many bool PATH 'count(t) > 1') x;
--> CREATE VIEW
TABLE items;
--> n | id | name | x | t | many
--> 1 | 1 | a & b | 1.5 | NULL | f
--> 2 | 2 | none | NULL | <t/><t/> | t
SELECT pg_get_viewdef('items');
--> pg_get_viewdef
-->  SELECT x.n,
-->     x.id,
-->     x.name,
-->     x.x,
-->     x.t,
-->     x.many
-->    FROM docs,
-->     LATERAL XMLTABLE(XMLNAMESPACES ('urn:n'::text AS m), ('/r/i'::text) PASSING (docs.d) COLUMNS n FOR ORDINALITY, id integer PATH ('@id'::text) NOT NULL, name text DEFAULT ('none'::text), x numeric PATH ('m:x'::text), t xml, many boolean PATH ('count(t) > 1'::text)) x;
SELECT x.* FROM docs, XMLTABLE('/r/i' PASSING d COLUMNS t text) x;
--> ERROR 21000: more than one value returned by column XPath expression
SELECT x.* FROM docs, XMLTABLE('/r/i' PASSING d COLUMNS name text NOT NULL) x;
--> ERROR 22004: null is not allowed in column "name"
SELECT x.* FROM docs, XMLTABLE('' PASSING d COLUMNS name text) x;
--> ERROR 22000: row path filter must not be empty string
SELECT XMLSERIALIZE(DOCUMENT '<a><b x="1">t</b><c><d/></c></a>' AS text INDENT);
--> xmlserialize
--> <a>
-->   <b x="1">t</b>
-->   <c>
-->     <d/>
-->   </c>
--> </a>
SELECT query_to_xml('SELECT 1 AS "a b", NULL AS n, ''<'' AS t', true, false, '');
--> query_to_xml
--> <table xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
-->
--> <row>
-->   <a_x0020_b>1</a_x0020_b>
-->   <n xsi:nil="true"/>
-->   <t>&lt;</t>
--> </row>
-->
--> </table>
-->
CREATE TABLE pairs AS SELECT 1 AS a, true AS b;
--> SELECT 1
SELECT table_to_xml('pairs', false, true, 'urn:p');
--> table_to_xml
--> <pairs xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns="urn:p">
-->   <a>1</a>
-->   <b>true</b>
--> </pairs>
-->
-->
