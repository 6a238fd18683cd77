package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// TPCCScale is the size of the TPC-C tables. The specification fixes everything but the number of warehouses. Tests use
// smaller values.
type TPCCScale struct {
	Warehouses int
	Customers  int // customers, and also orders, in each of a warehouse's ten districts
	Items      int
}

// SpecifiedTPCC returns the scale that the specification requires for a number of warehouses.
func SpecifiedTPCC(warehouses int) TPCCScale {
	return TPCCScale{Warehouses: warehouses, Customers: 3000, Items: 100_000}
}

const tpccDistricts = 10

// delivered returns how many of a district's initial orders are already delivered, which is 70%.
func (s TPCCScale) delivered() int { return s.Customers * 7 / 10 }

// tpccTables are the tables of clause 1.3 of the specification, with the key columns first.
var tpccTables = []struct{ name, columns string }{
	{"warehouse", `w_id INT PRIMARY KEY, w_name VARCHAR(10), w_street_1 VARCHAR(20), w_street_2 VARCHAR(20),
		w_city VARCHAR(20), w_state CHAR(2), w_zip CHAR(9),
		w_tax DECIMAL(4, 4), w_ytd DECIMAL(12, 2)`},
	{"district", `d_w_id INT, d_id INT, d_name VARCHAR(10), d_street_1 VARCHAR(20), d_street_2 VARCHAR(20),
		d_city VARCHAR(20), d_state CHAR(2), d_zip CHAR(9),
		d_tax DECIMAL(4, 4), d_ytd DECIMAL(12, 2), d_next_o_id INT, PRIMARY KEY (d_w_id, d_id)`},
	{"customer", `c_w_id INT, c_d_id INT, c_id INT, c_first VARCHAR(16), c_middle CHAR(2), c_last VARCHAR(16),
		c_street_1 VARCHAR(20), c_street_2 VARCHAR(20), c_city VARCHAR(20),
		c_state CHAR(2), c_zip CHAR(9), c_phone CHAR(16), c_since TIMESTAMP, c_credit CHAR(2),
		c_credit_lim DECIMAL(12, 2), c_discount DECIMAL(4, 4), c_balance DECIMAL(12, 2),
		c_ytd_payment DECIMAL(12, 2), c_payment_cnt INT, c_delivery_cnt INT, c_data VARCHAR(500),
		PRIMARY KEY (c_w_id, c_d_id, c_id)`},
	{
		"history",
		`h_c_w_id INT, h_c_d_id INT, h_c_id INT, h_w_id INT, h_d_id INT, h_date TIMESTAMP, h_amount DECIMAL(6, 2),
			h_data VARCHAR(24)`,
	},
	{
		"orders",
		`o_w_id INT, o_d_id INT, o_id INT, o_c_id INT, o_entry_d TIMESTAMP, o_carrier_id INT, o_ol_cnt INT,
			o_all_local INT, PRIMARY KEY (o_w_id, o_d_id, o_id)`,
	},
	{"new_order", `no_w_id INT, no_d_id INT, no_o_id INT, PRIMARY KEY (no_w_id, no_d_id, no_o_id)`},
	{"order_line", `ol_w_id INT, ol_d_id INT, ol_o_id INT, ol_number INT, ol_i_id INT, ol_supply_w_id INT,
		ol_delivery_d TIMESTAMP, ol_quantity INT, ol_amount DECIMAL(6, 2),
		ol_dist_info CHAR(24), PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number)`},
	{"item", `i_id INT PRIMARY KEY, i_im_id INT, i_name VARCHAR(24), i_price DECIMAL(5, 2), i_data VARCHAR(50)`},
	{"stock", `s_w_id INT, s_i_id INT, s_quantity INT, ` + stockDistricts("s_dist_%02d CHAR(24), ") + `s_ytd INT,
		s_order_cnt INT, s_remote_cnt INT, s_data VARCHAR(50),
		PRIMARY KEY (s_w_id, s_i_id)`},
}

var tpccIndexes = []string{
	"CREATE INDEX customer_name ON customer (c_w_id, c_d_id, c_last, c_first)",
	"CREATE INDEX orders_customer ON orders (o_w_id, o_d_id, o_c_id, o_id)",
}

func stockDistricts(format string) string {
	var b strings.Builder
	for d := 1; d <= tpccDistricts; d++ {
		fmt.Fprintf(&b, format, d)
	}
	return b.String()
}

