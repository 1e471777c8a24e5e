// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// This test checks the directory tree that dist/install.sh creates, from which the distribution packages are
// built. The tree must contain every page and picture of the manual, and each link must lead to an installed file
// or heading.
func TestInstalledManualIsComplete(t *testing.T) {
	const top = "../.."
	image, bin := t.TempDir(), t.TempDir()
	// A stub is enough for the quorate program, because install.sh only asks it for the
	// list of tools, and that list may be empty.
	if err := os.WriteFile(filepath.Join(bin, "quorate"), []byte("#!/bin/sh\necho - none\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(top, "dist/install.sh"))
	cmd.Env = append(os.Environ(), "DESTDIR="+image, "BIN="+bin, "PREFIX=/usr")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("install.sh: %v\n%s", err, out)
	}

	source, err := build(os.DirFS(top))
	if err != nil {
		t.Fatalf("the manual in the source tree: %v", err)
	}
	installed, err := build(os.DirFS(filepath.Join(image, "usr/share/doc/quorate")))
	if err != nil {
		t.Fatalf("the installed manual: %v", err)
	}
	if diff := cmp.Diff(slices.Sorted(maps.Keys(source)), slices.Sorted(maps.Keys(installed))); diff != "" {
		t.Errorf("files of the manual (-source +installed):\n%s", diff)
	}
}
