//go:build integration

package examples

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"unicode"

	"github.com/parquet-go/parquet-go"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// Exactly the acknowledged orders exist, and each has moved its goods and its money once.
func TestShop(tt *testing.T) {
	t := newTrial(tt)
	t.load("shop")
	const supply = `SELECT sku, stock + (SELECT sum(quantity) FROM shop.order_items i WHERE i.sku = p.sku)
		FROM shop.products p`
	supplied := t.query(supply)
	out := t.run("shop", func(o output) bool {
		if len(o) == 100 {
			t.equal("the nodes that the pool uses", t.nodesInUse(), []string{"1", "2", "3"})
		}
		return len(o) == 100
	})

	var items []string
	for _, order := range out.of("placed") {
		f := strings.Fields(order)
		items = append(items, line(f[0], f[1], f[2]), line(f[0], f[3], f[4]))
	}
	if placed, refused := len(out.of("placed")), len(out.of("refused")); placed+refused != 200 || refused == 0 {
		t.Errorf("%d orders were placed and %d refused", placed, refused)
	}
	const customers = `shop.users u JOIN shop.orders o ON o.user_id = u.id
		LEFT JOIN shop.order_items i ON i.order_id = o.id WHERE email NOT LIKE 'user%'`
	t.same("items", t.query(`SELECT o.id, sku, quantity FROM `+customers), items)
	t.same("goods", t.query(supply), supplied)
	t.same("money", t.query(`SELECT balance + sum(quantity * price) FROM `+customers+` GROUP BY u.id`),
		slices.Repeat([]string{"1000000"}, 4))
	t.same("the follower read", out.of("sold"), t.query(`SELECT sku, sum(quantity) FROM shop.order_items GROUP BY 1`))
}

// The migration converts every document, loses no concurrent edit, and hides no document from a search.
func TestDocuments(tt *testing.T) {
	t := newTrial(tt)
	out := t.run("documents", after(20, "migrated"))
	t.equal("books per author", slices.Compact(out.of("found")), []string{"5"})
	t.same("tags", t.query(`SELECT id, tag FROM documents.books, jsonb_array_elements_text(body -> 'tags') tag
		WHERE tag LIKE 'shelf-%'`), slices.Compact(slices.Sorted(slices.Values(out.of("tagged")))))
	t.same("new books", t.query(`SELECT id FROM documents.books WHERE body @> '{"authors": ["Ada"]}'`), out.of("added"))
	t.equal("converted books", t.query(`SELECT count(*) FROM documents.books
		WHERE body ->> 'title' LIKE 'Volume %' AND body ? 'published' AND NOT body ? 'author'
		AND body -> 'authors' = jsonb_build_array('Author ' || substring(body ->> 'title' FROM '\d+')::int % 200)`),
		[]string{"1000"})
	t.equal("the constraint", t.query(`SELECT convalidated FROM pg_constraint WHERE conname = 'new_format'`),
		[]string{"t"})
	t.checkPlan("OR body @>", "books_by_content")
}

// Each read returns the last acknowledged write, unless that has expired.
func TestCache(tt *testing.T) {
	t := newTrial(tt)
	out := t.run("cache", after(80, "set"))
	values, hashes := map[string]string{}, map[string]map[string]string{}
	var got, want []string
	for _, l := range out {
		f := strings.Fields(l)
		switch key, lasts := f[1], f[len(f)-1] != "1s"; {
		case f[0] == "set" && lasts:
			values[key] = f[2]
		case f[0] == "hset" && lasts:
			if hashes[key] == nil {
				hashes[key] = map[string]string{}
			}
			hashes[key][f[2]] = f[3]
		case f[0] == "get":
			got, want = append(got, l), append(want, line("get", key, cmp.Or(values[key], "(nil)")))
		case f[0] == "hgetall":
			got, want = append(got, l), append(want, line("hgetall", key, hashes[key]))
		}
	}
	if t.equal("reads", got, want); len(got) != 2*4*41 {
		t.Errorf("there were %d reads", len(got))
	}
	var stored []string
	for key, value := range values {
		stored = append(stored, line(key, value))
	}
	t.same("strings", t.query(`SELECT key, value FROM cache.strings`), stored)
	t.checkPlan("FROM cache.strings WHERE", "strings_pkey")
	t.checkPlan("FROM cache.hashes WHERE", "hashes_pkey")
}

// Exactly the acknowledged invoices exist, their numbers are consecutive, and the paused holders are rejected.
func TestLocks(tt *testing.T) {
	t := newTrial(tt)
	out := t.run("locks", func(o output) bool { return len(o) == 42 })
	t.same("invoices", t.query(`SELECT ledger, 'token', token, 'number', number FROM locks.invoices`), out.of("issued"))
	t.equal("invoices out of sequence", t.query(`SELECT * FROM (
		SELECT *, row_number() OVER (PARTITION BY ledger ORDER BY token) AS n FROM locks.invoices
	) i WHERE number <> n`), nil)
	for i, ledger := range []string{"lease", "advisory"} {
		scene := out[2*i : 2*i+2]
		if !strings.HasPrefix(scene[0], "issued "+ledger) || !strings.HasPrefix(scene[1], "rejected "+ledger) {
			t.Errorf("the paused holder has led to %q", scene)
		}
		if len(out[42:].of("issued "+ledger)) == 0 && len(out[42:].of("rejected "+ledger)) > 1 {
			t.Errorf("the ledger %s has rejected all holders since the failure", ledger)
		}
	}
	if len(out) != 84 {
		t.Errorf("the program has printed %d lines", len(out))
	}
}

