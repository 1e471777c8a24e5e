# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later

SHELL   := /bin/sh
GO      ?= go
DESTDIR ?=
PREFIX  ?= /usr

# Programs, tests and the linter use the same settings, so that they share the build
# cache.
export CGO_ENABLED := 0
# The tag grpcnotrace omits gRPC's trace page. That page uses templates, which would
# prevent the linker from removing unused methods.
export GOFLAGS     := -trimpath -buildvcs=false -tags=grpcnotrace $(GOFLAGS)

# The compiler and linker are faster if they collect garbage less often. The tests themselves
# keep the default, because some of them check the use of memory.
GO_TEST = $(GO) test -vet=off -toolexec 'env GOGC=400'

BIN     := bin
# GOARCH=arm64 builds the programs and the packages in bin/arm64. Installing and packing them also
# needs the programs for this machine, which list the tools.
CROSS    := $(and $(GOARCH),$(filter-out $(shell $(GO) env GOHOSTARCH),$(GOARCH)))
PROGRAMS := $(BIN)$(addprefix /,$(CROSS))
BUILT     = GO='$(GO)' BIN='$(PROGRAMS)' HOST_BIN='$(BIN)'
# These tools are pinned in their own module. Each is built once into bin/tools.
TOOLS   := $(BIN)/tools
TOOL_PACKAGES := github.com/bufbuild/buf/cmd/buf \
	github.com/golangci/golangci-lint/v2/cmd/golangci-lint \
	golang.org/x/exp/cmd/apidiff \
	google.golang.org/grpc/cmd/protoc-gen-go-grpc \
	mvdan.cc/gofumpt
# The commit being built. safe.directory lets git read a clone that another user owns.
COMMIT  := $(shell git -c safe.directory='*' describe --always --abbrev=7 --dirty --exclude='*' 2>/dev/null)
TAG     := $(shell git -c safe.directory='*' describe --tags --abbrev=0 --match='v[0-9]*' 2>/dev/null)
LDFLAGS := -s -w

.PHONY: all build host-build install uninstall deb rpm docs demo runner test-deps test test-full test-release suites soak check bench fuzz generate verify clean tools vuln

all: build

build: $(PROGRAMS)/THIRD-PARTY
	$(GO) build -ldflags '$(LDFLAGS) -X github.com/quorate/quorate/cli.Commit=$(COMMIT) -X github.com/quorate/quorate/cli.Tag=$(TAG)' -o $(PROGRAMS)/ ./cmd/...

host-build:
	$(if $(CROSS),$(MAKE) --no-print-directory build GOARCH=,@:)

# THIRD-PARTY holds the license notices that must be distributed with the programs.
$(PROGRAMS)/THIRD-PARTY: go.mod go.sum dist/notices.sh
	@case $$(cd / && $(GO) env GOVERSION) in go1.?|go1.?.*|go1.1?*|go1.20*) \
	  echo "Quorate needs Go $$(sed -n 's/^go //p' go.mod); $(GO) is $$(cd / && $(GO) env GOVERSION). Get it from https://go.dev/dl"; exit 1 ;; esac
	@mkdir -p $(PROGRAMS)
	@GO='$(GO)' dist/notices.sh >$@.new && mv $@.new $@

# install puts a built tree under DESTDIR; see docs/operations/install.md.
install: build host-build
	$(BUILT) DESTDIR='$(DESTDIR)' PREFIX='$(PREFIX)' dist/install.sh

# deb makes Debian packages in bin/deb; see docs/operations/install.md.
# MAINTAINER='Name <address>' sets the maintainer of these and of the RPM packages.
deb: build host-build
	$(BUILT) dist/deb/build.sh $(PROGRAMS)/deb

# rpm makes RPM packages in bin/rpm.
rpm: build host-build $(TOOLS)/nfpm
	$(BUILT) NFPM='$(TOOLS)/nfpm' dist/rpm/build.sh $(PROGRAMS)/rpm

# nfpm has its own module, because it and the linter need incompatible versions of a library.
# Only make rpm builds it.
$(TOOLS)/nfpm: tools/nfpm/go.mod tools/nfpm/go.sum
	cd tools/nfpm && GOARCH= GOBIN="$(CURDIR)/$(TOOLS)" $(GO) install tool
	@touch $@

uninstall:
	DESTDIR='$(DESTDIR)' PREFIX='$(PREFIX)' dist/install.sh remove

# demo starts three nodes on this machine; KEEP=1 leaves them running.
demo: build
	@test/demo/demo.sh

# The runner chooses the tests, and gotestsum summarizes the results; see docs/testing.md.
RUNNER = $(BIN)/test/runner -go '$(GO)' -gotestsum $(TOOLS)/gotestsum -logs $(BIN)/test/logs
runner: $(TOOLS)/gotestsum
	@$(GO) build -o $(BIN)/test/runner ./test/internal/runner

$(TOOLS)/gotestsum: tools/go.mod tools/go.sum
	cd tools && GOBIN="$(CURDIR)/$(TOOLS)" $(GO) install gotest.tools/gotestsum
	@touch $@

# test-deps obtains what the tests need on this machine.
test-deps:
	@test/dependencies.sh