// LoadTPCC creates the TPC-C tables and loads them according to clause 4.3.3 of the specification. It first drops
// existing tables with the same names. It reports its progress to say.
func LoadTPCC(ctx context.Context, pool *pgxpool.Pool, scale TPCCScale, say func(string)) error {
	if scale.Warehouses < 1 || scale.Customers < 10 || scale.Items < 100 {
		return errors.New("TPC-C needs at least 1 warehouse, 10 customers per district and 100 items")
	}
	for _, table := range tpccTables {
		if err := execute(
			ctx, pool, "DROP TABLE IF EXISTS "+table.name, "CREATE TABLE "+table.name+" ("+table.columns+")",
		); err != nil {
			return err
		}
	}
	if err := copyTable(ctx, pool, "item", scale.Items, newTPCCLoader(scale, 0).item); err != nil {
		return err
	}
	var warehouses [][]tpccPart
	for w := 1; w <= scale.Warehouses; w++ {
		warehouses = append(warehouses, newTPCCLoader(scale, w).parts())
	}
	// Use one COPY per table, as a dump does, because loading an empty table is fastest.
	for t, table := range warehouses[0] {
		count := 0
		for _, parts := range warehouses {
			count += parts[t].count
		}
		w, first := 0, 0
		err := copyTable(ctx, pool, table.name, count, func(b []byte, i int) []byte {
			if i-first == warehouses[w][t].count {
				w, first = w+1, i
			}
			return warehouses[w][t].row(b, i-first)
		})
		if err != nil {
			return err
		}
		say(fmt.Sprintf("%s: %d rows", table.name, count))
	}
	finish := slices.Clone(tpccIndexes)
	for _, table := range tpccTables {
		finish = append(finish, "ANALYZE "+table.name)
	}
	return execute(ctx, pool, finish...)
}

// ColocateTPCC makes Cairn keep the rows of each warehouse together. The history gets a primary key for that.
func ColocateTPCC(ctx context.Context, pool *pgxpool.Pool) error {
	statements := []string{`ALTER TABLE history
		ADD h_id UUID DEFAULT gen_random_uuid(), ADD PRIMARY KEY (h_w_id, h_id), SET (colocate_by = h_w_id)`}
	for _, table := range tpccTables {
		if table.name != "item" && table.name != "history" {
			warehouse, _, _ := strings.Cut(table.columns, " ")
			statements = append(statements, "ALTER TABLE "+table.name+" SET (colocate_by = "+warehouse+")")
		}
	}
	return execute(ctx, pool, statements...)
}

// tpccLoader generates the rows of one warehouse.
type tpccLoader struct {
	scale     TPCCScale
	warehouse int
	random    *rand.Rand
	letters   *letters
	lines     []int // number of lines of each order, by district and order
	line      struct{ order, number int }
}

func newTPCCLoader(scale TPCCScale, warehouse int) *tpccLoader {
	r := rand.New(rand.NewPCG(1, uint64(warehouse)))
	return &tpccLoader{scale: scale, warehouse: warehouse, random: r, letters: newLetters(r)}
}

// tpccPart generates the rows of one table for one warehouse. They must be generated in order.
type tpccPart struct {
	name  string
	count int
	row   func(b []byte, i int) []byte
}

func (l *tpccLoader) parts() []tpccPart {
	orders := tpccDistricts * l.scale.Customers
	// Each customer has one order, assigned by a random permutation (clause 4.3.3.1).
	customers := make([][]int, tpccDistricts)
	for d := range customers {
		customers[d] = l.random.Perm(l.scale.Customers)
	}
	lines := 0
	for range orders {
		l.lines = append(l.lines, l.between(5, 15))
		lines += l.lines[len(l.lines)-1]
	}
	waiting := l.scale.Customers - l.scale.delivered()
	return []tpccPart{
		{"warehouse", 1, l.warehouseRow},
		{"district", tpccDistricts, l.district},
		{"stock", l.scale.Items, l.stock},
		{"customer", orders, l.customer},
		{"history", orders, l.history},
		{"orders", orders, func(b []byte, i int) []byte {
			d, o := i/l.scale.Customers, i%l.scale.Customers
			carrier := `\N`
			if o < l.scale.delivered() {
				carrier = strconv.Itoa(l.between(1, 10))
			}
			return fmt.Appendf(b, "%d\t%d\t%d\t%d\t%s\t%s\t%d\t1", l.warehouse, d+1, o+1, customers[d][o]+1, loadTime,
				carrier, l.lines[i])
		}},
		{"new_order", tpccDistricts * waiting, func(b []byte, i int) []byte {
			return fmt.Appendf(b, "%d\t%d\t%d", l.warehouse, i/waiting+1, l.scale.delivered()+i%waiting+1)
		}},
		{"order_line", lines, l.orderLine},
	}
}

