-- The views that are computed from other ones or from pg_catalog. systemtable.Views describes the format. As chapter 37
-- of PostgreSQL's manual specifies, a view about the usage of an object shows it only to the members of its owner.

CREATE VIEW administrable_role_authorizations AS
SELECT grantee, role_name, is_grantable FROM information_schema.applicable_roles WHERE is_grantable = 'YES';

CREATE VIEW attributes (udt_catalog, udt_schema, udt_name, attribute_name, ordinal_position, is_nullable, data_type,
    character_maximum_length, character_octet_length, collation_catalog, collation_schema, collation_name,
    numeric_precision, numeric_precision_radix, numeric_scale, datetime_precision, interval_type, attribute_udt_catalog,
    attribute_udt_schema, attribute_udt_name, dtd_identifier, is_derived_reference_attribute) AS
SELECT current_database(), cn.nspname, c.relname, a.attname, a.attnum,
    CASE WHEN t.typnotnull THEN 'NO' ELSE 'YES' END,
    CASE WHEN t.typcategory = 'A' AND t.typtype = 'b' THEN 'ARRAY' WHEN tn.nspname <> 'pg_catalog' THEN 'USER-DEFINED'
        ELSE format_type(t.oid, NULL) END,
    information_schema._pg_char_max_length(base.type, base.typmod),
    information_schema._pg_char_octet_length(base.type, base.typmod),
    CASE WHEN k.oid IS NOT NULL THEN current_database() END, kn.nspname, k.collname,
    information_schema._pg_numeric_precision(base.type, base.typmod),
    information_schema._pg_numeric_precision_radix(base.type, base.typmod),
    information_schema._pg_numeric_scale(base.type, base.typmod),
    information_schema._pg_datetime_precision(base.type, base.typmod),
    information_schema._pg_interval_type(base.type, base.typmod),
    current_database(), tn.nspname, t.typname, a.attnum, 'NO'
FROM pg_class c
    JOIN pg_namespace cn ON cn.oid = c.relnamespace
    JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
    JOIN pg_type t ON t.oid = a.atttypid
    JOIN pg_namespace tn ON tn.oid = t.typnamespace
    LEFT JOIN pg_collation k ON k.oid = a.attcollation AND k.collname <> 'default'
    LEFT JOIN pg_namespace kn ON kn.oid = k.collnamespace,
    LATERAL (SELECT coalesce(nullif(t.typbasetype, 0), t.oid), greatest(t.typtypmod, a.atttypmod)) base (type, typmod)
WHERE c.relkind = 'c' AND has_type_privilege(c.reltype, 'USAGE');

CREATE VIEW check_constraint_routine_usage AS
SELECT DISTINCT current_database(), cn.nspname, c.conname, current_database(), pn.nspname, p.proname || '_' || p.oid
FROM pg_constraint c
    JOIN pg_namespace cn ON cn.oid = c.connamespace
    JOIN pg_depend d ON d.objid = c.oid AND d.classid = 'pg_constraint'::regclass AND d.refclassid = 'pg_proc'::regclass
    JOIN pg_proc p ON p.oid = d.refobjid
    JOIN pg_namespace pn ON pn.oid = p.pronamespace
WHERE c.contype = 'c' AND pg_has_role(p.proowner, 'USAGE');

CREATE VIEW collation_character_set_applicability (collation_catalog, collation_schema, collation_name,
    character_set_name) AS
SELECT collation_catalog, collation_schema, collation_name, 'UTF8' FROM information_schema.collations;

CREATE VIEW collations AS
SELECT current_database(), n.nspname, c.collname, 'NO PAD'
FROM pg_collation c JOIN pg_namespace n ON n.oid = c.collnamespace;

CREATE VIEW character_sets (character_set_name, character_repertoire, form_of_use, default_collate_catalog,
    default_collate_schema, default_collate_name) AS
SELECT 'UTF8', 'UCS', 'UTF8', current_database(), 'pg_catalog', 'ucs_basic';

