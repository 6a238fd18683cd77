# Cairn's commands. `make run` starts a one-node cluster; `make test` runs what CI runs.

GO       ?= go
VERSION  := $(shell sed -n 's/^const Version = "\(.*\)"/\1/p' cmd/node/config.go)
COMMIT   := $(shell [ -e .git ] && git describe --always --dirty --abbrev=8 --exclude='*')
GOARCH   ?= $(shell $(GO) env GOARCH)
# On arm64, Go would round x*y+z once instead of twice. Results and index entries would then differ from those of amd64.
ifeq ($(GOARCH),arm64)
export GOCOMPILEDEBUG := fmahash=qn
endif
# The packages that `make test NAME=race` runs with the race detector. They share memory between goroutines and do not import the
# two SQL grammars, which take minutes to build with the detector. `make long-test` adds the packages that do.
RACE     := ./raftstore ./raftstore/closedts ./raftstore/engine ./kv/server ./kv ./kv/cluster ./kv/concurrency ./kv/rpc \
            ./txn ./kv/hlc ./sql/catalog ./sql/jobs
RACE_SQL := ./pgwire/retry ./pgwire ./sql ./sql/exec ./sql/jobs/consistency ./sql/jobs/vacuum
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
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0
# Releases are built with exactly this version of Go, which the go command downloads if necessary.
RELEASE_GO  := go1.26.12
TRIMPATH    ?= -trimpath

.PHONY: help build run demo test long-test lint bench random drill coverage generate package release deps clean

help: ## show this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-10s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/cairn with profile-guided optimization
	@mkdir -p bin
	$(TOOL) build $(TRIMPATH) -buildvcs=false -ldflags '-X main.commit=$(COMMIT)' -o bin/cairn ./cmd/cairn

run: build ## build, then run a one-node cluster with its data in ./cairn-data
	@exec ./bin/cairn start-single-node --insecure --store=./cairn-data

demo: build ## run a temporary three-node cluster in one process and open psql on it
	@exec ./bin/cairn demo --nodes=3

# Each of these targets runs the rule that NAME selects, as `make bench NAME=oltp` runs bench.oltp. Without such a rule,
# it lists the names. Some systems have a NAME in the environment, which must not count.
NAME :=
test: NAME := ci
coverage: NAME := all
generate: NAME := protobuf
test: ## run what CI runs, or one part of it (NAME=list shows them)
bench: ## run a benchmark (NAME=...)
random: ## run a random generator or the simulation for a long time (NAME=...)
drill: ## run a long test with real programs, such as drivers or a browser (NAME=...)
coverage: ## measure the statement coverage of all tests
generate: ## regenerate the code for the .proto files, or another file (NAME=list shows them)
test bench random drill coverage generate:
	@if grep -q '^$@\.$(NAME):' $(MAKEFILE_LIST); then $(MAKE) --no-print-directory $@.$(NAME); else \
	  awk -F ':.*## ' 'sub(/^$@\./, "") && NF == 2 {printf "  make $@ NAME=%-20s %s\n", $$1, $$2}' $(MAKEFILE_LIST); \
	  [ -z '$(filter-out list,$(NAME))' ]; fi

# ALSO lists further programs, in the forms that the script describes.
PROGRAMS := $(if $(filter 0,$(shell id -u)),/var/cache,$(HOME)/.cache)/cairn-tests
export PATH := $(or $(CAIRN_POSTGRES_17),$(PROGRAMS)/postgresql-17):$(PATH)
deps: ## install the programs that the integration tests need
	@test/harness/install.sh $(PROGRAMS) postgresql-17 en_US mariadbd:mariadb-server mysqldump:mariadb-client slapd kcat \
	  curl psycopg2 $(ALSO)

