-- These documents have the old format, with a single "author".
INSERT INTO documents.books (body)
SELECT jsonb_build_object(
    'title', 'Volume ' || n,
    'author', 'Author ' || n % 200,
    'published', jsonb_build_object('year', 1900 + n % 125, 'city', (ARRAY['Oslo', 'Lima', 'Kyoto'])[n % 3 + 1]),
    'tags', jsonb_build_array((ARRAY['travel', 'geology', 'poetry', 'maps'])[n % 4 + 1]))
FROM generate_series(1, 1000) n;
