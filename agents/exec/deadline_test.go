// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

func TestProgramGetsNoInputAfterDeadline(t *testing.T) {
	for _, subreaper := range []*agents.Subreaper{nil, {Mark: "TEST=deadline", Lingers: KillDescendants}} {
		for left, want := range map[time.Duration]string{time.Minute: "action=on", -time.Second: ""} {
			out := Runner{}.Run(t.Context(), Command{
				Path: "/bin/cat", Stdin: []byte("action=on"), Subreaper: subreaper,
				Timeout: time.Minute, Deadline: clock.Boottime().Now() + left,
			})
			if string(out.Stdout) != want || out.TimedOut != (left < 0) {
				t.Errorf("with %v left, the program read %q (timed out: %t), want %q", left, out.Stdout, out.TimedOut, want)
			}
		}
	}
}
