package main

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/child"
	"github.com/cairndb/cairn/test/harness/postgres"
)

//go:embed introductions/peers.md
var peersIntroduction string

const peerClients = 9

// peers compares three nodes with other replicated databases, and writes the page and its chart.
func (m *measurement) peers() error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/peers.md"
	}
	page := peersIntroduction + measuredOn() + "\n![Throughput and failover times](peers.svg)\n"
	var bars []bar
	for _, compare := range []func(*owner, int) (string, []bar){compareWithGalera, compareFailover} {
		o := &owner{log: m.log}
		err := o.attempt(func() {
			text, more := compare(o, m.repetitions)
			o.Logf("%s", text)
			page, bars = page+text, append(bars, more...)
		})
		if o.end(); err != nil {
			return err
		}
	}
	return errors.Join(os.WriteFile(m.out, []byte(page), 0o644),
		os.WriteFile(strings.TrimSuffix(m.out, ".md")+".svg", []byte(barChart(bars)), 0o644))
}

func compareWithGalera(o *owner, repetitions int) (table string, bars []bar) {
	ctx, servers := context.Background(), []*server{startCairn(o, 3), startGalera(o)}
	o.check(servers[0].execute(ctx, "ALTER DATABASE postgres SET default_transaction_isolation = 'READ COMMITTED'"))
	for _, s := range servers {
		o.check(loadSysbench(ctx, s))
		s.settle(ctx)
	}
	table = "\n| sysbench, transactions/s | Cairn | Galera | ratio | CPU, Cairn / Galera |\n|---|--:|--:|--:|--:|\n"
	for _, script := range []string{"oltp_point_select", "oltp_update_non_index", "oltp_read_write"} {
		t := todo{Key{Clients: peerClients}, job{run: onAllNodes(runSysbench(script, "--rand-type=uniform"))}}
		var samples [2][]timed
		for range repetitions {
			for i, s := range servers {
				one, err := measureOnce(ctx, s, t, longRun/4)
				o.check(err)
				samples[i] = append(samples[i], one)
			}
		}
		ours, theirs := medians(samples[0], nil), medians(samples[1], nil)
		table += fmt.Sprintf("| `%s` | %s | %s | %.2f | %s / %s |\n", script, figure(ours), figure(theirs),
			ours.Value/theirs.Value, number(ours.CPU), number(theirs.CPU))
		most := max(ours.Value, theirs.Value)
		bars = append(bars, bar{script + ", Cairn", ours.Value / most, number(ours.Value) + "/s"},
			bar{script + ", Galera", theirs.Value / most, number(theirs.Value) + "/s"})
	}
	return table, bars
}

// daemon starts a program that ends with its owner. Its output goes to a file in dir.
func (o *owner) daemon(dir string, as *syscall.Credential, program string, arguments ...string) *exec.Cmd {
	log, err := os.CreateTemp(dir, "log")
	o.check(err)
	defer log.Close()
	c := exec.Command(program, arguments...)
	c.Dir, c.Stdout, c.Stderr = dir, log, log
	c.SysProcAttr = child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{Credential: as})
	o.check(c.Start())
	o.Cleanup(func() {
		_ = c.Process.Kill() // It may have ended already.
		_ = c.Wait()
	})
	return c
}

// await repeats try until it succeeds, for up to two minutes.
func (o *owner) await(what string, try func(context.Context) error) {
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		err := try(ctx)
		if cancel(); err == nil {
			return
		}
		if time.Now().After(deadline) {
			o.Fatalf("waiting for %s: %v", what, err)
		}
	}
}

func portOf(address string) string { return address[strings.LastIndex(address, ":")+1:] }

