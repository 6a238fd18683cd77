# Cairn's commands. `make run` starts a one-node cluster; `make test` runs what CI runs.

GO       ?= go
VERSION  ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
LDFLAGS  := -X github.com/cairndb/cairn/cmd/node.Version=$(VERSION)
# The packages that `make race` runs with the race detector. They share memory between goroutines and do not import the
# two SQL grammars, which take minutes to build with the detector. `make long-test` adds the packages that do.
RACE     := ./raftstore ./raftstore/closedts ./raftstore/engine ./kv/server ./kv ./kv/cluster ./kv/concurrency ./kv/rpc \
            ./txn ./kv/hlc ./sql/catalog ./sql/jobs
RACE_SQL := ./pgwire/retry ./pgwire ./sql ./sql/exec
# These tests move a lot of data with few goroutines. They take minutes under the detector, and other tests cover the
# same code.
RACE_SKIP := TestSlowFollowerIsWaitedFor|TestStuckFollowerIsGivenUp|TestCheckFindsWhatWasChanged|TestJoins|TestSpill$$
RACE_SKIP := $(RACE_SKIP)|TestCrashWhileASnapshotComesIn|TestWritersBesideManySplits|TestNobodyWaitsForAFirstSnapshot
RACE_SKIP := $(RACE_SKIP)|TestRangeCacheFindsWhatItHas|TestBreakersAreBounded|TestLoader|TestDamageIsNeverSilent
# These tests are slow under the detector, so only `make long-test` runs them with it.
RACE_LONG := |TestBank|TestNothingAcknowledgedIsLost|TestFastPathLosesNothing|TestBrokenSnapshotsAreRefused
RACE_LONG := $(RACE_LONG)|TestTotalsAreThoseOfAFullCount|TestMergeSurvivesCrashes|TestFaults|TestInterruptedChange
RACE_LONG := $(RACE_LONG)|TestMergeOfAnAbsentStore|TestSlowSnapshotIsSentOnce|TestLaggingReplicaTakesASnapshot
RACE_LONG := $(RACE_LONG)|TestQuiescedRangesKeep|TestPowerFailureWhileRanges|TestThreeStoresReplicateSplitAndSpread
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2

.PHONY: random-protocol random-transactions random-interleavings random-queries random-types random-concurrency random-functions each-function
.PHONY: random-schemas bench-shapes bench-indexes random-indexes bench-views random-views conformance
.PHONY: console-test monitoring-test metrics-reference
.PHONY: queues bench-catalog bench-routines generate background-checks long-test broken-rules damage-test statement-limits
.PHONY: help build run demo test deps unit race simulation sim reliability cluster-test slt lint vet bench bench-record bench-check bench-oltp bench-tpch bench-expressions smith fuzz bench-idle bench-splits bench-fourth-node bench-notifications bench-analysis bench-dialects profile clean allocator-sim

help: ## show this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-20s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/cairn with profile-guided optimization
	@mkdir -p bin
	$(TOOL) build -ldflags '$(LDFLAGS)' -o bin/cairn ./cmd/cairn

run: build ## build, then run a one-node cluster with its data in ./cairn-data
	@exec ./bin/cairn start-single-node --insecure --store=./cairn-data

demo: build ## run a temporary three-node cluster in one process and open psql on it
	@exec ./bin/cairn demo --nodes=3

deps:
	@missing=""; \
	[ -x /usr/lib/postgresql/15/bin/postgres ] && command -v pgbench >/dev/null || missing="$$missing postgresql-15"; \
	command -v kcat >/dev/null || missing="$$missing kcat"; \
	command -v psql >/dev/null || missing="$$missing postgresql-client-15"; \
	/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || missing="$$missing python3-psycopg2"; \
	[ -x /usr/sbin/mariadbd ] && command -v mysqldump >/dev/null || missing="$$missing mariadb-server mariadb-client"; \
	for also in curl $(ALSO); do command -v $$also >/dev/null || missing="$$missing $$also"; done; \
	if [ -n "$$missing" ]; then \
	  echo "This needs Debian's$$missing; installing."; \
	  sudo=""; [ "$$(id -u)" = 0 ] || sudo=sudo; \
	  $$sudo mkdir -p /etc/postgresql-common/createcluster.d && \
	  echo 'create_main_cluster = false' | $$sudo tee /etc/postgresql-common/createcluster.d/cairn-tests.conf >/dev/null; \
	  $$sudo apt-get update -q && $$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends $$missing; \
	fi

