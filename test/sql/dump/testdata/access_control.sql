-- Role attributes and settings, privileges on columns and functions, default privileges, and row-level security.
CREATE ROLE tenant LOGIN BYPASSRLS CONNECTION LIMIT 7 VALID UNTIL '2090-01-01 00:00:00+00';
CREATE ROLE clerks ADMIN tenant;
GRANT pg_monitor TO clerks;
ALTER ROLE tenant SET statement_timeout = '5s';
ALTER ROLE tenant SET search_path = "$user", "Odd schema";
ALTER ROLE tenant IN DATABASE access_control SET work_mem = '8MB';
ALTER DATABASE access_control SET lock_timeout = '1min';
ALTER DATABASE access_control CONNECTION LIMIT 50;

CREATE SCHEMA office;
CREATE TABLE office.early (id int);
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
ALTER DEFAULT PRIVILEGES IN SCHEMA office GRANT SELECT ON TABLES TO clerks;
ALTER DEFAULT PRIVILEGES FOR ROLE tenant GRANT USAGE ON SEQUENCES TO clerks WITH GRANT OPTION;

CREATE TYPE office.state AS ENUM ('draft', 'sent');
CREATE TABLE office.desks (clerk name, region int);
CREATE TABLE office.letters (id int PRIMARY KEY, region int, state office.state, body text);
INSERT INTO office.letters VALUES (1, 1, 'draft', 'x'), (2, 2, 'sent', 'y');
GRANT SELECT (id, region), UPDATE (body) ON office.letters TO tenant;
CREATE FUNCTION office.two() RETURNS int LANGUAGE sql AS 'SELECT 2';
GRANT EXECUTE ON FUNCTION office.two() TO clerks;
CREATE VIEW office.sent WITH (security_barrier) AS SELECT id FROM office.letters WHERE state = 'sent' WITH CHECK OPTION;
CREATE VIEW office.own WITH (security_invoker = on) AS SELECT id FROM office.letters;
GRANT SELECT (id) ON office.own TO tenant;

ALTER TABLE office.letters ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY by_region ON office.letters TO clerks
  USING (EXISTS (SELECT FROM office.desks WHERE desks.region = letters.region AND clerk = current_user));
CREATE POLICY drafts ON office.letters AS RESTRICTIVE FOR UPDATE USING (state = 'draft') WITH CHECK (body <> '');
ALTER TABLE office.letters RENAME TO mail;
CREATE POLICY newest ON office.mail FOR INSERT WITH CHECK (id > (SELECT max(id) FROM office.mail));
