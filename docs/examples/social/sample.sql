INSERT INTO social.users SELECT n, 'user' || n FROM generate_series(1, 500) n;

-- Each user follows some neighbors and one distant user, which makes a small world.
INSERT INTO social.follows
SELECT DISTINCT n, other % 500 + 1
FROM generate_series(1, 500) n, unnest(ARRAY[n, n + 1, n + 2, n + 4, n * 37]) other
WHERE other % 500 + 1 <> n;
