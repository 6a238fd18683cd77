-- The built-in types with their casts and operators, and the data of time zones and text search.

-- Table: sql/types/pgdata/types.tsv
select oid, typname, format_type(oid, null), typlen, typcategory, typispreferred, typelem, typarray, typtype
from pg_type
where typnamespace = 'pg_catalog'::regnamespace and typtype in ('b', 'p', 'r', 'm')
    and (typelem = 0 or typelem in (select oid from pg_type where typtype in ('b', 'p', 'r', 'm')))
order by oid;

-- Table: sql/types/pgdata/casts.tsv
select castsource, casttarget, castcontext, castmethod, castfunc, coalesce(symbol, '-'),
    coalesce(cardinality(proargtypes), 0)
from pg_cast left join procedures p on p.oid = castfunc
union all
select castsource, casttarget, castcontext, castmethod, castfunc, prosrc, pronargs
from later.pg_cast join later.pg_proc p on p.oid = castfunc where 'bytea'::regtype in (castsource, casttarget)
order by 1, 2;

-- Table: sql/types/pgdata/operators.tsv
select o.oid, oprname, oprleft, oprright, oprresult, symbol, oprcom, oprnegate, oprcanmerge, oprcanhash,
    comparison(o.oid)
from pg_operator o join procedures p on p.oid = oprcode order by 1;

-- Table: sql/types/pgdata/procedures.tsv
-- These are the functions behind operators and casts. They can be called by name too.
select * from procedures where oid in (select oprcode from pg_operator union select castfunc from pg_cast)
union all
select p.oid, proname, prosrc, proargtypes, prorettype, provolatile, proisstrict, description
from later.pg_cast join later.pg_proc p on p.oid = castfunc join later.pg_description on objoid = p.oid
where 'bytea'::regtype in (castsource, casttarget)
order by 1;

-- Table: sql/types/pgdata/support_functions.tsv
-- These are the functions that definitions of aggregates, operators and range types can name, and those of access
-- methods, languages and text search. initdb assigns the OIDs from 10000 on, which differ between versions.
select coalesce(f[1]::oid, oid), proname, proname, proargtypes, prorettype, provolatile, proisstrict, description
from procedures left join stored('support_functions.tsv') on oid >= 10000 and f[2] = proname
where oid not in (select oprcode from pg_operator union select castfunc from pg_cast) and oid in (
    select unnest(array[aggtransfn, aggfinalfn, aggcombinefn, aggserialfn, aggdeserialfn, aggmtransfn, aggminvtransfn,
        aggmfinalfn]) from pg_aggregate
    union select unnest(array[oprrest, oprjoin]) from pg_operator
    union select rngsubdiff from pg_range
    union select amhandler from pg_am
    union select unnest(array[lanplcallfoid, laninline, lanvalidator]) from pg_language
    union select unnest(array[prsstart, prstoken, prsend, prsheadline, prslextype]) from pg_ts_parser
    union select unnest(array[tmplinit, tmpllexize]) from pg_ts_template where tmplname in ('simple', 'snowball'))
order by 1;

-- Table: sql/types/pgdata/io_functions.tsv
select 'function', oid, proname, proargtypes, prorettype, provolatile from pg_proc
where proname ~ '^enum_(in|out|recv|send)$'
    or oid in (select unnest(array[typinput, typoutput, typreceive, typsend, typmodin, typmodout]) from pg_type)
order by oid;
select 'type', oid, typinput::oid, typoutput::oid, typreceive::oid, typsend::oid, typmodin::oid, typmodout::oid
from pg_type where typtype in ('b', 'p', 'r', 'm') and oid < 10000 order by oid;

-- Table: sql/types/pgdata/function_names.tsv
select proname from pg_proc where pronamespace = 'pg_catalog'::regnamespace
union select proname from later.pg_proc where pronamespace = 'pg_catalog'::regnamespace
order by 1;

-- Table: sql/types/pgdata/function_safety.tsv
select coalesce(f[1]::oid, oid), proparallel, proleakproof
from (table pg_proc union all select * from later.pg_proc where oid < 10000 and oid not in (select oid from pg_proc))
    left join stored('support_functions.tsv') on oid >= 10000 and f[2] = proname
where pronamespace = 'pg_catalog'::regnamespace and (proparallel <> 's' or proleakproof)
order by 1;

-- Table: sql/types/pgdata/keywords.tsv
select * from pg_get_keywords();

-- Table: sql/types/datetime/zones.tsv
select abbrev, extract(epoch from utc_offset)::int, is_dst from pg_timezone_abbrevs order by 1;

-- Table: sql/types/datetime/changing_zones.tsv
-- These abbreviations stand for a zone and not for a fixed offset.
select m[1], m[2] from regexp_matches(shared_file('timezonesets/Default'), '^([A-Z]+)\s+(\w+/\S+)', 'gn') m order by 1;

-- Table: sql/types/datetime/zone_rules.tsv
-- The fields are the names of a zone and its TZif file (RFC 8536) in Base64. A change needs a new version.Results.
create view zone_files as
select name, pg_read_binary_file(substring(setting from 'system-tzdata=([^'']+)') || '/' || name) as content
from (select name from pg_timezone_names union select 'tzdata.zi'),
    (select setting from pg_config where name = 'CONFIGURE');
select split_part(convert_from(content, 'UTF8'), e'\n', 1) from zone_files where name = 'tzdata.zi';
select string_agg(name, ' ' order by name), replace(encode(content, 'base64'), e'\n', '')
from zone_files where name ~ '^[A-Z]' and name <> 'Factory' group by content order by 1;

-- Table: sql/extension/unaccent/rules.tsv
-- Version 17 puts a space before a fraction such as 1/2. Cairn does not, because stored index entries would change.
select replace(regexp_replace(line, '\t" ?(.*)"$', e'\t\\1'), '""', '"')
from string_to_table(shared_file('tsearch_data/unaccent.rules'), e'\n') line where line <> '';

-- Table: sql/types/textsearch/stopwords.tsv
select language, word
from (select distinct f[1] as language from stored('stopwords.tsv')),
    regexp_split_to_table(shared_file('tsearch_data/' || language || '.stop'), '\s+') word
where word <> '' order by 1, 2;
