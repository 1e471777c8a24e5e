// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"strings"
	"testing"
)

func ordersAfterStorage(dropIns string) bool {
	return strings.Contains(dropIns, " open-iscsi.service") && strings.Contains(dropIns, "After=multipathd.service")
}

// This test checks that messagingd starts after iSCSI and multipath, and stops before them, if it uses a quorum disk.
func TestMessagingStartsAfterStorageOnlyWithQuorumDisk(t *testing.T) {
	for conf, want := range map[string]bool{
		"quorum {\n device {\n  model: disk\n  disk {\n   path: /dev/mapper/quorum\n  }\n }\n}\n": true,
		"quorum {\n device {\n  model: net\n }\n}\n":                                              false,
	} {
		if got := runGenerator(t, "quorate-messagingd", conf, allCapabilities); ordersAfterStorage(got) != want {
			t.Errorf("%s: %q", conf, got)
		}
	}
}

// This test checks that the generator finds SBD disks in any of the settings files, in the forms that a shell accepts.
func TestExecutorStartsAfterStorageForShellSettings(t *testing.T) {
	for settings, want := range map[string]bool{
		"export SBD_DEVICE=/dev/a":       true,
		"SBD_DEVICE=\"\n/dev/a\"":        true,
		"SBD_DEVICE=\\\n/dev/a":          true,
		"DISK=/dev/a; SBD_DEVICE=$DISK":  true,
		"SBD_DEVICE= # was /dev/a":       false,
		"SBD_WATCHDOG_DEV=/dev/watchdog": false,
	} {
		dir := writeTree(t, map[string]string{"sbd": settings + "\n"})
		t.Setenv("QUORATE_DEFAULTS", dir+"/absent "+dir+"/sbd")
		if got := runGenerator(t, "quorate-lrmd", "", allCapabilities); ordersAfterStorage(got) != want {
			t.Errorf("%s: %q", settings, got)
		}
	}
}
