// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks the order in which a node stops a group while the node's CIB daemon is down. The group becomes
// managed again during that outage. The node learns of the change from the DC, but its own copy of the CIB still shows
// the old setting. Fencing is disabled. In the control case, the resources are managed again before the daemon fails.
func TestNodeWithOutdatedCIBStopsInOrderAfterMaintenance(t *testing.T) {
	for title, step := range map[string]string{
		"cluster":  "maintenance",
		"node":     "unmanage node=host:disk",
		"resource": "unmanage resource=db",
	} {
		t.Run(title, func(t *testing.T) {
			v := variant{text: `cluster fencing=none
resource name=disk group=all stop=2s
resource name=db group=all stop=2s
resource name=web group=all stop=2s
refresh resource=disk
` + step + ` for=20s
crash-loop daemon=cibd node=host:disk for=100s after=3s`}
			keepsGuarantees(t, variant{text: strings.Replace(v.text, "for=20s", "for=1s", 1)}, v, nil)
		})
	}
}
