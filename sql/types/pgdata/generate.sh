#!/bin/sh
# Regenerates the built-in catalog data (types, casts, operators and time zones) from
# a running PostgreSQL 15 and one of version 18: PGHOST=… PGUSER=… ./generate.sh URL_OF_18
set -e
newer=${1:?the URL of a PostgreSQL 18 server is missing}
cd "$(dirname "$0")"
dump() { psql -X -d template1 -A -t -F "$(printf '\t')" -c "$2" >"$1"; }

dump types.tsv "select t.oid, typname, format_type(t.oid, null), typlen, typcategory, typispreferred, typelem,
    typarray, typtype
  from pg_type t left join pg_class c on c.oid = typrelid
  where (typnamespace = 'pg_catalog'::regnamespace) and typtype in ('b', 'p', 'r', 'm')
      and (typelem = 0 or typelem in (select oid from pg_type where typtype in ('b', 'p', 'r', 'm'))) order by t.oid"
# A cast's function is named by its source function in the server, or by its
# name where it is written in SQL; it is - for a binary coercible cast.
dump casts.tsv "select castsource, casttarget, castcontext, castmethod, coalesce(p.oid, 0),
    coalesce(case when prolang = 14 then proname else prosrc end, '-'), coalesce(pronargs, 0)
  from pg_cast left join pg_proc p on p.oid = castfunc order by 1, 2"
dump operators.tsv "select o.oid, oprname, oprleft, oprright, oprresult, case when prolang = 14 then proname
    else prosrc end, oprcom, oprnegate, oprcanmerge, oprcanhash
  from pg_operator o join pg_proc p on p.oid = oprcode order by o.oid"
# The functions behind operators and casts; they can be called by name too.
dump procedures.tsv "select p.oid, proname, case when prolang = 14 then proname else prosrc end, proargtypes,
    prorettype, provolatile, proisstrict, coalesce(d.description, '')
  from pg_proc p left join pg_description d on d.objoid = p.oid and d.classoid = 'pg_proc'::regclass
  where prokind = 'f' and (p.oid in (select oprcode from pg_operator) or p.oid in (select castfunc from pg_cast))
      order by p.oid"
dump function_names.tsv "select distinct proname from pg_proc where pronamespace = 'pg_catalog'::regnamespace
    order by 1"
dump function_safety.tsv "select oid, proparallel, proleakproof from pg_proc
  where pronamespace = 'pg_catalog'::regnamespace and (proparallel <> 's' or proleakproof) order by 1"
dump zones.tsv "select abbrev, extract(epoch from utc_offset)::int, is_dst from pg_timezone_abbrevs order by 1"
# The abbreviations that stand for a zone and not for a fixed offset.
dump changing_zones.tsv "select m[1], m[2] from pg_config,
    regexp_matches(pg_read_file(setting || '/timezonesets/Default'), '^([A-Z]+)\s+(\w+/\S+)', 'gn') m
  where name = 'SHAREDIR' order by 1"
dump zone_names.tsv "select name from pg_timezone_names where name not like 'posix%'
    and name not in ('localtime', 'Factory') order by 1"
psql -X -d template1 -A -t -F "$(printf '\t')" -f io_functions.sql >io_functions.tsv
# The functions that definitions of aggregates, operators and range types can name, and those of access methods,
# languages and text search, in the format of procedures.tsv.
dump support_functions.tsv "select p.oid, proname, proname, proargtypes, prorettype, provolatile, proisstrict,
    coalesce(obj_description(p.oid, 'pg_proc'), '')
  from pg_proc p
  where p.oid not in (select oprcode from pg_operator union select castfunc from pg_cast)
    and p.oid in (select unnest(array[aggtransfn, aggfinalfn, aggcombinefn, aggserialfn, aggdeserialfn, aggmtransfn,
        aggminvtransfn, aggmfinalfn]) from pg_aggregate
      union select unnest(array[oprrest, oprjoin]) from pg_operator union select rngsubdiff from pg_range
      union select amhandler from pg_am
      union select unnest(array[lanplcallfoid, laninline, lanvalidator]) from pg_language
      union select unnest(array[prsstart, prstoken, prsend, prsheadline, prslextype]) from pg_ts_parser
      union select unnest(array[tmplinit, tmpllexize]) from pg_ts_template where tmplname in ('simple', 'snowball'))
  order by p.oid"

# PostgreSQL 18 adds the casts of bytea, and the names and properties of later functions.
add() {
  file=$1 query=$2
  shift 2
  psql -X "$newer" -A -t -F "$(printf '\t')" -c "$query" | LC_ALL=C sort -u "$@" -o "$file" "$file" -
}
bytea="from pg_cast join pg_proc p on p.oid = castfunc where 'bytea'::regtype in (castsource, casttarget)"
known=$(psql -X -d template1 -A -t -c "select array_agg(oid) from pg_proc")
add casts.tsv "select castsource, casttarget, castcontext, castmethod, p.oid, prosrc, pronargs $bytea" -k1,1n -k2,2n
add procedures.tsv "select p.oid, proname, prosrc, proargtypes, prorettype, provolatile, proisstrict,
    obj_description(p.oid) $bytea" -n
add function_names.tsv "select proname from pg_proc where pronamespace = 'pg_catalog'::regnamespace"
add function_safety.tsv "select oid, proparallel, proleakproof from pg_proc
  where oid < 10000 and oid <> all ('$known') and (proparallel <> 's' or proleakproof)" -n
