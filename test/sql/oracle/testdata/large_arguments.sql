-- Functions whose algorithms were chosen so that large arguments take neither much time nor much stack.

-- Multiranges are combined in one pass.
CREATE TABLE multiranges AS
SELECT n, range_agg(numrange(g * n % 41, g * n % 41 + g % 4, (ARRAY['[]', '[)', '(]', '()'])[(g + n) % 4 + 1])) AS m
FROM generate_series(1, 12) n, generate_series(1, 9) g WHERE g <= n GROUP BY n;
INSERT INTO multiranges VALUES (13, '{}'), (14, '{(,)}'), (15, '{(,3], [20,)}');
SELECT a.n, b.n, a.m - b.m, a.m * b.m, a.m @> b.m, a.m && b.m, a.m @> b.n::numeric
FROM multiranges a, multiranges b ORDER BY 1, 2;

-- Logarithms and exponentials are computed in binary.
SELECT x, ln(x), log(x), log(3, x) FROM unnest('{1, 1.0000000001, 0.99999, 2, 10, 1000, 1e-30, 123456789.123456789}'::numeric[]) x;
SELECT x, exp(x) FROM unnest('{0, 1, -1, 1e-30, 10.5, -100.25, 200}'::numeric[]) x;
SELECT md5(exp(2999.5)::text), md5(exp(-2000.0)::text), md5(exp(-7000.0)::text), ln(1e131071), md5(ln(1e-16383)::text);
SELECT gcd(12.50, -7.5), gcd(0, 0.0), lcm(4.2, 6), trim_scale(100.500), trim_scale(100.0), min_scale(0.00);

-- A long repetition is divided by a loop.
SELECT regexp_match(repeat('ab', 5000) || 'c', '(a|b)*(c)'), regexp_match(repeat('a', 999), '^(aa|aaa)*$'),
  regexp_match(repeat('ab', 500), '((a)|(b))+'), 'x_y' ~ '^[\w]+(?=$)', E'\t' ~ '[[:blank:]](?=$)', 'm' ~ '[x-za-nc-d](?=$)';
SELECT length(btrim(repeat('é', 100) || 'x' || repeat('ü', 100), repeat('ü', 100) || 'é'));

-- jsonb is normalized while it is read.
SELECT '{"bb": {"z": 1, "y": [1e2, -0, -0.0, 1.50], "z": 2}, "a": "\u00e9\n", "bb": {"c": {}, "b": []}}'::jsonb;
SELECT j, j ? 'a', j ? 'a"', j @> '1.0', jsonb_typeof(j)
FROM unnest(ARRAY['"a"', '["a\"", 1]', '{"a": null}', '[["a"]]', '1', '1.00']::jsonb[]) j ORDER BY j, j::text;

-- All words after the last position of a tsvector share that position.
SELECT md5(to_tsvector('simple', string_agg('w' || g % 20011, ' '))::text) FROM generate_series(1, 50000) g;