CREATE VIEW column_column_usage AS
SELECT DISTINCT current_database(), n.nspname, t.relname, used.attname, generated.attname
FROM pg_attrdef e
    JOIN pg_attribute generated ON (generated.attrelid, generated.attnum) = (e.adrelid, e.adnum)
    JOIN pg_depend d ON d.objid = e.oid AND d.classid = 'pg_attrdef'::regclass AND d.refobjid = e.adrelid
    JOIN pg_attribute used ON (used.attrelid, used.attnum) = (d.refobjid, d.refobjsubid)
    JOIN pg_class t ON t.oid = e.adrelid
    JOIN pg_namespace n ON n.oid = t.relnamespace
WHERE generated.attgenerated <> '' AND used.attnum <> e.adnum AND pg_has_role(t.relowner, 'USAGE');

CREATE VIEW column_domain_usage AS
SELECT c.domain_catalog, c.domain_schema, c.domain_name, c.table_catalog, c.table_schema, c.table_name, c.column_name
FROM information_schema.columns c
    JOIN pg_namespace n ON n.nspname = c.domain_schema
    JOIN pg_type t ON (t.typnamespace, t.typname) = (n.oid, c.domain_name)
WHERE pg_has_role(t.typowner, 'USAGE');

CREATE VIEW column_udt_usage AS
SELECT c.udt_catalog, c.udt_schema, c.udt_name, c.table_catalog, c.table_schema, c.table_name, c.column_name
FROM information_schema.columns c
    JOIN pg_namespace n ON n.nspname = c.udt_schema
    JOIN pg_type t ON (t.typnamespace, t.typname) = (n.oid, c.udt_name)
WHERE pg_has_role(t.typowner, 'USAGE');

CREATE VIEW constraint_table_usage AS
SELECT current_database(), tn.nspname, t.relname, current_database(), cn.nspname, c.conname
FROM pg_constraint c
    JOIN pg_namespace cn ON cn.oid = c.connamespace
    JOIN pg_class t ON t.oid = CASE c.contype WHEN 'f' THEN c.confrelid ELSE c.conrelid END
    JOIN pg_namespace tn ON tn.oid = t.relnamespace
WHERE c.contype IN ('f', 'p', 'u') AND pg_has_role(t.relowner, 'USAGE');

CREATE VIEW data_type_privileges AS
SELECT table_catalog, table_schema, table_name, 'TABLE', dtd_identifier FROM information_schema.columns
UNION ALL SELECT udt_catalog, udt_schema, udt_name, 'USER-DEFINED TYPE', dtd_identifier
    FROM information_schema.attributes
UNION ALL SELECT domain_catalog, domain_schema, domain_name, 'DOMAIN', dtd_identifier FROM information_schema.domains
UNION ALL SELECT specific_catalog, specific_schema, specific_name, 'ROUTINE', dtd_identifier
    FROM information_schema.routines
UNION ALL SELECT specific_catalog, specific_schema, specific_name, 'ROUTINE', dtd_identifier
    FROM information_schema.parameters;

CREATE VIEW domain_constraints AS
SELECT current_database(), n.nspname, c.conname, current_database(), n.nspname, t.typname, 'NO', 'NO'
FROM pg_constraint c JOIN pg_type t ON t.oid = c.contypid JOIN pg_namespace n ON n.oid = t.typnamespace
WHERE has_type_privilege(t.oid, 'USAGE');

CREATE VIEW domain_udt_usage AS
SELECT current_database(), bn.nspname, base.typname, current_database(), n.nspname, t.typname
FROM pg_type t
    JOIN pg_namespace n ON n.oid = t.typnamespace
    JOIN pg_type base ON base.oid = t.typbasetype
    JOIN pg_namespace bn ON bn.oid = base.typnamespace
WHERE pg_has_role(base.typowner, 'USAGE');

