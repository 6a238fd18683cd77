-- LISTEN and UNLISTEN take effect at commit, and channels are listed in the order in which they were added.
LISTEN orders;
LISTEN "Invoices";
LISTEN orders;
SELECT pg_listening_channels();
BEGIN;
UNLISTEN orders;
LISTEN refunds;
SAVEPOINT s;
UNLISTEN *;
ROLLBACK TO s;
SELECT pg_listening_channels();
COMMIT;
SELECT pg_listening_channels();
BEGIN READ ONLY;
LISTEN returns;
NOTIFY elsewhere, 'from a read-only transaction';
COMMIT;
SELECT * FROM pg_listening_channels();
UNLISTEN unknown;
DISCARD ALL;
SELECT count(*) FROM pg_listening_channels();

-- The limits count bytes.
SELECT pg_notify(repeat('c', 63), repeat('p', 7999));
SELECT pg_notify(repeat('é', 32), 'p');
SELECT pg_notify('c', repeat('é', 4000));
SELECT pg_notify(lower(NULL), 'p');
SELECT pg_notify('c', lower(NULL)) IS NULL;