// startGalera starts three nodes of MariaDB Galera. The first one sends its data to the others with rsync.
func startGalera(o *owner) *server {
	dir, s := o.TempDir(), &server{name: "Galera", owner: o}
	group := []string{cluster.FreeAddress(o), cluster.FreeAddress(o), cluster.FreeAddress(o)}
	user, err := postgres.Credential() // Like PostgreSQL, rsync's server does not work as root.
	o.check(errors.Join(err, postgres.HandOver(dir)))
	common := func(i int) []string {
		return []string{"--no-defaults", "--datadir=" + filepath.Join(dir, strconv.Itoa(i))}
	}
	start := func(i int, flags ...string) (c *exec.Cmd, port string) {
		port = portOf(cluster.FreeAddress(o))
		c = o.daemon(dir, user, "/usr/sbin/mariadbd", slices.Concat(common(i), []string{
			"--bind-address=127.0.0.1", "--port=" + port, "--socket=" + filepath.Join(dir, port), "--skip-grant-tables",
			"--transaction-isolation=READ-COMMITTED", "--binlog-format=ROW", "--innodb-autoinc-lock-mode=2",
			"--wsrep-on", "--wsrep-provider=/usr/lib/galera/libgalera_smm.so", "--wsrep-node-address=" + group[i],
			"--wsrep-cluster-address=gcomm://" + strings.Join(group, ","),
			"--wsrep-sst-receive-address=" + cluster.FreeAddress(o),
			"--wsrep-provider-options=gmcast.listen_addr=tcp://" + group[i] +
				";ist.recv_addr=" + cluster.FreeAddress(o),
		}, flags)...)
		o.await("a node of Galera", func(ctx context.Context) error {
			_, err := runProgram(ctx, "mariadb", "--no-defaults", "-h127.0.0.1", "-P"+port, "-e",
				"CREATE DATABASE IF NOT EXISTS sbtest")
			return err
		})
		return c, port
	}
	var pids []int
	for i, flags := range [][]string{{"--wsrep-new-cluster"}, nil, nil} {
		o.check(o.daemon(dir, user, "mariadb-install-db", append(common(i), "--skip-test-db")...).Wait())
		c, port := start(i, flags...)
		pids, s.urls = append(pids, c.Process.Pid), append(s.urls, "mysql://root@127.0.0.1:"+port+"/sbtest")
	}
	s.pids = func() []int { return pids }
	return s
}

// failoverCluster is a cluster whose writing node can be killed.
type failoverCluster struct {
	url  string // lists all nodes
	kill func()
}

func compareFailover(o *owner, repetitions int) (table string, bars []bar) {
	table = "\n| Seconds without writes | least | median | most |\n|---|--:|--:|--:|\n"
	longest := 0.0
	for _, system := range []struct {
		name  string
		start func(*owner) failoverCluster
	}{
		{"Cairn", startCairnForFailover},
		{"Patroni, defaults", func(o *owner) failoverCluster { return startPatroni(o, "ttl: 30") }},
		{"Patroni, shortest timeouts", func(o *owner) failoverCluster {
			return startPatroni(o, "ttl: 20, loop_wait: 2, retry_timeout: 3")
		}},
	} {
		var all []float64
		for range repetitions {
			all = append(all, measureFailover(o, system.start(o)).Seconds())
			o.end()
		}
		slices.Sort(all)
		median := all[len(all)/2]
		table += fmt.Sprintf("| %s | %.1f | %.1f | %.1f |\n", system.name, all[0], median, all[len(all)-1])
		bars, longest = append(bars, bar{"failover, " + system.name, median, fmt.Sprintf("%.1f s", median)}),
			max(longest, median)
	}
	for i := range bars {
		bars[i].share /= longest
	}
	return table, bars
}

// measureFailover returns the time from the death of the writing node until a new connection has committed a write.
func measureFailover(o *owner, c failoverCluster) time.Duration {
	commit := func(text string) {
		o.await("a write", func(ctx context.Context) error {
			return (&server{urls: []string{c.url}}).execute(ctx, text)
		})
	}
	commit("CREATE TABLE IF NOT EXISTS t (n int)")
	commit("INSERT INTO t VALUES (1)")
	c.kill()
	began := time.Now()
	commit("INSERT INTO t VALUES (2)")
	return time.Since(began)
}

// urlOfAll returns a URL that selects the first of the addresses that accepts writes.
func urlOfAll(addresses []string) string {
	return "postgresql://postgres@" + strings.Join(addresses, ",") +
		"/postgres?sslmode=disable&target_session_attrs=read-write"
}

// queryValue runs a query that returns one value.
func queryValue(ctx context.Context, url, query string, into any) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return conn.QueryRow(ctx, query).Scan(into)
}

