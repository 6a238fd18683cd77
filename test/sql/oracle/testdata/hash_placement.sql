-- Hash partitioning puts the boundary values of every type into the same partitions as PostgreSQL, because a dump loads
-- the rows of each partition directly into it.
\pset format unaligned
\pset tuples_only on
CREATE EXTENSION citext;
CREATE TYPE pair AS (a date, b text);
CREATE DOMAIN deadline AS timestamptz;
CREATE TYPE floatrange AS RANGE (subtype = float8);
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
SELECT placement('bool', 't', 'f', NULL);
SELECT placement('int2', '-32768', '-1', '0', '32767');
SELECT placement('int4', '-2147483648', '-1', '0', '2147483647');
SELECT placement('int8', '-9223372036854775808', '-4294967296', '-1', '0', '4294967295', '9223372036854775807');
SELECT placement('oid', '0', '2147483648', '4294967295');
SELECT placement('xid', '0', '2147483648', '4294967295');
SELECT placement('cid', '0', '2147483648', '4294967295');
SELECT placement('xid8', '0', '4294967296', '9223372036854775808', '18446744073709551615');
SELECT placement('pg_lsn', '0/0', '0/1', '1/0', '80000000/0', 'FFFFFFFF/FFFFFFFF');
SELECT placement('tid', '(0,0)', '(0,1)', '(1,2)', '(70000,3)', '(2147483648,1)', '(4294967295,65535)');
SELECT placement('regtype', 'int4', 'text', 'date');
SELECT placement('float4', '0', '-0', '0.1', 'NaN', '-NaN', 'Infinity', '-Infinity', '1e-45', '3.4e38');
SELECT placement('float8', '0', '-0', '0.1', 'NaN', '-NaN', 'Infinity', '-Infinity', '5e-324', '1.7e308');
SELECT placement('numeric', '0', '0.00', '-1', '1.10', '10000', '0.00001', '1e100', '1e-100', 'NaN', 'inf', '-inf');
SELECT placement('date', 'infinity', '-infinity', '2000-01-01', '1970-01-01', '4714-11-24 BC', '5874897-12-31');
SELECT placement('timestamp', 'infinity', '-infinity', '2000-01-01', '4714-11-24 BC', '294276-12-31 23:59:59.999999');
SELECT placement('deadline', 'infinity', '-infinity', '2000-01-01 01:00+01', '1970-01-01 00:00+00');
SELECT placement('time', '00:00', '12:34:56.789', '24:00');
SELECT placement('timetz', '00:00+15:59', '12:00-03', '12:00+05:30', '24:00-15:59');
SELECT placement('interval', '0', '-1 day', '1 mon -30 days', '178000000 years', '-178000000 years', '2147483647 days');
SELECT placement('text', '', 'a', 'a ', 'é', 'exactly twelve', 'twelve bytes', repeat('x', 5000));
SELECT placement('text COLLATE "en-x-icu"', '', 'a', 'A', 'é');
-- These hashes are those of ICU 72, which Debian 12 has.
CREATE COLLATION level1 (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
CREATE COLLATION level2 (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE COLLATION level3 (provider = icu, locale = 'und', deterministic = false);
SELECT placement(format('%s COLLATE level%s', type, level), '', 'y', 'Y', 'Émile Müller', 'jo_doe+1@example.org',
    repeat('ab', 60) || 'Çñ', repeat('a', 33), repeat('a', 34))
  FROM generate_series(1, 3) level, unnest('{text,bpchar}'::text[]) type ORDER BY level, type;
SELECT placement('text COLLATE level2', VARIADIC array_agg(chr(i))) FROM generate_series(32, 126) i;
SELECT placement('varchar(5)', '', 'a', 'a ');
SELECT placement('char(5)', '', 'a', 'a ', ' a');
SELECT placement('char(5) COLLATE "en-x-icu"', '', 'a', 'a ', ' a');
SELECT placement('name', '', 'a', repeat('x', 70));
SELECT placement('"char"', '', 'a', 'b', '\177', '\200', '\377');
SELECT placement('citext', '', 'a', 'A', 'Mixed Case', 'é');
SELECT placement('citext COLLATE "en-x-icu"', '', 'a', 'A', 'Mixed Case');
SELECT placement('bytea', '', '\x00', '\xff80', '\x000102030405060708090a0b0c');
SELECT placement('uuid', '00000000-0000-0000-0000-000000000000', 'ffffffff-ffff-ffff-ffff-fffffffffffe');
SELECT placement('inet', '0.0.0.0/0', '10.1.2.3/8', '255.255.255.255', '::', '::ffff:1.2.3.4', 'fe80::1/64');
SELECT placement('cidr', '0.0.0.0/0', '10.0.0.0/8', '::/0', 'fe80::/64');
SELECT placement('macaddr', '00:00:00:00:00:00', '08:00:2b:01:02:03', 'ff:ff:ff:ff:ff:ff');
SELECT placement('macaddr8', '00:00:00:00:00:00:00:00', '08:00:2b:01:02:03:04:05', 'ff:ff:ff:ff:ff:ff:ff:ff');
SELECT placement('int4[]', '{}', '{NULL}', '{1,NULL,2}', '{{1},{2}}', '[5:6]={1,2}');
SELECT placement('date[]', '{infinity}', '{-infinity,2000-01-01}');
SELECT placement('char(3)[]', '{a}', '{"a "}', '{b,c}');
SELECT placement('int2vector', '', '1', '1 2 3', '-1 5');
SELECT placement('oidvector', '', '1', '1 2 3', '4294967295 5');
SELECT placement('pair', '(,)', '(infinity,a)', '(2000-01-01,)');
SELECT placement('int4range', 'empty', '(,)', '[1,2]', '(,5)', '[-2147483648,)');
SELECT placement('int8range', 'empty', '(,)', '[-1,2]', '[4294967296,)');
SELECT placement('numrange', 'empty', '(1.0,2.50]', '[-inf,inf]');
SELECT placement('daterange', 'empty', '[-infinity,infinity]', '[2000-01-01,infinity)', '(-infinity,)');
SELECT placement('tstzrange', '[-infinity,infinity]', '(2000-01-01 00:00+00,)');
SELECT placement('floatrange', '[0,NaN]', '(-inf,-0]');
SELECT placement('money', '1');
SELECT placement('varbit', '1');
SELECT placement('tsvector', 'a');
SELECT placement('json', '1');
SELECT placement('jsonpath', '$');
SELECT placement('point', '(1,1)');
SELECT placement('xml', 'a');
SELECT placement('pg_snapshot', '1:1:');
