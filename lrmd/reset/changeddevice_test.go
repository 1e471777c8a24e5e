// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// This test checks what a restarted executor does if WATCHDOG_DEVICE was changed while the watchdog was armed. The
// executor must keep feeding the old device, which is still counting down. The executor must switch to the new
// device only after the old device has been disarmed.
func TestRestartedExecutorFeedsPreviouslyArmedWatchdog(t *testing.T) {
	dir, m, fed := t.TempDir(), machine{t: t}, ""
	start := func(name string) *Watchdog {
		w := &Watchdog{Device: filepath.Join(dir, name), Record: filepath.Join(dir, "record")}
		m.must(os.WriteFile(w.Device, nil, 0o600))
		w.fakeIoctl = new(func(f *os.File, request uint, _ int) (int, error) {
			if request == unix.WDIOC_KEEPALIVE {
				fed = filepath.Base(f.Name())
			}
			return 1, nil
		})
		return w
	}
	wantFed := func(w *Watchdog, want string) {
		t.Helper()
		fed = ""
		if _, err := w.Feed(5 * time.Second); err != nil || fed != want {
			t.Fatalf("the device %q was fed, want %q; error: %v", fed, want, err)
		}
	}
	w := start("old")
	wantFed(w, "old")
	m.must(w.Close(time.Second))

	w = start("new")
	wantFed(w, "old")
	_, err := w.Feed(0)
	m.must(err)
	wantFed(w, "new")
	_, err = w.Feed(0)
	m.must(err)

	w = start("third")
	wantFed(w, "third")
	m.must(w.Close(time.Second))
}
