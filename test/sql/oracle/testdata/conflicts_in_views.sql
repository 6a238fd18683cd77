-- INSERT … ON CONFLICT into views. Conflicts with rows that a view hides are in TestFixesOfMinorVersions.
CREATE TABLE base (a int PRIMARY KEY, b text, c int CHECK (c < 100));
CREATE VIEW renamed AS SELECT b AS vb, a AS va FROM base WHERE a < 10 WITH CHECK OPTION;
CREATE VIEW small AS SELECT a, c, a + 1 AS e FROM base WHERE a < 10;
INSERT INTO base VALUES (1, 'one', 1), (20, 'twenty', 20);
INSERT INTO renamed VALUES ('x', 1) ON CONFLICT (va) DO UPDATE SET vb = excluded.vb || renamed.vb;
INSERT INTO renamed VALUES ('x', 1) ON CONFLICT DO NOTHING;
INSERT INTO renamed AS r VALUES ('y', 1) ON CONFLICT (va) DO UPDATE SET vb = r.vb || excluded.va RETURNING *;
INSERT INTO renamed VALUES ('y', 1) ON CONFLICT (va) DO UPDATE SET va = 50;
INSERT INTO small VALUES (1, 5) ON CONFLICT (a) DO UPDATE SET e = 21;
INSERT INTO small VALUES (1, 5) ON CONFLICT (e) DO NOTHING;
INSERT INTO small VALUES (1, 5) ON CONFLICT (a) DO UPDATE SET c = 101;
INSERT INTO small VALUES (1, 5) ON CONFLICT (a) DO UPDATE SET c = excluded.e * 7 WHERE small.e > 1;
INSERT INTO renamed VALUES ('x', 1) ON CONFLICT ON CONSTRAINT base_pkey DO NOTHING;
SELECT * FROM base ORDER BY a;