# test runs the quick tier.
test: test-deps build runner
	@$(RUNNER) quick

# test-full and test-release run their tiers, or the suites that SUITE names. A skipped test counts as failed.
test-full: test-deps build runner
	$(if $(SUITE),,$(RACE_TEST) $(CONCURRENT))
	@$(RUNNER) full $(SUITE)

test-release: build runner
	@test/dependencies.sh release
	@$(RUNNER) release $(SUITE)

# suites lists the suites of both tiers, or the tests of those that SUITE names.
suites: runner
	@$(RUNNER) list $(SUITE)

# soak injects random faults into a running cluster, and needs root. SCRIPT='...' replays
# the rounds that an earlier run printed. PROVE=1 sabotages the cluster to verify that the
# checks notice.
SEED    ?= 1
MINUTES ?= 15
OVERLAP ?= 0.6
TOKEN   ?= 3s
soak:
	QUORATE_TEST_TIER=full $(GO) test -vet=off -count=1 -v -timeout 0 ./test/internal/soak -run $(if $(PROVE),TestSabotage,TestSoak) \
	  -soak.seed=$(SEED) -soak.minutes=$(MINUTES) -soak.overlap=$(OVERLAP) -soak.token=$(TOKEN) -soak.script='$(SCRIPT)'

# "make check" runs the race detector on the shells of the daemons. "make test-full" runs it on every package that starts
# goroutines. It would take minutes on the pure cores and the simulations, and find nothing.
RACE = ./agents/exec ./cib/client ./cib/engine ./crmd/engine ./crmd/node ./internal/ipc ./lrmd/client \
	./lrmd/link ./lrmd/runner ./messaging/client ./messaging/native ./messaging/transport ./transition/runner
CONCURRENT = $$(git grep -lE '\bgo (func|[a-zA-Z_.]+\()|\.Go\(' -- '*.go' ':!*_test.go' ':!test' | xargs -n1 dirname | sort -u | sed 's|^|./|')
# atexit_sleep_ms=0 removes the race detector's one-second wait at exit, which slows down tests that run their own
# binary as a subprocess.
RACE_TEST = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GO_TEST) -race -p=4 -timeout 30m

# check must pass before each commit. It checks formatting, runs golangci-lint (which includes vet) and the race
# detector, verifies generated code, and compares the API with that of the latest release.
check: tools
	@out=$$($(TOOLS)/gofumpt -l $$(git ls-files '*.go' | grep -v '\.pb\.go$$')); \
	  if [ -n "$$out" ]; then echo "gofumpt wants changes in:"; echo "$$out"; exit 1; fi
	GOGC=400 GOMEMLIMIT=3GiB $(TOOLS)/golangci-lint run ./...
	$(GO_TEST) ./internal/arch
	$(RACE_TEST) $(RACE)
	$(MAKE) --no-print-directory verify
	GO='$(GO)' test/api/check.sh

# bench runs the benchmarks. To compare with Pacemaker, install it as docs/testing.md
# describes. The comparison takes minutes.
bench:
	$(GO) test -run '^$$' -bench . -benchmem -timeout 60m ./...

# fuzz runs each fuzz test for FUZZTIME, which is a duration (1m) or a count (10000000x).
# FUZZ selects the packages, as in FUZZ=./messaging/totem. Only this module is
# instrumented for coverage, because Go scans every coverage counter after each input. The
# GODEBUG and GOGC settings speed fuzzing up by about a third, because each input runs on
# a new stack that has to grow.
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

# docs generates the man pages and renders docs/ as a static site. It fails on a broken
# link.
docs:
	$(GO) run ./cmd/quorate man docs/man/src docs/man docs/operations
	rm -rf $(BIN)/site
	$(GO) run ./internal/docsite . $(BIN)/site

# verify regenerates the generated files in a temporary directory, and fails if they
# differ from those in the tree.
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

# protoc-gen-go comes from the main module, so that it matches the protobuf library that the
# programs use. The other tools can require a newer, unreleased version of that library.
$(TOOLS)/.built: tools/go.mod tools/go.sum go.mod
	@mkdir -p $(TOOLS)
	cd tools && GOBIN="$(CURDIR)/$(TOOLS)" $(GO) install $(TOOL_PACKAGES)
	GOBIN="$(CURDIR)/$(TOOLS)" $(GO) install google.golang.org/protobuf/cmd/protoc-gen-go
	@touch $@

# vuln checks the linked code for known vulnerabilities. Status 3 means that some were
# found. Set VULNDB to a mirror if the public database is unreachable.
VULNDB ?= https://vuln.go.dev
vuln:
	@log=$$(mktemp); trap 'rm -f "$$log"' EXIT; rc=0; \
	  $(GO) tool -modfile=tools/go.mod govulncheck -db '$(VULNDB)' ./... >"$$log" 2>&1 || rc=$$?; \
	  case $$rc in 0 | 3) cat "$$log"; exit $$rc ;; esac; \
	  echo "make vuln: nothing was checked: $$(grep -v '^exit status' "$$log" | tail -n 1)"

clean:
	rm -rf $(BIN)
