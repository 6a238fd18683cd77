-- PREPARE TRANSACTION runs the deferred checks and triggers before it looks for state that belongs to the session.
CREATE TABLE seats (n int UNIQUE DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
BEGIN;
--> BEGIN
INSERT INTO seats VALUES (1), (1);
--> INSERT 0 2
DECLARE held CURSOR WITH HOLD FOR SELECT 1;
--> DECLARE CURSOR
PREPARE TRANSACTION 'two faults';
--> ERROR 23505: duplicate key value violates unique constraint "seats_n_key"
--> DETAIL: Key (n)=(1) already exists.
CREATE FUNCTION close_held() RETURNS trigger LANGUAGE plpgsql AS 'DECLARE c refcursor := ''held''; BEGIN CLOSE c; RETURN NULL; END';
--> CREATE FUNCTION
CREATE CONSTRAINT TRIGGER closes AFTER INSERT ON seats INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION close_held();
--> CREATE TRIGGER
BEGIN;
--> BEGIN
INSERT INTO seats VALUES (2);
--> INSERT 0 1
DECLARE held CURSOR WITH HOLD FOR SELECT 1;
--> DECLARE CURSOR
PREPARE TRANSACTION 'closed in time';
--> PREPARE TRANSACTION
COMMIT PREPARED 'closed in time';
--> COMMIT PREPARED
TABLE seats;
--> n
--> 2
