# Cairn's commands. `make run` starts a one-node cluster; `make test` runs the quick tests.

export GO ?= go
VERSION  := $(shell sed -n 's/^const Version = "\(.*\)"/\1/p' cmd/node/config.go)
COMMIT   := $(shell [ -e .git ] && git describe --always --dirty --abbrev=8 --exclude='*')
GOARCH   ?= $(shell $(GO) env GOARCH)
# On arm64, Go would round x*y+z once instead of twice. Results and index entries would then differ from those of amd64.
ifeq ($(GOARCH),arm64)
export GOCOMPILEDEBUG := fmahash=qn
endif
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0
# Releases are built with exactly this version of Go, which the go command downloads if necessary.
RELEASE_GO  := go1.26.12
PROFILE     := cmd/cairn/profile.pgo

.PHONY: help build run demo test integration-test long-test lint bench random drill coverage generate package release deps env clean

help: ## show this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-17s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/cairn with profile-guided optimization
	@$(LESS_GC) cmd/cairn/build.sh '$(if $(QUICK_BUILD),three to four,about ten) minutes' -trimpath -buildvcs=false \
	  $(if $(QUICK_BUILD),,-pgo=$(PROFILE)) -ldflags '$(if $(QUICK_BUILD),-s) -X main.commit=$(COMMIT)'

run: build ## build, then run a one-node cluster with its data in ./cairn-data
	@exec ./bin/cairn start-single-node --insecure --store=./cairn-data

demo: build ## run a temporary three-node cluster in one process and open psql on it
	@exec ./bin/cairn demo --nodes=3

# Each of these targets runs the rule that NAME selects, as `make bench NAME=oltp` runs bench.oltp. Without such a rule,
# it lists the names. Some systems have a NAME in the environment, which must not count.
NAME :=
test: NAME := quick
coverage: NAME := all
generate: NAME := protobuf
test: ## run the quick tests, which need no other programs (NAME=list shows further checks)
bench: ## run a benchmark (NAME=...)
random: ## run a random generator or the simulation for a long time (NAME=...)
drill: ## run a long test with real programs, such as drivers or a browser (NAME=...)
coverage: ## measure the statement coverage of each tier of tests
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
	  curl psycopg2 psycopg_pool haproxy npm $(ALSO)

# `make run` and the tests compile quickly and share one build. Profile-guided optimization, debug information and the
# full optimization of PostgreSQL's grammar, which is C, would add minutes. So would optimizing the large packages
# that ordinary statements do not use. The tag pebblegozstd leaves out a C library that Cairn's stores do not need.
UNOPTIMIZED := pingcap twmb parquet-go andybalholm minio gogo getsentry tinylib
NOT_INLINED := peterstace $(addprefix cairndb/cairn/,cmd test sql/schemachange sql/jobs sql/stream sql/feature)
OWN_FLAGS   ?= $(shell $(GO) env GOFLAGS)
export OWN_FLAGS := $(OWN_FLAGS)
QUICK_FLAGS := $(OWN_FLAGS) -trimpath -buildvcs=false -gcflags=all=-dwarf=false \
  $(foreach p,$(UNOPTIMIZED),"-gcflags=github.com/$(p)/...=-dwarf=false -N -l") \
  $(foreach p,$(NOT_INLINED),"-gcflags=github.com/$(p)/...=-dwarf=false -l") -tags=pebblegozstd,assertions

# $(call quick,TARGETS,FURTHER_TAGS,ASSERTIONS,TIER) makes targets use that build. test/harness/tier explains the tiers.
# The tag "invariants" adds Pebble's assertions, for which most packages are compiled again.
define quick
$(1): export QUICK_BUILD := yes
$(1): export GOFLAGS := $(QUICK_FLAGS)$(subst +,$(COMMA),$(2))
$(1): export CGO_CFLAGS := -Og
$(1): export CAIRN_ASSERTIONS := $(3)
$(1): export CAIRN_TIER := $(4)
endef
COMMA := ,
QUICK_DRILLS := $(addprefix drill.,conformance console monitoring package image manifest guide arm64)
$(eval $(call quick,run demo,,off,))
$(eval $(call quick,test.quick test.race test.macos env,,on,))
$(eval $(call quick,test.integration test.long-race test.vet lint,+integration,on,integration))
$(eval $(call quick,generate.%,+integration,on,integration))
$(eval $(call quick,test.broken-rules,,off,integration))
$(eval $(call quick,test.long test.dumps drill.backup drill.damage drill.rolling,+integration+invariants,on,long))
$(eval $(call quick,random.%,+integration+invariants,on,long))
$(eval $(call quick,$(QUICK_DRILLS),+integration,off,long))
bench.%: export GOFLAGS := $(OWN_FLAGS) -tags=integration
drill.%: export GOFLAGS := $(OWN_FLAGS) -tags=integration
drill.%: export CAIRN_TIER := long
ifdef SEED
export CAIRN_SEED := $(SEED)
endif
ifdef CORPUS
export CAIRN_CORPUS := $(abspath $(CORPUS))
endif

