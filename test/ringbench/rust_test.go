// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

var rustClients = []testClient{
	// This program ends by dispatching an event that no daemon sends, so it fails on corosync too.
	{name: "cfg-test", run: runToEnd, want: []string{"Node Status for nodeid 3", "in shutdown callback\nError in CFG dispatch"}},
	{name: "cmap-test", run: runRustCmap, want: []string{"GOT string Hello from Rust", "Key: stats.srp.memb_merge_detect_tx", "exit 0"}},
	{name: "cpg-test", run: runRustCpg, want: []string{"ITER: [group: TEST, nodeid: 2", "reason: Join", "exit 0"}},
	{name: "quorum-test", run: runToEnd, want: []string{"TEST nodelist_fn called", "exit 0"}},
}

func TestRustTestClientsBehaveAsOnCorosync(t *testing.T) {
	tools := newToolchain(t)
	dir := buildRustClients(t, tools)
	ours, theirs := tools.nativeStacks(t)
	rings := []*bareLab{startRing(t, theirs, 3), startRing(t, ours, 3)}
	for _, tc := range rustClients {
		t.Run(tc.name, func(t *testing.T) { tc.compare(t, rings, filepath.Join(dir, tc.name)) })
	}
	// This program registers a quorum device. Quorate refuses that on purpose, because its device is part of the daemon.
	t.Run("votequorum-test", func(t *testing.T) {
		for i, want := range []string{"exit 0", "qdevice_register: ErrNotSupported"} {
			if out := runToEnd(t, rings[i].nodes, filepath.Join(dir, "votequorum-test")); countLines(out, want) != 1 {
				t.Errorf("%s: the output lacks %q: %q", rings[i].stack.name, want, out)
			}
		}
	})
}

// buildRustClients builds the test programs of corosync's Rust bindings, and returns their directory. Corosync 3.1.7 has
// no bindings, so they come from the next Debian release. The libraries and tools are those of Debian 12.
func buildRustClients(t *testing.T, tools toolchain) string {
	t.Helper()
	source := tier.DebianSource(t, "corosync-rust-source", "trixie", "corosync")
	rust := tier.Debian(t, "rust", "cargo", "rustc", "bindgen", "libclang1-14", "libclang-common-14-dev",
		"librust-lazy-static-dev", "librust-num-enum-dev", "librust-bitflags-dev")
	dir := t.TempDir()
	must(t, exec.CommandContext(t.Context(), "sh", "peer/rust.sh", source, rust, tools.image, dir))
	return filepath.Join(dir, "target/debug")
}

// runRustCmap runs on the ring's representative, because no other node sends the packets that the program counts.
func runRustCmap(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	return nodes[0].startClient(t, program).finish()
}

// runRustCpg repeats the program until its join completes in time. It lists the members and expects an event without
// waiting for the join, which is a race on both stacks.
func runRustCpg(t *testing.T, nodes []*bareNode, program string) (lines []string) {
	t.Helper()
	const attempts = 100
	for range attempts {
		if lines = nodes[1].startClient(t, program).finish(); countLines(lines, "members: [[") == 2 && countLines(lines, "pid: ") == 4 {
			break
		}
	}
	return lines
}
