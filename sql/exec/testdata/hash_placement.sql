-- Hash partitioning puts the boundary values of every type into the same partitions as PostgreSQL, because a dump loads
-- the rows of each partition directly into it.
CREATE EXTENSION citext;
--> CREATE EXTENSION
CREATE TYPE pair AS (a date, b text);
--> CREATE TYPE
CREATE DOMAIN deadline AS timestamptz;
--> CREATE DOMAIN
CREATE TYPE floatrange AS RANGE (subtype = float8);
--> CREATE TYPE
CREATE FUNCTION placement(type text, VARIADIC inputs text[]) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text;
BEGIN
  EXECUTE format('CREATE TABLE h (n int8, k %s) PARTITION BY HASH (k)', type);
  FOR i IN 0 .. 6 LOOP
    EXECUTE format('CREATE TABLE h%s PARTITION OF h FOR VALUES WITH (MODULUS 7, REMAINDER %1$s)', i);
  END LOOP;
  FOR i IN 1 .. cardinality(inputs) LOOP
    EXECUTE format('INSERT INTO h VALUES (%s, %L)', i, inputs[i]);
  END LOOP;
  EXECUTE 'SELECT string_agg(tableoid::regclass::text, '' '' ORDER BY n) FROM h' INTO result;
  RAISE SQLSTATE 'P0099';
EXCEPTION
  WHEN SQLSTATE 'P0099' THEN RETURN type || ': ' || result;
  WHEN OTHERS THEN RETURN type || ': ' || SQLERRM;