env: ## print the variables with which your own go commands share that build: eval "$(make env)"
	@for name in GOFLAGS CGO_CFLAGS CAIRN_ASSERTIONS GOCOMPILEDEBUG; do echo "export $$name='$$(printenv $$name)'"; done

# The compiler, the linters and the tests are faster if they collect garbage less often.
LESS_GC   := GOGC=400
TOOL      := $(LESS_GC) $(GO)
TIMEOUT   := 30m
TEST       = $(TOOL) test -vet=off -timeout $(TIMEOUT)
# Many tests wait for clocks and disks, so more packages run at once than there are processors.
AT_ONCE   := $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)
# $(call run-tests,TITLE,PACKAGES) tests the packages, or only those in the variable PACKAGES.
run-tests  = CAIRN_BINARY='$(CURDIR)/bin/cairn' $(LESS_GC) test/harness/run.sh '$(1)' '$(or $(PACKAGES),$(2))' \
  -count=1 -vet=off -timeout $(TIMEOUT) -p $(AT_ONCE) -parallel 4

test.quick: build ## the default: unit tests, SQL scripts, short simulations and a few real nodes (PACKAGES=./txn)
	@$(call run-tests,Quick tests,./kv/... ./test/... ./...)

# vet uses the time in which the tests wait.
integration-test: ## install PostgreSQL 17 and other programs, and run the slower tests and the race detector
	@$(MAKE) --no-print-directory -j2 test.integration test.vet
	@$(MAKE) --no-print-directory test.race

# These packages have more to run than in the first tier. The slowest ones are in test/, so they start first.
INTEGRATION = $(shell grep -rlE --include='*.go' '^//go:build.*integration|tier\.(Integration|Pick)' \
  ./test ./cmd ./pgwire ./sql ./txn ./kv ./raftstore | sed 's|/[^/]*$$||' | sort -ru)
test.integration: deps build ## run the tests that need other programs or more time (PACKAGES=...)
	@$(call run-tests,Integration tests,./test/sim ./test/cluster $(INTEGRATION))

RACE := ./kv/server ./raftstore/... ./txn/... ./kv/...
# Checking pointers, which -race implies, is left to the long tests.
test.race: ## run the quick tests of kv, txn and raftstore with the race detector and Pebble's assertions
	@$(call run-tests,Race detector,$(RACE)) -race -gcflags='all=-dwarf=false -d=checkptr=0'

long-test: ## run all tests at full length with new seeds, staticcheck and the models; this takes hours
	@$(MAKE) --no-print-directory --keep-going TIMEOUT=3h lint test.long test.long-race test.broken-rules test.models \
	  test.dumps

test.long: ALSO := postgresql-15
test.long: deps build ## run all tests at full length, with a new seed (SEED=..., PACKAGES=...)
	@export CAIRN_SEED=$${CAIRN_SEED:-$$(date +%s)}; echo "SEED=$$CAIRN_SEED repeats this run."; \
	  $(call run-tests,Long tests,./test/... ./...)

RACE_SQL := ./pgwire/... ./sql ./sql/catalog ./sql/exec ./sql/jobs ./sql/feature/consistency ./sql/vacuum
test.long-race: deps build ## also run the slower tests and the concurrent packages of SQL with the race detector
	@$(call run-tests,Race detector,$(RACE) $(RACE_SQL)) -race

# Linking would need Apple's frameworks. With -export, the command compiles all Go and C code, including the tests.
# zig lacks one of Apple's headers, from which the Prometheus client needs one function.
MACOS := CPATH='$(CURDIR)/bin/macos' GOOS=darwin GOARCH=arm64 CGO_ENABLED=1 CC='zig cc -target aarch64-macos'
test.macos: ## cross-compile for macOS, without linking (needs zig)
	@mkdir -p bin/macos/mach && echo 'int mach_vm_region(unsigned, ...);' >bin/macos/mach/mach_vm.h
	$(MACOS) $(TOOL) list -gcflags='all=-dwarf=false -N -l' -export -test -deps ./... >/dev/null

