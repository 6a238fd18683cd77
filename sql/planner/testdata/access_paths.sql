-- Plans that take their order or their bounds from an index must give the same results as a sort or a filter.
CREATE TABLE p (id int PRIMARY KEY, tenant int, day int, name text, other int, done bool, kind text);
--> CREATE TABLE
INSERT INTO p SELECT i, i % 5, nullif(i * 7 % 90, 0), CASE WHEN i % 40 > 0 THEN (ARRAY['N', 'n'])[1 + i % 2] || i * 13 % 700 END,
    nullif(i * 11 % 300, 7), CASE WHEN i % 11 > 0 THEN i % 30 > 0 END, 'k' || i % 3
FROM generate_series(1, 2000) i;
--> INSERT 0 2000
CREATE INDEX ON p (lower(name));
--> CREATE INDEX
CREATE INDEX ON p (tenant, coalesce(other, day) DESC NULLS LAST, day);
--> CREATE INDEX
CREATE INDEX ON p ((100 / (day - 3))) WHERE day <> 3;
--> CREATE INDEX
CREATE INDEX ON p (tenant, day DESC, id DESC);
--> CREATE INDEX
CREATE INDEX ON p (day);
--> CREATE INDEX
CREATE INDEX ON p (other);
--> CREATE INDEX
CREATE INDEX ON p (kind, other);
--> CREATE INDEX
CREATE INDEX ON p (tenant) WHERE NOT done;
--> CREATE INDEX
CREATE TABLE c (id int PRIMARY KEY, p int, owner int);
--> CREATE TABLE
INSERT INTO c SELECT i, nullif(i * 3 % 1700, 6), nullif(i % 450, 0) FROM generate_series(1, 3000) i;
--> INSERT 0 3000
CREATE INDEX ON c (p);
--> CREATE INDEX
ANALYZE p, c;
--> ANALYZE

-- The order of an expression index.
SELECT id, name FROM p ORDER BY lower(name), id LIMIT 7;
--> id | name
--> 700 | N0
--> 377 | n1
--> 1077 | n1
--> 1777 | n1
--> 270 | N10
--> 970 | N10
--> 1670 | N10
SELECT id, name FROM p ORDER BY lower(name) DESC, id DESC LIMIT 7 OFFSET 46;
--> id | name
--> 160 | NULL
--> 120 | NULL
--> 80 | NULL
--> 40 | NULL
--> 1623 | n99
--> 923 | n99
--> 223 | n99
SELECT id, lower(name) FROM p ORDER BY 2 DESC NULLS LAST, 1 LIMIT 5;
--> id | lower
--> 223 | n99
--> 923 | n99
--> 1623 | n99
--> 546 | n98
--> 1246 | n98
SELECT id FROM p WHERE lower(name) > 'n5' AND done ORDER BY lower(name), day, id LIMIT 9;
--> id
--> 650
--> 1277
--> 1977
--> 577
--> 954
--> 1654
--> 254
--> 631
--> 1008
SELECT id FROM p WHERE lower(name) IN ('n13', 'n26', 'n130') ORDER BY lower(name) DESC, id LIMIT 9;
--> id
--> 2
--> 702
--> 1402
--> 10
--> 710
--> 1410
--> 1
--> 701
--> 1401
SELECT id FROM p WHERE tenant = 2 ORDER BY coalesce(other, day) DESC NULLS LAST, day, id LIMIT 9;
--> id
--> 27
--> 927
--> 1827
--> 327
--> 1227
--> 627
--> 1527
--> 272
--> 1172
SELECT id FROM p WHERE tenant IN (1, 2) ORDER BY coalesce(other, day) NULLS FIRST, id LIMIT 9;
--> id
--> 191
--> 491
--> 791
--> 1091
--> 1391
--> 1691
--> 1991
--> 82
--> 382
SELECT id FROM p ORDER BY tenant, coalesce(other, day) DESC NULLS LAST, id LIMIT 9;
--> id
--> 245
--> 545
--> 845
--> 1145
--> 1445
--> 1745
--> 190
--> 490
--> 790
SELECT id FROM p WHERE day <> 3 ORDER BY 100 / (day - 3), id LIMIT 5;
--> id
--> 26
--> 116
--> 206
--> 296
--> 386
SELECT id FROM p ORDER BY lower(name), id LIMIT 3 FOR UPDATE;
--> id
--> 700
--> 377
--> 1077
SELECT lower(name), count(*) FROM p GROUP BY 1 ORDER BY 1 LIMIT 4;
--> lower | count
--> n0 | 1
--> n1 | 3
--> n10 | 3
--> n100 | 1
SELECT DISTINCT lower(name) FROM p ORDER BY 1 DESC LIMIT 4;
--> lower
--> NULL
--> n99
--> n98
--> n97
SELECT min(lower(name)), max(lower(name)), max(id) FROM p;
--> min | max | max
--> n0 | n99 | 2000
SELECT min(lower(name)), max(upper(name)) FROM p WHERE tenant = 1;
--> min | max
--> n103 | N98
SELECT max(coalesce(other, day)), min(coalesce(other, day)) FROM p WHERE tenant = 4;
--> max | min
--> 299 | 4
SELECT max(lower(name)) FROM p WHERE id = 40;
--> max
--> NULL
SELECT max(100 / (day - 3)) FROM p WHERE day <> 3;
--> max
--> 100
SELECT count(*) FROM p WHERE lower(name) IS NOT NULL;
--> count
--> 1950

