-- Each function calls the previous one in five places, of which one runs. Inlining them all would take hours.
CREATE TABLE one AS SELECT 1 AS k;
--> SELECT 1
CREATE FUNCTION nest(name text, volatility text, tail text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 0..10 LOOP
    EXECUTE format('CREATE FUNCTION %s(x int) RETURNS int LANGUAGE sql %s AS %L', name || i, volatility,
      format(CASE i WHEN 0 THEN 'SELECT x ' ELSE 'SELECT CASE x WHEN 1 THEN %1$s(2) WHEN 2 THEN %1$s(3)
        WHEN 3 THEN %1$s(4) WHEN 4 THEN %1$s(5) ELSE %1$s(x + 1) END ' END, name || i - 1) || tail);
  END LOOP;
END $$;
--> CREATE FUNCTION
SELECT nest('v', 'VOLATILE', 'FROM one'), nest('s', 'STABLE', 'FROM one'), nest('w', 'VOLATILE', 'WHERE x > 0');
--> nest | nest | nest
--> "" | "" | ""
SELECT v10(1), s10(1), w10(1);
--> v10 | s10 | w10
--> 11 | 11 | 11
