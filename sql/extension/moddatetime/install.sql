CREATE FUNCTION moddatetime() RETURNS pg_catalog.trigger LANGUAGE c AS '$libdir/moddatetime';
