CREATE SCHEMA wordcount;

-- The table has no foreign keys, triggers or other indexes, so all nodes can import files into it at once.
CREATE TABLE wordcount.lines (
    book int,
    line int,
    text text NOT NULL,
    PRIMARY KEY (book, line)
);

CREATE VIEW wordcount.counts AS
    SELECT word, count(*) AS occurrences
    FROM wordcount.lines, regexp_split_to_table(lower(text), '[[:space:][:punct:][:digit:]]+') word
    WHERE word <> ''
    GROUP BY word;

-- The jobs that have been started. A job and its row here are committed together, so no step starts twice.
CREATE TABLE wordcount.steps (
    output text, -- identifies the batch
    step   text,
    job    bigint NOT NULL,
    PRIMARY KEY (output, step)
);

-- Cairn splits a large table by itself. The sample is small, so it needs help.
ALTER TABLE wordcount.lines SPLIT AT VALUES (2), (3), (4), (5), (6);
