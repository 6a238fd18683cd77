-- XPath 1.0: node-sets are in document order and have no duplicates, on every axis and within functions.
\pset format unaligned
\pset tuples_only on
CREATE TABLE document AS SELECT xml '<a n="1" xml:lang="en-GB"><b n="2">1</b><c>2<b>3.5</b><!--note--><?pi x?></c>
  <b n="3"> two  words </b><p:d xmlns:p="urn:p" p:m="4"/><div>6</div></a>' AS x;
SELECT path, xpath(path, x, '{{q,urn:p}}') FROM document, unnest(ARRAY[
  '//c | //b', '(//c | //b)[1]', '(//b)[last()]', '//b[last()]', '//b/../@n', 'count(//b/..)', '//*//b/text()',
  'string(//c | //b)', '//c/b/ancestor::*/@n', 'name(//c/b/ancestor::*[1])', 'count(//b/ancestor-or-self::node())',
  '//div/preceding-sibling::b/@n', '//div/preceding-sibling::b[1]/@n', '//div/preceding::b[2]', '//c/following::b',
  '/a/b[1]/following-sibling::*[2]', '/a/descendant::b[2]', '//b/self::b[@n][2]', '//b[@n = 3]/@n', 'a/b[1]', '/a/*[3]',
  '//comment()', '//processing-instruction()', '//processing-instruction("other")', 'count(//node())', 'count(//@*)',
  '//q:d/@q:m', 'count(//q:*)', 'count(//d)', 'local-name(//q:d)', 'name(//q:d)', 'namespace-uri(//q:d)', '/a/@xml:lang',
  'count(//b[lang("en")])', 'count(//b[lang("e")])', 'count(/)', 'count(/..)', 'count(.)',
  '//div div 4', '//div mod 4', '//div*2', '- - 3', '1 div 0', '-1 div 0', '0 div 0', '1 - 2 - 3', '1 + 2 * 3', '.5 + 1e2',
  '1 div 3', 'string(1 div 4)', 'string(100)', 'string(-0)', '100000 * 100000', '0.00001', 'sum(//@n)', 'sum(//b)',
  'round(2.5)', 'round(-2.5)', 'floor(-1.5)', 'ceiling(1.2)', 'number(" 12 ")', 'number("x")', 'number(true())',
  '//b = 3.5', '//b != 1', '//b > //div', '//b < //div', '//x = false()', '//b = "1"', '1 = "1.0"', '"1" = "1.0"',
  'true() = "a"', '2 > 1 > 0', '1 = 1 or 1 div 0', '//x and 1', 'not(//x)', 'boolean("")', 'boolean(0 div 0)',
  'concat("a", 1, true(), //b)', 'starts-with("abc", "")', 'contains(//c, "3.")', 'substring-before("a/b", "/")',
  'substring-before("a", "x")', 'substring-after("a/b/c", "/")', 'substring("12345", 1.5, 2.6)', 'substring("12345", 0, 3)',
  'substring("12345", 0 div 0)', 'substring("ébc", 2)', 'string-length("é")', 'normalize-space(/a/b[2])',
  '//b[normalize-space() = "1"]', 'translate("abca", "aba", "X")', 'string("<&")', '//b[position() < 2]/text()'
]) AS path;
