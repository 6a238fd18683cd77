-- Functions take an abbreviation before a zone of the same name. SET TIME ZONE takes no abbreviations.
SELECT z, timestamptz '2022-07-01 12:00+00' AT TIME ZONE z AS summer, timestamp '2022-01-01 12:00' AT TIME ZONE z AS winter,
    date_trunc('day', timestamptz '2022-07-01 22:30+00', z)
FROM unnest(ARRAY['CET', 'eet', 'WET', 'MET', 'EST', 'EST5EDT', 'Europe/Berlin', 'PDT', '+02:00', '-5', '3', '05:45:30',
    'UTC+3', 'gmt-14', 'a7', '<+04>-4', 'X-100', 'AAA5BBB', 'CET-1CEST,M3.5.0,M10.5.0/3',
    'NZST-12NZDT-13,M9.5.0,M4.1.0/3', 'a3b,J60,200/-1']) z;
SELECT make_timestamptz(2022, 7, 1, 12, 0, 0, z) FROM unnest(ARRAY['CET', '+02:00', 'UTC+2']) z;
SELECT timestamptz '2022-07-01 12:00 CET', timestamptz '2022-07-01 12:00 AAA5BBB', timestamptz '2022-07-01 12:00 utc+3';
SELECT timetz '12:00+00' AT TIME ZONE '+02:00', timetz '12:00+00' AT TIME ZONE 'CET';
SELECT now() AT TIME ZONE '+0200';
SELECT now() AT TIME ZONE 'UTC+1:60';
SELECT now() AT TIME ZONE 'AAA5BBB,M13.1.0,M1.1.0';
SELECT now() AT TIME ZONE 'nowhere';
SELECT now() AT TIME ZONE '';
SET TIME ZONE 'CET';
SELECT timestamptz '2022-07-01 12:00+00', to_char(timestamptz '2022-07-01 12:00+00', 'TZ');
SET TIME ZONE 'PDT';
SET TIME ZONE '+02:00';
SELECT current_setting('timezone'), timestamptz '2022-07-01 12:00+00', to_char(timestamptz '2022-07-01 12:00+00', 'TZ');
SET TIME ZONE 'cet-1cest,M3.5.0,M10.5.0/3';
SELECT current_setting('timezone'), timestamptz '2022-03-27 02:30', to_char(timestamptz '2022-07-01 12:00+00', 'TZ');
SET TIME ZONE 'utc+3';
SHOW timezone;