CREATE VIEW domains (domain_catalog, domain_schema, domain_name, data_type, character_maximum_length,
    character_octet_length, collation_catalog, collation_schema, collation_name, numeric_precision,
    numeric_precision_radix, numeric_scale, datetime_precision, interval_type, domain_default, udt_catalog, udt_schema,
    udt_name, dtd_identifier) AS
SELECT current_database(), n.nspname, t.typname,
    CASE bn.nspname WHEN 'pg_catalog' THEN format_type(base.oid, NULL) ELSE 'USER-DEFINED' END,
    information_schema._pg_char_max_length(base.oid, t.typtypmod),
    information_schema._pg_char_octet_length(base.oid, t.typtypmod),
    CASE WHEN k.oid IS NOT NULL THEN current_database() END, kn.nspname, k.collname,
    information_schema._pg_numeric_precision(base.oid, t.typtypmod),
    information_schema._pg_numeric_precision_radix(base.oid, t.typtypmod),
    information_schema._pg_numeric_scale(base.oid, t.typtypmod),
    information_schema._pg_datetime_precision(base.oid, t.typtypmod),
    information_schema._pg_interval_type(base.oid, t.typtypmod),
    t.typdefault, current_database(), bn.nspname, base.typname, 1
FROM pg_type t
    JOIN pg_namespace n ON n.oid = t.typnamespace
    JOIN pg_type base ON base.oid = t.typbasetype
    JOIN pg_namespace bn ON bn.oid = base.typnamespace
    LEFT JOIN pg_collation k ON k.oid = t.typcollation AND k.collname <> 'default'
    LEFT JOIN pg_namespace kn ON kn.oid = k.collnamespace
WHERE has_type_privilege(t.oid, 'USAGE');

CREATE VIEW element_types (object_catalog, object_schema, object_name, object_type, collection_type_identifier,
    collation_catalog, collation_schema, collation_name, data_type, udt_catalog, udt_schema, udt_name,
    dtd_identifier) AS
SELECT current_database(), o.schema, o.name, o.kind, o.identifier,
    CASE WHEN o.collation_name IS NOT NULL THEN current_database() END, o.collation_schema, o.collation_name,
    CASE en.nspname WHEN 'pg_catalog' THEN format_type(element.oid, NULL) ELSE 'USER-DEFINED' END,
    current_database(), en.nspname, element.typname, 'a' || o.identifier
FROM (
    SELECT table_schema, table_name, 'TABLE', dtd_identifier, udt_schema, udt_name, collation_schema, collation_name
    FROM information_schema.columns
    UNION ALL SELECT udt_schema, udt_name, 'USER-DEFINED TYPE', dtd_identifier, attribute_udt_schema,
        attribute_udt_name, collation_schema, collation_name
    FROM information_schema.attributes
    UNION ALL SELECT domain_schema, domain_name, 'DOMAIN', dtd_identifier, udt_schema, udt_name, collation_schema,
        collation_name
    FROM information_schema.domains
    UNION ALL SELECT specific_schema, specific_name, 'ROUTINE', dtd_identifier, type_udt_schema, type_udt_name,
        NULL, NULL
    FROM information_schema.routines
    UNION ALL SELECT specific_schema, specific_name, 'ROUTINE', dtd_identifier, udt_schema, udt_name, NULL, NULL
    FROM information_schema.parameters
) o (schema, name, kind, identifier, type_schema, type_name, collation_schema, collation_name)
    JOIN pg_namespace n ON n.nspname = o.type_schema
    JOIN pg_type t ON (t.typnamespace, t.typname) = (n.oid, o.type_name) AND t.typlen = -1
    JOIN pg_type element ON element.oid = t.typelem
    JOIN pg_namespace en ON en.oid = element.typnamespace;

CREATE VIEW udt_privileges AS
SELECT pg_get_userbyid(a.grantor), CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(a.grantee) END,
    current_database(), n.nspname, t.typname, 'TYPE USAGE',
    CASE WHEN a.is_grantable OR a.grantee = t.typowner THEN 'YES' ELSE 'NO' END
