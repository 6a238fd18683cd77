# The random generators. `make random NAME=x` runs the rule random.x.

# The overlay patches Go's runtime so that a seed repeats a run exactly. Its first use recompiles every package.
REPEATABLE := $(GO) test -overlay bin/_overlay/overlay.json -exec 'env GOMAXPROCS=1' -vet=off -count=1 -timeout 0 -v ./test/sim
random.overlay:
	$(GO) run ./test/sim/overlay bin/_overlay

HOURS ?= 1
random.sim: random.overlay ## simulate with random seeds until the first failure (HOURS=...)
	CAIRN_SIM_HOURS=$(HOURS) $(REPEATABLE) -run TestEndless

random.sim-replay: random.overlay ## repeat a failed simulation (RECORD=bin/sim-failures/...)
	CAIRN_SIM_REPLAY=$(abspath $(RECORD)) $(REPEATABLE) -run 'TestReplay$$'

random.sim-twice: random.overlay ## run each scenario twice and compare the histories (SEED=..., ONLY=regexp)
	$(REPEATABLE) -run 'TestSeedRepeatsTheRun/$(ONLY)' -twice

# With -v, each test prints its seed and the counts of its exemptions.
GENERATOR := $(GO) test -count=1 -timeout 0 -v
ON_NODES  := CAIRN_BINARY=$(CURDIR)/bin/cairn $(GENERATOR)

random.smith: ALSO := sqlsmith
random.smith: deps build ## look for internal errors with sqlsmith (DURATION=1h)
	$(ON_NODES) -run TestSmith ./test/sql/oracle -smith $(or $(DURATION),1h)

random.protocol: deps build ## compare random protocol messages with PostgreSQL (DURATION=20m, SEED=...)
	$(ON_NODES) ./test/sql/protocol -duration $(or $(DURATION),20m)

random.transactions: deps build ## compare random transactions with PostgreSQL (DURATION=20m, SEED=...)
	$(ON_NODES) ./test/sql/transactions -run /scripts -duration $(or $(DURATION),20m)

random.interleavings: deps build ## compare random concurrent sessions with PostgreSQL (DURATION=20m, SEED=..., LEVEL=...)
	$(ON_NODES) ./test/sql/transactions -run /interleavings -level '$(LEVEL)' -duration $(or $(DURATION),20m)

random.queries: deps build ## compare random statements with PostgreSQL, in every way of execution (DURATION=20m, SEED=...)
	$(ON_NODES) ./test/sql/queries -duration $(or $(DURATION),20m)

random.errors: deps build ## plant one fault in each random statement, and compare the SQLSTATE (DURATION=20m, SEED=...)
	$(ON_NODES) -run TestQueries ./test/sql/queries -faults-only -duration $(or $(DURATION),20m)

random.plans: deps build ## compare the rows that random queries read with PostgreSQL (QUERIES=10000, SEED=..., QUERY=n)
	$(ON_NODES) ./test/sql/plans $(if $(QUERY),-only $(SEED)/$(QUERY) -script $(CURDIR)/bin/plans.sql,-queries $(or $(QUERIES),10000))

random.history: ## compare tables at earlier times, and their changes, with copies (SEED=...)
	$(GENERATOR) ./sql -run TestRandomHistory

random.schemas: deps build ## compare random DDL, its dependencies and its dumps with PostgreSQL (DURATION=20m, SEED=...)
	$(ON_NODES) ./test/sql/schemas -steps 300 -duration $(or $(DURATION),20m)

random.types: deps build ## send each type through each operator, and compare with PostgreSQL (DURATION=20m, SEED=...)
	$(ON_NODES) -run TestRandomTypes ./test/sql/oracle -queries-for $(or $(DURATION),20m)

random.concurrency: build ## run DML and DDL concurrently on three nodes (DURATION=20m, SEED=...)
	$(ON_NODES) -run TestRandomConcurrency ./test/cluster -concurrency $(or $(DURATION),20m)

random.functions: build ## call functions with huge arguments under load (DURATION=20m, SEED=..., ONLY=regexp)
	$(ON_NODES) -run TestUnderLoad ./test/sql/builtins -duration $(or $(DURATION),20m) -only '$(ONLY)'

random.each-function: ## make the same calls one at a time and list the expensive ones (SEED=..., ONLY=regexp)
	$(GENERATOR) -run TestEachCall ./test/sql/builtins -only '$(ONLY)'

# Only the target's own package guides the fuzzer. With the flag -fuzz, go would compile all its dependencies again.
random.fuzz: ## run each fuzz target (DURATION=1m, ONLY=regexp); failing inputs are saved in testdata
	@git grep -o '^func Fuzz[A-Za-z0-9]*' -- '*_test.go' | grep -E '$(ONLY)' | { status=0; while read -r file target; do \
	  package=$$(dirname $$file); echo "$$package $$target"; \
	  $(TEST) -timeout 0 -count=1 -gcflags='-dwarf=false -d=libfuzzer' -run '^$$' ./$$package -args \
	    -test.fuzz "^$$target\$$" -test.fuzztime $(or $(DURATION),1m) -test.fuzzminimizetime 100x \
	    -test.fuzzcachedir $(CURDIR)/bin/_fuzz/$$package || status=1; done; exit $$status; }

random.indexes: ## compare random conditions with and without each kind of index (SEED=n)
	$(GENERATOR) ./test/sql/indexes -rounds 30

random.flashback: ## compare flashbacks with the recorded states of a randomly changed database (SEED=n)
	$(GENERATOR) -run TestRandom ./sql/feature/flashback -rounds 200

random.views: ## compare random incremental views with their queries under random statements (SEED=n)
	$(GENERATOR) -run 'TestRandom$$' ./test/sql/views -rounds 1000

random.graphs: ## compare random graph patterns with joins and recursive CTEs on random graphs (SEED=n)
	$(GENERATOR) -run TestRandomGraphs ./test/sql/views -rounds 200