-- An OR on the key columns after a fixed prefix.
SELECT id FROM p WHERE tenant = 1 AND (day, id) < (42, 1000) ORDER BY day DESC, id DESC LIMIT 15;
--> id
--> 996
--> 906
--> 816
--> 726
--> 636
--> 546
--> 456
--> 366
--> 276
--> 186
--> 96
--> 6
--> 1921
--> 1831
--> 1741
SELECT id FROM p WHERE tenant = 1 AND (day, id) >= (42, 1000) ORDER BY day, id LIMIT 15;
--> id
--> 1086
--> 1176
--> 1266
--> 1356
--> 1446
--> 1536
--> 1626
--> 1716
--> 1806
--> 1896
--> 1986
--> 71
--> 161
--> 251
--> 341
SELECT count(*) FROM p WHERE tenant = 1 AND (day < 10 OR day IS NULL OR day = 7 AND done);
--> count
--> 45
SELECT count(*) FROM p WHERE tenant = 1 AND (day < 10 OR tenant = 2 AND day = 14);
--> count
--> 45
SELECT count(*) FROM p WHERE tenant = 1 AND (day < 10 OR done);
--> count
--> 367
SELECT count(*) FROM p WHERE tenant IS NULL AND (day < 10 OR day > 80);
--> count
--> 0
SELECT count(*) FROM p WHERE tenant = 1 AND (day IN (NULL, NULL) OR day = ANY ('{}'));
--> count
--> 0
PREPARE page (int, int, bigint) AS
    SELECT id FROM p WHERE tenant = $1 AND (day, id) < ($2, $3) ORDER BY day DESC, id DESC LIMIT 8;
--> PREPARE
EXECUTE page(3, 21, 900);
--> id
--> 813
--> 723
--> 633
--> 543
--> 453
--> 363
--> 273
--> 183
EXECUTE page(3, 21, 9000000000);
--> id
--> 1983
--> 1893
--> 1803
--> 1713
--> 1623
--> 1533
--> 1443
--> 1353
EXECUTE page(3, 21, NULL);
--> id
--> 1918
--> 1828
--> 1738
--> 1648
--> 1558
--> 1468
--> 1378
--> 1288
EXECUTE page(NULL, 21, 900);
--> id
PREPARE among (int[]) AS SELECT id FROM p WHERE kind = 'k1' AND other = ANY ($1) ORDER BY id;
--> PREPARE
EXECUTE among('{11,44,44,NULL}');
--> id
--> 1
--> 4
--> 301
--> 304
--> 601
--> 604
--> 901
--> 904
--> 1201
--> 1204
--> 1501
--> 1504
--> 1801
--> 1804

-- A list of columns.
SELECT id FROM p WHERE 14 IN (day, other) ORDER BY id;
--> id
--> 2
--> 92
--> 182
--> 272
--> 274
--> 362
--> 452
--> 542
--> 574
--> 632
--> 722
--> 812
--> 874
--> 902
--> 992
--> 1082
--> 1172
--> 1174
--> 1262
--> 1352
--> 1442
--> 1474
--> 1532
--> 1622
--> 1712
--> 1774
--> 1802
--> 1892
--> 1982
SELECT count(*) FROM p WHERE NULL::int IN (day, other);
--> count
--> 0
SELECT count(*) FROM p WHERE 14 NOT IN (day, other);
--> count
--> 1942
SELECT count(*) FROM p WHERE 'k1' IN (kind, name);
--> count
--> 667
SELECT c.id, count(p.id) FROM c LEFT JOIN p ON c.owner IN (p.day, p.other) WHERE c.id IN (1, 100, 450) GROUP BY 1 ORDER BY 1;
--> id | count
--> 1 | 30
--> 100 | 7
--> 450 | 0

