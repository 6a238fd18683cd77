-- The three nearest cafes. The longitude comes first.
SELECT id, round(ST_Distance(location, 'POINT(-9.14 38.72)')) AS meters FROM places.places WHERE kind = 'cafe'
ORDER BY location <-> 'POINT(-9.14 38.72)' LIMIT 3;

-- Everything within 150 meters, as GeoJSON for a map.
SELECT ST_AsGeoJSON(p.*) FROM places.places p WHERE ST_DWithin(location, 'POINT(-9.14 38.72)', 150);

EXPLAIN SELECT id FROM places.places WHERE ST_DWithin(location, 'POINT(-9.14 38.72)', 150);
