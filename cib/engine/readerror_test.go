// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/internal/clock"
)

// openWithReadErrors starts a single node while the files that match a pattern cannot be opened. The files are
// readable again when the function returns. The result is nil if the daemon refuses to start.
func openWithReadErrors(t *testing.T, dir, pattern string) *Engine {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	requireNoError(t, err)
	for _, name := range files {
		f, err := os.Open(name)
		requireNoError(t, err)
		requireNoError(t, f.Chmod(0))
		defer func() { _, _ = f.Chmod(0o600), f.Close() }()
	}
	opened := make(chan *Engine)
	go func() {
		// Drop this thread's capabilities, so that file modes apply to root too. The thread ends with the goroutine.
		runtime.LockOSThread()
		var none [2]unix.CapUserData
		if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
			t.Error("cannot drop capabilities:", err)
		}
		e, _ := Open(Config{Bus: cibtest.NewNet().Bus(1, "node1"), Dir: dir, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
		opened <- e
	}()
	return <-opened
}

// In this test, intact files cannot be read during one start of the daemon. The daemon may refuse to start, but the
// acknowledged writes must be there at the next start, because the disk has kept everything.
func TestAcknowledgedWriteSurvivesTemporaryReadError(t *testing.T) {
	for name, pattern := range map[string]string{"control": "nothing", "change log": "changes-*.log", "all files": "c*"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				running, dir := t.TempDir(), t.TempDir()
				e := openLoneNode(t, running, "")
				requireNoError(t, create(t.Context(), e, "old"))
				time.Sleep(2 * settleLatest)
				requireNoError(t, create(t.Context(), e, "recent"))
				synctest.Wait()
				requireNoError(t, os.CopyFS(dir, os.DirFS(running))) // The power fails.
				requireNoError(t, e.Close())

				if e := openWithReadErrors(t, dir, pattern); e != nil {
					time.Sleep(2 * settleLatest)
					requireNoError(t, e.Close())
				}

				got := text(t, openLoneNode(t, dir, ""))
				for _, id := range []string{"old", "recent"} {
					if !strings.Contains(got, `id="`+id+`"`) {
						t.Errorf("the acknowledged resource %q is lost although the files are readable again", id)
					}
				}
			})
		})
	}
}
