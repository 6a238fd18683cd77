-- Schema changes that rewrite rows: in chunks, inside the transaction, and rolled back.
create table l(a int, b text, c numeric(10,2) default 1.5);
--> CREATE TABLE
insert into l select g, 'text '||g, g/7.0 from generate_series(1,5000) g;
--> INSERT 0 5000
alter table l add primary key (a);
--> ALTER TABLE
select count(*), sum(a), sum(c) from l;
--> count | sum | sum
--> 5000 | 12502500 | 1786071.43
create index l_c on l(c); create index l_b on l(b) include (c);
--> CREATE INDEX
--> CREATE INDEX
select a from l where c = 100.00 order by a;
--> a
--> 700
alter table l add column s serial; select count(*), min(s), max(s), count(distinct s) from l; insert into l(a) values (9999); select s from l where a=9999;
--> ALTER TABLE
--> count | min | max | count
--> 5000 | 1 | 5000 | 5000
--> INSERT 0 1
--> s
--> 5001
alter table l alter column c type int; select sum(c) from l; select a from l where c = 100 order by a;
--> ALTER TABLE
--> sum
--> 1786073
--> a
--> 697
--> 698
--> 699
--> 700
--> 701
--> 702
--> 703
alter table l alter column b type int using length(b); select sum(b) from l; select count(*) from l where b = 9;
--> ALTER TABLE
--> sum
--> 43893
--> count
--> 4001
alter table l add column g int generated always as (a+s) stored; select sum(g) from l;
--> ALTER TABLE
--> sum
--> 25020000
alter table l add constraint u unique (b);
--> ERROR 23505: could not create unique index "u"
--> DETAIL: Key (b)=(6) is duplicated.
alter table l add constraint u unique (s, b);
--> ALTER TABLE
alter table l drop constraint l_pkey; select count(*), sum(a) from l; insert into l(a) values (1); select count(*) from l where a = 1;
--> ALTER TABLE
--> count | sum
--> 5001 | 12512499
--> INSERT 0 1
--> count
--> 2
alter table l add primary key (a);
--> ERROR 23505: could not create unique index "l_pkey"
--> DETAIL: Key (a)=(1) is duplicated.
delete from l where b is null; alter table l add primary key (a);
--> DELETE 2
--> ALTER TABLE
create table r(a int); insert into r select g from generate_series(1,5000) g; alter table r add foreign key (a) references l; insert into r values (5001); insert into r values (9999);
--> CREATE TABLE
--> INSERT 0 5000
--> ALTER TABLE
--> ERROR 23503: insert or update on table "r" violates foreign key constraint "r_a_fkey"
--> DETAIL: Key (a)=(5001) is not present in table "l".
--> ERROR 23503: insert or update on table "r" violates foreign key constraint "r_a_fkey"
--> DETAIL: Key (a)=(9999) is not present in table "l".
alter table r add check (a < 5000); alter table r add check (a < 5001); 
--> ERROR 23514: check constraint "r_a_check" of relation "r" is violated by some row
--> ALTER TABLE
alter table l alter a type bigint; select count(*) from l join r on l.a = r.a; insert into r values (9999);
--> ERROR 0A000: cannot alter type of a column used by a generated column
--> DETAIL: Column "a" is used by generated column "g".
--> count
--> 5000
--> ERROR 23514: new row for relation "r" violates check constraint "r_a_check"
--> DETAIL: Failing row contains (9999).
begin; alter table l add column z int default 4; create index on l(z); update l set z = 5 where a < 10; alter table l alter z type text; select z, count(*) from l group by z order by z; commit; select z, count(*) from l group by z order by z; select count(*) from l where z = '5';
--> BEGIN
--> ALTER TABLE
--> CREATE INDEX
--> UPDATE 9
--> ALTER TABLE
--> z | count
--> 4 | 4991
--> 5 | 9
--> COMMIT
--> z | count
--> 4 | 4991
--> 5 | 9
--> count
--> 9
begin; alter table l drop column z; truncate r; alter table l drop constraint l_pkey cascade; alter table l add primary key (s); rollback; select count(*) from l; select count(*) from r; select count(*) from l where z='4';
--> BEGIN
--> ALTER TABLE
--> TRUNCATE TABLE
--> NOTICE: drop cascades to constraint r_a_fkey on table r
--> ALTER TABLE
--> ALTER TABLE
--> ROLLBACK
--> count
--> 5000
--> count
--> 5000
--> count
--> 4991
begin; create table n(a int primary key, b int); insert into n select g,g from generate_series(1,3000) g; create index on n(b); alter table n add unique (b); alter table n drop constraint n_pkey; alter table n alter b type text; delete from n where a <= 1000; commit; select count(*) from n; select count(*) from n where b = '1500';
--> BEGIN
--> CREATE TABLE
--> INSERT 0 3000
--> CREATE INDEX
--> ALTER TABLE
--> ALTER TABLE
--> ALTER TABLE
--> DELETE 1000
--> COMMIT
--> count
--> 2000
--> count
--> 1
begin; truncate n; insert into n values (1,'x'); truncate n; insert into n values (2,'y'); commit; select * from n;
--> BEGIN
--> TRUNCATE TABLE
--> INSERT 0 1
--> TRUNCATE TABLE
--> INSERT 0 1
--> COMMIT
--> a | b
--> 2 | y
begin; savepoint a; truncate n; insert into n values (7,'z'); rollback to a; select * from n; drop table n; rollback to a; select * from n; commit; select * from n;
--> BEGIN
--> SAVEPOINT
--> TRUNCATE TABLE
--> INSERT 0 1
--> ROLLBACK
--> a | b
--> 2 | y
--> DROP TABLE
--> ROLLBACK
--> a | b
--> 2 | y
--> COMMIT
--> a | b
--> 2 | y
create unique index concurrently cc on l(s); create index concurrently on l(b, s); drop index concurrently cc; begin; create index concurrently on l(b); rollback;
--> CREATE INDEX
--> CREATE INDEX
--> DROP INDEX
--> BEGIN
--> ERROR 25001: CREATE INDEX CONCURRENTLY cannot run inside a transaction block
--> ROLLBACK
drop table l; drop table l cascade; drop table r, n;
--> ERROR 2BP01: cannot drop table l because other objects depend on it
--> DETAIL: constraint r_a_fkey on table r depends on table l
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> NOTICE: drop cascades to constraint r_a_fkey on table r
--> DROP TABLE
--> DROP TABLE
create table w(id bigserial primary key, d date default current_date, v varchar(5) default 'abc', arr int[], j jsonb default '{}', u uuid, i interval, by bytea);
--> CREATE TABLE
\d w
-->                                    Table "public.w"
-->  Column |         Type         | Collation | Nullable |            Default
--> --------+----------------------+-----------+----------+-------------------------------
-->  id     | bigint               |           | not null | nextval('w_id_seq'::regclass)
-->  d      | date                 |           |          | CURRENT_DATE
-->  v      | character varying(5) |           |          | 'abc'::character varying
-->  arr    | integer[]            |           |          |
-->  j      | jsonb                |           |          | '{}'::jsonb
-->  u      | uuid                 |           |          |
-->  i      | interval             |           |          |
-->  by     | bytea                |           |          |
--> Indexes:
-->     "w_pkey" PRIMARY KEY, btree (id)
alter table w alter d set default '2020-01-01';
--> ALTER TABLE
alter table w alter v type varchar(2); insert into w(v) values ('xyz'); insert into w(v) values ('xy'); alter table w alter v type text; alter table w alter v type char(4); select v||'|' from w; alter table w alter v type varchar(1);
--> ALTER TABLE
--> ERROR 22001: value too long for type character varying(2)
--> INSERT 0 1
--> ALTER TABLE
--> ALTER TABLE
--> ?column?
--> xy|
--> ERROR 22001: value too long for type character varying(1)
\d w
-->                                Table "public.w"
-->  Column |     Type     | Collation | Nullable |            Default
--> --------+--------------+-----------+----------+-------------------------------
-->  id     | bigint       |           | not null | nextval('w_id_seq'::regclass)
-->  d      | date         |           |          | '2020-01-01'::date
-->  v      | character(4) |           |          | 'abc'::character varying
-->  arr    | integer[]    |           |          |
-->  j      | jsonb        |           |          | '{}'::jsonb
-->  u      | uuid         |           |          |
-->  i      | interval     |           |          |
-->  by     | bytea        |           |          |
--> Indexes:
-->     "w_pkey" PRIMARY KEY, btree (id)
alter table w add column n1 int not null default 3, add column n2 text not null default 'q'; select n1,n2 from w; update w set n1 = null; insert into w default values; select id,n1,n2 from w order by id; alter table w alter n1 set default 9; insert into w default values; select id,n1 from w order by id;
--> ALTER TABLE
--> n1 | n2
--> 3 | q
--> ERROR 23502: null value in column "n1" of relation "w" violates not-null constraint
--> DETAIL: Failing row contains (1, 2020-01-01, xy  , null, {}, null, null, null, null, q).
--> INSERT 0 1
--> id | n1 | n2
--> 1 | 3 | q
--> 2 | 3 | q
--> ALTER TABLE
--> INSERT 0 1
--> id | n1
--> 1 | 3
--> 2 | 3
--> 3 | 9
alter table w add column rr float default random(); select count(*) from w where rr >= 0 and rr < 1; alter table w add column ts timestamptz default now(); select count(distinct ts) from w;
--> ALTER TABLE
--> count
--> 3
--> ALTER TABLE
--> count
--> 1
create table fkp(a int, b int, primary key(a,b), unique(b)); create table fkc(x int, y int, foreign key (y,x) references fkp(b,a), foreign key (x) references fkp(b) match full on delete set null on update cascade);
--> CREATE TABLE
--> CREATE TABLE
\d fkc
-->                 Table "public.fkc"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  x      | integer |           |          |
-->  y      | integer |           |          |
--> Foreign-key constraints:
-->     "fkc_x_fkey" FOREIGN KEY (x) REFERENCES fkp(b) MATCH FULL ON UPDATE CASCADE ON DELETE SET NULL
-->     "fkc_y_x_fkey" FOREIGN KEY (y, x) REFERENCES fkp(b, a)
\d fkp
-->                 Table "public.fkp"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           | not null |
-->  b      | integer |           | not null |
--> Indexes:
-->     "fkp_pkey" PRIMARY KEY, btree (a, b)
-->     "fkp_b_key" UNIQUE CONSTRAINT, btree (b)
--> Referenced by:
-->     TABLE "fkc" CONSTRAINT "fkc_x_fkey" FOREIGN KEY (x) REFERENCES fkp(b) MATCH FULL ON UPDATE CASCADE ON DELETE SET NULL
-->     TABLE "fkc" CONSTRAINT "fkc_y_x_fkey" FOREIGN KEY (y, x) REFERENCES fkp(b, a)
alter table fkp drop constraint fkp_b_key; alter table fkp drop column b; alter table fkp drop column b cascade;
--> ERROR 2BP01: cannot drop constraint fkp_b_key on table fkp because other objects depend on it
--> DETAIL: constraint fkc_x_fkey on table fkc depends on index fkp_b_key
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> ERROR 2BP01: cannot drop column b of table fkp because other objects depend on it
--> DETAIL: constraint fkc_y_x_fkey on table fkc depends on column b of table fkp
--> constraint fkc_x_fkey on table fkc depends on column b of table fkp
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to constraint fkc_y_x_fkey on table fkc
--> drop cascades to constraint fkc_x_fkey on table fkc
--> ALTER TABLE
\d fkc
-->                 Table "public.fkc"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  x      | integer |           |          |
-->  y      | integer |           |          |
\d fkp
-->                 Table "public.fkp"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           | not null |
create view vv as select a, d.n1 from fkp, w d;
--> CREATE VIEW
\d vv
-->                  View "public.vv"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           |          |
-->  n1     | integer |           |          |
alter table w rename n1 to n9;
--> ALTER TABLE
\d+ vv
-->                              View "public.vv"
-->  Column |  Type   | Collation | Nullable | Default | Storage | Description
--> --------+---------+-----------+----------+---------+---------+-------------
-->  a      | integer |           |          |         | plain   |
-->  n1     | integer |           |          |         | plain   |
--> View definition:
-->  SELECT fkp.a,
-->     d.n9 AS n1
-->    FROM fkp,
-->     w d;
alter table w drop n9 cascade; select * from vv;
--> NOTICE: drop cascades to view vv
--> ALTER TABLE
--> ERROR 42P01 at 15: relation "vv" does not exist
create sequence sq;
--> CREATE SEQUENCE
\d sq
-->                              Sequence "public.sq"
-->   Type  | Start | Minimum |       Maximum       | Increment | Cycles? | Cache
--> --------+-------+---------+---------------------+-----------+---------+-------
-->  bigint |     1 |       1 | 9223372036854775807 |         1 | no      |     1
alter sequence sq owned by w.id; alter sequence sq as int increment 3 cache 5;
--> ALTER SEQUENCE
--> ALTER SEQUENCE
\d sq
-->                          Sequence "public.sq"
-->   Type   | Start | Minimum |  Maximum   | Increment | Cycles? | Cache
--> ---------+-------+---------+------------+-----------+---------+-------
-->  integer |     1 |       1 | 2147483647 |         3 | no      |     5
--> Owned by: public.w.id
alter table w set schema nosuch; alter table w owner to nosuch; drop table w;
--> ERROR 3F000: schema "nosuch" does not exist
--> ERROR 42704: role "nosuch" does not exist
--> DROP TABLE
\d sq
--> Did not find any relation named "sq".
drop table if exists fkp, fkc cascade; create table fkp(a int, b int, primary key(a,b)); insert into fkp values (1,2),(3,4);
--> DROP TABLE
--> CREATE TABLE
--> INSERT 0 2
create table fkc(x int, y int, foreign key (y,x) references fkp(b,a));
--> CREATE TABLE
\d fkc
-->                 Table "public.fkc"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  x      | integer |           |          |
-->  y      | integer |           |          |
--> Foreign-key constraints:
-->     "fkc_y_x_fkey" FOREIGN KEY (y, x) REFERENCES fkp(b, a)
insert into fkc values (1,2); insert into fkc values (2,1); delete from fkp where a = 1; delete from fkp where a=3; update fkp set a = 7;
--> INSERT 0 1
--> ERROR 23503: insert or update on table "fkc" violates foreign key constraint "fkc_y_x_fkey"
--> DETAIL: Key (y, x)=(1, 2) is not present in table "fkp".
--> ERROR 23503: update or delete on table "fkp" violates foreign key constraint "fkc_y_x_fkey" on table "fkc"
--> DETAIL: Key (b, a)=(2, 1) is still referenced from table "fkc".
--> DELETE 1
--> ERROR 23503: update or delete on table "fkp" violates foreign key constraint "fkc_y_x_fkey" on table "fkc"
--> DETAIL: Key (b, a)=(2, 1) is still referenced from table "fkc".
create table fkd(x int, y bigint); insert into fkd values (2,1),(1,2); alter table fkd add foreign key (y,x) references fkp(b,a); delete from fkd where x=2; alter table fkd add foreign key (y,x) references fkp(b,a) on update cascade; update fkp set a = 7 where a = 1; alter table fkc drop constraint fkc_y_x_fkey; update fkp set a = 7 where a = 1; select * from fkd;
--> CREATE TABLE
--> INSERT 0 2
--> ERROR 23503: insert or update on table "fkd" violates foreign key constraint "fkd_y_x_fkey"
--> DETAIL: Key (y, x)=(1, 2) is not present in table "fkp".
--> DELETE 1
--> ALTER TABLE
--> ERROR 23503: update or delete on table "fkp" violates foreign key constraint "fkc_y_x_fkey" on table "fkc"
--> DETAIL: Key (b, a)=(2, 1) is still referenced from table "fkc".
--> ALTER TABLE
--> UPDATE 1
--> x | y
--> 7 | 2

