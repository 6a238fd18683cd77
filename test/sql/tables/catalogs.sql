-- The system catalogs, the settings and the error codes.

-- Table: sql/system/pgcatalog/columns.tsv
select system_columns('pg_catalog', 'pgcatalog/columns.tsv');

-- Table: sql/system/informationschema/columns.tsv
select system_columns('information_schema', 'informationschema/columns.tsv');

-- Table: sql/system/pgcatalog/conversions.tsv
select oid, conname, conforencoding, contoencoding from pg_conversion order by oid;

-- Table: sql/system/pgcatalog/descriptions.tsv
-- These are the comments on the built-in objects other than functions and text search objects.
select classoid, coalesce(f[2]::oid, objoid), description
from pg_description left join stored('descriptions.tsv') on objoid >= 10000 and f[3] = description
where classoid = any ('{pg_am, pg_language, pg_operator, pg_type}'::regclass[])
    or (classoid = 'pg_collation'::regclass and objoid < 10000)
order by 2;

-- Table: sql/system/pgcatalog/opclass.tsv
-- Each line has the name of a catalog and one of its rows.
select 'pg_opfamily', oid, opfmethod, opfname, opfnamespace, opfowner from pg_opfamily order by oid;
select 'pg_amop', oid, amopfamily, amoplefttype, amoprighttype, amopstrategy, amoppurpose, amopopr, amopmethod,
    amopsortfamily
from pg_amop order by oid;
select 'pg_amproc', p.oid, amprocfamily, amproclefttype, amprocrighttype, amprocnum, amproc::oid
from pg_amproc p join pg_opfamily f on f.oid = amprocfamily where opfmethod = 403 and amprocnum = 1 order by p.oid;

-- Table: sql/routine/plpgsql/conditions.tsv
select m[1], m[2] from regexp_matches(shared_file('errcodes.txt'), '^(\w{5}) +E +\w+ +(\w+)', 'gn') m;
select '72000', 'snapshot_too_old'; -- Version 17 has removed this error, which Cairn raises.

-- Table: sql/settings/settings.tsv
-- The file chooses the parameters and their defaults, which are its first two fields.
load 'plpgsql';
select f[1], f[2], case
    when f[1] = 'data_directory_mode' then tabs(f[3:]) -- It is a string in Cairn, because it is shown in octal.
    when f[1] in ('lc_collate', 'lc_ctype', 'vacuum_defer_cleanup_age') then tabs(f[3:]) -- Only version 15 has them.
    when name is not null then tabs(array[coalesce(unit, ''), category, short_desc, context, vartype,
        coalesce(min_val, ''), coalesce(case name when 'debug_discard_caches' then '1' else max_val end, ''),
        coalesce(array_to_string(enumvals, ','), '')])
    end
from stored('settings.tsv') left join pg_settings on name = f[1] order by n;
