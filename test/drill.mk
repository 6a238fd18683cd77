# The long tests with real programs. `make drill NAME=x` runs the rule drill.x.

drill.damage: build ## corrupt every kind of store file, in simulation and with real processes
	CAIRN_SIM_SEEDS=$(or $(SEEDS),5) $(TEST) -count=1 -run 'Damaged|CorruptBlock|OutdatedCopy|Recovery|Salvage' ./test/sim
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 -run Damaged ./test/cluster -all-damage

# These targets build bin/cairn unless BINARY names an existing binary. FROM names an older binary to upgrade from.
package drill.package drill.image drill.manifest drill.guide drill.rolling drill.arm64: $(if $(BINARY),,build)
drill.manifest drill.guide: ALSO := curl
DEPLOYED := $(abspath $(or $(BINARY),bin/cairn))
DRILL    := CAIRN_BINARY=$(DEPLOYED) FROM=$(abspath $(FROM)) $(TEST) -count=1 -v ./test/cluster/docs -run Drills -drills

drill.package: ALSO := debootstrap systemd-nspawn:systemd-container
drill.package: deps package bin/_debian ## install, run and purge the package in a container with systemd (needs root)
	$(DRILL) package

bin/_debian: | deps
	debootstrap --variant=minbase --include=systemd,dbus,adduser,curl $$(. /etc/os-release; echo $$VERSION_CODENAME) $@.new
	mv $@.new $@

drill.image: ALSO := debootstrap runc buildah podman /usr/lib/podman/aardvark-dns:aardvark-dns
drill.image: deps bin/_base.tar ## build the container image, and run it alone and with the Compose file (needs root, micromamba)
	podman image exists localhost/cairn-base || podman import bin/_base.tar localhost/cairn-base
	$(DRILL) image

# This stands in for Debian's image, so that the drill needs no registry.
bin/_base.tar: | deps
	mkdir -p bin/_base
	debootstrap --variant=minbase trixie bin/_base
	tar --create --remove-files --file=$@.new --directory=bin/_base .
	mv $@.new $@

drill.reproducible: release ## build the release again from an archive of HEAD, with an empty cache (GOARCH=..., QUICK=1)
	set -e; other=$$(mktemp -d); trap 'rm -rf $$other' EXIT; git archive --prefix=source/ HEAD | tar -x -C $$other; \
	GOCACHE=$$other/cache $(MAKE) -C $$other/source release; \
	cat $$other/source/bin/release/SHA256SUMS; cd bin/release; sha256sum --check $$other/source/bin/release/SHA256SUMS

QEMU := qemu-aarch64 -L /usr/aarch64-linux-gnu
drill.install: ## serve HEAD as a module, and check the result of `go install` (GOARCH=..., QUICK=1)
	$(subst -pgo=$(PROFILE),,$(RELEASE_ENV)) test/release/install.sh $(VERSION) $(if $(filter $(GOARCH),$(shell $(GO) env GOHOSTARCH)),,$(QEMU))

drill.arm64: ALSO := qemu-aarch64:qemu-user $(GCC_arm64):crossbuild-essential-arm64
drill.arm64: deps ## cross-compile the release, test it under emulation, and compare it with amd64 (QUICK=1)
	$(MAKE) --no-print-directory release GOARCH=arm64
	printf '#!/bin/sh\nexec $(QEMU) $(CURDIR)/$(RELEASED)arm64 "$$@"\n' >bin/cairn-emulated
	chmod +x bin/cairn-emulated
	CAIRN_BINARY=$(CURDIR)/bin/cairn-emulated $(TEST) -count=1 -v ./test/release -run TestReleasedData
	EMULATED=$(CURDIR)/bin/cairn-emulated $(DRILL) arm64

drill.manifest: deps ## install the Helm chart with a temporary API server (needs micromamba)
	$(DRILL) kubernetes

drill.guide: deps ## run the guides to running, securing, encrypting, upgrading and recovering a cluster (FROM=...)
	$(DRILL) run,grow,secure,encrypt,upgrade,recover,outage,full-disk

drill.rolling: deps ## restart or upgrade each node in turn under pgbench (ROUNDS=20, FROM=...)
	CAIRN_BINARY=$(DEPLOYED) $(TEST) -count=1 -v ./test/cluster -run Rolling \
	  -rolling-rounds=$(or $(ROUNDS),20) -rolling-from=$(abspath $(FROM))

drill.statement-limits: build ## check memory and time limits with pathological statements
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -v -run 'AllShapes|LargeStatements' ./test/cluster/security -all-shapes

drill.memory: build ## attack a node with 1 GiB of memory from eight connections while it serves point reads (FOR=10m)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 -timeout 0 -v -run MemorySoak ./test/cluster/security -soak=$(or $(FOR),10m)

drill.queues: build ## run real job queues on three nodes while one is killed (JOBS=10000; needs npm)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 -v ./test/clients/queues -jobs $(or $(JOBS),10000)

drill.conformance: deps build ## run drivers, frameworks and applications on three nodes and write docs/clients.md (ONLY=regexp)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 -timeout 0 -v ./test/clients/conformance -run '$(ONLY)' -conformance

drill.console: ALSO := chromium-headless-shell npm
drill.console: deps build ## drive the web console in Chromium and save screenshots in bin/screenshots
	npm install --silent --no-fund --no-audit --prefix bin/browser playwright-core@1.66.1
	NODE_PATH=bin/browser/node_modules node test/cluster/console/browser.js bin/cairn bin/screenshots

drill.monitoring: ALSO := prometheus
drill.monitoring: deps build ## check the metrics, the alert rules and the dashboard with promtool
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 ./test/cluster/monitoring -promtool

drill.sqllogictest: deps build ## run SQLite's sqllogictest corpus in both dialects (CORPUS=its directory)
	$(if $(CORPUS),,$(error Set CORPUS to a copy of the directory "test" of SQLite's sqllogictest project))
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(GO) test -count=1 -timeout 0 -run TestCorpus -v ./test/sql/sqllogictest

drill.backup: build ## archive a cluster whose nodes are killed, restore 40 random times, and test SeaweedFS (needs micromamba)
	CAIRN_BINARY=$(CURDIR)/bin/cairn $(TEST) -count=1 -v ./test/cluster/backup -long

# The page shows failed drills too, so it is written in either case.
drill.faults drill.soak: $(if $(BINARY),,build)
FAULTS := CAIRN_BINARY=$(DEPLOYED) $(TEST) -count=1 -timeout 0 -v ./test/cluster/faults -drill \
  -results $(CURDIR)/docs/benchmarks/data/drills -rate $(or $(RATE),80)
REPORT := status=$$?; $(GO) run ./test/sim/report && exit $$status

drill.faults: ## make real nodes sick and chart the effects (needs root; ONLY=regexp, RATE=80, ROUNDS=9, DURATION=10m)
	$(FAULTS) -run '$(ONLY)' -skip Soak -repeats $(or $(ROUNDS),9) -saturation $(or $(DURATION),10m); $(REPORT)

drill.soak: ## look for leaks under a mixed workload and random faults (needs root; DURATION=2h, RATE=80)
	$(FAULTS) -run Soak -soak $(or $(DURATION),2h); $(REPORT)
