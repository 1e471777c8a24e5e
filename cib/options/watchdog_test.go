// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import "testing"

func TestNegativeWatchdogTimeoutCausesWarning(t *testing.T) {
	for _, name := range []string{"stonith-watchdog-timeout", "fencing-watchdog-timeout"} {
		for v, want := range map[string]bool{"-1": true, " -30s": true, "-0": false, "0": false, "60s": false} {
			if _, got := Check("", name, v, OfCluster); got != want {
				t.Errorf("%s=%s: warning is %v, want %v", name, v, got, want)
			}
		}
	}
}
