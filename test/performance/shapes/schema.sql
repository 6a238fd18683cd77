-- The schema of an issue tracker and a shop, with the indexes that an ORM's migrations would create.
CREATE TABLE orgs (id serial PRIMARY KEY, name text NOT NULL, plan text NOT NULL);
INSERT INTO orgs (name, plan) SELECT 'org' || i, (ARRAY['free', 'pro', 'team'])[1 + i % 3] FROM generate_series(1, 200) i;

CREATE TABLE users (id bigserial PRIMARY KEY, org_id int NOT NULL, email varchar(255) NOT NULL, name text,
    active bool NOT NULL DEFAULT true, score numeric(10, 2), born date, deleted_at timestamp, created_at timestamp NOT NULL);
INSERT INTO users (org_id, email, name, active, score, born, deleted_at, created_at)
SELECT 1 + i % 200, 'user' || i || '@example.com', 'Name ' || md5(i::text), i % 10 > 0, i * 37 % 10000 / 10.0,
    date '1960-01-01' + i * 7 % 15000, CASE WHEN i % 50 = 0 THEN timestamp '2024-06-01' END,
    timestamp '2023-01-01' + i * interval '20 min'
FROM generate_series(1, 20000) i;
CREATE UNIQUE INDEX ON users (email);
CREATE INDEX ON users (lower(email));
CREATE INDEX ON users (org_id);
CREATE INDEX ON users (born);
CREATE INDEX ON users (score);
CREATE INDEX ON users (created_at);
CREATE INDEX ON users (deleted_at);
ALTER TABLE users ADD FOREIGN KEY (org_id) REFERENCES orgs;

CREATE TABLE projects (id bigserial PRIMARY KEY, org_id int NOT NULL, name text NOT NULL, archived bool NOT NULL);
INSERT INTO projects (org_id, name, archived) SELECT 1 + i % 200, 'project' || i, i % 7 = 0 FROM generate_series(1, 1000) i;
CREATE INDEX ON projects (org_id);

CREATE TABLE issues (id bigserial PRIMARY KEY, project_id bigint NOT NULL, author_id bigint NOT NULL, assignee_id bigint,
    title text NOT NULL, body text, state text NOT NULL, priority smallint NOT NULL, tags text[], fields jsonb,
    created_at timestamptz NOT NULL, updated_at timestamptz NOT NULL);
INSERT INTO issues (project_id, author_id, assignee_id, title, body, state, priority, tags, fields, created_at, updated_at)
SELECT 1 + i * 13 % 1000, 1 + i * 7 % 20000, CASE WHEN i % 3 > 0 THEN 1 + i * 11 % 5000 END, 'Issue ' || md5(i::text),
    repeat('text ', 20 + i % 30), CASE WHEN i % 100 = 0 THEN 'blocked' WHEN i % 5 = 0 THEN 'open' ELSE 'closed' END, i % 4,
    ARRAY['t' || i % 500, 'u' || i % 7], jsonb_build_object('customer', i % 3000, 'kind', 'k' || i % 5),
    timestamptz '2024-01-01 00:00Z' + i * interval '5 min', timestamptz '2024-01-01 00:00Z' + i * 17 % 60000 * interval '6 min'
FROM generate_series(1, 60000) i;
CREATE INDEX ON issues (project_id, created_at);
CREATE INDEX ON issues (author_id);
CREATE INDEX ON issues (assignee_id);
CREATE INDEX ON issues (created_at);
CREATE INDEX ON issues (updated_at DESC, id DESC);
CREATE INDEX ON issues (priority, id) WHERE state = 'open';
CREATE INDEX ON issues USING gin (tags);
CREATE INDEX ON issues USING gin (fields jsonb_path_ops);
ALTER TABLE issues ADD FOREIGN KEY (project_id) REFERENCES projects, ADD FOREIGN KEY (author_id) REFERENCES users;

CREATE TABLE comments (id bigserial PRIMARY KEY, issue_id bigint NOT NULL, user_id bigint NOT NULL, body text NOT NULL,
    created_at timestamptz NOT NULL);
