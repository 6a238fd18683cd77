-- The domain marks the columns that refer to large objects, which some drivers look for.
CREATE DOMAIN lo AS pg_catalog.oid;

CREATE FUNCTION lo_oid(lo) RETURNS pg_catalog.oid LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    AS 'SELECT $1::pg_catalog.oid';

CREATE FUNCTION lo_manage() RETURNS pg_catalog.trigger LANGUAGE c AS '$libdir/lo';
