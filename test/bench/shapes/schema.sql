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

-- The schema of a blog with followers, messages, sensor readings and a job queue.
CREATE TABLE tenants (id uuid PRIMARY KEY, slug text UNIQUE NOT NULL, settings jsonb);
INSERT INTO tenants SELECT md5('t'||i)::uuid, 'tenant'||i, jsonb_build_object('tier', i%3) FROM generate_series(1,50) i;

CREATE TABLE accounts (id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, tenant_id uuid NOT NULL,
    username varchar(150) NOT NULL UNIQUE, email varchar(254) NOT NULL, first_name varchar(100), last_name varchar(100),
    is_staff bool NOT NULL, profile jsonb, last_login timestamptz, deleted_at timestamptz);
INSERT INTO accounts (tenant_id, username, email, first_name, last_name, is_staff, profile, last_login, deleted_at)
    SELECT md5('t'||1+i%50)::uuid, 'name'||i, 'Mail'||i||'@d'||i%40||'.org', 'F'||i%700, 'L'||substr(md5(i::text),1,4),
    i%400=0, jsonb_build_object('country','c'||i%60,'ext','x'||i,'age',i%70), CASE
    WHEN i%4>0 THEN timestamptz '2024-01-01'+i*31%20000*interval '10 min' END, CASE
    WHEN i%30=0 THEN timestamptz '2024-05-01' END FROM generate_series(1,20000) i;
CREATE INDEX ON accounts (tenant_id);
CREATE UNIQUE INDEX ON accounts (lower(email)) WHERE deleted_at IS NULL;
CREATE INDEX ON accounts (upper(username));
CREATE INDEX ON accounts ((profile->>'ext'));
CREATE INDEX ON accounts (last_name, first_name);
CREATE INDEX ON accounts (last_login);
CREATE INDEX ON accounts (lower(last_name));
CREATE INDEX ON accounts (username varchar_pattern_ops);

CREATE TABLE posts (id bigserial PRIMARY KEY, tenant_id uuid NOT NULL, author_id int NOT NULL, slug text NOT NULL,
    title text NOT NULL, body text, status text NOT NULL, views int NOT NULL, published_at timestamptz,
    created_at timestamptz NOT NULL, UNIQUE (tenant_id, slug));
INSERT INTO posts (tenant_id, author_id, slug, title, body, status, views, published_at, created_at)
    SELECT md5('t'||1+i%50)::uuid, 1+i*17%8000, 'slug'||i, 'Title '||md5(i::text), repeat('lorem ',30), CASE
    WHEN i%10=0 THEN 'draft' ELSE 'published' END, i*7919%10000, CASE
    WHEN i%10>0 THEN timestamptz '2024-01-02'+i*interval '7 min' END, timestamptz '2024-01-01'+i*interval '7 min'
    FROM generate_series(1,50000) i;
CREATE INDEX ON posts (author_id);
CREATE INDEX ON posts (tenant_id, created_at DESC, id DESC);
CREATE INDEX ON posts (published_at);
CREATE INDEX ON posts (status);
CREATE INDEX ON posts (coalesce(published_at, created_at));
ALTER TABLE posts ADD FOREIGN KEY (author_id) REFERENCES accounts;

CREATE TABLE likes (id bigserial PRIMARY KEY, post_id bigint NOT NULL, account_id int NOT NULL,
    created_at timestamptz NOT NULL DEFAULT now(), UNIQUE (post_id, account_id));
INSERT INTO likes (post_id, account_id, created_at) SELECT 1+i*3%30011, 1+i*11%20000,
    timestamptz '2024-01-01'+i*interval '1 min' FROM generate_series(1,90000) i;
CREATE INDEX ON likes (account_id);
ALTER TABLE likes ADD FOREIGN KEY (post_id) REFERENCES posts ON DELETE CASCADE;

CREATE TABLE follows (follower_id int, followee_id int, PRIMARY KEY (follower_id, followee_id));
INSERT INTO follows SELECT i, 1+(i*37+j*211)%8000 FROM generate_series(1,2000) i, generate_series(1,30) j;
CREATE INDEX ON follows (followee_id);

CREATE TABLE tags (id serial PRIMARY KEY, name text UNIQUE NOT NULL);
INSERT INTO tags (name) SELECT 'tag'||i FROM generate_series(1,200) i;

CREATE TABLE taggings (id serial PRIMARY KEY, tag_id int NOT NULL, taggable_type text NOT NULL,
    taggable_id bigint NOT NULL);
INSERT INTO taggings (tag_id, taggable_type, taggable_id) SELECT 1+i*7%199, CASE
    WHEN i%5=0 THEN 'Account' ELSE 'Post' END, 1+i/2 FROM generate_series(1,60000) i;
CREATE INDEX ON taggings (taggable_type, taggable_id);
CREATE INDEX ON taggings (tag_id);

CREATE TABLE messages (id uuid PRIMARY KEY, sender int NOT NULL, recipient int NOT NULL, thread int NOT NULL,
    read bool NOT NULL, body text, sent_at timestamptz NOT NULL);
INSERT INTO messages SELECT md5('m'||i)::uuid, 1+i%500, 1+i*7%499, 1+i%3000, i%9>0, md5(i::text),
    timestamptz '2024-01-01'+i*interval '2 min' FROM generate_series(1,60000) i;
CREATE INDEX ON messages (sender, sent_at);
CREATE INDEX ON messages (recipient, sent_at);
CREATE INDEX ON messages (thread, sent_at);
CREATE INDEX ON messages (recipient) WHERE NOT read;

CREATE TABLE readings (device int, at timestamptz, value float8 NOT NULL, PRIMARY KEY (device, at));
INSERT INTO readings SELECT d, timestamptz '2024-01-01'+i*interval '10 min', i*d%97 FROM generate_series(1,50) d,
    generate_series(1,2000) i;

CREATE TABLE jobs (id bigserial PRIMARY KEY, queue text NOT NULL, state text NOT NULL, priority int NOT NULL,
    run_at timestamptz NOT NULL, attempts int NOT NULL DEFAULT 0, args jsonb);
INSERT INTO jobs (queue, state, priority, run_at, args) SELECT 'q'||i%4, CASE
    WHEN i%7=0 THEN 'available' ELSE 'done' END, i%3, timestamptz '2024-01-01'+i*interval '1 s',
    jsonb_build_object('n',i) FROM generate_series(1,30000) i;
CREATE INDEX ON jobs (state, queue, priority, run_at, id);

CREATE TABLE stats (post_id bigint, day date, hits int NOT NULL, PRIMARY KEY (post_id, day));
INSERT INTO stats SELECT p, date '2024-01-01'+d, p*d%50 FROM generate_series(1,1000) p, generate_series(1,30) d;

VACUUM ANALYZE;
