// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import "testing"

func TestIsReplicaPartID(t *testing.T) {
	for id, want := range map[string]bool{
		"box-1": true, "box-podman-12": true, "box-docker-0": true, "box-ip-192.0.2.7": true, "box-ip-2001.db8..7": true,
		"box": false, "boxes-1": false, "box-2-1": false, "box-podman": false, "box-backup-1": false, "box-ip": false, "box-ip-main": false,
	} {
		if got := isReplicaPartID("box", id); got != want {
			t.Errorf("isReplicaPartID(box, %s) = %t, want %t", id, got, want)
		}
	}
}
