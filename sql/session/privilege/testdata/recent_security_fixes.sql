-- Not in postgres: the output is that of PostgreSQL 17.12. Version 17.10 still allows all of this.
\set VERBOSITY terse
CREATE ROLE guest;
--> CREATE ROLE
GRANT CREATE ON SCHEMA public TO PUBLIC;
--> GRANT
CREATE TABLE secrets (id int PRIMARY KEY, level int);
--> CREATE TABLE
INSERT INTO secrets VALUES (1, 5);
--> INSERT 0 1
GRANT ALL ON secrets TO PUBLIC;
--> GRANT
ALTER TABLE secrets ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY everyone ON secrets USING (true);
--> CREATE POLICY
CREATE POLICY low ON secrets AS RESTRICTIVE TO guest USING (level = 0);
--> CREATE POLICY
CREATE DOMAIN private AS int;
--> CREATE DOMAIN
REVOKE USAGE ON TYPE private FROM PUBLIC;
--> REVOKE
SET SESSION AUTHORIZATION guest;
--> SET

-- A role cannot remove itself from a policy.
DROP OWNED BY guest;
--> WARNING: role "guest" could not be removed from policy "low" for table "secrets"
--> DROP OWNED
TABLE secrets;
--> id | level

-- An upsert does not reveal whether a hidden row satisfies a condition.
INSERT INTO secrets VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET level = 0 WHERE secrets.level = 4;
--> ERROR 42501: new row violates row-level security policy "low" (USING expression) for table "secrets"

-- A stored expression needs USAGE on its types.
CREATE TABLE t (a int CHECK (a::private > 0));
--> ERROR 42501: permission denied for type private
CREATE VIEW v AS SELECT 1::private + 1;
--> ERROR 42501: permission denied for type private