func startCairnForFailover(o *owner) failoverCluster {
	c := cluster.StartCluster(o, 3)
	c.WaitReplicated(o)
	var addresses []string
	for _, n := range c.Nodes {
		addresses = append(addresses, n.SQL)
	}
	return failoverCluster{urlOfAll(addresses), func() {
		var holder string
		o.check(queryValue(context.Background(), urlOfAll(addresses),
			"SELECT n.sql_address FROM cairn.ranges r JOIN cairn.nodes n ON n.id = r.leaseholder", &holder))
		c.Nodes[slices.Index(addresses, holder)].Kill(o)
	}}
}

// startPatroni starts etcd and three servers, and waits until a standby is synchronous. timeouts holds settings in
// YAML.
func startPatroni(o *owner, timeouts string) failoverCluster {
	dir, etcd, peer := o.TempDir(), cluster.FreeAddress(o), "http://"+cluster.FreeAddress(o)
	user, err := postgres.Credential()
	o.check(errors.Join(err, postgres.HandOver(dir)))
	o.daemon(dir, nil, "etcd", "--listen-client-urls=http://"+etcd, "--advertise-client-urls=http://"+etcd,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	addresses, kills := []string{}, map[string]func(){}
	for i := range 3 {
		address, data := cluster.FreeAddress(o), filepath.Join(dir, strconv.Itoa(i))
		o.check(os.WriteFile(data+".yml", fmt.Appendf(nil, `{scope: bench, name: n%d, etcd3: {host: "%s"},
  restapi: {listen: "%s", connect_address: "%[3]s"},
  bootstrap: {dcs: {synchronous_mode: true, %s}, initdb: [{auth: trust}]},
  postgresql: {listen: "%s", connect_address: "%[5]s", data_dir: "%s", bin_dir: "%s", pgpass: "%[6]s.pgpass",
    parameters: {unix_socket_directories: ""},
    authentication: {superuser: {username: postgres}, replication: {username: replicator}}}}`,
			i, etcd, cluster.FreeAddress(o), timeouts, address, data, postgres.Program("")), 0o644))
		patroni := o.daemon(dir, user, "patroni", data+".yml")
		kill := func() {
			_ = patroni.Process.Kill() // It may have ended already, like the server.
			content, _ := os.ReadFile(filepath.Join(data, "postmaster.pid"))
			first, _, _ := strings.Cut(string(content), "\n")
			if pid, err := strconv.Atoi(first); err == nil {
				_ = syscall.Kill(pid, syscall.SIGQUIT)
			}
		}
		o.Cleanup(kill)
		addresses, kills[portOf(address)] = append(addresses, address), kill
	}
	var primary string
	o.await("a synchronous standby", func(ctx context.Context) error {
		return queryValue(ctx, urlOfAll(addresses), `SELECT current_setting('port') FROM pg_stat_replication
			HAVING count(*) = 2 AND bool_or(sync_state = 'sync')`, &primary)
	})
	o.await("Patroni to record the standby", func(ctx context.Context) error {
		out, err := runProgram(ctx, "patronictl", "-c", filepath.Join(dir, "0.yml"), "list")
		if !strings.Contains(out, "Sync Standby") {
			return cmp.Or(err, errors.New(out))
		}
		return nil
	})
	return failoverCluster{urlOfAll(addresses), kills[primary]}
}

// bar is a row of a chart. share is its length, from 0 to 1.
type bar struct {
	label string
	share float64
	value string
}

// barChart returns an SVG chart in which Cairn's bars have a color of their own.
func barChart(bars []bar) string {
	const rowHeight, left, width = 24, 260, 400
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="760" height="%d" font-family="sans-serif" `+
		`font-size="13">`+"\n"+`<rect width="100%%" height="100%%" fill="white"/>`+"\n", rowHeight*len(bars)+20)
	for i, one := range bars {
		y, color := 10+i*rowHeight, "#aaa"
		if strings.HasSuffix(one.label, "Cairn") {
			color = "#3b7ea1"
		}
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end">%s</text>`, left-10, y+14, one.label)
		fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%.0f" height="18" fill="%s"/>`, left, y, width*one.share, color)
		fmt.Fprintf(&b, `<text x="%.0f" y="%d">%s</text>`+"\n", left+width*one.share+6, y+14, one.value)
	}
	return b.String() + "</svg>\n"
}
