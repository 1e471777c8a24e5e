// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ocf

import (
	"slices"
	"testing"
)

func TestAgentsLogDebugMessagesOnlyIfDebuggingIsOn(t *testing.T) {
	for setting, want := range map[string]string{"no": "0", "pacemaker-execd": "0", "0": "0", "yes": "yes"} {
		if env := BaseEnv([]string{"PCMK_debug=" + setting}); !slices.Contains(env, "HA_debug="+want) {
			t.Errorf("PCMK_debug=%s: got %q, want HA_debug=%s", setting, env, want)
		}
	}
}
