# A target needs only Go and the module proxy, unless its description says otherwise. `make help` lists the
# descriptions, which follow ##, under the headings that follow ##@.

GO ?= go
# Python 3.15 for site, test-python and bench-queries, which needs bench/queries/requirements.txt.
PYTHON ?= python3
# A Python with pyspark 4.1, for demo-archive and test-spark. If it is empty, demo-archive leaves Spark out.
SPARK_PYTHON ?= $(PYTHON)
# Maven 3.10 on a JDK 25, for jar, test-java, bench-clients and dist.
MAVEN ?= mvn -B -ntp
# Where `make install` installs. The library's Makefile runs in another directory, and so needs an absolute path.
PREFIX ?= /usr/local
absolute = $(if $(filter-out /%,$(firstword $1)),$(CURDIR)/)$1
INSTALL_DIR = $(call absolute,$(DESTDIR))$(call absolute,$(PREFIX))
# What runs tests: anything that takes go test's arguments.
GOTEST ?= $(GO) test
# Every target runs tests this way. Go's cache of results does not see the programs that a test builds or starts, so
# -count=1 turns it off. `make vet` does the vetting.
TEST = $(GOTEST) -count=1 -vet=off
# The targets of the tiers take PKG=./stream and RUN=TestName. Many tests wait, so four run at once even on two cores.
TIER = $(TEST) -parallel $(PARALLEL) $(if $(RUN),-run '$(value RUN)')
# Under the race detector they compute more than they wait, and four clusters at once would miss their heartbeats.
PARALLEL ?= $(if $(filter race%,$@),2,4)
# Every tier but the short one also compares with Arrow's Parquet library. See internal/testkit/arrowparquet.
PQARROW = -tags pqarrow
# Tests have small heaps and many short-lived files. Fewer collections and a tmpfs save much of their CPU time.
FAST = GOGC=$${GOGC:-400} TMPDIR="$$(.ci/tmpdir)"

# Amazon's SDK would ask the metadata service for credentials, but tests stay on loopback.
export AWS_EC2_METADATA_DISABLED = true

# Without debug information, Go compiles a fifth faster. Stack traces and profiles need none. All targets share the flag,
# and so the build cache, but for those that build programs to keep.
ifeq ($(filter install% dist libledger iceberg dropcopy,$(MAKECMDGOALS)),)
export GOFLAGS := -gcflags=all=-dwarf=false $(shell $(GO) env GOFLAGS)
endif
BUILD = GOGC=$${GOGC:-400} $(GO) build
# What the targets put into bin.
BUILT = ledgerctl ledgerctl.exe exchange exchange.exe desk querydriver ledger-iceberg ledger-dropcopy libledger \
	installed packaged kafka drills ledgerctl-$(RELEASE) .compat axe eslint mypy versitygw lint-[0-9]* go-licenses-* \
	site .site-tools .site-pages .tools .passed .releases

