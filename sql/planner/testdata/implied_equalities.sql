-- A join may omit an equality only if the others imply it.
CREATE TABLE pairs (id int, x int, y int);
--> CREATE TABLE
CREATE TABLE singles (id int, x int);
--> CREATE TABLE
INSERT INTO pairs VALUES (1, 1, 1), (2, 1, 2), (3, 2, 1);
--> INSERT 0 3
INSERT INTO singles VALUES (1, 1), (2, 2);
--> INSERT 0 2

-- The second equality comes out of an OR.
SELECT p.id, s.id FROM pairs p, singles s
WHERE p.x = s.x AND (p.y = s.x AND p.id < s.id OR p.y = s.x AND p.id >= s.id) ORDER BY 1, 2;
--> id | id
--> 1 | 1

-- There are too many equal columns for a condition on each pair of them.
DO $$ BEGIN
  EXECUTE (SELECT 'CREATE TABLE wide AS SELECT ' ||
    string_agg(format('%s AS c%s', CASE WHEN i < 18 THEN '1' ELSE 'n' END, i), ', ' ORDER BY i) ||
    ' FROM generate_series(1, 2) n' FROM generate_series(1, 19) i);
  EXECUTE (SELECT 'CREATE VIEW chained AS SELECT id FROM wide, singles WHERE c1 = x AND c19 = x AND ' ||
    string_agg(format('c%s = c%s', i, i + 1), ' AND ' ORDER BY i) FROM generate_series(1, 18) i WHERE i <> 17);
END $$;
--> DO
SELECT * FROM chained;
--> id
--> 1
