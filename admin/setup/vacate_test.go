// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestNodeRemovalIsRefusedIfSCSIKeysDependOnNodeOrder(t *testing.T) {
	for device, isRefused := range map[string]bool{
		"fence_scsi devices /a": true, "fence_scsi key_value id": true,
		"fence_scsi key_value hash": false, "fence_scsi key 1": false, "fence_mpath devices /a": false,
	} {
		root, words := document.Empty("pacemaker-3.9"), strings.Fields(device)
		disk := document.Add(document.Section(root, "resources"), "primitive", "id", "disk", "class", "stonith", "type", words[0])
		document.Add(document.Add(disk, "instance_attributes", "id", "s"), "nvpair", "id", "p", "name", words[1], "value", words[2])
		if err := checkStableKeys(root, time.Unix(1, 0)); (err != nil) != isRefused {
			t.Errorf("%s: refusal wanted: %t; got %v", device, isRefused, err)
		}
	}
}
