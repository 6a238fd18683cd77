\set VERBOSITY verbose
SELECT 'bbbbb' ~ '^([bc])\1*$' AS t, 'ccc' ~ '^([bc])\1*$', 'xxx' ~ '^([bc])\1*$' AS f, 'bbc' ~ '^([bc])\1*$' AS f, 'b' ~ '^([bc])\1*$', 'abc abc abc' ~ '^(\w+)( \1)+$', 'abc abd abc' ~ '^(\w+)( \1)+$', 'abc abc abd' ~ '^(.+)( \1)+$';
--> t | ?column? | f | f | ?column? | ?column? | ?column? | ?column?
--> t | t | f | f | t | t | f | f
SELECT regexp_match('abc', ''), regexp_match('abc', 'bc'), regexp_match('abc', 'd') IS NULL, regexp_match('abc', '(B)(c)', 'i'), regexp_match('xyz', '(x)|(y)');
--> regexp_match | regexp_match | ?column? | regexp_match | regexp_match
--> {""} | {bc} | t | {b,c} | {x,NULL}
SELECT 'a' ~ '($|^)*', 'a' ~ '(^)+^', 'a' ~ '$($$)+';
--> ?column? | ?column? | ?column?
--> t | t | t
SELECT regexp_matches('ab', 'a(?=b)b*'), regexp_matches('a', 'a(?=b)b*'), regexp_matches('abc', 'a(?=b)b*(?=c)c*');
--> regexp_matches | regexp_matches | regexp_matches
--> {ab} | NULL | {abc}
SELECT regexp_matches('ab', 'a(?!b)b*'), regexp_matches('a', 'a(?!b)b*'), regexp_matches('b', '(?=b)b'), regexp_matches('a', '(?=b)b');
--> regexp_matches | regexp_matches | regexp_matches | regexp_matches
--> NULL | {a} | {b} | NULL
SELECT regexp_matches('abb', '(?<=a)b*'), regexp_matches('a', 'a(?<=a)b*'), regexp_matches('abc', 'a(?<=a)b*(?<=b)c*'), regexp_matches('ab', 'a(?<=a)b*(?<=b)c*');
--> regexp_matches | regexp_matches | regexp_matches | regexp_matches
--> {bb} | {a} | {abc} | {ab}
SELECT regexp_matches('ab', 'a*(?<!a)b*'), regexp_matches('ab', 'a*(?<!a)b+'), regexp_matches('b', 'a*(?<!a)b+'), regexp_matches('a', 'a(?<!a)b*'), regexp_matches('b', '(?<=b)b'), regexp_matches('foobar', '(?<=f)b+'), regexp_matches('foobar', '(?<=foo)b+'), regexp_matches('foobar', '(?<=oo)b+');
--> regexp_matches | regexp_matches | regexp_matches | regexp_matches | regexp_matches | regexp_matches | regexp_matches | regexp_matches
--> {""} | NULL | {b} | NULL | NULL | NULL | {b} | {b}
SELECT 'xz' ~ 'x(?=[xy])', 'xy' ~ 'x(?=[xy])', 'xz' ~ 'x(?![xy])', 'xy' ~ 'x(?![xy])', 'x' ~ 'x(?![xy])', 'xyy' ~ '(?<=[xy])yy+', 'zyy' ~ '(?<=[xy])yy+', 'xyy' ~ '(?<![xy])yy+', 'zyy' ~ '(?<![xy])yy+';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> f | t | t | f | t | t | f | f | t
SELECT 'foo' ~ '((((((((((((((((((((((((((((((((((((((((foo))))))))))))))))))))))))))))))))))))))))', 'x' ~ 'abcd(\m)+xyz';
--> ?column? | ?column?
--> t | f
SELECT 'x' ~ 'a^(^)bcd*xy(((((($a+|)+|)+|)+$|)+|)+|)^$', 'x' ~ 'x(\w)(?=(\1))';
--> ERROR 2201B: invalid regular expression: invalid backreference number
SELECT 'x' ~ 'a\Y(?=45)', 'a' ~ '\x7fffffff';
--> ERROR 2201B: invalid regular expression: invalid escape \ sequence
SELECT regexp_match('aaaa', 'a{2,3}'), regexp_match('aaaa', 'a{2,3}?'), regexp_match('aaaa', 'a{2}?'), regexp_match('aaaa', '(a{2}){1,2}'), regexp_match('aaaa', 'a{0}b?'), regexp_match('a{,2}', 'a{,2}');
--> regexp_match | regexp_match | regexp_match | regexp_match | regexp_match | regexp_match
--> {aaa} | {aa} | {aa} | {aa} | {""} | {"a{,2}"}
SELECT regexp_match('XY1234Z', 'Y*([0-9]{1,3})'), regexp_match('XY1234Z', 'Y*?([0-9]{1,3})'), regexp_match('abc01234xyz', '(.*)(\d+)(.*)'), regexp_match('abc01234xyz', '(.*?)(\d+)(.*)'), regexp_match('abc01234xyz', '(?:(.*?)(\d+)(.*)){1,1}');
--> regexp_match | regexp_match | regexp_match | regexp_match | regexp_match
--> {123} | {1} | {abc0123,4,xyz} | {abc,0,""} | {abc,01234,xyz}
SELECT regexp_match('foo bar baz', '(\w+) (\w+)$'), regexp_match('aXbXc', '(?:a|b)X'), regexp_match('ab', '((a)(b)?)*'), regexp_match('abcabc', '(abc|ab)(c|abc)'), regexp_match('aaab', '(a|aa)*b');
--> regexp_match | regexp_match | regexp_match | regexp_match | regexp_match
--> {bar,baz} | {aX} | {ab,a,b} | {abc,abc} | {a}
SELECT regexp_replace('foobarbaz', 'b..', 'X'), regexp_replace('foobarbaz', 'b..', 'X', 'g'), regexp_replace('foobarbaz', 'b(..)', 'X\1Y', 'g'), regexp_replace('abc', '', '-', 'g'), regexp_replace('aaa', 'a*', 'x', 'g'), regexp_replace('baac', 'a*', 'x', 'g'), regexp_replace('hello world', '(\w+) (\w+)', '\2 \1'), regexp_replace('abc', 'b', '\0'), regexp_replace('x', 'x', '\\\&');
--> regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace | regexp_replace
--> fooXbaz | fooXX | fooXarYXazY | -a-b-c- | xx | xbxxcx | world hello | a\0c | \x
SELECT 'a1_' ~ '^\w+$', 'é' ~ '^.$', E'a\nb' ~ 'a.b', E'a\nb' ~ '(?n)a.b', E'a\nb' ~ '(?w)^b$', E'a\nb' ~ '^b$', E'a\nb' ~ '(?p)a.b', E'a\nb' ~ '(?n)a[^x]b', E'a\nb' ~ '(?n)a\Db';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | f | t | f | f | f | t
SELECT 'foo.bar' ~ 'foo\.bar', 'a]b' ~ 'a[]]b', 'a-b' ~ 'a[a-]b', 'a-b' ~ 'a[-a]b', 'a^b' ~ 'a[b^]b', 'a\b' ~ 'a[\\]b', 'x' ~ '[[:xdigit:]]', 'f' ~ '[[:xdigit:]]', 'a' ~ '[[.a.]]', 'a' ~ '[[=a=]]', '-' ~ '[[.hyphen.]]', 'ab cd' ~ '[[:<:]]cd[[:>:]]', 'A' ~ '(?i)[[:lower:]]';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t | t | f | t | t | t | t | t | t
SELECT 'a' ~ '[[.nosuch.]]';
--> ERROR 2201B: invalid regular expression: invalid collating element
SELECT 'a' ~ '[[:nosuch:]]';
--> ERROR 2201B: invalid regular expression: invalid character class
SELECT 'a' ~ '[b-a]';
--> ERROR 2201B: invalid regular expression: invalid character range
SELECT 'a' ~ '[a-c-e]';
--> ERROR 2201B: invalid regular expression: invalid character range
SELECT 'a' ~ '[a';
--> ERROR 2201B: invalid regular expression: brackets [] not balanced
SELECT 'a' ~ 'a)';
--> ERROR 2201B: invalid regular expression: parentheses () not balanced
SELECT 'a' ~ '(a';
--> ERROR 2201B: invalid regular expression: parentheses () not balanced
SELECT 'a' ~ 'a{1,2';
--> ERROR 2201B: invalid regular expression: braces {} not balanced
SELECT 'a' ~ 'a{2,1}';
--> ERROR 2201B: invalid regular expression: invalid repetition count(s)
SELECT 'a' ~ 'a{256}';
--> ERROR 2201B: invalid regular expression: invalid repetition count(s)
SELECT 'a' ~ 'a{1,x}';
--> ERROR 2201B: invalid regular expression: invalid repetition count(s)
SELECT 'a' ~ 'a**';
--> ERROR 2201B: invalid regular expression: quantifier operand invalid
SELECT 'a' ~ '^*';
--> ERROR 2201B: invalid regular expression: quantifier operand invalid
SELECT 'a' ~ '|a', 'a' ~ 'b|', 'a' ~ '(|a)b';
--> ?column? | ?column? | ?column?
--> t | t | f
SELECT 'a' ~ 'a\';
--> ERROR 2201B: invalid regular expression: invalid escape \ sequence
SELECT 'a' ~ '\q';
--> ERROR 2201B: invalid regular expression: invalid escape \ sequence
SELECT 'a' ~ '\1';
--> ERROR 2201B: invalid regular expression: invalid backreference number
SELECT 'a' ~ '(a)\2';
--> ERROR 2201B: invalid regular expression: invalid backreference number
SELECT 'a' ~ '(?q)a.';
--> ?column?
--> f
SELECT 'a' ~ '(?#comment)a', 'ab' ~ '(?x)a b # c', 'a b' ~ '(?x)a\ b', 'a' ~ '(?xi)A';
--> ?column? | ?column? | ?column? | ?column?
--> t | t | t | t
SELECT 'a' ~ '(?y)a';
--> ERROR 2201B: invalid regular expression: invalid embedded option
SELECT 'a' ~ '(?';
--> ERROR 2201B: invalid regular expression: quantifier operand invalid
SELECT 'a' ~ '(?<a';
--> ERROR 2201B: invalid regular expression: quantifier operand invalid
SELECT 'a' ~ '(?=a)*';
--> ERROR 2201B: invalid regular expression: quantifier operand invalid
SELECT 'Programmer' ~ '(\w).*?\1', substring('Programmer' FROM '(\w).*?\1'), regexp_matches('Programmer', '(\w)(.*?\1)', 'g');
--> ?column? | substring | regexp_matches
--> t | r | {r,ogr}
--> t | r | {m,m}
SELECT regexp_split_to_array('hello world foo', '\s'), regexp_split_to_array('a,b;c', '[,;]'), regexp_split_to_array(',a,', ','), regexp_split_to_array('abc', '(?=b)'), regexp_split_to_array('aXbX', 'X'), regexp_split_to_array('', 'x'), regexp_split_to_array('', '');
--> regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array | regexp_split_to_array
--> {hello,world,foo} | {a,b,c} | {"",a,""} | {a,bc} | {a,b,""} | {""} | {""}
SELECT regexp_matches('abcabc', '(?:)', 'g'), regexp_matches('ab', '\m|\M', 'g');
--> regexp_matches | regexp_matches
--> {""} | {""}
--> {""} | {""}
--> {""} | NULL
--> {""} | NULL
--> {""} | NULL
--> {""} | NULL
--> {""} | NULL
SELECT regexp_count('aaaa', 'aa'), regexp_count('abab', '(?<=a)b'), regexp_count('', ''), regexp_count('abc', ''), regexp_count('abc', '^', 2), regexp_instr('aaa', '$'), regexp_substr('foo bar', '\w+$');
--> regexp_count | regexp_count | regexp_count | regexp_count | regexp_count | regexp_instr | regexp_substr
--> 2 | 2 | 1 | 4 | 0 | 4 | bar
SELECT 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaab' ~ '(a*)*$', 'aaaaaaaaaaaaaaaaaaaaaaaaaaaa' ~ '(a|a)*b', 'abcde' ~ '(a(b(c(d(e)))))', regexp_match('abcde', '(a(b(c(d(e)))))');
--> ?column? | ?column? | ?column? | regexp_match
--> t | f | t | {abcde,bcde,cde,de,e}
SELECT 'ABC' ~* 'b', 'ABC' !~* 'b', 'abc' ~ 'B', 'abc' ~* '(?c)B', 'K' ~* 'k', 'x'::char(3) ~ 'x  $', 'abc'::varchar ~ 'b', 'abc'::name ~ '^a', NULL ~ 'a', 'a' ~ NULL;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | f | f | t | t | t | t | NULL | NULL
SELECT 1 ~ '1';
--> ERROR 42883 at 10: operator does not exist: integer ~ unknown
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
