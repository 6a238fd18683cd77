-- Each statement has one fault, for which the query generator has found another SQLSTATE than PostgreSQL's.
SELECT missing_schema.f(1);
--> ERROR 3F000 at 8: schema "missing_schema" does not exist
SELECT * FROM missing_schema.f(1);
--> ERROR 3F000 at 15: schema "missing_schema" does not exist
SELECT public.f(1);
--> ERROR 42883 at 8: function public.f(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT CASE WHEN generate_series(1, 1) > 0 THEN 1 END;
--> ERROR 42804 at 18: argument of CASE/WHEN must not return a set
SELECT true AND generate_series(1, 2) > 1;
--> ERROR 42804 at 17: argument of AND must not return a set
SELECT NOT generate_series(1, 2) > 1;
--> ERROR 42804 at 12: argument of NOT must not return a set
VALUES (NOT generate_series(1, 2) > 1);
--> ERROR 0A000 at 13: set-returning functions are not allowed in VALUES
SELECT count(*) FILTER (WHERE rank() OVER () > 0);
--> ERROR 42P20 at 31: window functions are not allowed in FILTER
SELECT coalesce(generate_series(1, 2), true);
--> ERROR 42804 at 40: COALESCE types integer and boolean cannot be matched