# These targets compile quickly and share one build cache. Profile-guided optimization, debug information and the full
# optimization of PostgreSQL's grammar, which is C, would add minutes to a first build.
QUICK_BUILDS := run demo conformance console-test monitoring-test metrics-reference
QUICK_BUILDS += package-test manifest-test guide-test rolling-test
QUICK_FLAGS  := $(shell $(GO) env GOFLAGS) -pgo=off -gcflags=all=-dwarf=false
$(QUICK_BUILDS): export GOFLAGS := $(QUICK_FLAGS)
$(QUICK_BUILDS): export CGO_CFLAGS := -O1

# The tests, the simulation and the generators are quick builds that also have the assertions of kv/invariants and of
# Pebble. All parts of `make test` must be among them, or it would compile most packages twice.
CHECKED_BUILDS := test long-test unit race simulation cluster-test lint vet backup-test damage-test dump-test broken-rules
CHECKED_BUILDS += sim sim-replay smith each-function fuzz
$(CHECKED_BUILDS): export GOFLAGS := $(QUICK_FLAGS) -tags=invariants
$(CHECKED_BUILDS): export CGO_CFLAGS := -O1
random-%: export GOFLAGS := $(QUICK_FLAGS) -tags=invariants
random-%: export CGO_CFLAGS := -O1

# The compiler and the linters are faster if they collect garbage less often. Nodes tune their own collector unless GOGC
# is set, so tests of real nodes run without it.
TOOL      := GOGC=300 $(GO)
TEST      := $(TOOL) test -vet=off -timeout 20m
NODE_TEST := $(TEST) -exec 'env -u GOGC'
# Short tests use fewer seeds and less data. `make long-test` runs them in full.
SHORT     := -short

# Tests of real nodes mostly wait for clocks and disks, so the checks that need only a processor run beside them at a
# lower priority. The build comes first, or each part would compile the same packages.
test: ## install the test dependencies and run the same checks as CI
	@$(MAKE) --no-print-directory -j2 deps build
	@$(MAKE) --no-print-directory -j3 cluster-test unit background-checks

background-checks:
	@MAKEFLAGS= nice $(MAKE) --no-print-directory vet simulation

long-test: RACE += $(RACE_SQL)
long-test: RACE_LONG :=
long-test: SHORT :=
long-test: deps lint unit simulation cluster-test race broken-rules dump-test ## run the checks that are too slow for CI: staticcheck, races, all seeds

unit: ## run the unit tests (all packages outside test/)
	$(NODE_TEST) $(SHORT) $$($(GO) list ./... | grep -v /test/)

# The two SQL grammars are not optimized, which saves much of their build time. They must still be instrumented: the
# linker may use their copies of generic code such as sync.Map in the whole program, and the detector would then miss
# its synchronization and report false races.
race: export CGO_CFLAGS := -O0
race: ## run the tests of the concurrent packages with the race detector
	$(TEST) -race -gcflags='github.com/pingcap/...=-dwarf=false -N -l' -short -skip '$(RACE_SKIP)$(RACE_LONG)' $(RACE)

cluster-test: build ## run the tests that start real nodes
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) $(SHORT) -count=1 $$($(GO) list ./test/... | grep -v /test/sim)

.PHONY: dump-test
dump-test: deps build ## copy each test schema by every dump format, a backup and a template; CI does a part of this
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 ./test/sql/dump -all-copies

simulation: ## simulate whole clusters with faults in virtual time
	$(TEST) $(SHORT) -count=1 ./test/sim/...

