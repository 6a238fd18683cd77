CREATE TABLE emp (depname varchar, empno bigint, salary int, enroll_date date);
--> CREATE TABLE
INSERT INTO emp VALUES ('develop', 10, 5200, '2007-08-01'), ('sales', 1, 5000, '2006-10-01'), ('personnel', 5, 3500, '2007-12-10'), ('sales', 4, 4800, '2007-08-08'), ('personnel', 2, 3900, '2006-12-23'), ('develop', 7, 4200, '2008-01-01'), ('develop', 9, 4500, '2008-01-01'), ('sales', 3, 4800, '2007-08-01'), ('develop', 8, 6000, '2006-10-01'), ('develop', 11, 5200, '2007-08-15'), (NULL, 12, NULL, NULL);
--> INSERT 0 11
SELECT depname, empno, salary, sum(salary) OVER (PARTITION BY depname) FROM emp ORDER BY depname, salary, empno;
--> depname | empno | salary | sum
--> develop | 7 | 4200 | 25100
--> develop | 9 | 4500 | 25100
--> develop | 10 | 5200 | 25100
--> develop | 11 | 5200 | 25100
--> develop | 8 | 6000 | 25100
--> personnel | 5 | 3500 | 7400
--> personnel | 2 | 3900 | 7400
--> sales | 3 | 4800 | 14600
--> sales | 4 | 4800 | 14600
--> sales | 1 | 5000 | 14600
--> NULL | 12 | NULL | NULL
SELECT depname, empno, rank() OVER w, dense_rank() OVER w, percent_rank() OVER w, cume_dist() OVER w FROM emp WINDOW w AS (PARTITION BY depname ORDER BY salary) ORDER BY 1, 2;
--> depname | empno | rank | dense_rank | percent_rank | cume_dist
--> develop | 7 | 1 | 1 | 0 | 0.2
--> develop | 8 | 5 | 4 | 1 | 1
--> develop | 9 | 2 | 2 | 0.25 | 0.4
--> develop | 10 | 3 | 3 | 0.5 | 0.8
--> develop | 11 | 3 | 3 | 0.5 | 0.8
--> personnel | 2 | 2 | 2 | 1 | 1
--> personnel | 5 | 1 | 1 | 0 | 0.5
--> sales | 1 | 3 | 2 | 1 | 1
--> sales | 3 | 1 | 1 | 0 | 0.6666666666666666
--> sales | 4 | 1 | 1 | 0 | 0.6666666666666666
--> NULL | 12 | 1 | 1 | 0 | 1
SELECT empno, ntile(3) OVER (ORDER BY empno), lag(salary) OVER (ORDER BY empno), lead(salary, 2, -1) OVER (ORDER BY empno), first_value(empno) OVER (ORDER BY empno), last_value(empno) OVER (ORDER BY empno), nth_value(empno, 2) OVER (ORDER BY empno) FROM emp ORDER BY empno;
--> empno | ntile | lag | lead | first_value | last_value | nth_value
--> 1 | 1 | NULL | 4800 | 1 | 1 | NULL
--> 2 | 1 | 5000 | 4800 | 1 | 2 | 2
--> 3 | 1 | 3900 | 3500 | 1 | 3 | 2
--> 4 | 1 | 4800 | 4200 | 1 | 4 | 2
--> 5 | 2 | 4800 | 6000 | 1 | 5 | 2
--> 7 | 2 | 3500 | 4500 | 1 | 7 | 2
--> 8 | 2 | 4200 | 5200 | 1 | 8 | 2
--> 9 | 2 | 6000 | 5200 | 1 | 9 | 2
--> 10 | 3 | 4500 | NULL | 1 | 10 | 2
--> 11 | 3 | 5200 | -1 | 1 | 11 | 2
--> 12 | 3 | 5200 | -1 | 1 | 12 | 2
SELECT empno, sum(salary) OVER (ORDER BY empno ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING), sum(salary) OVER (ORDER BY salary RANGE BETWEEN 300 PRECEDING AND CURRENT ROW), count(*) OVER (ORDER BY salary GROUPS BETWEEN 1 PRECEDING AND 1 FOLLOWING) FROM emp ORDER BY empno;
--> empno | sum | sum | count
--> 1 | 8900 | 14600 | 5
--> 2 | 13700 | 3900 | 3
--> 3 | 13500 | 14100 | 4
--> 4 | 13100 | 14100 | 4
--> 5 | 12500 | 3500 | 2
--> 7 | 13700 | 8100 | 3
--> 8 | 14700 | 6000 | 4
--> 9 | 15700 | 8700 | 4
--> 10 | 14900 | 15400 | 4
--> 11 | 10400 | 15400 | 4
--> 12 | 5200 | NULL | 2
SELECT empno, sum(salary) OVER (ORDER BY empno ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW EXCLUDE CURRENT ROW), count(*) OVER (ORDER BY salary ROWS BETWEEN 2 PRECEDING AND 2 FOLLOWING EXCLUDE GROUP), count(*) OVER (ORDER BY salary ROWS BETWEEN 2 PRECEDING AND 2 FOLLOWING EXCLUDE TIES) FROM emp ORDER BY empno;
--> empno | sum | count | count
--> 1 | NULL | 4 | 5
--> 2 | 5000 | 3 | 4
--> 3 | 8900 | 3 | 4
--> 4 | 13700 | 3 | 4
--> 5 | 18500 | 2 | 3
--> 7 | 22000 | 4 | 5
--> 8 | 26200 | 3 | 4
--> 9 | 32200 | 4 | 5
--> 10 | 36700 | 3 | 4
--> 11 | 41900 | 3 | 4
--> 12 | 47100 | 2 | 3
SELECT empno, count(*) OVER (ORDER BY enroll_date RANGE BETWEEN '1 year' PRECEDING AND '1 month' FOLLOWING) FROM emp ORDER BY empno;
--> empno | count
--> 1 | 2
--> 2 | 3
--> 3 | 7
--> 4 | 7
--> 5 | 8
--> 7 | 7
--> 8 | 2
--> 9 | 7
--> 10 | 7
--> 11 | 7
--> 12 | 1
SELECT empno, last_value(empno) OVER (ORDER BY depname ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING), first_value(salary) OVER (PARTITION BY depname ORDER BY empno DESC) FROM emp ORDER BY empno;
--> empno | last_value | first_value
--> 1 | 12 | 4800
--> 2 | 12 | 3500
--> 3 | 12 | 4800
--> 4 | 12 | 4800
--> 5 | 12 | 3500
--> 7 | 12 | 5200
--> 8 | 12 | 5200
--> 9 | 12 | 5200
--> 10 | 12 | 5200
--> 11 | 12 | 5200
--> 12 | 12 | NULL
SELECT sum(salary), row_number() OVER (ORDER BY depname), sum(sum(salary)) OVER (ORDER BY depname DESC) FROM emp GROUP BY depname ORDER BY 2;
--> sum | row_number | sum
--> 25100 | 1 | 47100
--> 7400 | 2 | 22000
--> 14600 | 3 | 14600
--> NULL | 4 | NULL
SELECT count(*) OVER (), count(salary) OVER (PARTITION BY depname), avg(salary) OVER (ORDER BY empno) FROM emp ORDER BY empno;
--> count | count | avg
--> 11 | 3 | 5000.0000000000000000
--> 11 | 2 | 4450.0000000000000000
--> 11 | 3 | 4566.6666666666666667
--> 11 | 3 | 4625.0000000000000000
--> 11 | 2 | 4400.0000000000000000
--> 11 | 5 | 4366.6666666666666667
--> 11 | 5 | 4600.0000000000000000
--> 11 | 5 | 4587.5000000000000000
--> 11 | 5 | 4655.5555555555555556
--> 11 | 5 | 4710.0000000000000000
--> 11 | 0 | 4710.0000000000000000
SELECT count(*) FILTER (WHERE salary > 5000) OVER (PARTITION BY depname), depname FROM emp ORDER BY 2, 1;
--> count | depname
--> 3 | develop
--> 3 | develop
--> 3 | develop
--> 3 | develop
--> 3 | develop
--> 0 | personnel
--> 0 | personnel
--> 0 | sales
--> 0 | sales
--> 0 | sales
--> 0 | NULL
SELECT depname, rank() OVER (ORDER BY max(salary)) FROM emp GROUP BY depname ORDER BY 1;
--> depname | rank
--> develop | 3
--> personnel | 1
--> sales | 2
--> NULL | 4
SELECT empno FROM emp WHERE row_number() OVER () = 1;
--> ERROR 42P20 at 29: window functions are not allowed in WHERE
SELECT empno FROM emp GROUP BY rank() OVER ();
--> ERROR 42P20 at 32: window functions are not allowed in GROUP BY
SELECT rank() OVER (ORDER BY rank() OVER ()) FROM emp;
--> ERROR 42P20 at 30: window functions are not allowed in window definitions
SELECT sum(rank() OVER ()) FROM emp;
--> ERROR 42803 at 12: aggregate function calls cannot contain window function calls
SELECT empno FROM emp HAVING rank() OVER () = 1;
--> ERROR 42P20 at 30: window functions are not allowed in HAVING
SELECT row_number() OVER (ORDER BY salary ROWS BETWEEN UNBOUNDED FOLLOWING AND CURRENT ROW) FROM emp;
--> ERROR 42P20 at 56: frame start cannot be UNBOUNDED FOLLOWING
SELECT sum(salary) OVER (ORDER BY empno ROWS BETWEEN CURRENT ROW AND 1 PRECEDING) FROM emp;
--> ERROR 42P20 at 70: frame starting from current row cannot have preceding rows
SELECT sum(salary) OVER (ROWS BETWEEN -1 PRECEDING AND CURRENT ROW) FROM emp;
--> ERROR 22013: frame starting offset must not be negative
SELECT sum(salary) OVER (ROWS BETWEEN NULL PRECEDING AND CURRENT ROW) FROM emp;
--> ERROR 22004: frame starting offset must not be null
SELECT sum(salary) OVER (ROWS BETWEEN empno PRECEDING AND CURRENT ROW) FROM emp;
--> ERROR 42P10 at 39: argument of ROWS must not contain variables
SELECT sum(salary) OVER (RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM emp;
--> ERROR 42P20 at 25: RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
SELECT sum(salary) OVER (ORDER BY depname RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM emp;
--> ERROR 0A000 at 57: RANGE with offset PRECEDING/FOLLOWING is not supported for column type text
SELECT sum(salary) OVER (ORDER BY salary, empno RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM emp;
--> ERROR 42P20 at 25: RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
SELECT sum(salary) OVER (GROUPS 1 PRECEDING) FROM emp;
--> ERROR 42P20 at 25: GROUPS mode requires an ORDER BY clause
SELECT ntile(0) OVER (ORDER BY empno) FROM emp;
--> ERROR 22014: argument of ntile must be greater than zero
SELECT nth_value(empno, 0) OVER (ORDER BY empno) FROM emp;
--> ERROR 22016: argument of nth_value must be greater than zero
SELECT count() OVER () FROM emp;
--> ERROR 42809 at 8: count(*) must be used to call a parameterless aggregate function
SELECT rank() OVER nosuch FROM emp;
--> ERROR 42704 at 20: window "nosuch" does not exist
SELECT rank() OVER (w PARTITION BY depname) FROM emp WINDOW w AS (ORDER BY empno);
--> ERROR 42P20 at 20: cannot override PARTITION BY clause of window "w"
SELECT rank() OVER (w ORDER BY depname) FROM emp WINDOW w AS (ORDER BY empno);
--> ERROR 42P20 at 20: cannot override ORDER BY clause of window "w"
SELECT rank() OVER w FROM emp WINDOW w AS (ORDER BY empno), w AS (ORDER BY empno);
--> ERROR 42P20 at 66: window "w" is already defined
SELECT sum(DISTINCT salary) OVER () FROM emp;
--> ERROR 0A000 at 8: DISTINCT is not implemented for window functions
SELECT rank() FILTER (WHERE true) OVER () FROM emp;
--> ERROR 0A000 at 8: FILTER is not implemented for non-aggregate window functions
SELECT sum(salary ORDER BY empno) OVER () FROM emp;
--> ERROR 0A000 at 8: aggregate ORDER BY is not implemented for window functions
SELECT * FROM (SELECT empno, row_number() OVER (PARTITION BY depname ORDER BY salary DESC, empno) AS pos FROM emp) s WHERE pos = 1 ORDER BY 1;
--> empno | pos
--> 1 | 1
--> 2 | 1
--> 8 | 1
--> 12 | 1
SELECT DISTINCT depname, max(salary) OVER (PARTITION BY depname) FROM emp ORDER BY 1;
--> depname | max
--> develop | 6000
--> personnel | 3900
--> sales | 5000
--> NULL | NULL
SELECT empno, lag(empno, -1) OVER (ORDER BY empno), lag(empno, NULL) OVER (ORDER BY empno), lead(depname, 1, 'none') OVER (ORDER BY empno) FROM emp ORDER BY 1 LIMIT 3;
--> empno | lag | lag | lead
--> 1 | 2 | NULL | personnel
--> 2 | 3 | NULL | sales
--> 3 | 4 | NULL | sales
SELECT array_agg(empno) OVER (ORDER BY empno), string_agg(depname, ',') OVER (PARTITION BY depname) FROM emp ORDER BY empno;
--> array_agg | string_agg
--> {1} | sales,sales,sales
--> {1,2} | personnel,personnel
--> {1,2,3} | sales,sales,sales
--> {1,2,3,4} | sales,sales,sales
--> {1,2,3,4,5} | personnel,personnel
--> {1,2,3,4,5,7} | develop,develop,develop,develop,develop
--> {1,2,3,4,5,7,8} | develop,develop,develop,develop,develop
--> {1,2,3,4,5,7,8,9} | develop,develop,develop,develop,develop
--> {1,2,3,4,5,7,8,9,10} | develop,develop,develop,develop,develop
--> {1,2,3,4,5,7,8,9,10,11} | develop,develop,develop,develop,develop
--> {1,2,3,4,5,7,8,9,10,11,12} | NULL
SELECT empno, sum(salary) OVER w AS s FROM emp WINDOW w AS (ORDER BY empno) ORDER BY s DESC NULLS LAST, 1 LIMIT 2;
--> empno | s
--> 11 | 47100
--> 12 | 47100
SELECT row_number() OVER (ORDER BY salary DESC NULLS LAST, empno), empno FROM emp ORDER BY 1;
--> row_number | empno
--> 1 | 8
--> 2 | 10
--> 3 | 11
--> 4 | 1
--> 5 | 3
--> 6 | 4
--> 7 | 9
--> 8 | 7
--> 9 | 2
--> 10 | 5
--> 11 | 12
SELECT sum(1) OVER (ORDER BY x) FROM generate_series(1, 3) x;
--> sum
--> 1
--> 2
--> 3
SELECT x, sum(x) OVER (ORDER BY x), avg(x) OVER (ORDER BY x ROWS 1 PRECEDING) FROM (VALUES (1.5), (2.5), (NULL)) v(x) ORDER BY x;
--> x | sum | avg
--> 1.5 | 1.5 | 1.50000000000000000000
--> 2.5 | 4.0 | 2.0000000000000000
--> NULL | 4.0 | 2.5000000000000000
SELECT pg_typeof(row_number() OVER ()), pg_typeof(ntile(1) OVER ()), pg_typeof(percent_rank() OVER ());
--> pg_typeof | pg_typeof | pg_typeof
--> bigint | integer | double precision

-- RANGE compares times of day without wrapping around, and lets a float overflow.
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN '3 hours' PRECEDING AND '20 hours' FOLLOWING)
FROM unnest('{10:00+05,01:00-08,23:00+12,05:00+00,01:00+10}'::timetz[]) x ORDER BY 1;
--> x | count
--> 01:00:00+10 | 5
--> 10:00:00+05 | 4
--> 05:00:00+00 | 4
--> 01:00:00-08 | 2
--> 23:00:00+12 | 2
SELECT x, count(*) OVER (ORDER BY x RANGE '-1 day 2 hours' PRECEDING) FROM unnest('{10:00,11:00,23:00}'::time[]) x;
--> x | count
--> 10:00:00 | 1
--> 11:00:00 | 2
--> 23:00:00 | 1
SELECT count(*) OVER (ORDER BY x RANGE '1 day -2 hours' PRECEDING) FROM unnest('{10:00}'::time[]) x;
--> ERROR 22013: invalid preceding or following size in window function
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN '-0' PRECEDING AND 1e308 FOLLOWING)
FROM unnest('{1e308,inf,-inf}'::float8[]) x ORDER BY 1;
--> x | count
--> -Infinity | 1
--> 1e+308 | 2
--> Infinity | 1
