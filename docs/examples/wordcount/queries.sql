-- The most common words.
SELECT * FROM wordcount.counts ORDER BY occurrences DESC LIMIT 10;

-- Each node splits and counts the lines of the ranges whose leases it holds. The plan says "Distributed" once the
-- leases have spread, which takes about ten seconds.
EXPLAIN ANALYZE SELECT * FROM wordcount.counts;

SELECT start_key, leaseholder FROM cairn.ranges WHERE 'postgres.wordcount.lines' = ANY (tables);
