CREATE SCHEMA social;

CREATE TABLE social.users (
    id   bigint PRIMARY KEY,
    name text NOT NULL
);

-- The primary key finds the edges that leave a user, and the index finds those that arrive.
CREATE TABLE social.follows (
    follower bigint REFERENCES social.users,
    followee bigint REFERENCES social.users,
    PRIMARY KEY (follower, followee),
    CHECK (follower <> followee)
);
CREATE INDEX followers ON social.follows (followee, follower);

-- The graph stores nothing. It describes how the tables are connected.
CREATE PROPERTY GRAPH social.network
    VERTEX TABLES (social.users LABEL person)
    EDGE TABLES (
        social.follows SOURCE KEY (follower) REFERENCES users (id) DESTINATION KEY (followee) REFERENCES users (id)
    );
