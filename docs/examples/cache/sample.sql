-- One of these expires each second.
INSERT INTO cache.strings
SELECT 'page:' || n, '<h1>Page ' || n || '</h1>', now() + n * interval '1 second' FROM generate_series(1, 1000) n;

INSERT INTO cache.hashes
SELECT 'session:' || n, field, value, now() + interval '1 day'
FROM generate_series(1, 100) n, LATERAL (VALUES ('user', 'user' || n), ('theme', 'dark')) fields (field, value);
