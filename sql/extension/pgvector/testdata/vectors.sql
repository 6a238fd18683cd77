-- Recording this script needs a PostgreSQL that has pgvector 0.8.
\set VERBOSITY terse
CREATE EXTENSION vector;
--> CREATE EXTENSION
SELECT ' [ 1 , 2.5e0, -0, 1e-50 ] '::vector, '[0.1,65519,1e-7]'::halfvec, '{7:2, 3:-1.5, 4:0}/9'::sparsevec;
--> vector | halfvec | sparsevec
--> [1,2.5,-0,0] | [0.099975586,65504,1.1920929e-07] | {3:-1.5,7:2}/9
SELECT '[]'::vector;
--> ERROR 22000 at 8: vector must have at least 1 dimension
SELECT '[1,NaN]'::halfvec;
--> ERROR 22000 at 8: NaN not allowed in halfvec
SELECT '[1,,2]'::vector;
--> ERROR 22P02 at 8: invalid input syntax for type vector: "[1,,2]"
SELECT '[1] x'::vector;
--> ERROR 22P02 at 8: invalid input syntax for type vector: "[1] x"
SELECT '[70000]'::halfvec;
--> ERROR 22003 at 8: "70000" is out of range for type halfvec
SELECT '[70000]'::vector::halfvec;
--> ERROR 22003: "70000" is out of range for type halfvec
SELECT '{4:1}/3'::sparsevec;
--> ERROR 22000 at 8: sparsevec index out of bounds
SELECT '{4:1}/20000'::sparsevec::vector;
--> ERROR 54000: vector cannot have more than 16000 dimensions
SELECT ARRAY[1, 2]::halfvec(3);
--> ERROR 22000: expected 3 dimensions, not 2
CREATE TABLE e (v vector(3), h halfvec(3) GENERATED ALWAYS AS (v) STORED,
    s sparsevec(3) GENERATED ALWAYS AS (v) STORED);
