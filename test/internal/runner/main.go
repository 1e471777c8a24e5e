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
)

var errUsage = errors.New("usage: runner [FLAGS] quick | full [SUITE...] | list [SUITE...]")

func main() {
	r := &runner{root: ".", out: os.Stdout}
	flag.StringVar(&r.goCommand, "go", "go", "the go `command`")
	flag.StringVar(&r.logDir, "logs", "bin/test/logs", "the `directory` for the complete output")
	flag.DurationVar(&r.timeout, "timeout", 35*time.Minute, "how long the tests of one package may take")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := r.run(ctx, flag.Args())
	stop()
	if err != nil {
		if !errors.Is(err, errTestsFailed) {
			fmt.Fprintln(os.Stderr, "runner:", err)
		}
		os.Exit(1)
	}
}

func (r *runner) run(ctx context.Context, args []string) (err error) {
	if len(args) == 0 {
		return errUsage
	}
	command, names := args[0], args[1:]
	if r.packages, err = listPackages(ctx, r.goCommand, r.root); err != nil {
		return err
	}
	if len(r.packages) == 0 {
		return errors.New("found no packages; run this program in the module's root directory")
	}
	if command == "quick" && len(names) == 0 {
		return r.runQuick(ctx)
	}
	tests, err := findTests(r.packages)
	if err != nil {
		return err
	}
	suites, err := selectSuites(planSuites(rules, exceptions, tests), names)
	switch {
	case err != nil:
		return err
	case command == "full":
		return r.runFull(ctx, suites, tests)
	case command != "list":
		return errUsage
	case len(names) == 0:
		printSuites(r.out, suites, exceptions)
	default:
		printTests(r.out, suites)
	}
	return nil
}
