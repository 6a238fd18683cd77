INSERT INTO shortener.links
SELECT code, sha256(convert_to(url, 'UTF8')), url, now() + n * interval '1 minute'
FROM generate_series(1, 1000) n, concat('https://example.org/articles/', n) url, LATERAL (
    SELECT string_agg(substr('ABCDEFGHIJKLMNOPQRSTUVWXYZ234567', get_byte(sha256(n::text::bytea), i) % 32 + 1, 1), '')
    FROM generate_series(0, 7) i
) codes (code);
