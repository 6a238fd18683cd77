-- Generates io_functions.tsv: first the type I/O functions, then the functions of each type.
SELECT 'function', p.oid, p.proname, p.proargtypes, p.prorettype, p.provolatile FROM pg_proc p
WHERE p.proname ~ '^enum_(in|out|recv|send)$'
    OR EXISTS (SELECT FROM pg_type t WHERE p.oid IN (t.typinput, t.typoutput, t.typreceive, t.typsend, t.typmodin,
    t.typmodout))
ORDER BY p.oid;
SELECT 'type', t.oid, t.typinput::oid, t.typoutput::oid, t.typreceive::oid, t.typsend::oid, t.typmodin::oid,
    t.typmodout::oid FROM pg_type t
WHERE t.typtype IN ('b', 'p', 'r', 'm') AND t.oid < 10000 ORDER BY t.oid;
