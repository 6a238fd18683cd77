-- Extracts the parameters of reference systems from the EPSG Geodetic Parameter Dataset, which IOGP owns. Debian's
-- package proj-data has a copy:
--   sqlite3 /usr/share/proj/proj.db < systems.sql
.mode tabs

-- These datums agree with WGS 84 within the accuracy of that datum, or have one accepted Helmert transformation.
create temporary table datums as
select column1 as code, column2 as shift from (values (4326, ''), (4269, ''), (4152, ''), (4759, ''), (6318, ''),
    (4617, ''), (4258, ''), (4171, ''), (4619, ''), (4283, ''), (7844, ''), (4167, ''), (4674, ''), (4612, ''),
    (6668, ''), (4490, ''), (4737, ''), (4757, ''), (3824, ''), (6706, ''), (9702, ''), (4052, ''),
    (4173, ''), (4686, ''), (4979, ''), (4277, '446.448,-125.157,542.06,0.15,0.247,0.842,-20.489'));

-- The code and name of the system, of its datum and of its ellipsoid; the radius; the inverse flattening; the shift.
.output geographic.tsv
select g.code, g.name, d.code, d.name, e.code, e.name, semi_major_axis, coalesce(inv_flattening, 0), shift
from datums join geodetic_crs g on g.auth_name = 'EPSG' and g.code = datums.code
    join geodetic_datum d on d.auth_name = 'EPSG' and d.code = datum_code
    join ellipsoid e on e.auth_name = 'EPSG' and e.code = ellipsoid_code
order by 1;

-- The unit 9110 writes 1°2'3" as 1.0203. Angles become degrees, and lengths become meters.
create temporary table parameters as
with c as (select * from conversion_table where auth_name = 'EPSG'),
    p (conversion, code, value, unit) as (
        select code, param1_code, param1_value, param1_uom_code from c
        union all select code, param2_code, param2_value, param2_uom_code from c
        union all select code, param3_code, param3_value, param3_uom_code from c
        union all select code, param4_code, param4_value, param4_uom_code from c
        union all select code, param5_code, param5_value, param5_uom_code from c
        union all select code, param6_code, param6_value, param6_uom_code from c),
    scaled as (select *, cast(round(value * 1e10) as integer) as n from p)
select conversion, column2 as name, case unit
    when 9110 then n / 10000000000 + n / 100000000 % 100 / 60.0 + n % 100000000 / 3.6e9
    when 9102 then value when 9003 then value * 1200 / 3937 else value * conv_factor end as value
from scaled join unit_of_measure u on u.auth_name = 'EPSG' and u.code = unit
    join (values (8801, 'lat_0'), (8821, 'lat_0'), (8802, 'lon_0'), (8822, 'lon_0'), (8823, 'lat_1'), (8824, 'lat_2'),
        (8805, 'k'), (8806, 'x_0'), (8826, 'x_0'), (8807, 'y_0'), (8827, 'y_0')) on column1 = scaled.code;

-- The code and name of the system, the code of its geographic system, and its projection in the notation of PROJ.
.output projected.tsv
select p.code, p.name, datums.code, '+proj=' || method.column2
    || (select group_concat(printf(' +%s=%.15g', name, value), '') from parameters where conversion = c.code)
    || ' +units=' || unit.column2
from projected_crs p join datums on datums.code = geodetic_crs_code
    join conversion_table c on c.auth_name = 'EPSG' and c.code = conversion_code
    join (values (9807, 'tmerc'), (9801, 'lcc'), (9802, 'lcc'), (9822, 'aea'), (9820, 'laea'), (1027, 'laea'),
        (9804, 'merc'), (1024, 'webmerc')) method on method.column1 = method_code
    join axis a on a.coordinate_system_auth_name = 'EPSG' and a.coordinate_system_code = p.coordinate_system_code
        and orientation = 'east'
    join (values (9001, 'm'), (9002, 'ft'), (9003, 'us-ft')) unit on unit.column1 = a.uom_code
where p.auth_name = 'EPSG' and (not p.deprecated or p.code = 2163) -- Much published data still uses 2163.
order by 1;
