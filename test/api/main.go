// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command api fails if the working tree is incompatible with a release. It compares the exported Go API with apidiff,
// and the .proto files with buf. Run it through check.sh, which supplies the arguments.
//
// The exit status is 1 if there are incompatible changes, and 2 if the comparison could not be made.
//
// This directory is a module of its own, so that programs that import Quorate do not depend on apidiff.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

const (
	exitIncompatible = 1
	exitFailed       = 2
)

const (
	goAdvice = `Programs that were written for the release must still compile. Restore each declaration, and give a new
signature a new name. Put a new method in a new interface or gRPC service. If code has moved, forward to it from
deprecated.go in the old package. If a change cannot be repaired, copy its line to ` + acceptedFile + ` with the
reason, and describe it in CHANGELOG.md.`
	protoAdvice = `Clients of the release must still work. Restore the name, number and type of each field and method, and add a
new one instead. Mark the old one with the option "deprecated = true". Then run "make generate".`
	staleAdvice = "Remove these lines from the file."
)

// config holds the command's arguments.
type config struct {
	tree    string // the absolute path of the working tree
	release string // the commit to compare with
	buf     string // the buf program
}

func main() {
	var c config
	flag.StringVar(&c.tree, "tree", "", "absolute path of the working tree")
	flag.StringVar(&c.release, "release", "", "commit of the release")
	flag.StringVar(&c.buf, "buf", "buf", "path of the buf program")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	status := run(ctx, c, os.Stdout)
	stop()
	os.Exit(status)
}

// run makes the comparison, prints the result and returns the exit status.
func run(ctx context.Context, c config, out io.Writer) int {
	findings, err := compare(ctx, c)
	if err != nil {
		fmt.Fprintf(out, "The API was not checked: %v\n", err)
		return exitFailed
	}
	status := 0
	for _, f := range findings {
		if len(f.lines) > 0 {
			fmt.Fprintf(out, "%s:\n\n  %s\n\n%s\n\n", f.heading, strings.Join(f.lines, "\n  "), f.advice)
			status = exitIncompatible
		}
	}
	if status == 0 {
		fmt.Fprintf(out, "The Go API and the .proto files are compatible with release %s, except as %s says.\n", c.release, acceptedFile)
	}
	return status
}

// A finding is a list of problems of one kind. The list is empty if there are none.
type finding struct {
	heading string
	lines   []string
	advice  string
}

func compare(ctx context.Context, c config) ([]finding, error) {
	accepted, err := readAccepted(filepath.Join(c.tree, acceptedFile))
	if err != nil {
		return nil, err
	}
	releaseDir, err := os.MkdirTemp("", "quorate-api-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(releaseDir) }()
	if err := extractRelease(ctx, c.tree, c.release, releaseDir); err != nil {
		return nil, err
	}
	inProto, err := protoChanges(ctx, c.buf, releaseDir, c.tree)
	if err != nil {
		return nil, err
	}
	inGo, err := goChanges(ctx, releaseDir, c.tree)
	if err != nil {
		return nil, err
	}
	return []finding{
		{"The Go API has changed incompatibly since release " + c.release, without(inGo, accepted), goAdvice},
		{"The .proto files have changed incompatibly since release " + c.release, inProto, protoAdvice},
		{acceptedFile + " lists changes that no longer exist", without(accepted, inGo), staleAdvice},
	}, nil
}

// without returns the lines that are not among the unwanted ones.
func without(lines, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(unwanted, line) })
}
