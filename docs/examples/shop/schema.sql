CREATE SCHEMA shop;

-- All amounts of money are in cents.
CREATE TABLE shop.users (
    id      uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    email   text NOT NULL UNIQUE CHECK (email LIKE '%_@_%'),
    balance bigint NOT NULL CONSTRAINT enough_money CHECK (balance >= 0)
);

CREATE TABLE shop.products (
    sku   text PRIMARY KEY,
    price bigint NOT NULL CHECK (price > 0),
    stock int NOT NULL CONSTRAINT enough_stock CHECK (stock >= 0)
);

-- The client chooses an order's ID, which makes it an idempotency key.
CREATE TABLE shop.orders (
    id        uuid PRIMARY KEY,
    user_id   uuid NOT NULL REFERENCES shop.users,
    placed_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX orders_by_user ON shop.orders (user_id, placed_at DESC);

CREATE TABLE shop.order_items (
    order_id uuid REFERENCES shop.orders ON DELETE CASCADE,
    sku      text REFERENCES shop.products,
    quantity int NOT NULL CHECK (quantity > 0),
    price    bigint NOT NULL, -- of one unit, at the time of the order
    PRIMARY KEY (order_id, sku)
);