# These targets compile quickly and share one build cache. Profile-guided optimization, debug information and the full
# optimization of PostgreSQL's grammar, which is C, would add minutes to a first build. The tag leaves out a C library
# for a kind of compression that Cairn's stores do not use.
QUICK_BUILDS := run demo drill.conformance drill.console drill.monitoring generate.metrics
QUICK_BUILDS += drill.package drill.manifest drill.guide drill.rolling drill.arm64
QUICK_FLAGS  := $(shell $(GO) env GOFLAGS) -pgo=off -gcflags=all=-dwarf=false -tags=pebblegozstd
$(QUICK_BUILDS): export GOFLAGS := $(QUICK_FLAGS)
$(QUICK_BUILDS): export CGO_CFLAGS := -O1

# The tests, the simulation and the generators are quick builds that also have the assertions of kv/invariants and of
# Pebble. All parts of `make test` must be among them, or it would compile most packages twice.
CHECKED_BUILDS := test.ci long-test test.unit test.race test.simulation test.nodes lint test.vet
CHECKED_BUILDS += test.dumps test.broken-rules drill.backup drill.damage generate.release-data
$(CHECKED_BUILDS): export GOFLAGS := $(QUICK_FLAGS),invariants
$(CHECKED_BUILDS): export CGO_CFLAGS := -O1
random.%: export GOFLAGS := $(QUICK_FLAGS),invariants
random.%: export CGO_CFLAGS := -O1

# The flag is part of the key of the build cache, so a binary that is built with it shares nothing with the tests.
$(QUICK_BUILDS) $(CHECKED_BUILDS): export TRIMPATH :=
random.%: export TRIMPATH :=
drill.%: export TRIMPATH :=

# The compiler and the linters are faster if they collect garbage less often. Nodes tune their own collector unless GOGC
# is set, so tests of real nodes run without it.
TOOL      := GOGC=300 $(GO)
TIMEOUT   := 20m
TEST       = $(TOOL) test -vet=off -timeout $(TIMEOUT)
NODE_TEST  = $(TEST) -exec 'env -u GOGC'
NODE_TESTS = $(shell $(GO) list ./test/... | grep -v /test/sim)
# Short tests use fewer seeds and less data. `make long-test` runs them in full.
SHORT     := -short

# Tests of real nodes mostly wait for clocks and disks, so the others run beside them, and vet at a lower priority. The
# build comes first, or each part would compile the same packages. The simulation uses only one processor, so it must not
# be the last.
test.ci: ## install the test dependencies and run the same checks as CI
	@$(MAKE) --no-print-directory -j2 deps build
	@$(MAKE) --no-print-directory -j3 test.nodes test.in-process test.background

test.in-process:
	@MAKEFLAGS= $(MAKE) --no-print-directory test.simulation test.unit

test.background:
	@MAKEFLAGS= nice $(MAKE) --no-print-directory test.vet

long-test: RACE += $(RACE_SQL)
long-test: RACE_LONG :=
long-test: SHORT :=
long-test: TIMEOUT := 90m
long-test: ALSO := spin
long-test: deps lint test.unit test.simulation test.nodes test.race test.broken-rules test.models test.dumps ## run the checks that are too slow for CI: staticcheck, races, all seeds

test.unit: ## run the unit tests (all packages outside test/)
	$(NODE_TEST) $(SHORT) $$($(GO) list ./... | grep -v /test/)

# The two SQL grammars are not optimized, which saves much of their build time. They must still be instrumented: the
# linker may use their copies of generic code such as sync.Map in the whole program, and the detector would then miss
# its synchronization and report false races.
test.race: export CGO_CFLAGS := -O0
test.race: ## run the tests of the concurrent packages with the race detector
	$(TEST) -race -gcflags='github.com/pingcap/...=-dwarf=false -N -l' -short -skip '$(RACE_SKIP)$(RACE_LONG)' $(RACE)

test.nodes: build ## run the tests that start real nodes
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) $(SHORT) -count=1 $(NODE_TESTS)

test.dumps: deps build ## copy each test schema by every dump format, a backup and a template; CI does a part of this
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 ./test/sql/dump -all-copies

