// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

var errUsage = errors.New("usage: runner [FLAGS] quick | full [SUITE...] | release [SUITE...] | list [SUITE...]")

func main() {
	r := &runner{root: ".", out: os.Stdout, corpora: tier.CorpusPath("")}
	flag.StringVar(&r.goCommand, "go", "go", "the go `command`")
	flag.StringVar(&r.gotestsum, "gotestsum", "bin/tools/gotestsum", "the gotestsum `program`")
	flag.StringVar(&r.logDir, "logs", "bin/test/logs", "the `directory` for the complete output")
	flag.DurationVar(&r.timeout, "timeout", time.Hour, "how long the tests of one package may take")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := r.run(ctx, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "runner:", err)
		os.Exit(1)
	}
}

func (r *runner) run(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errUsage
	}
	command, names := args[0], args[1:]
	packages, err := listPackages(ctx, r.goCommand, r.root)
	if err != nil {
		return err
	}
	if command == "quick" && len(names) == 0 {
		if why := lab.Missing(); why != "" {
			fmt.Fprintln(r.out, "The tests on booted nodes will be skipped:", why)
		}
		return r.runCommands(ctx, "quick", false, quickCommands(packages))
	}
	tests, err := findTests(packages)
	if err != nil {
		return err
	}
	suites, err := selectSuites(planSuites(rules, exceptions, tests), command, names)
	switch {
	case err != nil:
		return err
	case command == fullTier || command == releaseTier:
		return r.runSuites(ctx, suites, tests)
	case command != "list":
		return errUsage
	case len(names) == 0:
		printSuites(r.out, suites, exceptions)
	default:
		printTests(r.out, suites)
	}
	return nil
}
