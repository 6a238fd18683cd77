-- This view exists on both servers. The column "fields" has a line of pg_proc.tsv without its OID.
create view declarations as
select p.oid, proname::text as name, arguments, case when prolang = 14 then '' else prosrc end as symbol, array[
    proname::text, prokind::text, arguments, case when provariadic <> 0 then 'v' else '' end, pronargdefaults::text,
    coalesce(array_to_string(proargnames[1:pronargs], ','), ''), r.typname::text,
    case
        -- An aclitem of Cairn contains the names of roles instead of their OIDs.
        when proname in ('acldefault', 'makeaclitem') then 's'
        when proname = 'isn_weak' then 'v' -- It reads or changes a setting.
        else provolatile::text
    end,
    case when proisstrict then 's' else '' end, case when proretset then 'r' else '' end, outputs,
    coalesce(pg_get_expr(proargdefaults, 0), ''), coalesce(aggkind::text, ''), coalesce(aggnumdirectargs, 0)::text,
    coalesce(obj_description(p.oid, 'pg_proc'), '')] as fields
from pg_proc p join pg_type r on r.oid = prorettype left join pg_aggregate on aggfnoid = p.oid,
    lateral (
        select coalesce(string_agg(replace(typname, 'pg_mcv_list', 'text'), ',' order by n), '') as arguments
        from unnest(proargtypes::oid[]) with ordinality u (oid, n) join pg_type using (oid)),
    lateral (
        select coalesce(string_agg(coalesce(proargnames[n], '') || ':' || typname, ',' order by n), '') as outputs
        from unnest(proallargtypes, proargmodes) with ordinality u (oid, mode, n) join pg_type using (oid)
        where mode in ('o', 't', 'b')
            -- Stored SQL names the columns of a function by position, so none may be inserted after a release.
            and format('%s.%s', proname, proargnames[n]) not in (
                'pg_hba_file_rules.rule_number', 'pg_hba_file_rules.file_name', 'pg_prepared_statement.result_types'));
