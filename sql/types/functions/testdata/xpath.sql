-- XPath 1.0: node-sets are in document order and have no duplicates, on every axis and within functions.
CREATE TABLE document AS SELECT xml '<a n="1" xml:lang="en-GB"><b n="2">1</b><c>2<b>3.5</b><!--note--><?pi x?></c>
  <b n="3"> two  words </b><p:d xmlns:p="urn:p" p:m="4"/><div>6</div></a>' AS x;
--> SELECT 1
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
--> path | xpath
--> //c | //b | {"<b n=\"2\">1</b>","<c>2<b>3.5</b><!--note--><?pi x?></c>",<b>3.5</b>,"<b n=\"3\"> two  words </b>"}
--> (//c | //b)[1] | {"<b n=\"2\">1</b>"}
--> (//b)[last()] | {"<b n=\"3\"> two  words </b>"}
--> //b[last()] | {<b>3.5</b>,"<b n=\"3\"> two  words </b>"}
--> //b/../@n | {1}
--> count(//b/..) | {2}
--> //*//b/text() | {1,3.5," two  words "}
--> string(//c | //b) | {1}
--> //c/b/ancestor::*/@n | {1}
--> name(//c/b/ancestor::*[1]) | {c}
--> count(//b/ancestor-or-self::node()) | {6}
--> //div/preceding-sibling::b/@n | {2,3}
--> //div/preceding-sibling::b[1]/@n | {3}
--> //div/preceding::b[2] | {<b>3.5</b>}
--> //c/following::b | {"<b n=\"3\"> two  words </b>"}
--> /a/b[1]/following-sibling::*[2] | {"<b n=\"3\"> two  words </b>"}
--> /a/descendant::b[2] | {<b>3.5</b>}
--> //b/self::b[@n][2] | {}
--> //b[@n = 3]/@n | {3}
--> a/b[1] | {"<b n=\"2\">1</b>"}
--> /a/*[3] | {"<b n=\"3\"> two  words </b>"}
--> //comment() | {<!--note-->}
--> //processing-instruction() | {"<?pi x?>"}
--> //processing-instruction("other") | {}
--> count(//node()) | {15}
--> count(//@*) | {5}
--> //q:d/@q:m | {4}
--> count(//q:*) | {1}
--> count(//d) | {0}
--> local-name(//q:d) | {d}
--> name(//q:d) | {p:d}
--> namespace-uri(//q:d) | {urn:p}
--> /a/@xml:lang | {en-GB}
--> count(//b[lang("en")]) | {3}
--> count(//b[lang("e")]) | {0}
--> count(/) | {1}
--> count(/..) | {0}
--> count(.) | {1}
--> //div div 4 | {1.5}
--> //div mod 4 | {2}
--> //div*2 | {12}
--> - - 3 | {3}
--> 1 div 0 | {Infinity}
--> -1 div 0 | {-Infinity}
--> 0 div 0 | {NaN}
--> 1 - 2 - 3 | {-4}
--> 1 + 2 * 3 | {7}
--> .5 + 1e2 | {100.5}
--> 1 div 3 | {0.3333333333333333}
--> string(1 div 4) | {0.25}
--> string(100) | {100}
--> string(-0) | {0}
--> 100000 * 100000 | {10000000000}
--> 0.00001 | {1e-05}
--> sum(//@n) | {6}
--> sum(//b) | {NaN}
--> round(2.5) | {3}
--> round(-2.5) | {-2}
--> floor(-1.5) | {-2}
--> ceiling(1.2) | {2}
--> number(" 12 ") | {12}
--> number("x") | {NaN}
--> number(true()) | {1}
--> //b = 3.5 | {true}
--> //b != 1 | {true}
--> //b > //div | {false}
--> //b < //div | {true}
--> //x = false() | {true}
--> //b = "1" | {true}
--> 1 = "1.0" | {true}
--> "1" = "1.0" | {false}
--> true() = "a" | {true}
--> 2 > 1 > 0 | {true}
--> 1 = 1 or 1 div 0 | {true}
--> //x and 1 | {false}
--> not(//x) | {true}
--> boolean("") | {false}
--> boolean(0 div 0) | {false}
--> concat("a", 1, true(), //b) | {a1true1}
--> starts-with("abc", "") | {true}
--> contains(//c, "3.") | {true}
--> substring-before("a/b", "/") | {a}
--> substring-before("a", "x") | {""}
--> substring-after("a/b/c", "/") | {b/c}
--> substring("12345", 1.5, 2.6) | {234}
--> substring("12345", 0, 3) | {12}
--> substring("12345", 0 div 0) | {""}
--> substring("ébc", 2) | {bc}
--> string-length("é") | {1}
--> normalize-space(/a/b[2]) | {"two words"}
--> //b[normalize-space() = "1"] | {"<b n=\"2\">1</b>"}
--> translate("abca", "aba", "X") | {XcX}
--> string("<&") | {&lt;&amp;}
--> //b[position() < 2]/text() | {1,3.5}