damage-test: build ## corrupt every kind of store file, in simulation and with real processes
	CAIRN_SIM_SEEDS=$(or $(SEEDS),5) $(TEST) -count=1 -run 'Damaged|CorruptBlock|OutdatedCopy|Recovery|Salvage' ./test/sim
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 -run Damaged ./test/cluster -all-damage

# These targets build bin/cairn unless BINARY names an existing binary. FROM names an older binary to upgrade from.
.PHONY: package package-test manifest-test guide-test rolling-test
package package-test manifest-test guide-test rolling-test: $(if $(BINARY),,build)
package-test manifest-test guide-test: ALSO := curl
DEPLOYED := $(abspath $(or $(BINARY),bin/cairn))
DRILL    := CAIRN_BINARY=$(DEPLOYED) FROM=$(abspath $(FROM)) $(NODE_TEST) -count=1 -v ./test/cluster/docs -run Drills -drills

package: ## build the Debian package bin/cairn.deb (BINARY=...)
	cmd/deploy/debian/build.sh $(DEPLOYED) $(VERSION) bin/cairn.deb

package-test: deps package ## install the package on this machine, use it and purge it (needs root and systemd-analyze)
	$(DRILL) package

manifest-test: deps ## apply the Kubernetes manifests to a temporary API server (needs micromamba)
	$(DRILL) kubernetes

guide-test: deps ## run the guides to running, securing, encrypting, upgrading and recovering a cluster (FROM=...)
	$(DRILL) run,secure,encrypt,upgrade,recover,outage,full-disk

rolling-test: deps ## restart or upgrade each node in turn under pgbench (ROUNDS=20, FROM=...)
	CAIRN_BINARY=$(DEPLOYED) $(NODE_TEST) -count=1 -v ./test/cluster -run RollingRestart \
	  -rolling-rounds=$(or $(ROUNDS),20) -rolling-from=$(abspath $(FROM))

statement-limits: build ## check memory and time limits with pathological statements
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v -run 'AllShapes|LargeStatements' ./test/cluster/security -all-shapes

queues: build ## run real job queues on three nodes while one is killed (JOBS=10000; needs npm)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 -v ./test/clients/queues -jobs $(or $(JOBS),10000)

conformance: deps build ## run drivers, frameworks and applications on three nodes and write docs/clients.md (ONLY=regexp)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 -timeout 0 -v ./test/clients/conformance -run '$(ONLY)' -conformance

console-test: ALSO := chromium-headless-shell npm
console-test: deps build ## drive the web console in Chromium and save screenshots in bin/screenshots
	npm install --silent --no-fund --no-audit --prefix bin/browser playwright-core@1.66.1
	NODE_PATH=bin/browser/node_modules node test/cluster/console/browser.js bin/cairn bin/screenshots

monitoring-test: ALSO := prometheus
monitoring-test: deps build ## check the metrics, the alert rules and the dashboard with promtool
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 ./test/cluster/monitoring -promtool

metrics-reference: build ## regenerate docs/reference/metrics.md from a running node
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 ./test/cluster/monitoring -run TestMetrics/reference -update

# The simulation runs without the assertions here, because they would stop it before its checkers are put to the test.
broken-rules: ## disable safety rules one at a time and check that the simulation and the assertions detect them
	$(TEST) -count=1 -tags brokenrules -run 'BrokenRules' ./test/sim
	$(TEST) -count=1 -tags brokenrules,invariants -run 'BrokenRules' ./kv/server

# Each part of `make coverage` adds to the totals in bin/coverage, so a part can be repeated alone. A part that fails
# still adds what it has reached. Do not edit the source while a part runs.
COVERAGE := $(CURDIR)/bin/coverage
COVER    := -tags=invariants -cover -coverpkg=./cmd/...,./pgwire/...,./sql/...,./txn/...,./kv/...,./raftstore/...
COVERAGE_PARTS := coverage-unit coverage-simulation coverage-cluster coverage-generators
.PHONY: coverage coverage-add coverage-page $(COVERAGE_PARTS)
coverage coverage-add coverage-page $(COVERAGE_PARTS): export GOFLAGS := $(QUICK_FLAGS)
coverage coverage-add coverage-page $(COVERAGE_PARTS): export CGO_CFLAGS := -O1
ADD_COVERAGE := $(MAKE) --no-print-directory coverage-add

