// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This test checks that systemd orders the executor after storage services such as iSCSI if SBD disks are
// configured, and not otherwise. Without SBD disks, the cluster might manage the storage services as resources. In
// that case, the ordering would deadlock a shutdown. The executor would wait for the services to stop, but systemd
// would not stop the services until the executor had exited.
func TestExecutorStartsAfterStorageOnlyIfSBDIsConfigured(t *testing.T) {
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