# The last release, which `make compat` compares with. When it changes, the file VERSION must rise.
RELEASE ?= d7064b245
# `make lint` checks the files added after this commit. It stays when RELEASE moves.
LINT_BASE ?= a7945b9
# `make mutants-changed` plants the faults of the files changed since this commit.
MUTANTS_BASE ?= $(RELEASE)
# The position of `make mutants-rotating` in the list of faults.
TURN ?= $(shell git rev-list --count HEAD)
# The absolute path of golangci-lint. The default is built on first use.
LINT_VERSION = 2.16.0
GOLANGCI_LINT ?= $(CURDIR)/bin/lint-$(LINT_VERSION)/golangci-lint
# What builds the archives. The default is compiled on first use, which takes minutes.
GORELEASER ?= $(GO) run github.com/goreleaser/goreleaser/v2@v2.16.0
DIST_CONFIG ?= .goreleaser.yaml
DIST_SKIP ?= publish
# goreleaser has no flag that selects the platform of a release, so this edits its settings.
ONE_PLATFORM = s,goos: \[.*,targets: [$(subst /,_,$(DIST_PLATFORM))],; /goarch: \[/d

# The demo's data: a generated day, or INPUT=file PRESET=lobster DATE=2012-06-21.
INPUT  ?=
PRESET ?=
DATE   ?=
DEMO   ?= data/demo
# How many acknowledged orders the demo's process lives before it is killed.
KILL   ?= $(if $(INPUT),40000,200000)
# The symbols. A LOBSTER file has one, and its name starts with it.
NAMES  ?= $(if $(INPUT),$(firstword $(subst _, ,$(basename $(notdir $(INPUT))))),ACME,BOLT,CRUX,DYNA,ECHO,FLUX,GRID,HALO)
FLAGS   = --dir $(DEMO) --keep 0 --trades --quotes --names $(NAMES) $(if $(INPUT),--input $(INPUT) --preset $(PRESET) --date $(DATE))

.DEFAULT_GOAL = help

# A test declares its own tiers, with internal/testkit/longtest. These variables only name parts of the product.
ALL = $(or $(PKG),./...)
# All but bin, where the tools have sources of their own.
SOURCES = $(filter-out bin/,$(wildcard *.go */))
CORE = $(shell GO=$(GO) .ci/core-packages)
# The code outside the core that decodes lengths, for which the word size also matters.
ENCODINGS = ./internal/remote/protocol ./replay ./internal/base/digits ./internal/text/units ./internal/remote/framing \
	./internal/remote/wirecall ./cluster/internal/command ./cluster/internal/raftlog ./cluster/internal/transport
# The libraries whose code or tests start goroutines. internal/testkit/tidy checks the list.
CONCURRENT = . ./arrow ./client/... ./cluster/... ./control ./dictionary ./evidence ./importer \
	./importer/internal/fix ./importer/internal/importer ./importer/internal/source ./internal/base/disk \
	./internal/format/journal \
	./internal/format/syntax ./internal/host/... ./internal/base/keytable ./internal/base/parallel \
	./internal/engine/follow ./internal/remote/address ./internal/remote/framing ./internal/text/ctxio \
	./internal/text/records ./internal/engine/unique ./internal/base/wait ./partition ./query ./replay \
	./internal/base/logqueue ./report ./segment ./server/... ./store/... ./stream/... ./tier ./tier/bucket \
	./internal/export/... ./verify ./libledger/internal/abi
# Under the race detector, all of them take a quarter of an hour. race-concurrent leaves these to race-others.
RACED_LATER = ./arrow ./evidence ./importer/... ./internal/export/... ./query ./replay ./report ./server/... \
	./store/internal/... ./tier/... ./verify
RACED_FIRST = $(filter-out $(shell $(GO) list $(RACED_LATER)),$(shell $(GO) list $(CONCURRENT)))
# The programs and test helpers, which CONCURRENT does not cover. The tests of the tree only read files.
RACED_PROGRAMS = $(filter-out %/testkit/tidy,$(shell $(GO) list ./cmd/... ./examples/... ./internal/testkit/...))
RACED_SECOND = $(filter-out $(RACED_FIRST),$(shell $(GO) list $(CONCURRENT))) $(RACED_PROGRAMS)
# A process under the race detector sleeps for a second at its end unless told not to.
RACE = CGO_ENABLED=1 GORACE="atexit_sleep_ms=50 $$GORACE"
RACE_QUICK = $(RACE) $(FAST) $(TIER) -race -short -timeout 30m
EMULATED = GOOS=linux GOARCH=arm64 CGO_ENABLED=0 $(FAST) $(TIER) -exec "'$(CURDIR)/.ci/qemu-arm64'"
REMOVE_OTHER_JARS = for file in java/*/target/ledger-*; do \
	case $$file in *-$$(cat VERSION)[.-]*) ;; *) rm -rf "$$file" ;; esac; done
PLATFORMS = darwin/arm64 windows/amd64 linux/386

##@ Every day
.PHONY: build exchange install demo check test test-all vet lint lint-others fix clean

build: ## bin/ledgerctl
	$(BUILD) -o bin/ ./cmd/ledgerctl

exchange: ## bin/exchange, which generates the sample data of the guides
	$(BUILD) -o bin/ ./examples/exchange

install: install-ledgerctl ## ledgerctl and, on Linux, the C library, below PREFIX=/usr/local, or DESTDIR and PREFIX
	@if [ "$$($(GO) env GOOS)" != linux ]; then \
		echo "ledgerctl is installed. The library for C, C++ and Rust exists only for Linux."; \
	elif ! $(MAKE) -C libledger install DESTDIR= PREFIX='$(INSTALL_DIR)'; then \
		echo "ledgerctl is installed, but not the library for C, C++ and Rust: see the error above." \
			"make install-ledgerctl leaves the library out, and needs no C compiler." >&2; \
		exit 1; \
	fi

demo: ## an exchange's day: journal, match, kill -9, recover, report, verify
	@.ci/demo-data renew '$(DEMO)' orders fills trades quotes executions snapshots acks flow
	@.ci/demo-data renew '$(DEMO)-retention' fills
	@echo "== Compiling the engine and examples/exchange. The first time, this takes a minute on two cores."
	@$(BUILD) -o bin/ ./examples/exchange
	@echo "== A trading day begins. The process is killed (SIGKILL) after $(KILL) acknowledged orders."
	@bin/exchange $(FLAGS) --kill-after $(KILL) || true
	@echo "== It restarts, recovers, checks every acknowledged order, and finishes the day."
	@bin/exchange $(FLAGS)
	@echo "== Compiling ledgerctl, with its server, Arrow, Parquet and S3. The first time, over a minute more."
	@$(MAKE) -s --no-print-directory build
	@echo "== The same streams from the command line."
	bin/ledgerctl tail $(DEMO)/fills --lines 3 --format table
	bin/ledgerctl query $(DEMO)/fills --select 'count(), sum(qty), vwap(px,qty)' --by sym --format table
	@$(if $(INPUT),,echo "== The order book.")
	bin/ledgerctl book $(DEMO)/orders --levels 1 --format table
	@echo "== The first five of the orders that are still open."
	bin/ledgerctl orders $(DEMO)/orders $(DEMO)/fills --open --limit 5 --format table
	@echo "== Retention, on a copy: it drops whole segments and records which ones."
	bin/ledgerctl backup $(DEMO)/fills $(DEMO)-retention/fills --quiet
	bin/ledgerctl retain $(DEMO)-retention/fills --keep-records 10000 --yes --format table | sed -n '1,4p'
	bin/ledgerctl query $(DEMO)-retention/fills --select 'count(), min(seq)' --format table
	bin/ledgerctl verify $(DEMO)/orders $(DEMO)/fills $(DEMO)/trades $(DEMO)/quotes $(DEMO)-retention/fills --format table
	@echo "== A broker's FIX log, and an order with a replacement, a bust and a correction."
	bin/ledgerctl import $(DEMO)/executions examples/fix/broker.log --quiet > /dev/null
	bin/ledgerctl lifecycle $(DEMO)/executions DESK-1 --history --format table
	@echo "== From now on, the open orders and the book outlive retention, as the positions do by default."
	bin/ledgerctl orders $(DEMO)/orders $(DEMO)/fills --open --keep --quiet > /dev/null
	bin/ledgerctl book $(DEMO)/orders --keep --quiet > /dev/null
	@echo "== The day in a browser: run bin/ledgerctl serve $(DEMO), and search for DESK-1."

check: ## format, vet, lint and short tier for what differs from BASE=commit, and its importers; needs git and python3
	GO='$(GO)' MAKE='$(MAKE_COMMAND)' .ci/check $(BASE)

test: ## the short tier of tests; PKG=./stream RUN=TestName for a part
	$(FAST) $(TIER) -short -timeout 20m $(ALL)

test-all: ## the full tier, with temporary files in memory if there is room; TMPDIR=dir chooses the place
	$(FAST) $(TIER) $(PQARROW) -timeout 20m $(ALL)

vet: ## vet and gofmt
	$(GO) vet $(PQARROW) ./...
	$(GO) vet -tags faultfs ./internal/testkit/faults/...
	$(GO) vet -tags compat ./cmd/ledgerctl/internal/compat
	@test -z "$$(gofmt -l $(SOURCES))" || { gofmt -l $(SOURCES); echo "gofmt would change these"; exit 1; }

lint: $(GOLANGCI_LINT) ## go fix and golangci-lint on the files added after LINT_BASE, in every module; needs git and python3
	.ci/lint $(LINT_BASE) usual $(GOLANGCI_LINT)

lint-others: $(GOLANGCI_LINT) ## golangci-lint on those of them that only other systems, processors or tags compile
	.ci/lint $(LINT_BASE) others $(GOLANGCI_LINT)

fix: ## apply go fix to the same files; needs git and python3
	LINT_FIX=1 .ci/lint $(LINT_BASE) usual

$(CURDIR)/bin/lint-$(LINT_VERSION)/golangci-lint:
	GOBIN=$(@D) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINT_VERSION)

clean: ## remove what the targets have built, and the demos' data; your own journals stay
	rm -rf $(addprefix bin/,$(BUILT)) dist java/*/target
	.ci/demo-data remove '$(DEMO)' '$(DEMO)-retention' data/cluster data/tier data/soak
	@rmdir bin data 2>/dev/null || true

##@ More demos
.PHONY: demo-cluster demo-tier demo-archive

demo-cluster: ## an exchange on three processes: the leader is killed twice
	@.ci/demo-data renew data/cluster nodes
	$(GO) run ./examples/failover --dir data/cluster/nodes

demo-tier: ## a day in a bucket: upload, drop here, read over both, lose the machine, restore, verify; BUCKET=URL
	@.ci/demo-data renew data/tier archive disk day before.csv
	@mkdir data/tier/archive data/tier/disk
	@$(BUILD) -o bin/ ./examples/exchange ./cmd/ledgerctl
	@echo "== An exchange's day, of which nothing is dropped."
	bin/exchange --dir data/tier/day --keep 0 --quiet && mv data/tier/day/fills data/tier/disk/
	@echo "== Sealed segments go to the bucket."
	bin/ledgerctl seal data/tier/disk/fills --quiet
	bin/ledgerctl tier set data/tier/disk/fills $(or $(BUCKET),file://$(CURDIR)/data/tier/archive)
	bin/ledgerctl tier upload data/tier/disk/fills
	bin/ledgerctl candles data/tier/disk/fills --every 1h --format csv > data/tier/before.csv
	@echo "== Retention drops them from the disk; the query reads both places."
	bin/ledgerctl retain data/tier/disk/fills --keep-records 1 --yes --format csv | tail -n 3
	bin/ledgerctl candles data/tier/disk/fills --every 1h --format csv | cmp - data/tier/before.csv
	@echo "== The machine is lost. Another one has the bucket's URL only."
	rm -rf data/tier/disk
	bin/ledgerctl tier restore $(or $(BUCKET),file://$(CURDIR)/data/tier/archive) data/tier/disk
	bin/ledgerctl verify data/tier/disk/fills
	bin/ledgerctl candles data/tier/disk/fills --every 1h --format csv | cmp - data/tier/before.csv
	@echo "== The same candles, from the first record to the last."

demo-archive: ## a journal's life on a cluster and MinIO, checked with DuckDB and Spark; needs minio, duckdb, pyspark
	LEDGER_SPARK_PYTHON=$(SPARK_PYTHON) $(TEST) ./cmd/ledgerctl -v -run '^TestLifeOfAJournal$$' -life

##@ Other programs and packages
.PHONY: install-ledgerctl libledger jar kafka-plugin kafka-programs iceberg dropcopy

install-ledgerctl: build ## install only ledgerctl, which needs no C compiler
	umask 022 && mkdir -p '$(INSTALL_DIR)/bin'
	install -m 755 "bin/ledgerctl$$($(GO) env GOEXE)" '$(INSTALL_DIR)/bin/'

libledger: ## the library for C, C++ and Rust, in bin/libledger; needs Linux with glibc, and GCC 16
	$(MAKE) -C libledger

# Scripts find the jars and the archive by patterns, so those of another version must go.
jar: ## the Java client, in java/client/target; needs MAVEN
	@$(REMOVE_OTHER_JARS)
	$(MAVEN) -q -f java/pom.xml -pl client -Dmaven.test.skip package

kafka-plugin: ## the same, and the archive for Kafka Connect in java/kafka/target
	@$(REMOVE_OTHER_JARS)
	$(MAVEN) -q -f java/pom.xml -pl client,kafka -Dmaven.test.skip package

kafka-programs: build kafka-plugin ## ledgerctl, and in bin/kafka the jars of a broker and a worker from Maven Central
	rm -rf bin/kafka
	$(MAVEN) -q -f internal/testkit/rig dependency:copy-dependencies -DoutputDirectory=$(CURDIR)/bin/kafka

iceberg: ## bin/ledger-iceberg, which keeps Iceberg tables of tiered streams
	cd tier/iceberg && CGO_ENABLED=0 $(GO) build -o ../../bin/ ./ledger-iceberg

dropcopy: ## bin/ledger-dropcopy, which receives a live FIX drop copy
	cd importer/dropcopy && CGO_ENABLED=0 $(GO) build -o ../../bin/ ./ledger-dropcopy

##@ The source and the manual
.PHONY: help docs site tidy lint-scripts cross cross-quick

help: ## list the targets
	@awk -F ':.*## ' '/^##@ / { print gap substr($$0, 5) ":"; gap = "\n" } \
		/^[a-z0-9-]+:.*## / { printf "  %-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

docs: ## regenerate docs/reference/cli.md from the help of ledgerctl
	$(TEST) ./cmd/ledgerctl/internal/cli -run '^TestReference$$' -update-reference

site: bin/.site-tools/installed ## the manual as a web site, in bin/site; needs PYTHON, and installs Zensical with pip
	$(PYTHON) -B .ci/site_pages.py bin/.site-pages
	cd bin/.site-pages && ../.site-tools/bin/zensical build --strict
	rm -rf bin/site && mv bin/.site-pages/site bin/site
	@echo "To read it, run: $(PYTHON) -m http.server --bind 127.0.0.1 --directory bin/site"

# The dot keeps the tests of the tree out of these packages.
bin/.site-tools/installed: .ci/site-requirements.txt
	$(PYTHON) -m venv --clear $(@D)
	$(@D)/bin/python -m pip install --quiet --disable-pip-version-check --no-compile --requirement $<
	touch $@

tidy: ## the rules for the tree: layers, lengths, links and doc comments
	$(TEST) ./internal/testkit/tidy

lint-scripts: ## lint the Python and JavaScript added after LINT_BASE; needs git, ruff, mypy and npm
	.ci/lint-scripts $(LINT_BASE)

cross: ## vet, tests included, for other systems and machines
	for p in $(PLATFORMS); do GOOS=$${p%/*} GOARCH=$${p#*/} $(GO) vet ./... || exit 1; done

cross-quick: ## tidy, and only type-check for them, and the other modules for Linux, which compiles nothing
	$(TEST) ./internal/testkit/tidy -platforms '$(PLATFORMS)' -modules 'bench importer/dropcopy tier/iceberg'

##@ Longer tests, and the race detector
.PHONY: test-long test-invariants stress fuzz race race-quick race-concurrent race-others

test-long: ## the long tier: the full tier with more seeds and cases
	LEDGER_LONG_TESTS=1 $(FAST) $(TIER) $(PQARROW) -timeout 30m $(ALL)

test-invariants: ## the core's short tier, with the checks of stale batches that other builds omit
	$(FAST) $(TIER) -short -tags invariants -timeout 20m $(or $(PKG),$(CORE))

stress: ## the short tier ROUNDS=10 times, beside a busy loop for each core; TARGET=test-all for another tier
	.ci/stress $(or $(ROUNDS),10) $(or $(TARGET),test)

fuzz: ## every fuzz target for a while: TIME=10s each
	@for p in $$($(GO) list ./...); do for f in $$($(GO) test $(PQARROW) -list '^Fuzz' $$p | grep ^Fuzz); do \
		echo "$$p $$f"; \
		$(GO) test $(PQARROW) -run '^$$' -fuzz "^$$f$$" -fuzztime $(or $(TIME),10s) -fuzzminimizetime 100x $$p || exit 1; \
		done; done

race: ## the long tier under the race detector
	LEDGER_LONG_TESTS=1 $(RACE) $(TIER) $(PQARROW) -race -timeout 30m $(ALL)

race-quick: ## the short tier and every concurrent test under the race detector
	$(RACE_QUICK) $(ALL)

race-concurrent: ## the part of race-quick that is in the engine, store, client and cluster
	$(RACE_QUICK) $(or $(PKG),$(RACED_FIRST))

race-others: ## the other packages that start goroutines: the server, queries, imports, buckets and programs
	$(RACE_QUICK) $(or $(PKG),$(RACED_SECOND))

##@ Tests on other platforms
.PHONY: test-portable test-windows test-32 test-32-quick test-arm64 test-arm64-quick

test-portable: ## test-invariants with the code of macOS in place of Linux's own, and a Mac's long TMPDIR
	$(FAST) .ci/long-tmpdir $(TIER) -short -tags invariants,portable -timeout 20m $(or $(PKG),$(CORE) ./control ./store/internal/restart)

test-windows: ## the core's short tier as Windows programs; needs Debian's wine, wine64 and binutils-mingw-w64-x86-64
	$(FAST) .ci/wine $(TIER) -short -exec wine -timeout 30m $(or $(PKG),$(CORE))

test-32: ## the long tier as 32-bit programs; needs Linux on x86
	LEDGER_LONG_TESTS=1 GOARCH=386 CGO_ENABLED=0 $(TIER) $(PQARROW) -timeout 20m $(ALL)

test-32-quick: ## the same for the short tier of the core and the encodings, on disk
	GOARCH=386 CGO_ENABLED=0 $(TIER) -short -timeout 20m $(or $(PKG),$(CORE) $(ENCODINGS))

test-arm64: ## the core's tests as arm64 programs; needs Linux and qemu-user
	$(EMULATED) -timeout 60m $(or $(PKG),$(CORE))

test-arm64-quick: ## the same for the short tier of the assembly and of the code that calls it
	$(EMULATED) -short -timeout 20m $(or $(PKG),./internal/base/kernel ./internal/base/packed ./segment ./query)

##@ Tests of clients and other parts
.PHONY: test-python test-java test-java-maven test-kafka test-libledger test-web test-s3 test-spark test-iceberg
.PHONY: test-monitoring test-drills test-dropcopy race-dropcopy test-generators test-bench interop
.PHONY: test-libledger-packaged

test-python: ## the Python package against real servers; .ci/install lists what PYTHON needs
	PYTHON=$(PYTHON) $(TEST) -v ./python

test-java: test-java-maven ## test-java-maven, and the conformance suite with the Java client
	$(FAST) $(TEST) -parallel $(PARALLEL) ./internal/testkit/clients -client java

# Maven would not lint classes that an earlier build has compiled.
test-java-maven: build ## lint, test and install java/ with MAVEN, then run its example and guide outside the clone
	rm -rf java/*/target bench/peers/java/target
	LEDGERCTL=$(CURDIR)/bin/ledgerctl $(MAVEN) -f java/pom.xml -Plint install
	$(FAST) $(TEST) ./examples/java -maven '$(MAVEN)'

test-kafka: kafka-programs ## the Kafka plugin in real workers, under ROUNDS=1 of each fault; ARGS=-lobster: a real day
	$(FAST) $(TEST) -v -timeout 40m ./internal/testkit/kafka -rounds $(or $(ROUNDS),1) $(ARGS)

test-drills: build libledger dropcopy ## programs under each procedure or ONLY some, AT=server|cluster; SEEDS=3 mixtures
	test -x bin/ledgerctl-$(RELEASE) || .ci/compat $(RELEASE) ledgerctl
	test -d bin/kafka || $(MAKE) kafka-programs
	.ci/build-drills
	$(FAST) $(TEST) -timeout 40m ./internal/testkit/clients -run "TestDrills/($(AT))/($(ONLY))" -drills $(CURDIR)/bin \
		-drill-release ledgerctl-$(RELEASE) -drill-seeds $(or $(SEEDS),3) $(ARGS)

test-monitoring: build ## the dashboard and the alerts, on a server and a cluster; needs prometheus
	$(FAST) $(TEST) ./internal/testkit/monitoring -ledgerctl $(CURDIR)/bin/ledgerctl $(ARGS)

test-libledger: ## libledger under sanitizers, and its conformance; uses g++, pkg-config, cmake and cargo
	rm -rf bin/installed && $(MAKE) install PREFIX=bin/installed
	LIBLEDGER=$(CURDIR)/bin/installed $(FAST) $(TIER) -timeout 30m ./libledger $(ARGS)

# Debian and Ubuntu's dpkg-buildflags and Fedora's %build_cflags, without the latter's spec files.
PACKAGED_CFLAGS = -O2 -g -flto=auto -ffat-lto-objects -fexceptions -fasynchronous-unwind-tables \
	-fno-omit-frame-pointer -fstack-protector-strong -fstack-clash-protection -Wformat -Werror=format-security \
	-Wp,-U_FORTIFY_SOURCE,-D_FORTIFY_SOURCE=3 $(if $(filter x86_64,$(shell uname -m)),-fcf-protection)
PACKAGED_LDFLAGS = -flto=auto -ffat-lto-objects -Wl,-z,relro -Wl,-z,now -Wl,--as-needed -Wl,-Bsymbolic-functions
test-libledger-packaged: ## libledger's tests in C, built with the flags of Linux distributions; needs gcc
	rm -rf bin/packaged
	CFLAGS='$(PACKAGED_CFLAGS)' CGO_CFLAGS='$(PACKAGED_CFLAGS)' LDFLAGS='$(PACKAGED_LDFLAGS)' \
		CGO_LDFLAGS='$(PACKAGED_LDFLAGS)' $(MAKE) -C libledger OUT='$(CURDIR)/bin/packaged'
	LIBLEDGER=$(CURDIR)/bin/packaged $(FAST) $(TEST) ./libledger -run 'TestCalls|TestGuest|TestSignals|TestHosts'

AXE ?= $(CURDIR)/bin/axe/package/axe.min.js
test-web: $(AXE) ## the web view in Chromium, checked by axe-core from npm unless AXE=; SHOTS=dir keeps screenshots
	@$(if $(SHOTS),mkdir -p $(SHOTS))
	AXE_CORE=$(AXE) LEDGER_SHOTS=$(abspath $(SHOTS)) $(FAST) $(TEST) -tags browser -timeout 15m ./server/web

$(CURDIR)/bin/axe/package/axe.min.js:
	mkdir -p bin/axe && cd bin/axe && npm pack --silent axe-core@4.14.2 && tar xzf axe-core-4.14.2.tgz package/axe.min.js

test-s3: ## buckets on versitygw, a real S3 server, which is built first: some minutes
	@test -x bin/versitygw || GOBIN=$(CURDIR)/bin $(GO) install github.com/versity/versitygw/cmd/versitygw@v1.12.0
	LEDGER_VERSITYGW=$(CURDIR)/bin/versitygw $(TEST) ./tier/bucket

test-spark: ## Spark reads exports and archived tables; needs Java, and pyspark in SPARK_PYTHON
	LEDGER_SPARK_PYTHON=$(SPARK_PYTHON) $(TEST) ./internal/export/tables

test-iceberg: ## ledger-iceberg, a module of its own; its tests ask DuckDB, too, if it is on the PATH
	cd tier/iceberg && CGO_ENABLED=0 $(GO) vet ./... && CGO_ENABLED=0 $(TIER) $(ALL)

test-dropcopy: ## ledger-dropcopy, a module of its own; the tests of sessions need g++ and libquickfix-dev
	cd importer/dropcopy && $(GO) vet ./... && $(TIER) $(ALL)

race-dropcopy: ## the short tier and the sessions of the drop copy under the race detector
	cd importer/dropcopy && $(RACE) $(TIER) -race -short $(ALL)

test-generators: ## the assembly is what its generators write
	for module in internal/base/*/gen; do (cd $$module && $(TEST) ./...) || exit 1; done

test-bench: ## the benchmarks build, and Ledger and its peers give equal results
	cd bench && CGO_ENABLED=0 $(TIER) $(ALL)

interop: ## DuckDB, Polars and Arrow's JavaScript read what is written: needs a C compiler and npm
	cd bench && $(TEST) -tags duckdb,duckdb_arrow ./interop
	npm install --prefix bench/interop --no-package-lock && cd bench && $(TEST) -tags node ./interop

##@ Faults
.PHONY: crash faults faults-sample cluster-faults cluster-sim soak mutants mutants-changed mutants-rotating
.PHONY: mutants-java mutants-values

crash: ## a long run of crash images: RUNS lives for each mode from SEED
	$(TEST) ./stream -run 'TestCrashImages|TestPowerCutsAroundACleanClose' -timeout 0 -crash.runs $(or $(RUNS),200) -crash.seed $(or $(SEED),1)

faults: ## the fault campaign on real disks: needs root, loop devices and strace, and says what it skips
	$(TEST) -tags faultfs ./internal/testkit/faults/... -skip '^TestCluster' -timeout 0 -v -faults.full

faults-sample: ## the campaign's quickest runs, a minute or so; lists what it skips
	$(TEST) -tags faultfs -timeout 20m -skip '^TestCluster' -run "$$(sed -n 's/^func \(Test[A-Za-z]*\).*/^\1$$/p' \
		internal/testkit/faults/*_faultfs_test.go | paste -sd '|' -)" ./internal/testkit/faults

cluster-faults: ## real clusters under network and disk faults: a sample, or all with FULL=1; needs root
	$(TEST) -tags faultfs ./internal/testkit/faults -run '^TestCluster' -timeout 0 -v \
		$(if $(FULL),-faults.full) $(ARGS)

cluster-sim: ## a long run of simulated clusters: RUNS histories from SEED
	$(TEST) ./cluster/internal/sim -timeout 0 -v -sim.runs $(or $(RUNS),1000) -sim.seed $(or $(SEED),1)

soak: ## the four programs of examples/desk for TIME=1h, killed at random and checked; prints what they used
	@.ci/demo-data renew data/soak desk
	@$(BUILD) -o bin/ ./examples/desk
	bin/desk soak data/soak/desk $(or $(TIME),1h)
	@.ci/demo-data remove data/soak

mutants: ## plant known faults, one at a time, and see each found by its test: ONLY=regexp of files and tests
	$(TEST) ./internal/testkit/mutants -timeout 0 -v -plant "$(or $(ONLY),.)"

mutants-changed: ## the same for the faults in files changed since MUTANTS_BASE; needs git
	$(TEST) ./internal/testkit/mutants -timeout 0 -v -plant.changed $(MUTANTS_BASE)

mutants-rotating: ## the same for the 30 faults that are due at TURN, and at most 5 of changed files; needs git
	$(TEST) ./internal/testkit/mutants -timeout 0 -v -plant.turn $(TURN) \
		-plant.changed "$(MUTANTS_BASE)"

mutants-values: ## plant a difference in each client, and see the table of values find it; needs MAVEN and pyarrow
	MAVEN='$(MAVEN)' $(FAST) $(TEST) ./internal/testkit/clients -run TestPlantedValues -v -plant

mutants-java: ## plant faults in the Java client, and see each found by the conformance suite; needs a JDK
	$(FAST) $(TEST) ./internal/testkit/clients -run TestPlantedJava -v -plant

##@ Benchmarks
.PHONY: bench bench-full bench-record bench-queries bench-sql bench-day bench-stalls bench-clients bench-libledger bench-kafka
.PHONY: bench-release bench-everyday bench-drops

bench: ## Ledger, its peers and the machine's limits, a few minutes
	cd bench && CGO_ENABLED=0 $(GO) run .

bench-full: ## the same with all peers, DuckDB among them, and more rounds
	cd bench && CGO_ENABLED=0 $(GO) run . --full && $(GO) run -tags duckdb . --full

bench-record: ## the run that docs/internals/performance.md reports; needs an idle machine and PYTHON
	PYTHON=$(PYTHON) bench/record $(ARGS)

bench-queries: ## the same queries on Ledger, DuckDB and Polars; needs Linux and PYTHON; ARGS=--help lists the flags
	CGO_ENABLED=0 $(GO) build -o bin/ ./cmd/ledgerctl ./cmd/ledgerctl/internal/querydriver
	$(PYTHON) -B -m unittest discover -q -s bench/queries
	$(PYTHON) -B bench/queries/run.py $(ARGS)

bench-everyday: build ## a trader's 23 questions on growing journals against DuckDB; needs what bench-queries does
	$(PYTHON) -B bench/queries/everyday.py $(ARGS)

bench-drops: build ## a drop, and the queries after it, on ten million reports; needs what bench-queries does
	$(PYTHON) -B bench/queries/drops.py $(ARGS)

bench-release: ## the queries and appends against RELEASE, marked if a tenth slower; needs git and PYTHON
	CGO_ENABLED=0 $(GO) build -o bin/ ./cmd/ledgerctl ./cmd/ledgerctl/internal/querydriver
	mkdir -p bin/.releases/$(RELEASE) && git archive $(RELEASE) | tar -x -C bin/.releases/$(RELEASE)
	CGO_ENABLED=0 $(GO) -C bin/.releases/$(RELEASE) build -o bin/ ./cmd/ledgerctl ./cmd/ledgerctl/internal/querydriver
	$(PYTHON) -B bench/queries/release.py bin/.releases/$(RELEASE)/bin $(ARGS)
	cd bench && CGO_ENABLED=0 $(GO) run ./awaited -against $(RELEASE)

bench-sql: ## the Python client against exports, SQLite and DuckDB; needs Linux, and duckdb, pandas, polars and pyarrow in PYTHON
	CGO_ENABLED=0 $(GO) build -o bin/ ./cmd/ledgerctl
	$(PYTHON) -B bench/sql/ratios.py $(ARGS)
	$(PYTHON) -B bench/sql/appends.py
	$(PYTHON) -B bench/sql/client.py

bench-day: build ## a queue's trading day; ARGS=-help lists the flags, of which -lag needs make jar
	cd bench && CGO_ENABLED=0 $(GO) run ./day -python $(PYTHON) -jar '../java/client/target/*' $(ARGS)

bench-stalls: build ## the slowest synced appends, against a baseline and Pebble; ARGS=-help lists the flags
	cd bench && CGO_ENABLED=0 $(GO) run ./stalls $(ARGS)

bench-clients: jar ## the Java client against Go's; ARGS=-help lists the flags
	cd bench && CGO_ENABLED=0 $(GO) run ./clients -jar $$(ls ../java/client/target/ledger-client-*[0-9].jar) $(ARGS)

bench-libledger: libledger ## appends and a following reader in C against package stream; ARGS=-help lists the flags
	$(CC) -std=c23 -O2 -Wall -Wextra -Werror -pthread -o bin/libledger/load bench/libledger/c/load.c -Ibin/libledger/include \
		-Lbin/libledger/lib -lledger -Wl,-rpath,$(CURDIR)/bin/libledger/lib
	cd bench && CGO_ENABLED=0 $(GO) run ./libledger -c ../bin/libledger/load $(ARGS)

bench-kafka: kafka-programs ## the Kafka sink against one that discards its messages; ARGS=-help lists the flags
	cd bench && CGO_ENABLED=0 $(GO) run ./kafka $(ARGS)

##@ Releases
.PHONY: version compat dist test-dist test-dist-quick

version: ## write the number in the file VERSION to the packages and pages that repeat it
	$(TEST) ./internal/testkit/tidy -run '^TestVersionCopies$$' -update-version

compat: ## run the programs of RELEASE with ours; ONLY=CHECK for a part; see docs/internals/releasing.md
	PYTHON=$(PYTHON) .ci/compat $(RELEASE) $(ONLY)

# Builds run in turn, because parallel ones would compile the same packages twice.
dist: ## archives for six systems, in dist/; DIST_PLATFORM=linux/amd64 for one; needs MAVEN
	sed '$(if $(DIST_PLATFORM),$(ONE_PLATFORM))' $(DIST_CONFIG) | LEDGER_VERSION=$$(cat VERSION) \
		$(GORELEASER) release --config - --snapshot --clean --parallelism 1 --skip=$(DIST_SKIP)

test-dist: ## the version and licences of an archive and the image, and installing from a git URL; tests HEAD
	PYTHON=$(PYTHON) .ci/dist-test

test-dist-quick: ## the same in this directory, with the packages that were compiled for the tests
	PYTHON=$(PYTHON) .ci/dist-test quick
