// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disks

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/paths"
)

// systemd reads both files, and finds SBD_DEVICE=/dev/new in each of these texts.
func TestSettingsFilesYieldTheDiskThatSystemdFinds(t *testing.T) {
	for name, tt := range map[string]struct{ file, text string }{
		"disabled with a semicolon": {"/etc/default/sbd", "SBD_DEVICE=/dev/new\n;SBD_DEVICE=/dev/old\n"},
		"comment with a semicolon":  {"/etc/default/sbd", "; for the new array\nSBD_DEVICE=/dev/new\n"},
		"fi after an assignment":    {"/etc/default/sbd", "if true; then\n  A=1; fi\nSBD_DEVICE=/dev/new\n"},
		"apostrophe in a value":     {"/etc/default/quorate", "SITE=O'Hare\nSBD_DEVICE=/dev/new\n# Don't edit.\n"},
	} {
		t.Run(name, func(t *testing.T) {
			node := paths.Tree{Root: t.TempDir()}
			if err := os.MkdirAll(filepath.Dir(node.Abs(tt.file)), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(node.Abs(tt.file), []byte(tt.text), 0o600); err != nil {
				t.Fatal(err)
			}
			if s, err := Configured(node, nil); !slices.Equal(s.Devices, []string{"/dev/new"}) {
				t.Errorf("got the disks %q (%v)", s.Devices, err)
			}
		})
	}
}
