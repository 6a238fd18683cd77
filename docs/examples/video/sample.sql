-- One playback has begun every 20 minutes during the last six days.
INSERT INTO video.events
SELECT p % 20 + 1, now() - p * interval '20 minutes' + e * interval '10 seconds', md5(p::text)::uuid, 10
FROM generate_series(1, 432) p, generate_series(0, p % 7) e;

INSERT INTO video.playbacks SELECT playback, video, sum(seconds) FROM video.events GROUP BY playback, video;
