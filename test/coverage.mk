# The measurement of coverage. `make coverage NAME=x` runs the rule coverage.x.

# Each part of `make coverage` adds to the totals in bin/coverage, so a part can be repeated alone. A part that fails
# still adds what it has reached. Do not edit the source while a part runs.
COVERAGE := $(CURDIR)/bin/coverage
COVER    := -cover -coverpkg=./cmd/...,./pgwire/...,./sql/...,./txn/...,./kv/...,./raftstore/...
COVERAGE_PARTS := coverage.quick coverage.integration coverage.generators
$(eval $(call quick,coverage.quick,,on,))
$(eval $(call quick,coverage.integration coverage.generators coverage.add coverage.page,+integration,on,integration))

# $(call add-coverage,ARGUMENTS OF GO TEST,TITLE) runs tests and adds their counters to the totals. With a title, the page
# gets a row for the totals at that point.
define add-coverage
@rm -rf $(COVERAGE)/counters && mkdir -p $(COVERAGE)/counters
$(TOOL) build $(COVER) -o $(COVERAGE)/cairn ./cmd/cairn
CAIRN_BINARY=$(COVERAGE)/cairn $(TEST) -timeout 0 -count=1 -p $(AT_ONCE) $(COVER) \
  -exec 'env GOCOVERDIR=$(COVERAGE)/counters' $(1) -args -test.gocoverdir=$(COVERAGE)/counters; \
status=$$?; $(GO) run ./test/lint/coverage -tier '$(2)' $(COVERAGE) && exit $$status
endef

coverage.all: ## measure the statement coverage of each tier and write docs/benchmarks/coverage.md
	rm -rf $(COVERAGE)
	$(MAKE) --no-print-directory -k $(COVERAGE_PARTS) coverage.page

coverage.add: ## add the coverage of some tests to the totals and report them (TESTS='./kv/server -run Split')
	$(call add-coverage,$(TESTS))

coverage.page: ## write docs/benchmarks/coverage.md from the totals
	$(GO) run ./test/lint/coverage -page docs/benchmarks/coverage.md $(COVERAGE)

coverage.quick:
	$(call add-coverage,./...,`make test`)

# TestLibraryGuide builds a program of its own, which is not measured.
coverage.integration: deps
	$(call add-coverage,-skip TestLibraryGuide $(INTEGRATION),with `make integration-test`)

coverage.generators: FOR = $(or $(DURATION),2m)
coverage.generators: deps
	$(call add-coverage,./test/sql/queries ./test/sql/transactions ./test/sql/protocol -duration $(FOR))
	$(call add-coverage,./test/sql/oracle -run TestRandomTypes -queries-for $(FOR))
	$(call add-coverage,./test/cluster -run TestRandomConcurrency -concurrency $(FOR),with $(FOR) of each generator)
