CREATE TABLE c (a int, b text, d numeric);
--> CREATE TABLE
COPY c FROM STDIN;
1	one	1.5
2	\N	\N
3	tab\there	3
\.
--> COPY 3
SELECT * FROM c ORDER BY a;
--> a | b | d
--> 1 | one | 1.5
--> 2 | NULL | NULL
--> 3 | "tab\there" | 3
COPY c TO STDOUT;
--> "1\tone\t1.5\n"
--> "2\t\\N\t\\N\n"
--> "3\ttab\\there\t3\n"
--> COPY 3
COPY c (a, b) TO STDOUT WITH (FORMAT csv, HEADER);
--> "a,b\n"
--> "1,one\n"
--> "2,\n"
--> "3,tab\there\n"
--> COPY 3
COPY (SELECT a FROM c ORDER BY a DESC) TO STDOUT;
--> "3\n"
--> "2\n"
--> "1\n"
--> COPY 3
COPY c FROM STDIN WITH (FORMAT csv, HEADER, NULL 'nil');
a,b,d
4,"with, comma",4.5
5,nil,"5"
6,"quo""te",6
\.
--> COPY 3
SELECT * FROM c ORDER BY a;
--> a | b | d
--> 1 | one | 1.5
--> 2 | NULL | NULL
--> 3 | "tab\there" | 3
--> 4 | with, comma | 4.5
--> 5 | NULL | 5
--> 6 | quo"te | 6
COPY c FROM STDIN;
x	bad	1
\.
--> ERROR 22P02: invalid input syntax for type integer: "x"
--> CONTEXT: COPY c, line 1, column a: "x"
COPY c FROM STDIN;
7	too few
\.
--> ERROR 22P04: missing data for column "d"
--> CONTEXT: COPY c, line 1: "7	too few"
COPY c (a) FROM STDIN WITH (DELIMITER ',');
8
\.
--> COPY 1
SELECT count(*) FROM c;
--> count
--> 7
COPY missing FROM STDIN;
--> ERROR 42P01: relation "missing" does not exist
COPY c (a, nothing) TO STDOUT;
--> ERROR 42703: column "nothing" of relation "c" does not exist
