-- Subqueries on tables without an index become joins, with the same results as row-by-row
-- evaluation.
CREATE TABLE shelf (id int PRIMARY KEY, room int, label text, extra json);
CREATE TABLE book (title text, shelf int, pages int);
INSERT INTO shelf VALUES (1, 30, 'c', '{}'), (2, 20, NULL, '[]'), (3, NULL, 'a', NULL), (4, 10, 'b', '1'), (5, 0, NULL, '2');
INSERT INTO book VALUES ('p', 1, 30), ('q', 1, 10), ('r', 1, 50), ('s', 1, 30), ('t', 2, 20), ('u', 3, NULL), ('v', 3, 5), ('w', NULL, 7), ('x', 9, 0), ('y', 9, 1);

-- A scalar subquery may return at most one row, but only for the outer rows that evaluate it.
SELECT id, (SELECT title FROM book WHERE shelf = id) FROM shelf ORDER BY id;
SELECT id, (SELECT title FROM book WHERE shelf = id) FROM shelf WHERE id IN (2, 4) ORDER BY id;
SELECT id, CASE WHEN id % 2 = 0 THEN (SELECT title FROM book WHERE shelf = id) END FROM shelf ORDER BY id;
SELECT id, coalesce(label, (SELECT title FROM book WHERE shelf = id)) FROM shelf ORDER BY id;
SELECT id FROM shelf WHERE (SELECT title FROM book WHERE shelf = id) = 't' AND room < 25;
SELECT id FROM shelf WHERE id % 2 = 1 OR (SELECT title FROM book WHERE shelf = id) = 't' ORDER BY id;
SELECT id, (SELECT title FROM book WHERE shelf = id) FROM shelf ORDER BY room LIMIT 3;
SELECT id, CASE WHEN room <> 0 THEN (SELECT count(*) FROM book WHERE shelf = 30 / room) END FROM shelf ORDER BY id;
SELECT id, CASE WHEN room < 5 THEN (SELECT count(*) FROM book WHERE pages = room * 1000000000) END FROM shelf ORDER BY id;

-- LIMIT applies per outer row, and aggregates see the rows in order.
SELECT id, x.* FROM shelf, LATERAL (SELECT title FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 2 OFFSET 1) x ORDER BY 1, 2;
SELECT id, x.* FROM shelf LEFT JOIN LATERAL (SELECT pages FROM book WHERE shelf = id ORDER BY pages FETCH FIRST 2 ROWS WITH TIES) x ON true ORDER BY 1, 2;
SELECT id, (SELECT json_agg(title) FROM (SELECT title FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 3) x) FROM shelf ORDER BY id;
SELECT id, array_agg(title) FROM shelf LEFT JOIN LATERAL (SELECT title FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 3) x ON true GROUP BY id ORDER BY id;
SELECT id, (SELECT title FROM book WHERE shelf = id ORDER BY title LIMIT 1 OFFSET 1), (SELECT title FROM book WHERE shelf = id LIMIT 1) FROM shelf ORDER BY id;
SELECT id, (SELECT title FROM (SELECT * FROM book ORDER BY title DESC) b WHERE shelf = id LIMIT 1) FROM shelf ORDER BY id;
SELECT id, (SELECT upper(title) || id FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 1) FROM shelf ORDER BY id;
SELECT id, x.* FROM shelf, LATERAL (SELECT DISTINCT pages FROM book WHERE shelf = id ORDER BY 1 DESC LIMIT 2) x ORDER BY 1, 2;
SELECT id, x.* FROM shelf, LATERAL (SELECT title FROM (SELECT * FROM book WHERE shelf = id ORDER BY title DESC LIMIT 3) b LIMIT 2) x ORDER BY 1, 2;
SELECT id FROM shelf WHERE EXISTS (SELECT FROM book WHERE shelf = id LIMIT 1 OFFSET 1) ORDER BY id;

-- Set operations.
SELECT id, x.* FROM shelf, LATERAL (SELECT pages FROM book WHERE shelf = id EXCEPT ALL SELECT pages + 20 FROM book WHERE id = shelf) x ORDER BY 1, 2;
SELECT id FROM shelf WHERE room NOT IN (SELECT pages FROM book WHERE shelf = id INTERSECT SELECT 30 FROM book WHERE shelf = id) ORDER BY id;
SELECT id, (SELECT count(*) FROM (SELECT shelf FROM book WHERE shelf = id UNION SELECT pages FROM book WHERE pages = id) x) FROM shelf ORDER BY id;
SELECT id FROM shelf WHERE id < 6 AND EXISTS (SELECT 30 / pages FROM book WHERE shelf = id EXCEPT SELECT 1 FROM book WHERE shelf = id) ORDER BY id;

-- Arrays.
SELECT id, ARRAY(SELECT title FROM book WHERE shelf = id), ARRAY(SELECT pages FROM book WHERE shelf = id ORDER BY title DESC) FROM shelf ORDER BY id;
SELECT id, ARRAY(SELECT DISTINCT pages FROM book WHERE shelf = id ORDER BY 1 DESC LIMIT 2), ARRAY(SELECT ARRAY[pages] FROM book WHERE shelf = id) FROM shelf ORDER BY id;

-- ANY and ALL as values.
SELECT id, room IN (SELECT pages FROM book WHERE shelf = id), 6 > ALL (SELECT pages FROM book WHERE shelf = id), 5 <> ALL (SELECT pages FROM book WHERE shelf = id) FROM shelf ORDER BY room DESC;
ALTER TABLE shelf DROP COLUMN extra;
SELECT id, room IN (SELECT pages FROM book WHERE shelf = id), 6 > ALL (SELECT pages FROM book WHERE shelf = id), 5 <> ALL (SELECT pages FROM book WHERE shelf = id) FROM shelf ORDER BY room DESC;
SELECT id FROM shelf WHERE id = 5 OR room IN (SELECT pages FROM book WHERE shelf = id) ORDER BY room LIMIT 2 FOR UPDATE;
UPDATE shelf SET label = (SELECT title FROM book WHERE shelf = id) WHERE id = 4 OR room = ALL (SELECT pages FROM book WHERE shelf = id);
DELETE FROM shelf WHERE id = 5 OR 50 IN (SELECT pages FROM book WHERE shelf = id);
SELECT * FROM shelf ORDER BY id;
DROP TABLE shelf, book;
