-- Whom do the people follow whom user 1 follows?
SELECT name, count(*) AS paths FROM GRAPH_TABLE (social.network
    MATCH (me IS person WHERE me.id = 1)-[IS follows]->(friend)-[IS follows]->(other)
    COLUMNS (other.name AS name))
GROUP BY name ORDER BY paths DESC, name LIMIT 5;

-- How many steps lead from user 1 to user 250?
SELECT hops FROM GRAPH_TABLE (social.network
    MATCH p = ANY SHORTEST (a IS person WHERE a.id = 1)-[IS follows]->{1,6}(b IS person WHERE b.id = 250)
    COLUMNS (path_length(p) AS hops));