-- An empty string as the default of a new column is not NULL. A primary key is replaced in one
-- statement.
CREATE TABLE rekeyed (a int PRIMARY KEY, b int NOT NULL);
--> CREATE TABLE
INSERT INTO rekeyed VALUES (1, 2);
--> INSERT 0 1
ALTER TABLE rekeyed ADD s text NOT NULL DEFAULT '', ADD y bytea DEFAULT '';
--> ALTER TABLE
SELECT s IS NULL, y IS NULL FROM rekeyed;
--> ?column? | ?column?
--> f | f
ALTER TABLE rekeyed DROP CONSTRAINT rekeyed_pkey, ADD PRIMARY KEY (b, a);
--> ALTER TABLE
INSERT INTO rekeyed VALUES (1, 3), (1, 2);
--> ERROR 23505: duplicate key value violates unique constraint "rekeyed_pkey"
--> DETAIL: Key (b, a)=(2, 1) already exists.
SELECT *, s IS NULL FROM rekeyed;
--> a | b | s | y | ?column?
--> 1 | 2 | "" | \x | f
ALTER TABLE rekeyed ADD CONSTRAINT once UNIQUE (a);
--> ALTER TABLE
ALTER TABLE rekeyed DROP CONSTRAINT once, ADD CONSTRAINT once UNIQUE (b);
--> ALTER TABLE
INSERT INTO rekeyed VALUES (5, 2);
--> ERROR 23505: duplicate key value violates unique constraint "once"
--> DETAIL: Key (b)=(2) already exists.
CREATE TABLE once ();
--> ERROR 42P07: relation "once" already exists
\d rekeyed
-->                 Table "public.rekeyed"
-->  Column |  Type   | Collation | Nullable |   Default
--> --------+---------+-----------+----------+-------------
-->  a      | integer |           | not null |
-->  b      | integer |           | not null |
-->  s      | text    |           | not null | ''::text
-->  y      | bytea   |           |          | '\x'::bytea
--> Indexes:
-->     "rekeyed_pkey" PRIMARY KEY, btree (b, a)
-->     "once" UNIQUE CONSTRAINT, btree (b)
