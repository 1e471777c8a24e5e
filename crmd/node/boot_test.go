// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"os"
	"testing"

	"github.com/quorate/quorate/internal/daemon"
)

func TestBootIDChangesWhenRunDirectoryIsEmptied(t *testing.T) {
	paths := daemon.Paths{Root: t.TempDir()}
	boot := func() string {
		if err := os.RemoveAll(paths.RunDir()); err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(paths.RunDir(), 0o700); err != nil {
			t.Fatal(err)
		}
		return bootID(paths)
	}
	first := boot()
	if again := bootID(paths); first == "" || again != first {
		t.Errorf("a restarted controller has boot ID %q, the first one had %q", again, first)
	}
	if boot() == first {
		t.Error("the boot ID outlived the run directory")
	}
}
