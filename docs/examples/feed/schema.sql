CREATE SCHEMA feed;

CREATE TABLE feed.users (
    name          text PRIMARY KEY CHECK (octet_length(name) <= 50), -- It is part of the name of a channel.
    last_position bigint NOT NULL DEFAULT 0 -- of the user's timeline
);

CREATE TABLE feed.follows (
    author text REFERENCES feed.users,
    reader text REFERENCES feed.users,
    PRIMARY KEY (author, reader)
);

-- The client chooses a post's ID, which makes it an idempotency key.
CREATE TABLE feed.posts (
    id        uuid PRIMARY KEY,
    author    text NOT NULL REFERENCES feed.users,
    body      text NOT NULL,
    posted_at timestamptz NOT NULL DEFAULT now()
);

-- The positions of one reader are 1, 2, 3 and so on, in commit order. Timestamps and sequences are drawn before the
-- commit, so an entry could later appear behind a position that the reader has already passed.
CREATE TABLE feed.timelines (
    reader   text,
    position bigint,
    post     uuid NOT NULL REFERENCES feed.posts,
    PRIMARY KEY (reader, position)
);

CREATE FUNCTION feed.fan_out() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    WITH readers AS (
        UPDATE feed.users SET last_position = last_position + 1
        WHERE name IN (SELECT reader FROM feed.follows WHERE author = NEW.author)
        RETURNING name, last_position
    )
    INSERT INTO feed.timelines SELECT name, last_position, NEW.id FROM readers;

    PERFORM pg_notify('feed_' || reader, '') FROM feed.follows WHERE author = NEW.author;
    RETURN NULL;
END $$;

CREATE TRIGGER fan_out AFTER INSERT ON feed.posts FOR EACH ROW EXECUTE FUNCTION feed.fan_out();
