package statistics

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types"
)

const (
	// DefaultTarget is the default limit on a column's most common values and histogram buckets. It corresponds to
	// PostgreSQL's default_statistics_target.
	DefaultTarget = 100
	// rowsPerTarget is the number of sampled rows per histogram bucket that keeps the error of a bucket's size within
	// 50% (Chaudhuri, Motwani, Narasayya, SIGMOD 1998).
	rowsPerTarget = 300
	// maxSampledValues and maxSampleBytes bound the memory of a sample. The first also bounds the hashes that the
	// distinct counters keep together.
	maxSampledValues = 1 << 19
	maxSampleBytes   = 64 << 20
	// sampledRowBytes is the memory of a sampled row without its values, including what Finish needs for it.
	sampledRowBytes = 192
	// hashBytes is the memory of a hash in a distinct counter.
	hashBytes = 32
	// maxWidth is the length in bytes to which sampled strings are truncated. A part of another value, such as a JSON
	// document, is not a value, so those are sampled whole if they have up to maxWholeWidth bytes, or not at all.
	maxWidth      = 1024
	maxWholeWidth = 8 << 10
)

// Options configures a Collector.
type Options struct {
	// Columns describes the values of each row, in ascending order of column ID.
	Columns []ColumnOptions
	Groups  []GroupOptions
	// Seed determines which rows are sampled. The same rows and seed give the same statistics.
	Seed uint64
	// Yield, if set, is called after every few microseconds of work. It may block to throttle the collector.
	Yield func()
}

// ColumnOptions configures the statistics of one column.
type ColumnOptions struct {
	ID   uint32
	Type *types.T
	// Target bounds the number of most common values and histogram buckets. If it is 0, only distinct values and NULLs
	// are counted.
	Target int
}

// GroupOptions configures the multi-column statistics of one set of columns.
type GroupOptions struct {
	// Columns are IDs from Options.Columns, in ascending order.
	Columns []uint32
	// Target bounds the number of most common combinations. If it is 0, distinct combinations are only counted.
	Target int
	// Dependencies requests Group.Dependencies.
	Dependencies bool
}

// Collector computes statistics from a stream of rows, in memory that does not depend on their number. It is not safe
// for concurrent use.
type Collector struct {
	options  Options
	random   *rand.Rand
	capacity int
	weight   float64 // number of table rows that each row of the current part represents
	part     int32
	rows     int64 // number of rows added
	bytes    int64
	hashes   []uint64 // hashes of the current row's values
	columns  []columnCounter
	groups   []groupCounter
	// sample is the reservoir of sampled rows. Each row gets a random rank, and the sample consists of the rows with
	// the lowest ranks. It may exceed its capacity until the next call of thin. limit is the highest rank that survived
	// the last such call, so a row whose rank is at least that high need not be added.
	sample []sampledRow
	limit  float64
	steps  int // see step
	// sampleBytes is the estimated memory of sample, and kept the number of hashes that each distinct counter may keep.
	sampleBytes int64
	kept        int
}

type columnCounter struct {
	distinct distinct
	nulls    float64 // weighted, like rows and bytes
	large    float64
	rows     float64
	bytes    float64
	edges    []types.Datum // see AddEdge
}

type groupCounter struct {
	columns  []int // positions in a row
	distinct distinct
}

type sampledRow struct {
	rank   float64
	number int64
	values []types.Datum
}

// NewCollector returns an empty Collector.
func NewCollector(o Options) *Collector {
	c := &Collector{
		options: o, random: rand.New(rand.NewPCG(o.Seed, 1)), weight: 1, limit: math.Inf(1),
		columns: make([]columnCounter, len(o.Columns)),
	}
	target := 1
	for _, column := range o.Columns {
		target = max(target, column.Target)
	}
	c.capacity = max(1, min(rowsPerTarget*target, maxSampledValues/max(1, len(o.Columns))))
	c.kept = min(maxKept, maxSampledValues/max(1, len(o.Columns)+len(o.Groups)))
	for _, group := range o.Groups {
		g := groupCounter{}
		for _, id := range group.Columns {
			g.columns = append(g.columns, slices.IndexFunc(o.Columns, func(c ColumnOptions) bool { return c.ID == id }))
		}
		c.groups = append(c.groups, g)
	}
	return c
}

// step counts a small unit of work, and calls Yield periodically.
func (c *Collector) step() {
	c.steps++
	if c.steps%256 == 0 && c.options.Yield != nil {
		c.options.Yield()
	}
}

// BeginPart is used when only some key spans ("parts") of a large table are read. It announces that the following rows
// come from the next part, and that each of them stands for weight rows of the table. Parts must be added in key order.
func (c *Collector) BeginPart(weight float64) {
	c.part++
	c.weight = weight
}