test.dumps: deps build ## copy each test schema by every dump format, a backup and a template; CI does a part of this
	@$(call run-tests,Dumps,./test/sql/dump) -all-copies

package: ## build the Debian package bin/cairn.deb (BINARY=...)
	cmd/deploy/debian/build.sh $(DEPLOYED) $(VERSION) $(GOARCH) bin/cairn.deb

# A release depends only on the source and the C compiler, so it names no commit and ignores the caller's flags.
# QUICK=1 leaves out the slow optimizations, for rehearsals.
RELEASED    := bin/release/cairn-$(VERSION)-linux-
GCC_amd64   := x86_64-linux-gnu-gcc
GCC_arm64   := aarch64-linux-gnu-gcc
RELEASE_ENV := GOTOOLCHAIN=$(RELEASE_GO) GOARCH=$(GOARCH) GOAMD64=v1 GOARM64=v8.0 CGO_ENABLED=1 CC=$(GCC_$(GOARCH)) \
  GOFLAGS='-trimpath -buildvcs=false $(if $(QUICK),$(QUICK_FLAGS),-pgo=$(PROFILE))' CGO_CFLAGS='$(if $(QUICK),-Og,-O2 -g)'
release: ## build a reproducible binary and package in bin/release (GOARCH=arm64 needs crossbuild-essential-arm64)
	$(RELEASE_ENV) $(TOOL) build -o $(RELEASED)$(GOARCH) ./cmd/cairn
	cmd/deploy/debian/build.sh $(RELEASED)$(GOARCH) $(VERSION) $(GOARCH) $(RELEASED)$(GOARCH).deb
	cp docs/third-party-notices.txt bin/release
	cd bin/release && sha256sum cairn-$(VERSION)-* >SHA256SUMS

test.vulnerabilities: ## look for known vulnerabilities in the code of a release (DB=URL of another database)
	GOBIN=$(CURDIR)/bin $(GO) install $(GOVULNCHECK)
	GOTOOLCHAIN=$(RELEASE_GO) bin/govulncheck $(if $(DB),-db $(DB)) ./cmd/cairn

generate.scripts: ALSO := postgresql-18
generate.scripts: deps build ## record the output of the SQL scripts from PostgreSQL (ONLY=planner.union for one)
	$(TEST) -count=1 ./test/sql/scripts -run 'TestRecord/$(ONLY)' -record
	$(if $(ONLY),,CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 ./test/sql/oracle -run 'TestIsolation$$|TestCompatibility' -rewrite)

generate.answers: deps build ## record the sample of PostgreSQL's results that the quick tests compare with
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 ./test/sql/answers -run TestRecordSample -record

generate.tables: ALSO := postgresql-18
generate.tables: deps ## regenerate the tables that come from PostgreSQL
	$(GO) run ./test/sql/tables

generate.notices: ## regenerate docs/third-party-notices.txt
	$(GO) run ./cmd/deploy/notices

generate.release-data: build ## record the stores, the backup and the formats of this version in test/release/testdata
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 ./test/release -record

generate.metrics: build ## regenerate docs/reference/metrics.md from a running node
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 ./test/cluster/monitoring -run TestMetrics/reference -update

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

# With -trimpath, the analyzer cgocall looks for files in the clone that has filled Go's cache, which may be gone.
test.vet: ## run gofmt and go vet, and check the style
	@unformatted=$$(gofmt -l cmd docs kv pgwire raftstore sql test txn); [ -z "$$unformatted" ] || { echo "not gofmt'ed: $$unformatted"; exit 1; }
	$(TOOL) run ./test/lint/style .
	$(LESS_GC) nice $(GO) vet -cgocall=false ./...

# Build the node with -trimpath, so that the profile does not contain the paths of your machine. Give it varied work
# during the minute that the recording takes. docs/design/performance.md lists the workloads of the current profile.
generate.profile: ## record a new PGO profile from a node that is under load (HTTP=host:port)
	$(GO) tool pprof -proto -seconds 60 -output $(PROFILE) http://$(HTTP)/debug/pprof/profile

clean: ## remove bin/ (data directories are kept)
	rm -rf bin

# The context of a container build has no tests.
-include test/bench.mk test/random.mk test/drill.mk test/coverage.mk