// loadTime is the timestamp in all initial rows.
const loadTime = "2026-01-01 00:00:00"

// between returns a random number from low to high.
func (l *tpccLoader) between(low, high int) int { return between(l.random, low, high) }

func between(r *rand.Rand, low, high int) int { return low + r.IntN(high-low+1) }

func (l *tpccLoader) text(low, high int) []byte { return l.letters.of(l.between(low, high)) }

// data returns a random string that contains "ORIGINAL" with a probability of 10% (clause 4.3.3.1).
func (l *tpccLoader) data() []byte {
	text := append([]byte(nil), l.text(26, 50)...)
	if l.random.IntN(10) == 0 {
		copy(text[l.random.IntN(len(text)-8):], "ORIGINAL")
	}
	return text
}

func (l *tpccLoader) address(b []byte) []byte {
	return fmt.Appendf(b, "%s\t%s\t%s\t%s\t%04d11111", l.text(10, 20), l.text(10, 20), l.text(10, 20), l.text(2, 2),
		l.random.IntN(10000))
}

func (l *tpccLoader) item(b []byte, i int) []byte {
	return fmt.Appendf(b, "%d\t%d\t%s\t%s\t%s", i+1, l.between(1, 10000), l.text(14, 24),
		cents(l.between(100, 10000)), l.data())
}

func (l *tpccLoader) warehouseRow(b []byte, _ int) []byte {
	b = l.address(fmt.Appendf(b, "%d\t%s\t", l.warehouse, l.text(6, 10)))
	return fmt.Appendf(b, "\t0.%04d\t%d.00", l.random.IntN(2001), 10*l.scale.Customers*tpccDistricts)
}

func (l *tpccLoader) district(b []byte, i int) []byte {
	b = l.address(fmt.Appendf(b, "%d\t%d\t%s\t", l.warehouse, i+1, l.text(6, 10)))
	return fmt.Appendf(b, "\t0.%04d\t%d.00\t%d", l.random.IntN(2001), 10*l.scale.Customers, l.scale.Customers+1)
}

func (l *tpccLoader) stock(b []byte, i int) []byte {
	b = fmt.Appendf(b, "%d\t%d\t%d\t", l.warehouse, i+1, l.between(10, 100))
	for range tpccDistricts {
		b = append(append(b, l.text(24, 24)...), '\t')
	}
	return fmt.Appendf(b, "0\t0\t0\t%s", l.data())
}

func (l *tpccLoader) customer(b []byte, i int) []byte {
	id := i%l.scale.Customers + 1
	name := id - 1
	if name >= tpccNames {
		name = nonUniform(l.random, 255, nameLoadConstant, 0, tpccNames-1)
	}
	credit := "GC"
	if l.random.IntN(10) == 0 {
		credit = "BC"
	}
	b = l.address(
		fmt.Appendf(b, "%d\t%d\t%d\t%s\tOE\t%s\t", l.warehouse, i/l.scale.Customers+1, id, l.text(8, 16),
			lastName(name)),
	)
	return fmt.Appendf(b, "\t%016d\t%s\t%s\t50000.00\t0.%04d\t-10.00\t10.00\t1\t0\t%s", l.random.Int64N(1e16), loadTime,
		credit, l.random.IntN(5001), l.text(300, 500))
}

func (l *tpccLoader) history(b []byte, i int) []byte {
	d := i/l.scale.Customers + 1
	return fmt.Appendf(b, "%d\t%d\t%d\t%d\t%d\t%s\t10.00\t%s", l.warehouse, d, i%l.scale.Customers+1, l.warehouse, d,
		loadTime, l.text(12, 24))
}

func (l *tpccLoader) orderLine(b []byte, _ int) []byte {
	if l.line.number == l.lines[l.line.order] {
		l.line.order++
		l.line.number = 0
	}
	l.line.number++
	o := l.line.order % l.scale.Customers
	delivered, amount := loadTime, "0.00"
	if o >= l.scale.delivered() {
		delivered, amount = `\N`, cents(l.between(1, 999999))
	}
	return fmt.Appendf(b, "%d\t%d\t%d\t%d\t%d\t%d\t%s\t5\t%s\t%s", l.warehouse, l.line.order/l.scale.Customers+1, o+1,
		l.line.number, l.between(1, l.scale.Items), l.warehouse, delivered, amount, l.text(24, 24))
}

// cents formats an amount of money.
func cents(v int) string { return fmt.Sprintf("%d.%02d", v/100, v%100) }

