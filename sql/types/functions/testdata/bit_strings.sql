-- Bit strings of fixed and varying length.
CREATE TABLE masks (id int PRIMARY KEY, b bit(11));
--> CREATE TABLE
INSERT INTO masks VALUES (1, B'10');
--> ERROR 22026: bit string length 2 does not match type bit(11)
INSERT INTO masks VALUES (1, B'00000000000'), (2, B'11011000000'), (3, B'01010101010');
--> INSERT 0 3
INSERT INTO masks VALUES (4, B'101011111010');
--> ERROR 22026: bit string length 12 does not match type bit(11)
INSERT INTO masks VALUES (5, '10x11111010');
--> ERROR 22P02 at 30: "x" is not a valid binary digit
SELECT * FROM masks ORDER BY b;
--> id | b
--> 1 | 00000000000
--> 3 | 01010101010
--> 2 | 11011000000
CREATE TABLE varying (v bit varying(11) PRIMARY KEY, w varbit);
--> CREATE TABLE
INSERT INTO varying VALUES (B''), (B'0'), (B'010101'), (B'01010101010');
--> INSERT 0 4
INSERT INTO varying VALUES (B'101011111010');
--> ERROR 22001: bit string too long for type bit varying(11)
SELECT v, w IS NULL AS empty FROM varying ORDER BY v DESC;
--> v | empty
--> 01010101010 | t
--> 010101 | t
--> 0 | t
--> "" | t
SELECT * FROM varying WHERE v > B'01' ORDER BY v;
--> v | w
--> 010101 | NULL
--> 01010101010 | NULL
\d varying
-->                   Table "public.varying"
-->  Column |      Type       | Collation | Nullable | Default
--> --------+-----------------+-----------+----------+---------
-->  v      | bit varying(11) |           | not null |
-->  w      | bit varying     |           |          |
--> Indexes:
-->     "varying_pkey" PRIMARY KEY, btree (v)
SELECT id, b || b AS twice, length(b), octet_length(b), bit_count(b), ~b AS complement, b << 4 AS left, b >> 3 AS right FROM masks ORDER BY id;
--> id | twice | length | octet_length | bit_count | complement | left | right
--> 1 | 0000000000000000000000 | 11 | 2 | 0 | 11111111111 | 00000000000 | 00000000000
--> 2 | 1101100000011011000000 | 11 | 2 | 4 | 00100111111 | 10000000000 | 00011011000
--> 3 | 0101010101001010101010 | 11 | 2 | 5 | 10101010101 | 01010100000 | 00001010101
SELECT a.b & c.b AS both, a.b | c.b AS either, a.b # c.b AS one, a.b < c.b AS less FROM masks a, masks c ORDER BY a.id, c.id;
--> both | either | one | less
--> 00000000000 | 00000000000 | 00000000000 | f
--> 00000000000 | 11011000000 | 11011000000 | t
--> 00000000000 | 01010101010 | 01010101010 | t
--> 00000000000 | 11011000000 | 11011000000 | f
--> 11011000000 | 11011000000 | 00000000000 | f
--> 01010000000 | 11011101010 | 10001101010 | f
--> 00000000000 | 01010101010 | 01010101010 | f
--> 01010000000 | 11011101010 | 10001101010 | t
--> 01010101010 | 01010101010 | 00000000000 | f
SELECT B'101' & B'10';
--> ERROR 22026: cannot AND bit strings of different sizes
SELECT B'101' | B'10', 1;
--> ERROR 22026: cannot OR bit strings of different sizes
SELECT B'101' # B'1010';
--> ERROR 22026: cannot XOR bit strings of different sizes
SELECT X'1fF' AS hex, x'', B'101'::bit(5), B'10111'::bit(3), B'10111'::varbit(3), X'g', 1;
--> ERROR 22P02 at 83: "g" is not a valid hexadecimal digit
SELECT X'1fF' AS hex, x'' AS nothing, B'101'::bit(5), B'10111'::bit(3) AS b, B'10111'::varbit(3), B'1'::bit AS one, B'01'::bit;
--> hex | nothing | bit | b | varbit | one | bit
--> 000111111111 | "" | 10100 | 101 | 101 | 1 | 0
SELECT b'2', 1;
--> ERROR 22P02 at 8: "2" is not a valid binary digit
SELECT 44::bit(10), 44::bit(3), cast(-44 as bit(12)), '1110'::bit(4)::integer, 5::bigint::bit(70), (-5)::bigint::bit(70), 7::bit;
--> bit | bit | bit | int4 | bit | bit | bit
--> 0000101100 | 100 | 111111010100 | 14 | 0000000000000000000000000000000000000000000000000000000000000000000101 | 1111111111111111111111111111111111111111111111111111111111111111111011 | 1
SELECT B'1111'::bit(33)::int4;
--> ERROR 22003: integer out of range
SELECT repeat('1', 32)::bit(32)::int, repeat('1', 64)::bit(64)::int8;
--> repeat | repeat
--> -1 | -1
SELECT substring(B'0101011100' from 3 for 4), substring(B'0101011100' from 6), position(B'1010' in B'0000110101'), position(B'' in B'01'), position(B'1' in B'');
--> substring | substring | position | position | position
--> 0101 | 11100 | 6 | 1 | 0
SELECT overlay(B'0101011100' placing '001' from 2 for 3), overlay(B'0101011100' placing '101' from 6), overlay(B'01' placing '1' from 0);
--> ERROR 22011: negative substring length not allowed
SELECT get_bit(B'0101011000100', 10), set_bit(B'0101011000100100', 15, 1), set_bit(B'01', 0, 2);
--> ERROR 22023: new bit must be 0 or 1
SELECT set_bit(B'0101011000100100', 16, 1);
--> ERROR 2202E: bit index 16 out of valid range (0..15)
SELECT bit_and(b), bit_or(b), bit_xor(b) FROM masks;
--> bit_and | bit_or | bit_xor
--> 00000000000 | 11011101010 | 10001101010
SELECT '{1,0,101}'::varbit[], ARRAY[B'1', B'0']::bit[], pg_typeof(B'1' || B'1'), pg_typeof(B'10');
--> varbit | array | pg_typeof | pg_typeof
--> {1,0,101} | {1,0} | bit varying | bit
SELECT '01'::bit(0);
--> ERROR 22023 at 14: length for type bit must be at least 1
SELECT '01'::bit(83886081);
--> ERROR 22023 at 14: length for type bit cannot exceed 83886080
SELECT b, count(*) FROM (VALUES (B'01'), (B'1'), (B'01')) v (b) GROUP BY b ORDER BY b;
--> b | count
--> 01 | 2
--> 1 | 1
SELECT B'01' = B'010', B'01' < B'010', B'1' > B'01', B'01'::text || 'x', B'01' = '01';
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> f | t | t | 01x | t
SELECT cast('1011' as bit varying) = B'1011', bit '101' , format_type('bit'::regtype, 5), 'bit varying(3)'::regtype;
--> ?column? | bit | format_type | regtype
--> t | 101 | bit(5) | bit varying
CREATE TABLE defaults (a bit(4) DEFAULT '1001', b bit(4) DEFAULT B'0101', c bit varying(5) DEFAULT '1001', d bit varying(5) DEFAULT B'0101');
--> CREATE TABLE
\d defaults
-->                        Table "public.defaults"
-->  Column |      Type      | Collation | Nullable |       Default
--> --------+----------------+-----------+----------+---------------------
-->  a      | bit(4)         |           |          | '1001'::"bit"
-->  b      | bit(4)         |           |          | '0101'::"bit"
-->  c      | bit varying(5) |           |          | '1001'::bit varying
-->  d      | bit varying(5) |           |          | '0101'::"bit"
INSERT INTO defaults DEFAULT VALUES;
--> INSERT 0 1
TABLE defaults;
--> a | b | c | d
--> 1001 | 0101 | 1001 | 0101
CREATE INDEX ON masks (b DESC);
--> CREATE INDEX
SELECT id FROM masks WHERE b = B'11011000000';
--> id
--> 2
