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
