// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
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
	root      string        // the module's directory
	logDir    string        // receives the complete output of each suite
	timeout   time.Duration // The tests of a package are assumed to hang if they take longer than this.
	out       io.Writer
	packages  []*testPackage
}

func (r *runner) runQuick(ctx context.Context) error {
	began := time.Now()
	results, err := r.runCommands(ctx, "quick", "quick", quickCommands(r.packages))
	if err != nil {
		return err
	}
	return r.conclude(results.tally, began)
}

// runFull runs the suites one after the other, even if one of them fails. allTests lists every test of the module.
func (r *runner) runFull(ctx context.Context, suites []suite, allTests []test) error {
	testCounts := map[*testPackage]int{}
	for _, t := range allTests {
		testCounts[t.pkg]++
	}
	began := time.Now()
	var total tally
	var results []suiteResult
	for i, s := range suites {
		fmt.Fprintf(r.out, "== suite %s (%d of %d); the log is %s\n", s.name, i+1, len(suites), r.logFile(s.name))
		suiteBegan := time.Now()
		c, err := r.runCommands(ctx, s.name, "full", s.commands(testCounts))
		if err != nil {
			return err
		}
		c.requireResults(s.tests)
		total.add(c.tally)
		results = append(results, suiteResult{tally: c.tally, name: s.name, took: time.Since(suiteBegan)})
		if ctx.Err() != nil {
			break
		}
	}
	printSuiteTimes(r.out, results)
	return r.conclude(total, began)
}

func (r *runner) conclude(total tally, began time.Time) error {
	printSummary(r.out, total, r.packages[0].Module.Path, time.Since(began))
	if len(total.failed) > 0 {
		return errTestsFailed
	}
	return nil
}

func (r *runner) logFile(name string) string { return filepath.Join(r.logDir, name+".log") }

// runCommands runs "go test" in the given tier once for each list of arguments, and logs the output under the name.
func (r *runner) runCommands(ctx context.Context, name, tierName string, commands [][]string) (*collector, error) {
	if err := os.MkdirAll(r.logDir, 0o755); err != nil {
		return nil, fmt.Errorf("cannot create the directory for logs: %w", err)
	}
	log, err := os.Create(r.logFile(name))
	if err != nil {
		return nil, fmt.Errorf("cannot create the log: %w", err)
	}
	defer log.Close()
	// The compiler and linker are faster if they collect garbage less often. The tests themselves keep the default,
	// because some of them check the use of memory.
	common := []string{"test", "-json", "-vet=off", "-toolexec=env GOGC=400", "-timeout=" + r.timeout.String()}
	isFull := tierName == "full"
	if isFull {
		common = append(common, "-count=1")
	}
	c := newCollector(r.out, log, isFull)
	for _, args := range commands {
		cmd := exec.CommandContext(ctx, r.goCommand, slices.Concat(common, args)...)
		cmd.Dir, cmd.Env, cmd.Stderr = r.root, append(os.Environ(), tier.Variable+"="+tierName), os.Stderr
		cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, interruptGrace
		failedBefore := len(c.failed)
		c.endCommand(forEachLine(cmd, c.readLine), failedBefore)
		if ctx.Err() != nil {
			break
		}
	}
	return c, nil
}

// forEachLine runs the command, and calls f with each line of its standard output.
func forEachLine(cmd *exec.Cmd, f func(line []byte)) error {
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	for reader := bufio.NewReader(stdout); err == nil; {
		var line []byte
		if line, err = reader.ReadBytes('\n'); len(line) > 0 {
			f(line)
		}
	}
	return cmd.Wait()
}
