\set VERBOSITY verbose
-- Literals.
SELECT 'first line'
' - next line'
	' - third line'
	AS "Three lines to one";
--> Three lines to one
--> first line - next line - third line
SELECT 'first line'
' - next line' /* a comment between */
' - third line'
	AS "Illegal comment within continuation";
--> ERROR 42601 at 60: syntax error at or near "' - third line'"
SELECT U&'d\0061t\+000061' AS U&"d\0061t\+000061", U&'d!0061t\+000061' UESCAPE '!' AS U&"d*0061t\+000061" UESCAPE '*';
--> data | dat\+000061
--> data | dat\+000061
SELECT U&'a\\b' AS "a\b", U&' \' UESCAPE '!' AS "tricky", 'tricky' AS U&"\" UESCAPE '!';
--> a\b | tricky | \
--> a\b |  \ | tricky
SELECT U&'wrong: \061';
--> ERROR 42601 at 18: invalid Unicode escape
--> HINT: Unicode escapes must be \XXXX or \+XXXXXX.
SELECT U&'wrong: \+0061';
--> ERROR 42601 at 18: invalid Unicode escape
--> HINT: Unicode escapes must be \XXXX or \+XXXXXX.
SELECT U&'wrong: +0061' UESCAPE +;
--> ERROR 42601 at 33: UESCAPE must be followed by a simple string literal at or near "+"
SELECT U&'wrong: +0061' UESCAPE '+';
--> ERROR 42601 at 33: invalid Unicode escape character at or near "'+'"
SELECT U&'wrong: \db99';
--> ERROR 42601 at 23: invalid Unicode surrogate pair
SELECT U&'wrong: \db99xy';
--> ERROR 42601 at 23: invalid Unicode surrogate pair
SELECT U&'wrong: \db99\\';
--> ERROR 42601 at 23: invalid Unicode surrogate pair
SELECT U&'wrong: \db99\0061';
--> ERROR 42601 at 23: invalid Unicode surrogate pair
SELECT U&'wrong: \+00db99\+000061';
--> ERROR 42601 at 26: invalid Unicode surrogate pair
SELECT U&'wrong: \+2FFFFF';
--> ERROR 42601 at 18: invalid Unicode escape value
SELECT E'd\u0061t\U00000061' AS "d\u0061t\U00000061", E'a\\b' AS "a\b", E'\101\x42', E'\b\f\n\r\t' = chr(8) || chr(12) || chr(10) || chr(13) || chr(9), E'\q\'' AS q;
--> d\u0061t\U00000061 | a\b | ?column? | ?column? | q
--> data | a\b | AB | t | q'
SELECT E'wrong: \u061';
--> ERROR 22025 at 17: invalid Unicode escape
--> HINT: Unicode escapes must be \uXXXX or \UXXXXXXXX.
SELECT E'wrong: \U0061';
--> ERROR 22025 at 17: invalid Unicode escape
--> HINT: Unicode escapes must be \uXXXX or \UXXXXXXXX.
SELECT E'wrong: \udb99';
--> ERROR 42601 at 23: invalid Unicode surrogate pair at or near "'"
SELECT E'wrong: \udb99xy';
--> ERROR 42601 at 23: invalid Unicode surrogate pair at or near "x"
SELECT E'wrong: \udb99\\';
--> ERROR 42601 at 23: invalid Unicode surrogate pair at or near "\"
SELECT E'wrong: \udb99\u0061';
--> ERROR 42601 at 23: invalid Unicode surrogate pair at or near "\u0061"
SELECT E'wrong: \U0000db99\U00000061';
--> ERROR 42601 at 27: invalid Unicode surrogate pair at or near "\U00000061"
SELECT E'wrong: \U002FFFFF';
--> ERROR 42601 at 17: invalid Unicode escape value at or near "\U002FFFFF"
SELECT E'\ud83d\ude00', U&'\d83d\de00';
--> ?column? | ?column?
--> 😀 | 😀
SELECT E'\000';
--> ERROR 22021: invalid byte sequence for encoding "UTF8": 0x00
SELECT b'101', x'1F', B'', X'', b'102';
--> ERROR 22P02 at 33: "2" is not a valid binary digit
SELECT x'1G';
--> ERROR 22P02 at 8: "G" is not a valid hexadecimal digit
SELECT n'national';
--> bpchar
--> national
SELECT 'unterminated;
';
--> ?column?
--> unterminated;
-->
SELECT $tag$a $$ b $other$ c$tag$, $$$$, $a$ $a $a$;
--> ?column? | ?column? | ?column?
--> a $$ b $other$ c | "" | " $a "
-- bytea in both forms.
SET bytea_output = hex;
--> SET
SELECT E'\\xDeAdBeEf'::bytea, E'\\x De Ad Be Ef '::bytea, E'De\\123dBeEf'::bytea, E'De\\\\123dBeEf'::bytea;
--> bytea | bytea | bytea | bytea
--> \xdeadbeef | \xdeadbeef | \x4465536442654566 | \x44655c3132336442654566
SELECT E'\\xDeAdBeE'::bytea;
--> ERROR 22023 at 8: invalid hexadecimal data: odd number of digits
SELECT E'\\xDeAdBeEx'::bytea;
--> ERROR 22023 at 8: invalid hexadecimal digit: "x"
SELECT E'De\\678dBeEf'::bytea;
--> ERROR 22P02 at 8: invalid input syntax for type bytea
SET bytea_output = escape;
--> SET
SELECT E'\\xDeAdBeEf'::bytea, E'\\x De Ad Be Ef '::bytea, E'\\xDe00BeEf'::bytea, E'DeAdBeEf'::bytea, E'De\\000dBeEf'::bytea, E'De\\\\000dBeEf'::bytea;
--> bytea | bytea | bytea | bytea | bytea | bytea
--> \336\255\276\357 | \336\255\276\357 | \336\000\276\357 | DeAdBeEf | De\000dBeEf | De\\000dBeEf
RESET bytea_output;
--> RESET
SET bytea_output = nosuch;
--> ERROR 22023: invalid value for parameter "bytea_output": "nosuch"
--> HINT: Available values: escape, hex.
-- Conversions between kinds of strings.
SELECT CAST('abcdef'::text AS char(4)), 'x'::char(3) || 'y', ('x'::char(3))::text || 'y', 'x  '::varchar(5) || 'y', length('x  '::char(5)), 'x'::name || 'y';
--> bpchar | ?column? | ?column? | ?column? | length | ?column?
--> abcd | xy | xy | x  y | 1 | xy
SELECT CAST(name 'namefield' AS text), CAST(char(10) 'ab' AS varchar) || '|', CAST(varchar 'ab  ' AS char(3)) || '|', 'abc'::text::"char", 65::"char", 'A'::"char"::int;
--> text | ?column? | ?column? | char | char | int4
--> namefield | ab| | ab| | a | A | 65
SELECT 'a '::char(2) = 'a'::char(5), 'a '::text = 'a'::text, 'a '::char(2) = 'a'::text, 'a '::varchar = 'a'::char(3), 'a '::char(2) LIKE 'a', 'a'::char(3) ~ 'a $';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | t | t | f | f
-- Trimming.
SELECT TRIM(BOTH FROM '  bunch o blanks  ') = 'bunch o blanks', TRIM(LEADING FROM '  bunch o blanks  '), TRIM(TRAILING FROM '  bunch o blanks  ') || '|', TRIM(BOTH 'x' FROM 'xxxxxsome Xsxxxxx');
--> ?column? | ltrim | ?column? | btrim
--> t | "bunch o blanks  " |   bunch o blanks| | some Xs
SELECT trim('a', 'b', 'c');
--> ERROR 42883 at 8: function pg_catalog.btrim(unknown, unknown, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT trim(leading 'x' 'xx');
--> ERROR 42601 at 25: syntax error at or near "'xx'"
SELECT ltrim('zzzabc', 'xyz'), rtrim('abczzz', ''), btrim('', 'x'), ltrim(NULL, 'x'), btrim(E'\t a \n', E' \t\n');
--> ltrim | rtrim | btrim | ltrim | btrim
--> abc | abczzz | "" | NULL | a
-- Substrings by position, by regular expression, by SIMILAR.
SELECT SUBSTRING('1234567890' FROM 3), SUBSTRING('1234567890' FROM 4 FOR 3), SUBSTRING('1234567890' FOR 3 FROM 4), substring('string' from 2 for 2147483646), substring('string' from -10 for 2147483646);
--> substring | substring | substring | substring | substring
--> 34567890 | 456 | 456 | tring | string
SELECT SUBSTRING('string' FROM -10 FOR -2147483646);
--> ERROR 22011: negative substring length not allowed
SELECT SUBSTRING('abcdefg' SIMILAR 'a#"(b_d)#"%' ESCAPE '#'), SUBSTRING('abcdefg' SIMILAR '#"(b_d)#"%' ESCAPE '#'), SUBSTRING('abcdefg' SIMILAR NULL ESCAPE '#'), SUBSTRING('abcdefg' SIMILAR 'a#"%#"g' ESCAPE '#');
--> substring | substring | substring | substring
--> bcd | NULL | NULL | bcdef
SELECT SUBSTRING('abcdefg' SIMILAR 'a*#"%#"g*' ESCAPE '#'), SUBSTRING('abcdefg' SIMILAR 'a#"%#"g' ESCAPE NULL), SUBSTRING('abcdefg' SIMILAR 'a#"%|ab#"g' ESCAPE '#'), SUBSTRING('abcdefg' SIMILAR 'a|b#"%#"g' ESCAPE '#');
--> substring | substring | substring | substring
--> abcdefg | NULL | bcdef | bcdef
SELECT SUBSTRING('abcdefg' SIMILAR 'a#"%g' ESCAPE '#'), SUBSTRING('abcdefg' SIMILAR 'a%g' ESCAPE '#');
--> substring | substring
--> bcdefg | abcdefg
SELECT SUBSTRING('abcdefg' FROM 'a#"(b_d)#"%' FOR '#'), SUBSTRING('abcdefg' FROM 'c.e'), SUBSTRING('abcdefg' FROM 'b(.*)f'), SUBSTRING('abcdefg' FROM 'b(?:.*)f'), SUBSTRING('abcdefg' FROM '(b)(c)');
--> substring | substring | substring | substring | substring
--> bcd | cde | cde | bcdef | b
SELECT 'abcdefg' SIMILAR TO '_bcd%', 'abcdefg' SIMILAR TO 'bcd%', 'abcdefg' SIMILAR TO '_bcd#%' ESCAPE '#', 'abcd%' SIMILAR TO '_bcd#%' ESCAPE '#', 'abcdefg' SIMILAR TO '_bcd\%', 'abcd\efg' SIMILAR TO '_bcd\%' ESCAPE '', 'abcdefg' SIMILAR TO '_bcd%' ESCAPE NULL;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | f | t | f | t | NULL
SELECT 'abcdefg' SIMILAR TO '_bcd#%' ESCAPE '##';
--> ERROR 22025: invalid escape string
--> HINT: Escape string must be empty or one character.
SELECT 'a.c' SIMILAR TO 'a.c', 'abc' SIMILAR TO 'a.c', 'a{2}' SIMILAR TO 'a{2}', 'aa' SIMILAR TO 'a{2}', 'a^b' SIMILAR TO 'a^b', 'a$' SIMILAR TO 'a$', 'b' SIMILAR TO '[^a]', ']' SIMILAR TO '[]]', 'ab' SIMILAR TO 'a(b)?', 'ab' SIMILAR TO 'a|b', 'a' NOT SIMILAR TO 'a|b';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | f | t | t | t | t | t | t | f | f
-- regexp functions.
SELECT regexp_replace('1112223333', E'(\\d{3})(\\d{3})(\\d{4})', E'(\\1) \\2-\\3'), regexp_replace('foobarrbazz', E'(.)\\1', E'X\\&Y', 'g'), regexp_replace('foobarrbazz', E'(.)\\1', E'X\\\\Y', 'g'), regexp_replace('foobarrbazz', E'(.)\\1', E'X\\Y\\1Z\\'), regexp_replace('AAA   BBB   CCC   ', E'\\s+', ' ', 'g'), regexp_replace('AAA', '^|$', 'Z', 'g'), regexp_replace('AAA aaa', 'A+', 'Z', 'gi');
--> regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace
--> (111) 222-3333 | fXooYbaXrrYbaXzzY | fX\YbaX\YbaX\Y | fX\YoZ\barrbazz | "AAA BBB CCC " | ZAAAZ | Z Z
SELECT regexp_replace('AAA aaa', 'A+', 'Z', 'z');
--> ERROR 22023: invalid regular expression option: "z"
SELECT regexp_replace('A PostgreSQL function', 'A|e|i|o|u', 'X', 1), regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', 1, 2), regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', 1, 0, 'i'), regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', 7, 0, 'i'), regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', 1, 9, 'i');
--> regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace
--> X PostgreSQL function | A PostgrXSQL function | X PXstgrXSQL fXnctXXn | A PostgrXSQL fXnctXXn | A PostgreSQL function
SELECT regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', -1, 0, 'i');
--> ERROR 22023: invalid value for parameter "start": -1
SELECT regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', 1, -1, 'i');
--> ERROR 22023: invalid value for parameter "n": -1
SELECT regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', 'g', 0);
--> ERROR 22P02 at 66: invalid input syntax for type integer: "g"
SELECT regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', '1');
--> ERROR 22023: invalid regular expression option: "1"
--> HINT: If you meant to use regexp_replace() with a start parameter, cast the fourth argument to integer explicitly.
SELECT regexp_count('123123123123123', '(12)3'), regexp_count('123123123123', '123', 1), regexp_count('123123123123', '123', 33), regexp_count('ABCABCABCABC', 'Abc', 1, ''), regexp_count('ABCABCABCABC', 'Abc', 1, 'i');
--> regexp_count | regexp_count | regexp_count | regexp_count | regexp_count
--> 5 | 4 | 0 | 0 | 4
SELECT regexp_count('123123123123', '123', 0);
--> ERROR 22023: invalid value for parameter "start": 0
SELECT regexp_count('123123123123', '123', -3);
--> ERROR 22023: invalid value for parameter "start": -3
SELECT regexp_count('abc', 'b', 1, 'g');
--> ERROR 22023: regexp_count() does not support the "global" option
SELECT regexp_like('Steven', '^Ste(v|ph)en$'), regexp_like('a'||CHR(10)||'d', 'a.d', 'n'), regexp_like('a'||CHR(10)||'d', 'a.d', 's'), regexp_like('abc', ' a . c ', 'x'), regexp_like('abc', 'a.c', 'g');
--> ERROR 22023: regexp_like() does not support the "global" option
SELECT regexp_like('abc', 'a.c', 'g');
--> ERROR 22023: regexp_like() does not support the "global" option
SELECT regexp_instr('abcdefghi', 'd.f'), regexp_instr('abcdefghi', 'd.q'), regexp_instr('abcabcabc', 'a.c', 1, 3), regexp_instr('abcabcabc', 'a.c', 1, 4), regexp_instr('abcabcabc', 'A.C', 1, 2, 0, 'i'), regexp_instr('1234567890', '(123)(4(56)(78))', 1, 1, 0, 'i', 3), regexp_instr('1234567890', '(123)(4(56)(78))', 1, 1, 1, 'i', 4), regexp_instr('1234567890', '(123)(4(56)(78))', 1, 1, 0, 'i', 5);
--> regexp_instr | regexp_instr | regexp_instr | regexp_instr | regexp_instr | regexp_instr | regexp_instr | regexp_instr
--> 4 | 0 | 7 | 0 | 4 | 5 | 9 | 0
SELECT regexp_instr('abcabcabc', 'a.c', 0, 1);
--> ERROR 22023: invalid value for parameter "start": 0
SELECT regexp_instr('abcabcabc', 'a.c', 1, 0);
--> ERROR 22023: invalid value for parameter "n": 0
SELECT regexp_instr('abcabcabc', 'a.c', 1, 1, -1);
--> ERROR 22023: invalid value for parameter "endoption": -1
SELECT regexp_instr('abcabcabc', 'a.c', 1, 1, 2);
--> ERROR 22023: invalid value for parameter "endoption": 2
SELECT regexp_instr('abcabcabc', 'a.c', 1, 1, 0, 'g');
--> ERROR 22023: regexp_instr() does not support the "global" option
SELECT regexp_instr('abcabcabc', 'a.c', 1, 1, 0, '', -1);
--> ERROR 22023: invalid value for parameter "subexpr": -1
SELECT regexp_substr('abcdefghi', 'd.f'), regexp_substr('abcdefghi', 'd.q') IS NULL, regexp_substr('abcabcabc', 'a.c', 1, 3), regexp_substr('1234567890', '(123)(4(56)(78))', 1, 1, 'i', 3), regexp_substr('1234567890', '(123)(4(56)(78))', 1, 1, 'i', 5) IS NULL;
--> regexp_substr | ?column? | regexp_substr | regexp_substr | ?column?
--> def | t | abc | 56 | t
SELECT regexp_substr('abcabcabc', 'a.c', 0, 1);
--> ERROR 22023: invalid value for parameter "start": 0
SELECT regexp_substr('abcabcabc', 'a.c', 1, 0);
--> ERROR 22023: invalid value for parameter "n": 0
SELECT regexp_substr('abcabcabc', 'a.c', 1, 1, 'g');
--> ERROR 22023: regexp_substr() does not support the "global" option
SELECT regexp_substr('abcabcabc', 'a.c', 1, 1, '', -1);
--> ERROR 22023: invalid value for parameter "subexpr": -1
SELECT regexp_matches('foobarbequebaz', $re$(bar)(beque)$re$), regexp_matches('foObARbEqUEbAz', $re$(bar)(beque)$re$, 'i');
--> regexp_matches | regexp_matches
--> {bar,beque} | {bAR,bEqUE}
SELECT regexp_matches('foobarbequebazilbarfbonk', $re$(b[^b]+)(b[^b]+)$re$, 'g');
--> regexp_matches
--> {bar,beque}
--> {bazil,barf}
SELECT regexp_matches('foobarbequebaz', $re$(bar)(.*)(beque)$re$), regexp_matches('foobarbequebaz', $re$(bar)(.+)(beque)$re$);
--> regexp_matches | regexp_matches
--> {bar,"",beque} | NULL
SELECT regexp_matches('foo' || chr(10) || 'bar' || chr(10) || 'bequq' || chr(10) || 'baz', '^', 'mg');
--> regexp_matches
--> {""}
--> {""}
--> {""}
--> {""}
SELECT regexp_matches('1' || chr(10) || '2' || chr(10) || '3' || chr(10) || '4' || chr(10), '^.?', 'mg');
--> regexp_matches
--> {1}
--> {2}
--> {3}
--> {4}
--> {""}
SELECT regexp_matches(chr(10) || '1' || chr(10) || '2', '.?$', 'mg');
--> regexp_matches
--> {""}
--> {1}
--> {""}
--> {2}
--> {""}
SELECT regexp_matches('foobarbequebaz', $re$(bar)(beque)$re$, 'gz');
--> ERROR 22023: invalid regular expression option: "z"
SELECT regexp_matches('foobarbequebaz', $re$(barbeque$re$);
--> ERROR 2201B: invalid regular expression: parentheses () not balanced
SELECT regexp_matches('foobarbequebaz', $re$(bar)(beque){2,1}$re$);
--> ERROR 2201B: invalid regular expression: invalid repetition count(s)
SELECT regexp_match('abc', ''), regexp_match('abc', 'bc'), regexp_match('abc', '(b)(c)', 'i'), regexp_match('abc', 'Bd', 'ig');
--> ERROR 22023: regexp_match() does not support the "global" option
--> HINT: Use the regexp_matches function instead.
SELECT regexp_match('abc', 'Bd', 'g');
--> ERROR 22023: regexp_match() does not support the "global" option
--> HINT: Use the regexp_matches function instead.
SELECT foo, length(foo) FROM regexp_split_to_table('the quick brown fox jumps over the lazy dog', $re$\s+$re$) AS foo;
--> foo | length
--> the | 3
--> quick | 5
--> brown | 5
--> fox | 3
--> jumps | 5
--> over | 4
--> the | 3
--> lazy | 4
--> dog | 3
SELECT foo, length(foo) FROM regexp_split_to_table('the quick', $re$\s*$re$) AS foo;
--> foo | length
--> t | 1
--> h | 1
--> e | 1
--> q | 1
--> u | 1
--> i | 1
--> c | 1
--> k | 1
SELECT foo, length(foo) FROM regexp_split_to_table('the quick', '') AS foo;
--> foo | length
--> t | 1
--> h | 1
--> e | 1
--> " " | 1
--> q | 1
--> u | 1
--> i | 1
--> c | 1
--> k | 1
SELECT regexp_split_to_array('the quick brown', 'e'), regexp_split_to_array('123456', '1'), regexp_split_to_array('123456', '6'), regexp_split_to_array('123456', '.'), regexp_split_to_array('123456', ''), regexp_split_to_array('123456', '(?:)'), regexp_split_to_array('1', '');
--> regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array
--> {th," quick brown"} | {"",23456} | {12345,""} | {"","","","","","",""} | {1,2,3,4,5,6} | {1,2,3,4,5,6} | {1}
SELECT regexp_split_to_array('thE QUick bROWn FOx jUMPs ovEr The lazy dOG', 'e', 'i'), regexp_split_to_array('abc', 'nomatch');
--> regexp_split_to_array | regexp_split_to_array
--> {th," QUick bROWn FOx jUMPs ov","r Th"," lazy dOG"} | {abc}
SELECT regexp_split_to_table('thE QUick bROWn FOx jUMPs ovEr The lazy dOG', 'e', 'iz');
--> ERROR 22023: invalid regular expression option: "z"
SELECT regexp_split_to_array('the quick', 'e', 'g');
--> ERROR 22023: regexp_split_to_array() does not support the "global" option
SELECT regexp_split_to_table('the quick', 'e', 'g');
--> ERROR 22023: regexp_split_to_table() does not support the "global" option
SET regexp_flavor = basic;
--> ERROR 42704: unrecognized configuration parameter "regexp_flavor"
-- Overlay, position, LIKE.
SELECT OVERLAY('abcdef' PLACING '45' FROM 4), OVERLAY('yabadoo' PLACING 'daba' FROM 5), OVERLAY('yabadoo' PLACING 'daba' FROM 5 FOR 0), OVERLAY('babosa' PLACING 'ubb' FROM 2 FOR 4), POSITION('4' IN '1234567890'), POSITION('5' IN '1234567890'), POSITION('' IN '');
--> overlay | overlay | overlay | overlay | position | position | position
--> abc45f | yabadaba | yabadabadoo | bubba | 4 | 5 | 1
SELECT 'hawkeye' LIKE 'h%' AS "true", 'hawkeye' NOT LIKE 'h%' AS "false", 'hawkeye' LIKE 'H%' AS "false", 'indio' LIKE 'in__o', 'indio' LIKE '_ndio', 'h%' LIKE 'h#%' ESCAPE '#', 'h%wkeye' LIKE 'h#%%' ESCAPE '#', 'h%awkeye' LIKE 'h#%a%k%e' ESCAPE '#', 'i_dio' LIKE 'i$_d%o' ESCAPE '$', 'a_c' LIKE 'a$__' ESCAPE '$', 'maca' LIKE 'm%aca', 'ma%a' LIKE 'm%a%%a', 'bear' LIKE 'b_ear', 'be_r' LIKE 'b_e__r' ESCAPE '_', 'be_r' LIKE '__e__r' ESCAPE '_';
--> true | false | false | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | f | t | t | t | t | t | t | t | t | t | f | t | f
SELECT 'abc' LIKE 'a' ESCAPE '';
--> ?column?
--> f
SELECT 'abc' LIKE 'a\bc', 'a\bc' LIKE 'a\bc' ESCAPE '', 'abc'::bytea LIKE 'a_c'::bytea, 'a\\bc'::bytea LIKE 'a#\\bc'::bytea ESCAPE '#'::bytea;
--> ?column? | ?column? | ?column? | ?column?
--> t | t | t | t
SELECT 'foo' LIKE '_%' AS t, 'f' LIKE '_%', '' LIKE '_%' AS f, 'foo' LIKE '%_', 'foo' LIKE '__%', 'foo' LIKE '___%', 'foo' LIKE '____%', 'jack' LIKE '%____%', 'jack' LIKE '%_____%';
--> t | ?column? | f | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | f | t | t | t | f | t | f
SELECT 'abc' LIKE ANY (ARRAY['x%', 'a%']), 'abc' LIKE ALL (ARRAY['a%', '%c']), 'abc' NOT LIKE ALL (ARRAY['x%', NULL]), 'abc' ILIKE ANY ('{A%}'), 'abc' ~ ANY ('{^a,x}');
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | NULL | t | t
SELECT 'abc' || 1, 1 || 'abc', 'a' || true, 'a'::text || NULL::int, 'a' || ARRAY['b'], 'a'::varchar || 2.50, E'\\x61'::bytea || '\x62';
--> ERROR 22P02 at 69: malformed array literal: "a"
--> DETAIL: Array value must start with "{" or dimension information.
SELECT 1 || 2;
--> ERROR 42883 at 10: operator does not exist: integer || integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT true || false;
--> ERROR 42883 at 13: operator does not exist: boolean || boolean
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT text(name 'a'), text 'a' || char(2) 'b' || 'c', char(2) 'b' || char(2) 'c' || 'd';
--> text | ?column? | ?column?
--> a | abc | bcd
-- Sizes, hashes, encodings.
SELECT length('\x1234'::bytea), bit_length('é'), octet_length('é'::char(4)), octet_length('é'::text), char_length('é  '::char(4)), length('é'::bytea, 'UTF8'), length('a'::text, 'UTF8');
--> ERROR 42883 at 160: function length(text, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT md5('a'), md5(''), md5('a'::bytea) = md5('a'), sha224('abc'), sha256(''), sha384(''), sha512('');
--> md5 | md5 | ?column? | sha224 | sha256 | sha384 | sha512
--> 0cc175b9c0f1b6a831c399e269772661 | d41d8cd98f00b204e9800998ecf8427e | t | \x23097d223405d8228642a477bda255b32aadbce4bda0b3f7e36c9da7 | \xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855 | \x38b060a751ac96384cd9327eb1b1e36a21fdb71114be07434c0cc7bf63f6e1da274edebfe76f65fbd51ad2f14898b95b | \xcf83e1357eefb8bdf1542850d66d8007d620e4050b5715dc83f4a921d36ce9ce47d0d13c5d85f2b0ff8318d2877eec2f63b931bd47417a81a538327af927da3e
SELECT encode('\x1234567890abcdef00', 'hex'), decode('1234567890abcdef00', 'hex'), encode(('\x' || repeat('1234567890abcdef0001', 7))::bytea, 'base64'), decode(encode(('\x' || repeat('1234567890abcdef0001', 7))::bytea, 'base64'), 'base64'), encode('\x1234567890abcdef00', 'escape'), decode(encode('\x1234567890abcdef00', 'escape'), 'escape');
--> encode | decode | encode | decode | encode | decode
--> 1234567890abcdef00 | \x1234567890abcdef00 | EjRWeJCrze8AARI0VniQq83vAAESNFZ4kKvN7wABEjRWeJCrze8AARI0VniQq83vAAESNFZ4kKvN
--> 7wABEjRWeJCrze8AAQ== | \x1234567890abcdef00011234567890abcdef00011234567890abcdef00011234567890abcdef00011234567890abcdef00011234567890abcdef00011234567890abcdef0001 | "\x124Vx\\220\\253\\315\\357\\000" | \x1234567890abcdef00
SELECT decode('12345', 'hex');
--> ERROR 22023: invalid hexadecimal data: odd number of digits
SELECT decode('x', 'hex');
--> ERROR 22023: invalid hexadecimal digit: "x"
SELECT decode('1234567890ab=', 'base64');
--> ERROR 22023: unexpected "=" while decoding base64 sequence
SELECT decode('123=', 'base64'), decode('AA==', 'base64'), decode('', 'base64'), decode(E'AA\nAA', 'base64');
--> decode | decode | decode | decode
--> \xd76d | \x00 | \x | \x000000
SELECT decode('A=A=', 'base64');
--> ERROR 22023: unexpected "=" while decoding base64 sequence
SELECT decode('A$A=', 'base64');
--> ERROR 22023: invalid symbol "$" found while decoding base64 sequence
SELECT encode('a', NULL), decode('\0', 'escape');
--> ERROR 22P02: invalid input syntax for type bytea
SELECT get_bit('\x1234567890abcdef00'::bytea, 43), get_bit('\x1234567890abcdef00'::bytea, 99);
--> ERROR 2202E: index 99 out of valid range, 0..71
SELECT set_bit('\x1234567890abcdef00'::bytea, 43, 0), get_byte('\x1234567890abcdef00'::bytea, 3), set_byte('\x1234567890abcdef00'::bytea, 7, 11), set_byte('\x12', 0, 300);
--> set_bit | get_byte | set_byte | set_byte
--> \x1234567890a3cdef00 | 120 | \x1234567890abcd0b00 | \x2c
SELECT set_byte('\x1234567890abcdef00'::bytea, 99, 11);
--> ERROR 2202E: index 99 out of valid range, 0..8
SELECT set_bit('\x12'::bytea, 3, 2);
--> ERROR 22023: new bit must be 0 or 1
SELECT get_byte('\x1234567890abcdef00'::bytea, 99);
--> ERROR 2202E: index 99 out of valid range, 0..8
SELECT substr('\x1234'::bytea, 2), substring('\x1234567890'::bytea FROM 2 FOR 3), overlay('\x1234567890'::bytea PLACING '\xff' FROM 2 FOR 1), overlay('\x1234567890'::bytea PLACING '\xffff' FROM 5), btrim('\x00112200'::bytea, '\x00'), ltrim('\x0011'::bytea, '\x00'), rtrim('\x1100'::bytea, '\x00'), position('\x56' IN '\x1234567890'::bytea), reverse('abc');
--> substr | substring | overlay | overlay | btrim | ltrim | rtrim | position | reverse
--> \x34 | \x345678 | \x12ff567890 | \x12345678ffff | \x1122 | \x11 | \x11 | 3 | cba
SELECT overlay('\x1234567890'::bytea PLACING '\xff' FROM 0 FOR 1);
--> ERROR 22011: negative substring length not allowed
SELECT convert('\xc3a9', 'UTF8', 'LATIN1'), convert_from('\xe9', 'LATIN1'), convert_to('é', 'LATIN1');
--> convert | convert_from | convert_to
--> \xe9 | é | \xe9
SELECT convert_to('日', 'LATIN1');
--> ERROR 22P05: character with byte sequence 0xe6 0x97 0xa5 in encoding "UTF8" has no equivalent in encoding "LATIN1"
SELECT convert_from('\x61', 'NOSUCH');
--> ERROR 22023: invalid source encoding name "NOSUCH"
SELECT convert_from('\x6100', 'UTF8');
--> ERROR 22021: invalid byte sequence for encoding "UTF8": 0x00
SELECT strpos('abcdef', 'cd'), strpos('abcdef', 'xy'), strpos('abcdef', ''), strpos('', 'xy'), replace('abcdef', 'de', '45'), replace('yabadabadoo', 'ba', '123'), replace('yabadoo', 'bad', ''), replace('abc', '', 'x'), replace('aaa', 'aa', 'b');
--> strpos | strpos | strpos | strpos | replace | replace | replace | replace | replace
--> 3 | 0 | 1 | 0 | abc45f | ya123da123doo | yaoo | abc | ba
SELECT split_part('', '@', 1) AS e, split_part('joeuser@mydatabase', '', 1), split_part('joeuser@mydatabase', '', 2), split_part('joeuser@mydatabase', '', -1), split_part('joeuser@mydatabase', '@', 3), split_part('@joeuser@mydatabase@', '@', 2), split_part('joeuser@mydatabase', '@', -2), split_part('joeuser@mydatabase', '@', -3);
--> e | split_part | split_part | split_part | split_part | split_part | split_part | split_part
--> "" | joeuser@mydatabase | "" | joeuser@mydatabase | "" | joeuser | joeuser | ""
SELECT to_hex(256*256*256 - 1), to_hex(256::bigint*256::bigint*256::bigint*256::bigint - 1), to_hex(-1234), to_hex(-1234::bigint), to_hex(0);
--> to_hex | to_hex | to_hex | to_hex | to_hex
--> ffffff | ffffffff | fffffb2e | fffffffffffffb2e | 0
SELECT chr(0), chr(65);
--> ERROR 54000: null character not permitted
SELECT chr(1114112);
--> ERROR 54000: requested character too large for encoding: 1114112
SELECT ascii('x'), ascii(''), ascii('😀'), chr(128512), repeat('Pg', 4), repeat('Pg', -4), repeat('a', 0), repeat(NULL, 2);
--> ascii | ascii | ascii | chr | repeat | repeat | repeat | repeat
--> 120 | 0 | 128512 | 😀 | PgPgPgPg | "" | "" | NULL
SELECT repeat('1234567890', 2147483647 / 5);
--> ERROR 54000: requested length too large
SELECT lpad('hi', 5, 'xy'), lpad('hi', -5, 'xy'), lpad('hello', 2), lpad('hi', 5, ''), rpad('hi', 5, 'xy'), rpad('hi', -5, 'xy'), rpad('hello', 2), rpad('hi', 5, ''), lpad('x', 3), rpad('é', 3, 'ü');
--> lpad | lpad | lpad | lpad | rpad | rpad | rpad | rpad | lpad | rpad
--> xyxhi | "" | he | hi | hixyx | "" | he | hi |   x | éüü
SELECT translate('', '14', 'ax'), translate('12345', '14', 'ax'), translate('12345', '134', 'a'), translate('hello', 'll', 'xy');
--> translate | translate | translate | translate
--> "" | a23x5 | a25 | hexxo
SELECT unistr('\0064at\+0000610'), unistr('d\u0061t\U000000610'), unistr('a\\b');
--> unistr | unistr | unistr
--> data0 | data0 | a\b
SELECT unistr('wrong: \db99');
--> ERROR 42601: invalid Unicode surrogate pair
SELECT unistr('wrong: \db99\0061');
--> ERROR 42601: invalid Unicode surrogate pair
SELECT unistr('wrong: \+00db99\+000061');
--> ERROR 42601: invalid Unicode surrogate pair
SELECT unistr('wrong: \+2FFFFF');
--> ERROR 22023: invalid Unicode code point: 2FFFFF
SELECT unistr('wrong: \udb99\u0061');
--> ERROR 42601: invalid Unicode surrogate pair
SELECT unistr('wrong: \U0000db99\U00000061');
--> ERROR 42601: invalid Unicode surrogate pair
SELECT unistr('wrong: \U002FFFFF');
--> ERROR 22023: invalid Unicode code point: 2FFFFF
SELECT unistr('wrong: \xyz');
--> ERROR 42601: invalid Unicode escape
--> HINT: Unicode escapes must be \XXXX, \+XXXXXX, \uXXXX, or \UXXXXXXXX.
SELECT format('Hello'), format('Hello %s', 'World'), format('Hello %%'), format('Hello %%%%'), format('INSERT INTO %I VALUES(%L,%L)', 'mytab', 10, 'Hello'), format('%s%s%s', 'Hello', NULL, 'World'), format('INSERT INTO %I VALUES(%L,%L)', 'mytab', 10, NULL), format('%1$s %3$s', 1, 2, 3), format('%1$s %12$s', 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12);
--> format | format | format | format | format | format | format | format | format
--> Hello | Hello World | Hello % | Hello %% | INSERT INTO mytab VALUES('10','Hello') | HelloWorld | INSERT INTO mytab VALUES('10',NULL) | 1 3 | 1 12
SELECT format('Hello %s %s', 'World');
--> ERROR 22023: too few arguments for format()
SELECT format('Hello %s');
--> ERROR 22023: too few arguments for format()
SELECT format('Hello %x', 20);
--> ERROR 22023: unrecognized format() type specifier "x"
--> HINT: For a single "%" use "%%".
SELECT format('INSERT INTO %I VALUES(%L,%L)', NULL, 10, 'Hello');
--> ERROR 22004: null values cannot be formatted as an SQL identifier
SELECT format('%1$s %4$s', 1, 2, 3);
--> ERROR 22023: too few arguments for format()
SELECT format('%1$s %13$s', 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12);
--> ERROR 22023: too few arguments for format()
SELECT format('%0$s', 'Hello');
--> ERROR 22023: format specifies argument 0, but arguments are numbered from 1
SELECT format('%*0$s', 'Hello');
--> ERROR 22023: format specifies argument 0, but arguments are numbered from 1
SELECT format('%1$', 1);
--> ERROR 22023: unterminated format() type specifier
--> HINT: For a single "%" use "%%".
SELECT format('%1$1', 1);
--> ERROR 22023: unterminated format() type specifier
--> HINT: For a single "%" use "%%".
SELECT format('Hello %');
--> ERROR 22023: unterminated format() type specifier
--> HINT: For a single "%" use "%%".
SELECT format('%s, %s', variadic array['Hello', 'World']), format('%s, %s', variadic array[1, 2]), format('%s, %s', variadic array[true, false]), format('%s, %s', variadic array[true, false]::text[]), format('%2$s, %1$s', variadic array['first', 'second']), format('Hello', variadic NULL::int[]), format(string_agg('%s', ','), variadic array_agg(i)) FROM generate_series(1, 20) g(i);
--> format | format | format | format | format | format | format
--> Hello, World | 1, 2 | t, f | true, false | second, first | Hello | 1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20
SELECT format('%s', variadic 'x');
--> ERROR 42804 at 30: VARIADIC argument must be an array
SELECT format('>>%10s<<', 'Hello'), format('>>%10s<<', NULL), format('>>%10s<<', ''), format('>>%-10s<<', 'Hello'), format('>>%1$10s<<', 'Hello'), format('>>%1$-10I<<', 'Hello'), format('>>%2$*1$L<<', 10, 'Hello'), format('>>%2$*1$L<<', 10, NULL), format('>>%2$*1$L<<', -10, NULL), format('>>%*s<<', 10, 'Hello'), format('>>%*1$s<<', 10, 'Hello'), format('>>%-s<<', 'Hello'), format('>>%10L<<', NULL), format('>>%2$*1$L<<', NULL, 'Hello'), format('>>%2$*1$L<<', 0, 'Hello');
--> format | format | format | format | format | format | format | format | format | format | format | format | format | format | format
--> >>     Hello<< | >>          << | >>          << | >>Hello     << | >>     Hello<< | >>"Hello"   << | >>   'Hello'<< | >>      NULL<< | >>NULL      << | >>     Hello<< | >>     Hello<< | >>Hello<< | >>      NULL<< | >>'Hello'<< | >>'Hello'<<
SELECT format('>>%*s<<', 'x', 'Hello');
--> ERROR 22P02: invalid input syntax for type integer: "x"
SELECT quote_ident('a b'), quote_ident('ABC'), quote_ident('a$b'), quote_ident('1a'), quote_ident(''), quote_ident('user'), quote_ident('é'), quote_ident('_a'), quote_literal(E'a''b\\c'), quote_literal(NULL), quote_nullable('x'), quote_literal(1.5), quote_literal(DATE '2024-01-01');
--> quote_ident | quote_ident | quote_ident | quote_ident | quote_ident | quote_ident | quote_ident | quote_ident | quote_literal | quote_literal | quote_nullable | quote_literal | quote_literal
--> "a b" | "ABC" | "a$b" | "1a" | "" | "user" | "é" | _a | E'a''b\\c' | NULL | 'x' | '1.5' | '2024-01-01'
SELECT left('ahoj', 2), left('ahoj', -5), left('ahoj', 0), right('ahoj', 2), right('ahoj', -2), right('ahoj', 0), left('é日本', -1), right('é日本', 2), left('a', -2147483648);
--> left | left | left | right | right | right | left | right | left
--> ah | "" | "" | oj | oj | "" | é日 | 日本 | ""
SELECT concat(), concat_ws(',');
--> ERROR 42883 at 8: function concat() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT concat_ws('#', 1, 2, 3, 'hello', true, false, to_date('20100309', 'YYYYMMDD')), concat_ws(',', 10, 20, null, 30), concat_ws('', 10, 20, null, 30), concat_ws(NULL, 10, 20, null, 30) IS NULL, concat(variadic array[1, 2, 3]), concat_ws(',', variadic array[1, 2, 3]), concat_ws(',', variadic NULL::int[]), concat(variadic NULL::int[]) IS NULL, concat(variadic '{}'::int[]) = '';
--> concat_ws | concat_ws | concat_ws | ?column? | concat | concat_ws | concat_ws | ?column? | ?column?
--> 1#2#3#hello#t#f#2010-03-09 | 10,20,30 | 102030 | t | 123 | 1,2,3 | NULL | t | t
SELECT concat_ws(',', variadic 10);
--> ERROR 42804 at 32: VARIADIC argument must be an array
SELECT string_to_array('1|2|3', '|'), string_to_array('1|2|3|', '|'), string_to_array('1||2|3||', '||'), string_to_array('1|2|3', ''), string_to_array('', '|'), string_to_array('1|2|3', NULL), string_to_array(NULL, '|') IS NULL, string_to_array('abc', ''), string_to_array('abc', ',', 'abc'), string_to_array('1,2,3,4,,6', ',', '');
--> string_to_array | string_to_array | string_to_array | string_to_array | string_to_array | string_to_array | ?column? | string_to_array | string_to_array | string_to_array
--> {1,2,3} | {1,2,3,""} | {1,2|3,""} | {1|2|3} | {} | {1,|,2,|,3} | t | {abc} | {NULL} | {1,2,3,4,NULL,6}
SELECT v, v IS NULL AS "is null" FROM string_to_table('1|2|3|', '|') g(v);
--> v | is null
--> 1 | f
--> 2 | f
--> 3 | f
--> "" | f
SELECT v, v IS NULL AS "is null" FROM string_to_table('1|2|3', NULL) g(v);
--> v | is null
--> 1 | f
--> | | f
--> 2 | f
--> | | f
--> 3 | f
SELECT v, v IS NULL AS "is null" FROM string_to_table('1,2,3,4,*,6', ',', '*') g(v);
--> v | is null
--> 1 | f
--> 2 | f
--> 3 | f
--> 4 | f
--> NULL | t
--> 6 | f
SELECT v FROM string_to_table('', '|') g(v);
--> v
SELECT array_to_string(NULL::int4[], ',') IS NULL, array_to_string('{}'::int4[], ','), array_to_string(array[1,2,3,4,NULL,6], ','), array_to_string(array[1,2,3,4,NULL,6], ',', '*'), array_to_string(array[1,2,3,4,NULL,6], NULL), array_to_string(array[[1,2],[3,4]], ',');
--> ?column? | array_to_string | array_to_string | array_to_string | array_to_string | array_to_string
--> t | "" | 1,2,3,4,6 | 1,2,3,4,*,6 | NULL | 1,2,3,4
SELECT normalize('äöü', NFKD) = 'äöü', 'äöü' IS NFC NORMALIZED, normalize('x', 'nosuch');
--> ERROR 42601 at 80: syntax error at or near "'nosuch'"
SELECT 'a' IS NFX NORMALIZED;
--> ERROR 42601 at 15: syntax error at or near "NFX"
SELECT parse_ident('Schemax.Tabley'), parse_ident('"SchemaX"."TableY"'), parse_ident('foo.boo[]', false);
--> parse_ident | parse_ident | parse_ident
--> {schemax,tabley} | {SchemaX,TableY} | {foo,boo}
SELECT parse_ident('foo.boo[]');
--> ERROR 22023: string is not a valid identifier: "foo.boo[]"
SELECT parse_ident('foo.');
--> ERROR 22023: string is not a valid identifier: "foo."
--> DETAIL: No valid identifier after ".".
SELECT parse_ident('.x');
--> ERROR 22023: string is not a valid identifier: ".x"
--> DETAIL: No valid identifier before ".".
SELECT parse_ident('"a');
--> ERROR 22023: string is not a valid identifier: ""a"
--> DETAIL: String has unclosed double quotes.
SELECT parse_ident('""');
--> ERROR 22023: string is not a valid identifier: """"
--> DETAIL: Quoted identifier must not be empty.
SELECT parse_ident('xxx.1020');
--> ERROR 22023: string is not a valid identifier: "xxx.1020"
--> DETAIL: No valid identifier after ".".
SELECT parse_ident(' first . "  second  " ."   third   ". "  ' || repeat('x', 66) || '"');
--> parse_ident
--> {first,"  second  ","   third   ","  xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}
SELECT similar_to_escape('a_b%'), similar_to_escape('a#_b', '#'), like_escape('a#b', '#'), similar_escape('a%', NULL);
--> similar_to_escape | similar_to_escape | like_escape | similar_escape
--> ^(?:a.b.*)$ | ^(?:a\_b)$ | a\b | ^(?:a.*)$
SELECT name 'abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyz', length(name 'a'), name 'a' < text 'b', name 'a' = char 'a';
--> name | length | ?column? | ?column?
--> abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyzabcdefghijk | 1 | t | t
SELECT pg_column_size('a'::text), pg_size_pretty(10239::bigint), pg_size_pretty(10240::bigint), pg_size_pretty(-1048576::bigint), pg_size_pretty(1e15), pg_size_bytes('1.5 GB'), pg_size_bytes(' -1 kB '), pg_size_bytes('1e3 mb');
--> pg_column_size | pg_size_pretty | pg_size_pretty | pg_size_pretty | pg_size_pretty | pg_size_bytes | pg_size_bytes | pg_size_bytes
--> 5 | 10239 bytes | 10 kB | -1024 kB | 909 TB | 1610612736 | -1024 | 1048576000
SELECT pg_size_bytes('1 AB');
--> ERROR 22023: invalid size: "1 AB"
--> DETAIL: Invalid size unit: "AB".
--> HINT: Valid units are "bytes", "B", "kB", "MB", "GB", "TB", and "PB".
SELECT pg_size_bytes('1 AB A');
--> ERROR 22023: invalid size: "1 AB A"
--> DETAIL: Invalid size unit: "AB A".
--> HINT: Valid units are "bytes", "B", "kB", "MB", "GB", "TB", and "PB".
SELECT pg_size_bytes('');
--> ERROR 22023: invalid size: ""
SELECT pg_size_bytes('9223372036854775807.9 kb');
--> ERROR 22003: bigint out of range
