// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// InOwnProcess runs body as the only test of a new process. Use it in a top-level test that changes the whole
// process, for example by lowering a resource limit. In the original process, such a change would also affect the
// writing of the log file that "go test" uses to cache test results.
func InOwnProcess(t *testing.T, body func(*testing.T)) {
	t.Helper()
	const variable = "QUORATE_ISOLATED_TEST"
	if os.Getenv(variable) == t.Name() {
		body(t)
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=5m")
	cmd.Env = append(os.Environ(), variable+"="+t.Name())
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("the test did not pass in its own process: %v\n%s", err, out)
	}
}
