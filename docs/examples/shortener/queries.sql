-- The links that expire next.
SELECT code, url, expires_at FROM shortener.links ORDER BY expires_at LIMIT 3;

-- Shortening a known URL returns its code and extends its life.
INSERT INTO shortener.links
VALUES ('NEWCODE2', sha256('https://example.org/articles/7'), 'https://example.org/articles/7', now() + '30 days')
ON CONFLICT (url_hash) DO UPDATE SET expires_at = excluded.expires_at RETURNING code, expires_at;

-- The links are spread over the ranges. The last one also holds the index of the hashes.
SELECT start_key, leaseholder, live_bytes FROM cairn.ranges WHERE 'postgres.shortener.links' = ANY (tables);
