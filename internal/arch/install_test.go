// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// newInstaller returns an empty directory and a function that runs dist/install.sh with that
// directory as the destination. The programs to install are fakes.
func newInstaller(t *testing.T) (image string, run func(mode string) string) {
	t.Helper()
	image, bin := t.TempDir(), t.TempDir()
	for name, text := range map[string]string{"cibd": "", "quick": "echo crm_mon", "quorate": "printf 'sbin crm_mon\\nsbin crm\\n- run\\nbin other\\n'"} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return image, func(mode string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), filepath.Join(root, "dist/install.sh"), mode)
		cmd.Env = append(os.Environ(), "DESTDIR="+image, "BIN="+bin, "PREFIX=/usr")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", mode, err, out)
		}
		return string(out)
	}
}

func filesOf(t *testing.T, image string) []string {
	t.Helper()
	var list []string
	err := filepath.WalkDir(image, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			list = append(list, strings.TrimPrefix(path, image))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// This test checks that "make uninstall" removes the files that "make install" installed. The configuration files
// must be kept, and so must any file that another package has overwritten after the installation.
func TestUninstallRemovesOnlyQuorateFiles(t *testing.T) {
	image, run := newInstaller(t)
	run("install")
	const settings = "/etc/default/quorate"
	listed := append(strings.Fields(run("list")), settings)
	installed := filesOf(t, image)
	slices.Sort(listed)
	slices.Sort(installed)
	if !slices.Equal(listed, installed) {
		t.Errorf("installed files:\n%s\nlisted files:\n%s", strings.Join(installed, "\n"), strings.Join(listed, "\n"))
	}
	theirs := []string{"/usr/lib/systemd/system/corosync.service", "/usr/sbin/crm"}
	for _, f := range theirs {
		if err := os.Remove(image + f); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(image+f, []byte("of another package"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run("remove")
	left := filesOf(t, image)
	slices.Sort(left)
	if want := append([]string{settings}, theirs...); !slices.Equal(left, want) {
		t.Errorf("remaining files: %v, want %v", left, want)
	}
}
