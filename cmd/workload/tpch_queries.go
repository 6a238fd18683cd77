package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// tpchQuery is one of the 22 queries. Its text contains the placeholders :1 to :9. validation holds their validation
// values (clause 2.4 of the specification), and draw generates random ones.
type tpchQuery struct {
	text       string
	validation []string
	draw       func(*rand.Rand) []string
}

// TPCHQueries is the number of queries. They are numbered from 1.
const TPCHQueries = 22

// TPCHQuery returns the text of a query with its validation parameters, for the given scale.
func TPCHQuery(number int, scale float64) string {
	q := &tpchQueries[number-1]
	return q.with(q.validation, scale)
}

func (q *tpchQuery) with(parameters []string, scale float64) string {
	pairs := []string{":scale", strconv.FormatFloat(scale, 'f', -1, 64)}
	for i, p := range parameters {
		pairs = append(pairs, ":"+strconv.Itoa(i+1), p)
	}
	return strings.NewReplacer(pairs...).Replace(q.text)
}

// TPCH is a workload of TPC-H queries. The first client runs them in the given order, and each other client in its own
// random order.
type TPCH struct {
	Queries []int // numbers from 1, at least one
	// Drawn selects random parameters for each execution instead of the validation parameters.
	Drawn bool
	scale float64
}

// TPCHNumbers parses a comma-separated list of query numbers, or "all".
func TPCHNumbers(list string) ([]int, error) {
	var numbers []int
	if list == "all" {
		for i := range TPCHQueries {
			numbers = append(numbers, i+1)
		}
		return numbers, nil
	}
	for word := range strings.SplitSeq(list, ",") {
		number, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil || number < 1 || number > TPCHQueries {
			return nil, fmt.Errorf("%q: TPC-H has queries 1 to %d", word, TPCHQueries)
		}
		numbers = append(numbers, number)
	}
	return numbers, nil
}

func (t *TPCH) start(ctx context.Context, c *client) (operation, error) {
	if t.scale == 0 {
		suppliers := 0
		if err := c.pool.QueryRow(ctx, "SELECT count(*) FROM supplier").Scan(&suppliers); err != nil {
			return nil, fmt.Errorf("%w (create the tables with: cairn workload init tpch)", err)
		}
		t.scale = float64(suppliers) / float64(tpchSizeOf(1).suppliers)
	}
	order := slices.Clone(t.Queries)
	if c.number > 0 {
		c.random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	}
	next := 0
	return func(ctx context.Context) (string, error) {
		number := order[next%len(order)]
		next++
		q := &tpchQueries[number-1]
		parameters := q.validation
		if t.Drawn {
			parameters = q.draw(c.random)
		}
		return fmt.Sprintf("query %02d", number), c.statement(ctx, func() error {
			_, err := drain(c.pool.Query(ctx, q.with(parameters, t.scale)))
			return err
		})
	}, nil
}

// drawAll combines one generator for each parameter.
func drawAll(draws ...func(*rand.Rand) string) func(*rand.Rand) []string {
	return func(r *rand.Rand) []string {
		var all []string
		for _, draw := range draws {
			all = append(all, draw(r))
		}
		return all
	}
}

func drawNumber(low, high int) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return strconv.Itoa(between(r, low, high)) }
}

func drawWord(words []string) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return pickOne(r, words) }
}

// drawMonth returns a generator of the first day of one of count consecutive months.
func drawMonth(year int, month time.Month, count int) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		return time.Date(year, month+time.Month(r.IntN(count)), 1, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
}

func drawYear(r *rand.Rand) string { return strconv.Itoa(between(r, 1993, 1997)) + "-01-01" }

func drawBrand(r *rand.Rand) string {
	return fmt.Sprintf("Brand#%d%d", between(r, 1, 5), between(r, 1, 5))
}

func drawNation(r *rand.Rand) string { return tpchNations[r.IntN(len(tpchNations))].name }

// distinct returns a generator that joins count different values.
func distinct(count int, separator string, draw func(*rand.Rand) string) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		var all []string
		for len(all) < count {
			if v := draw(r); !slices.Contains(all, v) {
				all = append(all, v)
			}
		}
		return strings.Join(all, separator)
	}
}

// apart is like distinct, but each value is a separate parameter.
func apart(count int, draw func(*rand.Rand) string) func(*rand.Rand) []string {
	return func(r *rand.Rand) []string { return strings.Split(distinct(count, "|", draw)(r), "|") }
}

