-- Run this twice. One entry expires each second.
SELECT count(*), min(expires_at) - now() AS next_expiry FROM cache.strings;

-- All fields of one hash.
SELECT field, value FROM cache.hashes WHERE key = 'session:7';

-- The job that deletes the expired rows.
SELECT relation, status, finished, rows_deleted FROM cairn.ttl_tables;
