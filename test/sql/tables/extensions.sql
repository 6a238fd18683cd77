-- The tables that include members of extensions. PostgreSQL gives those no fixed OIDs, so each file chooses its members
-- and their OIDs, and the server supplies the other fields. sql/types/extension_registry.go has the blocks of OIDs.

-- Table: sql/types/pgdata/extensions/types.tsv
do $$ declare name text; begin
    foreach name in array '{bloom, btree_gin, btree_gist, citext, cube, earthdistance, fuzzystrmatch, hstore, intarray,
        isn, ltree, pg_trgm, pgcrypto, postgis, tablefunc, tsm_system_rows, tsm_system_time, unaccent, uuid-ossp,
        vector}'::text[]
    loop
        execute format('create extension %I', name);
    end loop;
end $$;
create table own_types as select f[1]::oid as own, f[2]::regtype::oid from stored('extensions/types.tsv');
-- own_type returns Cairn's OID of a type, or NULL if Cairn lacks it.
create function own_type(type oid) returns oid
return case when type < 16384 then type else (select own from own_types where f = type) end;
-- Cairn stores these three types with a variable length.
select own, typname, format_type(oid, null), case when typname ~ '^(box.d|spheroid)$' then -1 else typlen end,
    typcategory, typispreferred, own_type(typelem), own_type(typarray), typtype
from own_types join pg_type on oid = f order by 1;

-- Table: sql/types/pgdata/extensions/procedures.tsv
create table own_procedures as
select f[1]::oid as own, f[2] as name, f[4] as arguments, p.*
from stored('extensions/procedures.tsv') left join procedures p on proname = f[2] and oid >= 16384
    and f[4] = array_to_string(array(select own_type(t) from unnest(proargtypes) t), ' ');
select own, name, symbol, arguments, own_type(prorettype), provolatile, proisstrict, description
from own_procedures order by 1;

-- Table: sql/types/pgdata/extensions/operators.tsv
with own as (
    select f[1]::oid as own, o.* from stored('extensions/operators.tsv') left join pg_operator o
        on oprname = f[2] and own_type(oprleft) = f[3]::oid and own_type(oprright) = f[4]::oid)
select o.own, o.oprname, own_type(o.oprleft), own_type(o.oprright), own_type(o.oprresult), symbol, coalesce(c.own, 0),
    coalesce(n.own, 0), o.oprcanmerge, o.oprcanhash,
    comparison(o.oid)
from own o left join procedures p on p.oid = o.oprcode left join own c on c.oid = o.oprcom
    left join own n on n.oid = o.oprnegate
order by 1;

-- Table: sql/types/pgdata/extensions/casts.tsv
select f[1], f[2], castcontext, castmethod, coalesce(own, 0), coalesce(symbol, '-'),
    coalesce(cardinality(proargtypes), 0)
from stored('extensions/casts.tsv')
    left join pg_cast on own_type(castsource) = f[1]::oid and own_type(casttarget) = f[2]::oid
    left join own_procedures p on p.oid = castfunc
order by n;

-- Table: sql/types/functions/pg_proc.tsv
-- To add a function, add a line that has only its signature, such as btint4cmp(int4,int4). The lines of
-- functions that PostgreSQL lacks are kept.
create table declared as table declarations;
with wanted as (select *, coalesce(f[2] || '(' || f[4] || ')', f[1]) as signature from stored('pg_proc.tsv')),
    known as (
        select distinct on (signature) name || '(' || arguments || ')' as signature, oid, fields
        from (select 1 as rank, * from declared union all select 2, * from later.declarations)
        order by signature, rank, oid)
select case when f[2] is null then coalesce(oid::text, signature) else f[1] end, coalesce(tabs(fields), tabs(f[2:]))
from wanted left join known using (signature) order by n;

-- Table: sql/types/functions/extension_functions.tsv
-- The fields are those of pg_proc.tsv, and the function's symbol. To add a function, write its first four fields.
create table own_functions as
select f[1]::oid as own, d.*
from stored('extension_functions.tsv') left join declared d on name = f[2] and arguments = f[4] and oid >= 16384;
select own, tabs(fields), symbol from own_functions order by 1;

-- Table: sql/types/functions/extension_operators.tsv
-- The fields are the OID, the name, the function, the commutator, the negator, oprcanmerge, oprcanhash and the
-- comparison.
with own as (
    select f[1]::oid as own, p.own as function, o.*
    from stored('extension_operators.tsv') left join own_functions p on p.own = f[3]::oid
        left join pg_operator o on oprname = f[2] and oprcode = p.oid)
select o.own, o.oprname, o.function, coalesce(c.own, 0), coalesce(n.own, 0), o.oprcanmerge, o.oprcanhash,
    comparison(o.oid)
from own o left join own c on c.oid = o.oprcom left join own n on n.oid = o.oprnegate order by 1;

-- Table: sql/types/functions/extension_casts.tsv
select own, castcontext from pg_cast join own_functions p on p.oid = castfunc order by 1;

-- Table: sql/table/access/classes.tsv
-- The fields are the OID, the method, the name, the family's OID, the input type, whether the class is the default,
-- the stored type's OID, the extension, and the family's name. The next is = if the family has only hashable
-- operators, and < if it has only those of B-trees and their negators. The last lists its other operators, and all of
-- them for any other family. To add a class, write its first four fields.
select tabs(f[1:4]), typname, opcdefault, case when opckeytype < 16384 then opckeytype else 0 end,
    coalesce(extname, '-'), opfname, kind, coalesce((
        select string_agg(format('%s(%s,%s)', oprname, l.typname, r.typname), ' '
            order by amopstrategy, l.typname collate "C", r.typname collate "C")
        from pg_amop join pg_operator o on o.oid = amopopr
            join pg_type l on l.oid = oprleft join pg_type r on r.oid = oprright
        where amopfamily = y.oid and (kind = '-' or amoppurpose = 'o')), '-')
from stored('classes.tsv') left join pg_am a on amname = f[2]
    left join pg_opclass c on opcmethod = a.oid and opcname = f[3]
    left join pg_type t on t.oid = opcintype left join pg_opfamily y on y.oid = opcfamily
    left join pg_depend on objid = c.oid and deptype = 'e' left join pg_extension e on e.oid = refobjid,
    lateral (
        select case when amname = 'hash' or every(oprcanhash) then '='
            when every(exists (select from pg_amop b where b.amopmethod = 403 and b.amopopr in (o.oid, oprnegate)))
            then '<' else '-' end as kind
        from pg_amop join pg_operator o on o.oid = amopopr where amopfamily = y.oid and amoppurpose = 's') k
order by n;
