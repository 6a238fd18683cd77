-- PostgreSQL 18
CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, a int, b positive DEFAULT 9, c text DEFAULT 'none', UNIQUE (id));
--> CREATE TABLE
COPY t FROM STDIN (FORMAT csv, DEFAULT 'D', FORCE_NULL *);
D,1,D,D
70,"",2,"D"
D,3,D,""
\.
--> COPY 3
COPY t (a, b) FROM STDIN (DEFAULT '\D');
4	\D
\.
--> COPY 1
COPY t (a) FROM STDIN (DEFAULT '\D');
\D
\.
--> ERROR 22P04: unexpected default marker in COPY data
--> DETAIL: Column "a" has no default value.
--> CONTEXT: COPY t, line 1: "\D"
COPY t (a, b, c) FROM STDIN (FORMAT csv, ON_ERROR ignore, LOG_VERBOSITY verbose);
x,1,bad integer
,0,bad domain after a null
5,5,good
6,,null in a domain
\.
--> NOTICE: skipping row due to data type incompatibility at line 1 for column "a": "x"
--> NOTICE: skipping row due to data type incompatibility at line 2 for column "b": "0"
--> NOTICE: skipping row due to data type incompatibility at line 4 for column "b": null input
--> NOTICE: 3 rows were skipped due to data type incompatibility
--> COPY 1
COPY t (a, c) FROM STDIN (FORMAT csv, ON_ERROR ignore, LOG_VERBOSITY silent, REJECT_LIMIT 1, FORCE_NOT_NULL *);
,
7,
\.
--> COPY 1
SELECT a, b, c, id = 70 FROM t ORDER BY id;
--> a | b | c | ?column?
--> 1 | 9 | none | f
--> 3 | 9 | NULL | f
--> 4 | 9 | none | f
--> 5 | 5 | good | f
--> 7 | 9 | "" | f
--> NULL | 2 | D | t
COPY t (a) FROM STDIN (ON_ERROR ignore, REJECT_LIMIT 1);
x
y
\.
--> ERROR 22P02: skipped more than REJECT_LIMIT (1) rows due to data type incompatibility
--> CONTEXT: COPY t, line 2, column a: "y"
-- Only invalid values are skipped.
\set VERBOSITY sqlstate
COPY t (id) FROM STDIN (ON_ERROR ignore);
70
\.
--> ERROR 23505
COPY t (a, b) FROM STDIN (ON_ERROR ignore);
1
\.
--> ERROR 22P04
COPY t TO STDOUT (ON_ERROR stop);
--> ERROR 22023
COPY t TO STDOUT (DEFAULT 'D');
--> ERROR 0A000
COPY t FROM STDIN (DEFAULT '\N');
--> ERROR 0A000
COPY t FROM STDIN (FORMAT binary, ON_ERROR ignore);
--> ERROR 42601
COPY t FROM STDIN (REJECT_LIMIT 1);
--> ERROR 22023
COPY t FROM STDIN (ON_ERROR maybe);
--> ERROR 22023
