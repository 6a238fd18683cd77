-- Take over a lease. This returns no row during the first minute, and a higher token afterwards.
UPDATE locks.leases SET token = token + 1, holder = gen_random_uuid(), expires_at = now() + interval '10 seconds'
WHERE name = 'sample' AND expires_at <= now() RETURNING token;

-- The paused holder of token 3 wakes up. The fence lets it insert no row.
INSERT INTO locks.invoices SELECT name, 3, 3 FROM locks.ledgers WHERE name = 'sample' AND fence = 3;

-- Take an advisory lock, and then try the same through another node.
SELECT pg_try_advisory_lock(hashtextextended('sample', 0));
