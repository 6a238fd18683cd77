-- Row locks through views and subqueries, and what can't be locked.
create table p(id int primary key, v int); create table c(id int primary key, pid int, w int);
--> CREATE TABLE
--> CREATE TABLE
insert into p select n,n from generate_series(1,5) n; insert into c select n,n%5+1,n from generate_series(1,10) n;
--> INSERT 0 5
--> INSERT 0 10
create view pv as select * from p where v>1; create view pj as select p.id, c.id as cid from p join c on c.pid=p.id; create view pg as select pid,count(*) from c group by 1;
--> CREATE VIEW
--> CREATE VIEW
--> CREATE VIEW
select * from (select id from p where id=3) s for update;
--> id
--> 3
select * from pj where id=2 order by cid for update;
--> id | cid
--> 2 | 1
--> 2 | 6
select * from pg for update;
--> ERROR 0A000: FOR UPDATE is not allowed with GROUP BY clause
select * from (select pid,count(*) from c group by 1) q for update;
--> ERROR 0A000: FOR UPDATE is not allowed with GROUP BY clause
select * from (select * from p order by v desc limit 1) q for update;
--> id | v
--> 5 | 5
select * from (select * from p order by v desc limit 1) q join c on c.pid=q.id for update of c;
--> id | v | id | pid | w
--> 5 | 5 | 4 | 5 | 4
--> 5 | 5 | 9 | 5 | 9
select * from (select distinct v from p) q for update;
--> ERROR 0A000: FOR UPDATE is not allowed with DISTINCT clause
with q as (select * from p) select * from q for update;
--> id | v
--> 1 | 1
--> 2 | 2
--> 3 | 3
--> 4 | 4
--> 5 | 5
select * from p where id in (select pid from c) order by id for update;
--> id | v
--> 1 | 1
--> 2 | 2
--> 3 | 3
--> 4 | 4
--> 5 | 5
select * from p left join (select * from c) s on s.pid=p.id for update;
--> ERROR 0A000: FOR UPDATE cannot be applied to the nullable side of an outer join
select p.id, c.id from p left join c on c.pid = p.id order by 1, 2 for update of p;
--> id | id
--> 1 | 5
--> 1 | 10
--> 2 | 1
--> 2 | 6
--> 3 | 2
--> 3 | 7
--> 4 | 3
--> 4 | 8
--> 5 | 4
--> 5 | 9
select * from (select * from p for share) s;
--> id | v
--> 1 | 1
--> 2 | 2
--> 3 | 3
--> 4 | 4
--> 5 | 5
select * from (select id from p union select id from c) s for update;
--> ERROR 0A000: FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT
select * from (values (1),(2)) v for update;
--> column1
--> 1
--> 2
select * from generate_series(1,2) g for update;
--> g
--> 1
--> 2
select * from p, lateral (select * from c where c.pid=p.id limit 1) l for update;
--> id | v | id | pid | w
--> 1 | 1 | 5 | 1 | 5
--> 2 | 2 | 1 | 2 | 1
--> 3 | 3 | 2 | 3 | 2
--> 4 | 4 | 3 | 4 | 3
--> 5 | 5 | 4 | 5 | 4
select * from p, lateral (select * from c where c.pid=p.id limit 1) l for update of l;
--> id | v | id | pid | w
--> 1 | 1 | 5 | 1 | 5
--> 2 | 2 | 1 | 2 | 1
--> 3 | 3 | 2 | 3 | 2
--> 4 | 4 | 3 | 4 | 3
--> 5 | 5 | 4 | 5 | 4
select * from pv for update of p;
--> ERROR 42P01 at 32: relation "p" in FOR UPDATE clause not found in FROM clause
update p set v=1 from pv where pv.id=p.id returning p.id;
--> id
--> 2
--> 3
--> 4
--> 5
--> UPDATE 4
select p.id from p, c where p.id=c.pid and c.id=1 for update of p, c;
--> id
--> 2
select * from p for update of nosuch;
--> ERROR 42P01 at 31: relation "nosuch" in FOR UPDATE clause not found in FROM clause
select * from p as x for update of p;
--> ERROR 42P01 at 36: relation "p" in FOR UPDATE clause not found in FROM clause
-- Locks on tables.
lock table p;
--> ERROR 25P01: LOCK TABLE can only be used in transaction blocks
begin;
--> BEGIN
lock table p;
--> LOCK TABLE
lock p, c in share row exclusive mode nowait;
--> LOCK TABLE
lock table pj in row exclusive mode;
--> LOCK TABLE
lock table only p in access share mode;
--> LOCK TABLE
savepoint s;
--> SAVEPOINT
lock table nosuch;
--> ERROR 42P01: relation "nosuch" does not exist
rollback to s;
--> ROLLBACK
create sequence q1;
--> CREATE SEQUENCE
lock table q1;
--> ERROR 42809: cannot lock relation "q1"
--> DETAIL: This operation is not supported for sequences.
rollback;
--> ROLLBACK
begin read only;
--> BEGIN
lock table p in row exclusive mode;
--> LOCK TABLE
lock table p in share mode;
--> LOCK TABLE
rollback;
--> ROLLBACK
begin;
--> BEGIN
lock table p in exclusive mode;
--> LOCK TABLE
select relation::regclass, mode, granted from pg_locks where locktype = 'relation' and relation = 'p'::regclass and mode like 'Ex%' order by 2;
--> relation | mode | granted
--> p | ExclusiveLock | t
alter table p add column extra int;
--> ALTER TABLE
commit;
--> COMMIT
-- Advisory locks, alone.
select pg_advisory_lock(1), pg_advisory_lock_shared(1), pg_try_advisory_lock(1), pg_try_advisory_lock_shared(2, 3);
--> pg_advisory_lock | pg_advisory_lock_shared | pg_try_advisory_lock | pg_try_advisory_lock_shared
--> "" | "" | t | t
select classid, objid, objsubid, mode, granted from pg_locks where locktype = 'advisory' order by 1, 2, 4;
--> classid | objid | objsubid | mode | granted
--> 0 | 1 | 1 | ExclusiveLock | t
--> 0 | 1 | 1 | ShareLock | t
--> 2 | 3 | 2 | ShareLock | t
select pg_advisory_unlock(1), pg_advisory_unlock(1), pg_advisory_unlock_shared(1), pg_advisory_unlock(2, 3);
--> WARNING: you don't own a lock of type ExclusiveLock
--> pg_advisory_unlock | pg_advisory_unlock | pg_advisory_unlock_shared | pg_advisory_unlock
--> t | t | t | f
select pg_advisory_unlock(1);
--> WARNING: you don't own a lock of type ExclusiveLock
--> pg_advisory_unlock
--> f
begin;
--> BEGIN
select pg_advisory_xact_lock(4), pg_advisory_xact_lock(-4), pg_advisory_xact_lock(-1, -2), pg_try_advisory_xact_lock_shared(5);
--> pg_advisory_xact_lock | pg_advisory_xact_lock | pg_advisory_xact_lock | pg_try_advisory_xact_lock_shared
--> "" | "" | "" | t
select classid, objid, objsubid, mode from pg_locks where locktype = 'advisory' order by 1, 2, 4;
--> classid | objid | objsubid | mode
--> 0 | 4 | 1 | ExclusiveLock
--> 0 | 5 | 1 | ShareLock
--> 2 | 3 | 2 | ShareLock
--> 4294967295 | 4294967292 | 1 | ExclusiveLock
--> 4294967295 | 4294967294 | 2 | ExclusiveLock
select pg_advisory_unlock(4);
--> WARNING: you don't own a lock of type ExclusiveLock
--> pg_advisory_unlock
--> f
savepoint s;
--> SAVEPOINT
select pg_advisory_xact_lock(6), pg_advisory_lock(7);
--> pg_advisory_xact_lock | pg_advisory_lock
--> "" | ""
rollback to s;
--> ROLLBACK
select objid, mode from pg_locks where locktype = 'advisory' order by 1, 2;
--> objid | mode
--> 3 | ShareLock
--> 4 | ExclusiveLock
--> 5 | ShareLock
--> 7 | ExclusiveLock
--> 4294967292 | ExclusiveLock
--> 4294967294 | ExclusiveLock
commit;
--> COMMIT
select objid, mode from pg_locks where locktype = 'advisory' order by 1, 2;
--> objid | mode
--> 3 | ShareLock
--> 7 | ExclusiveLock
select pg_advisory_unlock_all();
--> pg_advisory_unlock_all
--> ""
select count(*) from pg_locks where locktype = 'advisory';
--> count
--> 0
select pg_advisory_lock(null);
--> pg_advisory_lock
--> NULL
drop view pv, pj, pg; drop table p, c;
--> DROP VIEW
--> DROP TABLE
