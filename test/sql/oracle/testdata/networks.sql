-- Network and MAC address types.
CREATE TABLE hosts (c cidr, i inet);
INSERT INTO hosts VALUES ('192.168.1', '192.168.1.226/24'), ('192.168.1.0/26', '192.168.1.226'), ('192.168.1', '192.168.1.0/24'), ('192.168.1', '192.168.1.0/25'),
  ('192.168.1', '192.168.1.255/24'), ('10', '10.1.2.3/8'), ('10.0.0.0', '10.1.2.3/8'), ('10.1.2.3', '10.1.2.3/32'), ('10.1.2', '10.1.2.3/24'), ('10.1', '10.1.2.3/16'),
  ('10', '11.1.2.3/8'), ('10:23::f1', '10:23::f1/64'), ('10:23::8000/113', '10:23::ffff'), ('::ffff:1.2.3.4', '::4.3.2.1/24'), ('0x0a01', '::1'), ('::/0', '::2'), ('224', '::3:4');
INSERT INTO hosts VALUES ('192.168.1.2/30', '192.168.1.226');
INSERT INTO hosts VALUES ('1234::1234::1234', '::1.2.3.4');
INSERT INTO hosts VALUES (cidr('192.168.1.2/30'), '192.168.1.226');
SELECT c AS cidr, i AS inet FROM hosts;
SELECT i AS inet, host(i), text(i), family(i), i::text AS t, c::text AS ct FROM hosts ORDER BY i, c;
SELECT c AS cidr, abbrev(c), abbrev(i) FROM hosts ORDER BY c, i;
SELECT c AS cidr, broadcast(c), i AS inet, broadcast(i), network(i), netmask(i), hostmask(i), masklen(i) FROM hosts ORDER BY 1, 3;
SELECT i, c, i < c AS lt, i <= c AS le, i = c AS eq, i >= c AS ge, i > c AS gt, i <> c AS ne, i << c AS sb, i <<= c AS sbe, i >> c AS sup, i >>= c AS spe, i && c AS ovr FROM hosts ORDER BY i, c;
SELECT max(i) AS max, min(i) AS min, max(c), min(c) FROM hosts;
SELECT c AS cidr, set_masklen(inet(text(i)), 24) FROM hosts WHERE family(i) = 4 ORDER BY i, c;
SELECT set_masklen('10.1.2.3/8'::inet, 33);
SELECT set_masklen('10.1.2.0/24'::cidr, 16), set_masklen('10.1.2.3/8'::inet, -1);
CREATE INDEX hosts_i ON hosts (i);
SELECT i FROM hosts WHERE i <<= '192.168.1.0/24'::cidr ORDER BY i;
SELECT i FROM hosts WHERE i = '::1';
SELECT ~i AS complement, i & '0.0.0.255', i | '0.0.0.255'::inet, i + 500 AS plus, i - 500 AS minus, i - '10.0.0.0'::inet AS difference, 5 + i AS five FROM hosts WHERE family(i) = 4 AND i >= '10.0.0.0' ORDER BY i;
SELECT '127.0.0.1'::inet + 257, ('127.0.0.1'::inet + 257) - 257, '127::1'::inet + 257, '127::1'::inet - '127::2'::inet, '127::1'::inet - '126::2'::inet;
SELECT '127.0.0.1'::inet + 10000000000;
SELECT '127.0.0.1'::inet - 10000000000;
SELECT '126::1'::inet - '127::2'::inet;
SELECT 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff'::inet + 1;
SELECT '::1'::inet - 2, 1;
SELECT '::1'::inet & '1.2.3.4'::inet;
SELECT inet_merge(c, i) FROM hosts WHERE inet_same_family(c, i) ORDER BY 1;
SELECT inet_merge('::1', '1.2.3.4');
SELECT '1.2.3.4/33'::inet;
SELECT '1.2.3'::inet;
SELECT '1.2.3.256'::inet, 1;
SELECT '10.1.2.3/8'::inet::cidr, '10.1/16'::cidr::inet, 'x'::cidr;
SELECT '10.1.2.3/8'::inet::cidr, '10.1/16'::cidr::inet, pg_typeof(network('10.1.2.3/8')), '{10.1.2.3/8,::1}'::inet[];
SELECT '::ffff:1.2.3.4'::inet, '::1.2.3.4'::inet, '1:0:0:2::3'::inet, '0:0:1::'::inet, '::'::inet, 'fe80::1%1'::inet;
SELECT '::ffff:1.2.3.4'::inet, '::1.2.3.4'::inet, '1:0:0:2::3'::inet, '0:0:1::'::inet, '::'::inet, '::1:0'::inet, '::100'::inet;
SELECT abbrev('2001:db8::/32'::cidr), abbrev('::1/128'::cidr), abbrev('2001:db8:0:1::/64'::cidr), abbrev('0/0'::cidr), abbrev('10.128/9'::cidr), abbrev('::1.2.3.4/128'::cidr), abbrev('::ffff:1.2.0.0/112'::cidr);
CREATE TABLE cards (id int PRIMARY KEY, m macaddr UNIQUE, w macaddr8 UNIQUE);
INSERT INTO cards VALUES (1, '08:00:2b:01:02:03', '08:00:2b:01:02:03'), (2, '08-00-2b-01-02-04', '08-00-2b-01-02-03-04-05'), (3, '08002b:010205', '08002b:0102030406'), (4, '08002b-010206', '08002b01:02030407'),
  (5, '0800.2b01.0207', '0800.2b01.0203.0408'), (6, '0800-2b01-0208', '0800-2b01-0203-0409'), (7, '08002b010209', '08002b010203040a'), (8, ' 8:0:2b:1:2:a ', ' 08002b01020304ff ');
INSERT INTO cards VALUES (9, '0800:2b01:0203', NULL);
INSERT INTO cards VALUES (9, 'not even close', NULL);
INSERT INTO cards VALUES (9, '08:00:2b:01:02:1ff', NULL);
INSERT INTO cards VALUES (9, NULL, '08:00:2b-01:02:03:04:05');
INSERT INTO cards VALUES (9, NULL, '08:00:2b:01:02:03:04');
INSERT INTO cards VALUES (9, NULL, 'not even close');
SELECT * FROM cards ORDER BY m;
SELECT id, trunc(m), trunc(w), ~m AS n, m & '00:00:00:ff:ff:ff' AS a, m | '01:02:03:04:05:06' AS o, ~w AS nw, macaddr8_set7bit(w) FROM cards ORDER BY w DESC;
SELECT m::macaddr8, macaddr8(m)::macaddr, m < '08:00:2b:01:02:05', w > '08:00:2b:01:02:03:04:07' FROM cards ORDER BY id;
SELECT '08:00:2b:01:02:03:04:05'::macaddr8::macaddr;
SELECT id FROM cards WHERE m = '0800.2b01.0207';
\d hosts