// tpchQueries are the queries of clause 2.4. They use LIMIT where the specification asks for the first rows, and a CTE
// for the view of query 15.
var tpchQueries = [TPCHQueries]tpchQuery{{
	text: `SELECT l_returnflag, l_linestatus, sum(l_quantity) AS sum_qty, sum(l_extendedprice) AS sum_base_price,
	sum(l_extendedprice * (1 - l_discount)) AS sum_disc_price, sum(l_extendedprice * (1 - l_discount) * (1 + l_tax)) AS
	sum_charge,
	avg(l_quantity) AS avg_qty, avg(l_extendedprice) AS avg_price, avg(l_discount) AS avg_disc, count(*) AS count_order
FROM lineitem
WHERE l_shipdate <= date '1998-12-01' - interval ':1' day
GROUP BY l_returnflag, l_linestatus
ORDER BY l_returnflag, l_linestatus`,
	validation: []string{"90"},
	draw:       drawAll(drawNumber(60, 120)),
}, {
	text: `SELECT s_acctbal, s_name, n_name, p_partkey, p_mfgr, s_address, s_phone, s_comment
FROM part, supplier, partsupp, nation, region
WHERE p_partkey = ps_partkey AND s_suppkey = ps_suppkey AND p_size = :1 AND p_type LIKE '%:2'
	AND s_nationkey = n_nationkey
	AND n_regionkey = r_regionkey AND r_name = ':3' AND ps_supplycost = (
		SELECT min(ps_supplycost) FROM partsupp, supplier, nation, region
		WHERE p_partkey = ps_partkey AND s_suppkey = ps_suppkey AND s_nationkey = n_nationkey
		AND n_regionkey = r_regionkey AND r_name = ':3')
ORDER BY s_acctbal DESC, n_name, s_name, p_partkey
LIMIT 100`,
	validation: []string{"15", "BRASS", "EUROPE"},
	draw:       drawAll(drawNumber(1, 50), drawWord(tpchMaterials), drawWord(tpchRegions)),
}, {
	text: `SELECT l_orderkey, sum(l_extendedprice * (1 - l_discount)) AS revenue, o_orderdate, o_shippriority
FROM customer, orders, lineitem
WHERE c_mktsegment = ':1' AND c_custkey = o_custkey AND l_orderkey = o_orderkey AND o_orderdate < date ':2'
	AND l_shipdate > date ':2'
GROUP BY l_orderkey, o_orderdate, o_shippriority
ORDER BY revenue DESC, o_orderdate
LIMIT 10`,
	validation: []string{"BUILDING", "1995-03-15"},
	draw: drawAll(drawWord(tpchSegments), func(r *rand.Rand) string {
		return fmt.Sprintf("1995-03-%02d", between(r, 1, 31))
	}),
}, {
	text: `SELECT o_orderpriority, count(*) AS order_count
FROM orders
WHERE o_orderdate >= date ':1' AND o_orderdate < date ':1' + interval '3' month
	AND EXISTS (SELECT * FROM lineitem WHERE l_orderkey = o_orderkey AND l_commitdate < l_receiptdate)
GROUP BY o_orderpriority
ORDER BY o_orderpriority`,
	validation: []string{"1993-07-01"},
	draw:       drawAll(drawMonth(1993, time.January, 58)),
}, {
	text: `SELECT n_name, sum(l_extendedprice * (1 - l_discount)) AS revenue
FROM customer, orders, lineitem, supplier, nation, region
WHERE c_custkey = o_custkey AND l_orderkey = o_orderkey AND l_suppkey = s_suppkey AND c_nationkey = s_nationkey
	AND s_nationkey = n_nationkey
	AND n_regionkey = r_regionkey AND r_name = ':1' AND o_orderdate >= date ':2' AND o_orderdate < date ':2' + interval
	'1' year
GROUP BY n_name
ORDER BY revenue DESC`,
	validation: []string{"ASIA", "1994-01-01"},
	draw:       drawAll(drawWord(tpchRegions), drawYear),
}, {
	text: `SELECT sum(l_extendedprice * l_discount) AS revenue
FROM lineitem
WHERE l_shipdate >= date ':1' AND l_shipdate < date ':1' + interval '1' year AND l_discount BETWEEN :2 - 0.01
	AND :2 + 0.01 AND l_quantity < :3`,
	validation: []string{"1994-01-01", "0.06", "24"},
	draw: drawAll(drawYear, func(r *rand.Rand) string { return "0.0" + strconv.Itoa(between(r, 2, 9)) },
		drawNumber(24, 25)),
}, {
	text: `SELECT supp_nation, cust_nation, l_year, sum(volume) AS revenue
FROM (
	SELECT n1.n_name AS supp_nation, n2.n_name AS cust_nation, extract(year FROM l_shipdate) AS l_year,
	l_extendedprice * (1 - l_discount) AS volume
	FROM supplier, lineitem, orders, customer, nation n1, nation n2
	WHERE s_suppkey = l_suppkey AND o_orderkey = l_orderkey AND c_custkey = o_custkey AND s_nationkey = n1.n_nationkey
	AND c_nationkey = n2.n_nationkey
		AND (n1.n_name = ':1' AND n2.n_name = ':2' OR n1.n_name = ':2' AND n2.n_name = ':1')
		AND l_shipdate BETWEEN date '1995-01-01' AND date '1996-12-31') AS shipping
GROUP BY supp_nation, cust_nation, l_year
ORDER BY supp_nation, cust_nation, l_year`,
	validation: []string{"FRANCE", "GERMANY"},
	draw:       apart(2, drawNation),
}, {
	text: `SELECT o_year, sum(CASE WHEN nation = ':1' THEN volume ELSE 0 END) / sum(volume) AS mkt_share
FROM (
	SELECT extract(year FROM o_orderdate) AS o_year, l_extendedprice * (1 - l_discount) AS volume, n2.n_name AS nation
	FROM part, supplier, lineitem, orders, customer, nation n1, nation n2, region
	WHERE p_partkey = l_partkey AND s_suppkey = l_suppkey AND l_orderkey = o_orderkey AND o_custkey = c_custkey
	AND c_nationkey = n1.n_nationkey
		AND n1.n_regionkey = r_regionkey AND r_name = ':2' AND s_nationkey = n2.n_nationkey
		AND o_orderdate BETWEEN date '1995-01-01' AND date '1996-12-31' AND p_type = ':3') AS all_nations
GROUP BY o_year
ORDER BY o_year`,
	validation: []string{"BRAZIL", "AMERICA", "ECONOMY ANODIZED STEEL"},
	draw: func(r *rand.Rand) []string {
		nation := tpchNations[r.IntN(len(tpchNations))]
		return []string{nation.name, tpchRegions[nation.region], tpchType(r)}
	},
}, {
	text: `SELECT nation, o_year, sum(amount) AS sum_profit
FROM (
	SELECT n_name AS nation, extract(year FROM o_orderdate) AS o_year, l_extendedprice * (1 - l_discount) -
	ps_supplycost * l_quantity AS amount
	FROM part, supplier, lineitem, partsupp, orders, nation
	WHERE s_suppkey = l_suppkey AND ps_suppkey = l_suppkey AND ps_partkey = l_partkey AND p_partkey = l_partkey
	AND o_orderkey = l_orderkey
		AND s_nationkey = n_nationkey AND p_name LIKE '%:1%') AS profit
GROUP BY nation, o_year
ORDER BY nation, o_year DESC`,
	validation: []string{"green"},
	draw:       drawAll(drawWord(tpchColours)),
}, {
	text: `SELECT c_custkey, c_name, sum(l_extendedprice * (1 - l_discount)) AS revenue, c_acctbal, n_name, c_address,
		c_phone, c_comment
FROM customer, orders, lineitem, nation
WHERE c_custkey = o_custkey AND l_orderkey = o_orderkey AND o_orderdate >= date ':1' AND o_orderdate < date ':1' +
	interval '3' month
	AND l_returnflag = 'R' AND c_nationkey = n_nationkey
GROUP BY c_custkey, c_name, c_acctbal, c_phone, n_name, c_address, c_comment
ORDER BY revenue DESC
LIMIT 20`,
	validation: []string{"1993-10-01"},
	draw:       drawAll(drawMonth(1993, time.February, 24)),
}, {
	text: `SELECT ps_partkey, sum(ps_supplycost * ps_availqty) AS value
FROM partsupp, supplier, nation
WHERE ps_suppkey = s_suppkey AND s_nationkey = n_nationkey AND n_name = ':1'
GROUP BY ps_partkey
HAVING sum(ps_supplycost * ps_availqty) > (
	SELECT sum(ps_supplycost * ps_availqty) * 0.0001 / :scale
	FROM partsupp, supplier, nation
	WHERE ps_suppkey = s_suppkey AND s_nationkey = n_nationkey AND n_name = ':1')
ORDER BY value DESC`,
	validation: []string{"GERMANY"},
	draw:       drawAll(drawNation),
}, {
	text: `SELECT l_shipmode, sum(CASE WHEN o_orderpriority = '1-URGENT' OR o_orderpriority = '2-HIGH' THEN 1
		ELSE 0 END) AS high_line_count,
	sum(CASE WHEN o_orderpriority <> '1-URGENT' AND o_orderpriority <> '2-HIGH' THEN 1 ELSE 0 END) AS low_line_count
FROM orders, lineitem
WHERE o_orderkey = l_orderkey AND l_shipmode IN (':1', ':2') AND l_commitdate < l_receiptdate
	AND l_shipdate < l_commitdate
	AND l_receiptdate >= date ':3' AND l_receiptdate < date ':3' + interval '1' year
GROUP BY l_shipmode
ORDER BY l_shipmode`,
	validation: []string{"MAIL", "SHIP", "1994-01-01"},
	draw:       func(r *rand.Rand) []string { return append(apart(2, drawWord(tpchModes))(r), drawYear(r)) },
}, {
	text: `SELECT c_count, count(*) AS custdist
FROM (
	SELECT c_custkey, count(o_orderkey)
	FROM customer LEFT JOIN orders ON c_custkey = o_custkey AND o_comment NOT LIKE '%:1%:2%'
	GROUP BY c_custkey) AS c_orders (c_custkey, c_count)
GROUP BY c_count
ORDER BY custdist DESC, c_count DESC`,
	validation: []string{"special", "requests"},
	draw: drawAll(drawWord([]string{"special", "pending", "unusual", "express"}),
		drawWord([]string{"packages", "requests", "accounts", "deposits"})),
}, {
	text: `SELECT 100.00 * sum(CASE WHEN p_type LIKE 'PROMO%' THEN l_extendedprice * (1 - l_discount) ELSE 0 END)
	/ sum(l_extendedprice * (1 - l_discount)) AS promo_revenue
FROM lineitem, part
WHERE l_partkey = p_partkey AND l_shipdate >= date ':1' AND l_shipdate < date ':1' + interval '1' month`,
	validation: []string{"1995-09-01"},
	draw:       drawAll(drawMonth(1993, time.January, 60)),
}, {
	text: `WITH revenue (supplier_no, total_revenue) AS (
	SELECT l_suppkey, sum(l_extendedprice * (1 - l_discount))
	FROM lineitem
	WHERE l_shipdate >= date ':1' AND l_shipdate < date ':1' + interval '3' month
	GROUP BY l_suppkey)
SELECT s_suppkey, s_name, s_address, s_phone, total_revenue
FROM supplier, revenue
WHERE s_suppkey = supplier_no AND total_revenue = (SELECT max(total_revenue) FROM revenue)
ORDER BY s_suppkey`,
	validation: []string{"1996-01-01"},
	draw:       drawAll(drawMonth(1993, time.January, 58)),
}, {
	text: `SELECT p_brand, p_type, p_size, count(DISTINCT ps_suppkey) AS supplier_cnt
FROM partsupp, part
WHERE p_partkey = ps_partkey AND p_brand <> ':1' AND p_type NOT LIKE ':2%' AND p_size IN (:3)
	AND ps_suppkey NOT IN (SELECT s_suppkey FROM supplier WHERE s_comment LIKE '%Customer%Complaints%')
GROUP BY p_brand, p_type, p_size
ORDER BY supplier_cnt DESC, p_brand, p_type, p_size`,
	validation: []string{"Brand#45", "MEDIUM POLISHED", "49, 14, 23, 45, 19, 3, 36, 9"},
	draw: drawAll(drawBrand,
		func(r *rand.Rand) string { return pickOne(r, tpchSizes) + " " + pickOne(r, tpchFinishes) },
		distinct(8, ", ", drawNumber(1, 50))),
}, {
	text: `SELECT sum(l_extendedprice) / 7.0 AS avg_yearly
FROM lineitem, part
WHERE p_partkey = l_partkey AND p_brand = ':1' AND p_container = ':2'
	AND l_quantity < (SELECT 0.2 * avg(l_quantity) FROM lineitem WHERE l_partkey = p_partkey)`,
	validation: []string{"Brand#23", "MED BOX"},
	draw:       drawAll(drawBrand, tpchContainer),
}, {
	text: `SELECT c_name, c_custkey, o_orderkey, o_orderdate, o_totalprice, sum(l_quantity)
FROM customer, orders, lineitem
WHERE o_orderkey IN (SELECT l_orderkey FROM lineitem GROUP BY l_orderkey HAVING sum(l_quantity) > :1)
	AND c_custkey = o_custkey AND o_orderkey = l_orderkey
GROUP BY c_name, c_custkey, o_orderkey, o_orderdate, o_totalprice
ORDER BY o_totalprice DESC, o_orderdate
LIMIT 100`,
	validation: []string{"300"},
	draw:       drawAll(drawNumber(312, 315)),
}, {
	text: `SELECT sum(l_extendedprice * (1 - l_discount)) AS revenue
FROM lineitem, part
WHERE p_partkey = l_partkey AND p_brand = ':4' AND p_container IN ('SM CASE', 'SM BOX', 'SM PACK', 'SM PKG')
	AND l_quantity >= :1 AND l_quantity <= :1 + 10
		AND p_size BETWEEN 1 AND 5 AND l_shipmode IN ('AIR', 'AIR REG') AND l_shipinstruct = 'DELIVER IN PERSON'
	OR p_partkey = l_partkey AND p_brand = ':5' AND p_container IN ('MED BAG', 'MED BOX', 'MED PKG', 'MED PACK')
	AND l_quantity >= :2 AND l_quantity <= :2 + 10
		AND p_size BETWEEN 1 AND 10 AND l_shipmode IN ('AIR', 'AIR REG') AND l_shipinstruct = 'DELIVER IN PERSON'
	OR p_partkey = l_partkey AND p_brand = ':6' AND p_container IN ('LG CASE', 'LG BOX', 'LG PACK', 'LG PKG')
	AND l_quantity >= :3 AND l_quantity <= :3 + 10
		AND p_size BETWEEN 1 AND 15 AND l_shipmode IN ('AIR', 'AIR REG') AND l_shipinstruct = 'DELIVER IN PERSON'`,
	validation: []string{"1", "10", "20", "Brand#12", "Brand#23", "Brand#34"},
	draw:       drawAll(drawNumber(1, 10), drawNumber(10, 20), drawNumber(20, 30), drawBrand, drawBrand, drawBrand),
}, {
	text: `SELECT s_name, s_address
FROM supplier, nation
WHERE s_suppkey IN (
		SELECT ps_suppkey FROM partsupp
		WHERE ps_partkey IN (SELECT p_partkey FROM part WHERE p_name LIKE ':1%') AND ps_availqty > (
			SELECT 0.5 * sum(l_quantity) FROM lineitem
			WHERE l_partkey = ps_partkey AND l_suppkey = ps_suppkey AND l_shipdate >= date ':2'
			AND l_shipdate < date ':2' + interval '1' year))
	AND s_nationkey = n_nationkey AND n_name = ':3'
ORDER BY s_name`,
	validation: []string{"forest", "1994-01-01", "CANADA"},
	draw:       drawAll(drawWord(tpchColours), drawYear, drawNation),
}, {
	text: `SELECT s_name, count(*) AS numwait
FROM supplier, lineitem l1, orders, nation
WHERE s_suppkey = l1.l_suppkey AND o_orderkey = l1.l_orderkey AND o_orderstatus = 'F'
	AND l1.l_receiptdate > l1.l_commitdate
	AND EXISTS (SELECT * FROM lineitem l2 WHERE l2.l_orderkey = l1.l_orderkey AND l2.l_suppkey <> l1.l_suppkey)
	AND NOT EXISTS (SELECT * FROM lineitem l3 WHERE l3.l_orderkey = l1.l_orderkey AND l3.l_suppkey <> l1.l_suppkey
	AND l3.l_receiptdate > l3.l_commitdate)
	AND s_nationkey = n_nationkey AND n_name = ':1'
GROUP BY s_name
ORDER BY numwait DESC, s_name
LIMIT 100`,
	validation: []string{"SAUDI ARABIA"},
	draw:       drawAll(drawNation),
}, {
	text: `SELECT cntrycode, count(*) AS numcust, sum(c_acctbal) AS totacctbal
FROM (
	SELECT substring(c_phone FROM 1 FOR 2) AS cntrycode, c_acctbal
	FROM customer
	WHERE substring(c_phone FROM 1 FOR 2) IN (:1)
		AND c_acctbal > (SELECT avg(c_acctbal) FROM customer WHERE c_acctbal > 0.00 AND substring(c_phone
		FROM 1 FOR 2) IN (:1))
		AND NOT EXISTS (SELECT * FROM orders WHERE o_custkey = c_custkey)) AS custsale
GROUP BY cntrycode
ORDER BY cntrycode`,
	validation: []string{"'13', '31', '23', '29', '30', '18', '17'"},
	draw: drawAll(distinct(7, ", ", func(r *rand.Rand) string {
		return fmt.Sprintf("'%d'", between(r, 10, 34))
	})),
}}