FROM pg_type t JOIN pg_namespace n ON n.oid = t.typnamespace,
    aclexplode(coalesce(t.typacl, acldefault('T', t.typowner))) a
WHERE t.typtype = 'c'
    AND CASE a.grantee WHEN 0 THEN true ELSE pg_has_role(a.grantee, 'USAGE') OR pg_has_role(a.grantor, 'USAGE') END;

CREATE VIEW role_udt_grants AS
SELECT * FROM information_schema.udt_privileges p
WHERE EXISTS (SELECT FROM information_schema.enabled_roles WHERE role_name IN (p.grantor, p.grantee));

CREATE VIEW usage_privileges AS
SELECT pg_get_userbyid(a.grantor), CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(a.grantee) END,
    current_database(), coalesce(n.nspname, ''), o.name, o.kind, 'USAGE',
    CASE WHEN a.is_grantable OR a.grantee = o.owner THEN 'YES' ELSE 'NO' END
FROM (
    SELECT typnamespace, typname, 'DOMAIN', typowner, coalesce(typacl, acldefault('T', typowner))
    FROM pg_type WHERE typtype = 'd'
    UNION ALL
    SELECT relnamespace, relname, 'SEQUENCE', relowner, coalesce(relacl, acldefault('s', relowner))
    FROM pg_class WHERE relkind = 'S'
    UNION ALL
    SELECT 0, fdwname, 'FOREIGN DATA WRAPPER', fdwowner, coalesce(fdwacl, acldefault('F', fdwowner))
    FROM pg_foreign_data_wrapper
    UNION ALL
    SELECT 0, srvname, 'FOREIGN SERVER', srvowner, coalesce(srvacl, acldefault('S', srvowner)) FROM pg_foreign_server
) o (schema, name, kind, owner, acl) LEFT JOIN pg_namespace n ON n.oid = o.schema, aclexplode(o.acl) a
WHERE a.privilege_type = 'USAGE'
    AND CASE a.grantee WHEN 0 THEN true ELSE pg_has_role(a.grantee, 'USAGE') OR pg_has_role(a.grantor, 'USAGE') END
UNION ALL
SELECT pg_get_userbyid(c.collowner), 'PUBLIC', current_database(), n.nspname, c.collname, 'COLLATION', 'USAGE', 'NO'
FROM pg_collation c JOIN pg_namespace n ON n.oid = c.collnamespace;

CREATE VIEW role_usage_grants AS
SELECT * FROM information_schema.usage_privileges p
WHERE EXISTS (SELECT FROM information_schema.enabled_roles WHERE role_name IN (p.grantor, p.grantee));

CREATE VIEW user_defined_types (user_defined_type_catalog, user_defined_type_schema, user_defined_type_name,
    user_defined_type_category, is_instantiable) AS
SELECT current_database(), n.nspname, c.relname, 'STRUCTURED', 'YES'
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind = 'c' AND has_type_privilege(c.reltype, 'USAGE');

CREATE VIEW view_table_usage AS
SELECT DISTINCT current_database(), vn.nspname, v.relname, current_database(), tn.nspname, t.relname
FROM pg_rewrite r
    JOIN pg_class v ON v.oid = r.ev_class AND v.relkind = 'v'
    JOIN pg_namespace vn ON vn.oid = v.relnamespace
    JOIN pg_depend d ON d.objid = r.oid AND d.classid = 'pg_rewrite'::regclass AND d.refclassid = 'pg_class'::regclass
    JOIN pg_class t ON t.oid = d.refobjid AND t.oid <> v.oid AND t.relkind IN ('r', 'p', 'v', 'f')
    JOIN pg_namespace tn ON tn.oid = t.relnamespace
WHERE pg_has_role(t.relowner, 'USAGE');

