set timezone = 'europe/berlin';
--> SET
show timezone;
--> TimeZone
--> Europe/Berlin
--> SHOW
set time zone -8;
--> SET
show timezone;
--> TimeZone
--> <-08>+08
--> SHOW
set time zone 'UTC+3';
--> SET
show timezone;
--> TimeZone
--> UTC+3
--> SHOW
set time zone 'nowhere/x';
--> ERROR 22023: invalid value for parameter "TimeZone": "nowhere/x"
set time zone interval '+05:30' hour to minute;
--> SET
show timezone;
--> TimeZone
--> <+05:30>-05:30
--> SHOW
set time zone local;
--> SET
set time zone 5.5;
--> SET
show timezone;
--> TimeZone
--> <+05:30>-05:30
--> SHOW
set timezone='+05:30';
--> SET
show timezone;
--> TimeZone
--> +05:30
--> SHOW
set statement_timeout = '601500ms';
--> SET
show statement_timeout;
--> statement_timeout
--> 601500ms
--> SHOW
set statement_timeout='605s';
--> SET
show statement_timeout;
--> statement_timeout
--> 605s
--> SHOW
set statement_timeout = -1;
--> ERROR 22023: -1 ms is outside the valid range for parameter "statement_timeout" (0 ms .. 2147483647 ms)
set statement_timeout='1 xyz';
--> ERROR 22023: invalid value for parameter "statement_timeout": "1 xyz"
--> HINT: Valid units for this parameter are "us", "ms", "s", "min", "h", and "d".
set statement_timeout='abc';
--> ERROR 22023: invalid value for parameter "statement_timeout": "abc"
set statement_timeout = 120000;
--> SET
show statement_timeout;
--> statement_timeout
--> 2min
--> SHOW
set statement_timeout='601.5s';
--> SET
show statement_timeout;
--> statement_timeout
--> 601500ms
--> SHOW
set statement_timeout=0;
--> SET
set work_mem='64MB';
--> SET
show work_mem;
--> work_mem
--> 64MB
--> SHOW
set work_mem='1';
--> ERROR 22023: 1 kB is outside the valid range for parameter "work_mem" (64 kB .. 2147483647 kB)
set work_mem = '2GB';
--> SET
show work_mem;
--> work_mem
--> 2GB
--> SHOW
set work_mem='100kB';
--> SET
show work_mem;
--> work_mem
--> 100kB
--> SHOW
set work_mem='1.5MB';
--> SET
show work_mem;
--> work_mem
--> 1536kB
--> SHOW
set foo = 1;
--> ERROR 42704: unrecognized configuration parameter "foo"
set foo.bar = 'x';
--> SET
show foo.bar;
--> foo.bar
--> x
--> SHOW
show nofoo.x;
--> ERROR 42704: unrecognized configuration parameter "nofoo.x"
reset foo.bar;
--> RESET
show foo.bar;
--> foo.bar
--> ""
--> SHOW
set datestyle = 'german';
--> SET
show datestyle;
--> DateStyle
--> German, DMY
--> SHOW
set datestyle='sql,dmy';
--> SET
show datestyle;
--> DateStyle
--> SQL, DMY
--> SHOW
set datestyle to iso, ymd;
--> SET
show datestyle;
--> DateStyle
--> ISO, YMD
--> SHOW
set datestyle='bad';
--> ERROR 22023: invalid value for parameter "DateStyle": "bad"
--> DETAIL: Unrecognized key word: "bad".
set datestyle='iso,sql';
--> ERROR 22023: invalid value for parameter "DateStyle": "iso,sql"
--> DETAIL: Conflicting "datestyle" specifications.
reset datestyle;
--> RESET
show datestyle;
--> DateStyle
--> ISO, MDY
--> SHOW
set intervalstyle='sql_standard';
--> SET
show intervalstyle;
--> IntervalStyle
--> sql_standard
--> SHOW
set intervalstyle='x';
--> ERROR 22023: invalid value for parameter "intervalstyle": "x"
--> HINT: Available values: postgres, postgres_verbose, sql_standard, iso_8601.
reset all;
--> RESET
show intervalstyle;
--> IntervalStyle
--> postgres
--> SHOW
set client_min_messages = debug;
--> SET
show client_min_messages;
--> client_min_messages
--> debug2
--> SHOW
set client_min_messages=nonsense;
--> ERROR 22023: invalid value for parameter "client_min_messages": "nonsense"
--> HINT: Available values: debug5, debug4, debug3, debug2, debug1, log, notice, warning, error.
set client_min_messages=warning;
--> SET
begin;
--> BEGIN
begin;
--> WARNING: there is already a transaction in progress
--> BEGIN
rollback;
--> ROLLBACK
set client_min_messages=error;
--> SET
begin;
--> BEGIN
begin;
--> BEGIN
rollback;
--> ROLLBACK
reset client_min_messages;
--> RESET
set search_path = a, "B c", public;
--> SET
show search_path;
--> search_path
--> a, "B c", public
--> SHOW
set search_path to default;
--> SET
show search_path;
--> search_path
--> "$user", public
--> SHOW
set search_path='';
--> SET
show search_path;
--> search_path
--> ""
--> SHOW
set search_path='a,b';
--> SET
show search_path;
--> search_path
--> "a,b"
--> SHOW
reset search_path;
--> RESET
set standard_conforming_strings = on;
--> SET
set extra_float_digits=3;
--> SET
show extra_float_digits;
--> extra_float_digits
--> 3
--> SHOW
set extra_float_digits=99;
--> ERROR 22023: 99 is outside the valid range for parameter "extra_float_digits" (-15 .. 3)
set bytea_output=escape;
--> SET
show bytea_output;
--> bytea_output
--> escape
--> SHOW
set bytea_output='no';
--> ERROR 22023: invalid value for parameter "bytea_output": "no"
--> HINT: Available values: escape, hex.
set server_version='1';
--> ERROR 55P02: parameter "server_version" cannot be changed
set max_connections=5;
--> ERROR 55P02: parameter "max_connections" cannot be changed without restarting the server
set fsync=off;
--> ERROR 55P02: parameter "fsync" cannot be changed now
set block_size=1;
--> ERROR 55P02: parameter "block_size" cannot be changed
set client_encoding='utf-8';
--> SET
show client_encoding;
--> client_encoding
--> UTF8
--> SHOW
set client_encoding='nonsense';
--> ERROR 22023: invalid value for parameter "client_encoding": "nonsense"
set names 'UTF8';
--> SET
show client_encoding;
--> client_encoding
--> UTF8
--> SHOW
reset client_encoding;
--> RESET
set default_transaction_isolation='read committed';
--> SET
show default_transaction_isolation;
--> default_transaction_isolation
--> read committed
--> SHOW
set default_transaction_isolation='x';
--> ERROR 22023: invalid value for parameter "default_transaction_isolation": "x"
--> HINT: Available values: serializable, repeatable read, read committed, read uncommitted.
reset default_transaction_isolation;
--> RESET
set transaction read only;
--> WARNING: SET TRANSACTION can only be used in transaction blocks
--> SET
set local work_mem='1MB';
--> WARNING: SET LOCAL can only be used in transaction blocks
--> SET

