CREATE EXTENSION IF NOT EXISTS postgis;
CREATE SCHEMA places;

-- A geography is measured in meters on the Earth, so one table serves all parts of the world.
CREATE TABLE places.places (
    id       bigint PRIMARY KEY,
    kind     text NOT NULL,
    location geography(Point) NOT NULL
);

CREATE INDEX places_by_location ON places.places USING gist (location);
