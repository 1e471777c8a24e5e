// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// InOwnProcess calls its function argument in a new process, in which no other tests run. Use it in a top-level test
// that changes process-wide state, such as a resource limit. In the original test process, such a change could break
// other tests. The change could also keep the original process from writing its log file. Without that file, "go test"
// cannot cache the test results.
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