// Rows returns the number of rows that have been added.
func (c *Collector) Rows() int64 { return c.rows }

// Add adds a row, given the values of Options.Columns and its stored size in bytes. largeBytes is nil, or has the size
// of each value that is stored out of line and 0 for the others. An integer that identifies such a value takes its
// place in values, which Add may modify but does not retain.
func (c *Collector) Add(values []types.Datum, bytes int, largeBytes []int) {
	c.rows++
	c.bytes += int64(bytes)
	c.hashes = c.hashes[:0]
	for i := range c.columns {
		c.step()
		t, column := c.options.Columns[i].Type, &c.columns[i]
		column.rows += c.weight
		if largeBytes != nil && largeBytes[i] > 0 {
			h := uint64(values[i].I)
			c.hashes, values[i] = append(c.hashes, h), types.DNull
			column.large, column.bytes = column.large+c.weight, column.bytes+c.weight*float64(largeBytes[i])
			column.distinct.add(h, c.part, c.kept)
			continue
		}
		h := types.HashTo(0, t, values[i])
		c.hashes = append(c.hashes, h)
		if values[i].Null {
			column.nulls += c.weight
			continue
		}
		column.bytes += c.weight * float64(widthOf(t, &values[i]))
		column.distinct.add(h, c.part, c.kept)
	}
	for i := range c.groups {
		h := uint64(0)
		for _, at := range c.groups[i].columns {
			h = types.HashTo(h, types.Int8, types.Int(int64(c.hashes[at])))
		}
		c.groups[i].distinct.add(h, c.part, c.kept)
	}
	c.sampleRow(values)
}

func widthOf(t *types.T, d *types.Datum) int {
	switch {
	case t.Size > 0:
		return int(t.Size)
	case t.Family == types.BytesFamily:
		return len(d.S)
	}
	return 16
}

// sampleRow implements weighted reservoir sampling. It keeps a row if its random rank is among the lowest, and rows
// with a larger weight tend to have lower ranks (Efraimidis and Spirakis, 2006).
func (c *Collector) sampleRow(values []types.Datum) {
	rank := c.random.ExpFloat64() / c.weight
	if rank >= c.limit {
		return
	}
	if len(c.sample) > c.capacity+c.capacity/4 {
		c.thin()
	}
	row := sampledRow{rank: rank, number: c.rows, values: slices.Clone(values)}
	for i := range row.values {
		row.values[i] = retained(c.options.Columns[i].Type, row.values[i])
	}
	c.sample = append(c.sample, row)
	c.sampleBytes += row.bytes()
	if c.sampleBytes > maxSampleBytes {
		c.Shrink()
	}
}

// retained returns the form in which a value is kept in the sample, which is NULL if it is too long.
func retained(t *types.T, v types.Datum) types.Datum {
	length := len(v.S)
	switch {
	case length <= maxWidth:
	case t.Category == 'S', t.OID == types.ByteaOID:
		length = maxWidth
		for length > maxWidth-utf8.UTFMax && !utf8.RuneStart(v.S[length]) {
			length--
		}
	case length > maxWholeWidth:
		return types.DNull
	}
	v.S = strings.Clone(v.S[:length])
	return v
}

// AddEdge is used when only parts of a table are read. It takes the first or the last row of the table, with the
// arguments of Add, and only widens the histograms of numbers and times to include it. The newest rows would otherwise
// seem not to exist, because the last part ends before them.
func (c *Collector) AddEdge(values []types.Datum, largeBytes []int) {
	for i, v := range values {
		if v.Null || largeBytes[i] > 0 {
			continue
		}
		if _, ok := numberOf(c.options.Columns[i].Type, v); ok {
			c.columns[i].edges = append(c.columns[i].edges, v)
		}
	}
}

func (r *sampledRow) bytes() int64 { return sampledRowBytes + valueBytes(r.values) }

// Memory returns the estimated bytes that the collector uses.
func (c *Collector) Memory() int64 {
	hashes := 0
	for i := range c.columns {
		hashes += len(c.columns[i].distinct.seen)
	}
	for i := range c.groups {
		hashes += len(c.groups[i].distinct.seen)
	}
	return c.sampleBytes + hashBytes*int64(hashes)
}

// Shrink makes the sample a quarter smaller for good. It reports false if the sample has too few rows for that.
func (c *Collector) Shrink() bool {
	if len(c.sample) < 2 {
		return false
	}
	c.capacity = min(c.capacity, len(c.sample)*3/4)
	c.thin()
	return true
}

// thin reduces the sample to its capacity, keeping the rows with the lowest ranks.
func (c *Collector) thin() {
	if len(c.sample) <= c.capacity {
		return
	}
	slices.SortFunc(c.sample, func(a, b sampledRow) int { c.step(); return cmp.Compare(a.rank, b.rank) })
	for i := c.capacity; i < len(c.sample); i++ {
		c.sampleBytes -= c.sample[i].bytes()
	}
	clear(c.sample[c.capacity:])
	c.sample = c.sample[:c.capacity]
	c.limit = c.sample[c.capacity-1].rank
}

