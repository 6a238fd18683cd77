-- Views that can be changed.
CREATE TABLE base (a int PRIMARY KEY, b text DEFAULT 'Unspecified', c int);
--> CREATE TABLE
INSERT INTO base SELECT i, 'Row ' || i, i * 10 FROM generate_series(-2, 2) i;
--> INSERT 0 5
CREATE VIEW ro1 AS SELECT DISTINCT a, b FROM base;
--> CREATE VIEW
CREATE VIEW ro2 AS SELECT a, count(*) FROM base GROUP BY a;
--> CREATE VIEW
CREATE VIEW ro3 AS SELECT 1 FROM base HAVING max(a) > 0;
--> CREATE VIEW
CREATE VIEW ro4 AS SELECT count(*) FROM base;
--> CREATE VIEW
CREATE VIEW ro5 AS SELECT a, rank() OVER () FROM base;
--> CREATE VIEW
CREATE VIEW ro6 AS SELECT a FROM base UNION SELECT -a FROM base;
--> CREATE VIEW
CREATE VIEW ro7 AS WITH t AS (SELECT a, b FROM base) SELECT * FROM t;
--> CREATE VIEW
CREATE VIEW ro8 AS SELECT a, b FROM base ORDER BY a OFFSET 1;
--> CREATE VIEW
CREATE VIEW ro9 AS SELECT a, b FROM base ORDER BY a LIMIT 1;
--> CREATE VIEW
CREATE VIEW ro10 AS SELECT 1 AS a;
--> CREATE VIEW
CREATE VIEW ro11 AS SELECT b1.a, b2.b FROM base b1, base b2;
--> CREATE VIEW
CREATE VIEW ro12 AS SELECT a, generate_series(1, a) AS g FROM base;
--> CREATE VIEW
DELETE FROM ro1;
--> ERROR 55000: cannot delete from view "ro1"
--> DETAIL: Views containing DISTINCT are not automatically updatable.
--> HINT: To enable deleting from the view, provide an INSTEAD OF DELETE trigger or an unconditional ON DELETE DO INSTEAD rule.
DELETE FROM ro2;
--> ERROR 55000: cannot delete from view "ro2"
--> DETAIL: Views containing GROUP BY are not automatically updatable.
--> HINT: To enable deleting from the view, provide an INSTEAD OF DELETE trigger or an unconditional ON DELETE DO INSTEAD rule.
DELETE FROM ro3;
--> ERROR 55000: cannot delete from view "ro3"
--> DETAIL: Views containing HAVING are not automatically updatable.
--> HINT: To enable deleting from the view, provide an INSTEAD OF DELETE trigger or an unconditional ON DELETE DO INSTEAD rule.
UPDATE ro4 SET count = 1;
--> ERROR 55000: cannot update view "ro4"
--> DETAIL: Views that return aggregate functions are not automatically updatable.
--> HINT: To enable updating the view, provide an INSTEAD OF UPDATE trigger or an unconditional ON UPDATE DO INSTEAD rule.
UPDATE ro5 SET a = a;
--> ERROR 55000: cannot update view "ro5"
--> DETAIL: Views that return window functions are not automatically updatable.
--> HINT: To enable updating the view, provide an INSTEAD OF UPDATE trigger or an unconditional ON UPDATE DO INSTEAD rule.
UPDATE ro6 SET a = a;
--> ERROR 55000: cannot update view "ro6"
--> DETAIL: Views containing UNION, INTERSECT, or EXCEPT are not automatically updatable.
--> HINT: To enable updating the view, provide an INSTEAD OF UPDATE trigger or an unconditional ON UPDATE DO INSTEAD rule.
UPDATE ro7 SET a = a;
--> ERROR 55000: cannot update view "ro7"
--> DETAIL: Views containing WITH are not automatically updatable.
--> HINT: To enable updating the view, provide an INSTEAD OF UPDATE trigger or an unconditional ON UPDATE DO INSTEAD rule.
INSERT INTO ro8 VALUES (3, 'Row 3');
--> ERROR 55000: cannot insert into view "ro8"
--> DETAIL: Views containing LIMIT or OFFSET are not automatically updatable.
--> HINT: To enable inserting into the view, provide an INSTEAD OF INSERT trigger or an unconditional ON INSERT DO INSTEAD rule.
INSERT INTO ro9 VALUES (3, 'Row 3');
--> ERROR 55000: cannot insert into view "ro9"
--> DETAIL: Views containing LIMIT or OFFSET are not automatically updatable.
--> HINT: To enable inserting into the view, provide an INSTEAD OF INSERT trigger or an unconditional ON INSERT DO INSTEAD rule.
INSERT INTO ro10 VALUES (3);
--> ERROR 55000: cannot insert into view "ro10"
--> DETAIL: Views that do not select from a single table or view are not automatically updatable.
--> HINT: To enable inserting into the view, provide an INSTEAD OF INSERT trigger or an unconditional ON INSERT DO INSTEAD rule.
INSERT INTO ro11 VALUES (3, 'Row 3');
--> ERROR 55000: cannot insert into view "ro11"
--> DETAIL: Views that do not select from a single table or view are not automatically updatable.
--> HINT: To enable inserting into the view, provide an INSTEAD OF INSERT trigger or an unconditional ON INSERT DO INSTEAD rule.
INSERT INTO ro12 VALUES (3);
--> ERROR 55000: cannot insert into view "ro12"
--> DETAIL: Views that return set-returning functions are not automatically updatable.
--> HINT: To enable inserting into the view, provide an INSTEAD OF INSERT trigger or an unconditional ON INSERT DO INSTEAD rule.
CREATE VIEW rw AS SELECT b AS bb, a AS aa, a + 1 AS next, c FROM base WHERE a > 0;
--> CREATE VIEW
SELECT * FROM rw ORDER BY aa;
--> bb | aa | next | c
--> Row 1 | 1 | 2 | 10
--> Row 2 | 2 | 3 | 20
INSERT INTO rw (aa, bb) VALUES (3, 'Row 3') RETURNING *;
--> bb | aa | next | c
--> Row 3 | 3 | 4 | NULL
--> INSERT 0 1
INSERT INTO rw VALUES ('Row 4', 4);
--> INSERT 0 1
INSERT INTO rw VALUES ('Row 5', 5, 6);
--> ERROR 0A000: cannot insert into column "next" of view "rw"
--> DETAIL: View columns that are not columns of their base relation are not updatable.
INSERT INTO rw (next) VALUES (6);
--> ERROR 0A000: cannot insert into column "next" of view "rw"
--> DETAIL: View columns that are not columns of their base relation are not updatable.
INSERT INTO rw (aa) VALUES (-5);
--> INSERT 0 1
INSERT INTO rw (nothing) VALUES (-5);
--> ERROR 42703 at 17: column "nothing" of relation "rw" does not exist
UPDATE rw SET bb = 'new', c = next WHERE aa = 3 RETURNING aa, bb, next, c;
--> aa | bb | next | c
--> 3 | new | 4 | 4
--> UPDATE 1
UPDATE rw SET aa = 33 WHERE next = 4 RETURNING *;
--> bb | aa | next | c
--> new | 33 | 34 | 4
--> UPDATE 1
UPDATE rw SET next = 1;
--> ERROR 0A000: cannot update column "next" of view "rw"
--> DETAIL: View columns that are not columns of their base relation are not updatable.
UPDATE rw SET bb = 'none' WHERE aa < 0;
--> UPDATE 0
UPDATE rw r SET c = x.c + r.c FROM base x WHERE x.a = r.aa RETURNING r.aa, r.c;
--> aa | c
--> 1 | 20
--> 2 | 40
--> 4 | NULL
--> 33 | 8
--> UPDATE 4
DELETE FROM rw WHERE aa = 4 RETURNING bb;
--> bb
--> Row 4
--> DELETE 1
DELETE FROM rw USING base WHERE base.a = aa AND aa = 33;
--> DELETE 1
SELECT * FROM base ORDER BY a;
--> a | b | c
--> -5 | Unspecified | NULL
--> -2 | Row -2 | -20
--> -1 | Row -1 | -10
--> 0 | Row 0 | 0
--> 1 | Row 1 | 20
--> 2 | Row 2 | 40
CREATE VIEW outer_view AS SELECT aa AS x, c AS y FROM rw WHERE aa < 10;
--> CREATE VIEW
INSERT INTO outer_view VALUES (5, 50), (50, 500);
--> INSERT 0 2
UPDATE outer_view SET y = y + 1 WHERE x > 1 RETURNING *;
--> x | y
--> 2 | 41
--> 5 | 51
--> UPDATE 2
DELETE FROM outer_view WHERE x = 5;
--> DELETE 1
SELECT * FROM base ORDER BY a;
--> a | b | c
--> -5 | Unspecified | NULL
--> -2 | Row -2 | -20
--> -1 | Row -1 | -10
--> 0 | Row 0 | 0
--> 1 | Row 1 | 20
--> 2 | Row 2 | 41
--> 50 | Unspecified | 500
-- check options
CREATE VIEW positive AS SELECT a, b FROM base WHERE a > 0 WITH CHECK OPTION;
--> CREATE VIEW
INSERT INTO positive VALUES (7, 'seven');
--> INSERT 0 1
INSERT INTO positive VALUES (-7, 'minus seven');
--> ERROR 44000: new row violates check option for view "positive"
--> DETAIL: Failing row contains (-7, minus seven, null).
UPDATE positive SET a = -100 WHERE a = 7;
--> ERROR 44000: new row violates check option for view "positive"
--> DETAIL: Failing row contains (-100, seven, null).
CREATE VIEW lower_view AS SELECT * FROM base WHERE a > 0;
--> CREATE VIEW
CREATE VIEW local_view AS SELECT * FROM lower_view WHERE a < 10 WITH LOCAL CHECK OPTION;
--> CREATE VIEW
CREATE VIEW cascaded_view AS SELECT * FROM lower_view WHERE a < 10 WITH CASCADED CHECK OPTION;
--> CREATE VIEW
INSERT INTO local_view VALUES (-20);
--> INSERT 0 1
INSERT INTO local_view VALUES (20);
--> ERROR 44000: new row violates check option for view "local_view"
--> DETAIL: Failing row contains (20, Unspecified, null).
INSERT INTO cascaded_view VALUES (-21);
--> ERROR 44000: new row violates check option for view "lower_view"
--> DETAIL: Failing row contains (-21, Unspecified, null).
INSERT INTO cascaded_view VALUES (20);
--> ERROR 44000: new row violates check option for view "cascaded_view"
--> DETAIL: Failing row contains (20, Unspecified, null).
CREATE VIEW bad AS SELECT count(*) FROM base WITH CHECK OPTION;
--> ERROR 0A000: WITH CHECK OPTION is supported only on automatically updatable views
--> HINT: Views that return aggregate functions are not automatically updatable.
PREPARE p AS UPDATE positive SET b = $1 WHERE a = $2;
--> PREPARE
EXECUTE p ('prepared', 7);
--> UPDATE 1
SELECT * FROM positive WHERE a = 7;
--> a | b
--> 7 | prepared

-- SET … = DEFAULT uses the default of the view's column, which is its domain's or NULL.
CREATE DOMAIN five AS int DEFAULT 5;
--> CREATE DOMAIN
CREATE TABLE with_defaults (id int PRIMARY KEY, a int DEFAULT 7, b five DEFAULT 8);
--> CREATE TABLE
CREATE VIEW without_defaults AS SELECT * FROM with_defaults;
--> CREATE VIEW
INSERT INTO without_defaults VALUES (1, DEFAULT, DEFAULT) RETURNING *;
--> id | a | b
--> 1 | 7 | 5
--> INSERT 0 1
UPDATE without_defaults SET a = DEFAULT, b = DEFAULT RETURNING *;
--> id | a | b
--> 1 | NULL | 5
--> UPDATE 1
UPDATE without_defaults SET (a, b) = (1, DEFAULT) RETURNING *;
--> id | a | b
--> 1 | 1 | 5
--> UPDATE 1
INSERT INTO without_defaults VALUES (1) ON CONFLICT (id) DO UPDATE SET a = DEFAULT RETURNING *;
--> id | a | b
--> 1 | NULL | 5
--> INSERT 0 1
