// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Without SBD disks, the cluster may manage the storage services. It could not stop them at shutdown if systemd
// made them wait for the executor.
func TestExecutorIsOrderedAfterStorageOnlyWithSBDDisks(t *testing.T) {
	for settings, want := range map[string]bool{
		"#SBD_DEVICE=/dev/a":           false,
		"SBD_DEVICE=\"\"":              false,
		"SBD_OPTS='-n one-d'":          false,
		"SBD_DEVICE=/dev/a":            true,
		"SBD_DEVICE=\"/dev/a;/dev/b\"": true,
		"SBD_OPTS='-n one -d /dev/a'":  true,
	} {
		file := filepath.Join(t.TempDir(), "quorate")
		if err := os.WriteFile(file, []byte(settings+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("QUORATE_DEFAULTS", file)
		if got := runGenerator(t, "quorate-lrmd", "", "000001ffffffffff"); strings.Contains(got, "After=iscsi.service") != want {
			t.Errorf("%s: %q", settings, got)
		}
	}
}
