-- A location is a point in three dimensions, in meters from the center of a spherical Earth.

CREATE FUNCTION earth() RETURNS float8 LANGUAGE sql IMMUTABLE PARALLEL SAFE RETURN 6378168::float8;

CREATE DOMAIN earth AS cube
    CONSTRAINT not_point CHECK (cube_is_point(VALUE))
    CONSTRAINT not_3d CHECK (cube_dim(VALUE) <= 3)
    CONSTRAINT on_surface CHECK (abs(cube_distance(VALUE, cube(0::float8)) / earth() - 1) < 1e-6::float8);

-- These convert between the length of a chord and the length of its arc on a great circle.
CREATE FUNCTION sec_to_gc(float8) RETURNS float8 LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN 2 * earth() * asin(least(greatest($1, 0) / (2 * earth()), 1));

CREATE FUNCTION gc_to_sec(float8) RETURNS float8 LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN 2 * earth() * sin(least(greatest($1, 0) / (2 * earth()), pi() / 2));

CREATE FUNCTION ll_to_earth(float8, float8) RETURNS earth LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN cube(ARRAY[earth() * cos(radians($1)) * cos(radians($2)), earth() * cos(radians($1)) * sin(radians($2)),
        earth() * sin(radians($1))])::earth;

CREATE FUNCTION latitude(earth) RETURNS float8 LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN degrees(asin(least(greatest(cube_ll_coord($1, 3) / earth(), -1), 1)));

CREATE FUNCTION longitude(earth) RETURNS float8 LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN degrees(atan2(cube_ll_coord($1, 2), cube_ll_coord($1, 1)));

CREATE FUNCTION earth_distance(earth, earth) RETURNS float8 LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN sec_to_gc(cube_distance($1, $2));

CREATE FUNCTION earth_box(earth, float8) RETURNS cube LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN cube_enlarge($1, gc_to_sec($2), 3);
