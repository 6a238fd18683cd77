-- The money type in the C locale.
CREATE TABLE prices (m money);
--> CREATE TABLE
INSERT INTO prices VALUES ('123');
--> INSERT 0 1
SELECT m, m + '123', m + '123.45', m - '123.45', m / '2'::money AS share, m * 2, 2 * m, m / 2, m * 2::int2, 2::int2 * m, m / 2::int2, m * 2::int8, 2::int8 * m, m / 2::int8 FROM prices;
--> m | ?column? | ?column? | ?column? | share | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> $123.00 | $246.00 | $246.45 | -$0.45 | 61.5 | $246.00 | $246.00 | $61.50 | $246.00 | $246.00 | $61.50 | $246.00 | $246.00 | $61.50
SELECT m * 2::float8 AS a, 2::float8 * m AS b, m / 2::float8 AS c, m * 2::float4 AS d, 2::float4 * m AS e, m / 2::float4 AS f, m * 0.333 AS g FROM prices;
--> a | b | c | d | e | f | g
--> $246.00 | $246.00 | $61.50 | $246.00 | $246.00 | $61.50 | $40.96
SELECT m = '$123.00', m <> '$124.00', m <= '$123.00', m >= '$123.00', m < '$124.00', m > '$122.00', m = '$123.01' FROM prices;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t | t | f
DELETE FROM prices;
--> DELETE 1
INSERT INTO prices VALUES ('$123.45'), ('$123.451'), ('$123.454'), ('$123.455'), ('$123.456'), ('$123.459'), ('1,234,567.8'), ('-1'), ('(2)'), ('$-3'), ('-$ 4'), ('5-'), ('6$'), (' $7 '), ('.5'), ('');
--> INSERT 0 16
SELECT m, cash_words(m) FROM prices ORDER BY m;
--> m | cash_words
--> -$5.00 | Minus five dollars and zero cents
--> -$4.00 | Minus four dollars and zero cents
--> -$3.00 | Minus three dollars and zero cents
--> -$2.00 | Minus two dollars and zero cents
--> -$1.00 | Minus one dollar and zero cents
--> $0.00 | Zero dollars and zero cents
--> $0.50 | Zero dollars and fifty cents
--> $6.00 | Six dollars and zero cents
--> $7.00 | Seven dollars and zero cents
--> $123.45 | One hundred twenty three dollars and forty five cents
--> $123.45 | One hundred twenty three dollars and forty five cents
--> $123.45 | One hundred twenty three dollars and forty five cents
--> $123.46 | One hundred twenty three dollars and forty six cents
--> $123.46 | One hundred twenty three dollars and forty six cents
--> $123.46 | One hundred twenty three dollars and forty six cents
--> $1,234,567.80 | One million two hundred thirty four thousand five hundred sixty seven dollars and eighty cents
SELECT sum(m), min(m), max(m), count(DISTINCT m) FROM prices;
--> sum | min | max | count
--> $1,235,307.03 | -$5.00 | $1,234,567.80 | 12
SELECT '1234567890'::money, '12345678901234567'::money, '92233720368547758.07'::money, '-92233720368547758.08'::money, '$92233720368547758.075'::money;
--> ERROR 22003 at 120: value "$92233720368547758.075" is out of range for type money
SELECT '123456789012345678'::money;
--> ERROR 22003 at 8: value "123456789012345678" is out of range for type money
SELECT '-92233720368547758.09'::money, 1;
--> ERROR 22003 at 8: value "-92233720368547758.09" is out of range for type money
SELECT '92233720368547758.08'::money;
--> ERROR 22003 at 8: value "92233720368547758.08" is out of range for type money
SELECT '12x'::money;
--> ERROR 22P02 at 8: invalid input syntax for type money: "12x"
SELECT '$1$2'::money, '1 2'::money;
--> ERROR 22P02 at 8: invalid input syntax for type money: "$1$2"
SELECT 1234567890::money, 12345678901234567::money, (-12345)::money, 123.456::money, '12.34'::money::numeric, '12345.67'::money::text, '(1)'::money::numeric(10,1);
--> money | money | money | money | numeric | text | numeric
--> $1,234,567,890.00 | $12,345,678,901,234,567.00 | -$12,345.00 | $123.46 | 12.34 | $12,345.67 | -1.0
SELECT 123456789012345678::money;
--> ERROR 22003: bigint out of range
SELECT 1.5::float8::money;
--> ERROR 42846 at 19: cannot cast type double precision to money
SELECT '1'::money / 0, 1;
--> ERROR 22012: division by zero
SELECT '1'::money / '0'::money, 1;
--> ERROR 22012: division by zero
SELECT '878.08'::money / 11::float8, '878.08'::money / 11::float4, '878.08'::money / 11::bigint, '878.08'::money / 11::int, '878.08'::money / 11::smallint;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> $79.83 | $79.83 | $79.82 | $79.82 | $79.82
SELECT cash_words('0'), cash_words('1.01'), cash_words('-1234567890123.20'), cash_words('1000'), cash_words('120.99'), cash_words('111.11'), cash_words('1000000.5');
--> cash_words | cash_words | cash_words | cash_words | cash_words | cash_words | cash_words
--> Zero dollars and zero cents | One dollar and one cent | Minus one trillion two hundred thirty four billion five hundred sixty seven million eight hundred ninety thousand one hundred twenty three dollars and twenty cents | One thousand  dollars and zero cents | One hundred twenty dollars and ninety nine cents | One hundred and eleven dollars and eleven cents | One million  dollars and fifty cents
SELECT '{1,"$2,000.50"}'::money[], '1'::money::int;
--> ERROR 42846 at 46: cannot cast type money to integer
CREATE INDEX ON prices (m DESC);
--> CREATE INDEX
SELECT m FROM prices WHERE m > '$123.45' ORDER BY m DESC;
--> m
--> $1,234,567.80
--> $123.46
--> $123.46
--> $123.46
