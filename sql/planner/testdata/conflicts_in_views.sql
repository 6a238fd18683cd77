-- INSERT … ON CONFLICT into views. Conflicts with rows that a view hides are in TestFixesOfMinorVersions.
CREATE TABLE base (a int PRIMARY KEY, b text, c int CHECK (c < 100));
--> CREATE TABLE
CREATE VIEW renamed AS SELECT b AS vb, a AS va FROM base WHERE a < 10 WITH CHECK OPTION;
--> CREATE VIEW
CREATE VIEW small AS SELECT a, c, a + 1 AS e FROM base WHERE a < 10;
--> CREATE VIEW
INSERT INTO base VALUES (1, 'one', 1), (20, 'twenty', 20);
--> INSERT 0 2
INSERT INTO renamed VALUES ('x', 1) ON CONFLICT (va) DO UPDATE SET vb = excluded.vb || renamed.vb;
--> INSERT 0 1
INSERT INTO renamed VALUES ('x', 1) ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO renamed AS r VALUES ('y', 1) ON CONFLICT (va) DO UPDATE SET vb = r.vb || excluded.va RETURNING *;
--> vb | va
--> xone1 | 1
--> INSERT 0 1
INSERT INTO renamed VALUES ('y', 1) ON CONFLICT (va) DO UPDATE SET va = 50;
--> ERROR 44000: new row violates check option for view "renamed"
--> DETAIL: Failing row contains (50, xone1, 1).
INSERT INTO small VALUES (1, 5) ON CONFLICT (a) DO UPDATE SET e = 21;
--> ERROR 0A000: cannot insert into column "e" of view "small"
--> DETAIL: View columns that are not columns of their base relation are not updatable.
INSERT INTO small VALUES (1, 5) ON CONFLICT (e) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO small VALUES (1, 5) ON CONFLICT (a) DO UPDATE SET c = 101;
--> ERROR 23514: new row for relation "base" violates check constraint "base_c_check"
--> DETAIL: Failing row contains (1, xone1, 101).
INSERT INTO small VALUES (1, 5) ON CONFLICT (a) DO UPDATE SET c = excluded.e * 7 WHERE small.e > 1;
--> INSERT 0 1
INSERT INTO renamed VALUES ('x', 1) ON CONFLICT ON CONSTRAINT base_pkey DO NOTHING;
--> ERROR 42704: constraint "base_pkey" for table "renamed" does not exist
SELECT * FROM base ORDER BY a;
--> a | b | c
--> 1 | xone1 | 14
--> 20 | twenty | 20
