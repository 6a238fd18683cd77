-- Hints on storage and statistics, which Cairn only records.
CREATE SCHEMA aside;
CREATE TABLE parcels (depot int, id int, label text COMPRESSION pglz, code int NOT NULL, PRIMARY KEY (depot, id));
CREATE UNIQUE INDEX parcels_code ON parcels (code);
CREATE INDEX parcels_label ON parcels (lower(label));
ALTER INDEX parcels_label ALTER 1 SET STATISTICS 50;
ALTER TABLE parcels ALTER label SET STORAGE main, ALTER code SET (n_distinct = -1),
  REPLICA IDENTITY USING INDEX parcels_code;
CREATE STATISTICS aside.parcels_mixed ON depot, lower(label), (id % 7) FROM parcels;
ALTER STATISTICS aside.parcels_mixed SET STATISTICS 200;
CREATE TABLE scans (depot int, parcel int, FOREIGN KEY (depot, parcel) REFERENCES parcels ON DELETE SET NULL (parcel));
ALTER TABLE scans REPLICA IDENTITY FULL;
CREATE POLICY everything ON scans USING (true);
COMMENT ON POLICY everything ON scans IS 'Not enforced yet.';