coverage: deps ## measure the statement coverage of all kinds of tests and write docs/benchmarks/coverage.md
	rm -rf $(COVERAGE)
	$(MAKE) --no-print-directory -k $(COVERAGE_PARTS) coverage-page

coverage-add: ## add the coverage of some tests to the totals and report them (TESTS='./kv/server -run Split')
	@rm -rf $(COVERAGE)/counters && mkdir -p $(COVERAGE)/counters
	$(if $(findstring ./test/,$(TESTS)),$(TOOL) build $(COVER) -o $(COVERAGE)/cairn ./cmd/cairn)
	CAIRN_BINARY=$(COVERAGE)/cairn $(TEST) -timeout 0 -count=1 $(COVER) \
	  -exec 'env -u GOGC GOCOVERDIR=$(COVERAGE)/counters' $(TESTS) -args -test.gocoverdir=$(COVERAGE)/counters; \
	status=$$?; $(GO) run ./test/lint/coverage $(COVERAGE) && exit $$status

coverage-page:
	$(GO) run ./test/lint/coverage -page docs/benchmarks/coverage.md $(COVERAGE)

coverage-unit:
	@$(ADD_COVERAGE) TESTS='$(SHORT) ./cmd/... ./pgwire/... ./sql/... ./txn/... ./kv/... ./raftstore/...'

coverage-simulation:
	@$(ADD_COVERAGE) TESTS='$(SHORT) ./test/sim'

# TestLibraryGuide builds a program of its own, which is not measured.
coverage-cluster:
	@$(ADD_COVERAGE) TESTS='-skip TestLibraryGuide $(filter-out ./test/sim/,$(sort $(dir $(wildcard ./test/*/*_test.go))))'

coverage-generators:
	@$(ADD_COVERAGE) TESTS='./test/sql/queries -duration $(or $(DURATION),2m)'
	@$(ADD_COVERAGE) TESTS='./test/sql/oracle -run TestRandomTypes -queries-for $(or $(DURATION),2m)'
	@$(ADD_COVERAGE) TESTS='./test/sql/transactions ./test/sql/protocol -duration $(or $(DURATION),2m)'
	@$(ADD_COVERAGE) TESTS='./test/cluster -run TestRandomConcurrency -concurrency $(or $(DURATION),2m)'

HOURS ?= 1
sim: ## simulate with random seeds until the first failure (HOURS=...)
	CAIRN_SIM_HOURS=$(HOURS) $(GO) test -count=1 -timeout 0 -run 'TestEndless' -v ./test/sim

.PHONY: sim-replay
sim-replay: ## repeat a failed simulation with the same faults until it fails again (RECORD=bin/sim-failures/...)
	CAIRN_SIM_REPLAY=$(abspath $(RECORD)) $(GO) test -count=1 -timeout 0 -run 'TestReplay$$' -v ./test/sim

reliability: ## simulate, then write docs/benchmarks/reliability.md and its chart
	@rm -f bin/simulation.jsonl && mkdir -p bin
	CAIRN_SIM_STATISTICS=$(CURDIR)/bin/simulation.jsonl CAIRN_SIM_SEEDS=$(or $(SEEDS),5) $(GO) test -count=1 -timeout 0 -tags invariants -run 'TestScenarios|TestFailover' ./test/sim
	CAIRN_SIM_STATISTICS=$(CURDIR)/bin/simulation.jsonl $(GO) test -count=1 -timeout 0 -tags brokenrules -run 'BrokenRules' ./test/sim
	CAIRN_SIM_STATISTICS=$(CURDIR)/bin/simulation.jsonl CAIRN_CLUSTER_SECONDS=300 $(GO) test -count=1 -timeout 0 -run 'TestHistories' ./test/cluster
	$(GO) run ./test/sim/report -statistics bin/simulation.jsonl

