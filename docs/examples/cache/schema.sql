CREATE SCHEMA cache;

-- With a TTL of zero, each row expires at its own time. It never expires if that is null.
CREATE TABLE cache.strings (
    key        text PRIMARY KEY,
    value      text NOT NULL,
    expires_at timestamptz
) WITH (ttl = '0', ttl_column = expires_at, ttl_job_interval = '1 minute');

-- The fields of a hash are adjacent, so one scan reads all of them.
CREATE TABLE cache.hashes (
    key        text,
    field      text,
    value      text NOT NULL,
    expires_at timestamptz,
    PRIMARY KEY (key, field)
) WITH (ttl = '0', ttl_column = expires_at, ttl_job_interval = '1 minute');
