// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TreeVariable is the environment variable that names a second checkout of this project. If it is
// set, BenchmarkDuel also measures that checkout.
const TreeVariable = "BENCH_TREE"

// quorateStack builds Quorate's daemon and tools from this checkout.
func quorateStack(tb testing.TB) stackKind {
	tb.Helper()
	return quorateStackFrom(tb, "quorate", "../..")
}

// quorateStackFrom builds the daemon and tools from the given checkout.
func quorateStackFrom(tb testing.TB, name, tree string) stackKind {
	tb.Helper()
	bin := tb.TempDir()
	for _, p := range []string{"./cmd/messagingd", "./cmd/quorate", "./test/ringbench/viewwatch", "./test/ringbench/cpgbench"} {
		cmd := exec.CommandContext(tb.Context(), "go", "build", "-o", bin+"/", p)
		cmd.Dir = tree
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		must(tb, cmd)
	}
	return stackKind{
		name: name, argv: []string{bin + "/messagingd"}, server: "messagingd",
		cmap: []string{bin + "/quorate", "corosync-cmapctl"}, quorum: []string{bin + "/quorate", "corosync-quorumtool"},
		watch: bin + "/viewwatch", bench: bin + "/cpgbench", lone: bin + "/cpgbench",
		conf: func(text string) string { return text },
	}
}

// corosyncStack describes how to run the corosync in $BENCH_PEER. It returns nil if that
// variable is not set.
func corosyncStack(tb testing.TB) *stackKind {
	tb.Helper()
	image := os.Getenv("BENCH_PEER")
	if image == "" {
		tb.Log("measuring only Quorate because $BENCH_PEER is not set")
		return nil
	}
	bin := tb.TempDir()
	for name, source := range map[string]string{"viewwatch": "peer/viewwatch.c", "lonelat": "peer/lonelat.c", "cpgbench": "../../../shared/bench/cpgbench.c"} {
		must(tb, exec.CommandContext(tb.Context(), "gcc", "-O2", "-o", filepath.Join(bin, name), source, "-lcpg", "-lquorum"))
	}
	return &stackKind{
		name: "corosync", argv: []string{filepath.Join(image, "usr/sbin/corosync"), "-f"}, server: "corosync",
		cmap: []string{filepath.Join(image, "usr/sbin/corosync-cmapctl")}, quorum: []string{filepath.Join(image, "usr/sbin/corosync-quorumtool")},
		watch: bin + "/viewwatch", bench: bin + "/cpgbench", lone: bin + "/lonelat",
		env:  []string{"LD_LIBRARY_PATH=" + filepath.Join(image, "usr/lib/x86_64-linux-gnu")},
		conf: func(text string) string { return text },
	}
}