--> CREATE TABLE
INSERT INTO e VALUES ('[0,0,0]'), ('[3,0,-4]'), ('[0,2,1]'), ('[-1,0,0]'), (NULL);
--> INSERT 0 5
SELECT v <-> '[1,2,2]', h <#> '[1,2,2]', s <=> '{2:1}/3', s <+> '{1:5}/3', v <-> h, l2_norm(s) FROM e ORDER BY s;
--> ?column? | ?column? | ?column? | ?column? | ?column? | l2_norm
--> 3.4641016151377544 | 1 | 1 | 6 | 0 | 1
--> 3 | -0 | NaN | 5 | 0 | 0
--> 1.4142135623730951 | -6 | 0.10557280900008414 | 8 | 0 | 2.23606797749979
--> 6.6332495807108 | 5 | 1 | 6 | 0 | 5
--> NULL | NULL | NULL | NULL | NULL | NULL
SELECT v + v, h * h, h - '[1,1,1]', h || h, subvector(h, 0, 3), l2_normalize(h), l2_normalize(s) FROM e ORDER BY h;
--> ?column? | ?column? | ?column? | ?column? | subvector | l2_normalize | l2_normalize
--> [-2,0,0] | [1,0,0] | [-2,-1,-1] | [-1,0,0,-1,0,0] | [-1,0] | [-1,0,0] | {1:-1}/3
--> [0,0,0] | [0,0,0] | [-1,-1,-1] | [0,0,0,0,0,0] | [0,0] | [0,0,0] | {}/3
--> [0,4,2] | [0,4,1] | [-1,1,0] | [0,2,1,0,2,1] | [0,2] | [0,0.89453125,0.44726562] | {2:0.8944272,3:0.4472136}/3
--> [6,0,-8] | [9,0,16] | [2,-1,-5] | [3,0,-4,3,0,-4] | [3,0] | [0.60009766,0,-0.7998047] | {1:0.6,3:-0.8}/3
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT binary_quantize(v) <~> '110', binary_quantize(h) <%> '110', h::real[], s::halfvec FROM e ORDER BY v;
--> ?column? | ?column? | h | s
--> 2 | 1 | {-1,0,0} | [-1,0,0]
--> 2 | 1 | {0,0,0} | [0,0,0]
--> 2 | 0.6666666666666667 | {0,2,1} | [0,2,1]
--> 1 | 0.5 | {3,0,-4} | [3,0,-4]
--> NULL | NULL | NULL | NULL
SELECT vector_send(v), halfvec_send(h), sparsevec_send(s) FROM e WHERE s = '{1:3,3:-4}/3';
--> vector_send | halfvec_send | sparsevec_send
--> \x000300004040000000000000c0800000 | \x0003000042000000c400 | \x000000030000000200000000000000000000000240400000c0800000
SELECT sum(v), avg(v), sum(h), avg(h) FROM e;
--> sum | avg | sum | avg
--> [2,2,-3] | [0.5,0.5,-0.75] | [2,2,-3] | [0.5,0.5,-0.75]
SELECT sum(h) OVER (ORDER BY v ROWS 1 PRECEDING) FROM e;
--> sum
--> [-1,0,0]
--> [-1,0,0]
--> [0,2,1]
--> [3,2,-3]
--> [3,0,-4]
SELECT vector_avg(vector_combine(vector_accum('{0}', '[1,8]'), '{3,3,4}')), '[0]'::vector = '[-0]';
--> vector_avg | ?column?
--> [1,3] | t
SELECT '[60000]'::halfvec + '[60000]';
--> ERROR 22003: value out of range: overflow
SELECT v <-> '[1]' FROM e;
--> ERROR 22000: different vector dimensions 3 and 1
SELECT B'1' <~> B'10';
--> ERROR 22000: different bit lengths 1 and 2
CREATE INDEX ON e USING hnsw (h halfvec_ip_ops) WITH (m = 40);
--> ERROR 22023: ef_construction must be greater than or equal to 2 * m
CREATE INDEX ON e USING hnsw ((v::halfvec(4001)) halfvec_ip_ops);
--> ERROR 54000: column cannot have more than 4000 dimensions for hnsw index
CREATE INDEX quantized ON e USING hnsw ((binary_quantize(v)::bit(3)) bit_hamming_ops);
--> CREATE INDEX
SELECT pg_get_indexdef('quantized'::regclass);
--> pg_get_indexdef
--> CREATE INDEX quantized ON public.e USING hnsw (((binary_quantize(v))::bit(3)) bit_hamming_ops)
SET hnsw.ef_search = 2000;
--> ERROR 22023: 2000 is outside the valid range for parameter "hnsw.ef_search" (1 .. 1000)
SHOW ivfflat.probes;
--> ivfflat.probes
--> 1
--> SHOW

-- The target and the limit of a search of a hierarchy can come from subqueries and from outer rows.
CREATE TABLE p (id int, v vector(2)) PARTITION BY RANGE (id);
--> CREATE TABLE
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (1100);
--> CREATE TABLE
CREATE TABLE p2 PARTITION OF p DEFAULT;
--> CREATE TABLE
INSERT INTO p SELECT i, ARRAY[i, 1] FROM generate_series(0, 2200) i;
--> INSERT 0 2201
CREATE INDEX ON p USING ivfflat (v) WITH (lists = 1);
--> CREATE INDEX
SET enable_seqscan = off;
--> SET
SELECT id, tableoid::regclass FROM p ORDER BY v <-> (SELECT v + '[0.2,0]' FROM p WHERE id = 1100) LIMIT (SELECT 3);
--> id | tableoid
--> 1100 | p2
--> 1101 | p2
--> 1099 | p1
SELECT n, id FROM generate_series(1, 3) n,
    LATERAL (SELECT id FROM p WHERE id > 600 * n ORDER BY v <-> ARRAY[700.1 * n, 0]::vector LIMIT n) s ORDER BY 1, 2;
--> n | id
--> 1 | 700
--> 2 | 1400
--> 2 | 1401
--> 3 | 2099
--> 3 | 2100
--> 3 | 2101
PREPARE nearest (vector, int) AS SELECT id FROM p ORDER BY v <-> $1 LIMIT $2 OFFSET 1;
--> PREPARE
EXECUTE nearest ('[5.1,0]', 1);
--> id
--> 6
EXECUTE nearest ('[1099.1,0]', 2);
--> id
--> 1100
--> 1098
