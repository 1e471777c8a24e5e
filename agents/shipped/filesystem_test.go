// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

func TestFilesystemLifecycle(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, dir := range []string{shippedScript, debianAgents} {
		source, target := t.TempDir(), filepath.Join(t.TempDir(), "mnt with blank")
		if dir == debianAgents {
			target = t.TempDir()
			provideModprobe(t)
		}
		for name, params := range map[string]map[string]string{
			"tmpfs": {"device": "tmpfs", "directory": target, "fstype": "tmpfs", "options": "size=1M"},
			"bind":  {"device": source, "directory": target + "/", "fstype": "none", "options": "bind"},
		} {
			t.Run(fmt.Sprintf("%s of %s", name, filepath.Base(filepath.Dir(dir))), func(t *testing.T) {
				r := newResource(t, dir, "heartbeat", "Filesystem", params)
				r.checkLifecycle()
			})
		}
	}
}

func provideModprobe(t *testing.T) {
	t.Helper()
	if _, err := osexec.LookPath("modprobe"); err == nil {
		return
	}
	dir := t.TempDir()
	if err := os.Symlink("/bin/true", filepath.Join(dir, "modprobe")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// createLoopDevice creates a loop device with a file system, backed by a file in dir.
func createLoopDevice(t *testing.T, dir string) string {
	t.Helper()
	image := filepath.Join(dir, "image")
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(image, 4<<20); err != nil {
		t.Fatal(err)
	}
	if out, err := osexec.CommandContext(t.Context(), "mkfs.ext2", "-q", "-F", image).CombinedOutput(); err != nil {
		t.Skipf("mkfs.ext2 is not available: %v: %s", err, out)
	}
	out, err := osexec.CommandContext(t.Context(), "losetup", "--show", "-f", image).Output()
	if err != nil {
		t.Skipf("cannot create a loop device: %v", err)
	}
	loop := string(bytes.TrimSpace(out))
	t.Cleanup(func() { _ = osexec.Command("losetup", "-d", loop).Run() })
	return loop
}

// This test checks that the monitor's write check (OCF_CHECK_LEVEL=20) detects a disk that rejects writes, even
// though the page cache would accept the writes.
func TestFilesystemWriteCheckBypassesPageCache(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=2M"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{
		"device": createLoopDevice(t, dir), "directory": t.TempDir(), "fstype": "ext2", "OCF_CHECK_LEVEL": "20",
	})
	r.want("start", agents.OK)
	if err := os.WriteFile(filepath.Join(dir, "fill"), make([]byte, 2<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}
	r.want("monitor", agents.GenericError)
	r.want("stop", agents.OK)
}

func TestFilesystemAgentMountsBlockDevice(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	loop := createLoopDevice(t, t.TempDir())
	for _, level := range []string{"10", "20"} {
		r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{
			"device": loop, "directory": t.TempDir(), "fstype": "ext2", "OCF_CHECK_LEVEL": level,
		})
		r.checkLifecycle()
		// A bind mount elsewhere keeps the disk busy, so stop must unmount it too.
		r.want("start", agents.OK)
		view := t.TempDir()
		if err := unix.Mount(r.params["directory"], view, "", unix.MS_BIND, ""); err != nil {
			t.Fatal(err)
		}
		r.want("stop", agents.OK)
		if list, err := readMounts(); err != nil || slices.ContainsFunc(list, func(m mount) bool { return m.source == loop }) {
			t.Errorf("%s is still mounted: %v", loop, err)
		}
	}
}

func TestFilesystemDeviceMayBeUUIDOrLabel(t *testing.T) {
	for device, want := range map[string]string{
		"-U 1234-abcd": "UUID=1234-abcd", "-U1234-abcd": "UUID=1234-abcd", "--uuid=1234-abcd": "UUID=1234-abcd", "-L data": "LABEL=data",
		"--label data": "LABEL=data", "LABEL=data": "LABEL=data", "/dev/sdb1": "/dev/sdb1", "server:/path": "server:/path",
	} {
		if got := normalizeDevice(device); got != want {
			t.Errorf("%s is %s, not %s", device, got, want)
		}
	}
	if l := (filesystem{device: "UUID=1234-abcd"}).udevLink(); l != "/dev/disk/by-uuid/1234-abcd" {
		t.Error(l)
	}
}

