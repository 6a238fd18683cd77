-- Views and materialized views. Many names sort before those that they depend on.
CREATE SCHEMA reports;
CREATE TABLE staff (id int PRIMARY KEY, boss int, name varchar(40), pay numeric(8, 2), hired timestamptz, facts jsonb);
CREATE TABLE teams (id int, name text, members int[]);
CREATE SEQUENCE numbers;
INSERT INTO staff VALUES (1, NULL, 'Ada', 10, '2020-01-01', '{"a": 1}'), (2, 1, 'Bob', 5, NULL, NULL);

CREATE VIEW well_paid AS SELECT id, name, pay FROM staff WHERE pay > 7 WITH LOCAL CHECK OPTION;
CREATE VIEW best_paid (who, amount) AS SELECT name, pay FROM well_paid WHERE pay > 9 WITH CHECK OPTION;
CREATE MATERIALIZED VIEW reports.total WITH (fillfactor = 50) AS SELECT sum(amount) AS total FROM best_paid;
CREATE UNIQUE INDEX ON reports.total (total);
CREATE VIEW reports.between AS SELECT total FROM reports.total;
CREATE MATERIALIZED VIEW reports.doubled (twice) AS SELECT total * 2 FROM reports.between;
CREATE MATERIALIZED VIEW reports.empty AS SELECT * FROM teams WITH NO DATA;

-- These are valid only once the primary key exists, which a dump adds after the rows.
CREATE VIEW grouped AS SELECT s.id, s.name, count(t.id) FROM staff s LEFT JOIN teams t ON t.id = s.id GROUP BY s.id;
CREATE VIEW above_grouped AS SELECT name FROM grouped;
CREATE MATERIALIZED VIEW grouped_stored AS SELECT id, name FROM staff GROUP BY id;

CREATE VIEW constants AS SELECT nextval('numbers'), 'staff'::regclass AS relation, 'x' AS word, NULL AS nothing;
CREATE VIEW chain AS
    WITH RECURSIVE up (id, depth) AS (
        SELECT id, 0 FROM staff WHERE boss IS NULL
        UNION ALL
        SELECT staff.id, depth + 1 FROM up JOIN staff ON boss = up.id)
    SELECT * FROM up;
CREATE VIEW nested AS
    SELECT name, (SELECT max(pay) FROM staff) AS top FROM staff
    WHERE id IN (SELECT boss FROM staff) AND NOT EXISTS (SELECT FROM teams WHERE staff.id = ANY (members));
CREATE VIEW joined AS
    SELECT id, staff.name, member FROM staff FULL JOIN teams USING (id), LATERAL unnest(members) AS member;
CREATE VIEW combined AS SELECT id, name FROM staff UNION SELECT id, name FROM teams ORDER BY name LIMIT 5;
CREATE VIEW ranked AS
    SELECT rank() OVER w, sum(pay) OVER (w ROWS 2 PRECEDING) AS recent, count(*) OVER () AS everyone
    FROM staff WINDOW w AS (PARTITION BY boss ORDER BY pay DESC);
CREATE VIEW summed AS
    SELECT boss, string_agg(DISTINCT name, ',') AS names, count(*) FILTER (WHERE pay > 1) AS paid,
        percentile_cont(0.5) WITHIN GROUP (ORDER BY pay) AS median
    FROM staff GROUP BY ROLLUP (boss) HAVING count(*) > 0;
CREATE VIEW special_syntax AS
    SELECT hired AT TIME ZONE 'UTC' AS utc, extract(year FROM hired) AS year, substring(name FROM 2 FOR 3) AS part,
        trim(BOTH 'x' FROM name) AS trimmed, position('a' IN name) AS place,
        overlay(name PLACING 'x' FROM 1) AS patched,
        (hired, hired) OVERLAPS (now(), interval '1 day') AS recent, facts['a'] AS a, facts ->> 'b' AS b,
        make_interval(days => id) AS days, jsonb_set(facts, '{a}', '2') AS changed, concat_ws(' ', name, id) AS both,
        (id, boss) < (3, 4) AS early, name SIMILAR TO 'A%' AS similar, name LIKE 'a!%' ESCAPE '!' AS escaped,
        CASE boss WHEN 1 THEN 'one' ELSE name END AS label, CURRENT_DATE AS today
    FROM staff;
CREATE VIEW listed AS SELECT * FROM (VALUES (1.5, NULL), (NULL, date '2024-01-01'), ('2', NULL)) AS v (n, day);
CREATE VIEW daily AS
    SELECT hired::date AS day, json_agg(staff) AS people FROM ONLY staff
    WHERE name IN (SELECT name FROM teams) AND 1 IN (id, boss) AND (SELECT 'x') IS NOT NULL GROUP BY 1 ORDER BY 1;
CREATE VIEW zipped AS SELECT u.* FROM teams, unnest(members, ARRAY[name]) WITH ORDINALITY AS u (a, b, n);
CREATE TABLE reports.staff (id int);
CREATE VIEW same_names AS
    SELECT public.staff.id, reports.staff.id AS other FROM public.staff, reports.staff
    WHERE EXISTS (SELECT FROM teams AS staff WHERE staff.id = reports.staff.id FOR UPDATE OF staff);
CREATE TABLE old_name (id int);
CREATE VIEW follows_rename AS SELECT id FROM old_name;
ALTER TABLE old_name RENAME TO new_name;
CREATE VIEW markup AS
    SELECT xmlelement(NAME person, xmlattributes(id, pay AS "Pay"), name, xmlforest(boss)) AS element,
        xmlconcat(xmlpi(NAME php, 'x'), xmlparse(CONTENT name)) AS joined, xmlserialize(CONTENT '<a/>'::xml AS text),
        xmlroot('<a/>'::xml, VERSION '1.0', STANDALONE YES), '<a/>'::xml IS DOCUMENT AS whole,
        xmlexists('/a' PASSING '<a/>')
    FROM staff;

COMMENT ON VIEW best_paid IS 'a view';
COMMENT ON COLUMN best_paid.who IS 'its column';
COMMENT ON MATERIALIZED VIEW reports.total IS 'a materialized view';
COMMENT ON COLUMN reports.total.total IS 'its column';
