create extension postgres_fdw;
create server later foreign data wrapper postgres_fdw options (host '127.0.0.1', port ':port');
create user mapping for postgres server later options (user 'postgres');
create schema later;
import foreign schema pg_catalog limit to (pg_cast, pg_description, pg_proc) from server later into later;
import foreign schema public from server later into later;

create table files (path text, content text);

-- stored returns the line numbers and the fields of the file whose path ends with the argument, before this run.
create function stored(file text) returns table (n int8, f text[]) begin atomic
    select n, string_to_array(line, e'\t') from files, string_to_table(content, e'\n') with ordinality u (line, n)
    where '/' || path like '%/' || file and line ~ '^[^#]';
end;

-- shared_file returns a file of the server's installation.
create function shared_file(path text) returns text
return (select pg_read_file(setting || '/' || path) from pg_config where name = 'SHAREDIR');

create function tabs(fields text[]) returns text return array_to_string(fields, e'\t');

-- Cairn finds the implementation of a function by its symbol in PostgreSQL, or by its name if it is written in SQL.
create view procedures as
select oid, proname, case when prolang = 14 then proname::text else prosrc end as symbol, proargtypes, prorettype,
    provolatile, proisstrict, coalesce(obj_description(oid, 'pg_proc'), '') as description
from pg_proc;

-- system_columns returns the lines of a file columns.tsv. Relations keep their OIDs, and text replaces the types of
-- statistics. For the setting postgres_version, a last field lists the versions that have a column, unless all do.
-- That field and the lines of earlier versions are kept.
create function system_columns(schema regnamespace, file text) returns setof text begin atomic
    with old as (select * from stored(file)),
    new as (
        select c.oid, relname::text, relkind, attname::text, attnum, attnotnull, case
            when (b.typname = 'anyarray' and relname <> 'pg_attribute') or b.typname = '_pg_statistic' then '_text'
            when b.typname in ('pg_dependencies', 'pg_mcv_list', 'pg_ndistinct') then 'text'
            else b.typname end as type
        from pg_class c join pg_attribute on attrelid = c.oid join pg_type t on t.oid = atttypid
            join pg_type b on b.oid = coalesce(nullif(t.typbasetype, 0), t.oid)
        where relnamespace = schema and relkind in ('r', 'v') and attnum > 0),
    relations as (select distinct f[1]::oid as oid, f[2] as relname from old),
    merged as (
        select coalesce(r.oid, new.oid) as oid, attnum, n, concat_ws(e'\t', coalesce(r.oid, new.oid), relname, relkind,
            attname, type, attnotnull, case when n is null then '17' else f[7] end) as line
        from new left join relations r using (relname) left join old on (f[2], f[4]) = (relname, attname))
    select line from (
        table merged
        union all
        select f[1]::oid, (select max(attnum) from merged m where m.oid = f[1]::oid and m.n < old.n), n, tabs(f)
        from old where f[7] !~ '17')
    order by oid, attnum nulls first, n;
end;

-- This is the types.Comparison of an operator, or the empty string.
create function comparison(operator oid) returns text return coalesce((
    select min(oprname)
    from pg_operator o join pg_amop on amopopr = case oprname when '<>' then oprnegate else o.oid end
        join pg_opclass on opcfamily = amopfamily and opcdefault join pg_am m on m.oid = amopmethod
    where o.oid = operator and replace(oprname, '<>', '=') =
        case amname when 'hash' then '=' when 'btree' then ('{<, <=, =, >=, >}'::text[])[amopstrategy] end), '');