func TestFilesystemProbeAndStopWorkWithInvalidParameters(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	for name, c := range map[string]struct {
		code   agents.ExitCode
		params map[string]string
	}{
		"nothing set":   {agents.NotConfigured, nil},
		"no device":     {agents.NotConfigured, map[string]string{"directory": dir, "fstype": "ext4"}},
		"the root":      {agents.NotConfigured, map[string]string{"directory": "/", "device": "tmpfs", "fstype": "tmpfs"}},
		"device absent": {agents.NotInstalled, map[string]string{"directory": dir, "device": "/dev/none", "fstype": "ext4"}},
		"clone":         {agents.NotConfigured, map[string]string{"directory": dir, "device": "/dev/none", "fstype": "ext4", "CRM_meta_clone_max": "2"}},
		// A cluster file system may be cloned, so the start gets as far as the missing device.
		"GFS2 clone":  {agents.NotInstalled, map[string]string{"directory": dir, "device": "/dev/none", "fstype": "gfs2", "CRM_meta_clone_max": "2"}},
		"OCFS2 clone": {agents.NotInstalled, map[string]string{"directory": dir, "device": "/dev/none", "fstype": "ocfs2", "CRM_meta_clone_max": "2"}},
		"GFS2 clone without locks": {agents.NotConfigured, map[string]string{
			"directory": dir, "device": "/dev/none", "fstype": "gfs2", "options": "noatime,lockproto=lock_nolock", "CRM_meta_clone_max": "2",
		}},
	} {
		r := newResource(t, shippedScript, "heartbeat", "Filesystem", c.params)
		if rc := r.run("start", 0); rc != c.code || r.reason == "" {
			t.Errorf("%s: %v, reason %q", name, rc, r.reason)
		}
		r.want("monitor", agents.NotRunning)
		r.want("stop", agents.OK)
	}
}

func TestFilesystemRefusesToMountOverANestedMount(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	inner := filepath.Join(dir, "inner")
	if err := os.Mkdir(inner, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("tmpfs", inner, "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount(inner, 0) })
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{"device": "tmpfs", "directory": dir, "fstype": "tmpfs"})
	r.want("start", agents.GenericError)
}

func TestBindMountsOfFilesystemAreFound(t *testing.T) {
	infos, err := mountinfo.GetMountsFromReader(strings.NewReader(`21 1 8:1 / / rw - ext4 /dev/sda1 rw
30 21 8:1 / /early rw - ext4 /dev/sda1 rw
31 21 8:2 / /data rw - ext4 /dev/sdb1 rw
32 31 8:2 /in /data/in rw - ext4 /dev/sdb1 rw
33 21 8:2 /web /srv/web rw - ext4 /dev/sdb1 rw
34 33 0:40 / /srv/web/tmp rw - tmpfs tmpfs rw
35 21 8:1 / /late rw - ext4 /dev/sda1 rw
40 21 0:41 /a /a rw - btrfs /dev/sdc1 rw
41 21 0:41 /b /b rw - btrfs /dev/sdc1 rw
`), nil)
	if err != nil {
		t.Fatal(err)
	}
	list := toMounts(infos)
	for dir, want := range map[string]string{"/data": "[/srv/web/tmp /srv/web]", "/early": "[/late]", "/a": "[]", "/late": "[]"} {
		m, _ := mountAt(list, dir)
		dirs := []string{}
		for _, v := range bindMountsOf(list, m) {
			dirs = append(dirs, v.dir)
		}
		if got := fmt.Sprint(dirs); got != want {
			t.Errorf("the bind mounts of %s are %s, want %s", dir, got, want)
		}
	}
}

func TestFilesystemStopUnmountsBusyMounts(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{"device": "tmpfs", "directory": dir, "fstype": "tmpfs", "fast_stop": "yes"})
	r.want("start", agents.OK)
	inner := filepath.Join(dir, "inner")
	if err := os.Mkdir(inner, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("tmpfs", inner, "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	user := osexec.CommandContext(t.Context(), "sh", "-c", "trap '' TERM; echo ready; sleep 1000")
	user.Dir = inner
	out, err := user.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := user.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := out.Read(make([]byte, 6)); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- user.Wait() }()
	r.want("stop", agents.OK)
	r.want("monitor", agents.NotRunning)
	select {
	case err := <-ended:
		if err == nil {
			t.Error("the process using the mount exited instead of being killed")
		}
	case <-time.After(10 * time.Second):
		t.Error("the process using the mount is still running")
	}
}

func TestFilesystemStopSparesProcessesInOtherNamespaces(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	// Simulate a container that has a different directory at the same path.
	other := osexec.CommandContext(t.Context(), "unshare", "-m", "sh", "-c", "mount -t tmpfs other "+dir+" && cd "+dir+" && echo ready && exec sleep 1000")
	out, err := other.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := out.Read(make([]byte, 6)); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	mine := osexec.CommandContext(t.Context(), "sleep", "1000")
	mine.Dir = dir
	if err := mine.Start(); err != nil {
		t.Fatal(err)
	}
	if got := processesUsing(dir, os.Getpid()); len(got) != 1 || got[0] != mine.Process.Pid {
		t.Errorf("the processes that use the mount are %v; the test's process is %d and the container's is %d", got, mine.Process.Pid, other.Process.Pid)
	}
	_ = mine.Process.Kill()
	_ = mine.Wait()
	_ = other.Process.Kill()
	_ = other.Wait()
}

func TestFilesystemMonitorFailsIfMountIsReadOnly(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{
		"device": "tmpfs", "directory": t.TempDir(), "fstype": "tmpfs", "options": "ro", "OCF_CHECK_LEVEL": "20",
	})
	r.want("start", agents.OK)
	r.want("monitor", agents.GenericError)
	r.want("stop", agents.OK)
}
