-- row by key
SELECT * FROM users WHERE id = $[#20000] LIMIT 1
-- row by unique column
SELECT * FROM users WHERE email = $[user#20000@example.com] LIMIT $[1]
-- row by expression
SELECT * FROM users WHERE lower(email) = lower($[USER#20000@example.com])
-- row by UUID
SELECT * FROM sessions WHERE id = md5($[#20000])::uuid AND expires_at > now()
-- existence check
SELECT 1 AS one FROM users WHERE email = $[user#20000@example.com] AND id <> $[#20000] LIMIT $[1]
-- IN list
SELECT * FROM issues WHERE id IN ($[#60000], $[#60000], $[#60000], $[#60000], $[#60000], $[#60000], $[#60000], $[#60000])
-- ANY of an array
SELECT * FROM users WHERE id = ANY ($[{#20000,#20000,#20000,#20000,#20000,#20000,#20000,#20000}])
-- children of several parents
SELECT * FROM comments WHERE issue_id = ANY ($[{#40000,#40000,#40000,#40000,#40000}]::bigint[]) ORDER BY id
-- list of row values
SELECT * FROM order_items WHERE (order_id, line) IN (($[#50000], 1), ($[#50000], 2), ($[#50000], 1))
-- OR of composite keys
SELECT * FROM order_items WHERE order_id = $[#50000] AND line = 1 OR order_id = $[#50000] AND line = 2
-- OR of two columns
SELECT id, title FROM issues WHERE author_id = $[#20000] OR assignee_id = $[#5000]
-- IN a list of columns
SELECT id, title FROM issues WHERE $[#5000] IN (author_id, assignee_id)
-- optional filter
SELECT id FROM issues WHERE ($[#20000]::bigint IS NULL OR author_id = $1) ORDER BY id LIMIT 20
-- filter with COALESCE
SELECT id FROM issues WHERE author_id = coalesce($[#20000]::bigint, author_id) LIMIT 20
-- IS NULL
SELECT id FROM issues WHERE assignee_id IS NULL ORDER BY id LIMIT 20
-- IS NOT NULL
SELECT count(*) FROM users WHERE deleted_at IS NOT NULL
-- LIKE with a parameter
SELECT id FROM users WHERE email LIKE $[user1#999%]
-- LIKE with a concatenation
SELECT id FROM users WHERE email LIKE $[user1#999] || '%'
-- LIKE with an escape
SELECT id FROM users WHERE email LIKE 'user12\_%' OR email LIKE 'user123%'
-- anchored regular expression
SELECT id FROM users WHERE email ~ '^user1234'
-- ILIKE search
SELECT id FROM users WHERE name ILIKE $[%ab#9%] ORDER BY id LIMIT 10
-- timestamptz against a date
SELECT count(*) FROM issues WHERE created_at > current_date
-- timestamp against now
SELECT count(*) FROM users WHERE created_at > now() - interval '1 day'
-- date against now
SELECT count(*) FROM orders WHERE day > now() - interval '7 days'
-- timestamptz between dates
SELECT count(*) FROM orders WHERE placed_at >= $[2024-03-#28]::date AND placed_at < $1::date + 1
-- numeric against an integer
SELECT id FROM users WHERE score = $[#900]::int
-- range with two lower bounds
SELECT id FROM issues WHERE id > 0 AND id > $[#50000] AND id < $1 + 20
-- bound from a subquery
SELECT id FROM orders WHERE placed_at > (SELECT max(placed_at) - interval '1 hour' FROM orders)
-- key from a subquery
SELECT * FROM issues WHERE author_id = (SELECT id FROM users WHERE email = $[user#20000@example.com])
-- ANY of a subquery's array
SELECT id FROM issues WHERE id = ANY (ARRAY(SELECT id FROM orgs WHERE id < 4))
-- IN a subquery
SELECT count(*) FROM issues WHERE project_id IN (SELECT id FROM projects WHERE org_id = $[#200])
-- array containment
SELECT id FROM issues WHERE tags @> ARRAY[$[t#499]]::text[]
-- jsonb containment
SELECT id, title FROM issues WHERE fields @> $[{"customer": #2999}]
-- first page
SELECT * FROM issues ORDER BY created_at DESC LIMIT $[20]
-- first page with a filter
SELECT * FROM issues WHERE state = 'closed' ORDER BY created_at DESC LIMIT 20
-- first page of a parent
SELECT * FROM issues WHERE project_id = $[#1000] ORDER BY created_at DESC LIMIT $[20] OFFSET $[0]
-- first page of several parents
SELECT id, title FROM issues WHERE project_id IN ($[#1000], $[#1000], $[#1000]) ORDER BY created_at DESC LIMIT 20
-- first page of a partial index
SELECT id, title FROM issues WHERE state = 'open' ORDER BY priority, id LIMIT 10
-- first page with a tie-breaker
SELECT id, total FROM orders ORDER BY day DESC, total DESC LIMIT 20
-- first page, NULLS LAST
SELECT id FROM issues ORDER BY created_at DESC NULLS LAST LIMIT 20
-- first page by an expression
SELECT id, email FROM users ORDER BY lower(email) LIMIT 20
-- top rows without an index
SELECT id, total FROM orders ORDER BY total DESC, id LIMIT $[10]
-- deep OFFSET by key
SELECT * FROM issues ORDER BY id LIMIT 20 OFFSET 30000
-- deep OFFSET by an index
SELECT * FROM issues ORDER BY created_at LIMIT $[20] OFFSET $[30000]
-- keyset page
SELECT * FROM comments WHERE id > $[#90000] ORDER BY id LIMIT 50
-- keyset page with a row comparison
SELECT id, title FROM issues WHERE (updated_at, id) < ($[2024-03-#28], $[#60000]) ORDER BY updated_at DESC, id DESC LIMIT 20
-- keyset page with OR
SELECT id, title FROM issues WHERE updated_at < $[2024-03-#28] OR updated_at = $1 AND id < $[#60000]
ORDER BY updated_at DESC, id DESC LIMIT 20
-- keyset page of a parent
SELECT id, total FROM orders WHERE status = 'paid' AND (placed_at, id) < ($[2024-03-#28], $[#50000])
ORDER BY placed_at DESC, id DESC LIMIT 20
-- keyset page of a composite key
SELECT * FROM order_items WHERE (order_id, line) > ($[#40000], 1) ORDER BY order_id, line LIMIT 20
-- page with a total
SELECT id, title, count(*) OVER () FROM issues WHERE project_id = $[#1000] ORDER BY id LIMIT 20
-- page of a join
SELECT i.id, i.title, u.name FROM issues i JOIN users u ON u.id = i.author_id ORDER BY i.created_at DESC LIMIT 20
-- later page of a join
SELECT i.id, i.title, u.name FROM issues i JOIN users u ON u.id = i.author_id ORDER BY i.id LIMIT $[20] OFFSET $[1000]
-- page of outer joins
SELECT i.id, p.name, a.email FROM issues i LEFT JOIN projects p ON p.id = i.project_id
LEFT JOIN users a ON a.id = i.assignee_id ORDER BY i.id DESC LIMIT 20
-- page of an outer join with children
SELECT i.id, c.body FROM issues i LEFT JOIN comments c ON c.issue_id = i.id ORDER BY i.id DESC LIMIT 5
-- page of a join with a filter
SELECT i.id, i.title FROM issues i JOIN projects p ON p.id = i.project_id WHERE NOT p.archived AND i.state = 'open'
ORDER BY i.updated_at DESC LIMIT 25
-- page of UNION ALL
SELECT id FROM (SELECT id FROM issues UNION ALL SELECT id FROM comments) s ORDER BY id LIMIT 5
-- page of a view of UNION ALL
SELECT * FROM activity ORDER BY created_at DESC LIMIT $[20]
-- filter on a view of UNION ALL
SELECT * FROM activity WHERE user_id = $[#10000] ORDER BY created_at
-- join with a view of UNION ALL
SELECT a.* FROM users u JOIN activity a ON a.user_id = u.id WHERE u.email = $[user#10000@example.com]
-- page of DISTINCT over a join
SELECT DISTINCT i.id, i.title FROM issues i JOIN comments c ON c.issue_id = i.id ORDER BY i.id LIMIT 10
-- page with counts
SELECT i.id, i.title, count(c.id) FROM issues i LEFT JOIN comments c ON c.issue_id = i.id GROUP BY i.id ORDER BY i.id LIMIT 20
-- page with subqueries in the select list
SELECT i.id, (SELECT count(*) FROM comments c WHERE c.issue_id = i.id), (SELECT name FROM users u WHERE u.id = i.author_id)
FROM issues i ORDER BY i.created_at LIMIT 20
-- page with EXISTS
SELECT id FROM issues i WHERE EXISTS (SELECT FROM comments c WHERE c.issue_id = i.id) ORDER BY id LIMIT 20
-- page with NOT EXISTS
SELECT id FROM issues i WHERE NOT EXISTS (SELECT FROM comments c WHERE c.issue_id = i.id) ORDER BY id DESC LIMIT 20
-- eager load
SELECT * FROM issues i LEFT JOIN comments c ON c.issue_id = i.id LEFT JOIN users u ON u.id = c.user_id WHERE i.id = $[#40000]
-- eager load of a page
SELECT * FROM (SELECT * FROM issues WHERE project_id = $[#1000] ORDER BY created_at LIMIT 10) i
LEFT JOIN comments c ON c.issue_id = i.id ORDER BY i.created_at, c.id
-- many to many
SELECT l.* FROM labels l JOIN issue_labels x ON x.label_id = l.id WHERE x.issue_id = $[#40000]
-- many to many, by name
SELECT i.id, i.title FROM issues i JOIN issue_labels x ON x.issue_id = i.id JOIN labels l ON l.id = x.label_id
WHERE l.name = $[label#300] ORDER BY i.id LIMIT 20
-- join of five tables
SELECT o.id, u.email, g.name, p.sku, x.quantity FROM orders o JOIN users u ON u.id = o.user_id JOIN orgs g ON g.id = u.org_id
JOIN order_items x ON x.order_id = o.id JOIN products p ON p.id = x.product_id WHERE o.id = $[#50000]
-- join on a range
SELECT count(*) FROM orgs g JOIN issues i ON i.id BETWEEN g.id * 10 AND g.id * 10 + 2
-- join on a key and a range
SELECT count(*) FROM users u JOIN orders o ON o.user_id = u.id AND o.placed_at > u.created_at WHERE u.org_id = $[#200]
-- outer join on a constant and a key
SELECT i.id, o.total FROM issues i LEFT JOIN orders o ON o.status = 'paid' AND o.placed_at = i.created_at
WHERE i.author_id = $[#20000]
-- join on OR
SELECT count(*) FROM users u JOIN issues i ON i.author_id = u.id OR i.assignee_id = u.id WHERE u.id IN ($[#5000], $[#5000])
-- join on an array
SELECT u.id, i.id FROM (VALUES (1, ARRAY[$[#60000]::bigint, 7]), (2, ARRAY[9::bigint])) u (id, list) JOIN issues i ON i.id = ANY (u.list)
-- join with unnest
SELECT u.* FROM unnest($[{#20000,#20000,#20000,#20000}]::bigint[]) WITH ORDINALITY k (id, n) JOIN users u USING (id) ORDER BY n
-- join with a series of days
SELECT d, count(o.id) FROM generate_series(timestamptz '2024-03-01', '2024-03-07', '1 day') d
LEFT JOIN orders o ON o.placed_at >= d AND o.placed_at < d + interval '1 day' GROUP BY d ORDER BY d
-- join with a grouped view
SELECT p.name, s.issues FROM projects p JOIN project_sizes s ON s.project_id = p.id WHERE p.org_id = $[#200]
-- rows without a match
SELECT count(*) FROM users u LEFT JOIN orders o ON o.user_id = u.id WHERE o.id IS NULL AND u.org_id = $[#200]
-- latest child, LATERAL
SELECT u.id, o.total FROM users u LEFT JOIN LATERAL (SELECT * FROM orders WHERE user_id = u.id ORDER BY placed_at DESC LIMIT 1) o ON true
WHERE u.org_id = $[#200]
-- latest child, DISTINCT ON
SELECT DISTINCT ON (user_id) * FROM orders WHERE user_id BETWEEN $[#9000] AND $1 + 20 ORDER BY user_id, placed_at DESC
-- latest child, max
SELECT * FROM orders o WHERE user_id = $[#10000] AND placed_at = (SELECT max(placed_at) FROM orders WHERE user_id = o.user_id)
-- latest children, row_number
SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY user_id ORDER BY placed_at DESC) n FROM orders
WHERE user_id IN ($[#10000], $[#10000], $[#10000])) s WHERE n <= 2
-- nested JSON
SELECT json_build_object('id', i.id, 'comments', (SELECT coalesce(json_agg(c ORDER BY c.id), '[]') FROM comments c WHERE c.issue_id = i.id))
FROM issues i WHERE project_id = $[#1000] ORDER BY created_at LIMIT 10
-- EXISTS under OR
SELECT id FROM issues i WHERE project_id = $[#1000]
AND (state = 'open' OR EXISTS (SELECT FROM comments c WHERE c.issue_id = i.id AND c.user_id < 100))
-- IN under OR
SELECT count(*) FROM users WHERE org_id = 1 OR id IN (SELECT user_id FROM orders WHERE status = 'pending')
-- IN a subquery that joins
SELECT id FROM issues WHERE author_id = $[#20000]
AND id IN (SELECT c.issue_id FROM comments c JOIN users u ON u.id = c.user_id WHERE u.active)
-- EXISTS with an inequality
SELECT id FROM labels l WHERE EXISTS (SELECT FROM products p WHERE p.stock > l.id)
-- NOT IN
SELECT count(*) FROM users WHERE id NOT IN (SELECT user_id FROM orders)
-- NOT IN with rows
SELECT count(*) FROM issues WHERE (id, assignee_id) NOT IN (SELECT issue_id, user_id FROM comments WHERE id < 3000) AND id < 3000
-- EXISTS as a value
SELECT EXISTS (SELECT FROM orders WHERE status = 'paid')
-- UNION of two lookups
SELECT id FROM issues WHERE author_id = $[#5000] UNION SELECT id FROM issues WHERE assignee_id = $1
-- ancestors
WITH RECURSIVE up AS (SELECT * FROM categories WHERE id = $[#5000] UNION ALL SELECT c.* FROM categories c JOIN up ON c.id = up.parent_id)
SELECT * FROM up
-- descendants
WITH RECURSIVE down AS (SELECT id FROM categories WHERE id = 20 + $[#40] UNION ALL SELECT c.id FROM categories c JOIN down ON c.parent_id = down.id)
SELECT count(*) FROM down
-- loose index scan
WITH RECURSIVE s AS (SELECT min(status) v FROM orders UNION ALL SELECT (SELECT min(status) FROM orders WHERE status > v) FROM s WHERE v IS NOT NULL)
SELECT * FROM s
-- count of a table
SELECT count(*) FROM comments
-- count of a parent's rows
SELECT count(*) FROM issues WHERE project_id = $[#1000] AND state = 'open'
-- count of a partial index
SELECT count(*) FROM issues WHERE state = 'open'
-- count of a limited subquery
SELECT count(*) FROM (SELECT 1 FROM issues WHERE state = 'closed' LIMIT $[1000]) s
-- count of distinct values
SELECT count(DISTINCT user_id) FROM orders WHERE status = 'refunded'
-- min and max
SELECT min(placed_at), max(placed_at) FROM orders WHERE status = 'paid'
-- max of an expression
SELECT max(lower(email)) FROM users
-- next number
SELECT coalesce(max(line), 0) + 1 FROM order_items WHERE order_id = $[#50000]
-- counts by state
SELECT state, count(*) FROM issues GROUP BY state
-- totals by day
SELECT date_trunc('day', placed_at), sum(total), count(*) FILTER (WHERE status = 'paid') FROM orders
WHERE placed_at >= '2024-03-01' AND placed_at < '2024-04-01' GROUP BY 1 ORDER BY 1
-- best customers
SELECT u.email, sum(o.total) FROM orders o JOIN users u ON u.id = o.user_id GROUP BY u.id ORDER BY 2 DESC, 1 LIMIT 10
-- duplicates
SELECT lower(name), count(*) FROM users GROUP BY 1 HAVING count(*) > 1
-- sales of a category
SELECT p.sku, sum(x.quantity * p.price) FROM products p JOIN order_items x ON x.product_id = p.id WHERE p.category_id = $[#500] GROUP BY p.sku
-- running total
SELECT id, sum(total) OVER (ORDER BY id) FROM orders ORDER BY id LIMIT 20
-- previous row
SELECT id, placed_at - lag(placed_at) OVER (ORDER BY placed_at) FROM orders WHERE user_id = $[#10000]
-- sliding sum
SELECT sum(s) FROM (SELECT sum(priority) OVER (ORDER BY id ROWS 500 PRECEDING) s FROM issues WHERE id < 10000) q
-- sliding average of numerics
SELECT max(s) FROM (SELECT avg(total) OVER (ORDER BY id ROWS BETWEEN 100 PRECEDING AND 100 FOLLOWING) s FROM orders WHERE id < 5000) q
-- random row
SELECT id FROM users ORDER BY random() LIMIT 1
-- export of 5,000 rows
SELECT * FROM orders WHERE id <= 5000
-- new statement: lookup
SELECT id AS c#1000000000, email FROM users WHERE id = #20000
-- new statement: join
SELECT i.id AS c#1000000000, u.name FROM issues i JOIN users u ON u.id = i.author_id WHERE i.project_id = #1000 ORDER BY i.created_at LIMIT 5
-- insert
INSERT INTO audit (user_id, action) VALUES ($[#20000], 'view') RETURNING id
-- insert with a foreign key
INSERT INTO comments (issue_id, user_id, body, created_at) VALUES (60000 - $[#100], $[#20000], 'new', now()) RETURNING id
-- upsert
INSERT INTO counters VALUES ($[c#100], 1) ON CONFLICT (name) DO UPDATE SET value = counters.value + 1
-- insert if absent
INSERT INTO labels (name) SELECT $[label#300] WHERE NOT EXISTS (SELECT FROM labels WHERE name = $1)
-- update by key
UPDATE issues SET title = $[Title #1000], updated_at = updated_at + interval '1 s' WHERE id = $[#60000]
-- update by a unique column
UPDATE products SET stock = stock - 1 WHERE sku = $[SKU-#5000] AND stock > 0 RETURNING stock
-- update of a parent's rows
UPDATE users SET active = NOT active WHERE org_id = $[#200]
-- update from a list
UPDATE products p SET stock = v.stock FROM (VALUES ($[#5000]::int, 5), ($[#5000], 6), ($[#5000], 7)) v (id, stock) WHERE p.id = v.id
-- update with a subquery
UPDATE orgs g SET plan = (SELECT min(name) FROM projects WHERE org_id = g.id) WHERE id = $[#200]
-- update of the next job
UPDATE orders SET total = total WHERE id = (SELECT id FROM orders WHERE status = 'pending' ORDER BY placed_at LIMIT 1 FOR UPDATE SKIP LOCKED)
-- delete of expired rows
DELETE FROM sessions WHERE expires_at < now()
-- delete with a join
DELETE FROM sessions s USING users u WHERE u.id = s.user_id AND u.email = $[nobody#100]
-- lock a row
SELECT * FROM products WHERE id = $[#5000] FOR UPDATE
-- insert of 100 rows
INSERT INTO audit (user_id, action) VALUES (#20000, 'bulk') @100
-- insert of 1,000 rows from arrays
INSERT INTO audit (user_id, action) SELECT unnest($[{#20000 @1000}]::bigint[]), 'bulk'
-- upsert of 500 rows
INSERT INTO counters SELECT 'n' || i, 1 FROM generate_series(1, 500) i ON CONFLICT (name) DO UPDATE SET value = counters.value + 1
-- INSERT SELECT of 20,000 rows
INSERT INTO audit (user_id, action) SELECT id, 'copy' FROM users
-- update of 10,000 rows
UPDATE orders SET total = total + 1 WHERE id <= 10000
-- delete of 50,000 rows
TRUNCATE scratch;
INSERT INTO scratch SELECT i, i % 100, 'note' FROM generate_series(1, 60000) i;
ANALYZE scratch;
DELETE FROM scratch WHERE id <= 50000
