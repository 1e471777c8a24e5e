// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestWatchdogRejectsRegularFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk")
	if err := os.WriteFile(path, []byte("data"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, timeout := range []time.Duration{time.Minute, 0} {
		if _, err := (&Watchdog{Device: path}).Feed(timeout); err == nil {
			t.Errorf("a regular file was accepted as a watchdog with timeout %v", timeout)
		}
	}
	if text, _ := os.ReadFile(path); string(text) != "data" {
		t.Errorf("the file now has %q", text)
	}
}