-- Boolean tests and a partial index.
SELECT count(*) FROM p WHERE tenant = 0 AND done = false;
--> count
--> 60
SELECT count(*) FROM p WHERE tenant = 0 AND done IS FALSE;
--> count
--> 60
SELECT count(*) FROM p WHERE tenant = 0 AND done IS NOT TRUE;
--> count
--> 96
SELECT count(*) FROM p WHERE tenant = 0 AND done <> false;
--> count
--> 304
SELECT count(*) FROM p WHERE tenant = 0 AND done;
--> count
--> 304

-- Few rows on the outer side of a join with a join.
SELECT id FROM p WHERE other = 11 AND id IN (SELECT c.p FROM c JOIN p o ON o.id = c.owner WHERE o.done) ORDER BY id;
--> id
--> 1
--> 301
--> 601
--> 901
--> 1201
--> 1501
SELECT id FROM p WHERE other = 11 AND NOT EXISTS (SELECT FROM c JOIN p o ON o.id = c.owner WHERE o.day > 40 AND c.p = p.id)
ORDER BY id;
--> id
--> 1
--> 1201
--> 1801
SELECT id FROM p WHERE other = 11 AND id NOT IN (SELECT c.p FROM c JOIN p o ON o.id = c.owner) ORDER BY id;
--> id
SELECT p.id, c.id, o.day FROM p LEFT JOIN (c JOIN p o ON o.id = c.owner) ON c.p = p.id AND o.day > p.day
WHERE p.other = 22 ORDER BY 1, 2;
--> id | id | day
--> 2 | 1134 | 18
--> 2 | 2834 | 38
--> 302 | 1234 | 88
--> 602 | NULL | NULL
--> 902 | 1434 | 48
--> 1202 | NULL | NULL
--> 1502 | NULL | NULL
--> 1802 | NULL | NULL
SELECT p.id, c.id, o.day FROM p LEFT JOIN (c LEFT JOIN p o ON o.id = c.owner AND o.tenant = 1) ON c.p = p.id AND o.id IS NULL
WHERE p.other = 22 ORDER BY 1, 2;
--> id | id | day
--> 2 | 1134 | NULL
--> 2 | 2834 | NULL
--> 302 | 1234 | NULL
--> 302 | 2934 | NULL
--> 602 | 1334 | NULL
--> 902 | 1434 | NULL
--> 1202 | 1534 | NULL
--> 1502 | 1634 | NULL
--> 1802 | NULL | NULL
SELECT count(*) FROM p WHERE other < 8 AND id IN (SELECT c.p FROM c JOIN p o ON o.id = c.owner WHERE o.done);
--> count
--> 39
SELECT c.id, p.id, p.name FROM c LEFT JOIN p ON p.other = c.owner AND p.kind = 'k2' WHERE c.id < 4 ORDER BY 1, 2;
--> id | id | name
--> 1 | 191 | n383
--> 1 | 491 | n83
--> 1 | 791 | n483
--> 1 | 1091 | n183
--> 1 | 1391 | n583
--> 1 | 1691 | n283
--> 1 | 1991 | n683
--> 2 | NULL | NULL
--> 3 | NULL | NULL

-- Nested-loop semi and anti joins stop at the first match.
SELECT count(*), sum(id) FROM p WHERE id < 700 AND EXISTS (SELECT FROM c WHERE c.owner > p.id);
--> count | sum
--> 448 | 100576
SELECT count(*), sum(id) FROM p WHERE id < 700 AND NOT EXISTS (SELECT FROM c WHERE c.owner > p.id + p.other);
--> count | sum
--> 401 | 196378
SELECT count(*) FROM p WHERE id < 300 AND other < ALL (SELECT owner + 100 FROM c WHERE owner > 0);
--> count
--> 99
SELECT count(*) FROM p WHERE EXISTS (SELECT FROM c WHERE owner > 400);
--> count
--> 2000
SELECT count(*) FROM p WHERE NOT EXISTS (SELECT FROM c WHERE owner > 400);
--> count
--> 0
SELECT count(*) FROM p WHERE NOT EXISTS (SELECT FROM c WHERE owner > 500);
--> count
--> 2000

