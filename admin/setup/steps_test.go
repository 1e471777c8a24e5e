// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/ssh"
)

// This test checks that backing up a node's old cluster files also deletes /run/quorate/cib-unsaved. When cibd
// cannot write to disk, it keeps a copy of the CIB at that path, and the copy remains if the daemons are killed.
// If the node later joined another cluster, a leftover copy could replace that cluster's CIB.
func TestBackingUpOldClusterFilesRemovesTheTemporaryCIBCopy(t *testing.T) {
	root := t.TempDir()
	unsaved := filepath.Join(root, "run/quorate/cib-unsaved")
	if err := os.MkdirAll(unsaved, 0o750); err != nil {
		t.Fatal(err)
	}
	args := ssh.Script(moveAside, "/var/backups/old")
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "QUORATE_ROOT="+root)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if _, err := os.Stat(unsaved); err == nil {
		t.Error("the copy remains")
	}
}
