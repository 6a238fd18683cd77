CREATE TABLE forums (id bigserial PRIMARY KEY, name text NOT NULL, posts int NOT NULL DEFAULT 0);
CREATE TABLE members (id bigserial PRIMARY KEY, login text NOT NULL UNIQUE, points int NOT NULL DEFAULT 0);
CREATE TABLE topics (id bigserial PRIMARY KEY, forum bigint NOT NULL REFERENCES forums, title text NOT NULL);
CREATE TABLE posts (id bigserial PRIMARY KEY, topic bigint NOT NULL REFERENCES topics ON DELETE CASCADE,
  author bigint NOT NULL REFERENCES members, body text);
CREATE TABLE mails (id bigserial PRIMARY KEY, member bigint NOT NULL, is_sent bool NOT NULL DEFAULT false);
CREATE INDEX ON topics (forum);
CREATE INDEX ON posts (topic);
CREATE INDEX ON mails (id) WHERE NOT is_sent;
INSERT INTO forums (name) SELECT 'forum ' || i FROM generate_series(1, 400) i;
INSERT INTO members (login) SELECT 'member ' || i FROM generate_series(1, 1000) i;
INSERT INTO topics (forum, title) SELECT 1 + i % 400, 'topic ' || i FROM generate_series(1, 2000) i;
INSERT INTO posts (topic, author) SELECT 1 + i % 2000, 1 + i % 1000 FROM generate_series(1, 6000) i;
INSERT INTO mails (member) SELECT i FROM generate_series(1, 1000) i;
CREATE FUNCTION reply(to_topic bigint, by_member bigint) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE post bigint; other bigint;
BEGIN
  INSERT INTO posts (topic, author) VALUES (to_topic, by_member) RETURNING id INTO post;
  UPDATE members SET points = points + 1 WHERE id = by_member;
  UPDATE forums SET posts = posts + 1 WHERE id = (SELECT forum FROM topics WHERE id = to_topic);
  FOR other IN SELECT DISTINCT author FROM posts WHERE topic = to_topic LOOP
    INSERT INTO mails (member) VALUES (other);
  END LOOP;
  RETURN post;
END $$;
ANALYZE;
