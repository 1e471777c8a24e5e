// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a fence_scsi device with position-based keys prevents the removal of a node, even if the
// device is stopped. Stopping the device does not remove its reservation keys from the disk. Removing a node would
// change the other nodes' positions in the node list. The keys derived from the new positions would then not match
// the keys on the disk.
func TestStoppedSCSIDeviceStillBlocksNodeRemoval(t *testing.T) {
	for _, role := range []string{"Started", "Stopped"} {
		root, err := document.Parse([]byte(`<cib><configuration><resources><primitive id="disk" class="stonith" type="fence_scsi">` +
			`<meta_attributes id="m"><nvpair id="r" name="target-role" value="` + role + `"/></meta_attributes>` +
			`</primitive></resources></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if checkStableKeys(root, time.Time{}) == nil {
			t.Errorf("%s: the removal is allowed", role)
		}
	}
}
