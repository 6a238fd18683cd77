CREATE SCHEMA documents;

CREATE TABLE documents.books (
    id   uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    body jsonb NOT NULL CONSTRAINT has_title CHECK (jsonb_typeof(body -> 'title') IS NOT DISTINCT FROM 'string')
);

-- One index serves searches for any value in any field, including fields that no document has yet.
CREATE INDEX books_by_content ON documents.books USING gin (body jsonb_path_ops);
