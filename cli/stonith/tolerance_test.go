// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// The DC's clock stamps the fencing history. This test checks that an old fencing does not satisfy --tolerance merely
// because that clock was ahead of the client's clock.
func TestToleranceIgnoresFencingDatedInTheFuture(t *testing.T) {
	for title, skew := range map[string]time.Duration{"control": 0, "fault": time.Hour} {
		t.Run(title, func(t *testing.T) {
			stamp := time.Now().Add(skew - 10*time.Minute)
			c := &fakeController{events: []crmd.FenceEvent{{Target: "node7", Action: "reboot", State: "success", Completed: stamp}}}
			o := &options{arg: "node7", tolerance: 5 * time.Second}
			if err := o.fence(t.Context(), c, "reboot"); err == nil && len(c.events) == 1 {
				t.Error("the tool reported success without a request, although the last fencing was ten minutes ago")
			}
		})
	}
}

// A reboot switches the machine on, so an earlier power-off no longer satisfies --fence with --tolerance.
func TestToleranceIgnoresPowerOffBeforeReboot(t *testing.T) {
	for title, action := range map[string]string{"control": "on", "fault": "reboot"} {
		t.Run(title, func(t *testing.T) {
			c := &fakeController{}
			o := &options{arg: "node7", tolerance: time.Minute}
			for _, a := range []string{"off", action, "off"} {
				if err := o.fence(t.Context(), c, a); err != nil {
					t.Fatal(err)
				}
			}
			if last := c.events[0].Action; last != "off" {
				t.Errorf("the tool reported a power-off, but the last action was %q", last)
			}
		})
	}
}
