-- Assignment to fields and elements, in UPDATE, INSERT and ON CONFLICT.
CREATE TYPE spot AS (x int, y int);
--> CREATE TYPE
CREATE TYPE shape AS (name text, at spot, corners int[]);
--> CREATE TYPE
CREATE TABLE plan (id int PRIMARY KEY, s shape, p spot, spots spot[], n int[]);
--> CREATE TABLE
INSERT INTO plan (id, p.x, p.y) VALUES (1, 10, 20), (2, NULL, 5);
--> INSERT 0 2
INSERT INTO plan (id, s.name, s.at.x, n[2], n[3]) VALUES (3, 'three', 7, 22, 33);
--> INSERT 0 1
INSERT INTO plan (id, p.y, spots[1]) SELECT id + 10, id, ROW(id, id)::spot FROM plan;
--> INSERT 0 3
INSERT INTO plan (id, spots[2].x) VALUES (20, 5);
--> INSERT 0 1
SELECT * FROM plan ORDER BY id;
--> id | s | p | spots | n
--> 1 | NULL | (10,20) | NULL | NULL
--> 2 | NULL | (,5) | NULL | NULL
--> 3 | (three,"(7,)",) | NULL | NULL | [2:3]={22,33}
--> 11 | NULL | (,1) | {"(1,1)"} | NULL
--> 12 | NULL | (,2) | {"(2,2)"} | NULL
--> 13 | NULL | (,3) | {"(3,3)"} | NULL
--> 20 | NULL | NULL | [2:2]={"(5,)"} | NULL
UPDATE plan SET p.x = 1, p.y = coalesce((p).y, 0) + 1 WHERE id < 3;
--> UPDATE 2
UPDATE plan SET s.at.y = 8, s.corners[2] = 5 WHERE id = 3;
--> UPDATE 1
UPDATE plan SET (p.x, n[1]) = (SELECT 100, 200) WHERE id = 1;
--> UPDATE 1
UPDATE plan SET spots[1].y = 9 WHERE id = 11 RETURNING spots;
--> spots
--> {"(1,9)"}
--> UPDATE 1
INSERT INTO plan (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET p.y = 77, s.name = 'one';
--> INSERT 0 1
SELECT * FROM plan ORDER BY id;
--> id | s | p | spots | n
--> 1 | (one,,) | (100,77) | NULL | {200}
--> 2 | NULL | (1,6) | NULL | NULL
--> 3 | (three,"(7,8)",[2:2]={5}) | NULL | NULL | [2:3]={22,33}
--> 11 | NULL | (,1) | {"(1,9)"} | NULL
--> 12 | NULL | (,2) | {"(2,2)"} | NULL
--> 13 | NULL | (,3) | {"(3,3)"} | NULL
--> 20 | NULL | NULL | [2:2]={"(5,)"} | NULL
-- Refusals.
UPDATE plan SET p.z = 1;
--> ERROR 42703 at 17: cannot assign to field "z" of column "p" because there is no such column in data type spot
UPDATE plan SET id.z = 1;
--> ERROR 42804 at 17: cannot assign to field "z" of column "id" because its type integer is not a composite type
UPDATE plan SET p.x = 'a';
--> ERROR 22P02 at 23: invalid input syntax for type integer: "a"
UPDATE plan SET p.x = now();
--> ERROR 42804 at 17: subfield "x" is of type integer but expression is of type timestamp with time zone
--> HINT: You will need to rewrite or cast the expression.
UPDATE plan SET p = ROW(1, 2), p.x = 1;
--> ERROR 42601: multiple assignments to same column "p"
INSERT INTO plan (id, p.x, p) VALUES (5, 1, NULL);
--> ERROR 42701 at 28: column "p" specified more than once
INSERT INTO plan (id, p.x) VALUES (5, DEFAULT);
--> ERROR 0A000 at 23: cannot set a subfield to DEFAULT
INSERT INTO plan (id, n[1]) VALUES (5, DEFAULT);
--> ERROR 0A000 at 23: cannot set an array element to DEFAULT
INSERT INTO plan (id, id[1]) VALUES (5, 1);
--> ERROR 42701 at 23: column "id" specified more than once
-- Parts of jsonb.
CREATE TABLE document (id int PRIMARY KEY, j jsonb);
--> CREATE TABLE
INSERT INTO document VALUES (1, '{"a": {"b": 1}, "list": [1, 2]}'), (2, NULL), (3, '[]'), (4, '5');
--> INSERT 0 4
UPDATE document SET j['a']['c'] = '"new"', j['list'][4] = '9' WHERE id = 1;
--> UPDATE 1
UPDATE document SET j['x'][2]['y'] = '1' WHERE id = 2;
--> UPDATE 1
UPDATE document SET j[1] = '{"k": null}' WHERE id = 3;
--> UPDATE 1
INSERT INTO document (id, j['p'], j['q']) VALUES (5, '1', to_jsonb('text'::text));
--> INSERT 0 1
INSERT INTO document (id, j[0]) SELECT 6, NULL;
--> INSERT 0 1
SELECT * FROM document ORDER BY id;
--> id | j
--> 1 | {"a": {"b": 1, "c": "new"}, "list": [1, 2, null, null, 9]}
--> 2 | {"x": [null, null, {"y": 1}]}
--> 3 | [null, {"k": null}]
--> 4 | 5
--> 5 | {"p": 1, "q": "text"}
--> 6 | [null]
UPDATE document SET j['list'][-1] = '"last"', j['list'][-2] = 'null' WHERE id = 1 RETURNING j['list'];
--> j
--> [1, 2, null, null, "last"]
--> UPDATE 1
UPDATE document SET j['list'][-9] = '1' WHERE id = 1;
--> ERROR 22023: path element at position 2 is out of range: -9
UPDATE document SET j['list']['x'] = '1' WHERE id = 1;
--> ERROR 22P02: path element at position 2 is not an integer: "x"
UPDATE document SET j['a']['b']['c'] = '1' WHERE id = 1;
--> ERROR 22023: cannot replace existing key
--> DETAIL: The path assumes key is a composite object, but it is a scalar value.
UPDATE document SET j['a'] = '1' WHERE id = 4;
--> ERROR 22023: cannot replace existing key
--> DETAIL: The path assumes key is a composite object, but it is a scalar value.
UPDATE document SET j[NULL] = '1' WHERE id = 1;
--> ERROR 22004: jsonb subscript in assignment must not be null
UPDATE document SET j['a':'b'] = '1' WHERE id = 1;
--> ERROR 42804 at 27: jsonb subscript does not support slices
UPDATE document SET j[now()] = '1' WHERE id = 1;
--> ERROR 42804 at 23: subscript type timestamp with time zone is not supported
--> HINT: jsonb subscript must be coercible to either integer or text.
UPDATE document SET j['a'] = 1 WHERE id = 1;
--> ERROR 42804 at 21: subscripted assignment to "j" requires type jsonb but expression is of type integer
--> HINT: You will need to rewrite or cast the expression.
-- An integer subscript creates an array, and too many dimensions are an error.
CREATE TABLE new_parts (d jsonb);
--> CREATE TABLE
INSERT INTO new_parts VALUES ('{}');
--> INSERT 0 1
UPDATE new_parts SET d['a'][-1] = '1', d['b'][2]['c'] = '2' RETURNING d;
--> d
--> {"a": [1], "b": [null, null, {"c": 2}]}
--> UPDATE 1
SELECT * FROM json_to_record('{"a": [[[[[[[1]]]]]]]}') x (a text[]);
--> ERROR 54000: number of array dimensions (7) exceeds the maximum allowed (6)
