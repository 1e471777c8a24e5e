# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later

SHELL   := /bin/sh
GO      ?= go
DESTDIR ?=
PREFIX  ?= /usr

# A test that takes longer than this hangs.
TEST_TIMEOUT ?= 35m

# Programs, tests and the linter share what is compiled if all are built alike.
export CGO_ENABLED := 0
# gRPC's trace page uses templates, for whose sake the linker would keep every method.
export GOFLAGS     := -trimpath -buildvcs=false -tags=grpcnotrace $(GOFLAGS)

BIN     := bin
# Tools are pinned in their own module; each is built once into bin/tools.
TOOLS   := $(BIN)/tools
TOOL_PACKAGES := github.com/bufbuild/buf/cmd/buf \
	github.com/golangci/golangci-lint/v2/cmd/golangci-lint \
	google.golang.org/protobuf/cmd/protoc-gen-go \
	google.golang.org/grpc/cmd/protoc-gen-go-grpc \
	mvdan.cc/gofumpt
# Which commit was built, also where another user owns the clone.
COMMIT  := $(shell git -c safe.directory='*' describe --always --abbrev=7 --dirty --exclude='*' 2>/dev/null)
TAG     := $(shell git -c safe.directory='*' describe --tags --abbrev=0 --match='v[0-9]*' 2>/dev/null)
LDFLAGS := -s -w

.PHONY: all build install uninstall deb docs demo test test-full soak check bench fuzz generate verify clean tools vuln

all: build

build: $(BIN)/THIRD-PARTY
	$(GO) build -ldflags '$(LDFLAGS) -X github.com/quorate/quorate/cli.Commit=$(COMMIT) -X github.com/quorate/quorate/cli.Tag=$(TAG)' -o $(BIN)/ ./cmd/...

# What the licences of the modules ask for beside the programs.
$(BIN)/THIRD-PARTY: go.mod go.sum dist/notices.sh
	@case $$(cd / && $(GO) env GOVERSION) in go1.?|go1.?.*|go1.1?*|go1.20*) \
	  echo "Quorate needs Go $$(sed -n 's/^go //p' go.mod); $(GO) is $$(cd / && $(GO) env GOVERSION). Get it from https://go.dev/dl"; exit 1 ;; esac
	@mkdir -p $(BIN)
	@GO='$(GO)' dist/notices.sh >$@.new && mv $@.new $@

# install puts a built tree under DESTDIR; see docs/operations/install.md.
install: build
	DESTDIR='$(DESTDIR)' PREFIX='$(PREFIX)' dist/install.sh

# deb makes Debian packages in bin/deb; see docs/operations/install.md.
deb: build
	dist/deb/build.sh $(BIN)/deb

uninstall:
	DESTDIR='$(DESTDIR)' PREFIX='$(PREFIX)' dist/install.sh remove

# demo starts three nodes on this machine; KEEP=1 leaves them running.
demo: build
	@test/demo/demo.sh

# test runs the quick tier: packages and simulations, then, with the machine to
# themselves, real daemons on several nodes: never from the cache, which does not
# know of the programs that they build.
test:
	$(GO) test -vet=off -timeout $(TEST_TIMEOUT) $$($(GO) list ./... | grep -v -e /test/e2e -e '/test/faults$$')
	$(GO) test -vet=off -count=1 -p 1 -timeout $(TEST_TIMEOUT) ./test/e2e/... ./test/faults

# test-full runs the longer suites, or those that SUITE names. A failed suite does not
# keep the others from running. All but simulation, fencing and mutants need root.
SUITE ?= upgrade watchdog safety simulation fencing mutants soak
LONG_TEST = $(GO) test -vet=off -count=1 -timeout 4h
test-full:
	@$(MAKE) --no-print-directory -j1 -k $(addprefix suite-,$(SUITE))

.PHONY: suite-upgrade suite-watchdog suite-safety suite-simulation suite-fencing suite-mutants suite-soak
suite-upgrade:
	QUORATE_UPGRADE_FROM=all $(LONG_TEST) -v ./test/e2e -run TestUpgrade