slt: deps build ## run SQLite's sqllogictest corpus on Cairn and PostgreSQL 15, then in the MySQL dialect
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -run TestCorpus -v ./test/sql/sqllogictest -whole

smith: ALSO := sqlsmith
smith: deps build ## look for internal errors with sqlsmith (DURATION=1h)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -run TestSmith -v ./test/sql/oracle -smith $(or $(DURATION),1h)

random-protocol: deps build ## compare random protocol messages with PostgreSQL (DURATION=20m, SEED=...)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v ./test/sql/protocol -seed $(or $(SEED),0) -duration $(or $(DURATION),20m)

random-transactions: deps build ## compare random transactions with PostgreSQL (DURATION=20m, SEED=...)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v ./test/sql/transactions -run /scripts -seed $(or $(SEED),0) -duration $(or $(DURATION),20m)

random-interleavings: deps build ## compare random concurrent sessions with PostgreSQL (DURATION=20m, SEED=..., LEVEL=...)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v ./test/sql/transactions -run /interleavings -level '$(LEVEL)' \
	  -seed $(or $(SEED),0) -duration $(or $(DURATION),20m)

random-queries: deps build ## compare random statements with PostgreSQL, in every way of execution (DURATION=20m, SEED=...)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v ./test/sql/queries \
	  -duration $(or $(DURATION),20m) -seed $(or $(SEED),$$(date +%s))

random-schemas: deps build ## compare random DDL, its dependencies and its dumps with PostgreSQL (DURATION=20m, SEED=...)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v ./test/sql/schemas -steps 300 \
	  -duration $(or $(DURATION),20m) -seed $(or $(SEED),$$(date +%s))

random-types: deps build ## send each type through each operator, and compare with PostgreSQL (DURATION=20m, SEED=...)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -run TestRandomTypes -v ./test/sql/oracle \
	  -queries-for $(or $(DURATION),20m) -seed $(or $(SEED),$$(date +%s))

random-concurrency: build ## run DML and DDL concurrently on three nodes (DURATION=20m, SEED=...)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -run TestRandomConcurrency -v ./test/cluster \
	  -concurrency $(or $(DURATION),20m) -concurrency-seed $(or $(SEED),0)

random-functions: build ## call functions with huge arguments under load (DURATION=20m, SEED=..., ONLY=regexp)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -run TestUnderLoad -v ./test/sql/builtins \
	  -duration $(or $(DURATION),20m) -seed $(or $(SEED),$$(date +%s)) -only '$(ONLY)'

each-function: ## make the same calls one at a time and list the expensive ones (SEED=..., ONLY=regexp)
	$(GO) test -count=1 -timeout 0 -run TestEachCall -v ./test/sql/builtins -each -seed $(or $(SEED),$$(date +%s)) -only '$(ONLY)'

fuzz: ## run each fuzz target (DURATION=1m); failing inputs are saved in testdata
	@git grep -o '^func Fuzz[A-Za-z]*' -- '*_test.go' | while read -r file target; do \
	  $(GO) test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(or $(DURATION),1m) ./$$(dirname $$file) || exit 1; done

allocator-sim: ## simulate the allocator at full size (minutes) and write docs/benchmarks/allocator.md
	CAIRN_ALLOCATOR_DOC=$(CURDIR)/docs/benchmarks $(GO) test ./kv/allocator/simulator -count=1 -timeout 60m -run TestDocument -v

generate: ## regenerate the .pb.go files from the .proto files
	$(GO) run ./kv/wire/protogen

lint: vet ## run the checks of make vet, and staticcheck
	$(TOOL) run $(STATICCHECK) ./...

