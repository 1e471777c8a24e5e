# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
version: "2"
run:
  timeout: 10m
  tests: true
linters:
  default: none
  enable:
    - staticcheck
    - govet
    - revive
    - errorlint
    - errcheck
    - ineffassign
    - unused
    - depguard
    - forbidigo
    - sloglint
    - funlen
    - modernize
  settings:
    funlen:
      lines: 80
      statements: -1
      ignore-comments: true
    sloglint:
      static-msg: true
      msg-style: lowercased
      key-naming-case: snake
      no-global: all
    errorlint:
      errorf: true
      asserts: true
      comparison: true
    errcheck:
      # What is printed for a person has nobody to report its failure to.
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    staticcheck:
      # ST1005: user-facing errors have the words of the classic tools.
      # QF: quick fixes are a matter of taste.
      checks: ["all", "-ST1000", "-ST1003", "-ST1005", "-ST1016", "-ST1020", "-ST1021", "-ST1022", "-QF*"]
    revive:
      severity: error
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: increment-decrement
        - name: indent-error-flow
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
    depguard:
      rules:
        grpc:
          list-mode: lax
          files:
            - "!**/server/**/*.go"
            - "!**/server/*.go"
            - "!**/client/*.go"
            - "!**/internal/ipc/**"
            - "!**/proto/**/*.go"
          deny:
            - pkg: google.golang.org/grpc
              desc: gRPC stops at server/, client/ and internal/ipc
            - pkg: google.golang.org/protobuf
              desc: protobuf stops at server/, client/ and internal/ipc
        everywhere:
          list-mode: lax
          deny:
            - pkg: github.com/stretchr/testify
              desc: use testing and go-cmp
            - pkg: log$
              desc: use log/slog, injected
            - pkg: io/ioutil
              desc: use os and io
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|NewTicker|NewTimer)$
          msg: a core gets time passed in; a shell takes it from internal/clock
        - pattern: ^(rand|rand/v2)\.(Int|Intn|IntN|Int63|Uint32|Uint64|Float64|Perm|Shuffle|N|Seed)$
          pkg: ^math/rand(/v2)?$
          msg: a core gets its seed passed in
        - pattern: ^slog\.(Default|SetDefault|Debug|Info|Warn|Error)$
          msg: loggers are injected
  exclusions:
    generated: strict
    rules:
      # Tests: tables are long, errors of cleaning up say nothing.
      - path: _test\.go$
        linters: [funlen, errcheck, sloglint]
      - path: _test\.go$
        linters: [forbidigo]
        text: time\.(Now|Since|Until|After|AfterFunc|NewTimer|NewTicker)
      # Closing what was only read loses nothing; files that are written go
      # through internal/atomicfile, which looks.
      - linters: [errcheck]
        text: \.Close. is not checked
      # The clock and randomness rules bind the cores, those that internal/arch
      # lists; slog's are for all.
      - path-except: ^(messaging/(totem|wire|cpg|quorum)|cib/(document|patch|rule|model|xpath|acl)|transition/(graph|machine)|pengine/(sched|status|digest|model)|crmd/(election|fsa|join|history|fencing)|lrmd/queue)/[^/]+\.go$
        linters: [forbidigo]
        text: (time|rand)\.
formatters:
  enable:
    - gofumpt
  exclusions:
    generated: strict
