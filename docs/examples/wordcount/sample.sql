INSERT INTO wordcount.lines
SELECT book, line, format('The %s walker adds a %s stone to the cairn on the %s.',
    (ARRAY['first', 'tired', 'last'])[line % 3 + 1],
    (ARRAY['flat', 'grey', 'small', 'grey', 'round'])[line % 5 + 1],
    (ARRAY['ridge', 'pass', 'summit', 'moor', 'ridge', 'shore'])[book])
FROM generate_series(1, 6) book, generate_series(1, 2000) line;
