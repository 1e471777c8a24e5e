// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"log/slog"
	"path/filepath"
	"testing"
)

func TestStartStateAppliesOnceForEachStartOfTheStack(t *testing.T) {
	s := startState{path: filepath.Join(t.TempDir(), "started"), log: slog.New(slog.DiscardHandler)}
	expect := func(when, setting, want string) {
		t.Helper()
		if got := s.standby(setting); got != want {
			t.Errorf("%s: got standby=%q for %q, want %q", when, got, setting, want)
		}
	}
	expect("at the first start", "Standby", "on")
	expect("after a crash before the join", "standby", "on")
	s.markDone()
	expect("after a later crash", "standby", "")
	s.reset()
	expect("after a clean stop", "online", "off")
	expect("with a typing error", "standy", "")
	expect("after a crash that follows a change of the setting", "standby", "")
}
