-- Cairn only
-- An outline names the join with a subquery that locks rows, so that it brings back the plan under other settings.
CREATE TABLE job (id int PRIMARY KEY);
--> CREATE TABLE
SET default_transaction_isolation = serializable;
--> SET
SET enable_nestloop = off;
--> SET
EXPLAIN (HINTS, COSTS OFF) /*+ IndexScan(x job_pkey) Leading((ANY_subquery x)) NestLoop(x ANY_subquery) */
DELETE FROM job x WHERE id IN (SELECT id FROM job LIMIT 3 FOR UPDATE SKIP LOCKED);
--> QUERY PLAN
--> Delete on job
-->   ->  Nested Loop
-->         CTE keys
-->           ->  Limit
-->                 ->  Seq Scan on job
-->         ->  HashAggregate
-->               Group Key: id
-->               ->  CTE Scan on keys
-->         ->  Index Scan using job_pkey on job x
-->               Index Cond: (id = id)
--> Hints Followed: IndexScan(x job_pkey) Leading((ANY_subquery x)) NestLoop(x ANY_subquery)
--> Plan Hints: IndexScan(x job_pkey) Leading((ANY_subquery x)) NestLoop(x ANY_subquery) SeqScan(job)
--> Plan Identifier: 7885485150671646819
--> EXPLAIN
-- The recheck of READ COMMITTED does not prevent the rewrites that other isolation levels have.
RESET enable_nestloop;
--> RESET
SET default_transaction_isolation = 'read committed';
--> SET
EXPLAIN (COSTS OFF) WITH w AS (SELECT 7 AS id FROM job other) DELETE FROM job x USING w WHERE x.id = w.id;
--> QUERY PLAN
--> Delete on job
-->   ->  Nested Loop
-->         ->  Seq Scan on job
-->         ->  Index Scan using job_pkey on job x
-->               Index Cond: (id = 7)
--> EXPLAIN
-- The subquery of a multiple assignment is planned and run once, so that each name in an outline has one meaning.
CREATE TABLE task (id int PRIMARY KEY, a int, b int);
--> CREATE TABLE
EXPLAIN (COSTS OFF) WITH w AS (SELECT id FROM job)
UPDATE task SET (a, b) = (SELECT id, -id FROM w WHERE id > task.id ORDER BY id LIMIT 1);
--> QUERY PLAN
--> Update on task
-->   ->  Seq Scan on task
-->         SubPlan 1
-->           ->  Limit
-->                 ->  Index Scan using job_pkey on job
-->                       Index Cond: (id > task.id)
--> EXPLAIN
