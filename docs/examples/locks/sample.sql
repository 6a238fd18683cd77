-- The holder of token 3 has paused until its lease expired, so it has no invoice.
INSERT INTO locks.leases VALUES ('sample', 5, gen_random_uuid(), now() + interval '1 minute');
INSERT INTO locks.ledgers VALUES ('sample', 5);
INSERT INTO locks.invoices VALUES ('sample', 1, 1), ('sample', 2, 2), ('sample', 4, 3);
