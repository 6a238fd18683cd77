CREATE SCHEMA net;
CREATE ROLE graph_reader;
CREATE TYPE mood AS ENUM ('calm', 'keen');
CREATE TABLE people (id int PRIMARY KEY, name text UNIQUE NOT NULL, born int, mood mood);
CREATE TABLE net."Cities" (country text, code int, name text, PRIMARY KEY (country, code));
CREATE TABLE knows (a int REFERENCES people, b int REFERENCES people, since int, PRIMARY KEY (a, b));
CREATE INDEX ON knows (b);
CREATE TABLE lives (person int PRIMARY KEY REFERENCES people, country text, code int, FOREIGN KEY (country, code) REFERENCES net."Cities");
INSERT INTO people VALUES (1, 'Ada', 1815, 'keen'), (2, 'Bob', 1900, 'calm'), (3, 'Cy', 1950, NULL), (4, 'Di', 1990, 'keen');
INSERT INTO net."Cities" VALUES ('no', 1, 'Oslo'), ('pe', 1, 'Lima');
INSERT INTO knows VALUES (1, 2, 2001), (2, 3, 2002), (3, 1, 2003), (3, 4, 2004), (4, 4, 2005);
INSERT INTO lives VALUES (1, 'no', 1), (2, 'no', 1), (4, 'pe', 1);
CREATE FUNCTION initial(t text) RETURNS text IMMUTABLE RETURN left(t, 1);
CREATE PROPERTY GRAPH net.g
  VERTEX TABLES (people LABEL person LABEL named PROPERTIES (name, initial(name) AS initial), net."Cities" AS city DEFAULT LABEL LABEL named PROPERTIES (name, 'c' AS initial))
  EDGE TABLES (knows SOURCE KEY (a) REFERENCES people (id) DESTINATION KEY (b) REFERENCES people (id), lives SOURCE people DESTINATION city NO PROPERTIES);
COMMENT ON PROPERTY GRAPH net.g IS 'who knows whom';
GRANT SELECT ON PROPERTY GRAPH net.g TO graph_reader;
CREATE PROPERTY GRAPH nothing;
CREATE VIEW routes AS SELECT * FROM GRAPH_TABLE (net.g MATCH p = ANY SHORTEST (a IS person WHERE a.mood = 'keen')-[e IS knows WHERE e.since > 2000]->+(b IS named & !city) COLUMNS (a.name, b.initial, path_length(p) AS hops, array_agg(e.since) AS years));
CREATE MATERIALIZED VIEW neighbors AS SELECT * FROM GRAPH_TABLE (net.g MATCH (a)-[IS lives]->(c)<-[IS lives]-(b), (a)-{1,2}(b) WHERE a.id < b.id COLUMNS (a.name, b.name AS other, c.name AS city)) t;
