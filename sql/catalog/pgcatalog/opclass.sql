-- Generates opclass.tsv, the operator families of PostgreSQL 15. Each line has the name of a catalog and one of its
-- rows: psql -X -A -t -F $'\t' -f opclass.sql > opclass.tsv
SELECT 'pg_opfamily', oid, opfmethod, opfname, opfnamespace, opfowner FROM pg_opfamily ORDER BY oid;
SELECT 'pg_amop', oid, amopfamily, amoplefttype, amoprighttype, amopstrategy, amoppurpose, amopopr, amopmethod,
    amopsortfamily
FROM pg_amop ORDER BY oid;
SELECT 'pg_amproc', p.oid, amprocfamily, amproclefttype, amprocrighttype, amprocnum, amproc::oid
FROM pg_amproc p JOIN pg_opfamily f ON f.oid = amprocfamily WHERE opfmethod = 403 AND amprocnum = 1 ORDER BY p.oid;
