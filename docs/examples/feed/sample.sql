INSERT INTO feed.users SELECT 'user' || n FROM generate_series(1, 100) n;

-- Each user follows the next five.
INSERT INTO feed.follows
SELECT 'user' || (n + step) % 100 + 1, 'user' || n FROM generate_series(1, 100) n, generate_series(0, 4) step;

INSERT INTO feed.posts (id, author, body)
SELECT gen_random_uuid(), 'user' || n % 100 + 1, 'Sample post ' || n FROM generate_series(1, 200) n;
