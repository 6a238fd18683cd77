-- Geometric types.
SELECT '(1,2)'::point, ' ( 1.5 , -2e3 ) '::point, '3,4'::point, '(Infinity,NaN)'::point, point(1, 2), '(-0,0)'::point;
--> point | point | point | point | point | point
--> (1,2) | (1.5,-2000) | (3,4) | (Infinity,NaN) | (1,2) | (-0,0)
SELECT '(1,2'::point;
--> ERROR 22P02 at 8: invalid input syntax for type point: "(1,2"
SELECT '1'::point;
--> ERROR 22P02 at 8: invalid input syntax for type point: "1"
SELECT '(1,2) x'::point;
--> ERROR 22P02 at 8: invalid input syntax for type point: "(1,2) x"
SELECT '(a,2)'::point;
--> ERROR 22P02 at 8: invalid input syntax for type point: "(a,2)"
SELECT '(1e400,2)'::point;
--> ERROR 22003 at 8: "1e400" is out of range for type double precision
SELECT ''::point;
--> ERROR 22P02 at 8: invalid input syntax for type point: ""
SELECT '[(1,2),(3,4)]'::lseg, '((1,2),(3,4))'::lseg, '(1,2),(3,4)'::lseg, '1,2,3,4'::lseg;
--> lseg | lseg | lseg | lseg
--> [(1,2),(3,4)] | [(1,2),(3,4)] | [(1,2),(3,4)] | [(1,2),(3,4)]
SELECT '[(1,2),(3,4)'::lseg;
--> ERROR 22P02 at 8: invalid input syntax for type lseg: "[(1,2),(3,4)"
SELECT '[1,2,3]'::lseg;
--> ERROR 22P02 at 8: invalid input syntax for type lseg: "[1,2,3]"
SELECT '{1,2,3}'::line, '[(1,2),(3,4)]'::line, '(1,2),(1,5)'::line, '1,2,3,2'::line, line(point(0, 0), point(1, 1));
--> line | line | line | line | line
--> {1,2,3} | {1,-1,1} | {-1,0,1} | {0,-1,2} | {1,-1,0}
SELECT '{0,0,1}'::line;
--> ERROR 22P02 at 8: invalid line specification: A and B cannot both be zero
SELECT '(1,1),(1,1)'::line;
--> ERROR 22P02 at 8: invalid line specification: must be two distinct points
SELECT '{1,2}'::line;
--> ERROR 22P02 at 8: invalid input syntax for type line: "{1,2}"
SELECT line(point(1, 1), point(1, 1));
--> ERROR 22023: invalid line specification: must be two distinct points
SELECT '(1,2),(3,4)'::box, '((3,2),(1,4))'::box, '1,1,0,0'::box, box(point(1, 5), point(2, 3)), box(point(1, 2));
--> box | box | box | box | box
--> (3,4),(1,2) | (3,4),(1,2) | (1,1),(0,0) | (2,5),(1,3) | (1,2),(1,2)
SELECT '(1,2),(3,4'::box;
--> ERROR 22P02 at 8: invalid input syntax for type box: "(1,2),(3,4"
SELECT '[1,2,3,4]'::box;
--> ERROR 22P02 at 8: invalid input syntax for type box: "[1,2,3,4]"
SELECT '[(1,2),(3,4)]'::path, '((1,2),(3,4))'::path, '(1,2),(3,4)'::path, '1,2,3,4,5,6'::path, '[(0,0)]'::path, '(1,2)'::path;
--> path | path | path | path | path | path
--> [(1,2),(3,4)] | ((1,2),(3,4)) | ((1,2),(3,4)) | ((1,2),(3,4),(5,6)) | [(0,0)] | ((1,2))
SELECT '[(1,2),(3)]'::path;
--> ERROR 22P02 at 8: invalid input syntax for type path: "[(1,2),(3)]"
SELECT '[]'::path;
--> ERROR 22P02 at 8: invalid input syntax for type path: "[]"
SELECT '[(1,2),(3,4)'::path;
--> ERROR 22P02 at 8: invalid input syntax for type path: "[(1,2),(3,4)"
SELECT '((1,2),(3,4))'::polygon, '(1,2),(3,4),(5,6)'::polygon, '1,2,3,4'::polygon, '(0,0)'::polygon;
--> polygon | polygon | polygon | polygon
--> ((1,2),(3,4)) | ((1,2),(3,4),(5,6)) | ((1,2),(3,4)) | ((0,0))
SELECT '[(1,2),(3,4)]'::polygon;
--> ERROR 22P02 at 8: invalid input syntax for type polygon: "[(1,2),(3,4)]"
SELECT '(0,0,1)'::polygon;
--> ERROR 22P02 at 8: invalid input syntax for type polygon: "(0,0,1)"
SELECT '<(1,2),3>'::circle, '((1,2),3)'::circle, '(1,2),3'::circle, '1,2,3'::circle, circle(point(1, 2), 3);
--> circle | circle | circle | circle | circle
--> <(1,2),3> | <(1,2),3> | <(1,2),3> | <(1,2),3> | <(1,2),3>
SELECT '<(1,2),-3>'::circle;
--> ERROR 22P02 at 8: invalid input syntax for type circle: "<(1,2),-3>"
SELECT '<(1,2),3'::circle;
--> ERROR 22P02 at 8: invalid input syntax for type circle: "<(1,2),3"
CREATE TABLE shapes (id int PRIMARY KEY, p point, l lseg, n line, b box, w path, g polygon, c circle);
--> CREATE TABLE
INSERT INTO shapes VALUES
  (1, '(0,0)', '[(0,0),(1,1)]', '{1,-1,0}', '(0,0),(1,1)', '[(0,0),(1,1),(2,0)]', '((0,0),(2,0),(1,2))', '<(0,0),1>'),
  (2, '(1,2)', '[(0,1),(1,0)]', '{0,-1,1}', '(1,1),(3,2)', '((0,0),(4,0),(4,3))', '((0,0),(4,0),(4,4),(0,4))', '<(1,1),2>'),
  (3, '(-3,4)', '[(2,2),(2,5)]', '{-1,0,2}', '(-1,-1),(5,5)', '[(5,5),(6,6)]', '((1,1),(2,1),(2,2),(1,2))', '<(5,5),1>'),
  (4, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
--> INSERT 0 4
SELECT * FROM shapes ORDER BY id;
--> id | p | l | n | b | w | g | c
--> 1 | (0,0) | [(0,0),(1,1)] | {1,-1,0} | (1,1),(0,0) | [(0,0),(1,1),(2,0)] | ((0,0),(2,0),(1,2)) | <(0,0),1>
--> 2 | (1,2) | [(0,1),(1,0)] | {0,-1,1} | (3,2),(1,1) | ((0,0),(4,0),(4,3)) | ((0,0),(4,0),(4,4),(0,4)) | <(1,1),2>
--> 3 | (-3,4) | [(2,2),(2,5)] | {-1,0,2} | (5,5),(-1,-1) | [(5,5),(6,6)] | ((1,1),(2,1),(2,2),(1,2)) | <(5,5),1>
--> 4 | NULL | NULL | NULL | NULL | NULL | NULL | NULL
\d shapes
-->                Table "public.shapes"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
-->  p      | point   |           |          |
-->  l      | lseg    |           |          |
-->  n      | line    |           |          |
-->  b      | box     |           |          |
-->  w      | path    |           |          |
-->  g      | polygon |           |          |
-->  c      | circle  |           |          |
--> Indexes:
-->     "shapes_pkey" PRIMARY KEY, btree (id)
SELECT p + '(1,1)', p - '(1,1)', p * '(0,2)', p / '(0,2)', p <-> '(0,0)', p << '(0,1)', p >> '(0,1)', p |>> '(0,1)', p <<| '(0,1)', p ~= '(1,2)', p ?- '(5,2)', p ?| '(1,7)' FROM shapes ORDER BY id;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> (1,1) | (-1,-1) | (0,0) | (0,0) | 0 | f | f | f | t | f | f | f
--> (2,3) | (0,1) | (-4,2) | (1,-0.5) | 2.23606797749979 | f | t | t | f | t | t | t
--> (-2,5) | (-4,3) | (-8,-6) | (2,1.5) | 5 | t | f | t | f | f | f | f
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT p[0], p[1], p[2], b[0], b[1], b[2], l[0], n[0], n[2], (b[1])[0] FROM shapes ORDER BY id;
--> p | p | p | b | b | b | l | n | n | b
--> 0 | 0 | NULL | (1,1) | (0,0) | NULL | (0,0) | 1 | 0 | 0
--> 1 | 2 | NULL | (3,2) | (1,1) | NULL | (0,1) | 0 | 1 | 1
--> -3 | 4 | NULL | (5,5) | (-1,-1) | NULL | (2,2) | -1 | 2 | -1
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT g[0] FROM shapes;
--> ERROR 42804 at 8: cannot subscript type polygon because it does not support subscripting
UPDATE shapes SET b = b + '(1,1)', g = g WHERE id = 3 RETURNING b;
--> b
--> (6,6),(0,0)
--> UPDATE 1
SELECT b + '(1,1)', b - '(1,1)', b * '(2,0)', b / '(2,0)', @@ b, # w, @-@ w, @-@ l, @@ l, @@ g, @@ c, # g FROM shapes ORDER BY id;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> (2,2),(1,1) | (0,0),(-1,-1) | (2,2),(0,0) | (0.5,0.5),(0,0) | (0.5,0.5) | 3 | 2.8284271247461903 | 1.4142135623730951 | (0.5,0.5) | (1,0.6666666666666666) | (0,0) | 3
--> (4,3),(2,2) | (2,1),(0,0) | (6,4),(2,2) | (1.5,1),(0.5,0.5) | (2,1.5) | 3 | 12 | 1.4142135623730951 | (0.5,0.5) | (2,2) | (1,1) | 4
--> (7,7),(1,1) | (5,5),(-1,-1) | (12,12),(0,0) | (3,3),(0,0) | (3,3) | 2 | 1.4142135623730951 | 3 | (2,3.5) | (1.5,1.5) | (5,5) | 4
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT a.id, b.id, a.b && b.b AS overlaps, a.b @> b.b AS holds, a.b <@ b.b AS within, a.b # b.b AS common, a.b << b.b, a.b &< b.b, a.b &> b.b, a.b >> b.b, a.b <<| b.b, a.b &<| b.b, a.b |&> b.b, a.b |>> b.b, a.b <-> b.b AS distance, a.b = b.b, a.b < b.b, a.b ~= b.b
  FROM shapes a, shapes b WHERE a.id < 4 AND b.id < 4 ORDER BY a.id, b.id;
--> id | id | overlaps | holds | within | common | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | distance | ?column? | ?column? | ?column?
--> 1 | 1 | t | t | t | (1,1),(0,0) | f | t | t | f | f | t | t | f | 0 | t | f | t
--> 1 | 2 | t | f | f | (1,1),(1,1) | f | t | f | f | f | t | f | f | 1.8027756377319948 | f | t | f
--> 1 | 3 | t | f | t | (1,1),(0,0) | f | t | t | f | f | t | t | f | 3.5355339059327378 | f | t | f
--> 2 | 1 | t | f | f | (1,1),(1,1) | f | f | t | f | f | f | t | f | 1.8027756377319948 | f | f | f
--> 2 | 2 | t | t | t | (3,2),(1,1) | f | t | t | f | f | t | t | f | 0 | t | f | t
--> 2 | 3 | t | f | t | (3,2),(1,1) | f | t | t | f | f | t | t | f | 1.8027756377319948 | f | t | f
--> 3 | 1 | t | t | f | (1,1),(0,0) | f | f | t | f | f | f | t | f | 3.5355339059327378 | f | f | f
--> 3 | 2 | t | t | f | (3,2),(1,1) | f | f | f | f | f | f | f | f | 1.8027756377319948 | f | f | f
--> 3 | 3 | t | t | t | (6,6),(0,0) | f | t | t | f | f | t | t | f | 0 | t | f | t
SELECT a.id, b.id, a.g && b.g AS overlaps, a.g @> b.g AS holds, a.g <@ b.g AS within, a.g ~= b.g AS same, a.g <-> b.g AS distance, a.c && b.c, a.c @> b.c, a.c <-> b.c, a.g @> b.p, a.c @> b.p, b.p <@ a.b, a.c <-> b.g, a.g <-> b.p
  FROM shapes a, shapes b WHERE a.id < 4 AND b.id < 4 ORDER BY a.id, b.id;
--> id | id | overlaps | holds | within | same | distance | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 1 | 1 | t | t | t | t | 0 | t | t | 0 | t | t | t | 0 | 0
--> 1 | 2 | t | f | t | f | 0 | t | f | 0 | t | f | f | 0 | 0
--> 1 | 3 | t | f | f | f | 0 | f | f | 5.0710678118654755 | f | f | f | 0.41421356237309515 | 4.47213595499958
--> 2 | 1 | t | t | f | f | 0 | t | f | 0 | t | t | f | 0 | 0
--> 2 | 2 | t | t | t | t | 0 | t | t | 0 | t | t | t | 0 | 0
--> 2 | 3 | t | t | f | f | 0 | f | f | 2.6568542494923806 | f | f | f | 0 | 3
--> 3 | 1 | t | f | f | f | 0 | f | f | 5.0710678118654755 | f | f | t | 4 | 1.4142135623730951
--> 3 | 2 | t | f | t | f | 0 | f | f | 2.6568542494923806 | t | f | t | 0.41421356237309515 | 0
--> 3 | 3 | t | t | t | t | 0 | t | t | 0 | f | f | f | 3.2426406871192857 | 4.47213595499958
SELECT a.id, b.id, a.l ?# b.l AS crosses, a.l # b.l AS at, a.l <-> b.l AS distance, a.l ## b.l AS nearest, a.l ?|| b.l, a.l ?-| b.l, a.n # b.n AS at, a.n <-> b.n, a.n ?|| b.n, a.n ?-| b.n, a.l ?# b.n, a.l ?# b.b, a.n ?# b.b, a.w ?# b.w, a.w <-> b.w
  FROM shapes a, shapes b WHERE a.id < 4 AND b.id < 4 ORDER BY a.id, b.id;
--> id | id | crosses | at | distance | nearest | ?column? | ?column? | at | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 1 | 1 | f | NULL | 0 | NULL | t | f | NULL | 0 | t | f | f | t | t | t | 0
--> 1 | 2 | t | (0.5,0.5) | 0 | (0.5,0.5) | f | t | (1,1) | 0 | f | f | t | t | t | t | 0
--> 1 | 3 | f | NULL | 1.4142135623730951 | (2,2) | f | f | (2,2) | 0 | f | f | f | t | t | f | 5.656854249492381
--> 2 | 1 | t | (0.5,0.5) | 0 | (0.5,0.5) | f | t | (1,1) | 0 | f | f | t | t | t | t | 0
--> 2 | 2 | f | NULL | 0 | NULL | t | f | NULL | 0 | t | f | t | f | t | t | 0
--> 2 | 3 | f | NULL | 2.121320343559643 | (2,2) | f | f | (2,1) | 0 | f | t | f | t | t | f | 2.23606797749979
--> 3 | 1 | f | NULL | 1.4142135623730951 | (1,1) | f | f | (2,2) | 0 | f | f | t | f | f | f | 5.656854249492381
--> 3 | 2 | f | NULL | 2.121320343559643 | (0.5,0.5) | f | f | (2,1) | 0 | f | t | f | t | t | f | 2.23606797749979
--> 3 | 3 | f | NULL | 0 | NULL | t | f | NULL | 0 | t | f | f | t | t | f | 0
SELECT p ## '[(0,0),(4,0)]'::lseg, p ## '(1,1),(3,3)'::box, p ## '{1,-1,0}'::line, l ## '(1,1),(3,3)'::box, p <@ l, p <@ n, p <@ w, l <@ n, l <@ b FROM shapes ORDER BY id;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> (0,0) | (1,1) | (0,0) | (1,1) | t | t | t | t | t
--> (1,0) | (1,2) | (1.5,1.5) | (1,1) | f | f | f | f | f
--> (0,0) | (1,3) | (0.5,0.5) | (2,2) | f | f | f | t | t
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT area(b), area(c), area(w), center(b), center(c), diagonal(b), diameter(c), height(b), width(b), isclosed(w), isopen(w), length(l), length(w), npoints(w), npoints(g), pclose(w), popen(w), radius(c), slope(p, '(5,5)'), bound_box(b, '(9,9),(10,10)') FROM shapes ORDER BY id;
--> area | area | area | center | center | diagonal | diameter | height | width | isclosed | isopen | length | length | npoints | npoints | pclose | popen | radius | slope | bound_box
--> 1 | 3.141592653589793 | NULL | (0.5,0.5) | (0,0) | [(1,1),(0,0)] | 2 | 1 | 1 | f | t | 1.4142135623730951 | 2.8284271247461903 | 3 | 3 | ((0,0),(1,1),(2,0)) | [(0,0),(1,1),(2,0)] | 1 | 1 | (10,10),(0,0)
--> 2 | 12.566370614359172 | 6 | (2,1.5) | (1,1) | [(3,2),(1,1)] | 4 | 1 | 2 | t | f | 1.4142135623730951 | 12 | 3 | 4 | ((0,0),(4,0),(4,3)) | [(0,0),(4,0),(4,3)] | 2 | 0.75 | (10,10),(1,1)
--> 36 | 3.141592653589793 | NULL | (3,3) | (5,5) | [(6,6),(0,0)] | 2 | 6 | 6 | f | t | 3 | 1.4142135623730951 | 2 | 4 | ((5,5),(6,6)) | [(5,5),(6,6)] | 1 | 0.125 | (10,10),(0,0)
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT p::box, b::circle, b::lseg, b::point, b::polygon, c::box, c::point, l::point, g::box, g::circle, g::path, g::point FROM shapes ORDER BY id;
--> p | b | b | b | b | c | c | l | g | g | g | g
--> (0,0),(0,0) | <(0.5,0.5),0.7071067811865476> | [(1,1),(0,0)] | (0.5,0.5) | ((0,0),(0,1),(1,1),(1,0)) | (0.7071067811865475,0.7071067811865475),(-0.7071067811865475,-0.7071067811865475) | (0,0) | (0.5,0.5) | (2,2),(0,0) | <(1,0.6666666666666666),1.24567806121422> | ((0,0),(2,0),(1,2)) | (1,0.6666666666666666)
--> (1,2),(1,2) | <(2,1.5),1.118033988749895> | [(3,2),(1,1)] | (2,1.5) | ((1,1),(1,2),(3,2),(3,1)) | (2.414213562373095,2.414213562373095),(-0.4142135623730949,-0.4142135623730949) | (1,1) | (0.5,0.5) | (4,4),(0,0) | <(2,2),2.8284271247461903> | ((0,0),(4,0),(4,4),(0,4)) | (2,2)
--> (-3,4),(-3,4) | <(3,3),4.242640687119286> | [(6,6),(0,0)] | (3,3) | ((0,0),(0,6),(6,6),(6,0)) | (5.707106781186548,5.707106781186548),(4.292893218813452,4.292893218813452) | (5,5) | (2,3.5) | (2,2),(1,1) | <(1.5,1.5),0.7071067811865476> | ((1,1),(2,1),(2,2),(1,2)) | (1.5,1.5)
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT npoints(c::polygon) FROM shapes ORDER BY id;
--> npoints
--> 12
--> 12
--> 12
--> NULL
SELECT polygon(4, c) FROM shapes WHERE id > 1 ORDER BY id;
--> polygon
--> ((-1,1),(0.9999999999999999,3),(3,1.0000000000000002),(1.0000000000000004,-1))
--> ((4,5),(5,6),(6,5),(5,4))
--> NULL
SELECT polygon(1, '<(0,0),1>'::circle);
--> ERROR 22023: must request at least 2 points
SELECT polygon(4, '<(0,0),0>'::circle);
--> ERROR 0A000: cannot convert circle with radius zero to polygon
SELECT w::polygon FROM shapes WHERE id = 2;
--> w
--> ((0,0),(4,0),(4,3))
SELECT w::polygon FROM shapes WHERE id = 1;
--> ERROR 22023: open path cannot be converted to polygon
SELECT '[(1,2)]'::path + '[(3,4)]', '((1,2))'::path + '[(3,4)]';
--> ?column? | ?column?
--> [(1,2),(3,4)] | NULL
SELECT '(1,2)'::point / '(0,0)';
--> ERROR 22012: division by zero
SELECT '(1e300,1)'::point * '(1e300,1)';
--> ERROR 22003: value out of range: overflow
SELECT id FROM shapes WHERE p <-> '(1,1)' < 2 ORDER BY p <-> '(1,1)';
--> id
--> 2
--> 1
SELECT id FROM shapes ORDER BY p;
--> ERROR 42883 at 32: could not identify an ordering operator for type point
--> HINT: Use an explicit ordering operator or modify the query.
SELECT p, count(*) FROM shapes GROUP BY p;
--> ERROR 42883 at 41: could not identify an equality operator for type point
SELECT DISTINCT w FROM shapes;
--> ERROR 42883 at 17: could not identify an equality operator for type path
SELECT id FROM shapes WHERE p = '(1,2)';
--> ERROR 42883 at 31: operator does not exist: point = unknown
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
CREATE TABLE keyed (p point PRIMARY KEY);
--> ERROR 42704: data type point has no default operator class for access method "btree"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
SELECT '{(1,2),(3,4);(0,0),(1,1)}'::box[], ARRAY['(1,2)'::point, '(3,4)'], ARRAY['(1,1),(0,0)'::box, '(3,3),(2,2)'], '{"(1,2)","(3,4)"}'::point[];
--> box | array | array | point
--> {(3,4),(1,2);(1,1),(0,0)} | {"(1,2)","(3,4)"} | {(1,1),(0,0);(3,3),(2,2)} | {"(1,2)","(3,4)"}
SELECT '(1,2)'::point::text, '<(1,2),3>'::circle::text::circle, '(1,2)'::text::point, '{1,2,3}'::varchar::line;
--> text | circle | point | line
--> (1,2) | <(1,2),3> | (1,2) | {1,2,3}
SELECT '(1,2)'::point <@ '<(0,0),5>'::circle, '(1,2)'::point <@ '((0,0),(5,0),(5,5))'::polygon, '(0.1,0.2)'::point, '(1.00000001,1)'::point ~= '(1.00000002,1)';
--> ?column? | ?column? | point | ?column?
--> t | f | (0.1,0.2) | t
SELECT typname, typlen, typbyval, typcategory, typdelim, typelem::regtype, typalign FROM pg_type WHERE typcategory = 'G' ORDER BY oid;
--> typname | typlen | typbyval | typcategory | typdelim | typelem | typalign
--> point | 16 | f | G | , | double precision | d
--> lseg | 32 | f | G | , | point | d
--> path | -1 | f | G | , | - | d
--> box | 32 | f | G | ; | point | d
--> polygon | -1 | f | G | , | - | d
--> line | 24 | f | G | , | double precision | d
--> circle | 24 | f | G | , | - | d
DROP TABLE shapes;
--> DROP TABLE
CREATE TABLE parts (p point, b box);
--> CREATE TABLE
CREATE VIEW coordinates AS SELECT p[0] AS x, (b[1])[0] AS y FROM parts;
--> CREATE VIEW
INSERT INTO parts VALUES ('(1,2)', '(1,2),(3,4)');
--> INSERT 0 1
SELECT * FROM coordinates;
--> x | y
--> 1 | 1
SELECT '(1,NaN)'::point <@ '((2,0),(2,4),(0,0))'::polygon, '<(1,1),NaN>'::circle <> '<(1,1),1>', '((0,0),(1,1),(1,0))'::polygon <-> '((5,5),(6,6),(6,5))';
--> ?column? | ?column? | ?column?
--> t | f | 5.656854249492381