test.simulation: ## simulate whole clusters with faults in virtual time
	$(TEST) $(SHORT) -count=1 ./test/sim/...

package: ## build the Debian package bin/cairn.deb (BINARY=...)
	cmd/deploy/debian/build.sh $(DEPLOYED) $(VERSION) $(GOARCH) bin/cairn.deb

# A release depends only on the source and the C compiler, so it names no commit and ignores the caller's flags.
# QUICK=1 leaves out the slow optimizations, for rehearsals.
RELEASED    := bin/release/cairn-$(VERSION)-linux-
GCC_amd64   := x86_64-linux-gnu-gcc
GCC_arm64   := aarch64-linux-gnu-gcc
RELEASE_ENV := GOTOOLCHAIN=$(RELEASE_GO) GOARCH=$(GOARCH) GOAMD64=v1 GOARM64=v8.0 CGO_ENABLED=1 CC=$(GCC_$(GOARCH)) \
  GOFLAGS='-trimpath -buildvcs=false $(if $(QUICK),$(QUICK_FLAGS))' CGO_CFLAGS='$(if $(QUICK),-O1,-O2 -g)'
release: ## build a reproducible binary and package in bin/release (GOARCH=arm64 needs crossbuild-essential-arm64)
	$(RELEASE_ENV) $(TOOL) build -o $(RELEASED)$(GOARCH) ./cmd/cairn
	cmd/deploy/debian/build.sh $(RELEASED)$(GOARCH) $(VERSION) $(GOARCH) $(RELEASED)$(GOARCH).deb
	cp docs/third-party-notices.txt bin/release
	cd bin/release && sha256sum cairn-$(VERSION)-* >SHA256SUMS

test.vulnerabilities: ## look for known vulnerabilities in the code of a release (DB=URL of another database)
	GOBIN=$(CURDIR)/bin $(GO) install $(GOVULNCHECK)
	GOTOOLCHAIN=$(RELEASE_GO) bin/govulncheck $(if $(DB),-db $(DB)) ./cmd/cairn

generate.notices: ## regenerate docs/third-party-notices.txt
	$(GO) run ./cmd/deploy/notices

generate.release-data: build ## record the stores, the backup and the formats of this version in test/release/testdata
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 ./test/release -record

generate.metrics: build ## regenerate docs/reference/metrics.md from a running node
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(NODE_TEST) -count=1 ./test/cluster/monitoring -run TestMetrics/reference -update

# The simulation runs without the assertions here, because they would stop it before its checkers are put to the test.
test.broken-rules: ## disable safety rules one at a time and check that the simulation and the assertions detect them
	$(TEST) -count=1 -tags brokenrules -run 'BrokenRules' ./test/sim
	$(TEST) -count=1 -tags brokenrules,invariants -run 'BrokenRules' ./kv/server ./raftstore

test.models: ALSO := spin
test.models: deps ## check the models of replication protocols with Spin
	test/sim/models/check.sh

generate.protobuf: ## regenerate the .pb.go files from the .proto files
	$(GO) run ./kv/wire/protogen

lint: test.vet ## run gofmt, go vet, the checks of style and staticcheck
	$(TOOL) run $(STATICCHECK) ./...

test.vet: ## run gofmt and go vet, and check the style
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); [ -z "$$unformatted" ] || { echo "not gofmt'ed: $$unformatted"; exit 1; }
	$(TOOL) run ./test/lint/style .
	$(TOOL) vet ./...

# Build the node with -trimpath, so that the profile does not contain the paths of your machine. Give it varied work
# during the minute that the recording takes. docs/design/performance.md lists the workloads of the current profile.
generate.profile: ## record a new PGO profile from a node that is under load (HTTP=host:port)
	$(GO) tool pprof -proto -seconds 60 -output cmd/cairn/default.pgo http://$(HTTP)/debug/pprof/profile

clean: ## remove bin/ (data directories are kept)
	rm -rf bin

# The context of a container build has no tests.
-include test/bench.mk test/random.mk test/drill.mk test/coverage.mk
