-- The statements about subscriptions that need no publisher. test/cluster/subscription has the others.
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (unknown);
--> ERROR 42601: unrecognized subscription parameter: "unknown"
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (binary = maybe);
--> ERROR 42601: binary requires a Boolean value
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (binary, binary);
--> ERROR 42601 at 65: conflicting or redundant options
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (connect = false, enabled);
--> ERROR 42601: connect = false and enabled = true are mutually exclusive options
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (connect = false, copy_data);
--> ERROR 42601: connect = false and copy_data = true are mutually exclusive options
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (slot_name = NONE);
--> ERROR 42601: subscription with slot_name = NONE must also set enabled = false
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (slot_name = NONE, enabled = false);
--> ERROR 42601: subscription with slot_name = NONE must also set create_slot = false
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (slot_name = NONE, enabled = false, create_slot);
--> ERROR 42601: slot_name = NONE and create_slot = true are mutually exclusive options
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (slot_name = 'Upper');
--> ERROR 42602: replication slot name "Upper" contains invalid character
--> HINT: Replication slot names may only contain lower case letters, numbers, and the underscore character.
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (synchronous_commit = 'sometimes');
--> ERROR 22023: invalid value for parameter "synchronous_commit": "sometimes"
--> HINT: Available values: local, remote_write, remote_apply, on, off.
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p, p WITH (connect = false);
--> ERROR 42710: publication name "p" used more than once
BEGIN;
--> BEGIN
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p;
--> ERROR 25001: CREATE SUBSCRIPTION ... WITH (create_slot = true) cannot run inside a transaction block
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
CREATE SUBSCRIPTION undone CONNECTION '' PUBLICATION p WITH (connect = false);
--> WARNING: subscription was created, but is not connected
--> HINT: To initiate replication, you must manually create the replication slot, enable the subscription, and refresh the subscription.
--> CREATE SUBSCRIPTION
ROLLBACK;
--> ROLLBACK
CREATE SUBSCRIPTION s CONNECTION 'dbname=absent' PUBLICATION p WITH (connect = false);
--> WARNING: subscription was created, but is not connected
--> HINT: To initiate replication, you must manually create the replication slot, enable the subscription, and refresh the subscription.
--> CREATE SUBSCRIPTION
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (connect = false);
--> ERROR 42710: subscription "s" already exists
ALTER SUBSCRIPTION s SET (binary, disable_on_error = on, synchronous_commit = local, streaming = off);
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION s SET (create_slot = false);
--> ERROR 42601: unrecognized subscription parameter: "create_slot"
ALTER SUBSCRIPTION s CONNECTION 'dbname=other';
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION s REFRESH PUBLICATION;
--> ERROR 55000: ALTER SUBSCRIPTION ... REFRESH is not allowed for disabled subscriptions
ALTER SUBSCRIPTION s SET PUBLICATION a, b;
--> ERROR 55000: ALTER SUBSCRIPTION with refresh is not allowed for disabled subscriptions
--> HINT: Use ALTER SUBSCRIPTION ... SET PUBLICATION ... WITH (refresh = false).
ALTER SUBSCRIPTION s SET PUBLICATION a, b WITH (refresh = false);
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION s ADD PUBLICATION b WITH (refresh = false);
--> ERROR 42710: publication "b" is already in subscription "s"
ALTER SUBSCRIPTION s ADD PUBLICATION c WITH (refresh = false);
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION s DROP PUBLICATION d WITH (refresh = false);
--> ERROR 42P17: publication "d" is not in subscription "s"
ALTER SUBSCRIPTION s DROP PUBLICATION a, b, c WITH (refresh = false);
--> ERROR 42P17: cannot drop all the publications from a subscription
ALTER SUBSCRIPTION s DROP PUBLICATION a WITH (refresh = false);
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION s SKIP (lsn = '0/0');
--> ERROR 22023: invalid WAL location (LSN): 0/0
ALTER SUBSCRIPTION s SKIP (lsn = '1/A0');
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION s RENAME TO renamed;
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION s DISABLE;
--> ERROR 42704: subscription "s" does not exist
COMMENT ON SUBSCRIPTION renamed IS 'a comment';
--> COMMENT
\dRs+
-->                                                                                             List of subscriptions
-->   Name   |  Owner   | Enabled | Publication | Binary | Streaming | Two-phase commit | Disable on error | Origin | Password required | Run as owner? | Failover | Synchronous commit |   Conninfo   | Skip LSN
--> ---------+----------+---------+-------------+--------+-----------+------------------+------------------+--------+-------------------+---------------+----------+--------------------+--------------+----------
-->  renamed | postgres | f       | {b,c}       | t      | off       | d                | t                | any    | t                 | f             | f        | local              | dbname=other | 1/A0
--> (1 row)
SELECT obj_description(oid, 'pg_subscription'), subslotname FROM pg_subscription WHERE subname = 'renamed';
--> obj_description | subslotname
--> a comment | s
SELECT subname, pid, relid, received_lsn FROM pg_stat_subscription WHERE subname = 'renamed';
--> subname | pid | relid | received_lsn
--> renamed | NULL | NULL | NULL
SELECT apply_error_count, sync_error_count, stats_reset FROM pg_stat_subscription_stats WHERE subname = 'renamed';
--> apply_error_count | sync_error_count | stats_reset
--> 0 | 0 | NULL

-- Owners.
CREATE ROLE subscription_user;
--> CREATE ROLE
BEGIN;
--> BEGIN
-- Differs in postgres: Cairn supports only superusers as owners.
ALTER SUBSCRIPTION renamed OWNER TO subscription_user;
--> ERROR 0A000: a subscription whose owner is not a superuser is not supported by Cairn yet
ROLLBACK;
--> ROLLBACK
SET ROLE subscription_user;
--> SET
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION p WITH (connect = false);
--> ERROR 42501: permission denied to create subscription
--> DETAIL: Only roles with privileges of the "pg_create_subscription" role may create subscriptions.
ALTER SUBSCRIPTION renamed DISABLE;
--> ERROR 42501: must be owner of subscription renamed
DROP SUBSCRIPTION renamed;
--> ERROR 42501: must be owner of subscription renamed
SELECT subconninfo FROM pg_subscription;
--> ERROR 42501: permission denied for table pg_subscription
RESET ROLE;
--> RESET
ALTER ROLE subscription_user SUPERUSER;
--> ALTER ROLE
ALTER SUBSCRIPTION renamed OWNER TO subscription_user;
--> ALTER SUBSCRIPTION
ALTER ROLE subscription_user RENAME TO subscription_owner;
--> ALTER ROLE
DROP ROLE subscription_owner;
--> ERROR 2BP01: role "subscription_owner" cannot be dropped because some objects depend on it
--> DETAIL: owner of subscription renamed
REASSIGN OWNED BY subscription_owner TO postgres;
--> REASSIGN OWNED
DROP ROLE subscription_owner;
--> DROP ROLE

BEGIN;
--> BEGIN
DROP SUBSCRIPTION renamed;
--> ERROR 25001: DROP SUBSCRIPTION cannot run inside a transaction block
ROLLBACK;
--> ROLLBACK
ALTER SUBSCRIPTION renamed SET (slot_name = NONE);
--> ALTER SUBSCRIPTION
ALTER SUBSCRIPTION renamed ENABLE;
--> ERROR 55000: cannot enable subscription that does not have a slot name
DROP SUBSCRIPTION renamed;
--> DROP SUBSCRIPTION
DROP SUBSCRIPTION renamed;
--> ERROR 42704: subscription "renamed" does not exist
