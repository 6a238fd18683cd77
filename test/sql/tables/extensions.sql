-- The tables that can refer to extensions. PostgreSQL gives the members of those no fixed OIDs, so each file chooses its
-- members and their OIDs, and the server supplies the other fields.

-- Table: sql/types/functions/pg_proc.tsv
-- To add a function, add a line that has only its signature, such as btint4cmp(int4,int4). The lines of
-- functions that PostgreSQL lacks are kept.
-- A folder has the name of its extension without punctuation, perhaps after "pg". This covers the later tables too.
create table folders as
select distinct split_part(path, '/', 3) as folder, name from files join pg_available_extensions
    on split_part(path, '/', 3) ~ ('^(pg)?' || translate(name, '_-', '') || '$')
where path like 'sql/extension/%';
do $$ declare e text; begin
    for e in select name from folders order by 1 loop
        execute format('create extension if not exists %I cascade', e);
    end loop;
end $$;
create table declared as table declarations;
create table own_functions as
select f[1]::oid as own, d.*
from stored('functions.tsv') left join declared d on name = f[2] and arguments = f[4] and oid >= 16384;
with wanted as (select *, coalesce(f[2] || '(' || f[4] || ')', f[1]) as signature from stored('pg_proc.tsv')),
    known as (
        select distinct on (signature) name || '(' || arguments || ')' as signature, oid, fields
        from (select 1 as rank, * from declared union all select 2, * from later.declarations)
        order by signature, rank, oid)
select case when f[2] is null then coalesce(oid::text, signature) else f[1] end, coalesce(tabs(fields), tabs(f[2:]))
from wanted left join known using (signature) order by n;

-- Table: sql/extension/*/functions.tsv
-- The fields are those of pg_proc.tsv, and the function's symbol. To add a function, write its first four fields.
select own, tabs(fields), symbol from stored(:file) join own_functions on own = f[1]::oid order by 1;

-- Table: sql/extension/*/operators.tsv
-- The fields are the OID, the name, the function, the commutator, the negator, oprcanmerge, oprcanhash and the
-- comparison. To add an operator, write its first three fields.
with own as (
    select f[1]::oid as own, p.own as function, o.*
    from stored(:file) left join own_functions p on p.own = f[3]::oid
        left join pg_operator o on oprname = f[2] and oprcode = p.oid)
select o.own, o.oprname, o.function, coalesce(c.own, 0), coalesce(n.own, 0), o.oprcanmerge, o.oprcanhash,
    comparison(o.oid)
from own o left join own c on c.oid = o.oprcom left join own n on n.oid = o.oprnegate order by 1;

-- Table: sql/extension/*/casts.tsv
-- The fields are the source, the target, the context, and the function or 0. The file need only exist.
select s.typname, t.typname, castcontext, coalesce(own, 0)
from pg_cast c join pg_type s on s.oid = castsource join pg_type t on t.oid = casttarget
    join pg_depend on objid = c.oid and deptype = 'e' join pg_extension e on e.oid = refobjid
    join folders on folders.name = extname left join own_functions p on p.oid = castfunc
where folder = split_part(:file, '/', 3) and (castmethod = 'b' or own is not null)
order by 4, s.typname collate "C", t.typname collate "C";

-- Table: sql/table/access/classes.tsv sql/extension/*/classes.tsv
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
from stored(:file) left join pg_am a on amname = f[2]
    left join pg_opclass c on opcmethod = a.oid and opcname = f[3]
    left join pg_type t on t.oid = opcintype left join pg_opfamily y on y.oid = opcfamily
    left join pg_depend on objid = c.oid and deptype = 'e' left join pg_extension e on e.oid = refobjid,
    lateral (
        select case when amname = 'hash' or every(oprcanhash) then '='
            when every(exists (select from pg_amop b where b.amopmethod = 403 and b.amopopr in (o.oid, oprnegate)))
            then '<' else '-' end as kind
        from pg_amop join pg_operator o on o.oid = amopopr where amopfamily = y.oid and amoppurpose = 's') k
order by n;