// Finish computes the statistics from the rows that were added. The parameter rows is the estimated number of rows in
// the whole table, and share is the fraction of the table that was added, from 0 to 1. No rows may be added afterwards.
func (c *Collector) Finish(rows, share float64) *Table {
	c.thin()
	slices.SortFunc(c.sample, func(a, b sampledRow) int { c.step(); return cmp.Compare(a.number, b.number) })
	t := &Table{Rows: rows}
	if c.rows > 0 {
		t.Width = float64(c.bytes) / float64(c.rows)
	}
	for i := range c.columns {
		t.Columns = append(t.Columns, c.column(i, rows, share))
	}
	slices.SortFunc(t.Columns, func(a, b *Column) int { return cmp.Compare(a.ID, b.ID) })
	for i := range c.groups {
		t.Groups = append(t.Groups, c.group(i, rows, share))
	}
	return t
}

// sampledValue is a non-NULL value of a column, with its position in table order among the sample's non-NULL values.
type sampledValue struct {
	value types.Datum
	row   int
	key   string // the beginning of the collation key, if the type has one
}

// run is a sequence of count equal values in the sorted sample, starting at first.
type run struct{ first, count int }

// column computes the statistics of a column.
func (c *Collector) column(i int, rows, share float64) *Column {
	o, counter := c.options.Columns[i], &c.columns[i]
	s := &Column{ID: o.ID, Type: o.Type}
	if counter.rows > 0 {
		s.NullShare, s.LargeShare = counter.nulls/counter.rows, counter.large/counter.rows
	}
	if filled := counter.rows - counter.nulls; filled > 0 {
		s.Width = counter.bytes / filled
	}
	s.Distinct = min(counter.distinct.estimate(share), rows*(1-s.NullShare))
	if o.Target == 0 {
		return s
	}
	values := make([]sampledValue, 0, len(c.sample))
	for n := range c.sample {
		c.step()
		if v := c.sample[n].values[i]; !v.Null {
			values = append(values, sampledValue{v, len(values), keyPrefix(o.Type, v)})
		}
	}
	if len(values) == 0 {
		return s
	}
	order := orderOf(o.Type)
	slices.SortFunc(values, func(a, b sampledValue) int { c.step(); return cmp.Or(order(a, b), a.row-b.row) })
	s.Correlation = correlation(values)
	var runs []run
	for n := range values {
		c.step()
		if n == 0 || order(values[n-1], values[n]) != 0 {
			runs = append(runs, run{first: n})
		}
		runs[len(runs)-1].count++
	}
	common := commonRuns(runs, o.Target, s, len(c.sample), rows)
	for _, r := range common {
		s.Common = append(s.Common, values[r.first].value)
		s.Shares = append(s.Shares, float64(r.count)/float64(len(c.sample)))
	}
	s.Bounds = bounds(values, common, o.Target)
	for _, v := range counter.edges {
		switch last := len(s.Bounds) - 1; {
		case last < 1 || s.find(v) >= 0:
		case types.Compare(o.Type, v, s.Bounds[0]) < 0:
			s.Bounds[0] = v
		case types.Compare(o.Type, v, s.Bounds[last]) > 0:
			s.Bounds[last] = v
		}
	}
	return s
}

// group computes the statistics of a set of columns.
func (c *Collector) group(i int, rows, share float64) *Group {
	o, counter := c.options.Groups[i], &c.groups[i]
	g := &Group{Columns: o.Columns, Distinct: min(counter.distinct.estimate(share), max(rows, 1))}
	for _, at := range counter.columns {
		g.Types = append(g.Types, c.options.Columns[at].Type)
	}
	if o.Dependencies && len(c.sample) > 0 {
		for _, at := range counter.columns {
			g.Dependencies = append(g.Dependencies, c.dependency(counter.columns, at))
		}
	}
	if o.Target == 0 {
		return g
	}
	type combination struct{ first, count int }
	seen := map[uint64]*combination{}
	var all []*combination
	for n := range c.sample {
		h := uint64(0)
		for k, at := range counter.columns {
			h = types.HashTo(h, g.Types[k], c.sample[n].values[at])
		}
		if seen[h] == nil {
			seen[h] = &combination{first: n}
			all = append(all, seen[h])
		}
		seen[h].count++
	}
	slices.SortFunc(all, func(a, b *combination) int {
		if a.count != b.count {
			return b.count - a.count
		}
		return a.first - b.first
	})
	for _, one := range all[:min(len(all), o.Target)] {
		if one.count < 2 {
			break
		}
		values := make([]types.Datum, len(counter.columns))
		for k, at := range counter.columns {
			values[k] = c.sample[one.first].values[at]
		}
		g.Common, g.Shares = append(g.Common, values), append(g.Shares, float64(one.count)/float64(len(c.sample)))
	}
	return g
}

