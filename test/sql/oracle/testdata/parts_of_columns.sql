-- Assignment to fields and elements, in UPDATE, INSERT and ON CONFLICT.
CREATE TYPE spot AS (x int, y int);
CREATE TYPE shape AS (name text, at spot, corners int[]);
CREATE TABLE plan (id int PRIMARY KEY, s shape, p spot, spots spot[], n int[]);
INSERT INTO plan (id, p.x, p.y) VALUES (1, 10, 20), (2, NULL, 5);
INSERT INTO plan (id, s.name, s.at.x, n[2], n[3]) VALUES (3, 'three', 7, 22, 33);
INSERT INTO plan (id, p.y, spots[1]) SELECT id + 10, id, ROW(id, id)::spot FROM plan;
INSERT INTO plan (id, spots[2].x) VALUES (20, 5);
SELECT * FROM plan ORDER BY id;
UPDATE plan SET p.x = 1, p.y = coalesce((p).y, 0) + 1 WHERE id < 3;
UPDATE plan SET s.at.y = 8, s.corners[2] = 5 WHERE id = 3;
UPDATE plan SET (p.x, n[1]) = (SELECT 100, 200) WHERE id = 1;
UPDATE plan SET spots[1].y = 9 WHERE id = 11 RETURNING spots;
INSERT INTO plan (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET p.y = 77, s.name = 'one';
SELECT * FROM plan ORDER BY id;
-- Refusals.
UPDATE plan SET p.z = 1;
UPDATE plan SET id.z = 1;
UPDATE plan SET p.x = 'a';
UPDATE plan SET p.x = now();
UPDATE plan SET p = ROW(1, 2), p.x = 1;
INSERT INTO plan (id, p.x, p) VALUES (5, 1, NULL);
INSERT INTO plan (id, p.x) VALUES (5, DEFAULT);
INSERT INTO plan (id, n[1]) VALUES (5, DEFAULT);
INSERT INTO plan (id, id[1]) VALUES (5, 1);
-- Parts of jsonb.
CREATE TABLE document (id int PRIMARY KEY, j jsonb);
INSERT INTO document VALUES (1, '{"a": {"b": 1}, "list": [1, 2]}'), (2, NULL), (3, '[]'), (4, '5');
UPDATE document SET j['a']['c'] = '"new"', j['list'][4] = '9' WHERE id = 1;
UPDATE document SET j['x'][2]['y'] = '1' WHERE id = 2;
UPDATE document SET j[1] = '{"k": null}' WHERE id = 3;
INSERT INTO document (id, j['p'], j['q']) VALUES (5, '1', to_jsonb('text'::text));
INSERT INTO document (id, j[0]) SELECT 6, NULL;
SELECT * FROM document ORDER BY id;
UPDATE document SET j['list'][-1] = '"last"', j['list'][-2] = 'null' WHERE id = 1 RETURNING j['list'];
UPDATE document SET j['list'][-9] = '1' WHERE id = 1;
UPDATE document SET j['list']['x'] = '1' WHERE id = 1;
UPDATE document SET j['a']['b']['c'] = '1' WHERE id = 1;
UPDATE document SET j['a'] = '1' WHERE id = 4;
UPDATE document SET j[NULL] = '1' WHERE id = 1;
UPDATE document SET j['a':'b'] = '1' WHERE id = 1;
UPDATE document SET j[now()] = '1' WHERE id = 1;
UPDATE document SET j['a'] = 1 WHERE id = 1;
-- An integer subscript creates an array, and too many dimensions are an error.
CREATE TABLE new_parts (d jsonb);
INSERT INTO new_parts VALUES ('{}');
UPDATE new_parts SET d['a'][-1] = '1', d['b'][2]['c'] = '2' RETURNING d;
SELECT * FROM json_to_record('{"a": [[[[[[[1]]]]]]]}') x (a text[]);