suite-watchdog:
	E2E_WATCHDOG=1 $(LONG_TEST) -v ./test/e2e -run 'Watchdog|SBD|SafeMode'
UNIT_SAFETY_TESTS = \
	TestMoveSurvivesRestartsOfBothExecutors TestSlowMonitorsDoNotTimeEachOtherOut \
	TestShutdownWithHealthyUnitsCausesNoFencing TestMachineShutdownKeepsTheOrderOfUnits \
	TestUnitRunsOnceIfItsStopCommandIsSkipped TestUnitWithoutMainProcessRunsOnceIfItsStopFails \
	TestSystemdStopWaitsForBoundUnits TestFailedUnitStopOutlastsExecutorRestart \
	TestStopOfReloadingUnitCausesNoFencing TestOrdinaryUnitsMoveWithoutFencing \
	TestDaemonThatSurvivesItsInitScriptCausesFencing TestHeldUnitDoesNotUseUpAnotherStopTimeout \
	TestInitScriptIsNotStoppedTwiceAtOnce TestLateUnitStopsAtPoweroff \
	TestReloadDoesNotUseUpTheStopTimeoutOfADaemon TestUnitRunsOnceIfItsFinalTeardownFails \
	TestSlowClientUnitCausesNoFencing TestPartOfInitScriptRunsOnceAtPoweroff TestDeadDaemonCausesNoFencing
suite-safety: build
	QUORATE_SAFETY='$(CURDIR)/$(BIN)' $(LONG_TEST) -v -parallel 4 ./test/e2e/safety
	QUORATE_SAFETY='$(CURDIR)/$(BIN)' $(LONG_TEST) -v ./test/e2e -run "$$(echo $(UNIT_SAFETY_TESTS) | tr ' ' '|')"
suite-simulation:
	$(LONG_TEST) ./crmd/core -run Random -sim.seeds=2400
	$(LONG_TEST) ./test/internal/stack -run RandomScenarios -seeds 5000
	$(LONG_TEST) ./test/internal/stack -run RandomRoutine -seeds 500
suite-fencing:
	$(LONG_TEST) ./test/internal/stack -run RandomFencing -seeds 5000
suite-mutants:
	QUORATE_SIM_MUTANTS=1 $(LONG_TEST) ./crmd/core ./test/sim ./test/internal/stack -run Mutants
suite-soak:
	$(MAKE) --no-print-directory soak PROVE=1
	$(MAKE) --no-print-directory soak MINUTES=5

# soak runs random faults on booted nodes; it needs root. SCRIPT='...' replays printed
# rounds, and PROVE=1 shows that the checks can fail.
SEED    ?= 1
MINUTES ?= 15
OVERLAP ?= 0.6
soak:
	$(GO) test -vet=off -count=1 -v -timeout 0 ./test/internal/soak -run $(if $(PROVE),TestSabotage,TestSoak) \
	  -soak.seed=$(SEED) -soak.minutes=$(MINUTES) -soak.overlap=$(OVERLAP) -soak.script='$(SCRIPT)'

# The race detector looks at packages that start goroutines or guard against others:
# it finds nothing in pure cores, and takes minutes for them.
CONCURRENT = $$(git grep -lE '\bgo (func|[a-zA-Z_.]+\()|\.Go\(|"sync(/atomic)?"|"testing/synctest"|google.golang.org/grpc"|/conformance"' -- '*.go' ':!*.pb.go' ':!test/e2e' | \
	xargs -n1 dirname | sort -u | sed 's|^|./|')

# check is the gate of each commit: style, vet and lint (golangci-lint runs both),
# race detector, generated code. Tests that run themselves as a program need not
# wait a second at each end for late races.
check: tools
	@out=$$($(TOOLS)/gofumpt -l $$(git ls-files '*.go' | grep -v '\.pb\.go$$')); \
	  if [ -n "$$out" ]; then echo "gofumpt wants changes in:"; echo "$$out"; exit 1; fi
	$(TOOLS)/golangci-lint run ./...
	$(GO) test -vet=off ./internal/arch
	CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GO) test -vet=off -race -short -timeout $(TEST_TIMEOUT) $(CONCURRENT)
	$(MAKE) --no-print-directory verify

