-- Schema changes: their errors, their cascades and the state that they leave.
CREATE TABLE users(id SERIAL PRIMARY KEY, name VARCHAR(100) NOT NULL, email VARCHAR(100) UNIQUE NOT NULL, created_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP);
--> CREATE TABLE
CREATE TABLE orders(id SERIAL PRIMARY KEY, user_id INTEGER REFERENCES users(id), amount DECIMAL(10,2), status VARCHAR(20) DEFAULT 'pending');
--> CREATE TABLE
INSERT INTO users(name,email) VALUES ('a','a@x'),('b','b@x');
--> INSERT 0 2
INSERT INTO orders(user_id, amount) VALUES (1, 10.5),(2,20);
--> INSERT 0 2
select id,name,email from users; select * from orders;
--> id | name | email
--> 1 | a | a@x
--> 2 | b | b@x
--> id | user_id | amount | status
--> 1 | 1 | 10.50 | pending
--> 2 | 2 | 20.00 | pending
INSERT INTO orders(user_id, amount) VALUES (9, 10.5);
--> ERROR 23503: insert or update on table "orders" violates foreign key constraint "orders_user_id_fkey"
--> DETAIL: Key (user_id)=(9) is not present in table "users".
INSERT INTO users(name,email) VALUES ('a','a@x');
--> ERROR 23505: duplicate key value violates unique constraint "users_email_key"
--> DETAIL: Key (email)=(a@x) already exists.
CREATE TABLE users(a int);
--> ERROR 42P07: relation "users" already exists
CREATE TABLE IF NOT EXISTS users(a int);
--> NOTICE: relation "users" already exists, skipping
--> CREATE TABLE
create table t(a int, a int);
--> ERROR 42701: column "a" specified more than once
create table t(a int primary key, b int primary key);
--> ERROR 42P16 at 41: multiple primary keys for table "t" are not allowed
create table t(a int, primary key(b));
--> ERROR 42703 at 23: column "b" named in key does not exist
create table t(a int, primary key(a,a));
--> ERROR 42701 at 23: column "a" appears twice in primary key constraint
create table t(a int null not null);
--> ERROR 42601 at 27: conflicting NULL/NOT NULL declarations for column "a" of table "t"
create table t(a int not null null);
--> ERROR 42601 at 31: conflicting NULL/NOT NULL declarations for column "a" of table "t"
create table t(a int default 1 default 2);
--> ERROR 42601 at 32: multiple default values specified for column "a" of table "t"
create table t(a foo);
--> ERROR 42704 at 18: type "foo" does not exist
create table t(a int references nosuch);
--> ERROR 42P01: relation "nosuch" does not exist
create table t(a int references users(name));
--> ERROR 42830: there is no unique constraint matching given keys for referenced table "users"
create table t(a text references users);
--> ERROR 42804: foreign key constraint "t_a_fkey" cannot be implemented
--> DETAIL: Key columns "a" and "id" are of incompatible types: text and integer.
create table t(a int, b int, foreign key (a,b) references users);
--> ERROR 42830: number of referencing and referenced columns for foreign key disagree
create table t(a int check (b > 1));
--> ERROR 42703 at 29: column "b" does not exist
create table t(a int check (a > 1), b int check (a > b), constraint c check (a<>b));
--> CREATE TABLE
\d t
-->                  Table "public.t"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           |          |
-->  b      | integer |           |          |
--> Check constraints:
-->     "c" CHECK (a <> b)
-->     "t_a_check" CHECK (a > 1)
-->     "t_check" CHECK (a > b)
insert into t values (0, 1);
--> ERROR 23514: new row for relation "t" violates check constraint "t_a_check"
--> DETAIL: Failing row contains (0, 1).
insert into t values (3, 4);
--> ERROR 23514: new row for relation "t" violates check constraint "t_check"
--> DETAIL: Failing row contains (3, 4).
insert into t values (4, 3);
--> INSERT 0 1
alter table t add check (a < 5), add column c text default 'x', add column d int;
--> ALTER TABLE
select * from t;
--> a | b | c | d
--> 4 | 3 | x | NULL
alter table t add unique (a);
--> ALTER TABLE
insert into t values (4, 2);
--> ERROR 23505: duplicate key value violates unique constraint "t_a_key"
--> DETAIL: Key (a)=(4) already exists.
alter table t add primary key (a);
--> ALTER TABLE
\d t
-->                   Table "public.t"
-->  Column |  Type   | Collation | Nullable |  Default
--> --------+---------+-----------+----------+-----------
-->  a      | integer |           | not null |
-->  b      | integer |           |          |
-->  c      | text    |           |          | 'x'::text
-->  d      | integer |           |          |
--> Indexes:
-->     "t_pkey" PRIMARY KEY, btree (a)
-->     "t_a_key" UNIQUE CONSTRAINT, btree (a)
--> Check constraints:
-->     "c" CHECK (a <> b)
-->     "t_a_check" CHECK (a > 1)
-->     "t_a_check1" CHECK (a < 5)
-->     "t_check" CHECK (a > b)
select * from t;
--> a | b | c | d
--> 4 | 3 | x | NULL
alter table t drop constraint t_pkey;
--> ALTER TABLE
alter table t drop column b;
--> ALTER TABLE
\d t
-->                   Table "public.t"
-->  Column |  Type   | Collation | Nullable |  Default
--> --------+---------+-----------+----------+-----------
-->  a      | integer |           | not null |
-->  c      | text    |           |          | 'x'::text
-->  d      | integer |           |          |
--> Indexes:
-->     "t_a_key" UNIQUE CONSTRAINT, btree (a)
--> Check constraints:
-->     "t_a_check" CHECK (a > 1)
-->     "t_a_check1" CHECK (a < 5)
select * from t;
--> a | c | d
--> 4 | x | NULL
drop table users;
--> ERROR 2BP01: cannot drop table users because other objects depend on it
--> DETAIL: constraint orders_user_id_fkey on table orders depends on table users
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
drop table users, t;
--> ERROR 2BP01: cannot drop desired object(s) because other objects depend on them
--> DETAIL: constraint orders_user_id_fkey on table orders depends on table users
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
drop table users cascade;
--> NOTICE: drop cascades to constraint orders_user_id_fkey on table orders
--> DROP TABLE
\d orders
-->                                     Table "public.orders"
-->  Column  |         Type          | Collation | Nullable |              Default
--> ---------+-----------------------+-----------+----------+------------------------------------
-->  id      | integer               |           | not null | nextval('orders_id_seq'::regclass)
-->  user_id | integer               |           |          |
-->  amount  | numeric(10,2)         |           |          |
-->  status  | character varying(20) |           |          | 'pending'::character varying
--> Indexes:
-->     "orders_pkey" PRIMARY KEY, btree (id)
drop table nosuch; drop table if exists nosuch; drop table nosuch.a; drop view orders; drop index orders; drop sequence orders_id_seq; drop table orders_id_seq; drop index orders_pkey;
--> ERROR 42P01: table "nosuch" does not exist
--> NOTICE: table "nosuch" does not exist, skipping
--> DROP TABLE
--> ERROR 3F000: schema "nosuch" does not exist
--> ERROR 42809: "orders" is not a view
--> HINT: Use DROP TABLE to remove a table.
--> ERROR 42809: "orders" is not an index
--> HINT: Use DROP TABLE to remove a table.
--> ERROR 2BP01: cannot drop sequence orders_id_seq because other objects depend on it
--> DETAIL: default value for column id of table orders depends on sequence orders_id_seq
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> ERROR 42809: "orders_id_seq" is not a table
--> HINT: Use DROP SEQUENCE to remove a sequence.
--> ERROR 2BP01: cannot drop index orders_pkey because constraint orders_pkey on table orders requires it
--> HINT: You can drop constraint orders_pkey on table orders instead.
create index on orders(amount, status); create unique index on orders(status); create index orders_pkey on orders(id);
--> CREATE INDEX
--> ERROR 23505: could not create unique index "orders_status_idx"
--> DETAIL: Key (status)=(pending) is duplicated.
--> ERROR 42P07: relation "orders_pkey" already exists
create index i2 on orders(nosuch); create index if not exists i2 on orders(user_id); create index if not exists i2 on orders(user_id);
--> ERROR 42703: column "nosuch" does not exist
--> CREATE INDEX
--> NOTICE: relation "i2" already exists, skipping
--> CREATE INDEX
\d orders
-->                                     Table "public.orders"
-->  Column  |         Type          | Collation | Nullable |              Default
--> ---------+-----------------------+-----------+----------+------------------------------------
-->  id      | integer               |           | not null | nextval('orders_id_seq'::regclass)
-->  user_id | integer               |           |          |
-->  amount  | numeric(10,2)         |           |          |
-->  status  | character varying(20) |           |          | 'pending'::character varying
--> Indexes:
-->     "orders_pkey" PRIMARY KEY, btree (id)
-->     "i2" btree (user_id)
-->     "orders_amount_status_idx" btree (amount, status)
drop index i2; drop index orders_amount_status_idx;
--> DROP INDEX
--> DROP INDEX
begin; create table tx(a int primary key); insert into tx values (1); create index on tx(a); rollback;
--> BEGIN
--> CREATE TABLE
--> INSERT 0 1
--> CREATE INDEX
--> ROLLBACK
select * from tx;
--> ERROR 42P01 at 15: relation "tx" does not exist
begin; create table tx(a int primary key, b serial); insert into tx values (1),(2); alter table tx add c int default 5; select * from tx; commit;
--> BEGIN
--> CREATE TABLE
--> INSERT 0 2
--> ALTER TABLE
--> a | b | c
--> 1 | 1 | 5
--> 2 | 2 | 5
--> COMMIT
select * from tx; 
--> a | b | c
--> 1 | 1 | 5
--> 2 | 2 | 5
begin; savepoint s; create table ty(a int); rollback to s; create table ty(b int); commit;
--> BEGIN
--> SAVEPOINT
--> CREATE TABLE
--> ROLLBACK
--> CREATE TABLE
--> COMMIT
\d ty
-->                  Table "public.ty"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  b      | integer |           |          |
create sequence s1; select nextval('s1'), nextval('s1'); create sequence s2 increment -2 maxvalue 10 minvalue 0 cycle; select nextval('s2'),nextval('s2'),nextval('s2'),nextval('s2'),nextval('s2'),nextval('s2'),nextval('s2');
--> CREATE SEQUENCE
--> nextval | nextval
--> 1 | 2
--> CREATE SEQUENCE
--> nextval | nextval | nextval | nextval | nextval | nextval | nextval
--> 10 | 8 | 6 | 4 | 2 | 0 | 10
create sequence s3 maxvalue 2; select nextval('s3'); select nextval('s3'); select nextval('s3'); select setval('s3',1); select nextval('s3'); alter sequence s3 restart; select nextval('s3'); alter sequence s3 maxvalue 1; 
--> CREATE SEQUENCE
--> nextval
--> 1
--> nextval
--> 2
--> ERROR 2200H: nextval: reached maximum value of sequence "s3" (2)
--> setval
--> 1
--> nextval
--> 2
--> ALTER SEQUENCE
--> nextval
--> 1
--> ERROR 22023: MINVALUE (1) must be less than MAXVALUE (1)
create sequence s4 increment 0; create sequence s4 minvalue 5 maxvalue 4; create sequence s4 start 0; create sequence s4 as smallint maxvalue 100000;
--> ERROR 22023: INCREMENT must not be zero
--> ERROR 22023: MINVALUE (5) must be less than MAXVALUE (4)
--> ERROR 22023: START value (0) cannot be less than MINVALUE (1)
--> ERROR 22023: MAXVALUE (100000) is out of range for sequence data type smallint
create table ident(a int generated always as identity, b int generated by default as identity (start 10 increment 5), c text); insert into ident(c) values ('x'),('y'); select * from ident; insert into ident(a) values (1);
--> CREATE TABLE
--> INSERT 0 2
--> a | b | c
--> 1 | 10 | x
--> 2 | 15 | y
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "a"
--> DETAIL: Column "a" is an identity column defined as GENERATED ALWAYS.
--> HINT: Use OVERRIDING SYSTEM VALUE to override.
\d ident
-->                             Table "public.ident"
-->  Column |  Type   | Collation | Nullable |             Default
--> --------+---------+-----------+----------+----------------------------------
-->  a      | integer |           | not null | generated always as identity
-->  b      | integer |           | not null | generated by default as identity
-->  c      | text    |           |          |
drop sequence ident_a_seq;
--> ERROR 2BP01: cannot drop sequence ident_a_seq because column a of table ident requires it
--> HINT: You can drop column a of table ident instead.
truncate ident; insert into ident(c) values ('z'); select * from ident; truncate ident restart identity; insert into ident(c) values ('z'); select * from ident;
--> TRUNCATE TABLE
--> INSERT 0 1
--> a | b | c
--> 3 | 20 | z
--> TRUNCATE TABLE
--> INSERT 0 1
--> a | b | c
--> 1 | 10 | z
create schema sc; create table sc.a(x int primary key); create view sc.v as select x from sc.a; drop schema sc; drop table sc.a; drop schema sc cascade; create schema sc; create schema sc; create schema if not exists sc; drop schema sc; drop schema sc; drop schema if exists sc; create schema pg_x;
--> CREATE SCHEMA
--> CREATE TABLE
--> CREATE VIEW
--> ERROR 2BP01: cannot drop schema sc because other objects depend on it
--> DETAIL: table sc.a depends on schema sc
--> view sc.v depends on schema sc
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> ERROR 2BP01: cannot drop table sc.a because other objects depend on it
--> DETAIL: view sc.v depends on table sc.a
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to table sc.a
--> drop cascades to view sc.v
--> DROP SCHEMA
--> CREATE SCHEMA
--> ERROR 42P06: schema "sc" already exists
--> NOTICE: schema "sc" already exists, skipping
--> CREATE SCHEMA
--> DROP SCHEMA
--> ERROR 3F000: schema "sc" does not exist
--> NOTICE: schema "sc" does not exist, skipping
--> DROP SCHEMA
--> ERROR 42939: unacceptable schema name "pg_x"
--> DETAIL: The prefix "pg_" is reserved for system schemas.
create table p(id int primary key, v text, n numeric(10,2), ts timestamp);
--> CREATE TABLE
insert into p select g, 'v'||g, g*1.5, '2020-01-01' from generate_series(1,20) g;
--> INSERT 0 20
create view pv as select id, v from p where id < 5;
--> CREATE VIEW
select * from pv order by 1;
--> id | v
--> 1 | v1
--> 2 | v2
--> 3 | v3
--> 4 | v4
create view pv2 as select id+1 as x, v from pv;
--> CREATE VIEW
create or replace view pv as select id, v, n from p where id < 4;
--> CREATE VIEW
create or replace view pv as select v from p;
--> ERROR 42P16: cannot drop columns from view
create or replace view pv as select v, id, n from p;
--> ERROR 42P16: cannot change name of view column "id" to "v"
--> HINT: Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.
select * from pv2 order by 1;
--> x | v
--> 2 | v1
--> 3 | v2
--> 4 | v3
drop view pv; drop table p; 
--> ERROR 2BP01: cannot drop view pv because other objects depend on it
--> DETAIL: view pv2 depends on view pv
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> ERROR 2BP01: cannot drop table p because other objects depend on it
--> DETAIL: view pv depends on table p
--> view pv2 depends on view pv
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
alter table p drop column v;
--> ERROR 2BP01: cannot drop column v of table p because other objects depend on it
--> DETAIL: view pv depends on column v of table p
--> view pv2 depends on view pv
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
alter table p alter column v type varchar(10);
--> ERROR 0A000: cannot alter type of a column used by a view or rule
--> DETAIL: rule _RETURN on view pv depends on column "v"
alter table p rename to p9; select * from pv order by 1; alter table p9 rename to p;
--> ALTER TABLE
--> id | v | n
--> 1 | v1 | 1.50
--> 2 | v2 | 3.00
--> 3 | v3 | 4.50
--> ALTER TABLE
alter table p rename column v to w; select * from pv order by 1; select * from pv2 order by 1;
--> ALTER TABLE
--> id | v | n
--> 1 | v1 | 1.50
--> 2 | v2 | 3.00
--> 3 | v3 | 4.50
--> x | v
--> 2 | v1
--> 3 | v2
--> 4 | v3
alter table p rename w to v;
--> ALTER TABLE
alter view pv rename to pvx; select * from pv2 order by 1; 
--> ALTER VIEW
--> x | v
--> 2 | v1
--> 3 | v2
--> 4 | v3
create schema s; alter table p set schema s; select * from pv2 order by 1; select * from s.p order by 1 limit 2; alter table s.p set schema public;
--> CREATE SCHEMA
--> ALTER TABLE
--> x | v
--> 2 | v1
--> 3 | v2
--> 4 | v3
--> id | v | n | ts
--> 1 | v1 | 1.50 | 2020-01-01 00:00:00
--> 2 | v2 | 3.00 | 2020-01-01 00:00:00
--> ALTER TABLE
drop schema s;
--> DROP SCHEMA
drop view pvx cascade;
--> NOTICE: drop cascades to view pv2
--> DROP VIEW
alter table p alter column n type int; select n from p order by 1 limit 3;
--> ALTER TABLE
--> n
--> 2
--> 3
--> 5
alter table p alter column v type int;
--> ERROR 42804: column "v" cannot be cast automatically to type integer
--> HINT: You might need to specify "USING v::integer".
alter table p alter column v type int using substr(v,2)::int; select * from p order by 1 limit 3;
--> ALTER TABLE
--> id | v | n | ts
--> 1 | 1 | 2 | 2020-01-01 00:00:00
--> 2 | 2 | 3 | 2020-01-01 00:00:00
--> 3 | 3 | 5 | 2020-01-01 00:00:00
alter table p alter column v set not null; insert into p(id) values (100); alter table p alter v drop not null; insert into p(id) values (100); alter table p alter v set not null;
--> ALTER TABLE
--> ERROR 23502: null value in column "v" of relation "p" violates not-null constraint
--> DETAIL: Failing row contains (100, null, null, null).
--> ALTER TABLE
--> INSERT 0 1
--> ERROR 23502: column "v" of relation "p" contains null values
alter table p alter id drop not null; alter table p alter nosuch set not null; alter table p alter v set default 7; insert into p(id) values (101); select * from p where id > 99; alter table p alter v drop default; 
--> ERROR 42P16: column "id" is in a primary key
--> ERROR 42703: column "nosuch" of relation "p" does not exist
--> ALTER TABLE
--> INSERT 0 1
--> id | v | n | ts
--> 100 | NULL | NULL | NULL
--> 101 | 7 | NULL | NULL
--> ALTER TABLE
alter table p add column z int not null; alter table p add column z serial; select id, z from p order by id limit 3; insert into p(id) values(102); select id,z from p where id=102;
--> ERROR 23502: column "z" of relation "p" contains null values
--> ALTER TABLE
--> id | z
--> 1 | 1
--> 2 | 2
--> 3 | 3
--> INSERT 0 1
--> id | z
--> 102 | 23
alter table p add column g int generated always as (id * 2) stored; select id,g from p order by id limit 2; alter table p drop column id;
--> ALTER TABLE
--> id | g
--> 1 | 2
--> 2 | 4
--> ERROR 2BP01: cannot drop column id of table p because other objects depend on it
--> DETAIL: column g of table p depends on column id of table p
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
alter table p add column u int default 3 unique;
--> ERROR 23505: could not create unique index "p_u_key"
--> DETAIL: Key (u)=(3) is duplicated.
alter table p add constraint chk check (id > 50);
--> ERROR 23514: check constraint "chk" of relation "p" is violated by some row
alter table p add constraint chk check (id > 50) not valid; insert into p(id) values (1000),(40); alter table p validate constraint chk; alter table p drop constraint chk; alter table p drop constraint chk; alter table p drop constraint if exists chk;
--> ALTER TABLE
--> ERROR 23514: new row for relation "p" violates check constraint "chk"
--> DETAIL: Failing row contains (40, null, null, null, 25, 80).
--> ERROR 23514: check constraint "chk" of relation "p" is violated by some row
--> ALTER TABLE
--> ERROR 42704: constraint "chk" of relation "p" does not exist
--> NOTICE: constraint "chk" of relation "p" does not exist, skipping
--> ALTER TABLE
create table c(a int, b int); insert into c values (1,1),(500,2);
--> CREATE TABLE
--> INSERT 0 2
alter table c add foreign key (a) references p; delete from c where a = 500; alter table c add foreign key (a) references p on delete cascade; delete from p where id=1; select * from c;
--> ERROR 23503: insert or update on table "c" violates foreign key constraint "c_a_fkey"
--> DETAIL: Key (a)=(500) is not present in table "p".
--> DELETE 1
--> ALTER TABLE
--> DELETE 1
--> a | b
alter table p drop constraint p_pkey; alter table p drop constraint p_pkey cascade; 
--> ERROR 2BP01: cannot drop constraint p_pkey on table p because other objects depend on it
--> DETAIL: constraint c_a_fkey on table c depends on index p_pkey
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> NOTICE: drop cascades to constraint c_a_fkey on table c
--> ALTER TABLE
alter table c add primary key (a); insert into c values (null, 1); insert into c values (7,1),(8,1); create unique index on c(b); create unique index on c(a,b); 
--> ALTER TABLE
--> ERROR 23502: null value in column "a" of relation "c" violates not-null constraint
--> DETAIL: Failing row contains (null, 1).
--> INSERT 0 2
--> ERROR 23505: could not create unique index "c_b_idx"
--> DETAIL: Key (b)=(1) is duplicated.
--> CREATE INDEX
alter table c add constraint c_pkey unique(a); alter table c rename constraint c_pkey to ck; alter table c rename constraint nosuch to x; alter index ck rename to ck2; 
--> ERROR 42P07: relation "c_pkey" already exists
--> ALTER TABLE
--> ERROR 42704: constraint "nosuch" for table "c" does not exist
--> ALTER INDEX
comment on table c is 'hello'; comment on column c.a is 'col'; comment on column c.zz is 'x'; comment on constraint nosuch on c is 'x'; comment on index ck2 is 'i'; comment on schema public is 'pp'; comment on database postgres is 'dd'; comment on view c is 'x'; comment on nosuch is 'x'; comment on table nosuch is 'x';
--> COMMENT
--> COMMENT
--> ERROR 42703: column "zz" of relation "c" does not exist
--> ERROR 42704: constraint "nosuch" for table "c" does not exist
--> COMMENT
--> COMMENT
--> COMMENT
--> ERROR 42809: "c" is not a view
--> ERROR 42601 at 12: syntax error at or near "nosuch"
--> ERROR 42P01: relation "nosuch" does not exist
create role r1; create user u1 password 'x'; create role r1; grant r1 to u1; grant r1 to u1; grant u1 to r1; revoke r1 from u1; revoke r1 from u1; alter role r1 createdb; drop role r1, u1; drop role nosuch; drop role if exists nosuch; create role pg_x;
--> CREATE ROLE
--> CREATE ROLE
--> ERROR 42710: role "r1" already exists
--> GRANT ROLE
--> NOTICE: role "u1" has already been granted membership in role "r1" by role "postgres"
--> GRANT ROLE
--> ERROR 0LP01: role "u1" is a member of role "r1"
--> REVOKE ROLE
--> WARNING: role "u1" has not been granted membership in role "r1" by role "postgres"
--> REVOKE ROLE
--> ALTER ROLE
--> DROP ROLE
--> ERROR 42704: role "nosuch" does not exist
--> NOTICE: role "nosuch" does not exist, skipping
--> DROP ROLE
--> ERROR 42939: role name "pg_x" is reserved
--> DETAIL: Role names starting with "pg_" are reserved.
create role r2; alter table c owner to r2; drop role r2; alter table c owner to postgres; drop role r2; alter table c owner to nosuch;
--> CREATE ROLE
--> ALTER TABLE
--> ERROR 2BP01: role "r2" cannot be dropped because some objects depend on it
--> DETAIL: owner of table c
--> ALTER TABLE
--> DROP ROLE
--> ERROR 42704: role "nosuch" does not exist
create database d1; create database d1; alter database d1 rename to d2; drop database d1; drop database d2; drop database if exists d2; begin; create database d3; rollback;
--> CREATE DATABASE
--> ERROR 42P04: database "d1" already exists
--> ALTER DATABASE
--> ERROR 3D000: database "d1" does not exist
--> DROP DATABASE
--> NOTICE: database "d2" does not exist, skipping
--> DROP DATABASE
--> BEGIN
--> ERROR 25001: CREATE DATABASE cannot run inside a transaction block
--> ROLLBACK
create table as1 as select 1 as a, 'x' as b, 2.5 as c; select * from as1; create table as2(q) as select a, b from as1; select * from as2; create table as3 as select * from as1 with no data; select * from as3; create table if not exists as3 as select 1; create table as4(a,b,c,d) as select * from as1; create table as4 as select 1, 2;
--> SELECT 1
--> a | b | c
--> 1 | x | 2.5
--> SELECT 1
--> q | b
--> 1 | x
--> CREATE TABLE AS
--> a | b | c
--> NOTICE: relation "as3" already exists, skipping
--> CREATE TABLE AS
--> ERROR 42601: too many column names were specified
--> ERROR 42701: column "?column?" specified more than once
create table like1 (like c including all, extra int); insert into like1 values (1,2,3); insert into like1 values (1,2,3); create table like2 (like p); insert into like2(id) values (1); 
--> CREATE TABLE
--> INSERT 0 1
--> ERROR 23505: duplicate key value violates unique constraint "like1_pkey"
--> DETAIL: Key (a)=(1) already exists.
--> CREATE TABLE
--> ERROR 23502: null value in column "z" of relation "like2" violates not-null constraint
--> DETAIL: Failing row contains (1, null, null, null, null, null).
create table self(id int primary key, parent int references self); insert into self values (1,null),(2,1); insert into self values (3,9); drop table self;
--> CREATE TABLE
--> INSERT 0 2
--> ERROR 23503: insert or update on table "self" violates foreign key constraint "self_parent_fkey"
--> DETAIL: Key (parent)=(9) is not present in table "self".
--> DROP TABLE
create table a1(id int primary key); create table a2(id int references a1); create table a3(id int references a1); truncate a1; truncate a1 cascade; drop table a1; drop table a1, a2; drop table a1, a2, a3;
--> CREATE TABLE
--> CREATE TABLE
--> CREATE TABLE
--> ERROR 0A000: cannot truncate a table referenced in a foreign key constraint
--> DETAIL: Table "a2" references "a1".
--> HINT: Truncate table "a2" at the same time, or use TRUNCATE ... CASCADE.
--> NOTICE: truncate cascades to table "a2"
--> NOTICE: truncate cascades to table "a3"
--> TRUNCATE TABLE
--> ERROR 2BP01: cannot drop table a1 because other objects depend on it
--> DETAIL: constraint a2_id_fkey on table a2 depends on table a1
--> constraint a3_id_fkey on table a3 depends on table a1
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> ERROR 2BP01: cannot drop desired object(s) because other objects depend on them
--> DETAIL: constraint a3_id_fkey on table a3 depends on table a1
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> DROP TABLE
create table m(a int, b int, unique(a,b), unique(b), check (a>0), check(b>0), check(a>b)); insert into m values (0,0); insert into m values (1,0),(1,0); insert into m values(1,-1); 
--> CREATE TABLE
--> ERROR 23514: new row for relation "m" violates check constraint "m_a_check"
--> DETAIL: Failing row contains (0, 0).
--> ERROR 23514: new row for relation "m" violates check constraint "m_b_check"
--> DETAIL: Failing row contains (1, 0).
--> ERROR 23514: new row for relation "m" violates check constraint "m_b_check"
--> DETAIL: Failing row contains (1, -1).
create sequence qq; create table uq(a int default nextval('qq'), b int); drop sequence qq; alter sequence qq rename to qq2; insert into uq(b) values (1); select * from uq; drop sequence qq2 cascade; insert into uq(b) values (1); select * from uq;
--> CREATE SEQUENCE
--> CREATE TABLE
--> ERROR 2BP01: cannot drop sequence qq because other objects depend on it
--> DETAIL: default value for column a of table uq depends on sequence qq
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> ALTER SEQUENCE
--> INSERT 0 1
--> a | b
--> 1 | 1
--> NOTICE: drop cascades to default value for column a of table uq
--> DROP SEQUENCE
--> INSERT 0 1
--> a | b
--> 1 | 1
--> NULL | 1
create sequence oo owned by uq.b; drop table uq; select nextval('oo');
--> CREATE SEQUENCE
--> DROP TABLE
--> ERROR 42P01 at 16: relation "oo" does not exist
create table d(a int default (1+2), b text default upper('x'), c timestamp default now(), d date default '2020-01-01', e numeric(5,2) default 1.239, f bool default true, g int default b); 
--> ERROR 0A000 at 185: cannot use column reference in DEFAULT expression
create table d(a int default (1+2), b text default upper('x'), d date default '2020-01-01', e numeric(5,2) default 1.239, f bool default true); insert into d default values; select * from d;
--> CREATE TABLE
--> INSERT 0 1
--> a | b | d | e | f
--> 3 | X | 2020-01-01 | 1.24 | t
create table e(a int check (a > 'x')); create table e(a int check (a));  create table e(a int default 'x'); create table e(a varchar(0)); create table e(a int, constraint e unique(a)); create table e(a json primary key);
--> ERROR 22P02 at 33: invalid input syntax for type integer: "x"
--> ERROR 42804 at 29: argument of CHECK must be type boolean, not type integer
--> ERROR 22P02 at 30: invalid input syntax for type integer: "x"
--> ERROR 22023 at 18: length for type varchar must be at least 1
--> ERROR 42P07: relation "e" already exists
--> ERROR 42704: data type json has no default operator class for access method "btree"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
alter table d add constraint x foreign key (a) references d(a); alter table d add column a int; alter table d add column if not exists a int; alter table d rename a to b; alter table d rename to m; alter table nosuch add column x int; alter table if exists nosuch add column x int; alter table d alter a type text; select a from d; alter table d drop column nosuch; alter table d drop column if exists nosuch; 
--> ERROR 42830: there is no unique constraint matching given keys for referenced table "d"
--> ERROR 42701: column "a" of relation "d" already exists
--> NOTICE: column "a" of relation "d" already exists, skipping
--> ALTER TABLE
--> ERROR 42701: column "b" of relation "d" already exists
--> ERROR 42P07: relation "m" already exists
--> ERROR 42P01: relation "nosuch" does not exist
--> NOTICE: relation "nosuch" does not exist, skipping
--> ALTER TABLE
--> ALTER TABLE
--> a
--> 3
--> ERROR 42703: column "nosuch" of relation "d" does not exist
--> NOTICE: column "nosuch" of relation "d" does not exist, skipping
--> ALTER TABLE

-- Objects that a schema change only reads remain usable.
CREATE TABLE looked_at (id int PRIMARY KEY);
--> CREATE TABLE
INSERT INTO looked_at VALUES (1);
--> INSERT 0 1
CREATE TABLE looking (id int);
--> CREATE TABLE
INSERT INTO looking VALUES (1);
--> INSERT 0 1
ALTER TABLE looking ADD CONSTRAINT it FOREIGN KEY (id) REFERENCES looked_at NOT VALID;
--> ALTER TABLE
ALTER TABLE looking VALIDATE CONSTRAINT it;
--> ALTER TABLE
SELECT * FROM looked_at;
--> id
--> 1
ALTER TABLE looking ALTER id TYPE bigint;
--> ALTER TABLE
SELECT * FROM looked_at;
--> id
--> 1
DROP TABLE looking, looked_at;
--> DROP TABLE