CREATE VIEW view_column_usage AS
SELECT DISTINCT current_database(), vn.nspname, v.relname, current_database(), tn.nspname, t.relname, a.attname
FROM pg_rewrite r
    JOIN pg_class v ON v.oid = r.ev_class AND v.relkind = 'v'
    JOIN pg_namespace vn ON vn.oid = v.relnamespace
    JOIN pg_depend d ON d.objid = r.oid AND d.classid = 'pg_rewrite'::regclass AND d.refclassid = 'pg_class'::regclass
    JOIN pg_class t ON t.oid = d.refobjid AND t.oid <> v.oid AND t.relkind IN ('r', 'p', 'v', 'f')
    JOIN pg_namespace tn ON tn.oid = t.relnamespace
    JOIN pg_attribute a ON (a.attrelid, a.attnum) = (t.oid, d.refobjsubid)
WHERE pg_has_role(t.relowner, 'USAGE');

CREATE VIEW view_routine_usage AS
SELECT DISTINCT current_database(), vn.nspname, v.relname, current_database(), pn.nspname, p.proname || '_' || p.oid
FROM pg_rewrite r
    JOIN pg_class v ON v.oid = r.ev_class AND v.relkind = 'v'
    JOIN pg_namespace vn ON vn.oid = v.relnamespace
    JOIN pg_depend d ON d.objid = r.oid AND d.classid = 'pg_rewrite'::regclass AND d.refclassid = 'pg_proc'::regclass
    JOIN pg_proc p ON p.oid = d.refobjid
    JOIN pg_namespace pn ON pn.oid = p.pronamespace
WHERE pg_has_role(p.proowner, 'USAGE');

-- The identifiers in the next three tables are those of ISO/IEC 9075.

CREATE VIEW sql_implementation_info (implementation_info_id, implementation_info_name, integer_value,
    character_value) AS
VALUES ('2', 'DATA SOURCE NAME', NULL, ''), ('13', 'SERVER NAME', NULL, ''), ('17', 'DBMS NAME', NULL, 'PostgreSQL'),
    ('18', 'DBMS VERSION', NULL, current_setting('server_version')), ('23', 'CURSOR COMMIT BEHAVIOR', 1, NULL),
    ('26', 'DEFAULT TRANSACTION ISOLATION', 8, NULL), ('28', 'IDENTIFIER CASE', 3, NULL),
    ('46', 'TRANSACTION CAPABLE', 2, NULL), ('85', 'NULL COLLATION', 0, NULL), ('94', 'SPECIAL CHARACTERS', NULL, ''),
    ('10003', 'CATALOG NAME', NULL, 'Y'), ('10004', 'COLLATING SEQUENCE', NULL, 'ucs_basic');

CREATE VIEW sql_parts (feature_id, feature_name, is_supported) AS
SELECT id, name, 'NO'
FROM (VALUES ('1', 'Framework (SQL/Framework)'), ('2', 'Foundation (SQL/Foundation)'),
    ('3', 'Call-Level Interface (SQL/CLI)'), ('4', 'Persistent Stored Modules (SQL/PSM)'),
    ('9', 'Management of External Data (SQL/MED)'), ('10', 'Object Language Bindings (SQL/OLB)'),
    ('11', 'Information and Definition Schema (SQL/Schemata)'),
    ('13', 'Routines and Types Using the Java Programming Language (SQL/JRT)'),
    ('14', 'XML-Related Specifications (SQL/XML)'), ('15', 'Multi-Dimensional Arrays (SQL/MDA)')) part (id, name);

