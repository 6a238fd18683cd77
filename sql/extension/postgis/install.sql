-- The tables, views and management functions of postgis. sql/extension/postgis has its other members.

CREATE TYPE geometry_dump AS (path integer[], geom geometry);

CREATE TYPE valid_detail AS (valid boolean, reason varchar, location geometry);

CREATE TABLE spatial_ref_sys (
    srid integer PRIMARY KEY CHECK (srid > 0 AND srid <= 998999),
    auth_name varchar(256),
    auth_srid integer,
    srtext varchar(2048),
    proj4text varchar(2048)
);

INSERT INTO spatial_ref_sys SELECT srid, 'EPSG', srid, srtext, proj4text FROM _postgis_systems();

-- A dump has only the rows that users have added.
SELECT pg_extension_config_dump('spatial_ref_sys',
    format('WHERE NOT srid <@ %L::int4multirange', range_agg(int4range(srid, srid + 1))))
FROM spatial_ref_sys;

CREATE VIEW geography_columns AS
SELECT current_database() AS f_table_catalog, nspname AS f_table_schema, relname AS f_table_name,
    attname AS f_geography_column, postgis_typmod_dims(atttypmod) AS coord_dimension,
    postgis_typmod_srid(atttypmod) AS srid, postgis_typmod_type(atttypmod) AS type
FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace
WHERE atttypid = 'geography'::regtype AND relkind IN ('r', 'p', 'v', 'm')
    AND NOT pg_is_other_temp_schema(n.oid) AND has_table_privilege(c.oid, 'SELECT');

CREATE VIEW geometry_columns AS
SELECT current_database()::varchar(256) AS f_table_catalog, nspname AS f_table_schema, relname AS f_table_name,
    attname AS f_geometry_column, coalesce(postgis_typmod_dims(atttypmod), 2) AS coord_dimension,
    postgis_typmod_srid(atttypmod) AS srid,
    upper(regexp_replace(postgis_typmod_type(atttypmod), 'ZM?$', ''))::varchar(30) AS type
FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace
WHERE atttypid = 'geometry'::regtype AND relkind IN ('r', 'p', 'v', 'm')
    AND NOT pg_is_other_temp_schema(n.oid) AND has_table_privilege(c.oid, 'SELECT');

-- Loaders still register their columns, as they had to when this was a table.
CREATE RULE geometry_columns_insert AS ON INSERT TO geometry_columns DO INSTEAD NOTHING;
CREATE RULE geometry_columns_update AS ON UPDATE TO geometry_columns DO INSTEAD NOTHING;
CREATE RULE geometry_columns_delete AS ON DELETE TO geometry_columns DO INSTEAD NOTHING;

GRANT SELECT ON spatial_ref_sys, geometry_columns, geography_columns TO PUBLIC;

-- In the following functions, an empty name of a schema stands for the search path.
CREATE FUNCTION _postgis_table(schema_name text, table_name text) RETURNS text LANGUAGE sql STABLE
    RETURN (SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_class
        WHERE oid = concat_ws('.', quote_ident(nullif(schema_name, '')), quote_ident(table_name))::regclass);

CREATE FUNCTION _postgis_typmod(target text, column_name text) RETURNS integer LANGUAGE plpgsql STABLE AS $$
DECLARE
    typmod integer := (SELECT atttypmod FROM pg_catalog.pg_attribute
        WHERE attrelid = target::regclass AND attname = column_name AND atttypid = '@extschema@.geometry'::regtype);
BEGIN
    IF typmod IS NULL THEN
        RAISE undefined_column USING MESSAGE = format('%s has no geometry column %I', target, column_name);
    END IF;
    RETURN typmod;
END $$;

CREATE FUNCTION _postgis_check_srid(integer) RETURNS void LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF $1 > 0 AND NOT EXISTS (SELECT FROM @extschema@.spatial_ref_sys WHERE srid = $1) THEN
        RAISE invalid_parameter_value USING MESSAGE = format('SRID %s is not in spatial_ref_sys', $1);
    END IF;
