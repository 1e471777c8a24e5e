// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// This test checks that a daemon gives systemd a watchdog timeout that covers the pause which another daemon of its node
// has recorded.
func TestWatchdogTimeoutFollowsToleratedPause(t *testing.T) {
	ring := &Env{Paths: Paths{Root: t.TempDir()}}
	if err := os.MkdirAll(ring.Paths.RunDir(), 0o750); err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(ring.Paths.Root, "n")
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = systemd.Close() }()
	if err := systemd.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("NOTIFY_SOCKET", socket)
	t.Setenv("WATCHDOG_USEC", "60000")
	t.Setenv("WATCHDOG_PID", "")

	// It takes two pings, because ToleratePause sends one itself.
	awaitPings := func(timeout string) {
		buf := make([]byte, 256)
		for seen := 0; seen < 2; {
			n, err := systemd.Read(buf)
			if err != nil {
				t.Fatalf("no pings with a timeout of %s microseconds: %v", timeout, err)
			}
			if string(buf[:n]) == "WATCHDOG=1\nWATCHDOG_USEC="+timeout {
				seen++
			}
		}
	}
	code, log := run(t.Context(), process{args: []string{"--root", ring.Paths.Root}}, func(context.Context, *Env) error {
		awaitPings("60000")
		if err := ring.ToleratePause(25 * time.Second); err != nil {
			return err
		}
		awaitPings("25030000")
		if err := ring.ToleratePause(time.Millisecond); err != nil {
			return err
		}
		awaitPings("60000")
		return nil
	})
	if code != 0 {
		t.Error(log)
	}
}
