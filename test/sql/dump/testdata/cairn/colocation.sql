-- Colocated tables, whose keys name their database and lie in several ranges.
CREATE TABLE shops (id int PRIMARY KEY, name text UNIQUE) WITH (colocate_by = id);
CREATE TABLE orders ("Shop" int REFERENCES shops, id int, note text, PRIMARY KEY ("Shop", id))
    WITH (colocate_by = 'Shop');
CREATE INDEX ON orders ("Shop", length(note));
CREATE TABLE shared (id int PRIMARY KEY);
ALTER TABLE shops SPLIT AT VALUES (2), (4);
INSERT INTO shops SELECT n, 'shop ' || n FROM generate_series(1, 5) n;
INSERT INTO orders SELECT n % 5 + 1, n, repeat('x', 100 * n) FROM generate_series(1, 40) n;
INSERT INTO shared VALUES (1);