begin;
--> BEGIN
set transaction read only;
--> SET
show transaction_read_only;
--> transaction_read_only
--> on
--> SHOW
set transaction read write;
--> SET
select 1;
--> ?column?
--> 1
set transaction read only;
--> SET
show transaction_read_only;
--> transaction_read_only
--> on
--> SHOW
set transaction read write;
--> ERROR 25001: transaction read-write mode must be set before any query
commit;
--> ROLLBACK
begin;
--> BEGIN
select 1;
--> ?column?
--> 1
set transaction isolation level repeatable read;
--> ERROR 25001: SET TRANSACTION ISOLATION LEVEL must be called before any query
commit;
--> ROLLBACK
begin;
--> BEGIN
set transaction_read_only=on;
--> SET
show transaction_read_only;
--> transaction_read_only
--> on
--> SHOW
commit;
--> COMMIT
show transaction_read_only;
--> transaction_read_only
--> off
--> SHOW
begin;
--> BEGIN
savepoint x;
--> SAVEPOINT
rollback to y;
--> ERROR 3B001: savepoint "y" does not exist
rollback;
--> ROLLBACK
release x;
--> ERROR 25P01: RELEASE SAVEPOINT can only be used in transaction blocks
rollback to x;
--> ERROR 25P01: ROLLBACK TO SAVEPOINT can only be used in transaction blocks
commit and chain;
--> ERROR 25P01: COMMIT AND CHAIN can only be used in transaction blocks
prepare a as select 1;
--> PREPARE
prepare a as select 2;
--> ERROR 42P05: prepared statement "a" already exists
execute b;
--> ERROR 26000: prepared statement "b" does not exist
deallocate b;
--> ERROR 26000: prepared statement "b" does not exist
deallocate a;
--> DEALLOCATE
deallocate all;
--> DEALLOCATE ALL
execute a(1);
--> ERROR 26000: prepared statement "a" does not exist
prepare z(int, text) as select $1, $2;
--> PREPARE
execute z(1);
--> ERROR 42601: wrong number of parameters for prepared statement "z"
--> DETAIL: Expected 2 parameters but got 1.
execute z('a', 'b');
--> ERROR 22P02 at 11: invalid input syntax for type integer: "a"
execute z(2, 3);
--> ?column? | ?column?
--> 2 | 3