// Each URL has one code, which leads to it until it expires, and the inserts are spread over the ranges.
func TestShortener(tt *testing.T) {
	t := newTrial(tt)
	p := t.start("shortener", "-listen", "127.0.0.1:0")
	if !p.lines.Scan() {
		t.Fatal("the program has not started")
	}
	base := strings.TrimPrefix(p.lines.Text(), "listening ")
	p.lines.Scan()
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	shorten := func(target, ttl string) (string, error) {
		response, err := client.PostForm(base, url.Values{"url": {target}, "ttl": {ttl}})
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK {
			return "", fmt.Errorf("%s: %s", response.Status, body)
		}
		return strings.TrimSpace(string(body)), err
	}
	resolve := func(link string) string {
		response, err := client.Get(link)
		t.must(err)
		defer response.Body.Close()
		return line(response.StatusCode, response.Header.Get("Location"))
	}

	// Two clients shorten each URL at about the same time.
	const urls = 120
	var links [2][urls]string
	var clients errgroup.Group
	var done atomic.Int64
	for n := range 4 {
		clients.Go(func() (err error) {
			for i := n / 2; i < urls && err == nil; i += 2 {
				links[n%2][i], err = shorten(fmt.Sprint("https://example.org/", i), "1h")
				switch done.Add(1) {
				case 1, 20, 40:
					t.failCommits()
				case urls:
					t.kill()
				}
			}
			return err
		})
	}
	t.must(clients.Wait())
	t.equal("the links of the second clients", links[1][:], links[0][:])
	for i, link := range links[0] {
		t.equal(link, []string{resolve(link)}, []string{fmt.Sprint("302 https://example.org/", i)})
	}
	t.equal("links", t.query(`SELECT count(*) FROM shortener.links`), []string{line(urls)})
	t.equal("ranges", t.query(`SELECT count(*) FROM cairn.ranges WHERE 'links_pkey' = ANY (indexes)`), []string{"4"})
	t.equal("ranges with a fair share", t.query(`SELECT count(*) BETWEEN 5 AND 65 FROM shortener.links
		GROUP BY width_bucket(code, '{C,K,S}')`), []string{"t", "t", "t", "t"})
	t.checkPlan("SELECT url FROM", "links_pkey")

	brief, err := shorten("https://example.org/brief", "1s")
	t.must(err)
	wait.Until(t, "the link has expired", func() bool { return resolve(brief) == "404 " })
	if again, err := shorten("https://example.org/brief", "1h"); err != nil || again == brief {
		t.Errorf("the expired link %s was followed by %s, %v", brief, again, err)
	}
}

// Each post reaches each follower once, and the live updates and the pages both show the whole timeline.
func TestFeed(tt *testing.T) {
	t := newTrial(tt)
	out := t.run("feed", after(60, "posted"))
	t.same("posts", t.query(`SELECT author, body FROM feed.posts`), out.of("posted"))
	t.same("timelines", t.query(`SELECT reader, post FROM feed.timelines`),
		t.query(`SELECT reader, id FROM feed.posts JOIN feed.follows USING (author)`))
	timeline := t.query(`SELECT row_number() OVER (ORDER BY position), author, body
		FROM feed.timelines JOIN feed.posts ON id = post WHERE reader LIKE 'reader%' ORDER BY position`)
	if t.equal("live updates", out.of("live"), timeline); len(timeline) != 120 {
		t.Errorf("the timeline has %d entries", len(timeline))
	}
	slices.Reverse(timeline)
	t.equal("pages", out.of("paged"), timeline)
}

// The graph has exactly the acknowledged edges, and its queries agree with a search in memory.
func TestSocial(tt *testing.T) {
	t := newTrial(tt)
	t.load("social")
	edges := t.query(`TABLE social.follows`)
	out := t.run("social", after(80, "followed"))
	if len(out.of("followed")) != 160 {
		t.Errorf("%d recommendations were accepted", len(out.of("followed")))
	}
	edges = append(edges, out.of("followed")...)
	t.same("edges", t.query(`TABLE social.follows`), edges)

	follows := graph{}
	for _, edge := range edges {
		from, to, _ := strings.Cut(edge, " ")
		follows[t.number(from)] = append(follows[t.number(from)], t.number(to))
	}
	var recommended, distances []string
	for user := 1; user <= 10; user++ {
		recommended = append(recommended, line(user, follows.recommend(user)[:3]))
		distances = append(distances, line(user, user*50, follows.distance(user, user*50)))
	}
	t.equal("recommendations", out.of("recommended"), recommended)
	t.equal("distances", out.of("distance"), distances)
	t.checkPlan("NOT EXISTS (SELECT FROM social.follows", "follows_pkey")
}

