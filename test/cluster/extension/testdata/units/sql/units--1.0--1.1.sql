CREATE FUNCTION meters(citext) RETURNS numeric LANGUAGE sql
    AS 'SELECT meters FROM @extschema@.lengths WHERE name OPERATOR(@extschema:citext@.=) $1';
