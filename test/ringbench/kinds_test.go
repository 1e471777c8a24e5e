// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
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

// corosyncBenchSource is the source of corosync's benchmark client, which is not part of the repository.
const corosyncBenchSource = "../../../shared/bench/cpgbench.c"

// corosyncImage returns a directory with corosync. It returns "" if only Quorate can be measured.
func corosyncImage(tb testing.TB) string {
	tb.Helper()
	if !tier.IsFull() {
		tb.Logf("measuring only Quorate because %s is not \"full\"", tier.Variable)
		return ""
	}
	if _, err := os.Stat(corosyncBenchSource); err != nil {
		tb.Logf("measuring only Quorate: %v", err)
		return ""
	}
	return tier.Corosync(tb)
}

// compileCorosyncClient compiles a C program against the libraries in the image.
func compileCorosyncClient(tb testing.TB, image, source, program string) {
	tb.Helper()
	lib := filepath.Join(image, "usr/lib/x86_64-linux-gnu")
	must(tb, exec.CommandContext(tb.Context(), "gcc", "-O2", "-o", program, source, "-I", filepath.Join(image, "usr/include"),
		"-L", lib, "-Wl,--disable-new-dtags,-rpath,"+lib, "-lcpg", "-lquorum"))
}

// corosyncCommand returns the command that runs the image's corosync on a machine. Corosync loads its ciphers from a
// fixed path, so the command first adds the image's libraries to the machine's own directory.
func corosyncCommand(image string) []string {
	const script = `lib=/usr/lib/x86_64-linux-gnu
mount -t overlay -o "lowerdir=$lib:$0$lib" overlay "$lib" && exec "$0/usr/sbin/corosync" -f`
	return []string{"/bin/sh", "-c", script, image}
}

// corosyncStack describes how to run corosync. It returns nil if corosync is not available.
func corosyncStack(tb testing.TB) *stackKind {
	tb.Helper()
	image := corosyncImage(tb)
	if image == "" {
		return nil
	}
	bin := tb.TempDir()
	for name, source := range map[string]string{"viewwatch": "peer/viewwatch.c", "lonelat": "peer/lonelat.c", "cpgbench": corosyncBenchSource} {
		compileCorosyncClient(tb, image, source, filepath.Join(bin, name))
	}
	return &stackKind{
		name: "corosync", argv: corosyncCommand(image), server: "corosync",
		cmap: []string{filepath.Join(image, "usr/sbin/corosync-cmapctl")}, quorum: []string{filepath.Join(image, "usr/sbin/corosync-quorumtool")},
		watch: bin + "/viewwatch", bench: bin + "/cpgbench", lone: bin + "/lonelat",
		env:  []string{"LD_LIBRARY_PATH=" + filepath.Join(image, "usr/lib/x86_64-linux-gnu")},
		conf: func(text string) string { return text },
	}
}