-- A sort compares abbreviated keys first, and one with a small limit drops most rows without sorting them.
CREATE TABLE s AS SELECT i AS id,
    coalesce((ARRAY['NaN', 'Infinity', '-Infinity', '-0', '0']::float8[])[i % 97], nullif(i * 37 % 101 - 50, 7) / 4.0) AS f,
    (nullif(i * 53 % 211, 9) - 100)::numeric(8, 2) AS fixed, round((i * 29 % 307 - 150) / 7.0, i % 3) AS mixed
FROM generate_series(1, 3000) i;
--> SELECT 3000
SELECT id, f FROM s ORDER BY f, id LIMIT 40;
--> id | f
--> 3 | -Infinity
--> 100 | -Infinity
--> 197 | -Infinity
--> 294 | -Infinity
--> 391 | -Infinity
--> 488 | -Infinity
--> 585 | -Infinity
--> 682 | -Infinity
--> 779 | -Infinity
--> 876 | -Infinity
--> 973 | -Infinity
--> 1070 | -Infinity
--> 1167 | -Infinity
--> 1264 | -Infinity
--> 1361 | -Infinity
--> 1458 | -Infinity
--> 1555 | -Infinity
--> 1652 | -Infinity
--> 1749 | -Infinity
--> 1846 | -Infinity
--> 1943 | -Infinity
--> 2040 | -Infinity
--> 2137 | -Infinity
--> 2234 | -Infinity
--> 2331 | -Infinity
--> 2428 | -Infinity
--> 2525 | -Infinity
--> 2622 | -Infinity
--> 2719 | -Infinity
--> 2816 | -Infinity
--> 2913 | -Infinity
--> 202 | -12.5
--> 303 | -12.5
--> 404 | -12.5
--> 505 | -12.5
--> 606 | -12.5
--> 707 | -12.5
--> 808 | -12.5
--> 909 | -12.5
--> 1010 | -12.5
SELECT id, f FROM s ORDER BY f DESC, id LIMIT 12 OFFSET 24;
--> id | f
--> 2532 | NULL
--> 2633 | NULL
--> 2734 | NULL
--> 2835 | NULL
--> 2936 | NULL
--> 1 | NaN
--> 98 | NaN
--> 195 | NaN
--> 292 | NaN
--> 389 | NaN
--> 486 | NaN
--> 583 | NaN
SELECT id, f FROM s WHERE f BETWEEN -0.25 AND 0.25 ORDER BY f, id DESC LIMIT 20 OFFSET 25;
--> id | f
--> 348 | -0.25
--> 247 | -0.25
--> 146 | -0.25
--> 45 | -0.25
--> 2944 | 0
--> 2915 | 0
--> 2914 | -0
--> 2843 | 0
--> 2818 | 0
--> 2817 | -0
--> 2742 | 0
--> 2721 | 0
--> 2720 | -0
--> 2641 | 0
--> 2624 | 0
--> 2623 | -0
--> 2540 | 0
--> 2527 | 0
--> 2526 | -0
--> 2439 | 0
SELECT id, fixed FROM s ORDER BY fixed NULLS FIRST, id DESC LIMIT 20;
--> id | fixed
--> 2990 | NULL
--> 2779 | NULL
--> 2568 | NULL
--> 2357 | NULL
--> 2146 | NULL
--> 1935 | NULL
--> 1724 | NULL
--> 1513 | NULL
--> 1302 | NULL
--> 1091 | NULL
--> 880 | NULL
--> 669 | NULL
--> 458 | NULL
--> 247 | NULL
--> 36 | NULL
--> 2954 | -100.00
--> 2743 | -100.00
--> 2532 | -100.00
--> 2321 | -100.00
--> 2110 | -100.00
SELECT id, mixed FROM s ORDER BY mixed DESC, id LIMIT 1;
--> id | mixed
--> 127 | 22.3
SELECT md5(string_agg(id::text, ',' ORDER BY f DESC NULLS LAST, id)), md5(string_agg(id::text, ',' ORDER BY fixed, id)),
    md5(string_agg(id::text, ',' ORDER BY mixed, id)) FROM s;
--> md5 | md5 | md5
--> 8ecd07fd9369403fb589c3e788683d45 | 4676ed778dcd9d44a2489f6bb9bd50c1 | cdf934d28021fa6052c263793416c3fd
