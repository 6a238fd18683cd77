# The benchmarks. `make bench NAME=x` runs the rule bench.x.

bench.reliability bench.round-trips: export CAIRN_TIER := long
bench.reliability: ## simulate, then write docs/benchmarks/reliability.md and its chart
	@rm -f bin/simulation.jsonl && mkdir -p bin
	CAIRN_SIM_STATISTICS=$(CURDIR)/bin/simulation.jsonl CAIRN_SIM_SEEDS=$(or $(SEEDS),5) $(GO) test -count=1 -timeout 0 -tags invariants -run 'TestScenarios|TestFailover' ./test/sim
	CAIRN_SIM_STATISTICS=$(CURDIR)/bin/simulation.jsonl $(GO) test -count=1 -timeout 0 -tags brokenrules -run 'BrokenRules' ./test/sim
	CAIRN_SIM_STATISTICS=$(CURDIR)/bin/simulation.jsonl CAIRN_CLUSTER_SECONDS=300 $(GO) test -count=1 -timeout 0 -run 'TestHistories' ./test/cluster
	$(GO) run ./test/sim/report -statistics bin/simulation.jsonl

bench.allocator: ## simulate the allocator at full size (minutes) and write docs/benchmarks/allocator.md
	CAIRN_ALLOCATOR_DOC=$(CURDIR)/docs/benchmarks $(GO) test ./kv/allocator/simulator -count=1 -timeout 60m -run TestDocument -v

HOT       := ./txn/... ./kv/... ./raftstore/... ./sql/... ./pgwire/...
BENCHSTAT := golang.org/x/perf/cmd/benchstat@v0.0.0-20260908200009-22c9c6c9d4da
RECORDED  := test/bench/benchmarks.txt

bench.micro: ## run the microbenchmarks
	$(GO) test -run '^$$' -short -bench . -benchmem $(HOT)

bench.record: ## record the microbenchmark results as the baseline for NAME=check
	$(GO) test -run '^$$' -short -bench . -benchmem -count 6 -benchtime 50ms $(HOT) | grep -E '^(goos|goarch|pkg|cpu|Benchmark)' > $(RECORDED)

bench.check: ## list the microbenchmarks that are slower than the baseline
	@mkdir -p bin
	@$(MAKE) --no-print-directory bench.record RECORDED=bin/benchmarks.txt
	@$(GO) run $(BENCHSTAT) $(RECORDED) bin/benchmarks.txt > bin/benchstat.txt
	@awk -f test/bench/slower.awk bin/benchstat.txt
	@echo "The full comparison is in bin/benchstat.txt. Times are comparable only on the same, idle machine."

# NODES=1,3 CLIENTS=1,8,32 DURATION=3s REPETITIONS=3 WORKLOADS=REGEXP select the measurements.
# RESUME=1 continues an interrupted run.
bench.oltp: ALSO := sysbench
bench.oltp: deps build ## compare OLTP with PostgreSQL and write docs/benchmarks/oltp.md (QUICK=1)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench $(if $(QUICK),-quick) $(if $(RESUME),-resume) $(if $(NODES),-nodes=$(NODES)) \
	  $(if $(CLIENTS),-clients=$(CLIENTS)) $(if $(DURATION),-duration=$(DURATION)) $(if $(REPETITIONS),-repetitions=$(REPETITIONS)) $(if $(WORKLOADS),-workloads='$(WORKLOADS)')

# SCALE=1 QUERIES=1,6 REPETITIONS=3 LIMIT=1m select the measurements. RESUME=1 continues an interrupted run.
# CONDITIONS=cold restarts the servers before each query, and CONDITIONS=writers changes the tables meanwhile.
DUCKDB := @duckdb/node-api@1.5.6-r.1
bench.tpch: deps build ## compare TPC-H with PostgreSQL and write docs/benchmarks/tpch.md (SCALE=1)
	@mkdir -p bin/duckdb && npm install --silent --no-fund --no-audit --prefix bin/duckdb $(DUCKDB) >/dev/null || echo "npm could not install $(DUCKDB); continuing without DuckDB"
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -tpch=$(or $(SCALE),1) -queries=$(or $(QUERIES),all) $(if $(RESUME),-resume) \
	  $(if $(REPETITIONS),-repetitions=$(REPETITIONS)) $(if $(LIMIT),-limit=$(LIMIT)) -conditions=$(or $(CONDITIONS),warm)

bench.shapes: deps build ## compare typical statements with PostgreSQL and write docs/benchmarks/shapes.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -shapes

bench.plans: deps build ## compare the rows that random queries read with PostgreSQL and write docs/benchmarks/plans.md
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v ./test/sql/plans -queries $(or $(QUERIES),10000) \
	  -publish $(CURDIR)/docs/benchmarks

