-- A subquery of DO UPDATE runs a CTE that writes to the same table.
CREATE TABLE stock (id int PRIMARY KEY, label text UNIQUE);
INSERT INTO stock VALUES (1, 'one'), (2, 'two');
WITH first AS (UPDATE stock SET label = 'inner' WHERE id = 1 RETURNING label)
INSERT INTO stock VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first) RETURNING *;
SELECT label FROM stock WHERE label > '' ORDER BY label;
WITH first AS (INSERT INTO stock VALUES (3, 'three') RETURNING label)
INSERT INTO stock VALUES (2, 'x'), (3, 'y') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first);
WITH first AS (DELETE FROM stock WHERE id = 2 RETURNING label)
INSERT INTO stock VALUES (1, 'x'), (2, 'y') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first);
SELECT * FROM stock ORDER BY id;
