-- Dumps the declarations of the functions and operators of extensions. Run it in an empty database of PostgreSQL 15
-- on a server that has pgvector 0.8:
--   psql -X -q -f extensions.sql
-- It numbers the members of each extension within its block of OIDs (see ../extension_registry.go). Stored SQL
-- contains these OIDs, so the rows that exist must come out unchanged.
create temporary table blocks as
select name, 14000 + 200 * (n::int - 1) as first
from unnest('{pgcrypto,hstore,ltree,unaccent,fuzzystrmatch,intarray,cube,earthdistance,tablefunc,btree_gin,
    btree_gist}'::text[]) with ordinality u(name, n)
union all values ('citext', 9270), ('vector', 9290), ('isn', 8010), ('tsm_system_rows', 8600),
    ('tsm_system_time', 8601);
select format('create extension %I cascade', name) from blocks order by name = 'earthdistance' \gexec

create temporary view members as
select classid, objid, b.* from pg_depend d join pg_extension e on e.oid = refobjid join blocks b on b.name = extname
where deptype = 'e';

-- The support functions of index methods are left out, as are the functions that an extension's script creates.
create temporary table functions as
select p.*, first + 9 + row_number() over (partition by name order by p.oid) as number
from pg_proc p join members on classid = 'pg_proc'::regclass and objid = p.oid
where prolang <> 14 and proname !~ '^(crosstab[234]|gin_.*)$' and (name <> 'citext' or proname ~ '(in|out|send|recv)$'
        and prokind = 'f')
    and (not 'internal'::regtype = any(proargtypes) or proname ~ 'recv$' or prorettype = 'tsm_handler'::regtype)
    and not exists (select from pg_type t where t.oid = any(proargtypes || prorettype)
        and typname ~ '^(gbtreekey|ghstore|ltree_gist|intbig_gkey)');

create temporary table operators as
select o.*, first + case when name in ('vector', 'isn') then 309 else 119 end
    + row_number() over (partition by name order by o.oid) as number
from pg_operator o join members on classid = 'pg_operator'::regclass and objid = o.oid where name <> 'citext';

-- The columns are those of pg_proc.sql, and the function's symbol.
\o extension_functions.tsv
copy (
select number, proname, prokind,
    coalesce((select string_agg(typname, ',' order by n)
        from unnest(proargtypes::oid[]) with ordinality u(x, n) join pg_type t on t.oid = x), ''),
    '', 0, coalesce(array_to_string(proargnames[1:pronargs], ','), ''),
    (select typname from pg_type where oid = prorettype),
    case when proname = 'isn_weak' then 'v' else provolatile end, -- It reads or changes a setting.
    case when proisstrict then 's' else '' end, case when proretset then 'r' else '' end,
    coalesce((select string_agg(proargnames[n] || ':' || typname, ',' order by n)
        from unnest(proallargtypes, proargmodes) with ordinality u(x, mode, n) join pg_type t on t.oid = x
        where mode = 'o'), ''),
    '', '', 0, coalesce(obj_description(f.oid, 'pg_proc'), ''), prosrc
from functions f order by 1) to stdout;

-- The columns are the OID, the name, the function, the commutator, the negator, oprcanmerge and oprcanhash.
\o extension_operators.tsv
copy (
select o.number, o.oprname, f.number, coalesce(c.number, 0), coalesce(n.number, 0), o.oprcanmerge, o.oprcanhash
from operators o join functions f on f.oid = o.oprcode left join operators c on c.oid = o.oprcom
    left join operators n on n.oid = o.oprnegate
order by 1) to stdout;

-- The casts that call a function. The columns are the function and castcontext.
\o extension_casts.tsv
copy (select number, castcontext from pg_cast join functions f on f.oid = castfunc order by 1) to stdout;
