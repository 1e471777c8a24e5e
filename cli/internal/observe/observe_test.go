// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package observe

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/cli"
)

func TestUserWhoCannotReachTheSocketsIsNotToldThatDaemonsAreDown(t *testing.T) {
	io := &cli.IO{Env: func(string) string { return "" }}
	io.Paths.Root = t.TempDir()
	sockets := filepath.Dir(io.Socket("cibd"))
	for _, err := range []error{
		os.MkdirAll(filepath.Dir(io.Paths.CorosyncConf()), 0o755), os.WriteFile(io.Paths.CorosyncConf(), nil, 0o600),
		os.MkdirAll(sockets, 0o755), os.Chmod(sockets, 0o400),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	// Modes do not restrict root, so give this thread the file permissions of another user.
	if os.Geteuid() == 0 {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if err := unix.Setfsuid(65534); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = unix.Setfsuid(0) }()
	}
	got := health.Check(Cluster(t.Context(), io))
	if len(got) != 1 || got[0].Severity != health.Unknown || got[0].Text != errBlind.Error() {
		t.Errorf("got %v, want only the advice about haclient", got)
	}
}
