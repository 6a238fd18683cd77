package workload

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
)

// tpchTables are the tables of clause 1.4 of the TPC-H specification. Foreign keys are added after the load.
var tpchTables = []struct{ name, columns string }{
	{"region", `r_regionkey INT PRIMARY KEY, r_name CHAR(25) NOT NULL, r_comment VARCHAR(152) NOT NULL`},
	{
		"nation",
		`n_nationkey INT PRIMARY KEY, n_name CHAR(25) NOT NULL, n_regionkey INT NOT NULL,
			n_comment VARCHAR(152) NOT NULL`,
	},
	{"part", `p_partkey INT PRIMARY KEY, p_name VARCHAR(55) NOT NULL, p_mfgr CHAR(25) NOT NULL,
		p_brand CHAR(10) NOT NULL, p_type VARCHAR(25) NOT NULL,
		p_size INT NOT NULL, p_container CHAR(10) NOT NULL, p_retailprice DECIMAL(15, 2) NOT NULL,
		p_comment VARCHAR(23) NOT NULL`},
	{"supplier", `s_suppkey INT PRIMARY KEY, s_name CHAR(25) NOT NULL, s_address VARCHAR(40) NOT NULL,
		s_nationkey INT NOT NULL, s_phone CHAR(15) NOT NULL,
		s_acctbal DECIMAL(15, 2) NOT NULL, s_comment VARCHAR(101) NOT NULL`},
	{"partsupp", `ps_partkey INT NOT NULL, ps_suppkey INT NOT NULL, ps_availqty INT NOT NULL, ps_supplycost DECIMAL(15,
		2) NOT NULL,
		ps_comment VARCHAR(199) NOT NULL, PRIMARY KEY (ps_partkey, ps_suppkey)`},
	{"customer", `c_custkey INT PRIMARY KEY, c_name VARCHAR(25) NOT NULL, c_address VARCHAR(40) NOT NULL,
		c_nationkey INT NOT NULL, c_phone CHAR(15) NOT NULL,
		c_acctbal DECIMAL(15, 2) NOT NULL, c_mktsegment CHAR(10) NOT NULL, c_comment VARCHAR(117) NOT NULL`},
	{"orders", `o_orderkey BIGINT PRIMARY KEY, o_custkey INT NOT NULL, o_orderstatus CHAR(1) NOT NULL,
		o_totalprice DECIMAL(15, 2) NOT NULL, o_orderdate DATE NOT NULL,
		o_orderpriority CHAR(15) NOT NULL, o_clerk CHAR(15) NOT NULL, o_shippriority INT NOT NULL,
		o_comment VARCHAR(79) NOT NULL`},
	{"lineitem", `l_orderkey BIGINT NOT NULL, l_partkey INT NOT NULL, l_suppkey INT NOT NULL, l_linenumber INT NOT NULL,
		l_quantity DECIMAL(15, 2) NOT NULL,
		l_extendedprice DECIMAL(15, 2) NOT NULL, l_discount DECIMAL(15, 2) NOT NULL, l_tax DECIMAL(15, 2) NOT NULL,
		l_returnflag CHAR(1) NOT NULL,
		l_linestatus CHAR(1) NOT NULL, l_shipdate DATE NOT NULL, l_commitdate DATE NOT NULL,
		l_receiptdate DATE NOT NULL, l_shipinstruct CHAR(25) NOT NULL,
		l_shipmode CHAR(10) NOT NULL, l_comment VARCHAR(44) NOT NULL, PRIMARY KEY (l_orderkey, l_linenumber)`},
}

// tpchKeys creates the foreign keys of clause 1.4.2, each with an index on its referencing columns.
var tpchKeys = []string{
	"ALTER TABLE nation ADD FOREIGN KEY (n_regionkey) REFERENCES region",
	"CREATE INDEX ON supplier (s_nationkey)",
	"ALTER TABLE supplier ADD FOREIGN KEY (s_nationkey) REFERENCES nation",
	"CREATE INDEX ON customer (c_nationkey)",
	"ALTER TABLE customer ADD FOREIGN KEY (c_nationkey) REFERENCES nation",
	"ALTER TABLE partsupp ADD FOREIGN KEY (ps_partkey) REFERENCES part",
	"CREATE INDEX ON partsupp (ps_suppkey)",
	"ALTER TABLE partsupp ADD FOREIGN KEY (ps_suppkey) REFERENCES supplier",
	"CREATE INDEX ON orders (o_custkey)",
	"ALTER TABLE orders ADD FOREIGN KEY (o_custkey) REFERENCES customer",
	"ALTER TABLE lineitem ADD FOREIGN KEY (l_orderkey) REFERENCES orders",
	"CREATE INDEX ON lineitem (l_partkey, l_suppkey)",
	"ALTER TABLE lineitem ADD FOREIGN KEY (l_partkey, l_suppkey) REFERENCES partsupp",
}