vet: ## run gofmt and go vet, and check line lengths
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); [ -z "$$unformatted" ] || { echo "not gofmt'ed: $$unformatted"; exit 1; }
	$(TOOL) run ./test/lint/linelength .
	$(TOOL) vet ./...

HOT       := ./txn/... ./kv/... ./raftstore/... ./sql/... ./pgwire/...
BENCHSTAT := golang.org/x/perf/cmd/benchstat@v0.0.0-20260908200009-22c9c6c9d4da
RECORDED  := test/bench/benchmarks.txt

bench: ## run the microbenchmarks
	$(GO) test -run '^$$' -short -bench . -benchmem $(HOT)

bench-record: ## record the microbenchmark results as the baseline for bench-check
	$(GO) test -run '^$$' -short -bench . -benchmem -count 6 -benchtime 50ms $(HOT) | grep -E '^(goos|goarch|pkg|cpu|Benchmark)' > $(RECORDED)

bench-check: ## list the microbenchmarks that are slower than the baseline
	@mkdir -p bin
	@$(MAKE) --no-print-directory bench-record RECORDED=bin/benchmarks.txt
	@$(GO) run $(BENCHSTAT) $(RECORDED) bin/benchmarks.txt > bin/benchstat.txt
	@awk -f test/bench/slower.awk bin/benchstat.txt
	@echo "The full comparison is in bin/benchstat.txt. Times are comparable only on the same, idle machine."

# NODES=1,3 CLIENTS=1,8,32 DURATION=3s REPETITIONS=3 WORKLOADS=REGEXP select the measurements.
# RESUME=1 continues an interrupted run.
bench-oltp: ALSO := sysbench
bench-oltp: deps build ## compare OLTP with PostgreSQL 15 and write docs/benchmarks/oltp.md (QUICK=1)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench $(if $(QUICK),-quick) $(if $(RESUME),-resume) $(if $(NODES),-nodes=$(NODES)) \
	  $(if $(CLIENTS),-clients=$(CLIENTS)) $(if $(DURATION),-duration=$(DURATION)) $(if $(REPETITIONS),-repetitions=$(REPETITIONS)) $(if $(WORKLOADS),-workloads='$(WORKLOADS)')

# SCALE=1 QUERIES=1,6 REPETITIONS=3 LIMIT=1m select the measurements. RESUME=1 continues an interrupted run.
DUCKDB := @duckdb/node-api@1.5.6-r.1
bench-tpch: deps build ## compare TPC-H with PostgreSQL 15 and write docs/benchmarks/tpch.md (SCALE=1)
	@mkdir -p bin/duckdb && npm install --silent --no-fund --no-audit --prefix bin/duckdb $(DUCKDB) >/dev/null || echo "npm could not install $(DUCKDB); continuing without DuckDB"
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -tpch=$(or $(SCALE),1) -queries=$(or $(QUERIES),all) $(if $(RESUME),-resume) \
	  $(if $(REPETITIONS),-repetitions=$(REPETITIONS)) $(if $(LIMIT),-limit=$(LIMIT))

bench-shapes: deps build ## compare typical statements with PostgreSQL and write docs/benchmarks/shapes.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -shapes

.PHONY: bench-streams
bench-streams: deps build ## measure the cost and the delay of changefeeds and logical replication
	CAIRN_BINARY=$(abspath bin/cairn) $(GO) test -run '^$$' -bench . -benchtime 3x -timeout 0 ./test/cluster/streams

bench-expressions: deps build ## compare expression speed and write docs/benchmarks/expressions.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -expressions

bench-routines: deps build ## compare PL/pgSQL and triggers with PostgreSQL 15 and write docs/benchmarks/routines.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -routines

.PHONY: bench-backup backup-test
bench-backup: deps build ## compare backup and restore with pg_dump and write docs/benchmarks/backup.md (MIB=2048)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -backup $(or $(MIB),2048)

backup-test: build ## restore 20 random times of a cluster whose nodes are killed, and test SeaweedFS (needs micromamba)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 -v ./test/cluster/backup -long

