// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ssh"
)

func TestShellDefaultsApplyUnlessTheUserOverridesThem(t *testing.T) {
	for words, want := range map[string]string{
		"":                  "2027-01-01T00:00:00Z default [] " + ssh.Default,
		"-f -2H -E /a.log":  "-2H default [/a.log] " + ssh.Default,
		"-X -p22 --dest to": "2027-01-01T00:00:00Z to [] " + ssh.Default + " -p22",
	} {
		c := &call{now: time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)}
		err := c.shellCommand(Defaults{Lookback: 12 * time.Hour, Dest: "default"}).ParseFlags(strings.Fields(words))
		if got := fmt.Sprintf("%s %s %s %s", c.from, c.dest, c.logs, c.rsh); err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", words, got, err, want)
		}
	}
}
