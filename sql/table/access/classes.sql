-- Generates classes.tsv, the operator classes of PostgreSQL 15, of the extensions that Cairn has, and of pgvector 0.8.
-- Run it in a database that has those extensions: psql -X -A -t -F $'\t' -f classes.sql > classes.tsv
--
-- The columns are the OID, the method, the name, the family's OID, the input type, whether the class is the default,
-- the stored type's OID, the extension, and the family's name. PostgreSQL gives the classes of extensions no fixed OIDs,
-- so they are numbered from 11001, and a family has the number of its first class.
SELECT c.oid, amname, opcname, opcfamily, typname, opcdefault, opckeytype, '-',
    (SELECT opfname FROM pg_opfamily WHERE oid = opcfamily)
FROM pg_opclass c JOIN pg_am a ON a.oid = opcmethod JOIN pg_type t ON t.oid = opcintype
WHERE c.oid < 16384 ORDER BY c.oid;
-- The classes of isn, and those of pgvector for other types than vector, are numbered from 8801.
SELECT 8800 + row_number() OVER w, amname, opcname,
    8801 + row_number() OVER w - row_number() OVER (PARTITION BY opcfamily ORDER BY opcname),
    typname, opcdefault, 0, extname, (SELECT opfname FROM pg_opfamily WHERE oid = opcfamily)
FROM pg_opclass c JOIN pg_am a ON a.oid = opcmethod JOIN pg_type t ON t.oid = opcintype
    JOIN pg_depend d ON d.classid = 'pg_opclass'::regclass AND d.objid = c.oid AND d.deptype = 'e'
    JOIN pg_extension e ON e.oid = d.refobjid
WHERE extname IN ('isn', 'vector') AND typname <> 'vector'
WINDOW w AS (ORDER BY extname, amname, opcname) ORDER BY 1;
SELECT 11000 + row_number() OVER w, method, name, 11000 + row_number() OVER w, input, is_default, stored, extension,
    name
FROM (
    SELECT amname, opcname, typname, opcdefault, extname, CASE WHEN opckeytype < 16384 THEN opckeytype::int ELSE 0 END
    FROM pg_opclass c JOIN pg_am a ON a.oid = opcmethod JOIN pg_type t ON t.oid = opcintype
        JOIN pg_depend d ON d.classid = 'pg_opclass'::regclass AND d.objid = c.oid AND d.deptype = 'e'
        JOIN pg_extension e ON e.oid = d.refobjid
    WHERE extname IN ('bloom', 'btree_gin', 'btree_gist', 'citext', 'cube', 'hstore', 'intarray', 'ltree', 'pg_trgm')
    UNION ALL
    VALUES ('btree', 'vector_ops', 'vector', true, 'vector', 0),
        ('hnsw', 'vector_cosine_ops', 'vector', false, 'vector', 0),
        ('hnsw', 'vector_ip_ops', 'vector', false, 'vector', 0),
        ('hnsw', 'vector_l1_ops', 'vector', false, 'vector', 0),
        ('hnsw', 'vector_l2_ops', 'vector', false, 'vector', 0),
        ('ivfflat', 'vector_cosine_ops', 'vector', false, 'vector', 0),
        ('ivfflat', 'vector_ip_ops', 'vector', false, 'vector', 0),
        ('ivfflat', 'vector_l2_ops', 'vector', true, 'vector', 0)
) AS classes (method, name, input, is_default, extension, stored)
WINDOW w AS (ORDER BY extension = 'bloom', extension, method, name) ORDER BY 1;
