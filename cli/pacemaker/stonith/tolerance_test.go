// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// This test checks that --tolerance ignores a fencing event whose timestamp is in the future.
// The timestamps come from the DC's clock, which might be ahead of the client's clock. An old
// event could then look recent, and the tool would skip a necessary fencing.
func TestToleranceOptionIgnoresFutureTimestamps(t *testing.T) {
	for title, skew := range map[string]time.Duration{"control": 0, "fault": time.Hour} {
		t.Run(title, func(t *testing.T) {
			stamp := time.Now().Add(skew - 10*time.Minute)
			c := &fakeController{events: []crmd.FenceEvent{{Target: "node7", Action: "reboot", State: "success", Completed: stamp}}}
			o := &options{force: true, arg: "node7", tolerance: 5 * time.Second}
			if err := o.fence(t.Context(), nil, c, "reboot"); err == nil && len(c.events) == 1 {
				t.Error("the tool reported success without a request, although the last fencing was ten minutes ago")
			}
		})
	}
}

// This test checks that --tolerance does not skip a power-off that is needed. A node is powered off and is then
// rebooted, which switches the machine back on. A later "--fence" must power the node off again, no matter how recent
// the first power-off was.
func TestToleranceOptionDoesNotSkipFencingOfARebootedNode(t *testing.T) {
	for title, action := range map[string]string{"control": "on", "fault": "reboot"} {
		t.Run(title, func(t *testing.T) {
			c := &fakeController{}
			o := &options{force: true, arg: "node7", tolerance: time.Minute}
			for _, a := range []string{"off", action, "off"} {
				if err := o.fence(t.Context(), nil, c, a); err != nil {
					t.Fatal(err)
				}
			}
			if last := c.events[0].Action; last != "off" {
				t.Errorf("the tool reported a power-off, but the last action was %q", last)
			}
		})
	}
}
