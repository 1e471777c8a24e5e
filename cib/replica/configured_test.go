// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a CIB does not count as configured merely because it has the node attribute self-fence-sbd
// or self-fence-watchdog. A controller writes these attributes automatically, even into an empty CIB. If that CIB
// counted as configured, it could replace an administrator's configuration in a merge.
func TestCIBWithOnlySelfFencingAttributesCountsAsUnconfigured(t *testing.T) {
	for name, want := range map[string]bool{
		"self-fence-sbd": false, "self-fence-watchdog": false, "standby": true,
		"self-fence-sbd-promise": false, "self-fence-watchdog-promise": false,
	} {
		root, err := document.Parse([]byte(`<cib update-client="crmd"><configuration><nodes><node id="1" uname="node1">` +
			`<instance_attributes id="s"><nvpair id="p" name="` + name + `" value="true"/></instance_attributes>` +
			`</node></nodes></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if isConfigured(root) != want {
			t.Errorf("with the attribute %s, the document counts as configured: %t", name, !want)
		}
	}
}
