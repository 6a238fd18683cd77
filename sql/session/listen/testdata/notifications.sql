-- LISTEN and UNLISTEN take effect at commit, and channels are listed in the order in which they were added.
LISTEN orders;
--> LISTEN
LISTEN "Invoices";
--> LISTEN
LISTEN orders;
--> LISTEN
SELECT pg_listening_channels();
--> pg_listening_channels
--> orders
--> Invoices
BEGIN;
--> BEGIN
UNLISTEN orders;
--> UNLISTEN
LISTEN refunds;
--> LISTEN
SAVEPOINT s;
--> SAVEPOINT
UNLISTEN *;
--> UNLISTEN
ROLLBACK TO s;
--> ROLLBACK
SELECT pg_listening_channels();
--> pg_listening_channels
--> orders
--> Invoices
COMMIT;
--> COMMIT
SELECT pg_listening_channels();
--> pg_listening_channels
--> Invoices
--> refunds
BEGIN READ ONLY;
--> BEGIN
LISTEN returns;
--> LISTEN
NOTIFY elsewhere, 'from a read-only transaction';
--> NOTIFY
COMMIT;
--> COMMIT
SELECT * FROM pg_listening_channels();
--> pg_listening_channels
--> Invoices
--> refunds
--> returns
UNLISTEN unknown;
--> UNLISTEN
DISCARD ALL;
--> DISCARD ALL
SELECT count(*) FROM pg_listening_channels();
--> count
--> 0

-- The limits count bytes.
SELECT pg_notify(repeat('c', 63), repeat('p', 7999));
--> pg_notify
--> ""
SELECT pg_notify(repeat('é', 32), 'p');
--> ERROR 22023: channel name too long
SELECT pg_notify('c', repeat('é', 4000));
--> ERROR 22023: payload string too long
SELECT pg_notify(lower(NULL), 'p');
--> ERROR 22023: channel name cannot be empty
SELECT pg_notify('c', lower(NULL)) IS NULL;
--> ?column?
--> f