// A customer's last name consists of three of ten syllables (clause 4.3.2.3).
const tpccNames = 1000

var syllables = []string{"BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"}

func lastName(number int) string {
	return syllables[number/100] + syllables[number/10%10] + syllables[number%10]
}

// These are the constants C of nonUniform. Those for names differ between load and run, as clause 2.1.6.1 requires.
const (
	nameLoadConstant = 157
	nameRunConstant  = 223
	customerConstant = 259
	itemConstant     = 7911
)

// nonUniform implements the skewed distribution NURand of clause 2.1.6.
func nonUniform(r *rand.Rand, spread, constant, low, high int) int {
	return ((between(r, 0, spread)|between(r, low, high))+constant)%(high-low+1) + low
}

// TPCC is the workload of TPC-C's five order-processing transactions, without keying and think times.
type TPCC struct{ scale TPCCScale }

// start implements Workload.
func (t *TPCC) start(ctx context.Context, c *client) (operation, error) {
	if c.number == 0 {
		err := c.pool.QueryRow(ctx,
			`SELECT (SELECT count(*) FROM warehouse), (SELECT count(*) FROM customer WHERE c_w_id = 1 AND c_d_id = 1),
				(SELECT count(*) FROM item)`).Scan(&t.scale.Warehouses, &t.scale.Customers, &t.scale.Items)
		if err != nil || t.scale.Warehouses == 0 {
			return nil, errors.Join(errMissing, err)
		}
	}
	terminal := &terminal{
		client: c, scale: t.scale, warehouse: c.number%t.scale.Warehouses + 1,
		district: c.number/t.scale.Warehouses%tpccDistricts + 1,
	}
	return terminal.next, nil
}

// terminal is a TPC-C client, which belongs to one warehouse.
type terminal struct {
	*client
	scale               TPCCScale
	warehouse, district int
	deck                []int // remaining transactions of the shuffled deck, as indexes into tpccDeck
}

// tpccDeck defines the transaction mix as a deck of cards (clause 5.2.4.2).
var tpccDeck = []struct {
	name  string
	cards int
	run   func(*terminal, context.Context) error
}{
	{"new order", 10, (*terminal).newOrder},
	{"payment", 10, (*terminal).payment},
	{"order status", 1, (*terminal).orderStatus},
	{"delivery", 1, (*terminal).delivery},
	{"stock level", 1, (*terminal).stockLevel},
}

func (t *terminal) next(ctx context.Context) (string, error) {
	if len(t.deck) == 0 {
		for kind, d := range tpccDeck {
			for range d.cards {
				t.deck = append(t.deck, kind)
			}
		}
		t.random.Shuffle(len(t.deck), func(i, j int) { t.deck[i], t.deck[j] = t.deck[j], t.deck[i] })
	}
	kind := tpccDeck[t.deck[0]]
	t.deck = t.deck[1:]
	return kind.name, kind.run(t, ctx)
}

func (t *terminal) anyCustomer() int {
	return nonUniform(t.random, 1023, customerConstant, 1, t.scale.Customers)
}

// otherWarehouse returns a random warehouse other than the terminal's, if there is one.
func (t *terminal) otherWarehouse() int {
	if t.scale.Warehouses == 1 {
		return t.warehouse
	}
	return (t.warehouse+t.random.IntN(t.scale.Warehouses-1))%t.scale.Warehouses + 1
}

// customer returns id if name is negative. Otherwise it looks up the customers with that last name and returns the
// middle one (clause 2.5.2.2).
func (t *terminal) customer(ctx context.Context, tx pgx.Tx, warehouse, district, id, name int) (int, error) {
	if name < 0 {
		return id, nil
	}
	rows, err := tx.Query(ctx,
		"SELECT c_id FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_last = $3 ORDER BY c_first", warehouse,
		district, lastName(name))
	if err != nil {
		return 0, err
	}
	ids, err := pgx.CollectRows(rows, pgx.RowTo[int])
	if err != nil {
		return 0, err
	}
	if len(ids) == 0 {
		return 0, fmt.Errorf("no customer has the last name %s", lastName(name))
	}
	return ids[(len(ids)-1)/2], nil
}

// customerChoice chooses the arguments for customer. It selects by name with a probability of 60%.
func (t *terminal) customerChoice() (id, name int) {
	if t.random.IntN(100) < 60 {
		return 0, nonUniform(t.random, 255, nameRunConstant, 0, min(tpccNames, t.scale.Customers)-1)
	}
	return t.anyCustomer(), -1
}
