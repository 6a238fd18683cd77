CREATE SCHEMA shortener;

-- Both keys are random, so inserts are spread evenly over both indexes. URLs themselves would make a poor key: they
-- can be long, and those of one site are adjacent.
CREATE TABLE shortener.links (
    code       text PRIMARY KEY,
    url_hash   bytea NOT NULL UNIQUE, -- SHA-256
    url        text NOT NULL,
    expires_at timestamptz NOT NULL
) WITH (ttl = '0', ttl_column = expires_at);

-- Cairn splits ranges as they grow or get busy. Because the distribution of the codes is known, the table can also
-- have four equal ranges from the start.
ALTER TABLE shortener.links SPLIT AT VALUES ('C'), ('K'), ('S');
