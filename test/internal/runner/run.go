// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// errTestsFailed means that the summary has already reported a failure.
var errTestsFailed = errors.New("tests failed")

// interruptGrace is how long "go test" may take to exit after an interrupt.
const interruptGrace = 30 * time.Second

// A runner runs the tests of one module.
type runner struct {
	goCommand string
	gotestsum string
	root      string        // the module's directory
	logDir    string        // receives the complete output of each suite, as the events of "go test -json"
	corpora   string        // the directory of the outside corpora, which need not exist
	timeout   time.Duration // The tests of a package are assumed to hang if they take longer than this.
	out       io.Writer
}

// runSuites runs the suites one after the other, even if one of them fails. allTests lists every test of the module.
func (r *runner) runSuites(ctx context.Context, suites []suite, allTests []test) error {
	testCounts := map[*testPackage]int{}
	for _, t := range allTests {
		testCounts[t.pkg]++
	}
	_, corporaErr := os.Stat(r.corpora)
	began := time.Now()
	var report strings.Builder
	var failure error
	for i, s := range suites {
		fmt.Fprintf(r.out, "\n== suite %s (%d of %d)\n", s.name, i+1, len(suites))
		suiteBegan, outcome := time.Now(), "passed"
		if s.needsCorpora && corporaErr != nil {
			outcome = "NOT RUN: the outside corpora are not in " + r.corpora
		} else if err := r.runCommands(ctx, s.name, true, s.commands(testCounts)); err != nil {
			outcome, failure = "FAILED; the log is "+r.logFile(s.name), err
		}
		fmt.Fprintf(&report, "%-22s %8v  %s\n", s.name, time.Since(suiteBegan).Round(time.Second), outcome)
		if ctx.Err() != nil {
			break
		}
	}
	fmt.Fprintf(r.out, "\n%s%-22s %8v\n", &report, "total", time.Since(began).Round(time.Second))
	return failure
}

func (r *runner) logFile(name string) string { return filepath.Join(r.logDir, name+".json") }

// runCommands runs "go test" once for each list of arguments, and lets one gotestsum report on all of them. If isLong is
// true, the long tests run too, no cached result is used, and a skipped test is a failure.
func (r *runner) runCommands(ctx context.Context, name string, isLong bool, commands [][]string) error {
	// The compiler and linker are faster if they collect garbage less often. The tests themselves keep the default,
	// because some of them check the use of memory.
	common := []string{"test", "-json", "-vet=off", "-toolexec=env GOGC=400", "-timeout=" + r.timeout.String()}
	tierName, skips := "quick", "--hide-summary=skipped"
	if isLong {
		common = append(common, "-count=1")
		tierName, skips = "full", `--post-run-command=sh -c 'test "$TESTS_SKIPPED" = 0 || { echo "A suite must not skip tests."; false; }'`
	}
	// gotestsum ends when its input ends, so that it prints its summary after an interrupt too.
	summary := exec.CommandContext(context.WithoutCancel(ctx), r.gotestsum,
		"--format=pkgname", "--format-hide-empty-pkg", "--jsonfile="+r.logFile(name), skips, "--raw-command", "--", "cat")
	summary.Stdout, summary.Stderr = r.out, r.out
	events, err := summary.StdinPipe()
	if err == nil {
		err = summary.Start()
	}
	if err != nil {
		return fmt.Errorf("cannot start gotestsum: %w", err)
	}
	for _, args := range commands {
		cmd := exec.CommandContext(ctx, r.goCommand, slices.Concat(common, args)...)
		cmd.Dir, cmd.Env = r.root, append(os.Environ(), tier.Variable+"="+tierName)
		cmd.Stdout, cmd.Stderr = events, os.Stderr
		cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, interruptGrace
		err = errors.Join(err, cmd.Run())
	}
	if err = errors.Join(err, events.Close(), summary.Wait()); err != nil {
		return fmt.Errorf("%w (%w)", errTestsFailed, err)
	}
	return nil
}
