-- Extracts the parameters of reference systems from the EPSG Geodetic Parameter Dataset, which IOGP owns. Debian's
-- package proj-data has a copy:
--   sqlite3 /usr/share/proj/proj.db < systems.sql
.mode tabs

-- These datums agree with WGS 84 within the accuracy of that datum, or have one accepted Helmert transformation.
create temporary table datums as
select column1 as code, column2 as shift from (values (4326, ''), (4269, ''), (4152, ''), (4759, ''), (6318, ''),
    (4617, ''), (4258, ''), (4171, ''), (4619, ''), (4283, ''), (7844, ''), (4167, ''), (4674, ''), (4612, ''),
    (6668, ''), (4490, ''), (4737, ''), (4757, ''), (3824, ''), (6706, ''), (9702, ''), (4052, ''),
    (4173, ''), (4686, ''), (4979, ''), (4277, '446.448,-125.157,542.06,0.15,0.247,0.842,-20.489'),
    (4023, ''), (4081, ''), (4148, ''), (4180, ''), (4659, ''), (4661, ''), (4669, ''), (4755, ''), (4761, ''),
    (4765, ''), (5252, ''), (5324, ''), (5340, ''), (6365, ''), (7798, ''), (8685, ''));

-- These older datums have Helmert transformations for several areas. The method 9607 rotates the frame and not the
-- position, and the unit 9109 is the microradian.
create temporary table shifts as
with rotated as (
    select *, iif(method_code = 9607, -1, 1) * iif(rotation_uom_code = 9109, 0.648 / pi(), 1) as turn
    from helmert_transformation_table h
    where auth_name = 'EPSG' and not deprecated and method_code in (9603, 9606, 9607) and target_crs_code = 4326
        and source_crs_code in (3906, 4121, 4123, 4124, 4141, 4149, 4150, 4156, 4178, 4179, 4181, 4202, 4203, 4230,
            4237, 4265, 4267, 4272, 4284, 4289, 4299, 4300, 4301, 4312, 4313, 4314, 4611, 4618, 4756)
        and not exists (select 1 from supersession where superseded_table_name = 'helmert_transformation'
            and superseded_code = h.code and replacement_table_name = superseded_table_name and same_source_target_crs))
select source_crs_code as datum, r.code, accuracy, west_lon, south_lat, east_lon, north_lat,
    (east_lon - west_lon + 360 * (east_lon < west_lon)) * (north_lat - south_lat) as area,
    printf('%.9g,%.9g,%.9g,%.9g,%.9g,%.9g,%.9g', tx, ty, tz, rx * turn, ry * turn, rz * turn, scale_difference) as shift
from rotated r join usage on object_table_name = 'helmert_transformation' and object_code = r.code
    join extent e on e.auth_name = 'EPSG' and e.code = extent_code;

insert into datums select datum, (select shift from shifts where datum = s.datum order by area desc, accuracy, code desc)
from shifts s group by datum;

-- The code of the system; the west, south, east and north of the area; the shift. The best for a point comes first.
.output shifts.tsv
select datum, west_lon, south_lat, east_lon, north_lat, shift from shifts order by datum, accuracy, area, code desc;

-- The code and name of the system, of its datum and of its ellipsoid; the radius; the inverse flattening; the shift.
.output geographic.tsv
select g.code, g.name, d.code, d.name, e.code, e.name, semi_major_axis,
    coalesce(inv_flattening, semi_major_axis / (semi_major_axis - semi_minor_axis), 0), shift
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
        union all select code, param6_code, param6_value, param6_uom_code from c
        union all select code, param7_code, param7_value, param7_uom_code from c),
    scaled as (select *, cast(round(value * 1e10) as integer) as n from p)
select conversion, column2 as name, case unit
    when 9110 then n / 10000000000 + n / 100000000 % 100 / 60.0 + n % 100000000 / 3.6e9
    when 9102 then value when 9003 then value * 1200 / 3937 else value * conv_factor end as value
from scaled join unit_of_measure u on u.auth_name = 'EPSG' and u.code = unit
    join (values (8801, 'lat_0'), (8821, 'lat_0'), (8802, 'lon_0'), (8822, 'lon_0'), (8823, 'lat_1'), (8824, 'lat_2'),
        (8805, 'k'), (8806, 'x_0'), (8826, 'x_0'), (8807, 'y_0'), (8827, 'y_0'), (8811, 'lat_0'), (8812, 'lon_0'),
        (8833, 'lon_0'), (8815, 'k'), (8819, 'k'), (8816, 'x_0'), (8817, 'y_0'))
        on column1 = scaled.code;

-- The code and name of the system, the code of its geographic system, and its projection in the notation of PROJ.
.output projected.tsv
select p.code, p.name, datums.code, '+proj=' || method.column2
    || (select group_concat(printf(' +%s=%.15g', name, value), '') from parameters where conversion = c.code)
    || ' +units=' || unit.column2
from projected_crs p join datums on datums.code = geodetic_crs_code
    join conversion_table c on c.auth_name = 'EPSG' and c.code = conversion_code
    join (values (9807, 'tmerc'), (9801, 'lcc'), (9802, 'lcc'), (9822, 'aea'), (9820, 'laea'), (1027, 'laea'),
        (9804, 'merc'), (1024, 'webmerc'), (9809, 'sterea'), (9815, 'somerc'), (1041, 'krovak')) method
        on method.column1 = method_code and (method_code <> 9815 or (param3_value = 90 and param4_value = 90))
    join axis a on a.coordinate_system_auth_name = 'EPSG' and a.coordinate_system_code = p.coordinate_system_code
        and orientation = 'east'
    join (values (9001, 'm'), (9002, 'ft'), (9003, 'us-ft')) unit on unit.column1 = a.uom_code
where p.auth_name = 'EPSG' and (not p.deprecated or p.code = 2163) -- Much published data still uses 2163.
order by 1;