// LoadTPCH creates the TPC-H tables and loads deterministic data according to clause 4.2 of the specification. scale
// must be a multiple of 0.01, and scale 1 is about 1 GB. LoadTPCH first drops existing tables with the same names. It
// reports its progress to say.
func LoadTPCH(ctx context.Context, pool *pgxpool.Pool, scale float64, say func(string)) error {
	if scale < 0.01 || math.Abs(scale*100-math.Round(scale*100)) > 1e-6 {
		return errors.New("the TPC-H scale must be a multiple of 0.01")
	}
	for i := len(tpchTables) - 1; i >= 0; i-- { // Drop the referencing tables first.
		if err := execute(ctx, pool, "DROP TABLE IF EXISTS "+tpchTables[i].name); err != nil {
			return err
		}
	}
	g, loading := errgroup.WithContext(ctx)
	g.SetLimit(int(pool.Config().MaxConns))
	// Start with the largest table, which takes as long as all others together.
	for _, table := range slices.Backward(TPCHTables(scale)) {
		g.Go(func() error {
			if err := execute(loading, pool, "CREATE TABLE "+table.Name+" ("+table.Columns+")"); err != nil {
				return err
			}
			rows := table.Rows()
			if err := copyRows(loading, pool, table.Name, rows); err != nil {
				return err
			}
			say(fmt.Sprintf("%d rows of %s", rows.count, table.Name))
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	if err := execute(ctx, pool, tpchKeys...); err != nil {
		return err
	}
	say("indexes and foreign keys")
	for _, table := range tpchTables {
		if err := execute(ctx, pool, "ANALYZE "+table.name); err != nil {
			return err
		}
	}
	return nil
}

// TPCHTable is one of TPC-H's tables.
type TPCHTable struct {
	Name    string
	Columns string       // as in CREATE TABLE
	Rows    func() *Rows // for COPY
}

// TPCHTables returns the tables for a scale. Referenced tables come first.
func TPCHTables(scale float64) []TPCHTable {
	size, texts := tpchSizeOf(scale), newTPCHTexts()
	var all []TPCHTable
	for _, table := range tpchTables {
		all = append(all, TPCHTable{table.name, table.columns, func() *Rows {
			l := &tpchLoader{tpchSize: size, texts: texts}
			l.random = rand.New(&l.source)
			return NewRows(l.table(table.name))
		}})
	}
	return all
}

// tpchSize holds the row counts for a scale.
type tpchSize struct{ suppliers, parts, customers, orders, clerks int }

func tpchSizeOf(scale float64) tpchSize {
	of := func(n float64) int { return int(math.Round(n * scale)) }
	return tpchSize{
		suppliers: of(10_000), parts: of(200_000), customers: of(150_000), orders: of(1_500_000),
		clerks: max(of(1000), 1),
	}
}

// supplierOf returns one of the four suppliers of a part (clause 4.2.3).
func (s tpchSize) supplierOf(part, i int) int {
	return (part+i*(s.suppliers/4+(part-1)/s.suppliers))%s.suppliers + 1
}

// retailPrice returns a part's price in cents.
func retailPrice(part int) int { return 90_000 + part/10%20_001 + 100*(part%1000) }

// Dates are represented as days since 1992-01-01.
const (
	tpchDays  = 2557 // up to the end of 1998
	tpchToday = 1263 // 1995-06-17
)

// tpchDates holds the formatted date of each day.
var tpchDates = func() (dates [tpchDays + 1]string) {
	first := time.Date(1992, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range dates {
		dates[i] = first.AddDate(0, 0, i).Format(time.DateOnly)
	}
	return dates
}()

// tpchLoader generates the rows of one table. Each row's random seed depends only on its number, so an order and its
// lines are consistent although they are generated separately.
type tpchLoader struct {
	tpchSize
	texts  *tpchTexts
	source rand.PCG
	random *rand.Rand
	order  tpchOrder
	line   int // index of the order's next line
}

// tpchOrder is an order with its lines.
type tpchOrder struct {
	number int // from 0
	date   int
	total  int // cents, rounded line by line
	status byte
	lines  []tpchLine
}

type tpchLine struct {
	part, supplier, quantity, price, discount, tax int // price in cents, discount and tax in hundredths
	shipped, committed, received                   int
}

func (l *tpchLoader) between(low, high int) int { return low + l.random.IntN(high-low+1) }

// table returns a table's row count and a function that generates its rows in order.
func (l *tpchLoader) table(name string) (count int, row func(b []byte, i int) []byte) {
	seeded := func(table uint64, row func([]byte, int) []byte) func([]byte, int) []byte {
		return func(b []byte, i int) []byte {
			l.source.Seed(table, uint64(i))
			return row(b, i)
		}
	}
	switch name {
	case "region":
		return len(tpchRegions), seeded(1, func(b []byte, i int) []byte {
			return l.comment(fmt.Appendf(b, "%d\t%s\t", i, tpchRegions[i]), 31, 115)
		})
	case "nation":
		return len(tpchNations), seeded(2, func(b []byte, i int) []byte {
			return l.comment(fmt.Appendf(b, "%d\t%s\t%d\t", i, tpchNations[i].name, tpchNations[i].region), 31, 114)
		})
	case "part":
		return l.parts, seeded(3, l.part)
	case "supplier":
		return l.suppliers, seeded(4, l.supplier)
	case "partsupp":
		return 4 * l.parts, seeded(5, l.partSupplier)
	case "customer":
		return l.customers, seeded(6, l.customer)
	case "orders":
		return l.orders, l.orderRow
	default:
		for i := range l.orders {
			l.beginOrder(i)
			count += l.lineCount()
		}
		l.order.number = -1
		return count, l.lineRow
	}
}

func (l *tpchLoader) part(b []byte, i int) []byte {
	key, maker := i+1, l.between(1, 5)
	b = append(strconv.AppendInt(b, int64(key), 10), '\t')
	var names [5]int
	for n := range names {
	draw:
		names[n] = l.random.IntN(len(tpchColours))
		for _, other := range names[:n] {
			if other == names[n] {
				goto draw
			}
		}
		if n > 0 {
			b = append(b, ' ')
		}
		b = append(b, tpchColours[names[n]]...)
	}
	b = fmt.Appendf(b, "\tManufacturer#%d\tBrand#%d%d\t%s\t%d\t%s\t", maker, maker, l.between(1, 5), tpchType(l.random),
		l.between(1, 50), tpchContainer(l.random))
	return l.comment(append(appendCents(b, retailPrice(key)), '\t'), 5, 22)
}

func (l *tpchLoader) supplier(b []byte, i int) []byte {
	b = l.partner(fmt.Appendf(b, "%d\tSupplier#%09d\t", i+1, i+1))
	start := len(b)
	b = l.comment(b, 25, 100)
	// Out of 10,000 suppliers, five have complaints and five have recommendations.
	if n := l.random.IntN(10_000); n < 10 {
		words := "Customer Complaints"
		if n >= 5 {
			words = "Customer Recommends"
		}
		copy(b[start+l.random.IntN(len(b)-start-len(words)+1):], words)
	}
	return b
}

// partner appends an address, a nation, a phone number and a balance, each followed by a tab.
func (l *tpchLoader) partner(b []byte) []byte {
	const alphabet = "0123456789abcdefghijklmnopqrstuvwxyz ABCDEFGHIJKLMNOPQRSTUVWXYZ,"
	for range l.between(10, 40) {
		b = append(b, alphabet[l.random.IntN(len(alphabet))])
	}
	nation := l.random.IntN(len(tpchNations))
	b = fmt.Appendf(b, "\t%d\t%d-%03d-%03d-%04d\t", nation, nation+10, l.between(100, 999), l.between(100, 999),
		l.between(1000, 9999))
	return append(appendCents(b, l.between(-99_999, 999_999)), '\t')
}

func (l *tpchLoader) partSupplier(b []byte, i int) []byte {
	part := i/4 + 1
	b = append(strconv.AppendInt(b, int64(part), 10), '\t')
	b = append(strconv.AppendInt(b, int64(l.supplierOf(part, i%4)), 10), '\t')
	b = append(strconv.AppendInt(b, int64(l.between(1, 9999)), 10), '\t')
	b = append(appendCents(b, l.between(100, 100_000)), '\t')
	return l.comment(b, 49, 198)
}

func (l *tpchLoader) customer(b []byte, i int) []byte {
	b = l.partner(fmt.Appendf(b, "%d\tCustomer#%09d\t", i+1, i+1))
	b = append(append(b, pickOne(l.random, tpchSegments)...), '\t')
	return l.comment(b, 29, 116)
}

// beginOrder seeds the random generator for an order.
func (l *tpchLoader) beginOrder(number int) {
	l.source.Seed(7, uint64(number))
	l.order.number = number
}

// lineCount returns an order's number of lines. It must be the first call after beginOrder.
func (l *tpchLoader) lineCount() int { return l.between(1, 7) }

// drawOrder generates an order and its lines.
func (l *tpchLoader) drawOrder(number int) *tpchOrder {
	l.beginOrder(number)
	o := &l.order
	o.lines = o.lines[:0]
	count := l.lineCount()
	o.date = l.between(0, tpchDays-1-151)
	o.total = 0
	open := 0
	for range count {
		line := tpchLine{
			part: l.between(1, l.parts), quantity: l.between(1, 50), discount: l.between(0, 10), tax: l.between(0, 8),
		}
		line.supplier = l.supplierOf(line.part, l.random.IntN(4))
		line.price = line.quantity * retailPrice(line.part)
		line.shipped = o.date + l.between(1, 121)
		line.committed = o.date + l.between(30, 90)
		line.received = line.shipped + l.between(1, 30)
		o.total += (line.price*(100+line.tax)*(100-line.discount) + 5000) / 10_000
		if line.shipped > tpchToday {
			open++
		}
		o.lines = append(o.lines, line)
	}
	switch open {
	case 0:
		o.status = 'F'
	case count:
		o.status = 'O'
	default:
		o.status = 'P'
	}
	return o
}

// key returns the order's key. Keys are sparse: only the first 8 of every 32 are used.
func (o *tpchOrder) key() int64 { return int64(o.number/8*32 + o.number%8 + 1) }

func (l *tpchLoader) orderRow(b []byte, i int) []byte {
	o := l.drawOrder(i)
	// A third of the customers has no orders.
	customer := l.between(1, l.customers)
	for customer%3 == 0 {
		customer = l.between(1, l.customers)
	}
	b = append(strconv.AppendInt(b, o.key(), 10), '\t')
	b = append(strconv.AppendInt(b, int64(customer), 10), '\t', o.status, '\t')
	b = append(appendCents(b, o.total), '\t')
	b = append(append(b, tpchDates[o.date]...), '\t')
	b = append(append(b, pickOne(l.random, tpchPriorities)...), "\tClerk#"...)
	b = appendPadded(b, l.between(1, l.clerks), 9)
	return l.comment(append(b, "\t0\t"...), 19, 78)
}

func (l *tpchLoader) lineRow(b []byte, _ int) []byte {
	if l.order.number < 0 || l.line == len(l.order.lines) {
		l.drawOrder(l.order.number + 1)
		l.line = 0
	}
	line := &l.order.lines[l.line]
	l.line++
	flag, status := "N", "\tO\t"
	if line.received <= tpchToday {
		flag = pickOne(l.random, []string{"R", "A"})
	}
	if line.shipped <= tpchToday {
		status = "\tF\t"
	}
	for _, v := range [...]int{int(l.order.key()), line.part, line.supplier, l.line} {
		b = append(strconv.AppendInt(b, int64(v), 10), '\t')
	}
	for _, v := range [...]int{100 * line.quantity, line.price, line.discount, line.tax} {
		b = append(appendCents(b, v), '\t')
	}
	b = append(append(b, flag...), status...)
	for _, day := range [...]int{line.shipped, line.committed, line.received} {
		b = append(append(b, tpchDates[day]...), '\t')
	}
	b = append(append(b, pickOne(l.random, tpchInstructions)...), '\t')
	b = append(append(b, pickOne(l.random, tpchModes)...), '\t')
	return l.comment(b, 10, 43)
}

func (l *tpchLoader) comment(b []byte, low, high int) []byte {
	length := l.between(low, high)
	start := l.random.IntN(len(l.texts.pool) - length)
	return append(b, l.texts.pool[start:start+length]...)
}

func pickOne(r *rand.Rand, words []string) string { return words[r.IntN(len(words))] }

// appendCents appends an amount of money.
func appendCents(b []byte, cents int) []byte {
	if cents < 0 {
		b, cents = append(b, '-'), -cents
	}
	b = append(strconv.AppendInt(b, int64(cents/100), 10), '.')
	return append(b, byte('0'+cents/10%10), byte('0'+cents%10))
}

func appendPadded(b []byte, v, width int) []byte {
	for p := int(math.Pow10(width - 1)); p > 0; p /= 10 {
		b = append(b, byte('0'+v/p%10))
	}
	return b
}