.PHONY: bench-scale-out bench-distributed-queries bench-round-trips
bench-scale-out: deps build ## measure the processor time of 3, 5 and 9 nodes and write docs/benchmarks/scale-out.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -scale-out

bench-distributed-queries: build ## run TPC-H's joins on three nodes and write docs/benchmarks/distributed-queries.md (SCALE=1)
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -distributed-queries $(or $(SCALE),1)

bench-round-trips: ## simulate network delays and write docs/benchmarks/round-trips.md
	CAIRN_SIM_PAGE=$(CURDIR)/docs/benchmarks/round-trips.md $(GO) test -count=1 -run TestRoundTrips ./test/sim

.PHONY: bench-overload
bench-overload: build ## measure goodput at up to ten times a node's capacity and write docs/benchmarks/overload.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -overload

bench-indexes: deps build ## compare GIN and GiST indexes with PostgreSQL 15, and measure the recall of vector indexes
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -indexes
	$(GO) test -run NONE -bench VectorSearch -benchtime 100x ./test/sql/indexes

random-indexes: ## compare random conditions with and without each kind of index (SEED=n)
	$(GO) test -count=1 -timeout 0 ./test/sql/indexes -rounds 30 -seed $(or $(SEED),$(shell date +%s))

random-views: ## compare random incremental views with their queries under random statements (SEED=n)
	$(GO) test -count=1 -timeout 0 -run 'TestRandom$$' ./test/sql/views -rounds 1000 -seed $(or $(SEED),$(shell date +%s))

bench-views: build ## compare reading an incremental view of a million rows with a point read, and measure its writes
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -run NONE -bench 'Read|Insert' -timeout 0 ./test/sql/views

.PHONY: random-graphs bench-graphs
random-graphs: ## compare random graph patterns with joins and recursive CTEs on random graphs (SEED=n)
	$(GO) test -count=1 -timeout 0 -run TestRandomGraphs ./test/sql/views -rounds 200 -seed $(or $(SEED),$(shell date +%s))

bench-graphs: deps build ## compare graph patterns on a million edges with joins and with PostgreSQL's recursive CTEs
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -run NONE -bench Graph -benchtime 20s -timeout 0 ./test/sql/views

bench-catalog: deps build ## compare DDL and catalog queries with PostgreSQL 15 and write docs/benchmarks/catalog.md
	CAIRN_BINARY=bin/cairn $(GO) run ./test/bench -catalog

bench-idle: ## measure the cost of idle ranges on three nodes (CAIRN_IDLE_RANGES=10000)
	$(GO) test -run '^$$' -bench IdleRanges -benchtime 1x -timeout 2h ./cmd/node

bench-splits: ## measure client latency during splits (CAIRN_BENCH_SPLITS=10000)
	$(GO) test -run '^$$' -bench Splits -benchtime 1x -timeout 2h ./test/cluster

bench-fourth-node: ## measure rebalancing to a new node (CAIRN_BENCH_MIB=1024)
	$(GO) test -run '^$$' -bench FourthNode -benchtime 1x -timeout 2h ./test/cluster

bench-notifications: ## measure the time from a commit to a listener on another node
	$(GO) test -run '^$$' -bench NotificationLatency -benchtime 2000x ./test/cluster

bench-analysis: ## measure client latency during ANALYZE
	$(GO) test -run '^$$' -bench LatencyDuringAnalyze -benchtime 1x -v ./sql

bench-dialects: build ## compare the speed of the MySQL and PostgreSQL dialects
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -run '^$$' -bench Dialects ./test/sql/mysql

# Build the node with -trimpath, so that the profile does not contain the paths of your machine. Give it varied work
# during the minute that the recording takes. docs/design/performance.md lists the workloads of the current profile.
profile: ## record a new PGO profile from a node that is under load (HTTP=host:port)
	$(GO) tool pprof -proto -seconds 60 -output cmd/cairn/default.pgo http://$(HTTP)/debug/pprof/profile

clean: ## remove bin/ (data directories are kept)
	rm -rf bin
