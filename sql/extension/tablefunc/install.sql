-- The variants of crosstab that need no column definition list.

CREATE TYPE tablefunc_crosstab_2 AS (row_name text, category_1 text, category_2 text);

CREATE FUNCTION crosstab2(text) RETURNS SETOF tablefunc_crosstab_2 LANGUAGE sql STABLE STRICT
BEGIN ATOMIC
    SELECT * FROM crosstab($1) AS t(row_name text, category_1 text, category_2 text);
END;

CREATE TYPE tablefunc_crosstab_3 AS (row_name text, category_1 text, category_2 text, category_3 text);

CREATE FUNCTION crosstab3(text) RETURNS SETOF tablefunc_crosstab_3 LANGUAGE sql STABLE STRICT
BEGIN ATOMIC
    SELECT * FROM crosstab($1) AS t(row_name text, category_1 text, category_2 text, category_3 text);
END;

CREATE TYPE tablefunc_crosstab_4 AS (row_name text, category_1 text, category_2 text, category_3 text, category_4 text);

CREATE FUNCTION crosstab4(text) RETURNS SETOF tablefunc_crosstab_4 LANGUAGE sql STABLE STRICT
BEGIN ATOMIC
    SELECT * FROM crosstab($1) AS t(row_name text, category_1 text, category_2 text, category_3 text, category_4 text);
END;