CREATE VIEW sql_sizing (sizing_id, sizing_name, supported_value) AS
SELECT id, 'MAXIMUM ' || name, value
FROM (VALUES (0, 'DRIVER CONNECTIONS', NULL), (1, 'CONCURRENT ACTIVITIES', 0), (30, 'COLUMN NAME LENGTH', 63),
    (31, 'CURSOR NAME LENGTH', 63), (32, 'SCHEMA NAME LENGTH', 63), (34, 'CATALOG NAME LENGTH', 63),
    (35, 'TABLE NAME LENGTH', 63), (97, 'COLUMNS IN GROUP BY', 0), (99, 'COLUMNS IN ORDER BY', 0),
    (100, 'COLUMNS IN SELECT', 1664), (101, 'COLUMNS IN TABLE', 1600), (106, 'TABLES IN SELECT', 0),
    (107, 'USER NAME LENGTH', 63), (10005, 'IDENTIFIER LENGTH', 63), (20000, 'STATEMENT OCTETS', 0),
    (20001, 'STATEMENT OCTETS DATA', 0), (20002, 'STATEMENT OCTETS SCHEMA', 0),
    (25000, 'CURRENT DEFAULT TRANSFORM GROUP LENGTH', NULL), (25001, 'CURRENT TRANSFORM GROUP LENGTH', NULL),
    (25002, 'CURRENT PATH LENGTH', 0), (25003, 'CURRENT ROLE LENGTH', NULL), (25004, 'SESSION USER LENGTH', 63),
    (25005, 'SYSTEM USER LENGTH', 63)) size (id, name, value);

CREATE VIEW _pg_foreign_data_wrappers AS
SELECT oid, fdwowner, fdwoptions, current_database(), fdwname, pg_get_userbyid(fdwowner), 'c'
FROM pg_foreign_data_wrapper WHERE has_foreign_data_wrapper_privilege(oid, 'USAGE, USAGE WITH GRANT OPTION');

CREATE VIEW foreign_data_wrappers (foreign_data_wrapper_catalog, foreign_data_wrapper_name, authorization_identifier,
    foreign_data_wrapper_language) AS
SELECT current_database(), foreign_data_wrapper_name, authorization_identifier, foreign_data_wrapper_language
FROM information_schema._pg_foreign_data_wrappers;

CREATE VIEW foreign_data_wrapper_options AS
SELECT current_database(), foreign_data_wrapper_name, option_name, option_value
FROM information_schema._pg_foreign_data_wrappers, pg_options_to_table(fdwoptions);

CREATE VIEW _pg_foreign_servers AS
SELECT s.oid, srvoptions, current_database(), srvname, current_database(), fdwname, srvtype, srvversion,
    pg_get_userbyid(srvowner)
FROM pg_foreign_server s JOIN pg_foreign_data_wrapper w ON w.oid = srvfdw
WHERE has_server_privilege(s.oid, 'USAGE, USAGE WITH GRANT OPTION');

CREATE VIEW foreign_servers AS
SELECT current_database(), foreign_server_name, current_database(), foreign_data_wrapper_name, foreign_server_type,
    foreign_server_version, authorization_identifier
FROM information_schema._pg_foreign_servers;

CREATE VIEW foreign_server_options AS
SELECT current_database(), foreign_server_name, option_name, option_value
FROM information_schema._pg_foreign_servers, pg_options_to_table(srvoptions);

CREATE VIEW _pg_foreign_tables AS
SELECT current_database(), nspname, relname, ftoptions, current_database(), srvname, pg_get_userbyid(relowner)
FROM pg_foreign_table JOIN pg_class c ON c.oid = ftrelid JOIN pg_namespace n ON n.oid = relnamespace
    JOIN pg_foreign_server s ON s.oid = ftserver
WHERE EXISTS (SELECT FROM information_schema.tables WHERE table_schema = nspname AND table_name = relname);

CREATE VIEW foreign_tables AS
SELECT current_database(), foreign_table_schema, foreign_table_name, current_database(), foreign_server_name
FROM information_schema._pg_foreign_tables;

CREATE VIEW foreign_table_options AS
SELECT current_database(), foreign_table_schema, foreign_table_name, option_name, option_value
FROM information_schema._pg_foreign_tables, pg_options_to_table(ftoptions);

CREATE VIEW _pg_foreign_table_columns (nspname, relname, attname) AS
SELECT table_schema, table_name, column_name
FROM information_schema._pg_foreign_tables
    JOIN information_schema.columns ON table_schema = foreign_table_schema AND table_name = foreign_table_name;
