// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// fakeSBD creates the entries of proc and sys for an sbd daemon with the process ID 5. The harmless device /dev/zero plays
// the watchdog.
func fakeSBD(t *testing.T, device string, watchers ...string) (root string) {
	t.Helper()
	root = t.TempDir()
	files := map[string]string{"sys/class/watchdog/zero/timeout": "5\n"}
	for i, w := range watchers {
		files["proc/5/task/5/children"] += fmt.Sprint(10+i, " ")
		files[fmt.Sprintf("proc/%d/cmdline", 10+i)] = "sbd: watcher: " + w + "\x00"
	}
	err := errors.Join(os.MkdirAll(filepath.Join(root, "proc/5/fd"), 0o755), os.Symlink(device, filepath.Join(root, "proc/5/fd/4")))
	for name, text := range files {
		path := filepath.Join(root, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestSBDDaemonIsTrustedOnlyIfItResetsANodeWithoutQuorum(t *testing.T) {
	for want, root := range map[string]string{
		"holds no watchdog device":   fakeSBD(t, "/dev/null", "Pacemaker", "Cluster"),
		"has disks":                  fakeSBD(t, "/dev/zero", "Pacemaker", "Cluster", "/dev/sdb - slot: 0"),
		"does not watch the cluster": fakeSBD(t, "/dev/zero", "Cluster"),
	} {
		if _, err := inspectSBD(root, 5); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	d, err := inspectSBD(fakeSBD(t, "/dev/zero", "Pacemaker", "Cluster"), 5)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.check(7 * time.Second); !errors.Is(err, errBadTimeout) || !strings.Contains(err.Error(), "at least 16s") {
		t.Errorf("a timeout that sbd cannot meet returns %v", err)
	}
	if err := d.check(8 * time.Second); err != nil {
		t.Error(err)
	}
}