lock table pg_class;
--> ERROR 25P01: LOCK TABLE can only be used in transaction blocks
begin;
--> BEGIN
lock table pg_class in access share mode;
--> LOCK TABLE
rollback;
--> ROLLBACK
select current_setting('statement_timeout'), set_config('work_mem', '3MB', false), current_setting('work_mem'), current_setting('nope', true);
--> current_setting | set_config | current_setting | current_setting
--> 0 | 3MB | 3MB | NULL
select current_setting('nope');
--> ERROR 42704: unrecognized configuration parameter "nope"
set role nobody;
--> ERROR 22023: role "nobody" does not exist
set session authorization nobody;
--> ERROR 22023: role "nobody" does not exist
set enable_seqscan = maybe;
--> ERROR 22023: parameter "enable_seqscan" requires a Boolean value
set enable_seqscan=1;
--> SET
show enable_seqscan;
--> enable_seqscan
--> on
--> SHOW
set random_page_cost=1.1;
--> SET
show random_page_cost;
--> random_page_cost
--> 1.1
--> SHOW
set random_page_cost=-5;
--> ERROR 22023: -5 is outside the valid range for parameter "random_page_cost" (0 .. 1.79769e+308)
set application_name to 'x y';
--> SET
show application_name;
--> application_name
--> x y
--> SHOW
set application_name='ö';
--> SET
show application_name;
--> application_name
--> \xc3\xb6
--> SHOW
fetch c;
--> ERROR 34000: cursor "c" does not exist
close c;
--> ERROR 34000: cursor "c" does not exist
move c;
--> ERROR 34000: cursor "c" does not exist
begin;
--> BEGIN
declare c cursor for select 1;
--> DECLARE CURSOR
declare c cursor for select 2;
--> ERROR 42P03: cursor "c" already exists
rollback;
--> ROLLBACK
begin;
--> BEGIN
declare c cursor for values (1),(2),(3);
--> DECLARE CURSOR
fetch 2 c;
--> column1
--> 1
--> 2
--> FETCH 2
fetch backward 1 c;
--> column1
--> 1
--> FETCH 1
rollback;
--> ROLLBACK
discard all;
--> DISCARD ALL
begin;
--> BEGIN
discard all;
--> ERROR 25001: DISCARD ALL cannot run inside a transaction block
rollback;
--> ROLLBACK
vacuum;
--> VACUUM
begin;
--> BEGIN
vacuum;
--> ERROR 25001: VACUUM cannot run inside a transaction block
rollback;
--> ROLLBACK
checkpoint;
--> CHECKPOINT
begin;
--> BEGIN
create database x;
--> ERROR 25001: CREATE DATABASE cannot run inside a transaction block
rollback;
--> ROLLBACK
copy (select 1) from stdin;
--> ERROR 42601 at 17: syntax error at or near "from"
copy pg_class(nope) to stdout;
--> ERROR 42703: column "nope" of relation "pg_class" does not exist
copy (select 1 as a, 'x,"y' as b, null as c) to stdout csv header;
--> "a,b,c\n"
--> "1,\"x,\"\"y\",\n"
--> COPY 1
copy (select 1 as a, E'x\ty\\' as b, null as c) to stdout;
--> "1\tx\\ty\\\\\t\\N\n"
--> COPY 1
copy (select 1) to stdout (format csv, quote 'ab');
--> ERROR 0A000: COPY quote must be a single one-byte character
copy (select 1) to stdout (quote 'a');
--> ERROR 0A000: COPY QUOTE requires CSV mode
copy (select 1) to stdout (format csv, force_quote *, header true);
--> "?column?\n"
--> "\"1\"\n"
--> COPY 1
copy (select 1) to stdout (format nonsense);
--> ERROR 22023 at 28: COPY format "nonsense" not recognized
copy (select 1) to stdout (delimiter 'a');
--> ERROR 22023: COPY delimiter cannot be "a"
 copy (values (''),('x'),(null)) to stdout csv;
--> "\"\"\n"
--> "x\n"
--> "\n"
--> COPY 3
copy (select 1) to stdout (delimiter ',', delimiter ';');
--> ERROR 42601 at 43: conflicting or redundant options
copy (select 1) to stdout (header 3);
--> ERROR 42601: header requires a Boolean value or "match"
copy (select 1) to stdout (format csv, force_null (a));
--> ERROR 22023: COPY FORCE_NULL cannot be used with COPY TO
copy (select 1 as a) to stdout (format csv, force_quote (b));
--> ERROR 42703: column "b" does not exist
explain (costs off) select 1;
--> QUERY PLAN
--> Result
--> EXPLAIN
explain (nonsense) select 1;
--> ERROR 42601 at 10: unrecognized EXPLAIN option "nonsense"
explain (costs 'x') select 1;
--> ERROR 42601: costs requires a Boolean value
explain (format x) select 1;
--> ERROR 22023 at 10: unrecognized value for EXPLAIN option "format": "x"
