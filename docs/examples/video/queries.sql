-- The most watched videos. The view is always current, and needs no REFRESH.
SELECT * FROM video.totals ORDER BY seconds DESC LIMIT 5;

-- The last day of one video. The plan leaves out the older partitions and reads one span of each other one.
EXPLAIN SELECT date_trunc('hour', at), sum(seconds) FROM video.events
WHERE video = 7 AND at >= now() - interval '1 day' AND at < now() GROUP BY 1 ORDER BY 1;

-- The first messages of a changefeed.
SELECT cairn.changes(tables => '{video.playbacks}', initial_scan => true) LIMIT 3;
