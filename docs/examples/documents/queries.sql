-- Search by nested fields and by the elements of an array.
SELECT body ->> 'title' AS title, body -> 'tags' AS tags FROM documents.books
WHERE body @> '{"published": {"year": 1969}, "tags": ["geology"]}';

-- The search uses the GIN index.
EXPLAIN SELECT id, body FROM documents.books WHERE body @> '{"published": {"year": 1969}}';

-- Which fields do the documents have?
SELECT field, count(*) FROM documents.books, jsonb_object_keys(body) field GROUP BY field ORDER BY field;
