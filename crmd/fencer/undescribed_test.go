// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer

import (
	"testing"
	"time"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/clock"
)

// This test checks that a storage fencing agent runs "on" only if the controller knows that the device provides
// unfencing. A controller that lacks the agent's metadata treats the device as a power switch, and ends a reboot
// with "on". That "on" would restore the disk access of a node that is still running.
func TestRebootDoesNotRestoreStorageAccess(t *testing.T) {
	for _, known := range []bool{true, false} {
		a := &fakeAgents{info: fence.Info{Actions: []string{"on", "off"}, OnAutomatic: true}}
		d := fenceDevice(nil)
		d.Unfences = known
		err := (&Fencer{Class: a, Clock: clock.Runtime()}).Fence(t.Context(), d, "on", "node2", time.Minute)
		if ran := len(a.ran) > 0; ran != known || (err == nil) != known {
			t.Errorf("known to unfence: %v; ran %q with the error %v", known, a.ran, err)
		}
	}
}
