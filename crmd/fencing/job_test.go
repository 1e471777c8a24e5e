// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/fenceparam"
)

func TestStepsOfALevel(t *testing.T) {
	a, b := Device{ID: "a"}, Device{ID: "b"}
	staysOff, _ := fenceparam.ParseOptions(map[string]string{"pcmk_reboot_action": "off"})
	for _, tc := range []struct {
		action string
		level  []Device
		want   string
	}{
		{"reboot", []Device{a}, "reboot a"},
		{"reboot", []Device{a, b}, "off a, off b, on a, on b"},
		{"off", []Device{a, b}, "off a, off b"},
		{"reboot", []Device{a, {ID: "disk", Unfences: true}}, "off a, off disk, on a"},
		{"reboot", []Device{a, {ID: "kdump", OffOnly: true}}, "off a, off kdump, on a"},
		{"reboot", []Device{a, {ID: "b", Options: staysOff}}, "off a, off b, on a"},
	} {
		var got []string
		for _, s := range Steps(tc.level, tc.action) {
			got = append(got, s.Action+" "+s.Device.ID)
			if s.Restores != (s.Action == "on") {
				t.Errorf("%s: a failure of %q is ignored: %t", tc.want, s.Action, s.Restores)
			}
		}
		if text := strings.Join(got, ", "); text != tc.want {
			t.Errorf("the steps are %q, want %q", text, tc.want)
		}
	}
}
