// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/ssh"
)

// This test checks that the SBD setup rejects dangerous settings. Settings are dangerous if lrmd would stop feeding an
// armed watchdog under them. The setup restarts lrmd on all nodes at once, so with such settings every node would be
// reset by its watchdog.
func TestSBDSetupDoesNotRiskWatchdogReset(t *testing.T) {
	const (
		deadline, state, settings = "run/quorate-watchdog-deadline", "run/quorate-sbd.json", "etc/default/quorate"
		armed                     = "00000000065000000000 00000000005000000000 00000000065000000000 00000000000000000000"
		software, withDisk        = "WATCHDOG_DEVICE=software\n", "WATCHDOG_DEVICE=software\nSBD_DEVICE=\"/a\"\n"
	)
	for name, test := range map[string]struct {
		files           map[string]string
		watchdog, disks string
		refused         bool
	}{
		"first setup":         {map[string]string{settings: ""}, "software", "/a", false},
		"new disks":           {map[string]string{settings: software, deadline: armed}, "", "/a", true},
		"disks not yet used":  {map[string]string{settings: withDisk, deadline: armed}, "", "/a", true},
		"same disks":          {map[string]string{settings: withDisk, deadline: armed, state: "{}"}, "", "/a", false},
		"undone setup":        {map[string]string{settings: software, deadline: armed, state: "{}"}, "", "/a", true},
		"other watchdog":      {map[string]string{settings: "", deadline: armed}, "software", "", true},
		"same watchdog":       {map[string]string{settings: software, deadline: armed}, "software", "", false},
		"no watchdog changes": {map[string]string{settings: software, deadline: armed}, "", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			test.files["bin/systemctl"] = "#!/bin/sh\nexit 3\n"
			for path, text := range test.files {
				path = filepath.Join(root, path)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			words := ssh.Script(checkSBD, test.watchdog, test.disks)
			cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
			cmd.Env = []string{"QUORATE_ROOT=" + root, "PATH=" + root + "/bin:" + os.Getenv("PATH")}
			out, err := cmd.CombinedOutput()
			if (err != nil) != test.refused || strings.Contains(string(out), "is armed") != test.refused {
				t.Errorf("refusal wanted: %t; got %v: %s", test.refused, err, out)
			}
		})
	}
}
