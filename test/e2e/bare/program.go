// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// Programs returns a temporary directory with a copy of the programs under test. Nodes that run as another user can read
// it, wherever the source tree is.
func Programs(tb testing.TB) string {
	tb.Helper()
	dir := tb.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { //nolint:gosec // It holds only the programs.
		tb.Fatal(err)
	}
	// Agents call crm_attribute.
	const script = `find "$0" -maxdepth 1 -type f -exec cp -t "$1" {} + && ln -s quorate "$1/crm_attribute"`
	if out, err := exec.CommandContext(tb.Context(), "sh", "-c", script, tier.Programs(tb), dir).CombinedOutput(); err != nil {
		tb.Fatalf("cannot copy the programs: %v\n%s", err, out)
	}
	return dir
}
