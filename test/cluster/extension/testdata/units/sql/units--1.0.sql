\echo This file is for CREATE EXTENSION. \quit
CREATE TABLE lengths (id serial, name citext PRIMARY KEY, meters numeric, standard bool DEFAULT false);
INSERT INTO lengths (name, meters, standard) VALUES ('foot', 0.3048, true);
SELECT pg_extension_config_dump('lengths', 'WHERE NOT standard'), pg_extension_config_dump('lengths_id_seq', '');
GRANT SELECT ON lengths TO PUBLIC;
CREATE DOMAIN amount AS numeric CHECK (VALUE >= 0);
