CREATE SCHEMA video;

-- A player reports an event every few seconds. The events of one video are adjacent and ordered by time. Video IDs are
-- sequential and the newest videos are watched most, so the key is hash-sharded to keep those apart.
CREATE TABLE video.events (
    video    bigint,
    at       timestamptz,
    playback uuid,
    seconds  int NOT NULL CHECK (seconds > 0), -- watched since the previous event
    PRIMARY KEY (video, at, playback) WITH (shards = 4)
) PARTITION BY RANGE (at);

-- Playbacks are kept after the partitions with their events have been dropped.
CREATE TABLE video.playbacks (
    id      uuid PRIMARY KEY,
    video   bigint NOT NULL,
    seconds bigint NOT NULL
);

CREATE MATERIALIZED VIEW video.totals WITH (incremental = true) AS
    SELECT video, count(*) AS plays, sum(seconds) AS seconds FROM video.playbacks GROUP BY video;

-- Creates the partitions from a week ago until tomorrow, one for each day in UTC, and drops older ones.
CREATE PROCEDURE video.rotate_partitions() LANGUAGE plpgsql SET TimeZone = 'UTC' AS $$
DECLARE
    day date;
    old regclass;
BEGIN
    FOR day IN SELECT current_date + n FROM generate_series(-7, 1) n LOOP
        EXECUTE format('CREATE TABLE IF NOT EXISTS video.%I PARTITION OF video.events FOR VALUES FROM (%L) TO (%L)',
            to_char(day, '"events_"YYYYMMDD'), day, day + 1);
    END LOOP;
    FOR old IN
        SELECT inhrelid FROM pg_inherits JOIN pg_class ON oid = inhrelid
        WHERE inhparent = 'video.events'::regclass AND relname < to_char(current_date - 7, '"events_"YYYYMMDD')
    LOOP
        EXECUTE format('DROP TABLE %s', old);
    END LOOP;
END $$;

CALL video.rotate_partitions();