INSERT INTO comments (issue_id, user_id, body, created_at)
SELECT 1 + i * 7 % 40000, 1 + i * 3 % 20000, 'Comment ' || md5(i::text), timestamptz '2024-01-01 00:00Z' + i * interval '3 min'
FROM generate_series(1, 100000) i;
CREATE INDEX ON comments (issue_id);
CREATE INDEX ON comments (user_id, created_at);
ALTER TABLE comments ADD FOREIGN KEY (issue_id) REFERENCES issues ON DELETE CASCADE;

CREATE TABLE labels (id serial PRIMARY KEY, name text NOT NULL UNIQUE);
INSERT INTO labels (name) SELECT 'label' || i FROM generate_series(1, 300) i;
CREATE TABLE issue_labels (issue_id bigint, label_id int, PRIMARY KEY (issue_id, label_id));
INSERT INTO issue_labels SELECT i, 1 + (i * 31 + j * 7) % 300 FROM generate_series(1, 40000) i, generate_series(1, 2) j;
CREATE INDEX ON issue_labels (label_id);

CREATE TABLE categories (id int PRIMARY KEY, parent_id int, name text NOT NULL);
INSERT INTO categories SELECT i, nullif(i / 4, 0), 'category' || i FROM generate_series(1, 5000) i;
CREATE INDEX ON categories (parent_id);

CREATE TABLE products (id int PRIMARY KEY, category_id int NOT NULL, sku text NOT NULL UNIQUE, price numeric(10, 2) NOT NULL,
    stock int NOT NULL);
INSERT INTO products SELECT i, 1 + i % 500, 'SKU-' || i, 1 + i * 97 % 50000 / 100.0, 1000 FROM generate_series(1, 5000) i;
CREATE INDEX ON products (category_id, price);

CREATE TABLE orders (id bigint PRIMARY KEY, user_id bigint NOT NULL, status text NOT NULL, total numeric(12, 2) NOT NULL,
    day date NOT NULL, placed_at timestamptz NOT NULL);
INSERT INTO orders SELECT i, 1 + i * 7 % 10000, CASE WHEN i % 200 = 0 THEN 'pending' WHEN i % 20 = 0 THEN 'refunded' ELSE 'paid' END,
    i * 131 % 100000 / 100.0, date '2024-01-01' + i / 150, timestamptz '2024-01-01 00:00Z' + i * interval '576 s'
FROM generate_series(1, 50000) i;
CREATE INDEX ON orders (user_id, placed_at DESC);
CREATE INDEX ON orders (status, placed_at);
CREATE INDEX ON orders (day);
CREATE INDEX ON orders (placed_at);

CREATE TABLE order_items (order_id bigint, line int, product_id int NOT NULL, quantity int NOT NULL, PRIMARY KEY (order_id, line));
INSERT INTO order_items SELECT i, j, 1 + (i * 17 + j * 101) % 5000, 1 + i % 4 FROM generate_series(1, 50000) i, generate_series(1, 2) j;
CREATE INDEX ON order_items (product_id);

CREATE TABLE sessions (id uuid PRIMARY KEY, user_id bigint NOT NULL, data jsonb, expires_at timestamptz NOT NULL);
INSERT INTO sessions SELECT md5(i::text)::uuid, i, '{}', timestamptz '2090-01-01 00:00Z' + i * interval '1 min' FROM generate_series(1, 20000) i;
CREATE INDEX ON sessions (expires_at);
CREATE INDEX ON sessions (user_id);

CREATE TABLE counters (name text PRIMARY KEY, value bigint NOT NULL);
CREATE TABLE audit (id bigserial PRIMARY KEY, user_id bigint NOT NULL, action text NOT NULL, at timestamptz NOT NULL DEFAULT now());
INSERT INTO audit (user_id, action) SELECT i, 'login' FROM generate_series(1, 20000) i;
CREATE INDEX ON audit (user_id);
CREATE TABLE scratch (id bigint PRIMARY KEY, a int NOT NULL, note text);
CREATE INDEX ON scratch (a);

CREATE VIEW activity AS
    SELECT 'issue' AS kind, id, author_id AS user_id, created_at FROM issues
    UNION ALL SELECT 'order', id, user_id, placed_at FROM orders;
CREATE VIEW project_sizes AS SELECT project_id, count(*) AS issues FROM issues GROUP BY project_id;

VACUUM ANALYZE;
