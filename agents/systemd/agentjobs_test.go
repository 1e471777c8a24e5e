// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"slices"
	"strings"
	"testing"
)

func TestSystemctlArgumentsRevealWhichUnitsAreStopped(t *testing.T) {
	for args, want := range map[string]string{
		"stop app":                           "app.service",
		"--job-mode replace stop a.socket b": "a.socket b.service",
		"stop --no-ask-password app":         "app.service",
		"stop /srv/data":                     "srv-data.mount",
		"disable --now app":                  "app.service",
		"--now mask --runtime app":           "app.service",
		"disable app":                        "",
		"is-active app":                      "",
		"--user stop app":                    "",
		"-H 192.0.2.9 stop app":              "",
		"-qMguest stop app":                  "",
		"stop --machine=guest app":           "",
		"stop app*":                          "",
		"":                                   "",
	} {
		if got := unitsStoppedBy(strings.Fields(args)); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("systemctl %s stops %q, want %q", args, got, want)
		}
	}
}
