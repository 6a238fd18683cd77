# The measurement of coverage. `make coverage NAME=x` runs the rule coverage.x.

# Each part of `make coverage` adds to the totals in bin/coverage, so a part can be repeated alone. A part that fails
# still adds what it has reached. Do not edit the source while a part runs.
COVERAGE := $(CURDIR)/bin/coverage
COVER    := -tags=invariants -cover -coverpkg=./cmd/...,./pgwire/...,./sql/...,./txn/...,./kv/...,./raftstore/...
COVERAGE_PARTS := coverage.unit coverage.simulation coverage.cluster coverage.generators
coverage.all coverage.add coverage.page $(COVERAGE_PARTS): export GOFLAGS := $(QUICK_FLAGS)
coverage.all coverage.add coverage.page $(COVERAGE_PARTS): export CGO_CFLAGS := -O1
ADD_COVERAGE := $(MAKE) --no-print-directory coverage.add

coverage.all: deps ## measure the statement coverage of all kinds of tests and write docs/benchmarks/coverage.md
	rm -rf $(COVERAGE)
	$(MAKE) --no-print-directory -k $(COVERAGE_PARTS) coverage.page

coverage.add: ## add the coverage of some tests to the totals and report them (TESTS='./kv/server -run Split')
	@rm -rf $(COVERAGE)/counters && mkdir -p $(COVERAGE)/counters
	$(if $(findstring /test/,$(TESTS)),$(TOOL) build $(COVER) -o $(COVERAGE)/cairn ./cmd/cairn)
	CAIRN_BINARY=$(COVERAGE)/cairn $(TEST) -timeout 0 -count=1 $(COVER) \
	  -exec 'env -u GOGC GOCOVERDIR=$(COVERAGE)/counters' $(TESTS) -args -test.gocoverdir=$(COVERAGE)/counters; \
	status=$$?; $(GO) run ./test/lint/coverage $(COVERAGE) && exit $$status

coverage.page: ## write docs/benchmarks/coverage.md from the totals
	$(GO) run ./test/lint/coverage -page docs/benchmarks/coverage.md $(COVERAGE)

coverage.unit:
	@$(ADD_COVERAGE) TESTS='$(SHORT) ./cmd/... ./pgwire/... ./sql/... ./txn/... ./kv/... ./raftstore/...'

coverage.simulation:
	@$(ADD_COVERAGE) TESTS='$(SHORT) ./test/sim'

# TestLibraryGuide builds a program of its own, which is not measured.
coverage.cluster:
	@$(ADD_COVERAGE) TESTS='-skip TestLibraryGuide $(NODE_TESTS)'

coverage.generators:
	@$(ADD_COVERAGE) TESTS='./test/sql/queries -duration $(or $(DURATION),2m)'
	@$(ADD_COVERAGE) TESTS='./test/sql/oracle -run TestRandomTypes -queries-for $(or $(DURATION),2m)'
	@$(ADD_COVERAGE) TESTS='./test/sql/transactions ./test/sql/protocol -duration $(or $(DURATION),2m)'
	@$(ADD_COVERAGE) TESTS='./test/cluster -run TestRandomConcurrency -concurrency $(or $(DURATION),2m)'