// dependency groups the sample by all of the columns but one, and returns the share of the rows in the groups that have
// a single value in that column.
func (c *Collector) dependency(columns []int, dependent int) float64 {
	type group struct {
		value uint64
		rows  int
		mixed bool
	}
	groups := map[uint64]group{}
	for _, row := range c.sample {
		c.step()
		key, value := uint64(0), types.HashTo(0, c.options.Columns[dependent].Type, row.values[dependent])
		for _, at := range columns {
			if at != dependent {
				key = types.HashTo(key, c.options.Columns[at].Type, row.values[at])
			}
		}
		g, seen := groups[key]
		groups[key] = group{value, g.rows + 1, g.mixed || (seen && g.value != value)}
	}
	determined := 0
	for _, g := range groups {
		if !g.mixed {
			determined += g.rows
		}
	}
	return float64(determined) / float64(len(c.sample))
}

func keyPrefix(t *types.T, v types.Datum) string {
	const bytes = 48
	if t.SortKey == nil || !t.Collation.IsLinguistic() {
		return ""
	}
	return t.SortKeyPrefix(v.S, bytes)
}

func orderOf(t *types.T) func(a, b sampledValue) int {
	if t.Family == types.IntFamily && !t.IsUnsigned() {
		return func(a, b sampledValue) int { return cmp.Compare(a.value.I, b.value.I) }
	}
	return func(a, b sampledValue) int {
		if a.key != b.key {
			return strings.Compare(a.key, b.key)
		}
		return types.Compare(t, a.value, b.value)
	}
}

// correlation returns the correlation between the sort order of the values and the order of their rows.
func correlation(values []sampledValue) float64 {
	n := float64(len(values))
	if n < 2 {
		return 0
	}
	products := 0.0
	for i, v := range values {
		products += float64(i) * float64(v.row)
	}
	sum, squares := n*(n-1)/2, n*(n-1)*(2*n-1)/6
	return (n*products - sum*sum) / (n*squares - sum*sum)
}

// commonRuns selects a column's most common values, most frequent first, and at most target of them. Each run stands
// for one distinct value in the sample. If the sample appears to contain all of the column's values, each more than
// once, all are selected. Otherwise only those are that occur significantly more often than the rest. sampled is the
// number of rows in the sample, and rows the number in the table.
func commonRuns(runs []run, target int, s *Column, sampled int, rows float64) []run {
	byCount := func(a, b run) int {
		if a.count != b.count {
			return b.count - a.count
		}
		return a.first - b.first
	}
	repeated := slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.count < 2 })
	slices.SortFunc(repeated, byCount)
	if len(repeated) == len(runs) && len(runs) <= target && float64(len(runs)) >= s.Distinct*0.99 {
		return repeated
	}
	repeated = repeated[:min(len(repeated), target)]
	total := 0
	for _, r := range repeated {
		total += r.count
	}
	n := float64(sampled)
	for len(repeated) > 0 {
		least := repeated[len(repeated)-1]
		total -= least.count
		// Compare the value's count with that expected for an uncommon value, allowing for the sampling error of the
		// hypergeometric distribution.
		others := max(1, s.Distinct-float64(len(repeated)-1))
		expected := max(0, n*(1-s.NullShare)-float64(total)) / others
		all := max(rows, n)
		population := all * float64(least.count) / n
		variance := 0.0
		if all > 1 {
			variance = n * population * (all - population) * (all - n) / (all * all * (all - 1))
		}
		if float64(least.count) > expected+2*math.Sqrt(max(0, variance))+0.5 {
			break
		}
		repeated = repeated[:len(repeated)-1]
	}
	return repeated
}

// bounds returns the boundaries of an equi-depth histogram of the sorted values, excluding the most common ones.
func bounds(values []sampledValue, common []run, target int) []types.Datum {
	skipped := slices.Clone(common)
	slices.SortFunc(skipped, func(a, b run) int { return a.first - b.first })
	rest := make([]types.Datum, 0, len(values))
	at := 0
	for _, r := range skipped {
		for ; at < r.first; at++ {
			rest = append(rest, values[at].value)
		}
		at += r.count
	}
	for ; at < len(values); at++ {
		rest = append(rest, values[at].value)
	}
	parts := min(target, len(rest)-1)
	if parts < 1 {
		return rest
	}
	cut := make([]types.Datum, 0, parts+1)
	for i := range parts + 1 {
		cut = append(cut, rest[i*(len(rest)-1)/parts])
	}
	return cut
}
