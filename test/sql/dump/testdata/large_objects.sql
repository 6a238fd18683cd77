-- Large objects: empty, sparse and of several pages, with owners and privileges.
CREATE ROLE picture_owner;
CREATE TABLE pictures (name text PRIMARY KEY, content oid);
INSERT INTO pictures VALUES
    ('empty', lo_create(5001)),
    ('long', lo_from_bytea(5002, repeat('0123456789', 2000)::bytea)),
    ('sparse', lo_create(4000000000));
SELECT lo_put(4000000000, 9000, 'end');
ALTER LARGE OBJECT 5002 OWNER TO picture_owner;
GRANT SELECT ON LARGE OBJECT 5001, 4000000000 TO PUBLIC;
GRANT UPDATE ON LARGE OBJECT 5001 TO picture_owner WITH GRANT OPTION;
COMMENT ON LARGE OBJECT 4000000000 IS 'mostly zeros';
