// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import "testing"

// The drills could not detect a lost write if a power cut preserved the guest's page cache.
func TestPowerCutLosesOnlyUnsyncedWrites(t *testing.T) {
	d := newDrill(t)
	d.run(d.node1, `mkfs.ext4 -q /dev/disk/by-id/shared
mount -o commit=600 /dev/disk/by-id/shared /mnt
sysctl vm.dirty_writeback_centisecs=0
echo synced >/mnt/records
sync /mnt/records
echo unsynced >>/mnt/records`)
	d.node1.CutPower()
	if got := d.run(d.node2, "mount /dev/disk/by-id/shared /mnt && cat /mnt/records"); got != "synced\n" {
		t.Errorf("got %q after the power cut, want only the synced line", got)
	}
}
