-- The row types of tables and views. Many names sort before those that they depend on.
CREATE SCHEMA stock;
CREATE TABLE stock.widget (id int, gone int, label text);
ALTER TABLE stock.widget DROP gone;
INSERT INTO stock.widget VALUES (1, 'a "b"'), (2, NULL);
CREATE VIEW named AS SELECT id, label FROM stock.widget WHERE label IS NOT NULL;
CREATE DOMAIN known AS stock.widget CHECK ((VALUE).id > 0);
CREATE TYPE delivery AS (contents stock.widget[], day date);
CREATE TABLE bin (
    top stock.widget PRIMARY KEY, spare stock.widget DEFAULT '(0,none)', k known, d delivery, n named,
    CHECK (top <> '(9,x)'::stock.widget));
INSERT INTO bin (top, k, d, n) SELECT w, w, ROW(ARRAY[w], '2024-01-02')::delivery, '(3,c)' FROM stock.widget w;
CREATE VIEW all_widgets AS SELECT w, (w).label FROM stock.widget w;
CREATE VIEW a_mention AS SELECT (NULL::bin).k IS NULL AS unknown;
CREATE MATERIALIZED VIEW archive AS SELECT b FROM bin b;
CREATE FUNCTION a_label(stock.widget) RETURNS SETOF named LANGUAGE sql AS 'SELECT ($1).id, ($1).label';
ALTER TABLE stock.widget ADD weight numeric;