END $$;

CREATE FUNCTION find_srid(varchar, varchar, varchar) RETURNS integer LANGUAGE sql STABLE STRICT
    RETURN postgis_typmod_srid(_postgis_typmod(_postgis_table($1, $2), $3));

CREATE FUNCTION addgeometrycolumn(schema_name varchar, table_name varchar, column_name varchar, new_srid integer,
    new_type varchar, new_dim integer, use_typmod boolean DEFAULT true) RETURNS text LANGUAGE plpgsql STRICT AS $$
DECLARE
    target text := @extschema@._postgis_table(schema_name, table_name);
    suffix text := CASE WHEN new_type ILIKE '%m' THEN CASE new_dim WHEN 3 THEN '' END
        ELSE (ARRAY[NULL, '', 'Z', 'ZM'])[new_dim] END;
BEGIN
    IF NOT use_typmod THEN
        RAISE feature_not_supported USING MESSAGE = 'AddGeometryColumn without a type modifier is not supported';
    ELSIF suffix IS NULL THEN
        RAISE invalid_parameter_value USING MESSAGE = format('%s cannot have %s dimensions', new_type, new_dim);
    END IF;
    PERFORM @extschema@._postgis_check_srid(new_srid);
    EXECUTE format('ALTER TABLE %s ADD %I %s(%L, %s)', target, column_name, '@extschema@.geometry', new_type || suffix,
        new_srid);
    RETURN format('%s.%s SRID:%s TYPE:%s DIMS:%s ', target, column_name, greatest(new_srid, 0), new_type, new_dim);
END $$;

CREATE FUNCTION addgeometrycolumn(table_name varchar, column_name varchar, new_srid integer, new_type varchar,
    new_dim integer, use_typmod boolean DEFAULT true) RETURNS text LANGUAGE sql STRICT
    RETURN addgeometrycolumn(''::varchar, $1, $2, $3, $4, $5, $6);

CREATE FUNCTION addgeometrycolumn(catalog_name varchar, schema_name varchar, table_name varchar, column_name varchar,
    new_srid_in integer, new_type varchar, new_dim integer, use_typmod boolean DEFAULT true) RETURNS text
LANGUAGE sql STRICT RETURN addgeometrycolumn($2, $3, $4, $5, $6, $7, $8);

CREATE FUNCTION dropgeometrycolumn(schema_name varchar, table_name varchar, column_name varchar) RETURNS text
LANGUAGE plpgsql STRICT AS $$
DECLARE
    target text := @extschema@._postgis_table(schema_name, table_name);
BEGIN
    PERFORM @extschema@._postgis_typmod(target, column_name);
    EXECUTE format('ALTER TABLE %s DROP %I', target, column_name);
    RETURN format('%s.%s effectively removed.', target, column_name);
END $$;

CREATE FUNCTION dropgeometrycolumn(table_name varchar, column_name varchar) RETURNS text LANGUAGE sql STRICT
    RETURN dropgeometrycolumn(''::varchar, $1, $2);

CREATE FUNCTION updategeometrysrid(varchar, varchar, varchar, integer) RETURNS text LANGUAGE plpgsql STRICT AS $$
DECLARE
    target text := @extschema@._postgis_table($1, $2);
BEGIN
    PERFORM @extschema@._postgis_check_srid($4);
    EXECUTE format('ALTER TABLE %s ALTER %I TYPE %s.geometry(%s, %s) USING %3$s.st_setsrid(%2$I, %5$s)', target, $3,
        '@extschema@', @extschema@.postgis_typmod_type(@extschema@._postgis_typmod(target, $3)), $4);
    RETURN format('%s.%s SRID changed to %s', target, $3, greatest($4, 0));
END $$;

CREATE FUNCTION updategeometrysrid(varchar, varchar, integer) RETURNS text LANGUAGE sql STRICT
    RETURN updategeometrysrid(''::varchar, $1, $2, $3);