// graph holds the followees of each user.
type graph map[int][]int

type candidate struct{ user, paths int }

func (g graph) recommend(user int) (all []candidate) {
	paths := map[int]int{}
	for _, friend := range g[user] {
		for _, other := range g[friend] {
			if other != user && !slices.Contains(g[user], other) {
				paths[other]++
			}
		}
	}
	for other, n := range paths {
		all = append(all, candidate{other, n})
	}
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Or(b.paths-a.paths, a.user-b.user) })
	return all
}

func (g graph) distance(from, to int) string {
	reached := map[int]bool{from: true}
	for hops := 1; hops <= 6; hops++ {
		for user := range maps.Clone(reached) {
			for _, next := range g[user] {
				reached[next] = true
			}
		}
		if reached[to] {
			return line(hops)
		}
	}
	return "unknown"
}

// Each event is stored, counted in the view and streamed exactly once.
func TestVideo(tt *testing.T) {
	t := newTrial(tt)
	// The changefeed must have a checkpoint from which to resume.
	out := t.run("video", func(o output) bool { return after(250, "recorded")(o) && after(1, "streamed")(o) })
	const key = `playback, (extract(epoch FROM at) * 1000000)::bigint`
	t.same("events", t.query(`SELECT `+key+`, 'video', video, 'seconds', seconds FROM video.events`),
		out.of("recorded"))
	t.same("the changefeed", out.of("streamed"), t.query(`SELECT `+key+` FROM video.events`))
	t.same("totals", out.of("total"), t.query(`SELECT video, 'plays', count(DISTINCT playback), 'seconds', sum(seconds)
		FROM video.events GROUP BY video`))
	history := 0
	for _, minute := range out.of("minute") {
		history += t.number(strings.Fields(minute)[3])
	}
	t.equal("events and their seconds in the history", []string{line(500, history)},
		t.query(`SELECT count(*), sum(seconds) FROM video.events`))
	t.checkPlan("FROM video.totals", "Index Cond")

	t.query(`CREATE TABLE video.events_20000101 PARTITION OF video.events
		FOR VALUES FROM ('2000-01-01') TO ('2000-01-02'); CALL video.rotate_partitions()`)
	t.equal("partitions", t.query(`SELECT count(*), min(inhrelid::regclass::text) > 'video.events_2001'
		FROM pg_inherits WHERE inhparent = 'video.events'::regclass`), []string{"9 t"})
}

// The Parquet files have the counts of the words in the CSV files, and each job has run once.
func TestWordCount(tt *testing.T) {
	t := newTrial(tt)
	dir := t.TempDir()
	t.run("wordcount", after(1, "started"), "-dir", dir)

	counts := map[string]int{}
	inputs, _ := filepath.Glob(filepath.Join(dir, "input", "*.csv"))
	for _, name := range inputs {
		content, err := os.ReadFile(name)
		t.must(err)
		records, err := csv.NewReader(strings.NewReader(string(content))).ReadAll()
		t.must(err)
		for _, record := range records[1:] {
			for word := range strings.FieldsFuncSeq(record[2], func(r rune) bool { return !unicode.IsLetter(r) }) {
				counts[strings.ToLower(word)]++
			}
		}
	}
	var got, want []string
	for word, n := range counts {
		want = append(want, line(word, n))
	}
	outputs, _ := filepath.Glob(filepath.Join(dir, "output", "*.parquet"))
	for _, name := range outputs {
		rows, err := parquet.ReadFile[struct {
			Word        string `parquet:"word,optional"`
			Occurrences int64  `parquet:"occurrences,optional"`
		}](name)
		t.must(err)
		for _, row := range rows {
			got = append(got, line(row.Word, row.Occurrences))
		}
	}
	if t.same("counts", got, want); len(want) < 1000 {
		t.Errorf("the input has only %d different words", len(want))
	}
	t.same("jobs", t.query(`SELECT kind, status FROM cairn.jobs WHERE kind IN ('import', 'export')`),
		[]string{"export succeeded", "import succeeded"})
}

func TestPlaces(tt *testing.T) {
	tier.Extension(tt, "postgis")
	t := newTrial(tt)
	t.load("places")
	out := t.run("places", after(30, "moved"))
	moves, searches := out.of("moved"), out.of("nearest")
	if len(moves) != 60 || len(searches) != 60 {
		t.Fatalf("%d moves and %d searches", len(moves), len(searches))
	}
	for i, move := range moves {
		if !strings.HasPrefix(searches[i], "[{ID:"+strings.Fields(move)[0]+" Meters:0}") {
			t.Errorf("after the move of %s, the nearest are %s", move, searches[i])
		}
	}
	t.equal("problems", t.query(`SELECT * FROM cairn.check('places.places')`), nil)
	t.checkPlan("ORDER BY location", "places_by_location")
}
