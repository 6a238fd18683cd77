-- Geometric types.
SELECT '(1,2)'::point, ' ( 1.5 , -2e3 ) '::point, '3,4'::point, '(Infinity,NaN)'::point, point(1, 2), '(-0,0)'::point;
SELECT '(1,2'::point;
SELECT '1'::point;
SELECT '(1,2) x'::point;
SELECT '(a,2)'::point;
SELECT '(1e400,2)'::point;
SELECT ''::point;
SELECT '[(1,2),(3,4)]'::lseg, '((1,2),(3,4))'::lseg, '(1,2),(3,4)'::lseg, '1,2,3,4'::lseg;
SELECT '[(1,2),(3,4)'::lseg;
SELECT '[1,2,3]'::lseg;
SELECT '{1,2,3}'::line, '[(1,2),(3,4)]'::line, '(1,2),(1,5)'::line, '1,2,3,2'::line, line(point(0, 0), point(1, 1));
SELECT '{0,0,1}'::line;
SELECT '(1,1),(1,1)'::line;
SELECT '{1,2}'::line;
SELECT line(point(1, 1), point(1, 1));
SELECT '(1,2),(3,4)'::box, '((3,2),(1,4))'::box, '1,1,0,0'::box, box(point(1, 5), point(2, 3)), box(point(1, 2));
SELECT '(1,2),(3,4'::box;
SELECT '[1,2,3,4]'::box;
SELECT '[(1,2),(3,4)]'::path, '((1,2),(3,4))'::path, '(1,2),(3,4)'::path, '1,2,3,4,5,6'::path, '[(0,0)]'::path, '(1,2)'::path;
SELECT '[(1,2),(3)]'::path;
SELECT '[]'::path;
SELECT '[(1,2),(3,4)'::path;
SELECT '((1,2),(3,4))'::polygon, '(1,2),(3,4),(5,6)'::polygon, '1,2,3,4'::polygon, '(0,0)'::polygon;
SELECT '[(1,2),(3,4)]'::polygon;
SELECT '(0,0,1)'::polygon;
SELECT '<(1,2),3>'::circle, '((1,2),3)'::circle, '(1,2),3'::circle, '1,2,3'::circle, circle(point(1, 2), 3);
SELECT '<(1,2),-3>'::circle;
SELECT '<(1,2),3'::circle;
CREATE TABLE shapes (id int PRIMARY KEY, p point, l lseg, n line, b box, w path, g polygon, c circle);
INSERT INTO shapes VALUES
  (1, '(0,0)', '[(0,0),(1,1)]', '{1,-1,0}', '(0,0),(1,1)', '[(0,0),(1,1),(2,0)]', '((0,0),(2,0),(1,2))', '<(0,0),1>'),
  (2, '(1,2)', '[(0,1),(1,0)]', '{0,-1,1}', '(1,1),(3,2)', '((0,0),(4,0),(4,3))', '((0,0),(4,0),(4,4),(0,4))', '<(1,1),2>'),
  (3, '(-3,4)', '[(2,2),(2,5)]', '{-1,0,2}', '(-1,-1),(5,5)', '[(5,5),(6,6)]', '((1,1),(2,1),(2,2),(1,2))', '<(5,5),1>'),
  (4, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
SELECT * FROM shapes ORDER BY id;
\d shapes
SELECT p + '(1,1)', p - '(1,1)', p * '(0,2)', p / '(0,2)', p <-> '(0,0)', p << '(0,1)', p >> '(0,1)', p |>> '(0,1)', p <<| '(0,1)', p ~= '(1,2)', p ?- '(5,2)', p ?| '(1,7)' FROM shapes ORDER BY id;
SELECT p[0], p[1], p[2], b[0], b[1], b[2], l[0], n[0], n[2], (b[1])[0] FROM shapes ORDER BY id;
SELECT g[0] FROM shapes;
UPDATE shapes SET b = b + '(1,1)', g = g WHERE id = 3 RETURNING b;
SELECT b + '(1,1)', b - '(1,1)', b * '(2,0)', b / '(2,0)', @@ b, # w, @-@ w, @-@ l, @@ l, @@ g, @@ c, # g FROM shapes ORDER BY id;
SELECT a.id, b.id, a.b && b.b AS overlaps, a.b @> b.b AS holds, a.b <@ b.b AS within, a.b # b.b AS common, a.b << b.b, a.b &< b.b, a.b &> b.b, a.b >> b.b, a.b <<| b.b, a.b &<| b.b, a.b |&> b.b, a.b |>> b.b, a.b <-> b.b AS distance, a.b = b.b, a.b < b.b, a.b ~= b.b
  FROM shapes a, shapes b WHERE a.id < 4 AND b.id < 4 ORDER BY a.id, b.id;
SELECT a.id, b.id, a.g && b.g AS overlaps, a.g @> b.g AS holds, a.g <@ b.g AS within, a.g ~= b.g AS same, a.g <-> b.g AS distance, a.c && b.c, a.c @> b.c, a.c <-> b.c, a.g @> b.p, a.c @> b.p, b.p <@ a.b, a.c <-> b.g, a.g <-> b.p
  FROM shapes a, shapes b WHERE a.id < 4 AND b.id < 4 ORDER BY a.id, b.id;
SELECT a.id, b.id, a.l ?# b.l AS crosses, a.l # b.l AS at, a.l <-> b.l AS distance, a.l ## b.l AS nearest, a.l ?|| b.l, a.l ?-| b.l, a.n # b.n AS at, a.n <-> b.n, a.n ?|| b.n, a.n ?-| b.n, a.l ?# b.n, a.l ?# b.b, a.n ?# b.b, a.w ?# b.w, a.w <-> b.w
  FROM shapes a, shapes b WHERE a.id < 4 AND b.id < 4 ORDER BY a.id, b.id;
SELECT p ## '[(0,0),(4,0)]'::lseg, p ## '(1,1),(3,3)'::box, p ## '{1,-1,0}'::line, l ## '(1,1),(3,3)'::box, p <@ l, p <@ n, p <@ w, l <@ n, l <@ b FROM shapes ORDER BY id;
SELECT area(b), area(c), area(w), center(b), center(c), diagonal(b), diameter(c), height(b), width(b), isclosed(w), isopen(w), length(l), length(w), npoints(w), npoints(g), pclose(w), popen(w), radius(c), slope(p, '(5,5)'), bound_box(b, '(9,9),(10,10)') FROM shapes ORDER BY id;
SELECT p::box, b::circle, b::lseg, b::point, b::polygon, c::box, c::point, l::point, g::box, g::circle, g::path, g::point FROM shapes ORDER BY id;
SELECT npoints(c::polygon) FROM shapes ORDER BY id;
SELECT polygon(4, c) FROM shapes WHERE id > 1 ORDER BY id;
SELECT polygon(1, '<(0,0),1>'::circle);
SELECT polygon(4, '<(0,0),0>'::circle);
SELECT w::polygon FROM shapes WHERE id = 2;
SELECT w::polygon FROM shapes WHERE id = 1;
SELECT '[(1,2)]'::path + '[(3,4)]', '((1,2))'::path + '[(3,4)]';
SELECT '(1,2)'::point / '(0,0)';
SELECT '(1e300,1)'::point * '(1e300,1)';
SELECT id FROM shapes WHERE p <-> '(1,1)' < 2 ORDER BY p <-> '(1,1)';
SELECT id FROM shapes ORDER BY p;
SELECT p, count(*) FROM shapes GROUP BY p;
SELECT DISTINCT w FROM shapes;
SELECT id FROM shapes WHERE p = '(1,2)';
CREATE TABLE keyed (p point PRIMARY KEY);
SELECT '{(1,2),(3,4);(0,0),(1,1)}'::box[], ARRAY['(1,2)'::point, '(3,4)'], ARRAY['(1,1),(0,0)'::box, '(3,3),(2,2)'], '{"(1,2)","(3,4)"}'::point[];
SELECT '(1,2)'::point::text, '<(1,2),3>'::circle::text::circle, '(1,2)'::text::point, '{1,2,3}'::varchar::line;
SELECT '(1,2)'::point <@ '<(0,0),5>'::circle, '(1,2)'::point <@ '((0,0),(5,0),(5,5))'::polygon, '(0.1,0.2)'::point, '(1.00000001,1)'::point ~= '(1.00000002,1)';
SELECT typname, typlen, typbyval, typcategory, typdelim, typelem::regtype, typalign FROM pg_type WHERE typcategory = 'G' ORDER BY oid;
DROP TABLE shapes;
CREATE TABLE parts (p point, b box);
CREATE VIEW coordinates AS SELECT p[0] AS x, (b[1])[0] AS y FROM parts;
INSERT INTO parts VALUES ('(1,2)', '(1,2),(3,4)');
SELECT * FROM coordinates;
SELECT '(1,NaN)'::point <@ '((2,0),(2,4),(0,0))'::polygon, '<(1,1),NaN>'::circle <> '<(1,1),1>', '((0,0),(1,1),(1,0))'::polygon <-> '((5,5),(6,6),(6,5))';
