SELECT text 'this is a text string' = text 'this is a text string' AS t;
--> t
--> t
SELECT length(42);
--> ERROR 42883 at 8: function length(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT length();
--> ERROR 42883 at 8: function length() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT 'four: ' || 2 + 2;
--> ?column?
--> four: 4
SELECT 'four: ' || (2 + 2);
--> ?column?
--> four: 4
SELECT 3 || 4.0;
--> ERROR 42883 at 10: operator does not exist: integer || numeric
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 3 || 4;
--> ERROR 42883 at 10: operator does not exist: integer || integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT NULL || NULL, 'a' || NULL;
--> ?column? | ?column?
--> NULL | NULL
SELECT U&'\0041bc', E'a\tb\n', E'\x41\u00e9', 'it''s', $$dollar$$, $x$a$$b$x$;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> Abc | "a\tb\n" | Aé | it's | dollar | a$$b
SELECT E'\xff';
--> ERROR 22021: invalid byte sequence for encoding "UTF8": 0xff
SELECT 'first line'
' - second' AS conc;
--> conc
--> first line - second
SELECT 'first line' ' - second';
--> ERROR 42601 at 21: syntax error at or near "' - second'"
SELECT concat('a', 1, NULL, true, 2.5, date '2024-01-02'), concat(NULL), concat_ws(',', 'a', NULL, 'b'), concat_ws(NULL, 'a');
--> concat | concat | concat_ws | concat_ws
--> a1t2.52024-01-02 | "" | a,b | NULL
SELECT substring('abcdef' FROM 3), substring('abcdef' FOR 2), substring('abcdef' FROM -1 FOR 3), substring('abcdef' FROM 0), substr('abc', 5), substr('abc', 1, 0);
--> substring | substring | substring | substring | substr | substr
--> cdef | ab | a | abcdef | "" | ""
SELECT substring('abcdef' FROM 2 FOR -1);
--> ERROR 22011: negative substring length not allowed
SELECT substring('foobar' FROM 'o(.)b'), substring('foobar' FROM 'o.b'), substring('foobar' SIMILAR '%#"o_b#"%' ESCAPE '#');
--> substring | substring | substring
--> o | oob | oob
SELECT overlay('abcdef' PLACING 'ZZ' FROM 3), overlay('abcdef' PLACING 'ZZ' FROM 3 FOR 4);
--> overlay | overlay
--> abZZef | abZZ
SELECT position('' IN 'abc'), position('d' IN 'abc'), strpos('héllo', 'l');
--> position | position | strpos
--> 1 | 0 | 3
SELECT trim(BOTH 'x' FROM 'xxaxx'), trim(LEADING FROM '  a '), trim(TRAILING 'ab' FROM 'xab'), btrim('xyx', 'x'), trim('x', 'x');
--> btrim | ltrim | rtrim | btrim | btrim
--> a | "a " | x | y | ""
SELECT lpad('hi', 5, 'xy'), rpad('hi', 5), lpad('hello', 2), lpad('hi', 5, ''), rpad('x', -1);
--> lpad | rpad | lpad | lpad | rpad
--> xyxhi | "hi   " | he | hi | ""
SELECT split_part('a,b,c', ',', -1), split_part('a,b,c', ',', 4), split_part('', ',', 1), split_part('abc', '', 1);
--> split_part | split_part | split_part | split_part
--> c | "" | "" | abc
SELECT split_part('a,b', ',', 0);
--> ERROR 22023: field position must not be zero
SELECT left('abcde', -2), right('abcde', -2), left('abc', 10), reverse('héy'), repeat('ab', 0), repeat('x', -1);
--> left | right | left | reverse | repeat | repeat
--> abc | cde | abc | yéh | "" | ""
SELECT chr(233), ascii('é'), ascii(''), chr(8364);
--> chr | ascii | ascii | chr
--> é | 233 | 0 | €
SELECT chr(0);
--> ERROR 54000: null character not permitted
SELECT chr(-1);
--> ERROR 22023: character number must be positive
SELECT initcap('hello wORLD-foo_bar 1a'), upper('straße');
--> initcap | upper
--> Hello World-Foo_Bar 1a | STRAßE
SELECT to_hex(255), to_hex(-1), to_hex(-1::bigint), md5(''), sha256('a');
--> to_hex | to_hex | to_hex | md5 | sha256
--> ff | ffffffff | ffffffffffffffff | d41d8cd98f00b204e9800998ecf8427e | \xca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb
SELECT quote_ident('abc'), quote_ident('Abc'), quote_ident('select'), quote_ident('a"b'), quote_literal(E'a\\b'), quote_nullable(NULL), quote_literal(5);
--> quote_ident | quote_ident | quote_ident | quote_ident | quote_literal | quote_nullable | quote_literal
--> abc | "Abc" | "select" | "a""b" | E'a\\b' | "NULL" | '5'
SELECT format('%s %I %L %%', 'a', 'B', NULL), format('%2$s %1$s', 'a', 'b'), format('%-5s|%5s|', 'a', 'b'), format('%*s|', 4, 'x');
--> format | format | format | format
--> a "B" NULL % | b a | a    |    b| |    x|
SELECT format('%s');
--> ERROR 22023: too few arguments for format()
SELECT format('%x', 1);
--> ERROR 22023: unrecognized format() type specifier "x"
--> HINT: For a single "%" use "%%".
SELECT format('%I', NULL);
--> ERROR 22004: null values cannot be formatted as an SQL identifier
SELECT format('%0$s', 1);
--> ERROR 22023: format specifies argument 0, but arguments are numbered from 1
SELECT 'abc' LIKE 'a%', 'abc' LIKE 'A%', 'abc' ILIKE 'A%', 'a_c' LIKE 'a\_c', 'abc' LIKE 'a\_c', 'a%' LIKE 'a#%' ESCAPE '#', 'abc' NOT LIKE '_', '' LIKE '', NULL LIKE 'a';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | t | t | f | t | t | t | NULL
SELECT 'a' LIKE 'a\';
--> ?column?
--> f
SELECT 'a' LIKE 'a##' ESCAPE 'ab';
--> ERROR 22025: invalid escape string
--> HINT: Escape string must be empty or one character.
SELECT 'abc' SIMILAR TO 'a(b|c)+', 'abc' SIMILAR TO 'b', 'abc' SIMILAR TO '%b%';
--> ?column? | ?column? | ?column?
--> t | f | t
SELECT 'abc' ~ 'b', 'abc' ~* 'B', 'abc' !~ 'd', 'abc' !~* 'B', 'a.c' ~ 'a\.c', 'foo' ~ '(?i)FOO', 'ab12' ~ '^[[:alpha:]]+\d+$', E'a\nb' ~ 'a.b';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | f | t | t | t | t
SELECT 'abc' ~ '(';
--> ERROR 2201B: invalid regular expression: parentheses () not balanced
SELECT 'abc' ~ '[a';
--> ERROR 2201B: invalid regular expression: brackets [] not balanced
SELECT 'abc' ~ '*';
--> ERROR 2201B: invalid regular expression: quantifier operand invalid
SELECT regexp_replace('abcabc', 'b', 'X'), regexp_replace('abcabc', 'b', 'X', 'g'), regexp_replace('abc', '(a)(b)', '\2\1'), regexp_replace('abc', '.', '[\&]', 'g'), regexp_replace('ABC', 'b', 'x', 'i');
--> regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace
--> aXcabc | aXcaXc | bac | [a][b][c] | AxC
SELECT regexp_replace('abc', 'b', 'x', 'z');
--> ERROR 22023: invalid regular expression option: "z"
SELECT regexp_match('foobarbequebaz', '(bar)(beque)'), regexp_match('a', 'b'), regexp_matches('aXbXc', '[a-c]', 'g');
--> regexp_match | regexp_match | regexp_matches
--> {bar,beque} | NULL | {a}
--> {bar,beque} | NULL | {b}
--> {bar,beque} | NULL | {c}
SELECT regexp_split_to_array('a, b,c', ',\s*'), regexp_split_to_table('a b  c', '\s+'), string_to_array('a,b,,c', ','), string_to_array('abc', NULL), string_to_array('a,b', ',', 'b'), string_to_array('', ',');
--> regexp_split_to_array | regexp_split_to_table | string_to_array | string_to_array | string_to_array | string_to_array
--> {a,b,c} | a | {a,b,"",c} | {a,b,c} | {a,NULL} | {}
--> {a,b,c} | b | {a,b,"",c} | {a,b,c} | {a,NULL} | {}
--> {a,b,c} | c | {a,b,"",c} | {a,b,c} | {a,NULL} | {}
SELECT regexp_count('abcabc', 'b'), regexp_instr('abcabc', 'c', 1, 2), regexp_like('abc', 'B', 'i'), regexp_substr('abc123', '\d+');
--> regexp_count | regexp_instr | regexp_like | regexp_substr
--> 2 | 6 | t | 123
SELECT string_to_table('a,b', ',');
--> string_to_table
--> a
--> b
SELECT array_to_string(ARRAY['a', NULL, 'b'], ','), array_to_string(ARRAY['a', NULL, 'b'], ',', '*');
--> array_to_string | array_to_string
--> a,b | a,*,b
SELECT translate('12345', '143', 'ax'), starts_with('abc', 'ab'), 'abc' ^@ 'b';
--> translate | starts_with | ?column?
--> a2x5 | t | f
SELECT encode('a\000b', 'escape'), encode('abc', 'base64'), decode('616', 'hex');
--> ERROR 22023: invalid hexadecimal data: odd number of digits
SELECT decode('zz', 'hex');
--> ERROR 22023: invalid hexadecimal digit: "z"
SELECT decode('a', 'base64');
--> ERROR 22023: invalid base64 end sequence
--> HINT: Input data is missing padding, is truncated, or is otherwise corrupted.
SELECT encode('a', 'nosuch');
--> ERROR 22023: unrecognized encoding: "nosuch"
SELECT '\xDEADbeef'::bytea, 'ab\\c\001'::bytea, '\xabc'::bytea;
--> ERROR 22023 at 49: invalid hexadecimal data: odd number of digits
SELECT '\xzz'::bytea;
--> ERROR 22023 at 8: invalid hexadecimal digit: "z"
SELECT 'a\b'::bytea;
--> ERROR 22P02 at 8: invalid input syntax for type bytea
SELECT 'abc'::bytea || 'd', substring('abcdef'::bytea FROM 2 FOR 2), position('b'::bytea IN 'abc'), get_byte('abc', 1), set_byte('abc', 1, 65), length('abc'::bytea), trim('a'::bytea FROM 'aba'::bytea), bit_count('abc'::bytea);
--> ?column? | substring | position | get_byte | set_byte | length | btrim | bit_count
--> \x61626364 | \x6263 | 2 | 98 | \x614163 | 3 | \x62 | 10
SELECT get_byte('abc', 5);
--> ERROR 2202E: index 5 out of valid range, 0..2
SELECT convert_to('é', 'UTF8'), convert_from('\xc3a9', 'UTF8'), convert_from('\xff', 'UTF8');
--> ERROR 22021: invalid byte sequence for encoding "UTF8": 0xff
SELECT unistr('\0041'), normalize('é', NFD) = 'é', 'abc' IS NORMALIZED;
--> unistr | ?column? | is_normalized
--> A | f | t
SELECT parse_ident('a."B".c'), string_agg(x, ',' ORDER BY x DESC) FROM (VALUES ('a'), ('b'), (NULL)) v(x);
--> parse_ident | string_agg
--> {a,B,c} | b,a
SELECT nosuch('a');
--> ERROR 42883 at 8: function nosuch(unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT upper(1);
--> ERROR 42883 at 8: function upper(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT substr('a');
--> ERROR 42883 at 8: function substr(unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT upper('a', 'b');
--> ERROR 42883 at 8: function upper(unknown, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT 'a' + 'b';
--> ERROR 42725 at 12: operator is not unique: unknown + unknown
--> HINT: Could not choose a best candidate operator. You might need to add explicit type casts.
SELECT 'a' - 1;
--> ERROR 22P02 at 8: invalid input syntax for type integer: "a"
SELECT 'a'::text + 1;
--> ERROR 42883 at 18: operator does not exist: text + integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT - 'a'::text;
--> ERROR 42883 at 8: operator does not exist: - text
--> HINT: No operator matches the given name and argument type. You might need to add an explicit type cast.
SELECT 'a'::text = 1;
--> ERROR 42883 at 18: operator does not exist: text = integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 1 = '1', 1 = 'x';
--> ERROR 22P02 at 21: invalid input syntax for type integer: "x"
SELECT length(NULL), length(''), char_length('日本'), octet_length('日本'), character_length('a');
--> length | length | char_length | octet_length | character_length
--> NULL | 0 | 2 | 6 | 1
SELECT 'abc' < 'abd', 'a' < 'B', 'Z' < 'a', '' < 'a';
--> ?column? | ?column? | ?column? | ?column?
--> t | f | t | t
