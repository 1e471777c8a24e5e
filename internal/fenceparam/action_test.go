// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import "testing"

func TestActionParameterCanOnlyTurnARebootIntoOff(t *testing.T) {
	for _, tt := range []struct{ action, explicit, want string }{
		{action: "off", want: "off"},
		{action: "off", explicit: "cycle", want: "cycle"},
		{action: "reboot", want: "reboot"},
		{action: "status", want: "reboot"},
		{action: "on", want: "reboot"},
	} {
		o, err := ParseOptions(map[string]string{"action": tt.action, "pcmk_reboot_action": tt.explicit})
		if err != nil || o.Verb("reboot") != tt.want || o.Verb("off") != "off" || o.Verb("on") != "on" {
			t.Errorf("%+v: got %s for a reboot, %s for off and %s for on (%v)", tt, o.Verb("reboot"), o.Verb("off"), o.Verb("on"), err)
		}
	}
}
