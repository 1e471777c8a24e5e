// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/clock"
)

// This test checks that "reboot" is replaced with "off" on a fence device that provides
// unfencing. Such a device only revokes disk access and leaves the node running. A reboot ends
// with "on", which would give the running node its disk access back.
func TestStorageFencingUsesOffInsteadOfReboot(t *testing.T) {
	for name, c := range map[string]struct {
		provides, automatic bool
		want                string
	}{
		"power switch":       {want: "reboot"},
		"provides unfencing": {provides: true, want: "off"},
		"automatic":          {automatic: true, want: "off"},
	} {
		a := &fakeAgents{info: fence.Info{Actions: []string{"on", "off", "reboot"}, OnAutomatic: c.automatic}}
		d := fenceDevice(nil)
		d.Unfences = c.provides
		err := (&Fencer{Class: a, Clock: clock.Runtime()}).Fence(t.Context(), d, "reboot", "node2", time.Minute)
		if err != nil || !slices.Equal(a.ran, []string{c.want}) {
			t.Errorf("%s: ran %q with the error %v, want %s", name, a.ran, err, c.want)
		}
	}
}
