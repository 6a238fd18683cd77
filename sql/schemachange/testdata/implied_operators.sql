-- A view depends on the operators by which it sorts and groups.
CREATE EXTENSION citext;
--> CREATE EXTENSION
CREATE EXTENSION hstore;
--> CREATE EXTENSION
CREATE DOMAIN address AS citext;
--> CREATE DOMAIN
CREATE TABLE t (c citext, h hstore, d address, a citext[]);
--> CREATE TABLE
CREATE VIEW grouped AS SELECT 1 AS one FROM t GROUP BY c, h;
--> CREATE VIEW
CREATE VIEW descending AS SELECT DISTINCT d FROM t GROUP BY d ORDER BY d DESC;
--> CREATE VIEW
CREATE VIEW first AS SELECT DISTINCT ON (h) c FROM t;
--> CREATE VIEW
CREATE VIEW united AS SELECT c FROM t UNION SELECT c FROM t ORDER BY 1 DESC;
--> CREATE VIEW
CREATE VIEW windowed AS SELECT rank() OVER (PARTITION BY c, h ORDER BY h DESC) FROM t;
--> CREATE VIEW
CREATE VIEW aggregated AS SELECT count(DISTINCT c), array_agg(1 ORDER BY h DESC) FROM t;
--> CREATE VIEW
CREATE VIEW recursed AS WITH RECURSIVE r AS (SELECT c FROM t UNION SELECT c FROM r) SELECT * FROM r;
--> CREATE VIEW
CREATE VIEW none_of_them AS SELECT a FROM t, grouped GROUP BY a;
--> CREATE VIEW
SELECT ev_class::regclass::text, string_agg(refobjid::regoperator::text, ' ' ORDER BY refobjid::regoperator::text)
FROM pg_rewrite r JOIN pg_depend ON objid = r.oid AND refclassid = 'pg_operator'::regclass GROUP BY 1 ORDER BY 1;
--> ev_class | string_agg
--> aggregated | #>#(hstore,hstore) <(citext,citext) =(citext,citext) =(hstore,hstore)
--> descending | =(citext,citext) >(citext,citext)
--> first | #<#(hstore,hstore) =(hstore,hstore)
--> grouped | #<#(hstore,hstore) <(citext,citext) =(citext,citext) =(hstore,hstore)
--> recursed | <(citext,citext) =(citext,citext)
--> united | <(citext,citext) =(citext,citext) >(citext,citext)
--> windowed | #>#(hstore,hstore) <(citext,citext) =(citext,citext) =(hstore,hstore)