# bench measures; QUORATE_REAL_SIMULATE names a crm_simulate to compare with, which
# takes minutes.
bench:
	$(GO) test -run '^$$' -bench . -benchmem -timeout 60m ./...

# fuzz gives each parser and decoder a while: FUZZTIME=1m make fuzz, FUZZTIME=10000000x
# FUZZ=./messaging/totem make fuzz. Only our own code tells what is new: Go goes
# through the counters of all code that has them after each input. The settings of
# the runtime are worth a third: each input has a stack of its own, which grows.
FUZZTIME ?= 10s
FUZZ ?= ./...
fuzz:
	@set -e; bin=$$(mktemp); trap 'rm -f "$$bin"' EXIT; cache=$$($(GO) env GOCACHE)/fuzz; \
	for p in $$($(GO) list $(FUZZ)); do \
	  dir=$$($(GO) list -f '{{.Dir}}' $$p); \
	  grep -qs '^func Fuzz' $$dir/*_test.go || continue; \
	  $(GO) test -c -gcflags="$$($(GO) list -m)/...=-d=libfuzzer" -o "$$bin" $$p; \
	  for f in $$("$$bin" -test.list '^Fuzz'); do \
	    echo "$$p $$f"; \
	    (cd $$dir && GODEBUG=adaptivestackstart=1 GOGC=800 "$$bin" -test.run '^$$' -test.fuzz "^$$f$$" -test.fuzztime $(FUZZTIME) -test.fuzzminimizetime 100x -test.fuzzcachedir "$$cache/$$p"); \
	  done; \
	done

generate: tools
	PATH="$(CURDIR)/$(TOOLS):$$PATH" buf generate
	$(GO) run ./cmd/quorate man docs/man/src docs/man docs/operations

# docs writes the man pages, and all of docs/ as a static site; a broken link fails.
docs:
	$(GO) run ./cmd/quorate man docs/man/src docs/man docs/operations
	rm -rf $(BIN)/site
	$(GO) run ./internal/docsite . $(BIN)/site

# verify regenerates into a scratch folder and fails on a difference.
verify: tools
	@PATH="$(CURDIR)/$(TOOLS):$$PATH"; export PATH; buf lint && \
	  tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && \
	  buf generate -o "$$tmp" && \
	  (cd "$$tmp" && find proto -name '*.pb.go') | sort >"$$tmp/new" && \
	  git ls-files 'proto/*.pb.go' | sort >"$$tmp/old" && \
	  diff "$$tmp/old" "$$tmp/new" && \
	  while read -r f; do diff -q "$$f" "$$tmp/$$f" >/dev/null || { echo "$$f is not up to date: make generate"; exit 1; }; done <"$$tmp/new" && \
	  mkdir "$$tmp/man" "$$tmp/operations" && $(GO) run ./cmd/quorate man docs/man/src "$$tmp/man" "$$tmp/operations" && \
	  for f in man operations; do for f in "$$tmp/$$f"/*; do f=$${f#"$$tmp/"}; \
	    diff -q "$$tmp/$$f" "docs/$$f" >/dev/null || { echo "docs/$$f is not up to date: make generate"; exit 1; }; done; done

tools: $(TOOLS)/.built

$(TOOLS)/.built: tools/go.mod tools/go.sum
	@mkdir -p $(TOOLS)
	cd tools && GOBIN="$(CURDIR)/$(TOOLS)" $(GO) install $(TOOL_PACKAGES)
	@touch $@

# vuln asks the vulnerability database about what we link (exit 3: something was
# found). VULNDB names a copy where the public one is out of reach.
VULNDB ?= https://vuln.go.dev
vuln:
	@log=$$(mktemp); trap 'rm -f "$$log"' EXIT; rc=0; \
	  $(GO) tool -modfile=tools/go.mod govulncheck -db '$(VULNDB)' ./... >"$$log" 2>&1 || rc=$$?; \
	  case $$rc in 0 | 3) cat "$$log"; exit $$rc ;; esac; \
	  echo "make vuln: nothing was checked: $$(grep -v '^exit status' "$$log" | tail -n 1)"

clean:
	rm -rf $(BIN)
