-- The schema of the first tutorial: create, fill, join, aggregate, violate.
CREATE TABLE users (id SERIAL PRIMARY KEY, name VARCHAR(100) NOT NULL, email VARCHAR(100) UNIQUE NOT NULL, created_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP);
--> CREATE TABLE
CREATE TABLE orders (id SERIAL PRIMARY KEY, user_id INTEGER REFERENCES users(id), amount DECIMAL(10,2), status VARCHAR(20) DEFAULT 'pending');
--> CREATE TABLE
INSERT INTO users (name, email) VALUES ('Ada', 'ada@example.org'), ('Bo', 'bo@example.org'), ('Cy', 'cy@example.org');
--> INSERT 0 3
INSERT INTO orders (user_id, amount) VALUES (1, 10.5), (1, 20), (2, 7.25);
--> INSERT 0 3
INSERT INTO orders (user_id, amount, status) VALUES (2, 100, 'paid') RETURNING id, user_id, amount, status;
--> id | user_id | amount | status
--> 4 | 2 | 100.00 | paid
--> INSERT 0 1
SELECT id, name, email, created_at IS NOT NULL AS has_date FROM users ORDER BY id;
--> id | name | email | has_date
--> 1 | Ada | ada@example.org | t
--> 2 | Bo | bo@example.org | t
--> 3 | Cy | cy@example.org | t
SELECT * FROM orders ORDER BY id;
--> id | user_id | amount | status
--> 1 | 1 | 10.50 | pending
--> 2 | 1 | 20.00 | pending
--> 3 | 2 | 7.25 | pending
--> 4 | 2 | 100.00 | paid
SELECT u.name, o.amount, o.status FROM users u JOIN orders o ON o.user_id = u.id ORDER BY o.id;
--> name | amount | status
--> Ada | 10.50 | pending
--> Ada | 20.00 | pending
--> Bo | 7.25 | pending
--> Bo | 100.00 | paid
SELECT u.name, count(o.id), sum(o.amount), avg(o.amount), min(o.amount), max(o.amount) FROM users u LEFT JOIN orders o ON o.user_id = u.id GROUP BY u.id ORDER BY u.id;
--> name | count | sum | avg | min | max
--> Ada | 2 | 30.50 | 15.2500000000000000 | 10.50 | 20.00
--> Bo | 2 | 107.25 | 53.6250000000000000 | 7.25 | 100.00
--> Cy | 0 | NULL | NULL | NULL | NULL
SELECT status, count(*) FROM orders GROUP BY status HAVING count(*) > 0 ORDER BY status;
--> status | count
--> paid | 1
--> pending | 3
-- each constraint, violated
INSERT INTO users VALUES (DEFAULT, NULL, 'x@example.org', '2020-01-01');
--> ERROR 23502: null value in column "name" of relation "users" violates not-null constraint
--> DETAIL: Failing row contains (4, null, x@example.org, 2020-01-01 00:00:00).
INSERT INTO users (name, email) VALUES ('Ada again', 'ada@example.org');
--> ERROR 23505: duplicate key value violates unique constraint "users_email_key"
--> DETAIL: Key (email)=(ada@example.org) already exists.
INSERT INTO users (id, name, email) VALUES (1, 'One', 'one@example.org');
--> ERROR 23505: duplicate key value violates unique constraint "users_pkey"
--> DETAIL: Key (id)=(1) already exists.
INSERT INTO users (name, email) VALUES (repeat('x', 101), 'long@example.org');
--> ERROR 22001: value too long for type character varying(100)
INSERT INTO orders (user_id, amount) VALUES (99, 1);
--> ERROR 23503: insert or update on table "orders" violates foreign key constraint "orders_user_id_fkey"
--> DETAIL: Key (user_id)=(99) is not present in table "users".
INSERT INTO orders (user_id, amount) VALUES (1, 123456789.00);
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 10, scale 2 must round to an absolute value less than 10^8.
UPDATE orders SET user_id = 42 WHERE id = 1;
--> ERROR 23503: insert or update on table "orders" violates foreign key constraint "orders_user_id_fkey"
--> DETAIL: Key (user_id)=(42) is not present in table "users".
DELETE FROM users WHERE id = 1;
--> ERROR 23503: update or delete on table "users" violates foreign key constraint "orders_user_id_fkey" on table "orders"
--> DETAIL: Key (id)=(1) is still referenced from table "orders".
DELETE FROM users WHERE id = 3;
--> DELETE 1
SELECT count(*) FROM users;
--> count
--> 2
UPDATE orders SET status = 'shipped', amount = amount * 1.1 WHERE status = 'pending' RETURNING *;
--> id | user_id | amount | status
--> 1 | 1 | 11.55 | shipped
--> 2 | 1 | 22.00 | shipped
--> 3 | 2 | 7.98 | shipped
--> UPDATE 3
BEGIN;
--> BEGIN
DELETE FROM orders;
--> DELETE 4
SELECT count(*) FROM orders;
--> count
--> 0
ROLLBACK;
--> ROLLBACK
SELECT count(*) FROM orders;
--> count
--> 4
\d users
-->                                         Table "public.users"
-->    Column   |            Type             | Collation | Nullable |              Default
--> ------------+-----------------------------+-----------+----------+-----------------------------------
-->  id         | integer                     |           | not null | nextval('users_id_seq'::regclass)
-->  name       | character varying(100)      |           | not null |
-->  email      | character varying(100)      |           | not null |
-->  created_at | timestamp without time zone |           |          | CURRENT_TIMESTAMP
--> Indexes:
-->     "users_pkey" PRIMARY KEY, btree (id)
-->     "users_email_key" UNIQUE CONSTRAINT, btree (email)
--> Referenced by:
-->     TABLE "orders" CONSTRAINT "orders_user_id_fkey" FOREIGN KEY (user_id) REFERENCES users(id)
\d orders
-->                                     Table "public.orders"
-->  Column  |         Type          | Collation | Nullable |              Default
--> ---------+-----------------------+-----------+----------+------------------------------------
-->  id      | integer               |           | not null | nextval('orders_id_seq'::regclass)
-->  user_id | integer               |           |          |
-->  amount  | numeric(10,2)         |           |          |
-->  status  | character varying(20) |           |          | 'pending'::character varying
--> Indexes:
-->     "orders_pkey" PRIMARY KEY, btree (id)
--> Foreign-key constraints:
-->     "orders_user_id_fkey" FOREIGN KEY (user_id) REFERENCES users(id)
\dt
-->          List of relations
-->  Schema |  Name  | Type  |  Owner
--> --------+--------+-------+----------
-->  public | orders | table | postgres
-->  public | users  | table | postgres
--> (2 rows)
\di
-->                   List of relations
-->  Schema |      Name       | Type  |  Owner   | Table
--> --------+-----------------+-------+----------+--------
-->  public | orders_pkey     | index | postgres | orders
-->  public | users_email_key | index | postgres | users
-->  public | users_pkey      | index | postgres | users
--> (3 rows)
\ds
-->               List of relations
-->  Schema |     Name      |   Type   |  Owner
--> --------+---------------+----------+----------
-->  public | orders_id_seq | sequence | postgres
-->  public | users_id_seq  | sequence | postgres
--> (2 rows)
DROP TABLE users;
--> ERROR 2BP01: cannot drop table users because other objects depend on it
--> DETAIL: constraint orders_user_id_fkey on table orders depends on table users
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE orders, users;
--> DROP TABLE
\dt
--> Did not find any relations.