bench.streams: deps build ## measure the cost and the delay of changefeeds and logical replication
	CAIRN_BINARY=$(abspath bin/cairn) $(GO) test -run '^$$' -bench . -benchtime 3x -timeout 0 ./test/cluster/streams

bench.expressions: deps build ## compare expression speed and write docs/benchmarks/expressions.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -expressions

bench.functions: deps build ## compare the cost of every function and cast and write docs/benchmarks/functions.md
	CAIRN_TIER=long CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 ./test/sql/answers -run TestRecordCosts \
	  -costs $(CURDIR)/docs/benchmarks/functions.md

bench.routines: deps build ## compare PL/pgSQL and triggers with PostgreSQL and write docs/benchmarks/routines.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -routines

bench.archive: deps build ## measure the cost of continuous archiving and write docs/benchmarks/archive.md (PHASE=10)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -archive $(or $(PHASE),10)

bench.backup: deps build ## compare backup and restore with pg_dump and write docs/benchmarks/backup.md (MIB=2048)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -backup $(or $(MIB),2048)

bench.scale-out: deps build ## measure the processor time of 3, 5 and 9 nodes and write docs/benchmarks/scale-out.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -scale-out

bench.peers: ALSO := sysbench rsync etcd:etcd-server patroni
bench.peers: deps build ## compare with Galera's throughput and Patroni's failover, and write docs/benchmarks/peers.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -peers

bench.distributed-queries: build ## run TPC-H's joins on three nodes and write docs/benchmarks/distributed-queries.md (SCALE=1)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -distributed-queries $(or $(SCALE),1)

bench.round-trips: ## simulate network delays and write docs/benchmarks/round-trips.md
	CAIRN_SIM_PAGE=$(CURDIR)/docs/benchmarks/round-trips.md $(GO) test -count=1 -run TestRoundTrips ./test/sim

bench.budgets: build ## measure point reads beside a role with 32 heavy queries and write docs/benchmarks/budgets.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -budgets

bench.overload: build ## measure goodput at up to ten times a node's capacity and write docs/benchmarks/overload.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -overload

bench.serial: deps build ## measure the serial stages of reads and writes and write docs/benchmarks/serial.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -serial 120

# MB=20000 CACHE=1024 SECONDS=1800 set the size, and the default needs about 60 GB of disk. SERVER=Cairn or
# SERVER=PostgreSQL measures only one server, and RESUME=1 only those that have no results of this size.
bench.sustained: deps build ## write to 20 GB for half an hour beside PostgreSQL and write docs/benchmarks/sustained.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -sustained=$(or $(MB),20000) -cache=$(or $(CACHE),1024) \
	  -seconds=$(or $(SECONDS),1800) -server='$(SERVER)' $(if $(RESUME),-resume)

bench.indexes: deps build ## compare GIN and GiST indexes with PostgreSQL
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -indexes

bench.branches: deps build ## compare a branch of 2 GiB with CREATE DATABASE ... TEMPLATE (needs 12 GB of disk)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -branches 2048 -repetitions 1

bench.maps: deps build ## compare spatial queries on a million shapes with PostGIS
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -maps 1000000

bench.vectors: deps build ## compare vector search with pgvector at equal recall
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -vectors 50000

bench.views: build ## compare reading an incremental view of a million rows with a point read, and measure its writes
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -run NONE -bench 'Read|Insert' -timeout 0 ./test/sql/views

bench.graphs: deps build ## compare graph patterns on a million edges with joins and with PostgreSQL's recursive CTEs
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -run NONE -bench Graph -benchtime 20s -timeout 0 ./test/sql/views

bench.catalog: deps build ## compare DDL and catalog queries with PostgreSQL and write docs/benchmarks/catalog.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -catalog

bench.idle: ## measure the cost of idle ranges on three nodes (CAIRN_IDLE_RANGES=10000)
	$(GO) test -run '^$$' -bench IdleRanges -benchtime 1x -timeout 2h ./cmd/node

bench.splits: ## measure client latency during splits (CAIRN_BENCH_SPLITS=10000)
	$(GO) test -run '^$$' -bench Splits -benchtime 1x -timeout 2h ./test/cluster

bench.fourth-node: ## measure rebalancing to a new node (CAIRN_BENCH_MIB=1024)
	$(GO) test -run '^$$' -bench FourthNode -benchtime 1x -timeout 2h ./test/cluster

bench.notifications: ## measure the time from a commit to a listener on another node
	$(GO) test -run '^$$' -bench NotificationLatency -benchtime 2000x ./test/cluster

bench.analysis: ## measure client latency during ANALYZE
	$(GO) test -run '^$$' -bench LatencyDuringAnalyze -benchtime 1x -v ./sql/vacuum

bench.dialects: build ## compare the speed of the MySQL and PostgreSQL dialects
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -run '^$$' -bench Dialects ./test/sql/mysql
