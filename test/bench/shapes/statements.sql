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
-- Django: iexact
SELECT * FROM accounts WHERE upper(username::text) = upper($[NAME#20000]) LIMIT 21
-- Django: startswith
SELECT * FROM accounts WHERE username::text LIKE $[name1#999%] ORDER BY username LIMIT 20
-- partial unique lower
SELECT * FROM accounts WHERE lower(email) = $[mail#9@d1.org] AND deleted_at IS NULL ORDER BY id LIMIT 1
-- jsonb expression
SELECT id FROM accounts WHERE profile->>'ext' = $[x#20000]
-- jsonb unindexed filter
SELECT count(*) FROM accounts WHERE profile->>'country' = $[c#59] AND (profile->>'age')::int > 30
-- order by expression
SELECT id, last_name FROM accounts ORDER BY lower(last_name) LIMIT 25
-- order by coalesce
SELECT id, title FROM posts ORDER BY coalesce(published_at, created_at) DESC LIMIT 25
-- max of expression
SELECT max(coalesce(published_at, created_at)) FROM posts
-- order by two and id
SELECT * FROM accounts WHERE deleted_at IS NULL ORDER BY last_name, first_name, id LIMIT 25 OFFSET 100
-- nullable desc
SELECT * FROM accounts WHERE last_login IS NOT NULL ORDER BY last_login DESC LIMIT 25
-- Django: count distinct subquery
SELECT count(*) FROM (SELECT DISTINCT p.id, p.title FROM posts p JOIN likes l ON l.post_id = p.id
WHERE p.author_id = $[#8000]) s
-- Django: annotate count
SELECT a.id, a.username, count(p.id) n FROM accounts a LEFT JOIN posts p ON p.author_id = a.id
WHERE a.tenant_id = md5($[t#50])::uuid GROUP BY a.id ORDER BY n DESC LIMIT 10
-- Django: exists annotate
SELECT p.id, EXISTS (SELECT 1 AS a FROM likes u0 WHERE u0.post_id = p.id AND u0.account_id = $[#20000] LIMIT 1)
FROM posts p WHERE tenant_id = md5($[t#50])::uuid ORDER BY created_at DESC LIMIT 20
-- Django: exists limit filter
SELECT count(*) FROM accounts a WHERE EXISTS (SELECT 1 AS a FROM posts u0 WHERE u0.author_id = a.id
AND u0.status = 'draft' LIMIT 1)
-- Django: exclude
SELECT * FROM posts p WHERE NOT (p.id IN (SELECT u1.post_id FROM likes u1 WHERE u1.account_id = $[#20000]))
ORDER BY id DESC LIMIT 20
-- Django: subquery latest
SELECT a.id, (SELECT u0.title FROM posts u0 WHERE u0.author_id = a.id ORDER BY u0.created_at DESC LIMIT 1)
FROM accounts a ORDER BY a.id LIMIT 50
-- Django: bulk_update
UPDATE posts SET views = CASE WHEN id = 1 THEN 5 WHEN id = 2 THEN 6 WHEN id = 3 THEN #100 ELSE NULL END WHERE id IN (1,2,3)
-- prefetch of 500
SELECT * FROM likes WHERE post_id IN (#30000 @500)
-- prefetch of 1000 keys
SELECT * FROM accounts WHERE id IN (#20000 @1000)
-- feed IN
SELECT * FROM posts WHERE author_id IN (SELECT followee_id FROM follows WHERE follower_id = $[#2000])
ORDER BY published_at DESC LIMIT 20
-- feed OR self
SELECT id FROM posts WHERE author_id = $[#2000] OR author_id IN (SELECT followee_id FROM follows WHERE follower_id = $1)
ORDER BY id DESC LIMIT 20
-- friends of friends
SELECT b.followee_id, count(*) FROM follows a JOIN follows b ON b.follower_id = a.followee_id
WHERE a.follower_id = $[#2000] AND NOT EXISTS (SELECT FROM follows c WHERE c.follower_id = $1
AND c.followee_id = b.followee_id) GROUP BY 1 ORDER BY 2 DESC LIMIT 10
-- intersect
SELECT followee_id FROM follows WHERE follower_id = $[#2000] INTERSECT SELECT followee_id FROM follows
WHERE follower_id = $[#2000]
-- Prisma: relation in
SELECT p.id, p.title FROM posts p WHERE p.id IN (SELECT t0.id FROM posts t0 JOIN accounts j0 ON j0.id = t0.author_id
WHERE j0.is_staff = false AND t0.id IS NOT NULL) AND p.id = $[#50000]
-- Prisma: relation in range
SELECT p.id FROM posts p WHERE p.author_id = $[#8000] AND (p.id) IN (SELECT t0.post_id
FROM likes t0 JOIN accounts j0 ON j0.id = t0.account_id WHERE j0.deleted_at IS NULL AND t0.post_id IS NOT NULL)
-- Prisma: cursor
SELECT id, title FROM posts WHERE published_at <= (SELECT published_at FROM posts WHERE id = $[#4000]*10+1)
ORDER BY published_at DESC LIMIT $[20] OFFSET $[1]
-- Prisma: count relation
SELECT a.id, coalesce(c.n, 0) FROM accounts a LEFT JOIN (SELECT author_id, count(*) n FROM posts WHERE 1=1
GROUP BY author_id) c ON a.id = c.author_id WHERE 1=1 ORDER BY a.id LIMIT $[20] OFFSET $[0]
-- Prisma: count offset
SELECT count(*) FROM (SELECT id FROM posts WHERE tenant_id = md5($[t#50])::uuid OFFSET $[0]) sub
-- Prisma: every
SELECT id FROM accounts a WHERE a.id NOT IN (SELECT author_id FROM posts WHERE NOT status = 'published'
AND author_id IS NOT NULL) ORDER BY id LIMIT 20
-- PostgREST: embed
WITH pgrst_source AS (SELECT p.id, p.title, row_to_json(a.*) AS author, coalesce(l.l, '[]') AS likes FROM posts p
LEFT JOIN LATERAL (SELECT username FROM accounts WHERE id = p.author_id) a ON true
LEFT JOIN LATERAL (SELECT json_agg(x) l FROM (SELECT account_id FROM likes WHERE post_id = p.id) x) l ON true
WHERE p.tenant_id = md5($[t#50])::uuid ORDER BY p.created_at DESC LIMIT $[20] OFFSET $[0]) SELECT null::bigint,
count(t), coalesce(json_agg(t), '[]') FROM (SELECT * FROM pgrst_source) t
-- PostgREST: upsert json
WITH s AS (INSERT INTO stats SELECT b.* FROM (SELECT json_build_array(json_build_object('post_id', $[#1000]::int, 'day',
'2024-01-05', 'hits', 3)) j) p, LATERAL (SELECT * FROM json_populate_recordset(null::stats, p.j)) b
ON CONFLICT (post_id, day) DO UPDATE SET hits = excluded.hits RETURNING *) SELECT json_agg(s) FROM s
-- Hasura: nested exists
SELECT coalesce(json_agg(r), '[]') FROM (SELECT id, title FROM posts p WHERE EXISTS (SELECT 1 FROM accounts a
WHERE a.id = p.author_id AND EXISTS (SELECT 1 FROM tenants t WHERE t.id = a.tenant_id AND t.slug = $[tenant#50]))
ORDER BY id DESC LIMIT 10) r
-- uncorrelated exists join
SELECT EXISTS (SELECT FROM posts p JOIN likes l ON l.post_id = p.id WHERE p.status = 'published')
-- exists inequality
SELECT id FROM tags t WHERE EXISTS (SELECT FROM posts p WHERE p.views > t.id)
-- not exists inequality latest
SELECT * FROM messages m WHERE thread = $[#3000] AND NOT EXISTS (SELECT FROM messages n WHERE n.thread = m.thread
AND n.sent_at > m.sent_at)
-- Hibernate: keyset row
SELECT * FROM posts WHERE tenant_id = md5($[t#50])::uuid AND (created_at, id) < ($[2024-06-#28], 5)
ORDER BY created_at DESC, id DESC FETCH FIRST $[20] ROWS ONLY
-- Hibernate: cross join
SELECT p.id, p.title FROM posts p CROSS JOIN accounts a CROSS JOIN tenants t WHERE p.author_id = a.id
AND a.tenant_id = t.id AND t.slug = $[tenant#50] AND p.status = 'draft' ORDER BY p.id LIMIT 20
-- unused left joins
SELECT count(p.id) FROM posts p LEFT JOIN accounts a ON a.id = p.author_id LEFT JOIN tenants t ON t.id = p.tenant_id
WHERE p.status = 'draft'
-- polymorphic join
SELECT p.id, p.title FROM posts p JOIN taggings g ON g.taggable_id = p.id
AND g.taggable_type = 'Post' JOIN tags t ON t.id = g.tag_id WHERE t.name IN ($[tag#199], $[tag#199])
ORDER BY p.published_at DESC LIMIT 20
-- all tags having
SELECT taggable_id FROM taggings WHERE tag_id IN ($[#199], $[#199]) AND taggable_type = 'Post'
GROUP BY 1 HAVING count(DISTINCT tag_id) = 2
-- tag cloud
SELECT t.name, count(*) FROM tags t JOIN taggings g ON g.tag_id = t.id GROUP BY t.name ORDER BY 2 DESC LIMIT 20
-- string_agg per row
SELECT p.id, string_agg(t.name, ',' ORDER BY t.name) FROM posts p LEFT JOIN taggings g ON g.taggable_id = p.id
AND g.taggable_type = 'Post' LEFT JOIN tags t ON t.id = g.tag_id WHERE p.author_id = $[#8000] GROUP BY p.id
-- Rails: find_each
SELECT * FROM posts WHERE status = 'published' AND id > $[#40000] ORDER BY id LIMIT 1000
-- conversation OR
SELECT * FROM messages WHERE sender = $[#500] AND recipient = $[#499] OR sender = $2 AND recipient = $1
ORDER BY sent_at DESC LIMIT 30
-- inbox OR
SELECT * FROM messages WHERE $[#499] IN (sender, recipient) ORDER BY sent_at DESC LIMIT 30
-- unread count
SELECT count(*) FROM messages WHERE recipient = $[#499] AND read = false
-- distinct on thread
SELECT * FROM (SELECT DISTINCT ON (thread) * FROM messages WHERE recipient = $[#499] ORDER BY thread, sent_at DESC) s
ORDER BY sent_at DESC LIMIT 20
-- tuple in max
SELECT * FROM messages WHERE (thread, sent_at) IN (SELECT thread, max(sent_at) FROM messages WHERE sender = $[#500]
GROUP BY thread)
-- distinct on all devices
SELECT DISTINCT ON (device) * FROM readings ORDER BY device, at DESC
-- lateral top 3
SELECT d, r.* FROM generate_series(1, 50) d, LATERAL (SELECT at, value FROM readings WHERE device = d
ORDER BY at DESC LIMIT 3) r
-- time buckets
SELECT date_trunc('hour', at), avg(value), max(value) FROM readings WHERE device = $[#50] AND at >= '2024-01-03'
GROUP BY 1 ORDER BY 1
-- second column of key
SELECT device, avg(value) FROM readings WHERE at BETWEEN '2024-01-03' AND '2024-01-04' GROUP BY 1
-- percentile
SELECT percentile_cont(0.95) WITHIN GROUP (ORDER BY value) FROM readings WHERE device <= 5
-- distinct values
SELECT DISTINCT status FROM posts
-- rank in tenant
SELECT * FROM (SELECT id, rank() OVER (ORDER BY views DESC) r FROM posts WHERE tenant_id = md5($[t#50])::uuid) s
WHERE r <= 10
-- dashboard counts
SELECT (SELECT count(*) FROM posts WHERE status = 'draft'), (SELECT count(*) FROM accounts
WHERE last_login > '2024-05-01'), (SELECT sum(views) FROM posts WHERE published_at > '2024-08-01')
-- sum through index
SELECT sum(views), avg(length(title)) FROM posts WHERE status = 'draft'
-- cast to date
SELECT created_at::date, count(*) FROM likes WHERE created_at::date >= '2024-02-20' GROUP BY 1
-- rollup
SELECT queue, state, count(*) FROM jobs GROUP BY ROLLUP (queue, state)
-- admin search
SELECT * FROM accounts WHERE upper(email::text) LIKE upper($[%mail#99@%]) OR upper(last_name::text) LIKE upper($1)
ORDER BY id DESC LIMIT 100
-- cte used twice
WITH mine AS (SELECT * FROM posts WHERE author_id = $[#8000]) SELECT (SELECT count(*) FROM mine), (SELECT count(*)
FROM likes WHERE post_id IN (SELECT id FROM mine))
-- in with limit
SELECT * FROM likes WHERE post_id IN (SELECT id FROM posts WHERE published_at IS NOT NULL ORDER BY published_at LIMIT 10)
-- in with union
SELECT * FROM accounts WHERE id IN (SELECT followee_id FROM follows WHERE follower_id = $[#2000] UNION
SELECT follower_id FROM follows WHERE followee_id = $1)
-- exists with union
SELECT id FROM accounts a WHERE id < 50 AND EXISTS (SELECT 1 FROM posts WHERE author_id = a.id UNION SELECT 1 FROM likes
WHERE account_id = a.id)
-- count subquery filter
SELECT id FROM accounts a WHERE (SELECT count(*) FROM posts WHERE author_id = a.id) > 5 ORDER BY id LIMIT 20
-- full join
SELECT * FROM (SELECT day, hits FROM stats WHERE post_id = $[#1000]) a FULL JOIN (SELECT day, hits FROM stats
WHERE post_id = $[#1000]) b USING (day)
-- unnest two keys
SELECT s.* FROM stats s JOIN unnest($[{#1000 @50}]::bigint[], array_fill(date '2024-01-05', ARRAY[50])) k (p,
d) ON (s.post_id, s.day) = (k.p, k.d)
-- text cast key
SELECT * FROM posts WHERE id::text = $[#50000]
-- queue batch
WITH c AS (SELECT id FROM jobs WHERE state = 'available' AND queue = $[q#3] AND run_at <= now() ORDER BY priority,
run_at, id LIMIT 10 FOR UPDATE SKIP LOCKED) UPDATE jobs SET attempts = attempts + 1 FROM c WHERE jobs.id = c.id
RETURNING jobs.*
-- queue several
SELECT id FROM jobs WHERE state = 'available' AND queue = ANY ($[{q1,q2}]) ORDER BY priority, run_at LIMIT 1
-- update from unnest
UPDATE posts p SET views = v.n FROM (SELECT unnest($[{#50000 @200}]::bigint[]) id, 7 n) v WHERE p.id = v.id
-- update from aggregate
UPDATE posts p SET views = c.n FROM (SELECT post_id, count(*) n FROM likes WHERE post_id < 1000 GROUP BY 1) c
WHERE c.post_id = p.id
-- mark read
UPDATE messages SET read = NOT read WHERE recipient = $[#499]
-- insert do nothing
INSERT INTO likes (post_id, account_id) SELECT unnest($[{#50000 @100}]::bigint[]), $[#20000] ON CONFLICT DO NOTHING
-- get or create
WITH i AS (INSERT INTO tags (name) VALUES ($[tag#200]) ON CONFLICT (name) DO NOTHING RETURNING id) SELECT id FROM i
UNION ALL SELECT id FROM tags WHERE name = $1
-- merge
MERGE INTO stats s USING (SELECT p, date '2024-01-09' d FROM generate_series(1, 100) p) v ON s.post_id = v.p
AND s.day = v.d WHEN MATCHED THEN UPDATE SET hits = hits + 1 WHEN NOT MATCHED THEN INSERT VALUES (p, d, 1)
-- delete orphans
DELETE FROM taggings g WHERE taggable_type = 'Post' AND NOT EXISTS (SELECT FROM posts p WHERE p.id = g.taggable_id)
-- delete duplicates
DELETE FROM taggings a USING taggings b WHERE a.id > b.id AND a.tag_id = b.tag_id AND a.taggable_id = b.taggable_id
AND a.taggable_type = b.taggable_type
-- delete batch
INSERT INTO jobs (queue, state, priority, run_at) SELECT 'z', 'dead', 0, now() FROM generate_series(1, 1000);
DELETE FROM jobs WHERE id IN (SELECT id FROM jobs WHERE state = 'dead' LIMIT 1000)
