// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that the device parameter action=off causes a warning that recommends pcmk_reboot_action. Old
// configurations set action=off to keep a fenced machine switched off.
func TestActionParameterCausesWarning(t *testing.T) {
	for action, want := range map[string]bool{"off": true, "status": true, "reboot": false, "": false} {
		root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes/><resources>
<primitive id="f" class="stonith" type="fence_x"><instance_attributes id="i">
<nvpair id="a" name="action" value="` + action + `"/></instance_attributes></primitive>
</resources><constraints/></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Problems(root, wall), "\n"); strings.Contains(got, "pcmk_reboot_action") != want {
			t.Errorf("action=%s: got the warnings %q", action, got)
		}
	}
}