END $$;
--> CREATE FUNCTION
SELECT placement('bool', 't', 'f', NULL);
--> placement
--> bool: h5 h4 h0
SELECT placement('int2', '-32768', '-1', '0', '32767');
--> placement
--> int2: h0 h0 h4 h5
SELECT placement('int4', '-2147483648', '-1', '0', '2147483647');
--> placement
--> int4: h3 h0 h4 h0
SELECT placement('int8', '-9223372036854775808', '-4294967296', '-1', '0', '4294967295', '9223372036854775807');
--> placement
--> int8: h0 h4 h0 h4 h0 h3
SELECT placement('oid', '0', '2147483648', '4294967295');
--> placement
--> oid: h4 h3 h0
SELECT placement('xid', '0', '2147483648', '4294967295');
--> placement
--> xid: h4 h3 h0
SELECT placement('cid', '0', '2147483648', '4294967295');
--> placement
--> cid: h4 h3 h0
SELECT placement('xid8', '0', '4294967296', '9223372036854775808', '18446744073709551615');
--> placement
--> xid8: h4 h5 h0 h0
SELECT placement('pg_lsn', '0/0', '0/1', '1/0', '80000000/0', 'FFFFFFFF/FFFFFFFF');
--> placement
--> pg_lsn: h4 h5 h5 h0 h0
SELECT placement('tid', '(0,0)', '(0,1)', '(1,2)', '(70000,3)', '(2147483648,1)', '(4294967295,65535)');
--> placement
--> tid: h3 h2 h6 h4 h2 h3
SELECT placement('regtype', 'int4', 'text', 'date');
--> placement
--> regtype: h4 h0 h6
SELECT placement('float4', '0', '-0', '0.1', 'NaN', '-NaN', 'Infinity', '-Infinity', '1e-45', '3.4e38');
--> placement
--> float4: h5 h5 h1 h0 h0 h4 h0 h1 h1
SELECT placement('float8', '0', '-0', '0.1', 'NaN', '-NaN', 'Infinity', '-Infinity', '5e-324', '1.7e308');
--> placement
--> float8: h5 h5 h1 h0 h0 h4 h0 h5 h6
SELECT placement('numeric', '0', '0.00', '-1', '1.10', '10000', '0.00001', '1e100', '1e-100', 'NaN', 'inf', '-inf');
--> placement
--> numeric: h4 h4 h3 h4 h4 h6 h1 h5 h5 h5 h5
SELECT placement('date', 'infinity', '-infinity', '2000-01-01', '1970-01-01', '4714-11-24 BC', '5874897-12-31');
--> placement
--> date: h0 h3 h4 h0 h6 h4
SELECT placement('timestamp', 'infinity', '-infinity', '2000-01-01', '4714-11-24 BC', '294276-12-31 23:59:59.999999');
--> placement
--> timestamp: h3 h0 h4 h6 h6
SELECT placement('deadline', 'infinity', '-infinity', '2000-01-01 01:00+01', '1970-01-01 00:00+00');
--> placement
--> deadline: h3 h0 h4 h6
SELECT placement('time', '00:00', '12:34:56.789', '24:00');
--> placement
--> time: h4 h3 h5
SELECT placement('timetz', '00:00+15:59', '12:00-03', '12:00+05:30', '24:00-15:59');
--> placement
--> timetz: h0 h5 h3 h5
SELECT placement('interval', '0', '-1 day', '1 mon -30 days', '178000000 years', '-178000000 years', '2147483647 days');
--> placement
--> interval: h4 h2 h4 h5 h0 h6
SELECT placement('text', '', 'a', 'a ', 'é', 'exactly twelve', 'twelve bytes', repeat('x', 5000));
--> placement
--> text: h1 h3 h2 h4 h5 h6 h2
SELECT placement('text COLLATE "en-x-icu"', '', 'a', 'A', 'é');
--> placement
--> text COLLATE "en-x-icu": h1 h3 h1 h4
-- These hashes are those of ICU 72, which Debian 12 has.
CREATE COLLATION level1 (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
--> CREATE COLLATION
CREATE COLLATION level2 (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
--> CREATE COLLATION
CREATE COLLATION level3 (provider = icu, locale = 'und', deterministic = false);
--> CREATE COLLATION
-- Differs in postgres: the hashes depend on its version of ICU.
SELECT placement(format('%s COLLATE level%s', type, level), '', 'y', 'Y', 'Émile Müller', 'jo_doe+1@example.org',
    repeat('ab', 60) || 'Çñ', repeat('a', 33), repeat('a', 34))
  FROM generate_series(1, 3) level, unnest('{text,bpchar}'::text[]) type ORDER BY level, type;
--> placement
--> bpchar COLLATE level1: h5 h5 h5 h4 h3 h5 h4 h4
--> text COLLATE level1: h5 h5 h5 h4 h3 h5 h4 h4
--> bpchar COLLATE level2: h3 h0 h0 h3 h0 h4 h0 h1
--> text COLLATE level2: h3 h0 h0 h3 h0 h4 h0 h1
--> bpchar COLLATE level3: h3 h0 h2 h6 h6 h5 h2 h3
--> text COLLATE level3: h3 h0 h2 h6 h6 h5 h2 h3
-- Differs in postgres: the hashes depend on its version of ICU.
SELECT placement('text COLLATE level2', VARIADIC array_agg(chr(i))) FROM generate_series(32, 126) i;
--> placement
--> text COLLATE level2: h5 h0 h1 h6 h2 h4 h4 h5 h1 h2 h0 h6 h1 h5 h6 h2 h5 h0 h4 h0 h1 h1 h2 h1 h3 h1 h2 h2 h4 h4 h3 h3 h0 h4 h0 h2 h6 h2 h4 h3 h5 h0 h1 h1 h1 h5 h4 h6 h2 h5 h5 h0 h3 h5 h5 h6 h2 h0 h6 h4 h0 h4 h2 h1 h6 h4 h0 h2 h6 h2 h4 h3 h5 h0 h1 h1 h1 h5 h4 h6 h2 h5 h5 h0 h3 h5 h5 h6 h2 h0 h6 h2 h5 h6 h0
SELECT placement('varchar(5)', '', 'a', 'a ');
--> placement
--> varchar(5): h1 h3 h2
SELECT placement('char(5)', '', 'a', 'a ', ' a');
--> placement
--> char(5): h1 h3 h3 h4
SELECT placement('char(5) COLLATE "en-x-icu"', '', 'a', 'a ', ' a');
--> placement
--> char(5) COLLATE "en-x-icu": h1 h3 h3 h4
SELECT placement('name', '', 'a', repeat('x', 70));
--> placement
--> name: h1 h3 h6
SELECT placement('"char"', '', 'a', 'b', '\177', '\200', '\377');
--> placement
--> "char": h4 h4 h5 h5 h6 h0
SELECT placement('citext', '', 'a', 'A', 'Mixed Case', 'é');
--> placement
--> citext: h1 h3 h3 h5 h4
SELECT placement('citext COLLATE "en-x-icu"', '', 'a', 'A', 'Mixed Case');
--> placement
--> citext COLLATE "en-x-icu": h1 h3 h3 h5
SELECT placement('bytea', '', '\x00', '\xff80', '\x000102030405060708090a0b0c');
--> placement
--> bytea: h1 h5 h0 h1
SELECT placement('uuid', '00000000-0000-0000-0000-000000000000', 'ffffffff-ffff-ffff-ffff-fffffffffffe');
--> placement
--> uuid: h2 h0
SELECT placement('inet', '0.0.0.0/0', '10.1.2.3/8', '255.255.255.255', '::', '::ffff:1.2.3.4', 'fe80::1/64');
--> placement
--> inet: h1 h0 h1 h4 h2 h2
SELECT placement('cidr', '0.0.0.0/0', '10.0.0.0/8', '::/0', 'fe80::/64');
--> placement
--> cidr: h1 h4 h5 h5
SELECT placement('macaddr', '00:00:00:00:00:00', '08:00:2b:01:02:03', 'ff:ff:ff:ff:ff:ff');
--> placement
--> macaddr: h3 h6 h3
SELECT placement('macaddr8', '00:00:00:00:00:00:00:00', '08:00:2b:01:02:03:04:05', 'ff:ff:ff:ff:ff:ff:ff:ff');
--> placement
--> macaddr8: h1 h0 h2
SELECT placement('int4[]', '{}', '{NULL}', '{1,NULL,2}', '{{1},{2}}', '[5:6]={1,2}');
--> placement
--> int4[]: h4 h6 h3 h1 h1
SELECT placement('date[]', '{infinity}', '{-infinity,2000-01-01}');
--> placement
--> date[]: h3 h4
SELECT placement('char(3)[]', '{a}', '{"a "}', '{b,c}');
--> placement
--> char(3)[]: h6 h6 h0
SELECT placement('int2vector', '', '1', '1 2 3', '-1 5');
--> placement
--> int2vector: h4 h1 h0 h5
SELECT placement('oidvector', '', '1', '1 2 3', '4294967295 5');
--> placement
--> oidvector: h1 h5 h5 h2
SELECT placement('pair', '(,)', '(infinity,a)', '(2000-01-01,)');
--> placement
--> pair: h3 h1 h1
SELECT placement('int4range', 'empty', '(,)', '[1,2]', '(,5)', '[-2147483648,)');
--> placement
--> int4range: h4 h5 h5 h0 h6
SELECT placement('int8range', 'empty', '(,)', '[-1,2]', '[4294967296,)');
--> placement
--> int8range: h4 h5 h3 h4
SELECT placement('numrange', 'empty', '(1.0,2.50]', '[-inf,inf]');
--> placement
--> numrange: h4 h2 h4
SELECT placement('daterange', 'empty', '[-infinity,infinity]', '[2000-01-01,infinity)', '(-infinity,)');
--> placement
--> daterange: h4 h5 h5 h5
SELECT placement('tstzrange', '[-infinity,infinity]', '(2000-01-01 00:00+00,)');
--> placement
--> tstzrange: h0 h4
SELECT placement('floatrange', '[0,NaN]', '(-inf,-0]');
--> placement
--> floatrange: h6 h2
SELECT placement('money', '1');
--> placement
--> money: data type money has no default operator class for access method "hash"
SELECT placement('varbit', '1');
--> placement
--> varbit: data type bit varying has no default operator class for access method "hash"
SELECT placement('tsvector', 'a');
--> placement
--> tsvector: data type tsvector has no default operator class for access method "hash"
SELECT placement('json', '1');
--> placement
--> json: data type json has no default operator class for access method "hash"
SELECT placement('jsonpath', '$');
--> placement
--> jsonpath: data type jsonpath has no default operator class for access method "hash"
SELECT placement('point', '(1,1)');
--> placement
--> point: data type point has no default operator class for access method "hash"
SELECT placement('xml', 'a');
--> placement
--> xml: data type xml has no default operator class for access method "hash"
SELECT placement('pg_snapshot', '1:1:');
--> placement
--> pg_snapshot: data type pg_snapshot has no default operator class for access method "hash"
