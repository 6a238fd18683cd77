CREATE SCHEMA locks;

-- The lock service. Rows are never deleted, so the tokens of a lock only grow.
CREATE TABLE locks.leases (
    name       text PRIMARY KEY,
    token      bigint NOT NULL,
    holder     uuid NOT NULL, -- identifies one acquisition
    expires_at timestamptz NOT NULL
);

-- Advisory locks need no table, but they draw their fencing tokens from this one.
CREATE TABLE locks.advisory_tokens (
    name  text PRIMARY KEY,
    token bigint NOT NULL
);

-- The protected resource: ledgers of consecutively numbered invoices. They stand for another system, and so share no
-- transaction with the tables above. A ledger remembers the highest token that it has seen.
CREATE TABLE locks.ledgers (
    name  text PRIMARY KEY,
    fence bigint NOT NULL
);

-- The number is deliberately not unique. Only the lock and the fence prevent duplicates.
CREATE TABLE locks.invoices (
    ledger text REFERENCES locks.ledgers,
    token  bigint,
    number bigint NOT NULL,
    PRIMARY KEY (ledger, token)
);
