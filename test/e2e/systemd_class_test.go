// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The tests of package agents/systemd whose names begin with TestReal manage real units, so they need a machine that
// runs systemd. This test runs them on a node.
func TestSystemdClassPassesItsTestsOnANode(t *testing.T) {
	t.Parallel()
	n := newCluster(t, 1).Node(1)
	const program = "/root/systemd.test"
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-o", filepath.Join(n.Root(), program), "../../agents/systemd")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	r := n.Exec(t.Context(), program, "-test.run=^TestReal", "-test.v", "-test.timeout=10m")
	if r.Code != 0 || !strings.Contains(r.Stdout, "--- PASS") || strings.Contains(r.Stdout, "--- SKIP") {
		t.Errorf("the tests failed, were skipped or did not run: %v", r)
	}
}
