// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestRemoteNodeAndConnectionAreEditedSeparately(t *testing.T) {
	sh, out, _ := newTestShell(t)
	saved := filepath.Join(t.TempDir(), "saved")
	for _, row := range [][2]string{
		{"configure primitive far ocf:pacemaker:remote", "primitive"},
		{"node standby far", "node primitive"},
		{"resource stop far", "node primitive"},
		{"configure save " + saved, "node primitive"},
		{"configure load update " + saved, "node primitive"},
		{"configure delete far", "node"},
		{"configure load push " + saved, "node primitive"},
		{`configure filter "sed '/^node far/d'"`, "primitive"},
		{"configure load update " + saved, "node primitive"},
		{`configure filter "sed '/^primitive far/d'"`, "node"},
	} {
		sh.runLine(t.Context(), row[0])
		var kinds []string
		for _, o := range sh.configuration(t.Context()).Objects() {
			if o.ID == "far" {
				kinds = append(kinds, o.Kind.Name)
			}
		}
		if sh.failed || strings.Join(kinds, " ") != row[1] {
			t.Fatalf("%s leaves %v, want %s\n%s", row[0], kinds, row[1], out)
		}
	}
}

func TestAgentInBundleNeedNotBeInstalledLocally(t *testing.T) {
	sh, out, _ := newTestShell(t)
	for _, line := range []string{"configure", "primitive p ocf:shop:server", "bundle b podman image=i network control-port=3122 primitive p", "commit"} {
		sh.runLine(t.Context(), line)
	}
	if sh.failed || !strings.Contains(out.String(), "got no meta-data") {
		t.Error(out)
	}
}
