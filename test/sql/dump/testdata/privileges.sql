-- Owners and grants of every kind of object.
CREATE ROLE keeper LOGIN CREATEDB;
CREATE ROLE "Guest ""of"" honor";
CREATE ROLE readers;
GRANT readers TO "Guest ""of"" honor";
COMMENT ON ROLE readers IS 'a group';

CREATE SCHEMA vault AUTHORIZATION keeper;
GRANT USAGE ON SCHEMA vault TO readers, "Guest ""of"" honor";
GRANT CREATE ON SCHEMA public TO keeper;
REVOKE USAGE ON SCHEMA public FROM PUBLIC;

CREATE TABLE vault.secrets (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, secret text);
INSERT INTO vault.secrets (secret) VALUES ('x');
CREATE VIEW vault.numbers AS SELECT id FROM vault.secrets;
CREATE MATERIALIZED VIEW vault.counted AS SELECT count(*) FROM vault.secrets;
CREATE SEQUENCE vault.counter;
CREATE TYPE vault.level AS ENUM ('low');
CREATE TYPE vault.pair AS (a int);
CREATE DOMAIN vault.word AS text;
CREATE FUNCTION vault.one(int) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE STATISTICS vault.stays ON id, n FROM vault.secrets;
CREATE STATISTICS vault.moves ON id, secret FROM vault.secrets;

ALTER STATISTICS vault.moves OWNER TO readers;
ALTER TABLE vault.secrets OWNER TO keeper;
ALTER VIEW vault.numbers OWNER TO "Guest ""of"" honor";
ALTER MATERIALIZED VIEW vault.counted OWNER TO keeper;
ALTER SEQUENCE vault.counter OWNER TO keeper;
ALTER TYPE vault.level OWNER TO keeper;
ALTER TYPE vault.pair OWNER TO keeper;
ALTER DOMAIN vault.word OWNER TO keeper;
ALTER FUNCTION vault.one(int) OWNER TO keeper;

GRANT SELECT ON ALL TABLES IN SCHEMA vault TO readers;
GRANT INSERT, UPDATE ON vault.secrets TO "Guest ""of"" honor" WITH GRANT OPTION;
REVOKE TRUNCATE ON vault.secrets FROM keeper;
GRANT ALL ON vault.numbers TO PUBLIC;
GRANT USAGE ON ALL SEQUENCES IN SCHEMA vault TO readers;
REVOKE USAGE ON TYPE vault.level FROM PUBLIC;
GRANT USAGE ON TYPE vault.level, vault.pair TO readers;
GRANT USAGE ON DOMAIN vault.word TO readers WITH GRANT OPTION;

-- A grant by another role than the owner is restored in that role's name. The role owns the schema, because
-- pg_restore --jobs may restore the privileges on a table before those on its schema.
CREATE SCHEMA lodge AUTHORIZATION "Guest ""of"" honor";
CREATE TABLE lodge.book (entry text);
GRANT INSERT ON lodge.book TO "Guest ""of"" honor" WITH GRANT OPTION;
SET ROLE "Guest ""of"" honor";
GRANT INSERT ON lodge.book TO readers;
RESET ROLE;
