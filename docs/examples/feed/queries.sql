-- Listen as user1, and post as someone whom user1 follows.
LISTEN feed_user1;

INSERT INTO feed.posts (id, author, body) VALUES (gen_random_uuid(), 'user2', 'Hello');

-- One page of a timeline. For the next page, replace 1000 with the last position of this one.
SELECT t.position, p.author, p.body FROM feed.timelines t JOIN feed.posts p ON p.id = t.post
WHERE t.reader = 'user1' AND t.position < 1000 ORDER BY t.position DESC LIMIT 5;
