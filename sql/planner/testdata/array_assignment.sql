CREATE TABLE arr (id int PRIMARY KEY, i int[], m int[], t varchar(3)[], n int);
--> CREATE TABLE
INSERT INTO arr VALUES (1, '{1,2,3}', '{{1,2},{3,4}}', NULL, 5), (2, NULL, '{}', '{a}', 6);
--> INSERT 0 2
UPDATE arr SET i[2] = 20 WHERE id = 1 RETURNING i;
--> i
--> {1,20,3}
--> UPDATE 1
UPDATE arr SET i[5] = 50 WHERE id = 1 RETURNING i;
--> i
--> {1,20,3,NULL,50}
--> UPDATE 1
UPDATE arr SET i[-1] = 0 WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={0,NULL,1,20,3,NULL,50}
--> UPDATE 1
UPDATE arr SET i[1:2] = '{7,8,9}' WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={0,NULL,7,8,3,NULL,50}
--> UPDATE 1
UPDATE arr SET i[:1] = '{7,8,9}' WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={7,8,9,8,3,NULL,50}
--> UPDATE 1
UPDATE arr SET i[4:] = '{1,2}' WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={7,8,9,8,3,1,2}
--> UPDATE 1
UPDATE arr SET i[1] = 10, i[2] = i[1] + 1 WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={7,8,10,10,3,1,2}
--> UPDATE 1
UPDATE arr SET i[3] = NULL WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={7,8,10,10,NULL,1,2}
--> UPDATE 1
UPDATE arr SET i[3] = '33' WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={7,8,10,10,33,1,2}
--> UPDATE 1
UPDATE arr SET i[n] = id WHERE id = 2 RETURNING i;
--> i
--> [6:6]={2}
--> UPDATE 1
UPDATE arr SET t[2] = 'abc', t[3] = 'x  ' WHERE id = 1 RETURNING t;
--> t
--> [2:3]={abc,"x  "}
--> UPDATE 1
UPDATE arr SET t[2] = 'abcd' WHERE id = 1;
--> ERROR 22001: value too long for type character varying(3)
UPDATE arr SET m[2][1] = 33 WHERE id = 1 RETURNING m;
--> m
--> {{1,2},{33,4}}
--> UPDATE 1
UPDATE arr SET m[3][1] = 33 WHERE id = 1 RETURNING m;
--> ERROR 2202E: array subscript out of range
UPDATE arr SET m[1] = 33 WHERE id = 1 RETURNING m;
--> ERROR 2202E: wrong number of array subscripts
UPDATE arr SET m[1][2] = 5 WHERE id = 2 RETURNING m;
--> m
--> [1:1][2:2]={{5}}
--> UPDATE 1
UPDATE arr SET i[NULL] = 1;
--> ERROR 22004: array subscript in assignment must not be null
UPDATE arr SET i[1] = true;
--> ERROR 42804 at 16: subscripted assignment to "i" requires type integer but expression is of type boolean
--> HINT: You will need to rewrite or cast the expression.
UPDATE arr SET i['x'] = 1;
--> ERROR 22P02 at 18: invalid input syntax for type integer: "x"
UPDATE arr SET i[2:1] = '{1}';
--> ERROR 2202E: upper bound cannot be less than lower bound
UPDATE arr SET i[1:3] = '{1}';
--> ERROR 2202E: source array too small
UPDATE arr SET i[1:2] = NULL WHERE id = 1 RETURNING i;
--> i
--> [-1:5]={7,8,10,10,33,1,2}
--> UPDATE 1
UPDATE arr SET t[:2] = '{a,b}' WHERE id = 2 RETURNING t;
--> t
--> {a,b}
--> UPDATE 1
UPDATE arr SET m = NULL WHERE id = 2;
--> UPDATE 1
UPDATE arr SET m[:2] = '{1,2}' WHERE id = 2;
--> ERROR 2202E: array slice subscript must provide both boundaries
--> DETAIL: When assigning to a slice of an empty array value, slice boundaries must be fully specified.
UPDATE arr SET n[1] = 1;
--> ERROR 42804 at 16: cannot subscript type integer because it does not support subscripting
UPDATE arr SET i[1] = 1, i = '{}';
--> ERROR 42601: multiple assignments to same column "i"
UPDATE arr SET i = '{}', i[1] = 1;
--> ERROR 42601: multiple assignments to same column "i"
SELECT * FROM arr ORDER BY id;
--> id | i | m | t | n
--> 1 | [-1:5]={7,8,10,10,33,1,2} | {{1,2},{33,4}} | [2:3]={abc,"x  "} | 5
--> 2 | [6:6]={2} | NULL | {a,b} | 6

-- Slices of several dimensions.
CREATE TABLE grid AS SELECT '{{1,2,3},{4,5,6}}'::int[] AS cells, NULL::int[] AS none;
--> SELECT 1
UPDATE grid SET cells[1:2][2:] = '{7,8,9,10,11}', none[0:1][3:3] = '{{1},{2}}' RETURNING *;
--> cells | none
--> {{1,7,8},{4,9,10}} | [0:1][3:3]={{1},{2}}
--> UPDATE 1
UPDATE grid SET cells[2:2] = '{0,0,0}', none[:][3] = NULL RETURNING *;
--> cells | none
--> {{1,7,8},{0,0,0}} | [0:1][3:3]={{1},{2}}
--> UPDATE 1
UPDATE grid SET cells[1:3][1:1] = '{1,2,3}';
--> ERROR 2202E: array subscript out of range
UPDATE grid SET cells[1:2][1:2] = '{1,2,3}';
--> ERROR 2202E: source array too small
UPDATE grid SET cells[1:1][1:1][1:1] = '{1}';
--> ERROR 2202E: wrong number of array subscripts
