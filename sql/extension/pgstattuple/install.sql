-- Cairn has no pages, and keeps old versions of rows apart from tables. The figures that describe those are NULL.
--
-- SECURITY DEFINER lets a superuser grant the functions to other roles, as in PostgreSQL. Those that take a name are
-- not, because they must resolve it as the caller.

-- The rows of a system catalog are computed, so they are counted by a query and take no space.
CREATE FUNCTION _pgstattuple_contents(relation regclass, OUT entries int8, OUT bytes int8)
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    SELECT c.entries, c.bytes INTO entries, bytes FROM cairn.relation_contents(relation) c;
    IF entries IS NULL THEN
        BEGIN
            EXECUTE format('SELECT count(*) FROM %s', relation) INTO entries;
        EXCEPTION WHEN feature_not_supported THEN -- The number is unknown for a catalog that cannot be read.
        END;
    END IF;
END $$;

CREATE FUNCTION pgstattuple(reloid regclass, OUT table_len int8, OUT tuple_count int8, OUT tuple_len int8,
    OUT tuple_percent float8, OUT dead_tuple_count int8, OUT dead_tuple_len int8, OUT dead_tuple_percent float8,
    OUT free_space int8, OUT free_percent float8)
LANGUAGE sql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp BEGIN ATOMIC
    SELECT pg_relation_size($1), entries, bytes, NULL::float8, NULL::int8, NULL::int8, NULL::float8, NULL::int8,
        NULL::float8
    FROM _pgstattuple_contents($1);
END;

CREATE FUNCTION pgstattuple(relname text, OUT table_len int8, OUT tuple_count int8, OUT tuple_len int8,
    OUT tuple_percent float8, OUT dead_tuple_count int8, OUT dead_tuple_len int8, OUT dead_tuple_percent float8,
    OUT free_space int8, OUT free_percent float8)
LANGUAGE sql STRICT BEGIN ATOMIC SELECT * FROM pgstattuple(relname::regclass); END;

CREATE FUNCTION pgstattuple_approx(reloid regclass, OUT table_len int8, OUT scanned_percent float8,
    OUT approx_tuple_count int8, OUT approx_tuple_len int8, OUT approx_tuple_percent float8, OUT dead_tuple_count int8,
    OUT dead_tuple_len int8, OUT dead_tuple_percent float8, OUT approx_free_space int8, OUT approx_free_percent float8)
LANGUAGE sql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp BEGIN ATOMIC
    SELECT pg_relation_size($1), 100::float8, entries, bytes, NULL::float8, NULL::int8, NULL::int8, NULL::float8,
        NULL::int8, NULL::float8
    FROM _pgstattuple_contents($1);
END;

CREATE FUNCTION pgstatindex(relname regclass, OUT version int4, OUT tree_level int4, OUT index_size int8,
    OUT root_block_no int8, OUT internal_pages int8, OUT leaf_pages int8, OUT empty_pages int8, OUT deleted_pages int8,
    OUT avg_leaf_density float8, OUT leaf_fragmentation float8)
LANGUAGE sql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT NULL::int4, NULL::int4, pg_relation_size($1), NULL::int8, NULL::int8, NULL::int8, NULL::int8, NULL::int8,
        NULL::float8, NULL::float8
    FROM cairn.relation_contents($1, 'btree')
$$;

CREATE FUNCTION pgstatindex(relname text, OUT version int4, OUT tree_level int4, OUT index_size int8,
    OUT root_block_no int8, OUT internal_pages int8, OUT leaf_pages int8, OUT empty_pages int8, OUT deleted_pages int8,
    OUT avg_leaf_density float8, OUT leaf_fragmentation float8)
LANGUAGE sql STRICT BEGIN ATOMIC SELECT * FROM pgstatindex(relname::regclass); END;

CREATE FUNCTION pgstatginindex(relname regclass, OUT version int4, OUT pending_pages int4, OUT pending_tuples int8)
LANGUAGE sql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT NULL::int4, 0, 0::int8
    FROM cairn.relation_contents($1, 'gin')
$$;

CREATE FUNCTION pgstathashindex(relname regclass, OUT version int4, OUT bucket_pages int8, OUT overflow_pages int8,
    OUT bitmap_pages int8, OUT unused_pages int8, OUT live_items int8, OUT dead_items int8, OUT free_percent float8)
LANGUAGE sql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT NULL::int4, NULL::int8, NULL::int8, NULL::int8, NULL::int8, entries, NULL::int8, NULL::float8
    FROM cairn.relation_contents($1, 'hash')
$$;

-- The result is the size in units of 8 kB.
CREATE FUNCTION pg_relpages(relname regclass) RETURNS int8
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF (SELECT relkind FROM pg_class WHERE oid = $1) NOT IN ('r', 'm', 'i', 'S') THEN
        RAISE wrong_object_type USING MESSAGE = format('cannot get page count of relation "%s"', $1);
    END IF;
    RETURN pg_relation_size($1) / 8192;
END $$;

CREATE FUNCTION pg_relpages(relname text) RETURNS int8 LANGUAGE sql STRICT RETURN pg_relpages(relname::regclass);

REVOKE ALL ON FUNCTION pgstattuple(regclass), pgstattuple(text), pgstattuple_approx(regclass), pgstatindex(regclass),
    pgstatindex(text), pgstatginindex(regclass), pgstathashindex(regclass), pg_relpages(regclass), pg_relpages(text)
    FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pgstattuple(regclass), pgstattuple(text), pgstattuple_approx(regclass), pgstatindex(regclass),
    pgstatindex(text), pgstatginindex(regclass), pgstathashindex(regclass), pg_relpages(regclass), pg_relpages(text) TO
    pg_stat_scan_tables;
